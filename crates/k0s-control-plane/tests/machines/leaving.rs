//! Controllers that leave, may not leave, or never join.

use std::time::Duration;

use anyhow::Result;
use serde_json::json;
use testbed::ControlPlaneOnly;

use crate::actor::State::{Asked, Gone, Joining, Left, Voting};
use crate::objects::{condition, is_deleting};
use crate::world::{World, api_server};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow; run sudo hack/test long"]
async fn long_run_no_controller_leaves_at_the_cost_of_the_quorum() -> Result<()> {
    let server = api_server().await?;
    of_two_deleted_machines_one_stays_until_a_replacement_has_joined(&server).await?;
    two_controllers_become_one_only_if_their_version_survives_that(&server).await?;
    a_leave_is_withdrawn_when_another_controller_stops_and_that_one_goes_first(&server).await?;
    a_controller_that_dies_while_it_joins_is_named_with_the_command_that_helps(&server).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_step_is_shown_before_the_next_one_has_ended() -> Result<()> {
    let server = api_server().await?;
    let mut world = World::new(&server, "slow", 2, "v1.36.3+k0s").await?;
    world.settles(2).await?;
    world.age().await?;
    // The step is quick, but the next reconcile waits for the caches.
    world.faults.delay_watches(Duration::from_secs(4));
    world.edit(json!({"replicas": 1})).await?;
    world.says("Reconciled", &["deleting Machine", "fewer replicas"]).await.map(drop)
}

async fn of_two_deleted_machines_one_stays_until_a_replacement_has_joined(
    server: &ControlPlaneOnly,
) -> Result<()> {
    let mut world = World::new(server, "two-deleted", 3, "v1.36.3+k0s").await?;
    world.settles(3).await?;
    let held = &mut world.actor.held;
    (held.drains, held.leaves, held.joins) = (true, true, true);
    let both = [world.machine(0), world.machine(1)];
    tokio::try_join!(world.objects.delete("Machine", &both[0]), world.objects.delete("Machine", &both[1]))?;
    world.says("Reconciled", &["drain", &both[0], &both[1]]).await?;
    world.actor.held.drains = false;
    world.until("a request to leave", |world, _| world.actor.states().contains(&Asked)).await?;
    let first = usize::from(world.actor.hosts[1].state == Asked);
    let (leaver, other) = (&both[first], &both[1 - first]);
    let leaving = format!("waiting for {leaver} to leave");
    world.says("Reconciled", &[&leaving, &format!("{other} is held")]).await?;
    let table = world.kubectl("get k0scontrolplane")?;
    assert!(table.contains(&leaving) && table.contains(other), "{table}");

    world.actor.held.leaves = false;
    let mut states = [Voting, Voting, Voting, Joining];
    states[first] = Gone;
    world.reaches(&states).await?;
    let joining = format!("waiting for Machine {} to join", world.machine(3));
    world.says("Reconciled", &[&joining, &format!("{other} is held")]).await?;
    world.stays(&states).await?;
    let why = condition(&world.objects.get("Machine", other).await?, "EtcdMemberHealthy");
    assert!(why.starts_with("Healthy") && why.contains(&joining), "{why}");

    world.actor.held.joins = false;
    world.reaches(&[Gone, Gone, Voting, Voting, Voting]).await?;
    world.settles(3).await.map(drop)
}

async fn two_controllers_become_one_only_if_their_version_survives_that(
    server: &ControlPlaneOnly,
) -> Result<()> {
    let mut world = World::new(server, "refused", 2, "v1.35.2+k0s.0").await?;
    world.settles(2).await?;
    world.has_event("EvenReplicas").await?;
    world.age().await?;
    world.edit(json!({"replicas": 1})).await?;
    world.says("Reconciled", &["LeaveNeedsSurvivingQuorum", "v1.35.2"]).await?;
    world.has_event("LeaveNeedsSurvivingQuorum").await?;
    assert!(!world.objects.list("Machine").await?.iter().any(is_deleting));
    world.objects.delete("Machine", &world.machine(1)).await?;
    world.says("Reconciled", &["v1.35.2", &format!("{} is held", world.machine(1))]).await?;
    world.stays(&[Voting; 2]).await?;
    drop(world);

    let mut world = World::new(server, "allowed", 2, "v1.36.3+k0s.0").await?;
    world.settles(2).await?;
    world.edit(json!({"replicas": 1})).await?;
    world.says("ScalingDown", &["has just joined"]).await?;
    world.age().await?;
    world.settles(1).await?;
    assert_eq!(world.actor.states(), [Voting, Gone], "the leader stays");
    Ok(())
}

/// The controllers of this test have no kubelet, and their version does not say which lease belongs to a member.
async fn a_leave_is_withdrawn_when_another_controller_stops_and_that_one_goes_first(
    server: &ControlPlaneOnly,
) -> Result<()> {
    let mut world = World::new(server, "withdrawn", 3, "v1.33.4").await?;
    world.edit(json!({"k0sConfigSpec": {"args": null}})).await?;
    assert_eq!(world.settles(3).await?["status"]["externalManagedControlPlane"], true);
    world.actor.hosts[2].k0s_runs = false;
    let object = world.says("EtcdClusterHealthy", &["QuorumAtRisk", &world.machine(2)]).await?;
    assert_eq!(object["status"]["readyReplicas"], 2);
    world.actor.hosts[2].k0s_runs = true;
    world.settles(3).await?;

    world.actor.balancer.close();
    world.objects.delete("Machine", &world.machine(0)).await?;
    assert_eq!(world.says("Reconciled", &["ConnectionDown"]).await?["status"]["readyReplicas"], 0);
    assert_eq!(world.actor.states(), [Voting; 3]);
    world.actor.held.leaves = true;
    world.actor.balancer.open();
    world.reaches(&[Asked, Voting, Voting]).await?;

    world.actor.hosts[2].k0s_runs = false;
    world.reaches(&[Voting; 3]).await?;
    world
        .says("Reconciled", &[&world.machine(2), &format!("{} is held", world.machine(0)), "quorum"])
        .await?;
    world.has_event("LeaveWithdrawn").await?;

    // Hosts that are never cleaned do not hold up their replacements.
    (world.actor.held.leaves, world.actor.held.clean_ups) = (false, true);
    world.objects.delete("Machine", &world.machine(2)).await?;
    world.reaches(&[Left, Voting, Left, Voting, Voting]).await?;
    world.actor.held.clean_ups = false;
    world.settles(3).await.map(drop)
}

async fn a_controller_that_dies_while_it_joins_is_named_with_the_command_that_helps(
    server: &ControlPlaneOnly,
) -> Result<()> {
    const SINCE: &str = "k0smotron.io/joining-since";
    let mut world = World::new(server, "dangling", 1, "v1.36.3").await?;
    world.settles(1).await?;
    world.actor.held.joins = true;
    world.edit(json!({"replicas": 2})).await?;
    world.says("EtcdClusterHealthy", &["LearnerPresent"]).await?;
    world.stays(&[Voting, Joining]).await?;
    let (joiner, command) = (world.machine(1), "k0s etcd leave --peer-address 127.0.0.2");
    world.backdate(&joiner, SINCE, 6).await?;
    world.says("EtcdClusterHealthy", &["DanglingMemberSuspected", &joiner, command]).await?;
    world.backdate(&joiner, SINCE, 15).await?;
    world.says("Reconciled", &["NeverJoined", &joiner, command]).await?;

    // Nothing shows whether it is the second of two voters (I-45).
    world.objects.delete("Machine", &joiner).await?;
    world.says("Reconciled", &["MachineHeld", &joiner, command, "skip-etcd-leave"]).await?;
    world.stays(&[Voting, Joining]).await?;
    let annotation = |name: &str| json!({"metadata": {"annotations": {name: "true"}}});
    world.objects.patch("Machine", &joiner, annotation("k0smotron.io/skip-etcd-leave")).await?;
    world.reaches(&[Voting, Gone, Joining]).await?;
    world.actor.held.joins = false;
    world.reaches(&[Voting, Gone, Voting]).await?;
    world
        .says("EtcdClusterHealthy", &["DanglingMemberSuspected", "member-list", &joiner, "retry-join"])
        .await?;
    world.objects.patch("K0sControlPlane", "cp", annotation("k0smotron.io/retry-join")).await?;
    assert_eq!(condition(&world.settles(2).await?, "EtcdClusterHealthy"), "Healthy: ");
    Ok(())
}
