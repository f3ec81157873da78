//! Unhealthy Machines, and members without one.

use std::time::Duration;

use anyhow::Result;
use serde_json::json;
use testbed::ControlPlaneOnly;
use testbed::faults::{Fault, Rule};

use crate::actor::State::{Gone, Left, Voting};
use crate::objects::condition;
use crate::world::{World, api_server};

const UNHEALTHY_SINCE: &str = "k0smotron.io/unhealthy-since";

#[tokio::test(flavor = "multi_thread")]
async fn unhealthy_controllers_are_replaced_and_healthy_ones_are_not() -> Result<()> {
    let server = api_server().await?;
    let mut world = World::new(&server, "repairs", 3, "v1.36.3").await?;
    world.actor.hurries = true;
    world.edit(json!({"remediation": {"maxRetry": 1, "lostNodeTimeoutSeconds": 600}})).await?;
    world.settles(3).await?;
    a_lost_host_is_replaced_although_it_is_never_cleaned(&mut world).await?;
    a_deleted_infrastructure_machine_leads_to_one_replacement(&mut world).await?;
    the_limit_of_retries_survives_a_restart(&mut world).await?;
    i32_an_unusable_spec_stops_no_repair(&mut world).await?;
    drop(world);
    a_cache_without_infrastructure_machines_and_configs_makes_no_machine_unhealthy(&server).await
}

async fn has_been_unhealthy_for(world: &mut World<'_>, host: usize, minutes: u64) -> Result<()> {
    world
        .until_machine(host, "the record", |it| it["metadata"]["annotations"][UNHEALTHY_SINCE].is_string())
        .await?;
    world.backdate(&world.machine(host), UNHEALTHY_SINCE, minutes).await
}

async fn a_lost_host_is_replaced_although_it_is_never_cleaned(world: &mut World<'_>) -> Result<()> {
    (world.actor.hosts[0].k0s_runs, world.actor.held.clean_ups) = (false, true);
    has_been_unhealthy_for(world, 0, 9).await?;
    world.stays(&[Voting; 3]).await?;
    has_been_unhealthy_for(world, 0, 1).await?;
    world.reaches(&[Left, Voting, Voting, Voting]).await?;
    world.actor.held.clean_ups = false;
    world.settles(3).await.map(drop)
}

async fn a_deleted_infrastructure_machine_leads_to_one_replacement(world: &mut World<'_>) -> Result<()> {
    world.objects.delete("RemoteMachine", &world.machine(1)).await?;
    has_been_unhealthy_for(world, 1, 1).await?;
    world.reaches(&[Gone, Gone, Voting, Voting, Voting]).await?;
    let object = world.settles(3).await?;
    assert_eq!((world.actor.hosts.len(), condition(&object, "Remediating")), (5, "NotRemediating: ".into()));
    Ok(())
}

async fn the_limit_of_retries_survives_a_restart(world: &mut World<'_>) -> Result<()> {
    world.health_check(4, false).await?;
    world.reaches(&[Gone, Gone, Voting, Voting, Gone, Voting]).await?;
    let name = world.machine(4);
    world.until("the report", |_, it| it["status"]["lastRemediation"]["machine"] == name).await?;
    let last = &world.settles(3).await?["status"]["lastRemediation"];
    assert_eq!((&last["machine"], &last["retryCount"]), (&json!(world.machine(4)), &json!(1)));
    world.restart().await?;
    world.health_check(5, false).await?;
    world
        .says("Remediating", &["CannotBeRemediated", &world.machine(5), "its disk is full", "maxRetry"])
        .await?;
    world
        .until_machine(5, "the answer", |it| {
            condition(it, "OwnerRemediated").starts_with("CannotBeRemediated")
        })
        .await?;
    world.health_check(5, true).await?;
    world
        .until_machine(5, "the end of the remediation", |it| condition(it, "OwnerRemediated").is_empty())
        .await?;
    world.settles(3).await?;
    assert_eq!(world.actor.hosts.len(), 6);
    Ok(())
}

async fn i32_an_unusable_spec_stops_no_repair(world: &mut World<'_>) -> Result<()> {
    let template = |name: &str| json!({"infrastructureRef": {"name": name}});
    world.edit(json!({"replicas": 5, "k0sConfigSpec": {"k0s": {"spec": {"netwrok": {}}}}})).await?;
    world.actor.hosts[2].k0s_runs = false;
    has_been_unhealthy_for(world, 2, 10).await?;
    world.reaches(&[Gone, Gone, Gone, Voting, Gone, Voting, Voting]).await?;
    world.says("Reconciled", &["InvalidSpec", "netwrok"]).await?;

    world.edit(json!({"k0sConfigSpec": {"k0s": null}, "machineTemplate": template("typo")})).await?;
    world.objects.delete("Machine", &world.machine(3)).await?;
    world.reaches(&[Gone, Gone, Gone, Gone, Gone, Voting, Voting, Voting]).await?;

    world.edit(json!({"replicas": 3, "machineTemplate": template("hosts")})).await?;
    let object = world.settles(3).await?;
    assert_eq!(
        (world.actor.hosts.len(), object["metadata"]["annotations"].get("k0smotron.io/repair-to")),
        (8, None)
    );
    Ok(())
}

async fn a_cache_without_infrastructure_machines_and_configs_makes_no_machine_unhealthy(
    server: &ControlPlaneOnly,
) -> Result<()> {
    let mut world = World::new(server, "uncached", 1, "v1.36.3").await?;
    world.settles(1).await?;
    // The lists of the next manager lack both objects, and its watches never report that they are back.
    world.prepare = Box::new(|faults| {
        for resource in ["remotemachines", "k0scontrollerconfigs"] {
            faults
                .fail(Rule::every(Fault::Timeout(Duration::from_hours(1))).verb("watch").resource(resource));
        }
    });
    world.objects.patch("Cluster", "c", json!({"spec": {"paused": true}})).await?;
    world.until("the pause", |_, it| condition(it, "Paused").starts_with("Paused")).await?;
    let (name, mut saved) = (world.machine(0), Vec::new());
    for kind in ["RemoteMachine", "K0sControllerConfig"] {
        saved.push((kind, world.objects.get(kind, &name).await?["spec"].take()));
        world.objects.delete(kind, &name).await?;
    }
    world.objects.patch("Cluster", "c", json!({"spec": {"paused": false}})).await?;
    world.restart().await?;
    world
        .until_machine(0, "the record", |it| it["metadata"]["annotations"][UNHEALTHY_SINCE].is_string())
        .await?;
    for (kind, spec) in saved {
        world.objects.apply(kind, &name, json!({ "spec": spec })).await?;
    }
    // The manager may have removed the record already.
    let since = jiff::Timestamp::UNIX_EPOCH;
    world
        .objects
        .patch("Machine", &name, json!({"metadata": {"annotations": {UNHEALTHY_SINCE: since}}}))
        .await?;
    world
        .until_machine(0, "its removal", |it| it["metadata"]["annotations"][UNHEALTHY_SINCE].is_null())
        .await?;
    world.settles(1).await.map(drop)
}
