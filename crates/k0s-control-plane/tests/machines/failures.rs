//! A manager that is killed again and again, and one whose cache is behind.

use std::time::Duration;

use anyhow::Result;
use serde_json::{Value, json};
use testbed::faults::{Fault, FaultHandle, Rule};

use crate::actor::State::{self, Gone, Joining, Voting};
use crate::world::{KIND, World, api_server};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "takes minutes, and the next test also has joins and leaves; run sudo hack/test long"]
async fn long_run_a_manager_that_is_killed_after_any_write_ends_with_the_same_objects() -> Result<()> {
    ends_the_same_if_killed(life).await
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow; run sudo hack/test long"]
async fn long_run_a_manager_that_is_killed_during_an_update_a_rollout_and_a_remediation_ends_the_same()
-> Result<()> {
    ends_the_same_if_killed(changes).await
}

/// `stages` returns the objects after each of its stages.
async fn ends_the_same_if_killed(stages: impl AsyncFn(&mut World<'_>) -> Result<Vec<Value>>) -> Result<()> {
    let server = api_server().await?;
    let undisturbed = stages(&mut World::new(&server, "undisturbed", 1, "v1.36.3").await?).await?;
    // A manager that is killed just before its second write has also done what follows the first in the workload cluster.
    let everyday = [("before", 2)];
    let long = [("after", 1), ("after", 2), ("after", 3), ("after", 5), ("before", 4)];
    for (when, n) in everyday.into_iter().chain(long.into_iter().filter(|_| testbed::is_long_run())) {
        let kill = move |faults: &FaultHandle| {
            faults.events_do_not_count();
            if when == "after" { faults.cut_after_write(n) } else { faults.cut_before_write(n) }
        };
        let mut world = World::new(&server, &format!("{when}-{n}"), 1, "v1.36.3").await?;
        world.prepare = Box::new(kill);
        let objects = stages(&mut world).await?;
        assert!(world.starts > 30 / n, "only {} managers were started", world.starts);
        assert_eq!(objects, undisturbed, "killed {when} write {n}");
    }
    Ok(())
}

/// Creates, scales up, scales down and deletes.
async fn life(world: &mut World<'_>) -> Result<Vec<Value>> {
    let mut objects = Vec::new();
    for (replicas, states) in [(1, &[Voting][..]), (3, &[Voting; 3]), (1, &[Voting, Gone, Gone])] {
        world.age().await?;
        world.edit(json!({ "replicas": replicas })).await?;
        objects.extend(settled(world, states).await?);
    }
    world.delete().await?;
    world.vanishes().await?;
    Ok(objects)
}

async fn changes(world: &mut World<'_>) -> Result<Vec<Value>> {
    world.actor.hurries = true;
    world.settles(1).await?;
    world.edit(json!({"version": "v1.36.4", "k0sConfigSpec": {"downloadURL": "https://files/k0s"}})).await?;
    let mut objects = settled(world, &[Voting]).await?;
    world.edit(json!({"replicas": 2, "k0sConfigSpec": {"args": ["--enable-worker", "--debug"]}})).await?;
    objects.extend(settled(world, &[Gone, Voting, Voting]).await?);
    world.health_check(2, false).await?;
    world.until("the deletion", |world, _| world.actor.hosts[2].state == Gone).await?;
    world.until("the report", |_, it| it["status"]["lastRemediation"].is_object()).await?;
    objects.extend(settled(world, &[Gone, Voting, Gone, Voting]).await?);
    Ok(objects)
}

/// The objects when the hosts have come to rest in these states.
async fn settled(world: &mut World<'_>, states: &[State]) -> Result<Vec<Value>> {
    let voters = states.iter().filter(|state| **state == Voting).count();
    world.settles(voters).await?;
    // A manager that is killed before each write of the status may leave that of the stage before, which looks the same.
    for index in (0..states.len()).filter(|index| states[*index] == Voting) {
        let has_joined = |it: &Value| {
            [api::records::JOINED_AT, api::records::ADDRESSES]
                .iter()
                .all(|key| it["metadata"]["annotations"][key].is_string())
        };
        world.until_machine(index, "the records of its join", has_joined).await?;
    }
    let control_plane = world.settles(voters).await?;
    assert_eq!(world.actor.states(), states, "{}", world.objects.namespace);
    let mut objects =
        vec![comparable(world, &control_plane["status"]), json!(world.objects.names("Secret").await?)];
    for kind in [KIND, "Machine", "RemoteMachine", "K0sControllerConfig", "ClusterConfig"] {
        objects.extend(world.objects.list(kind).await?.iter().map(|one| {
            let kept =
                ["labels", "annotations", "finalizers", "ownerReferences"].map(|it| &one["metadata"][it]);
            comparable(world, &json!([kind, kept, one["spec"]]))
        }));
    }
    // The names of Machines are random, and so is their order.
    objects.sort_by_key(Value::to_string);
    Ok(objects)
}

/// Without what is random or depends on the time.
fn comparable(world: &World, value: &Value) -> Value {
    const VARYING: [&str; 8] = [
        "time",
        "uid",
        "namespace",
        "lastTransitionTime",
        api::records::JOINED_AT,
        "k0smotron.io/created-from",
        cluster_api::names::ANNOTATION_CERTIFICATES_EXPIRY,
        cluster_api::names::ANNOTATION_REMEDIATION_FOR,
    ];
    match value {
        Value::Object(fields) => fields
            .iter()
            .map(|(key, it)| {
                (key, if VARYING.contains(&key.as_str()) { Value::Null } else { comparable(world, it) })
            })
            .collect(),
        Value::Array(items) => items.iter().map(|item| comparable(world, item)).collect(),
        Value::String(text) => world
            .actor
            .hosts
            .iter()
            .fold(text.clone(), |text, host| text.replace(&host.machine, "machine"))
            .replace(&format!("127.0.0.1:{}", world.actor.balancer.port()), "endpoint")
            .into(),
        other => other.clone(),
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cache_that_shows_no_machine_causes_no_second_one_and_does_not_release_the_finalizer() -> Result<()>
{
    let server = api_server().await?;
    let mut world = World::new(&server, "behind", 1, "v1.36.3").await?;
    world.actor.held.joins = true;
    // The cache keeps its first list, which is empty. All others follow, so nothing else holds the manager back.
    let silence = Rule::every(Fault::Timeout(Duration::from_hours(1))).verb("watch").resource("machines");
    world.prepare = Box::new(move |faults| faults.fail(silence.clone()));
    world.reaches(&[Joining]).await?;
    looks_again(&mut world).await?;
    if testbed::is_long_run() {
        world.pass(Duration::from_mins(1)).await?;
    }
    // Without the record of the creation, only the live read is left to prevent a duplicate.
    world
        .objects
        .patch(KIND, "cp", json!({"metadata": {"annotations": {"k0smotron.io/creating": null}}}))
        .await?;
    looks_again(&mut world).await?;
    assert_eq!(world.objects.names("RemoteMachine").await?, [world.machine(0)]);

    world.actor.held.clean_ups = true;
    world.delete().await?;
    looks_again(&mut world).await?;
    assert!(world.objects.get(KIND, "cp").await?.is_object(), "the finalizer stays");
    world.actor.held.clean_ups = false;
    world.prepare = Box::new(|_| ());
    world.restart().await?;
    world.vanishes().await
}

/// Waits until the manager has asked the API server for the Machines, and has had time to act.
async fn looks_again(world: &mut World<'_>) -> Result<()> {
    world.faults.reset_counts();
    world.until("a live read", |world, _| world.faults.count("list", "machines") > 0).await?;
    world.stays(&[Joining]).await
}
