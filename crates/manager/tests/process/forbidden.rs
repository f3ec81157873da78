//! A manager that lacks the right to watch one kind.

use std::time::Duration;

use anyhow::{Result, ensure};
use kube::ResourceExt as _;
use manager::bundle::{self, Bundle, IMAGE};
use serde_json::{Value, json};
use testbed::control_plane::ControlPlaneOptions;

use crate::bed::{Bed, eventually};

/// The objects of a bundle without any right on one kind.
fn without(kind: &str, bundle: Bundle) -> Result<Vec<Value>> {
    let mut objects = bundle::objects(bundle, IMAGE)?;
    let roles = objects.iter_mut().filter(|object| object["kind"] == "ClusterRole");
    for rule in roles.filter_map(|role| role["rules"].as_array_mut()).flatten() {
        if let Some(resources) = rule["resources"].as_array_mut() {
            resources.retain(|one| !one.as_str().unwrap_or_default().starts_with(kind));
            if resources.is_empty() {
                *rule = json!({"apiGroups": [""], "resources": ["nodes"], "verbs": ["get"]});
            }
        }
    }
    Ok(objects)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_kind_that_must_not_be_watched_stops_one_controller_which_is_reported() -> Result<()> {
    let bed = Bed::bare(ControlPlaneOptions::default()).await?;
    bed.install_cluster_api().await?;
    bed.install(&without("remoteclusters", Bundle::Infrastructure)?).await?;
    bed.namespace("limited").await?;
    let manager = bed.manager("limited", Bundle::Infrastructure, &["--insecure-diagnostics"])?;
    let missing = "k0smotron_missing_watches{controller=\"remotecluster\",resource=\"remoteclusters.infrastructure.cluster.x-k8s.io\"}";
    eventually("the metric names the kind", || async {
        // An error means that the diagnostics server does not listen yet.
        Ok(manager.metric(missing).await.is_ok_and(|found| found == Some(1.0)))
    })
    .await?;
    let (code, text) = manager.health("/readyz").await.unwrap();
    assert_eq!(code, 500);
    let line = "[-]controller remotecluster has not begun: remoteclusters.infrastructure.cluster.x-k8s.io cannot be watched";
    assert!(text.contains(line) && text.contains("forbidden") && !text.contains("remotemachine "), "{text}");
    assert!(manager.log().contains("this controller cannot begin"), "{}", manager.log());

    // The others work.
    bed.apply(json!({
        "apiVersion": "infrastructure.cluster.x-k8s.io/v1beta2", "kind": "RemoteMachine",
        "metadata": {"name": "m", "namespace": "limited", "annotations": {"cluster.x-k8s.io/paused": ""}},
        "spec": {"address": "192.0.2.1", "sshKeyRef": {"name": "key"}},
    }))
    .await?;
    let machines =
        bed.api("infrastructure.cluster.x-k8s.io/v1beta2", "RemoteMachine", "remotemachines", "limited");
    eventually("a RemoteMachine is reconciled", || async {
        Ok(bed.condition(&machines, "m", "Paused").await?.is_some_and(|(status, ..)| status == "True"))
    })
    .await
}

/// Otherwise it would change control planes whose Clusters are paused (K-9).
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn without_the_right_to_list_crds_no_controller_begins_because_a_cluster_may_be_paused() -> Result<()> {
    let bed = Bed::bare(ControlPlaneOptions::default()).await?;
    bed.install_cluster_api().await?;
    bed.install(&without("customresourcedefinitions", Bundle::ControlPlane)?).await?;
    bed.namespace("limited").await?;
    bed.apply(json!({
        "apiVersion": "k0smotron.io/v1beta2", "kind": "Cluster",
        "metadata": {"name": "one", "namespace": "limited"}, "spec": {"version": "v1.36.3+k0s.2"},
    }))
    .await?;
    let manager = bed.manager("limited", Bundle::ControlPlane, &["--insecure-diagnostics"])?;
    eventually("the missing right is reported", || async {
        let Some((code, text)) = manager.health("/readyz").await else { return Ok(false) };
        let named = text.contains("customresourcedefinitions.apiextensions.k8s.io cannot be watched");
        Ok(code == 500 && named)
    })
    .await?;
    let clusters = bed.api("k0smotron.io/v1beta2", "Cluster", "clusters", "limited");
    tokio::time::sleep(Duration::from_secs(2)).await;
    ensure!(clusters.get("one").await?.finalizers().is_empty(), "it was reconciled");
    Ok(())
}
