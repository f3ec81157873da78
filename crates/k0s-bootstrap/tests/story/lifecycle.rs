//! A worker from its config to its Node, and its join token from creation to removal.

use anyhow::{Context as _, Result};
use bootstrap_data::from_json;
use jiff::SignedDuration;
use k0s::JoinToken;
use k8s_openapi::api::core::v1::Secret;
use kube::Api;
use serde_json::{Value, json};
use testbed::control_plane::apply;

use crate::world::{World, expiration, ready_cluster, secret, text, until};

/// Each condition names what is missing, and the next step follows as soon as that exists.
#[tokio::test]
async fn a_worker_gets_its_data_joins_is_linked_and_leaves_no_token_behind() -> Result<()> {
    let world = World::new().await?;
    let process = World::start(world.client.clone(), "default");
    let files =
        json!({"files": [{"path": "/etc/x", "contentFrom": {"secretRef": {"name": "extra", "key": "x"}}}]});
    world.worker("default", files).await?;
    world.reason("default", "DataSecretAvailable", "WaitingForCluster").await?;
    world.apply(&[world.cluster("default")?]).await?;
    world.reason("default", "DataSecretAvailable", "WaitingForInfrastructure").await?;
    world
        .status("default", "Cluster", "c1", json!({"initialization": {"infrastructureProvisioned": true}}))
        .await?;
    world.reason("default", "DataSecretAvailable", "WaitingForControlPlaneInitialization").await?;
    world.status("default", "Cluster", "c1", ready_cluster()).await?;
    world.reason("default", "DataSecretAvailable", "WaitingForCA").await?;
    world.apply(&[secret("default", "extra", "x", "{{ literal }}"), world.ca("default")?]).await?;
    let why = world.reason("default", "DataSecretAvailable", "WorkloadClusterUnreachable").await?;
    assert_eq!(why, "Secret default/c1-kubeconfig does not exist yet");
    assert!(world.tokens().await?.is_empty(), "the token is created last");
    world.apply(&[world.kubeconfig("default")?]).await?;
    world.reason("default", "DataSecretAvailable", "WaitingForWorkerConfiguration").await?;
    let configuration = json!({
        "apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "worker-config-default-1.34", "namespace": "kube-system"},
    });
    apply(&world.workload_client, &[configuration]).await?;
    world.reason("default", "DataSecretAvailable", "Available").await?;
    world.reason("default", "Ready", "Ready").await?;

    let config = world.get("default", "K0sWorkerConfig", "w1").await?.context("no config")?;
    let status = &config.data["status"];
    assert_eq!(
        (&status["dataSecretName"], &status["initialization"]["dataSecretCreated"]),
        (&json!("w1"), &json!(true))
    );
    let data = Api::<Secret>::namespaced(world.client.clone(), "default").get("w1").await?;
    assert_eq!(data.type_.as_deref(), Some("cluster.x-k8s.io/secret"));
    assert_eq!(text(&data, "format"), "cloud-config");
    let setup = from_json(text(&data, "setup").as_bytes())?;
    assert_eq!(setup.files[1].content.expose(), b"{{ literal }}");
    let join = JoinToken::decode(setup.files[0].content.expose())?;
    assert_eq!(join.server, world.workload.url());
    let tokens = world.tokens().await?;
    assert_eq!(tokens.len(), 1);
    assert_eq!(user_of(&world, &join).await?, format!("system:bootstrap:{}", text(&tokens[0], "token-id")));
    let left = expiration(&tokens[0]).duration_since(reconcile::clock::now());
    assert!(left > SignedDuration::from_mins(55) && left <= SignedDuration::from_hours(1), "{left:?}");
    world.quiet().await.context("after the data was created")?;

    // The host joins, and its infrastructure provider sets the provider ID.
    apply(&world.workload_client, &[json!({"apiVersion": "v1", "kind": "Node", "metadata": {"name": "m1"}})])
        .await?;
    world
        .patch("default", "Machine", "m1", json!({"spec": {"providerID": "remote-machine://10.0.0.1:22"}}))
        .await?;
    let node = until(async || {
        Ok(Some(world.node("m1").await?)
            .filter(|node| node.spec.as_ref().is_some_and(|spec| spec.provider_id.is_some())))
    });
    let node = node.await.context("the node is linked")?;
    assert_eq!(node.spec.and_then(|spec| spec.provider_id).as_deref(), Some("remote-machine://10.0.0.1:22"));
    assert_eq!(node.metadata.labels.unwrap_or_default()["k0smotron.io/machine-name"], "m1");
    world.status("default", "Machine", "m1", json!({"nodeRef": {"name": "m1"}})).await?;
    until(async || Ok(world.tokens().await?.is_empty().then_some(())))
        .await
        .context("the token is removed")?;
    world.quiet().await.context("after the Machine has got its Node")?;

    // A restart writes nothing (H-22), and a changed spec does not change the data (C-30).
    process.stop().await;
    let before = versions(&world).await?;
    let process = World::start(world.client.clone(), "default");
    tokio::time::sleep(std::time::Duration::from_secs(2)).await;
    assert_eq!(versions(&world).await?, before);
    world.patch("default", "K0sWorkerConfig", "w1", json!({"spec": {"args": ["--debug"]}})).await?;
    world.quiet().await.context("after a change of the spec")?;
    assert_eq!(
        text(&Api::<Secret>::namespaced(world.client.clone(), "default").get("w1").await?, "setup"),
        text(&data, "setup")
    );
    process.stop().await;
    Ok(())
}

/// The token is extended while the Machine has no Node, even after the workload cluster has removed it, and is deleted
/// with its config.
#[tokio::test]
async fn c34_a_token_is_valid_as_long_as_its_machine_may_need_it() -> Result<()> {
    let world = World::new().await?;
    world.complete("default").await?;
    // With a filter, the manager asks whether a config that disappears is deleted or handed over.
    world.patch("default", "K0sWorkerConfig", "w1", watch_filter("a")).await?;
    let process = World::start_filtered(world.client.clone(), "default", Some("a".to_owned()));
    world.reason("default", "DataSecretAvailable", "Available").await?;
    let first = world.tokens().await?.pop().context("no token")?;

    // As if nobody had extended the token: it has expired, and the workload cluster has removed it.
    let api: Api<Secret> = Api::namespaced(world.workload_client.clone(), "kube-system");
    api.delete(first.metadata.name.as_deref().unwrap_or_default(), &kube::api::DeleteParams::default())
        .await?;
    let expired =
        json!({"metadata": {"annotations": {"k0smotron.io/join-token-expires": "2026-01-01T00:00:00Z"}}});
    world.patch("default", "Secret", "w1", expired).await?;
    let again =
        until(async || Ok(world.tokens().await?.pop())).await.context("the token is created again")?;
    assert_eq!(
        (text(&again, "token-id"), text(&again, "token-secret")),
        (text(&first, "token-id"), text(&first, "token-secret"))
    );
    assert!(expiration(&again) > reconcile::clock::now());
    world.quiet().await.context("after the extension")?;

    world.api("default", "K0sWorkerConfig").delete("w1", &kube::api::DeleteParams::default()).await?;
    until(async || Ok(world.tokens().await?.is_empty().then_some(())))
        .await
        .context("the token goes with its config")?;
    process.stop().await;
    Ok(())
}

/// `clusterctl move` pauses the Cluster and deletes the config after it has copied both, so the host may still need the
/// token (K-33). The same is true if another manager takes the config over (H-66).
#[tokio::test]
async fn c34_the_token_stays_if_its_config_moves_to_another_manager() -> Result<()> {
    let world = World::new().await?;
    world.complete("default").await?;
    world.patch("default", "K0sWorkerConfig", "w1", watch_filter("a")).await?;
    let process = World::start_filtered(world.client.clone(), "default", Some("a".to_owned()));
    world.reason("default", "DataSecretAvailable", "Available").await?;
    let reads = || -> Result<usize> {
        let all = world.management.audit()?;
        Ok(all.iter().filter(|entry| entry.verb == "get" && entry.resource == "k0sworkerconfigs").count())
    };
    let before = reads()?;
    world.patch("default", "K0sWorkerConfig", "w1", watch_filter("b")).await?;
    until(async || Ok((reads()? > before).then_some(())))
        .await
        .context("the manager asks whether the config still exists")?;
    world.quiet().await?;
    assert_eq!(world.tokens().await?.len(), 1);
    world.patch("default", "K0sWorkerConfig", "w1", watch_filter("a")).await?;
    world.quiet().await?;

    world.patch("default", "Cluster", "c1", json!({"spec": {"paused": true}})).await?;
    world.reason("default", "Paused", "Paused").await?;
    world.api("default", "K0sWorkerConfig").delete("w1", &kube::api::DeleteParams::default()).await?;
    tokio::time::sleep(std::time::Duration::from_secs(2)).await;
    assert_eq!(world.tokens().await?.len(), 1);
    process.stop().await;
    Ok(())
}

/// A patch that hands an object over to the manager with this `--watch-filter`.
fn watch_filter(value: &str) -> Value {
    json!({"metadata": {"labels": {"cluster.x-k8s.io/watch-filter": value}}})
}

async fn versions(world: &World) -> Result<Vec<Option<String>>> {
    let mut versions = Vec::new();
    for (kind, name) in [("K0sWorkerConfig", "w1"), ("Secret", "w1"), ("Machine", "m1"), ("Cluster", "c1")] {
        versions.push(
            world.get("default", kind, name).await?.and_then(|object| object.metadata.resource_version),
        );
    }
    versions.push(world.node("m1").await?.metadata.resource_version);
    Ok(versions)
}

/// The user that a join token authenticates in the workload cluster.
pub async fn user_of(world: &World, join: &JoinToken) -> Result<String> {
    let mut config = world.workload.admin()?.config().await?;
    let bearer = join.token.bearer().expose_str().unwrap_or_default().to_owned();
    config.auth_info =
        kube::config::AuthInfo { token: Some(bearer.into()), ..kube::config::AuthInfo::default() };
    let client = kube::Client::try_from(config)?;
    let body = json!({"apiVersion": "authentication.k8s.io/v1", "kind": "SelfSubjectReview"});
    let request = http::Request::post("/apis/authentication.k8s.io/v1/selfsubjectreviews")
        .header("Content-Type", "application/json")
        .body(serde_json::to_vec(&body)?)?;
    let answer: Value = client.request(request).await?;
    Ok(answer["status"]["userInfo"]["username"].as_str().unwrap_or_default().to_owned())
}

#[tokio::test]
async fn a_worker_with_ignition_gets_data_of_that_format_once_its_butane_document_is_correct() -> Result<()> {
    let world = World::new().await?;
    world.complete("default").await?;
    let with = |key: &str| {
        let document = format!("variant: flatcar\nversion: 1.0.0\npasswd: {{users: [{{{key}: core}}]}}");
        let ignition = json!({"variant": "flatcar", "version": "1.1.0", "additionalConfig": document});
        json!({"spec": {"provisioner": {"type": "ignition", "ignition": ignition}}})
    };
    world.patch("default", "K0sWorkerConfig", "w1", with("login")).await?;
    let process = World::start(world.client.clone(), "default");
    let why = world.reason("default", "DataSecretAvailable", "InvalidSpec").await?;
    assert!(why.starts_with("spec.provisioner.ignition.additionalConfig.passwd.users[0].login: "), "{why}");
    world.patch("default", "K0sWorkerConfig", "w1", with("name")).await?;
    world.reason("default", "DataSecretAvailable", "Available").await?;

    let data = Api::<Secret>::namespaced(world.client.clone(), "default").get("w1").await?;
    assert_eq!(text(&data, "format"), "ignition");
    let config: Value = serde_json::from_str(&text(&data, "value"))?;
    assert_eq!(config["ignition"]["version"], "3.4.0");
    assert_eq!(config["ignition"]["config"]["merge"].as_array().map(Vec::len), Some(2));
    process.stop().await;
    Ok(())
}

#[tokio::test]
async fn c92_c93_i40_a_config_says_what_its_data_will_not_achieve() -> Result<()> {
    let world = World::new().await?;
    world.complete("default").await?;
    world.apply(&[secret("default", "own", "data", "#cloud-config\npackages:\n\t- curl\n")]).await?;
    let custom = json!({"customUserDataRef": {"secretRef": {"name": "own", "key": "data"}}});
    let spec = json!({"args": ["--labels=node-role.kubernetes.io/oven=true"], "provisioner": custom});
    world.patch("default", "K0sWorkerConfig", "w1", json!({ "spec": spec })).await?;
    let process = World::start(world.client.clone(), "default");
    world.reason("default", "JoinTokenValid", "Valid").await?;
    let moved = json!({"spec": {"controlPlaneEndpoint": {"host": "192.0.2.1"}}});
    world.patch("default", "Cluster", "c1", moved).await?;
    world.reason("default", "JoinTokenValid", "EndpointChanged").await?;
    let events = Api::<k8s_openapi::api::core::v1::Event>::namespaced(world.client.clone(), "default");
    until(async || {
        let all = events.list(&kube::api::ListParams::default().fields("type=Warning")).await?;
        let text: String = all.into_iter().filter_map(|it| it.message).collect();
        let expected = ["node-role.kubernetes.io/oven", "line 3 has a tab", "is now 192.0.2.1"];
        Ok(expected.iter().all(|it| text.contains(it)).then_some(()))
    })
    .await?;
    process.stop().await;
    Ok(())
}
