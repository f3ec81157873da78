//! The driver with a real API server and the controller in `toy.rs`.
#![allow(clippy::unwrap_used, reason = "a test")]

mod burst;
mod created_again;
mod failures;
mod forbidden;
mod outage;
mod outside;
mod referred;
mod restored;
mod self_signed;
mod shared;
mod toy;
mod unreadable;
mod world;

use std::time::{Duration, Instant};

use anyhow::Result;
use kube::ResourceExt;
use kube::api::{DeleteParams, Patch, PatchParams, PostParams};
use reconcile::Scope;
use serde_json::json;
use testbed::faults::{Fault, FaultHandle, Rule};

use toy::{Toy, ToySpec, ToyStatus};
use world::{Process, World, eventually, quiet, start, start_with};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_settled_object_costs_no_request_and_a_restart_writes_nothing() -> Result<()> {
    let world = World::new().await?;
    world.namespace("quiet").await?;
    let faults = FaultHandle::new();
    let process = start(world.manager(&faults).await?);
    world.make("quiet", 3).await?;
    world.until_status("quiet", 3).await?;
    // Finalizer, three copies, status, one event.
    assert_eq!(faults.writes().len(), 6, "{:?}", faults.writes());
    assert!(quiet(&faults).await, "{:?}", faults.requests());
    drop(process);

    let again = FaultHandle::new();
    let _process = start(world.manager(&again).await?);
    eventually(|| async { Ok(again.requests().contains_key(&("watch".to_owned(), "toys".to_owned()))) })
        .await?;
    tokio::time::sleep(Duration::from_secs(2)).await;
    assert!(again.writes().is_empty(), "{:?}", again.writes());
    Ok(())
}

/// Generated objects are restored (H-8), and each event is published once (H-43).
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_edited_copy_is_restored_and_a_deleted_one_comes_back() -> Result<()> {
    let world = World::new().await?;
    world.namespace("restore").await?;
    let faults = FaultHandle::new();
    let _process = start(world.manager(&faults).await?);
    world.make("restore", 2).await?;
    world.until_status("restore", 2).await?;
    let copies = world.config_maps("restore");
    copies
        .patch("t-0", &PatchParams::default(), &Patch::Merge(json!({"data": {"of": "somebody else"}})))
        .await?;
    eventually(|| async { Ok(copies.get("t-0").await?.data.unwrap()["of"] == "t") }).await?;
    copies.patch("t-0", &PatchParams::default(), &Patch::Merge(json!({"data": {"theirs": "kept"}}))).await?;
    copies.delete("t-1", &DeleteParams::default()).await?;
    eventually(|| async { Ok(copies.get_opt("t-1").await?.is_some()) }).await?;
    assert_eq!(copies.get("t-0").await?.data.unwrap()["theirs"], "kept", "fields of others are left alone");
    // There is no event about a ConfigMap that the controller itself deletes and creates again.
    world.scale("restore", 1).await?;
    world.until_status("restore", 1).await?;
    world.scale("restore", 2).await?;
    world.until_status("restore", 2).await?;
    assert!(quiet(&faults).await);
    let message = |copy| format!("restored after an edit or a deletion by somebody else: ConfigMap {copy}");
    let mut events = world.events("restore", "Restored").await?;
    events.sort();
    assert_eq!(events, [(message("t-0"), 1), (message("t-1"), 1)], "different messages are different events");
    // If the same happens again, the count of the event increases.
    copies.delete("t-1", &DeleteParams::default()).await?;
    eventually(|| async { Ok(world.events("restore", "Restored").await?.contains(&(message("t-1"), 2))) })
        .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn killed_after_each_nth_write_it_ends_in_the_same_objects() -> Result<()> {
    let world = World::new().await?;
    // Creating the Toy and scaling it up and down takes about a dozen writes. The connection is cut after each of them.
    for n in 1..=10 {
        let namespace = format!("cut-{n}");
        world.namespace(&namespace).await?;
        world.make(&namespace, 2).await?;
        let faults = FaultHandle::new();
        faults.cut_after_write(n);
        let mut process = start(world.manager(&faults).await?);
        for copies in [2, 4, 1] {
            world.scale(&namespace, copies).await?;
            let deadline = Instant::now() + Duration::from_secs(20);
            loop {
                if faults.is_cut() {
                    faults.mend();
                    process = start(world.manager(&faults).await?);
                }
                let toy = world.toys(&namespace).get("t").await?;
                if toy.status.is_some_and(|status| status.copies == copies) {
                    break;
                }
                anyhow::ensure!(
                    Instant::now() < deadline,
                    "cut after {n} writes: stuck before {copies} copies"
                );
                tokio::time::sleep(Duration::from_millis(20)).await;
            }
            let desired: Vec<String> = (0..copies).map(|c| format!("t-{c}")).collect();
            assert_eq!(world.names(&namespace).await?, desired, "cut after {n} writes");
        }
        world.toys(&namespace).delete("t", &DeleteParams::default()).await?;
        eventually(|| async { Ok(world.toys(&namespace).get_opt("t").await?.is_none()) }).await?;
        assert_eq!(world.names(&namespace).await?, Vec::<String>::new());
        drop(process);
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_paused_object_says_so_and_is_not_touched_until_it_is_resumed() -> Result<()> {
    let world = World::new().await?;
    world.namespace("pause").await?;
    let cluster = json!({"apiVersion": "cluster.x-k8s.io/v1beta2", "kind": "Cluster", "metadata": {"name": "c", "namespace": "pause"}, "spec": {"paused": true}});
    testbed::control_plane::apply(&world.admin, &[cluster]).await?;
    let mut toy = Toy::new("t", ToySpec { copies: 2 });
    toy.labels_mut().insert("cluster.x-k8s.io/cluster-name".into(), "c".into());
    world.toys("pause").create(&PostParams::default(), &toy).await?;
    let faults = FaultHandle::new();
    let _process = start(world.manager(&faults).await?);
    let paused = || async {
        let conditions = world.toys("pause").get("t").await?.status.unwrap_or_default().conditions;
        Ok::<_, anyhow::Error>(conditions.into_iter().find(|condition| condition.type_ == "Paused"))
    };
    eventually(|| async {
        let paused = paused().await?;
        Ok(paused.is_some_and(|paused| paused.status == "True" && paused.message.contains("Cluster c")))
    })
    .await?;
    assert_eq!(world.names("pause").await?, Vec::<String>::new());
    assert_eq!(faults.writes().len(), 1, "one write: the condition");

    let resumed = json!({"apiVersion": "cluster.x-k8s.io/v1beta2", "kind": "Cluster", "metadata": {"name": "c", "namespace": "pause"}, "spec": {"paused": false}});
    testbed::control_plane::apply(&world.admin, &[resumed]).await?;
    world.until_status("pause", 2).await?;
    assert_eq!(paused().await?.unwrap().reason, "NotPaused");
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_refused_write_is_reported_and_repeated_until_it_succeeds() -> Result<()> {
    let world = World::new().await?;
    world.namespace("refused").await?;
    let faults = FaultHandle::new();
    faults.fail(Rule::every(Fault::Status(403)).verb("patch").resource("configmaps"));
    let _process = start(world.manager(&faults).await?);
    world.make("refused", 1).await?;
    let reconciled = || async {
        let conditions = world.toys("refused").get("t").await?.status.unwrap_or_default().conditions;
        Ok::<_, anyhow::Error>(conditions.into_iter().find(|condition| condition.type_ == "Reconciled"))
    };
    eventually(|| async {
        Ok(reconciled().await?.is_some_and(|condition| {
            condition.reason == "ApplyFailed" && condition.message.contains("ConfigMap refused/t-0")
        }))
    })
    .await?;
    eventually(|| async { Ok(faults.count("patch", "configmaps") >= 2) }).await?;
    faults.heal();
    world.until_status("refused", 1).await?;
    eventually(|| async { Ok(reconciled().await?.is_some_and(|condition| condition.status == "True")) })
        .await?;
    assert_eq!(world.events("refused", "ReconcileFailed").await?.len(), 1, "one event for all attempts");
    Ok(())
}

/// Otherwise none of many new clusters would be ready before nearly all of them are.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn of_many_objects_the_first_is_finished_before_the_last_is_begun() -> Result<()> {
    let world = World::new().await?;
    world.namespace("many").await?;
    for n in 10..40 {
        let toy = Toy::new(&format!("t{n}"), ToySpec { copies: 3 });
        world.toys("many").create(&PostParams::default(), &toy).await?;
    }
    let faults = FaultHandle::new();
    let _process = start_with(world.manager(&faults).await?, 1);
    eventually(|| async {
        let toys = world.toys("many").list(&kube::api::ListParams::default()).await?;
        Ok(toys.iter().all(|toy| toy.status.as_ref().is_some_and(|status| status.copies == 3)))
    })
    .await?;
    let writes: Vec<String> =
        faults.writes().iter().map(|write| format!("{} {}", write.full_resource(), write.name)).collect();
    let first = |desired: &str| writes.iter().position(|write| write.starts_with(desired));
    let (finished, begun) =
        (first("toys/status "), (10..40).filter_map(|n| first(&format!("toys t{n}"))).max());
    assert!(finished.is_some() && finished < begun, "{writes:?}");
    Ok(())
}

/// A failure is reported in the status, and that change triggers a reconcile. Without a delay there would be an endless
/// loop if each failure had a different message.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_object_that_fails_is_not_reconciled_at_each_change() -> Result<()> {
    const CHANGES: u64 = 60;
    let world = World::new().await?;
    world.namespace("events").await?;
    let faults = FaultHandle::new();
    faults.fail(Rule::every(Fault::Status(403)).verb("patch").resource("configmaps"));
    let _process = start(world.manager(&faults).await?);
    world.make("events", 1).await?;
    eventually(|| async { Ok(faults.count("patch", "configmaps") >= 1) }).await?;
    for n in 0..CHANGES {
        let patch = Patch::Merge(json!({"metadata": {"annotations": {"n": n.to_string()}}}));
        world.toys("events").patch("t", &PatchParams::default(), &patch).await?;
        tokio::time::sleep(Duration::from_millis(15)).await;
    }
    let attempts = faults.count("patch", "configmaps");
    assert!(attempts < CHANGES / 3, "{attempts} attempts for {CHANGES} changes");
    Ok(())
}

/// Several managers can share an API server (H-66).
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_objects_with_the_label_of_the_watch_filter_are_handled() -> Result<()> {
    let world = World::new().await?;
    world.namespace("filter").await?;
    let scope = Scope { watch_filter: Some("blue".into()), ..Scope::default() };
    let _process =
        Process::new(world.manager(&FaultHandle::new()).await?, scope).runs(|context| toy::run(context, 1));
    let mut blue = Toy::new("blue", ToySpec { copies: 1 });
    blue.labels_mut().insert(reconcile::WATCH_FILTER_LABEL.into(), "blue".into());
    let mut green = Toy::new("green", ToySpec { copies: 1 });
    green.labels_mut().insert(reconcile::WATCH_FILTER_LABEL.into(), "green".into());
    for toy in [green, Toy::new("none", ToySpec { copies: 1 }), blue] {
        world.toys("filter").create(&PostParams::default(), &toy).await?;
    }
    eventually(|| async { Ok(world.names("filter").await? == ["blue-0"]) }).await?;
    tokio::time::sleep(Duration::from_secs(1)).await;
    assert_eq!(world.names("filter").await?, ["blue-0"]);
    Ok(())
}
