//! What happens when something fails or is wrong.

use anyhow::{Context as _, Result};
use serde_json::{Value, json};
use testbed::faults::{Fault, FaultHandle, Rule, client_with};

use crate::world::{World, secret, text};

#[tokio::test]
async fn c34_a_secret_that_cannot_be_written_leaves_one_token() -> Result<()> {
    let world = World::new().await?;
    world.complete("default").await?;
    let faults = FaultHandle::new();
    faults.fail(Rule::every(Fault::Status(500)).verb("create").resource("secrets"));
    let client = client_with(world.management.admin()?.config().await?, &faults)?;
    let process = World::start(client, "default");
    crate::world::until(async || Ok((faults.count("create", "secrets") >= 3).then_some(()))).await?;
    assert_eq!(world.tokens().await?.len(), 1);
    faults.heal();
    world.reason("default", "DataSecretAvailable", "Available").await?;
    assert_eq!(world.tokens().await?.len(), 1);
    process.stop().await;
    Ok(())
}

/// After each write there is one token and one Secret in the end, with the same id.
#[tokio::test]
async fn what_a_manager_killed_after_any_write_leaves_is_completed_by_the_next() -> Result<()> {
    let world = World::new().await?;
    for n in 0..6 {
        let namespace = format!("cut-{n}");
        world.complete(&namespace).await?;
        let faults = FaultHandle::new();
        faults.cut_after_write(n);
        let client = client_with(world.management.admin()?.config().await?, &faults)?;
        let killed = World::start(client, &namespace);
        let cut = tokio::time::timeout(std::time::Duration::from_secs(10), faults.until_cut()).await;
        killed.stop().await;
        let process = World::start(world.client.clone(), &namespace);
        world
            .reason(&namespace, "DataSecretAvailable", "Available")
            .await
            .with_context(|| format!("after write {n}"))?;
        let tokens = world.tokens().await?;
        let marker = format!("K0sWorkerConfig {namespace}/w1 ");
        let mine: Vec<_> =
            tokens.iter().filter(|token| text(token, "description").contains(&marker)).collect();
        assert_eq!(mine.len(), 1, "after write {n}");
        let data = world.get(&namespace, "Secret", "w1").await?.context("no data")?;
        let annotations = data.metadata.annotations.unwrap_or_default();
        assert_eq!(annotations["k0smotron.io/join-token-id"], text(mine[0], "token-id"));
        process.stop().await;
        if cut.is_err() {
            // There are fewer than n writes, so the manager was killed after each of them.
            assert!(n > 1, "at least the Secret and the status are written");
            return Ok(());
        }
    }
    Ok(())
}

#[tokio::test]
async fn a_workload_cluster_that_does_not_answer_is_reported_and_waited_for() -> Result<()> {
    let mut world = World::new().await?;
    world.complete("default").await?;
    world.workload.stop_apiserver();
    let process = World::start(world.client.clone(), "default");
    let why = world.reason("default", "DataSecretAvailable", "WorkloadClusterUnreachable").await?;
    assert!(why.contains("cluster default/c1"), "{why}");
    world.workload.start_apiserver().await?;
    world.reason("default", "DataSecretAvailable", "Available").await?;
    process.stop().await;
    Ok(())
}

#[tokio::test]
async fn k0s_21_a_worker_gets_no_data_until_its_minor_version_is_served() -> Result<()> {
    let world = World::new().await?;
    world.complete("default").await?;
    let newer = serde_json::json!({"spec": {"version": "v1.35.1+k0s.0"}});
    world.patch("default", "K0sWorkerConfig", "w1", newer).await?;
    let process = World::start(world.client.clone(), "default");
    let why = world.reason("default", "DataSecretAvailable", "WorkerMinorNotServed").await?;
    assert!(why.contains("default-1.35") && why.contains("default-1.34"), "{why}");
    assert!(world.tokens().await?.is_empty());
    let fixed = serde_json::json!({"spec": {"version": "v1.34.1+k0s.0"}});
    world.patch("default", "K0sWorkerConfig", "w1", fixed).await?;
    world.reason("default", "DataSecretAvailable", "Available").await?;
    process.stop().await;
    Ok(())
}

/// The condition `Paused` of the config tells it (K-9). `clusterctl move` relies on this.
#[tokio::test]
async fn a_paused_cluster_gets_no_data_until_it_is_resumed() -> Result<()> {
    let world = World::new().await?;
    world.complete("default").await?;
    world.patch("default", "Cluster", "c1", serde_json::json!({"spec": {"paused": true}})).await?;
    let process = World::start(world.client.clone(), "default");
    world.reason("default", "Paused", "Paused").await?;
    world.quiet().await?;
    assert!(world.tokens().await?.is_empty());
    world.patch("default", "Cluster", "c1", serde_json::json!({"spec": {"paused": false}})).await?;
    world.reason("default", "DataSecretAvailable", "Available").await?;
    process.stop().await;
    Ok(())
}

/// The Node's provider ID is not changed (C-51).
#[tokio::test]
async fn a_node_with_another_provider_id_is_reported_on_the_machine_until_it_is_replaced() -> Result<()> {
    let world = World::new().await?;
    world.complete("default").await?;
    let foreign = serde_json::json!({"apiVersion": "v1", "kind": "Node", "metadata": {"name": "m1"}, "spec": {"providerID": "other://1"}});
    testbed::control_plane::apply(&world.workload_client, &[foreign]).await?;
    let id = serde_json::json!({"spec": {"providerID": "remote-machine://10.0.0.1:22"}});
    world.patch("default", "Machine", "m1", id).await?;
    let process = World::start(world.client.clone(), "default");
    let linked = async |status: &'static str| {
        crate::world::until(async || {
            let machine = world.get("default", "Machine", "m1").await?.context("no machine")?;
            let conditions = machine.data["status"]["conditions"].clone();
            let mut all = conditions.as_array().into_iter().flatten();
            Ok(all.any(|one| one["type"] == "NodeLinked" && one["status"] == status).then_some(()))
        })
        .await
    };
    linked("False").await.context("the mismatch is reported")?;
    assert_eq!(world.node("m1").await?.spec.and_then(|spec| spec.provider_id).as_deref(), Some("other://1"));
    world.reason("default", "DataSecretAvailable", "Available").await?;
    world.quiet().await?;
    let nodes: kube::Api<k8s_openapi::api::core::v1::Node> = kube::Api::all(world.workload_client.clone());
    nodes.delete("m1", &kube::api::DeleteParams::default()).await?;
    let fresh = serde_json::json!({"apiVersion": "v1", "kind": "Node", "metadata": {"name": "m1"}});
    testbed::control_plane::apply(&world.workload_client, &[fresh]).await?;
    linked("True").await.context("the new Node is linked")?;
    process.stop().await;
    Ok(())
}

#[tokio::test]
async fn referenced_content_is_read_once_and_only_up_to_its_limit() -> Result<()> {
    let world = World::new().await?;
    world.complete("default").await?;
    world.apply(&[secret("default", "big", "d", &"a".repeat(300_000))]).await?;
    let faults = FaultHandle::new();
    let client = client_with(world.management.admin()?.config().await?, &faults)?;
    let references =
        (0..2000).filter_map(|n| reconcile::Reference::new(n.to_string(), [Some(("big", "d")), None]));
    let found = reconcile::read_referenced(&client, "default", references.collect()).await?;
    assert_eq!((found.contents.len(), faults.count("get", "secrets")), (3, 1));

    let file =
        |n| json!({"path": format!("/etc/f{n}"), "contentFrom": {"secretRef": {"name": "big", "key": "d"}}});
    let files = |count: usize| json!({"files": (0..count).map(file).collect::<Vec<_>>()});
    world.worker("default", files(2000)).await?;
    let process = World::start(client, "default");
    let message = world.reason("default", "DataSecretAvailable", "ContentTooLarge").await?;
    assert!(
        ["spec.files[3].contentFrom", "1200000", "1048576"].iter().all(|it| message.contains(it)),
        "{message}"
    );
    world.worker("default", files(2)).await?;
    let message = world.reason("default", "DataSecretAvailable", "ApplyFailed").await?;
    assert!(
        message.contains("spec.files[1].contentFrom has 300000") && message.contains("1048576"),
        "{message}"
    );
    assert!(world.tokens().await?.is_empty());
    world.worker("default", files(1)).await?;
    world.reason("default", "DataSecretAvailable", "Available").await?;
    process.stop().await;
    Ok(())
}

#[tokio::test]
async fn c33_data_with_a_tag_waits_while_the_cluster_asks_for_legacy_jinja() -> Result<()> {
    let world = World::new().await?;
    world.complete("default").await?;
    let cluster = world.cluster("default")?["metadata"]["name"].as_str().context("no name")?.to_owned();
    let annotation =
        |value: Value| json!({"metadata": {"annotations": {"k0smotron.io/legacy-jinja": value}}});
    world.patch("default", "Cluster", &cluster, annotation(json!("true"))).await?;
    world.apply(&[secret("default", "custom", "d", "runcmd: [\"echo {{ 1 + 1 }}\"]")]).await?;
    let custom = json!({"customUserDataRef": {"secretRef": {"name": "custom", "key": "d"}}});
    world.worker("default", json!({"provisioner": custom})).await?;
    let process =
        World::start(client_with(world.management.admin()?.config().await?, &FaultHandle::new())?, "default");
    let message = world.reason("default", "DataSecretAvailable", "LegacyJinja").await?;
    assert!(message.starts_with("spec.provisioner.customUserDataRef has a Jinja tag"), "{message}");
    assert!(world.tokens().await?.is_empty());

    world.patch("default", "Cluster", &cluster, annotation(Value::Null)).await?;
    world.reason("default", "DataSecretAvailable", "Available").await?;
    process.stop().await;
    Ok(())
}
