//! A MachinePool: its data, and its Machines, which have no bootstrap config.

use anyhow::{Context as _, Result};
use bootstrap_data::from_json;
use k0s::JoinToken;
use k8s_openapi::api::core::v1::Secret;
use kube::api::{DeleteParams, ListParams};
use kube::{Api, ResourceExt as _};
use serde_json::{Value, json};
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

    world.patch("default", "MachinePool", "p1", version("v1.34.2")).await?;
    data_when(&world, |data| text(data, "value").contains("v1.34.2+k0s.0")).await?;
    world.patch("default", "K0sWorkerConfig", "w1", json!({"spec": {"args": ["--debug"]}})).await?;
    let last = data_when(&world, |data| text(data, "value").contains("--debug")).await?;
    for join in [token(&first)?, token(&last)?] {
        let user = until(async || Ok(user_of(&world, &join).await.ok())).await?;
        assert_eq!(user, format!("system:bootstrap:{}", join.token.id()));
    }

    let past = "2020-01-01T00:00:00Z";
    world.patch("default", "Secret", "w1", json!({"metadata": {"annotations": {EXPIRES: past}}})).await?;
    let rotated = data_when(&world, |data| data.annotations()[EXPIRES] != past).await?;
    assert_eq!(rotated.annotations()[INPUTS], last.annotations()[INPUTS]);
    let (former, current) = (token(&last)?, token(&rotated)?);
    assert_ne!(former.token.id(), current.token.id());
    until(async || Ok(user_of(&world, &current).await.ok())).await?;
    // Only the current token lasts an hour. The others outlast the AWS provider's resync, and then end (C-34).
    for secret in world.tokens().await? {
        let end: jiff::Timestamp = text(&secret, "expiration").parse()?;
        let minutes = if text(&secret, "token-id") == current.token.id() { 50..61 } else { 20..31 };
        assert!(minutes.contains(&end.duration_since(reconcile::clock::now()).as_mins()), "{end}");
    }
    world.reason("default", "DataSecretAvailable", "Available").await?;
    world.quiet().await?;
    process.stop().await;
    Ok(())
}

async fn set_pool(world: &World, spec: Value) -> Result<()> {
    world.patch("default", "MachinePool", "p1", json!({"spec": {"template": {"spec": spec}}})).await
}

/// Waits until the config names a Secret that has this text and the data of `w1`. Then it copies the name to the pool, as
/// Cluster API does, and waits until no other Secret with data is left.
async fn name_with(world: &World, desired: &str) -> Result<String> {
    let api = Api::<Secret>::namespaced(world.client.clone(), "default");
    let original = data_when(world, |data| text(data, "value").contains(desired)).await?;
    let name = until(async || {
        let config = world.get("default", "K0sWorkerConfig", "w1").await?.context("no config")?;
        let Some(name) = config.data["status"]["dataSecretName"].as_str() else { return Ok(None) };
        let pending = original.annotations().get("k0smotron.io/next-data-secret");
        let found = api.get_opt(name).await?.filter(|it| it.data == original.data);
        Ok(found.map(|it| it.name_any()).filter(|name| pending.is_none_or(|it| it == name)))
    })
    .await?;
    set_pool(world, json!({"bootstrap": {"dataSecretName": name}})).await?;
    let with_data = ListParams::default().labels("app.kubernetes.io/component=bootstrap");
    let is_in_use = |it: &Secret| {
        ["w1", &name].contains(&&*it.name_any())
            && it.owner_references().len() == 1
            && !it.annotations().contains_key("k0smotron.io/next-data-secret")
    };
    until(async || Ok(api.list(&with_data).await?.iter().all(is_in_use).then_some(()))).await?;
    Ok(name)
}

#[tokio::test]
async fn c30_the_secret_of_a_pool_gets_a_new_name_with_each_version_and_with_nothing_else() -> Result<()> {
    let world = with_pool().await?;
    let start = || World::start(world.client.clone(), "default");
    let process = start();
    assert_eq!(name_with(&world, "v1.34.1+").await?, "w1");
    set_pool(&world, json!({"version": "v1.34.2"})).await?;
    let second = name_with(&world, "v1.34.2+").await?;
    assert_ne!(second, "w1");

    world.patch("default", "K0sWorkerConfig", "w1", json!({"spec": {"args": ["--debug"]}})).await?;
    assert_eq!(name_with(&world, "--debug").await?, second);
    let past = "2020-01-01T00:00:00Z";
    world.patch("default", "Secret", "w1", json!({"metadata": {"annotations": {EXPIRES: past}}})).await?;
    data_when(&world, |data| data.annotations()[EXPIRES] != past).await?;
    for lost in [&*second, "w1"] {
        world.api("default", "Secret").delete(lost, &DeleteParams::default()).await?;
        assert_eq!(name_with(&world, "--debug").await?, second);
    }

    // A move drops the status, and a restore also the owners.
    process.stop().await;
    let dropped = json!({"dataSecretName": null, "initialization": null, "observedGeneration": null, "conditions": null});
    world.status("default", "K0sWorkerConfig", "w1", dropped).await?;
    world.patch("default", "Secret", &second, json!({"metadata": {"ownerReferences": null}})).await?;
    let process = start();
    assert_eq!(name_with(&world, "--debug").await?, second);
    set_pool(&world, json!({"version": "v1.34.1"})).await?;
    let third = name_with(&world, "v1.34.1+").await?;
    assert!(third != second && third != "w1", "{third}");

    // An earlier release has pointed the pool back to the original, and has recorded no version.
    let earlier = json!({"metadata": {"annotations": {"k0smotron.io/bootstrap-version": null}}});
    process.stop().await;
    world.status("default", "K0sWorkerConfig", "w1", json!({"dataSecretName": "w1"})).await?;
    world.patch("default", "Secret", "w1", earlier.clone()).await?;
    world.patch("default", "K0sWorkerConfig", "w1", json!({"spec": {"args": ["--verbose"]}})).await?;
    let process = start();
    assert_eq!(name_with(&world, "--verbose").await?, "w1");

    // The version changes while that release is being replaced.
    process.stop().await;
    world.patch("default", "Secret", "w1", earlier).await?;
    set_pool(&world, json!({"version": "v1.34.2"})).await?;
    let process = start();
    assert_eq!(name_with(&world, "v1.34.2+").await?, second);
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
