//! A control plane beside the health checks, load balancers and hosts of other providers.

use anyhow::Result;
use api::defaults::K0S_VERSION;
use api::records::ADDRESSES;
use cluster_api::names::LABEL_CONTROL_PLANE;
use serde_json::json;
use testbed::ControlPlaneOnly;

use crate::actor::State::{Gone, Joining, Voting};
use crate::objects::condition;
use crate::world::{World, api_server};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow; run sudo hack/test long"]
async fn long_run_a_control_plane_fits_other_providers() -> Result<()> {
    let server = api_server().await?;
    the_version_and_the_label_are_chosen_once(&server).await?;
    the_only_controller_is_replaced_although_the_load_balancer_has_dropped_it(&server).await?;
    i43_the_command_in_the_condition_spreads_the_controllers(&server).await?;
    joiners_that_fail_their_health_check_are_replaced(&server).await
}

async fn i43_the_command_in_the_condition_spreads_the_controllers(server: &ControlPlaneOnly) -> Result<()> {
    let status = |domains: &[&str]| {
        let all: Vec<_> = domains.iter().map(|name| json!({"name": name, "controlPlane": true})).collect();
        json!({"status": {"initialization": {"infrastructureProvisioned": true}, "failureDomains": all}})
    };
    let mut world = World::new(server, "zones", 3, "v1.36.3").await?;
    world.objects.apply("Cluster", "c", status(&["b", "c"])).await?;
    world.settles(3).await?;
    world.objects.apply("Cluster", "c", status(&["a", "b", "c"])).await?;
    let said = condition(&world.says("ControllersSpread", &["UnevenlySpread"]).await?, "ControllersSpread");
    let command = said.split('`').nth(1).and_then(|it| it.strip_prefix("kubectl ")).unwrap();
    world.kubectl(&format!("{command} --wait=false"))?;
    world.until("a successor", |world, _| world.actor.hosts.len() == 4).await?;
    assert_eq!(condition(&world.settles(3).await?, "ControllersSpread"), "Spread: ");
    world.until_machine(3, "its domain", |it| it["spec"]["failureDomain"] == "a").await.map(drop)
}

async fn the_version_and_the_label_are_chosen_once(server: &ControlPlaneOnly) -> Result<()> {
    let mut world = World::new(server, "chosen", 1, "v1.35.5").await?;
    world.settles(1).await?;
    world.edit(json!({"version": null})).await?;
    assert_eq!(world.settles(1).await?["spec"]["version"], "v1.35.5+k0s.0");

    let label = json!({LABEL_CONTROL_PLANE: ""});
    let check = json!({"spec": {"clusterName": "c", "selector": {"matchLabels": label}}});
    world.objects.apply("MachineHealthCheck", "check", check).await?;
    world.until_event("HealthCheckMismatch").await?;
    world.edit(json!({"machineTemplate": {"metadata": {"labels": label}}})).await?;
    world.until_machine(0, "the label", |it| it["metadata"]["labels"][LABEL_CONTROL_PLANE] == "").await?;
    world.stays(&[Voting]).await
}

async fn the_only_controller_is_replaced_although_the_load_balancer_has_dropped_it(
    server: &ControlPlaneOnly,
) -> Result<()> {
    let mut world = World::new(server, "dropped", 1, "v1.35.5").await?;
    let port: u16 = server.url().rsplit(':').next().unwrap().parse()?;
    world.edit(json!({"version": null, "k0sConfigSpec": {"k0s": {"spec": {"api": {"port": port}}}}})).await?;
    assert_eq!(world.settles(1).await?["spec"]["version"], K0S_VERSION);
    let addresses = r#"[{"type":"InternalIP","address":"127.0.0.1"}]"#;
    world
        .until_machine(0, "its addresses", |it| it["metadata"]["annotations"][ADDRESSES] == addresses)
        .await?;

    world.actor.balancer.close();
    world.actor.held.joins = true;
    world.objects.delete("Machine", &world.machine(0)).await?;
    world.reaches(&[Voting, Joining]).await?;
    world.restart().await?;
    world.actor.held.joins = false;
    world
        .until_machine(1, "its join", |it| it["metadata"]["annotations"][api::records::JOINED_AT].is_string())
        .await?;
    // The endpoint may work again only when the former one is gone (I-33).
    world.reaches(&[Gone, Voting]).await?;
    world.says("Reconciled", &["ConnectionDown"]).await?;
    world.actor.balancer.open();
    world.settles(1).await?;
    assert_eq!(world.actor.states(), [Gone, Voting]);
    Ok(())
}

/// The sequence of the spec KCPRemediation of Cluster API.
async fn joiners_that_fail_their_health_check_are_replaced(server: &ControlPlaneOnly) -> Result<()> {
    const SINCE: &str = "k0smotron.io/joining-since";
    let mut world = World::new(server, "stuck", 1, "v1.36.3").await?;
    world.actor.held.joins = true;
    world.reaches(&[Joining]).await?;
    world.health_check(0, false).await?;
    world.reaches(&[Gone, Joining]).await?;
    world.actor.held.joins = false;
    world.actor.balancer.open();
    world.settles(1).await?;

    world.actor.held.joins = true;
    world.edit(json!({"replicas": 3, "remediation": {"joinTimeoutSeconds": 90}})).await?;
    world.reaches(&[Gone, Voting, Joining]).await?;
    world.until_machine(2, "its record", |it| it["metadata"]["annotations"][SINCE].is_string()).await?;
    world.backdate(&world.machine(2), SINCE, 2).await?;
    world.health_check(2, false).await?;
    // There is no etcd here whose list would show that it is not the second of two voters (I-45).
    world.says("Reconciled", &["MachineHeld", "skip-etcd-leave"]).await?;
    let annotation = |name: &str| json!({"metadata": {"annotations": {name: "true"}}});
    world.objects.patch("Machine", &world.machine(2), annotation("k0smotron.io/skip-etcd-leave")).await?;
    world.reaches(&[Gone, Voting, Gone, Joining]).await?;
    world.objects.patch("K0sControlPlane", "cp", annotation("k0smotron.io/retry-join")).await?;
    world.actor.held.joins = false;
    world.settles(3).await.map(drop)
}
