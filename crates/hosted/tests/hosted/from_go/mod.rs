//! The take-over of clusters with the shape that the Go implementation gives them.

mod changes;
mod etcd;

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Context as _, Result};
use api::{HostedCluster, K0smotronControlPlane};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod};
use kube::ResourceExt as _;
use kube::api::{ListParams, Patch, PatchParams};
use serde_json::{Value, json};
use takeover_fixtures::{GoCluster, rows};
use testbed::faults::FaultHandle;

use crate::killed_manager::{Killed, KilledManager};
use crate::not_taken_over::apply;
use crate::stories::{a_restarted_manager_writes_nothing, has};
use crate::world::World;

const QUIET: Duration = Duration::from_secs(2);

/// What a take-over must not change, by kind and name.
type State = BTreeMap<String, Value>;

fn state(world: &World) -> Result<State> {
    let kinds = "clusters.k0smotron.io,statefulsets,pods,pvc,services,configmaps,secrets,cronjobs";
    let all: Value = serde_json::from_str(&world.kubectl(&["get", kinds, "-o", "json"])?)?;
    let entry = |object: &Value| {
        let (kind, metadata, spec) = (object["kind"].as_str()?, &object["metadata"], &object["spec"]);
        let name = metadata["name"].as_str()?;
        let content = match kind {
            "Cluster" => json!([metadata["labels"], metadata["annotations"], spec]),
            "Service" => json!([
                spec["clusterIP"],
                spec["ports"],
                spec["selector"]["app"],
                spec["selector"]["cluster"]
            ]),
            "Secret" if name.ends_with("-kubeconfig") => object["data"]["value"].clone(),
            "Secret" if name.ends_with("-etcd-server") => Value::Null,
            _ => json!([spec, object["data"]]),
        };
        Some((format!("{kind} {name}"), json!([metadata["uid"], content])))
    };
    Ok(all["items"].as_array().into_iter().flatten().filter_map(entry).collect())
}

fn assert_kept(world: &World, before: &State) -> Result<()> {
    let after = state(world)?;
    for (name, content) in before {
        assert_eq!(after.get(name), Some(content), "{name}");
    }
    Ok(())
}

fn has_layout(layout: &str) -> impl Fn(&HostedCluster) -> bool {
    move |cluster| {
        let status = cluster.status.clone().unwrap_or_default();
        status.template.is_some_and(|it| it.layout == layout)
            && status.observed_generation == cluster.metadata.generation
            && status.ready_replicas == Some(cluster.spec.effective_replicas())
            && has("Reconciled", "Reconciled", "")(cluster)
            && has("ControlPlaneUpToDate", "AllReplicasUpToDate", "")(cluster)
    }
}

/// Whether all StatefulSets have their pods, Ready and of the newest revision.
async fn is_at_rest(world: &World) -> Result<bool> {
    let sets = world.api::<StatefulSet>().list(&ListParams::default()).await?;
    Ok(sets.iter().map(|set| json!(set)).all(|set| {
        set["status"]["observedGeneration"] == set["metadata"]["generation"]
            && ["replicas", "readyReplicas", "updatedReplicas"]
                .iter()
                .all(|it| set["status"][it] == set["spec"]["replicas"])
    }))
}

/// Creates the clusters. Their pods of etcd are Ready without an address, so nobody asks them.
async fn create(world: &World, clusters: &[GoCluster]) -> Result<()> {
    for go in clusters {
        if go.name == "hcp" {
            let kind = ("controlplane.cluster.x-k8s.io/v1beta2", "K0smotronControlPlane");
            let reference =
                json!({"apiGroup": "controlplane.cluster.x-k8s.io", "kind": kind.1, "name": go.name});
            let endpoint = json!({"host": "kmc-hcp", "port": 30443});
            let cluster = json!({"spec": {"controlPlaneRef": reference, "controlPlaneEndpoint": endpoint}});
            let owners = apply(world, ("cluster.x-k8s.io/v1beta2", "Cluster"), &go.name, cluster).await?;
            let metadata =
                json!({"ownerReferences": owners, "finalizers": ["k0smotron.controlplane.cluster.x-k8s.io"]});
            apply(world, kind, &go.name, json!({"metadata": metadata, "spec": go.spec})).await?;
        }
        go.send(&world.admin).await?;
    }
    let ready = json!({"type": "Ready", "status": "True", "lastTransitionTime": reconcile::clock::now()});
    let status = Patch::Merge(json!({"status": {"phase": "Running", "conditions": [ready]}}));
    let pods = world.api::<Pod>();
    let run = || async {
        for pod in
            pods.list(&ListParams::default().labels("component=etcd").fields("status.phase=Pending")).await?
        {
            pods.patch_status(&pod.name_any(), &PatchParams::default(), &status).await?;
        }
        is_at_rest(world).await
    };
    world.eventually("Go's pods run", run).await
}

async fn create_rows(world: &World) -> Result<Vec<GoCluster>> {
    let namespace = world.namespace();
    let kubeconfig = world.server.access("hosting", &["system:masters"])?.kubeconfig();
    apply(world, ("v1", "Secret"), "hosting", json!({"stringData": {"value": kubeconfig}})).await?;
    let hosting = json!({"kubeconfigRef": {"name": "hosting", "namespace": namespace}});
    let mut all = rows(namespace);
    all.push(GoCluster::new(namespace, "remote", json!({"remoteHostCluster": hosting})));
    // Its objects have the labels by which those of its neighbour are found.
    all.push(GoCluster::new(namespace, "twin", json!({})).labels(json!({"cluster": "plain"})));
    create(world, &all).await?;
    Ok(all)
}

async fn all_are_kept(world: &World, clusters: &[GoCluster]) -> Result<()> {
    for go in clusters {
        world.until(&go.name, &format!("{} kept", go.name), has_layout("go")).await?;
    }
    let reports = || async {
        let status = world.api::<K0smotronControlPlane>().get("hcp").await?.status.unwrap_or_default();
        Ok(status.ready_replicas == Some(1))
    };
    world.eventually("the control plane reports its replica", reports).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow; run sudo hack/test long"]
async fn long_run_t1_each_kind_of_cluster_is_kept_with_few_writes_and_follows_later_changes() -> Result<()> {
    let world = &World::with_cluster_api().await?;
    let clusters = create_rows(world).await?;
    let before = state(world)?;
    let faults = FaultHandle::new();
    let manager = world.manager(&faults)?;
    all_are_kept(world, &clusters).await?;
    world.quiet(&faults, QUIET).await?;
    drop(manager);
    assert_kept(world, &before)?;

    let mut writes = world.server.audit()?;
    writes.retain(|it| it.is_write() && ["manager", "hosting"].contains(&&*it.user));
    for GoCluster { name, .. } in &clusters {
        let own = writes.iter().filter(|it| it.name.contains(name));
        let own: Vec<_> = own.map(|it| format!("{}/{} {}", it.resource, it.subresource, it.name)).collect();
        assert!((1..=15).contains(&own.len()), "{name}: {own:#?}");
    }
    a_restarted_manager_writes_nothing(world).await?;

    changes::back_and_forth(world).await?;
    let manager = world.manager(&faults)?;
    tokio::try_join!(
        changes::new_version(world, "twin"),
        changes::new_version(world, "remote"),
        changes::clean_manifest(world),
        changes::through_control_plane(world),
        changes::with_consent(world, "nats", "all replicas of NATS"),
        changes::with_consent(world, "on-delete", "emptyDir"),
        changes::defragmentation(world),
        changes::hibernation(world),
    )?;
    world.quiet(&faults, QUIET).await?;
    drop(manager);
    a_restarted_manager_writes_nothing(world).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "starts a manager for each write; run sudo hack/test long"]
async fn long_run_t1_a_manager_that_is_killed_after_each_write_comes_to_the_same_end() -> Result<()> {
    let world = &World::with_cluster_api().await?;
    let clusters = create_rows(world).await?;
    let before = state(world)?;
    // This is how a copy from a backup looks (T-10).
    world.kubectl(&[
        "patch",
        "secret",
        "remote-kubeconfig",
        "-p",
        r#"{"metadata": {"ownerReferences": null}}"#,
    ])?;
    let manager = KilledManager::start(world.managers.clone(), Killed::AfterWrite(1));
    let reaches = async |name: &str, desired: &dyn Fn(&api::HostedCluster) -> bool| {
        // All clusters share managers that write once each, so one of them can wait for over a hundred starts.
        let is_reached = || async { anyhow::Ok(desired(&world.clusters().get(name).await?)) };
        while !is_reached().await? {
            let kills = manager.kills();
            anyhow::ensure!(kills < 300, "the writes do not end: {:?}", manager.writes());
            let goes_on = || async { Ok(manager.kills() > kills || is_reached().await?) };
            world.eventually(name, goes_on).await.with_context(|| format!("{:?}", manager.writes()))?;
        }
        Ok(())
    };
    let root = world.kubectl(&["get", "configmap", "remote-root-owner", "-o", "jsonpath={.metadata.uid}"])?;
    reaches("remote", &has("Reconciled", "NotTakenOver", &root)).await?;
    world.patch("remote", json!({"metadata": {"annotations": {"k0smotron.io/take-over": root}}})).await?;
    reaches("remote", &has("Available", "Available", "")).await?;
    for go in &clusters {
        reaches(&go.name, &has_layout("go")).await?;
    }
    assert!(manager.kills() >= 25, "{:?}", manager.writes());
    all_are_kept(world, &clusters).await.with_context(|| format!("{:?}", manager.writes()))?;
    assert_kept(world, &before)?;
    tokio::try_join!(changes::new_version(world, "labelled"), changes::with_consent(world, "nats", "NATS"))?;

    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn h56_volumes_with_the_labels_of_the_user_are_deleted_only_on_request() -> Result<()> {
    let world = &World::with_cluster_api().await?;
    let clusters = [("goes", true), ("stays", false)].map(|(name, deletes)| {
        GoCluster::new(world.namespace(), name, json!({"storage": {"etcd": {"autoDeletePVCs": deletes}}}))
            .labels(json!({"app": "shop", "cluster": "production"}))
    });
    create(world, &clusters).await?;
    let _manager = world.manager(&FaultHandle::new())?;
    for GoCluster { name, .. } in &clusters {
        world.until(name, "kept", has_layout("go")).await?;
        world.kubectl(&["delete", "clusters.k0smotron.io", name, "--timeout=2m"])?;
    }
    let claims = world.api::<PersistentVolumeClaim>().list(&ListParams::default()).await?;
    let left = claims.iter().filter(|it| it.metadata.deletion_timestamp.is_none());
    assert_eq!(left.map(PersistentVolumeClaim::name_any).collect::<Vec<_>>(), ["etcd-data-kmc-stays-etcd-0"]);
    Ok(())
}
