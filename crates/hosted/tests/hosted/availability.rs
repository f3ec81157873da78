//! Hibernation, surge and disruption budgets.

use std::time::Duration;

use anyhow::{Result, ensure};
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod, Secret};
use k8s_openapi::api::policy::v1::PodDisruptionBudget;
use kube::ResourceExt as _;
use kube::api::{ListParams, PostParams};
use serde_json::{Value, json};
use testbed::faults::FaultHandle;

use crate::etcds::Etcds;
use crate::killed_manager::Killed;
use crate::members::{etcd_is, members};
use crate::runs::{in_the_long_run, with_each_failure};
use crate::stories::{a_restarted_manager_writes_nothing, available, has};
use crate::world::World;

fn on_sql(replicas: i32) -> Value {
    let storage = json!({"type": "kine", "kine": {"dataSourceURL": "mysql://a:b@tcp(c)/d"}});
    json!({"version": "v1.36.3+k0s.1", "replicas": replicas, "storage": storage})
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs root; run sudo hack/test"]
async fn h69_three_members_wake_up_with_their_data_also_if_the_manager_is_killed() -> Result<()> {
    let world = World::new().await?;
    let outcomes = with_each_failure(&world, in_the_long_run(&[Killed::AfterWrite(1)]), async |run| {
        run.etcds = Some(Etcds::of(&run.world, "one")?);
        let healthy = |one: &_| available(one) && members(one) == 3 && etcd_is(one, "AllMembersHealthy");
        run.world.create("one", json!({"version": "v1.36.3+k0s.2", "replicas": 3})).await?;
        run.reaches("created", healthy).await?;
        run.etcds.as_ref().unwrap().ctl("kmc-one-etcd-0", &["put", "key", "kept"]).await?;
        run.world.patch("one", json!({"spec": {"hibernate": true}})).await?;
        run.reaches("hibernated", has("Available", "Hibernated", "to wake it")).await?;
        ensure!(run.world.api::<Pod>().list(&ListParams::default()).await?.items.is_empty());
        run.world.patch("one", json!({"spec": {"hibernate": false}})).await?;
        run.reaches("awake", healthy).await?;
        ensure!(run.etcds.as_ref().unwrap().ctl("kmc-one-etcd-2", &["get", "key"]).await?.contains("kept"));
        Ok(())
    })
    .await?;
    for outcome in outcomes {
        outcome.existed("PersistentVolumeClaim etcd-data-kmc-one-etcd-1", 1)?;
        outcome.existed("Pod kmc-one-0", 2)?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn h26_a_surge_needs_one_more_pod_and_one_restart_also_if_the_manager_is_killed() -> Result<()> {
    let world = World::new().await?;
    let outcomes = with_each_failure(&world, in_the_long_run(&[Killed::AfterWrite(1)]), async |run| {
        run.world.create("one", on_sql(1)).await?;
        run.reaches("created", available).await?;
        run.world
            .patch("one", json!({"spec": {"version": "v1.36.3+k0s.2", "rollout": {"surge": true}}}))
            .await?;
        let version =
            |one: &api::HostedCluster| one.status.as_ref().and_then(|status| status.version.clone());
        // The version is the new one five seconds before the second pod goes, which is no state to compare.
        let has_ended = has("ControlPlaneUpToDate", "AllReplicasUpToDate", "");
        run.reaches("updated", |one| has_ended(one) && version(one).as_deref() == Some("v1.36.3+k0s.2")).await
    })
    .await?;
    for outcome in outcomes {
        outcome.existed("Pod kmc-one-0", 2)?;
        outcome.existed("Pod kmc-one-1", 1)?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn h29_the_budget_gives_way_to_one_of_a_user_and_comes_back() -> Result<()> {
    let world = World::new().await?;
    let _manager = world.manager(&FaultHandle::new())?;
    let budgets = async || {
        let all = world.api::<PodDisruptionBudget>().list(&ListParams::default()).await?;
        anyhow::Ok(all.iter().map(PodDisruptionBudget::name_any).collect::<Vec<_>>())
    };
    world.create("one", on_sql(2)).await?;
    world.until("one", "available", available).await?;
    assert_eq!(budgets().await?, ["kmc-one"]);
    world.kubectl(&["create", "pdb", "mine", "--selector=cluster=one", "--min-available=2"])?;
    world.eventually("only one is left", || async { Ok(budgets().await? == ["mine"]) }).await?;
    world.kubectl(&["delete", "pdb", "mine"])?;
    world.eventually("ours is back", || async { Ok(budgets().await? == ["kmc-one"]) }).await
}

/// Their objects must have the form in which the API server stores them.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn clusters_on_nats_and_on_an_external_etcd_come_to_rest() -> Result<()> {
    let world = World::new().await?;
    let faults = FaultHandle::new();
    let manager = world.manager(&faults)?;
    world.create("nats", json!({"replicas": 3, "storage": {"type": "nats"}})).await?;
    world.until("nats", "refused", has("Reconciled", "InvalidSpec", "must be 1 for a new cluster")).await?;
    // With kept volumes it is not new (H-151).
    world.patch("nats", json!({"metadata": {"annotations": {"k0smotron.io/reuse-volumes": "true"}}})).await?;
    for ordinal in 0..3 {
        let labels = json!({"app": "k0smotron", "cluster": "nats", "component": "cluster"});
        let claim = serde_json::from_value(json!({
            "metadata": {"name": format!("nats-data-kmc-nats-{ordinal}"), "labels": labels},
            "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}},
        }))?;
        world.api::<PersistentVolumeClaim>().create(&PostParams::default(), &claim).await?;
    }
    let external = json!({"endpoints": ["https://etcd.example:2379"], "secretName": "client"});
    world.create("shared", json!({"storage": {"etcd": {"external": external}}})).await?;
    world
        .until("shared", "waiting", has("Reconciled", "DataSourceMissing", "client with key ca.crt"))
        .await?;
    let keys = ["--from-literal=ca.crt=a", "--from-literal=tls.crt=b", "--from-literal=tls.key=c"];
    world.kubectl(&[&["create", "secret", "generic", "client"], &keys[..]].concat())?;
    for name in ["nats", "shared"] {
        world.until(name, "available", available).await?;
    }
    assert_eq!(world.api::<Secret>().get("nats-nats").await?.data.unwrap().len(), 3);
    let mut above = json!({"storage": {"etcd": {"external": external}}});
    above["storage"]["etcd"]["external"]["prefix"] = json!(world.namespace());
    world.create("above", above).await?;
    world.until("above", "refused", has("Reconciled", "InvalidSpec", "/shared;")).await?;
    let change = json!({"spec": {"storage": {"etcd": {"external": {"endpoints": ["https://other:2379"]}}}}});
    assert!(format!("{:?}", world.patch("shared", change).await).contains("must stay"));
    let change = json!({"spec": {"storage": {"etcd": {"external": {"prefix": "other"}}}}});
    let refusal = world.patch("shared", change).await.unwrap_err();
    assert!(format!("{refusal:#}").contains("its prefix cannot be changed"), "{refusal:#}");
    world.quiet(&faults, Duration::from_secs(2)).await?;
    drop(manager);
    a_restarted_manager_writes_nothing(&world).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn h104_a_requested_restart_waits_while_the_next_pod_would_be_refused() -> Result<()> {
    let world = World::new().await?;
    let _manager = world.manager(&FaultHandle::new())?;
    let mut spec = on_sql(1);
    spec["rollout"] = json!({"surge": false});
    world.create("one", spec).await?;
    world.until("one", "available", available).await?;
    let pod = async || anyhow::Ok(world.api::<Pod>().get_opt("kmc-one-0").await?.and_then(|pod| pod.uid()));
    let label = |label| world.kubectl(&["label", "namespace", world.namespace(), label]);
    let restart =
        |at| world.patch("one", json!({"metadata": {"annotations": {"k0smotron.io/restart-at": at}}}));
    let before = pod().await?;

    label("pod-security.kubernetes.io/enforce=restricted")?;
    restart("first").await?;
    let refused = world
        .until("one", "held back", has("Reconciled", "PodRefused", "kmc-one-0 is not restarted"))
        .await?;
    ensure!(has("Available", "Available", "")(&refused) && pod().await? == before);

    // Another template is tried at once, and the same one only after a minute.
    label("pod-security.kubernetes.io/enforce-")?;
    restart("second").await?;
    world
        .eventually("the pod restarts", async || Ok(pod().await?.is_some_and(|uid| Some(uid) != before)))
        .await
}
