//! A cluster that runs is maintained even while its spec is invalid (H-3). And a cluster that is created again right
//! after its deletion gets nothing of the former one.

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use api::HostedCluster;
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Secret, Service};
use k8s_openapi::api::events::v1::Event;
use kube::ResourceExt;
use kube::api::{DeleteParams, ListParams};
use serde_json::json;
use testbed::faults::FaultHandle;

use crate::stories::available;
use crate::world::World;

const KUBECONFIG: &str = "one-kubeconfig";

/// The message of the condition `Reconciled` while it is False.
fn error(one: &HostedCluster) -> Option<&str> {
    let conditions = &one.status.as_ref()?.conditions;
    let reconciled = conditions.iter().find(|one| one.type_ == "Reconciled" && one.status == "False")?;
    Some(&reconciled.message)
}

async fn reports(world: &World, part: &str) -> Result<()> {
    world.until("one", part, |one| error(one).is_some_and(|message| message.contains(part))).await?;
    Ok(())
}

async fn is_reconciled_again(world: &World) -> Result<()> {
    world.until("one", "reconciled", |one| available(one) && error(one).is_none()).await?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_running_cluster_is_maintained_even_if_its_spec_is_invalid() -> Result<()> {
    let world = World::alone().await?;
    let faults = FaultHandle::new();
    let manager = world.manager(&faults)?;
    let pvc = |mode: &str| json!({"persistentVolumeClaim": {"metadata": {"name": "data"}, "spec": {"accessModes": [mode], "resources": {"requests": {"storage": "1Gi"}}}}});
    let mut spec = json!({"version": "v1.36.3+k0s.2", "storage": {"type": "kine"}, "service": {"type": "ClusterIP"}, "persistence": pvc("ReadWriteOnce")});
    spec["persistence"]["type"] = json!("pvc");
    spec["persistence"]["autoDeletePVCs"] = json!(true);
    world.create("one", spec.clone()).await?;
    world.until("one", "available", available).await?;

    // Volumes keep their access modes. The rest of the same change is applied, and the change can be reverted.
    let labels = json!({"labels": {"team": "blue"}});
    world
        .patch(
            "one",
            json!({"spec": {"persistence": pvc("ReadWriteMany"), "kubeconfigSecretMetadata": labels}}),
        )
        .await?;
    reports(&world, "accessModes: [\"ReadWriteMany\"]").await?;
    world
        .eventually("the kubeconfig has its label", || async {
            Ok(world.api::<Secret>().get(KUBECONFIG).await?.labels().contains_key("team"))
        })
        .await?;
    world.patch("one", json!({"spec": {"persistence": pvc("ReadWriteOnce")}})).await?;
    is_reconciled_again(&world).await?;

    // k0s would not start with this configuration. Another manager maintains the cluster too.
    world.patch("one", json!({"spec": {"k0sConfig": {"spec": {"netwrok": {}}}}})).await?;
    reports(&world, "netwrok").await?;
    drop(manager);
    let _manager = world.manager(&faults)?;
    world.api::<StatefulSet>().delete("kmc-one", &DeleteParams::default()).await?;
    kubeconfig_comes_back(&world).await?;
    world
        .eventually("the StatefulSet comes back", || async {
            let set = world.api::<StatefulSet>().get_opt("kmc-one").await?;
            Ok(set.is_some_and(|set| set.metadata.deletion_timestamp.is_none()))
        })
        .await?;
    world.patch("one", json!({"spec": {"k0sConfig": null}})).await?;
    is_reconciled_again(&world).await?;

    // Only the API server finds this error.
    let resources = json!({"requests": {"cpu": "2"}, "limits": {"cpu": "1"}});
    let invalid = json!({"spec": {"resources": resources, "externalAddress": "192.0.2.9"}});
    world.patch("one", invalid).await?;
    reports(&world, "must be less than or equal to cpu limit").await?;
    kubeconfig_comes_back(&world).await?;
    let status = world.clusters().get("one").await?.status.context("no status")?;
    ensure!(status.former_external_addresses.is_empty(), "it had another address for a moment: {status:?}");
    world.quiet(&faults, Duration::from_secs(1)).await?;
    world.patch("one", json!({"spec": {"resources": null, "externalAddress": null}})).await?;
    is_reconciled_again(&world).await?;

    // It accepts this StatefulSet, but would refuse the successor of the only pod (H-78).
    let label = |label| world.kubectl(&["label", "namespace", world.namespace(), label]);
    label("pod-security.kubernetes.io/enforce=restricted")?;
    world.patch("one", json!({"spec": {"controlPlaneFlags": ["--debug"]}})).await?;
    reports(&world, "violates PodSecurity").await?;
    let set = json!(world.api::<StatefulSet>().get("kmc-one").await?).to_string();
    ensure!(!set.contains("--debug"), "the change has reached the pods");
    world.patch("one", json!({"spec": {"controlPlaneFlags": null}})).await?;
    label("pod-security.kubernetes.io/enforce-")?;
    is_reconciled_again(&world).await?;

    keeps_its_pods_while_a_pull_secret_is_missing(&world).await?;
    keeps_its_address_while_a_port_is_taken(&world).await?;
    keeps_its_port_while_its_pods_stay(&world).await?;
    is_created_again_at_once(&world, spec).await?;
    keeps_its_volume_after_a_last_change(&world).await
}

/// The cluster is maintained: its kubeconfig is created again after it was deleted.
async fn kubeconfig_comes_back(world: &World) -> Result<()> {
    let secrets = world.api::<Secret>();
    let former = secrets.get(KUBECONFIG).await?.uid();
    secrets.delete(KUBECONFIG, &DeleteParams::default()).await?;
    world
        .eventually("the kubeconfig comes back", || async {
            Ok(secrets.get_opt(KUBECONFIG).await?.is_some_and(|found| found.uid() != former))
        })
        .await
}

async fn keeps_its_pods_while_a_pull_secret_is_missing(world: &World) -> Result<()> {
    let naming = |name| json!({"spec": {"podTemplate": {"spec": {"imagePullSecrets": [{"name": name}]}}}});
    let template =
        async || anyhow::Ok(json!(world.api::<StatefulSet>().get("kmc-one").await?.spec)["template"].take());
    let before = template().await?;
    world.kubectl(&["create", "secret", "generic", "registry"])?;
    let content = "spec: {template: {spec: {imagePullSecrets: [{name: not a name}]}}}";
    let target = json!({"kind": "StatefulSet", "component": "control-plane"});
    let patch = json!({"target": target, "patch": {"type": "merge", "content": content}});
    world.patch("one", json!({"spec": {"patches": [patch]}})).await?;
    reports(world, "spec.patches[0]: the pull secret not a name does not exist").await?;
    world.patch("one", json!({"spec": {"patches": null}})).await?;
    world.patch("one", naming("misspelt")).await?;
    reports(world, "spec.podTemplate.spec.imagePullSecrets: the pull secret misspelt does not exist").await?;
    kubeconfig_comes_back(world).await?;
    ensure!(template().await? == before, "the pods have got another template");
    world.patch("one", naming("registry")).await?;
    is_reconciled_again(world).await?;
    ensure!(template().await?["spec"]["imagePullSecrets"][0]["name"] == "registry");
    Ok(())
}

async fn keeps_its_address_while_a_port_is_taken(world: &World) -> Result<()> {
    let holder = ["create", "service", "nodeport", "holder", "--tcp=80", "--node-port=30443"];
    world.kubectl(&holder)?;
    world.patch("one", json!({"spec": {"service": {"type": "NodePort"}}})).await?;
    reports(world, "30443 is held by Service holder").await?;
    kubeconfig_comes_back(world).await?;
    let events = world.api::<Event>().list(&ListParams::default()).await?;
    let lost = events.iter().filter(|event| event.reason.as_deref() == Some("NodePortTaken"));
    ensure!(lost.count() == 0, "the address was lost in between");
    world.patch("one", json!({"spec": {"service": {"type": "ClusterIP"}}})).await?;
    is_reconciled_again(world).await
}

/// The pods still listen at their former port.
async fn keeps_its_port_while_its_pods_stay(world: &World) -> Result<()> {
    let downgrade = json!({"version": "v1.35.1+k0s.0", "service": {"apiPort": 31443}});
    world.patch("one", json!({"spec": downgrade})).await?;
    let blocked = |one: &HostedCluster| {
        let conditions = one.status.iter().flat_map(|status| &status.conditions);
        conditions.into_iter().any(|one| one.reason == "UpgradeBlocked")
    };
    world.until("one", "blocked", blocked).await?;
    kubeconfig_comes_back(world).await?;
    let service = world.api::<Service>().get("kmc-one").await?;
    let ports: Vec<_> = service.spec.iter().flat_map(|spec| spec.ports.iter().flatten()).collect();
    ensure!(ports.iter().any(|port| port.port == 30443), "{ports:?}");
    world.patch("one", json!({"spec": {"version": "v1.36.3+k0s.2", "service": {"apiPort": null}}})).await?;
    world.until("one", "reconciled", |one| available(one) && !blocked(one)).await?;
    Ok(())
}

/// Meanwhile garbage collection still deletes the objects of the former cluster.
async fn is_created_again_at_once(world: &World, spec: serde_json::Value) -> Result<()> {
    let former = world.api::<Secret>().get("one-ca").await?;
    world.delete("one").await?;
    while world.clusters().get_opt("one").await?.is_some() {
        tokio::time::sleep(Duration::from_millis(2)).await;
    }
    world.create("one", spec).await?;
    let uid = world.until("one", "available", available).await?.uid();
    let ca = world.api::<Secret>().get("one-ca").await?;
    ensure!(ca.data != former.data, "it has the CA of the former cluster");
    let owner = ca.owner_references().first().context("no owner")?;
    ensure!(Some(&owner.uid) == uid.as_ref(), "{owner:?}");
    Ok(())
}

/// The last change of `autoDeletePVCs` counts, although the StatefulSet still has the former value and the spec is
/// invalid.
async fn keeps_its_volume_after_a_last_change(world: &World) -> Result<()> {
    let pvcs = world.api::<PersistentVolumeClaim>();
    let invalid = json!({"spec": {"netwrok": {}}});
    // The policy of a former release, which stays while the cluster is paused.
    let paused =
        |value: Option<&str>| json!({"metadata": {"annotations": {"cluster.x-k8s.io/paused": value}}});
    world.patch("one", paused(Some("true"))).await?;
    world.kubectl(&["wait", "clusters.k0smotron.io/one", "--for=condition=Paused", "--timeout=2m"])?;
    let policy = json!({"spec": {"persistentVolumeClaimRetentionPolicy": {"whenDeleted": "Delete"}}});
    world.kubectl(&["patch", "statefulset", "kmc-one", "-p", &policy.to_string()])?;
    world
        .eventually("the volume would be deleted", || async {
            Ok(!pvcs.get("data-kmc-one-0").await?.owner_references().is_empty())
        })
        .await?;
    world
        .patch("one", json!({"spec": {"k0sConfig": invalid, "persistence": {"autoDeletePVCs": false}}}))
        .await?;
    world.delete("one").await?;
    world.patch("one", paused(None)).await?;
    world
        .eventually("the cluster is deleted", || async {
            Ok(world.clusters().get_opt("one").await?.is_none())
        })
        .await?;
    let pvc = pvcs.get("data-kmc-one-0").await?;
    let stays = pvc.metadata.deletion_timestamp.is_none() && pvc.owner_references().is_empty();
    ensure!(stays, "{:?}", pvc.metadata);
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cluster_is_maintained_while_its_spec_would_leave_the_database_in_its_pod_behind() -> Result<()> {
    let world = World::new().await?;
    let _manager = world.manager(&FaultHandle::new())?;
    let storage = json!({"type": "kine", "kine": {"dataSourceURL": "sqlite:///var/lib/k0s/state.db"}});
    let persistence = json!({"type": "hostPath", "hostPath": "/a"});
    world
        .create("one", json!({"version": "v1.36.3+k0s.2", "storage": storage, "persistence": persistence}))
        .await?;
    world.until("one", "available", available).await?;
    world.patch("one", json!({"spec": {"persistence": {"hostPath": "/b"}}})).await?;
    reports(&world, "hostPath /a").await?;
    kubeconfig_comes_back(&world).await?;

    world.patch("one", json!({"spec": {"persistence": persistence, "replicas": 3}})).await?;
    reports(&world, "an empty database").await?;
    kubeconfig_comes_back(&world).await?;
    ensure!(json!(world.api::<StatefulSet>().get("kmc-one").await?.spec)["replicas"] == 1);
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn h158_a_new_cluster_starts_only_when_its_data_source_keeps_the_database() -> Result<()> {
    let world = World::new().await?;
    let _manager = world.manager(&FaultHandle::new())?;
    let storage = |source: &str| json!({"storage": {"type": "kine", "kine": {"dataSourceURL": source}}});
    world.create("one", storage("nats://nats.test:4222")).await?;
    reports(&world, "noEmbed").await?;
    ensure!(world.api::<StatefulSet>().get_opt("kmc-one").await?.is_none());
    world.patch("one", json!({"spec": storage("nats://nats.test:4222?noEmbed")})).await?;
    world.until("one", "available", available).await.map(drop)
}
