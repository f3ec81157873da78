//! A MachinePool: its data, and its Machines, which have no bootstrap config.

use anyhow::{Context as _, Result};
use bootstrap_data::from_json;
use k0s::JoinToken;
use k8s_openapi::api::core::v1::Secret;
use kube::api::DeleteParams;
use kube::{Api, ResourceExt as _};
use serde_json::json;
use testbed::control_plane::apply;

use crate::lifecycle::user_of;
use crate::world::{World, text, until};

const INPUTS: &str = "k0smotron.io/bootstrap-inputs";
const EXPIRES: &str = "k0smotron.io/join-token-expires";

/// Pool `p1` owns the config and Machine `m1`.
async fn with_pool() -> Result<World> {
    let world = World::new().await?;
    world.complete("default").await?;
    let machine = world.get("default", "Machine", "m1").await?.context("no Machine")?;
    let pool = json!({
        "apiVersion": "cluster.x-k8s.io/v1beta2", "kind": "MachinePool", "metadata": {"name": "p1", "namespace": "default"},
        "spec": {"clusterName": "c1", "template": {"spec": machine.data["spec"]}},
    });
    world.apply(&[pool]).await?;
    let uid = world.get("default", "MachinePool", "p1").await?.context("no pool")?.uid();
    let metadata = json!({"ownerReferences": [
        {"apiVersion": "cluster.x-k8s.io/v1beta2", "kind": "MachinePool", "name": "p1", "uid": uid, "controller": true},
    ]});
    world.patch("default", "K0sWorkerConfig", "w1", json!({ "metadata": metadata })).await?;
    let spec = json!({"bootstrap": {"configRef": null, "dataSecretName": ""}, "infrastructureRef": {"kind": "DevMachine"}});
    world.patch("default", "Machine", "m1", json!({"metadata": metadata, "spec": spec})).await?;
    Ok(world)
}

async fn data_when(world: &World, holds: impl Fn(&Secret) -> bool) -> Result<Secret> {
    let api = Api::<Secret>::namespaced(world.client.clone(), "default");
    until(async || Ok(api.get_opt("w1").await?.filter(&holds))).await
}

fn token(data: &Secret) -> Result<JoinToken> {
    Ok(JoinToken::decode(from_json(text(data, "setup").as_bytes())?.files[0].content.expose())?)
}

#[tokio::test]
async fn c30_the_data_of_a_pool_survives_a_new_manager_and_follows_version_and_spec() -> Result<()> {
    let world = with_pool().await?;
    let process = World::start(world.client.clone(), "default");
    let first = data_when(&world, |data| text(data, "value").contains("v1.34.1+k0s.0")).await?;
    process.stop().await;

    let earlier = json!({"metadata": {"annotations": {INPUTS: null}}, "stringData": {"value": "of an earlier release"}});
    world.patch("default", "Secret", "w1", earlier).await?;
    let process = World::start(world.client.clone(), "default");
    data_when(&world, |data| data.annotations().contains_key(INPUTS)).await?;
    world.reason("default", "DataSecretAvailable", "Available").await?;
    let version = |version: &str| json!({"spec": {"template": {"spec": {"version": version}}}});
    world.patch("default", "MachinePool", "p1", version("v1.35.0")).await?;
    world.reason("default", "DataSecretAvailable", "WorkerMinorNotServed").await?;
    assert_eq!(text(&data_when(&world, |_| true).await?, "value"), "of an earlier release");

    // New data has a valid token even if the workload cluster has lost it.
    let tokens = Api::<Secret>::namespaced(world.workload_client.clone(), "kube-system");
    tokens.delete(&world.tokens().await?[0].name_any(), &DeleteParams::default()).await?;
    world.patch("default", "MachinePool", "p1", version("v1.34.2")).await?;
    data_when(&world, |data| text(data, "value").contains("v1.34.2+k0s.0")).await?;
    world.patch("default", "K0sWorkerConfig", "w1", json!({"spec": {"args": ["--debug"]}})).await?;
    let last = data_when(&world, |data| text(data, "value").contains("--debug")).await?;
    for join in [token(&first)?, token(&last)?] {
        let user = until(async || Ok(user_of(&world, &join).await.ok())).await?;
        assert_eq!(user, format!("system:bootstrap:{}", join.token.id()));
    }
    assert_eq!(world.tokens().await?.len(), 1);

    let past = "2020-01-01T00:00:00Z";
    world.patch("default", "Secret", "w1", json!({"metadata": {"annotations": {EXPIRES: past}}})).await?;
    let extended = data_when(&world, |data| data.annotations()[EXPIRES] != past).await?;
    assert_eq!((&extended.data, &extended.annotations()[INPUTS]), (&last.data, &last.annotations()[INPUTS]));
    world.reason("default", "DataSecretAvailable", "Available").await?;
    world.quiet().await?;
    process.stop().await;
    Ok(())
}

#[tokio::test]
async fn c51_a_machine_of_a_pool_is_linked_by_its_address() -> Result<()> {
    let world = with_pool().await?;
    let status = json!({"addresses": [{"type": "InternalIP", "address": "192.0.2.7"}]});
    let node = json!({"apiVersion": "v1", "kind": "Node", "metadata": {"name": "host"}, "status": status});
    apply(&world.workload_client, &[node]).await?;
    world.status("default", "Machine", "m1", status).await?;
    world.patch("default", "Machine", "m1", json!({"spec": {"providerID": "cloud://7"}})).await?;
    let process = World::start(world.client.clone(), "default");
    let id = until(async || Ok(world.node("host").await?.spec.and_then(|spec| spec.provider_id))).await?;
    assert_eq!(id, "cloud://7");
    process.stop().await;
    Ok(())
}
