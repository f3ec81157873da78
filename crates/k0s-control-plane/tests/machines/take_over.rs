//! The take-over of a control plane that answers only through the tunnel of the Go implementation.

use std::time::Duration;

use anyhow::Result;
use kube::api::{Patch, PatchParams};
use serde_json::{Value, json};
use testbed::faults::Relay;

use crate::actor::State::{Gone, Voting};
use crate::objects::{Objects, name};
use crate::of_go::{self, RECORD, VERSION};
use crate::world::{World, api_server};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow; run sudo hack/test long"]
async fn long_run_t20_a_manager_that_is_killed_after_each_write_keeps_everything_and_a_later_change_rolls()
-> Result<()> {
    let server = api_server().await?;
    let world = &mut World::new(&server, "of-go", 3, VERSION).await?;
    let closed_endpoint = Relay::to(&server.url()).await?;
    Box::pin(of_go::create(&server, world, closed_endpoint.port())).await?;
    let (before, start) = (kept(&world.objects).await?, world.audit_position()?);
    world.says("Reconciled", &["NotTakenOver", "spec.replicas is 3"]).await?;
    let written = writes(world, start)?;
    assert!(written.iter().all(|it| it == "k0scontrolplanes/status" || it == "events/"), "{written:?}");

    world.prepare = Box::new(|faults| {
        faults.events_do_not_count();
        faults.cut_after_write(1);
    });
    world.restart().await?;
    world.actor.hurries = true;
    world.edit(json!({"replicas": 2})).await?;
    world.settles(2).await?;
    world.says("TunnelReady", &["Kept"]).await?;
    let mut starts = 0;
    while starts < world.starts {
        starts = world.starts;
        world.pass(Duration::from_secs(3)).await?;
    }
    assert!(world.starts > 10, "only {} managers were started", world.starts);
    assert_eq!(kept(&world.objects).await?, before);
    assert_eq!(
        world.objects.get("Cluster", "c").await?["metadata"]["annotations"][takeover::args::MARK],
        "true"
    );

    world.prepare = Box::new(|_| ());
    let start = world.audit_position()?;
    world.restart().await?;
    world.pass(Duration::from_secs(3)).await?;
    assert_eq!(writes(world, start)?, [""; 0], "the second pass");

    t25_a_field_that_leaves_the_spec_leaves_the_cluster(world).await?;
    t24_controllers_roll_when_cluster_api_has_found_its_way(world).await
}

async fn t25_a_field_that_leaves_the_spec_leaves_the_cluster(world: &mut World<'_>) -> Result<()> {
    world.edit(json!({"k0sConfigSpec": {"k0s": {"spec": {"konnectivity": null}}}})).await?;
    world.settles(2).await?;
    let ports = &world.objects.get("ClusterConfig", "k0s").await?["spec"]["konnectivity"];
    assert!(ports["agentPort"] != 8200 && ports["adminPort"] == 8201, "{ports}");
    Ok(())
}

async fn t24_controllers_roll_when_cluster_api_has_found_its_way(world: &mut World<'_>) -> Result<()> {
    let objects = world.objects.clone();
    let server = objects.get("Deployment", "cp-frps").await?;
    world.edit(json!({"k0sConfigSpec": {"args": ["--enable-worker", "--debug"]}})).await?;
    world.says("Reconciled", &["WaitingForTunnel", "finds its Node"]).await?;
    let kubeconfig: k8s_openapi::api::core::v1::Secret =
        serde_json::from_value(objects.get("Secret", "c-kubeconfig").await?)?;
    let tunnel = format!("https://127.0.0.1:{}", world.actor.balancer.port());
    assert_eq!(workload::SecretFact::from(&kubeconfig).server, Some(tunnel));
    for machine in objects.names("Machine").await? {
        let found = Patch::Merge(json!({"status": {"nodeRef": {"name": machine}}}));
        objects.api("Machine").0.patch_status(&machine, &PatchParams::default(), &found).await?;
    }
    world.reaches(&[Gone, Gone, Voting, Voting]).await?;
    world.settles(2).await?;
    assert_eq!(objects.get("Deployment", "cp-frps").await?, server);
    Ok(())
}

fn writes(world: &World<'_>, since: u64) -> Result<Vec<String>> {
    let all = world.requests_since(since)?;
    Ok(all
        .iter()
        .filter(|it| it.is_write())
        .map(|it| format!("{}/{}", it.resource, it.subresource))
        .collect())
}

/// What a take-over must not change.
async fn kept(objects: &Objects) -> Result<Vec<Value>> {
    let mut all = Vec::new();
    for kind in [
        "Machine",
        "RemoteMachine",
        "K0sControllerConfig",
        "Secret",
        "Deployment",
        "Service",
        "ClusterConfig",
    ] {
        all.extend(objects.list(kind).await?.iter().map(|it| {
            json!([
                name(it),
                it["metadata"]["uid"],
                it["metadata"]["annotations"][RECORD],
                it["spec"],
                it["data"]
            ])
        }));
    }
    Ok(all)
}
