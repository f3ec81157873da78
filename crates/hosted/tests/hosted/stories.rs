//! The creation of clusters until nothing is left to do, and changes after that.

use std::time::Duration;

use anyhow::Result;
use api::HostedCluster;
use k8s_openapi::api::core::v1::Secret;
use kube::ResourceExt;
use kube::api::ListParams;
use serde_json::json;
use testbed::faults::FaultHandle;

use crate::killed_manager::Killed;
use crate::runs::with_each_failure;
use crate::world::World;

fn is(cluster: &HostedCluster, type_: &str, status: &str) -> bool {
    let conditions = cluster.status.as_ref().map(|status| &status.conditions);
    conditions.is_some_and(|all| all.iter().any(|one| one.type_ == type_ && one.status == status))
}

pub fn available(cluster: &HostedCluster) -> bool {
    is(cluster, "Available", "True") && is(cluster, "ControlPlaneUpToDate", "True")
}

/// Whether a condition has this reason, and this text in its message.
pub fn has(type_: &str, reason: &str, text: &str) -> impl Fn(&HostedCluster) -> bool {
    move |cluster| {
        let mut all = cluster.status.iter().flat_map(|status| &status.conditions);
        all.any(|one| one.type_ == type_ && one.reason == reason && one.message.contains(text))
    }
}

pub async fn a_restarted_manager_writes_nothing(world: &World) -> Result<()> {
    let again = FaultHandle::new();
    let _manager = world.manager(&again)?;
    world.quiet(&again, Duration::from_secs(4)).await?;
    assert!(again.writes().is_empty(), "{:?}", again.writes());
    Ok(())
}

pub fn sqlite() -> serde_json::Value {
    json!({"version": "v1.36.3+k0s.2", "storage": {"type": "kine"}, "service": {"type": "ClusterIP"}})
}

/// The smallest cluster, which has neither a PVC nor a copy of its CAs.
pub fn on_an_empty_dir() -> serde_json::Value {
    let mut spec = sqlite();
    spec["persistence"] = json!({"type": "emptyDir"});
    spec
}

/// A restarted manager writes nothing either (H-22).
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_kine_cluster_becomes_available_with_few_writes_and_needs_none_afterwards() -> Result<()> {
    let world = World::new().await?;
    let faults = FaultHandle::new();
    let manager = world.manager(&faults)?;
    world.create("one", on_an_empty_dir()).await?;
    let cluster = world.until("one", "available", available).await?;
    world.quiet(&faults, Duration::from_secs(3)).await?;
    let writes: Vec<_> = faults
        .writes()
        .iter()
        .map(|write| format!("{} {} {}", write.verb, write.full_resource(), write.name))
        .collect();
    println!("{} writes, {:?}", writes.len(), faults.requests());
    assert!(writes.len() <= 22, "{} writes: {writes:#?}", writes.len());
    let mut not_found = world.server.audit()?;
    not_found.retain(|it| it.user == "manager" && it.namespace == world.namespace() && it.code == 404);
    assert!(not_found.is_empty(), "{not_found:#?}");
    let status = cluster.status.unwrap();
    assert_eq!((status.ready_replicas, status.version.as_deref()), (Some(1), Some("v1.36.3+k0s.2")));
    let kubeconfig = world.api::<Secret>().get("one-kubeconfig").await?;
    let text = String::from_utf8(kubeconfig.data.unwrap()["value"].0.clone())?;
    assert!(text.contains(&format!("https://kmc-one.{}.svc:30443", world.namespace())), "{text}");

    drop(manager);
    a_restarted_manager_writes_nothing(&world).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn h8_an_edited_or_deleted_object_is_restored() -> Result<()> {
    let world = World::new().await?;
    let faults = FaultHandle::new();
    let _manager = world.manager(&faults)?;
    world.create("one", sqlite()).await?;
    world.until("one", "available", available).await?;
    world.kubectl(&["delete", "configmap", "kmc-one-telemetry-config"])?;
    world.kubectl(&["label", "service", "kmc-one", "cluster-", "--overwrite"])?;
    world.kubectl(&["delete", "secret", "one-kubeconfig"])?;
    world
        .eventually("all objects are restored", || async {
            let objects = world.objects("one").await?;
            let there = |name: &str| objects.iter().any(|(object, _)| object == name);
            Ok(there("ConfigMap kmc-one-telemetry-config")
                && there("Service kmc-one")
                && there("Secret one-kubeconfig"))
        })
        .await?;
    world.quiet(&faults, Duration::from_secs(2)).await
}

/// The API server stores defaults and other notations of what was applied. This must not look like a change.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_kind_of_cluster_is_recognised_as_settled_by_a_restarted_manager() -> Result<()> {
    let world = World::new().await?;
    let faults = FaultHandle::new();
    let manager = world.manager(&faults)?;
    world.kubectl(&[
        "create",
        "secret",
        "generic",
        "db",
        "--from-literal=K0SMOTRON_KINE_DATASOURCE_URL=postgres://a:b|c&d@e/f",
    ])?;
    let kinds = [
        (
            "pvc",
            json!({"version": "v1.34.1", "storage": {"type": "kine"}, "persistence": {"type": "pvc", "autoDeletePVCs": true,
            "persistentVolumeClaim": {"metadata": {"name": "data"}, "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1024Mi"}}}}}}),
        ),
        (
            "sql",
            json!({"version": "v1.36.3+k0s.2", "replicas": 2, "service": {"type": "ClusterIP", "apiPort": 443, "annotations": {"lb": "small"}},
            "externalAddress": "api.example.com", "storage": {"type": "kine", "kine": {"dataSourceSecretName": "db"}},
            "persistence": {"type": "hostPath", "hostPath": "/data"}, "controlPlaneFlags": ["--debug"],
            "resources": {"requests": {"cpu": "1000m", "memory": "1024Mi"}},
            "manifests": [{"name": "addons", "configMap": {"name": "addons"}}],
            "mounts": [{"path": "/etc/audit", "secret": {"secretName": "audit"}}, {"path": "/var/log/audit", "emptyDir": {"sizeLimit": "1024Mi"}}],
            "topologySpreadConstraints": [{"maxSkew": 1, "topologyKey": "zone", "whenUnsatisfiable": "ScheduleAnyway", "labelSelector": {"matchLabels": {"a": "b"}}}],
            "k0sConfig": {"spec": {"network": {"provider": "calico"}}}}),
        ),
        (
            "etcd",
            json!({"version": "v1.36.3+k0s.2", "replicas": 3, "service": {"type": "ClusterIP"},
            "storage": {"etcd": {"args": ["--quota-backend-bytes=1"], "autoDeletePVCs": true, "persistence": {"storageClass": "fast", "size": "2048Mi"}, "resources": {"limits": {"memory": "1.5Gi"}}}}}),
        ),
        (
            "lb",
            json!({"version": "v1.36.3+k0s.2", "service": {"type": "LoadBalancer"}, "storage": {"type": "kine"}}),
        ),
    ];
    for (name, spec) in &kinds {
        world.create(name, spec.clone()).await?;
    }
    for name in ["pvc", "sql"] {
        world.until(name, "available", available).await?;
    }
    world
        .eventually("the StatefulSet of etcd exists", || async {
            Ok(world.objects("etcd").await?.iter().any(|(object, _)| object == "StatefulSet kmc-etcd-etcd"))
        })
        .await?;
    world
        .until("lb", "waiting for an address", |lb| {
            let conditions = lb.status.as_ref().map(|status| &status.conditions);
            conditions.is_some_and(|all| all.iter().any(|one| one.reason == "WaitingForAddress"))
        })
        .await?;
    world.quiet(&faults, Duration::from_secs(3)).await?;
    drop(manager);
    let again = FaultHandle::new();
    let _manager = world.manager(&again)?;
    world.quiet(&again, Duration::from_secs(4)).await?;
    let writes: Vec<_> = again
        .writes()
        .iter()
        .map(|write| format!("{} {} {}", write.verb, write.full_resource(), write.name))
        .collect();
    assert!(writes.is_empty(), "{writes:#?}");

    // The password is in Secrets only, and reaches k0s unchanged (H-34).
    let everything =
        world.kubectl(&["get", "configmaps,statefulsets,pods,clusters.k0smotron.io,events", "-o", "yaml"])?;
    assert!(!everything.contains("b|c&d"), "the password is somewhere else than in a Secret");
    let secrets = world.api::<Secret>().list(&ListParams::default()).await?;
    let config = secrets.iter().find(|secret| secret.name_any().starts_with("kmc-sql-config-")).unwrap();
    let config: serde_json::Value = serde_json::from_slice(&config.data.as_ref().unwrap()["k0s.yaml"].0)?;
    assert_eq!(config["spec"]["storage"]["kine"]["dataSource"], "postgres://a:b|c&d@e/f");

    // The cluster becomes available as soon as the load balancer has an address (H-37).
    world.kubectl(&[
        "patch",
        "service",
        "kmc-lb-lb",
        "--subresource=status",
        "-p",
        r#"{"status":{"loadBalancer":{"ingress":[{"ip":"192.0.2.7"}]}}}"#,
    ])?;
    let lb = world.until("lb", "available", available).await?;
    assert_eq!(lb.status.unwrap().external_address.as_deref(), Some("192.0.2.7"));
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_port_that_is_in_use_is_reported_with_its_service_until_it_is_free() -> Result<()> {
    let world = World::alone().await?;
    let faults = FaultHandle::new();
    let _manager = world.manager(&faults)?;
    world.kubectl(&["create", "service", "nodeport", "holder", "--tcp=80", "--node-port=30443"])?;
    world
        .create(
            "one",
            json!({"version": "v1.36.3+k0s.2", "storage": {"type": "kine"}, "service": {"type": "NodePort"}}),
        )
        .await?;
    let reported = world
        .until("one", "reported", |one| {
            let conditions = one.status.as_ref().map(|status| &status.conditions);
            conditions.is_some_and(|all| all.iter().any(|one| one.reason == "NodePortTaken"))
        })
        .await?;
    let message = reported
        .status
        .unwrap()
        .conditions
        .into_iter()
        .find(|one| one.reason == "NodePortTaken")
        .unwrap()
        .message;
    assert!(message.starts_with("30443 is held by Service holder;"), "{message}");
    let events = world.api::<k8s_openapi::api::events::v1::Event>();
    let events = events.list(&ListParams::default()).await?;
    let reasons: Vec<_> = events.iter().filter_map(|event| event.reason.as_deref()).collect();
    assert_eq!(reasons, ["NodePortTaken"], "the cause is reported once, and no other failure");
    world.kubectl(&["delete", "service", "holder"])?;
    world
        .until("one", "waiting for a node", |one| {
            let conditions = one.status.as_ref().map(|status| &status.conditions);
            conditions.is_some_and(|all| all.iter().any(|one| one.reason == "NoReadyNode"))
        })
        .await?;
    Ok(())
}

/// The manager is killed once, and the next one completes the creation. `lifecycle` shows the same for later changes.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "creates 17 clusters; run sudo hack/test long"]
async fn long_run_a_manager_killed_after_any_write_of_the_creation_ends_with_the_same_objects() -> Result<()>
{
    let failures: Vec<_> = (1..=16).map(Killed::OnceAfterWrite).collect();
    let outcomes = with_each_failure(&World::new().await?, &failures, async |run| {
        run.world.create("one", sqlite()).await?;
        run.reaches("available", available).await
    })
    .await?;
    let killed = outcomes.iter().filter(|outcome| outcome.kills > 0).count();
    assert!(killed > 10, "the creation took only {killed} writes");
    for outcome in outcomes {
        outcome.wrote("delete pods kmc-one-0", 0)?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn settings_that_the_go_implementation_keeps_in_annotations_reach_the_service() -> Result<()> {
    let world = World::new().await?;
    let key = |field: &str| format!("k0smotron.io/conversion-dropped-service.{field}");
    let annotate = |annotations| world.patch("one", json!({"metadata": {"annotations": annotations}}));
    let mut spec = sqlite();
    spec["service"]["labels"] = json!({"from": "field"});
    world.create("one", spec).await?;
    annotate(
        json!({key("labels"): r#"{"from":"annotation","other":"stays"}"#, key("annotations"): "internal"}),
    )
    .await?;
    let _manager = world.manager(&FaultHandle::new())?;
    let names_it = |one: &HostedCluster| json!(one.status).to_string().contains(&key("annotations"));
    world.until("one", "the annotation that is no JSON is named", names_it).await?;
    let services = world.api::<k8s_openapi::api::core::v1::Service>();
    assert!(services.get_opt("kmc-one").await?.is_none());

    annotate(json!({key("annotations"): r#"{"internal":"true"}"#})).await?;
    world.until("one", "available", available).await?;
    let service = services.get("kmc-one").await?;
    assert_eq!((&*service.annotations()["internal"], &*service.labels()["from"]), ("true", "field"));
    assert_eq!(service.labels()["other"], "stays");

    // An annotation does not change the generation, by which the answers about a spec are remembered.
    let is_refused = |one: &HostedCluster| json!(one.status).to_string().contains("the API server refuses");
    annotate(json!({key("labels"): r#"{"other":"no label value"}"#})).await?;
    world.until("one", "the label is refused", is_refused).await?;
    annotate(json!({key("labels"): r#"{"other":"corrected"}"#})).await?;
    let is_corrected = || async { Ok(services.get("kmc-one").await?.labels()["other"] == "corrected") };
    world.eventually("the corrected label is applied", is_corrected).await?;
    Ok(())
}
