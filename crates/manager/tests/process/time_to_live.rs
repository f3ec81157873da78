//! Clusters with the annotation `k0smotron.io/delete-after` (H-67).

use std::time::{Duration, Instant};

use anyhow::Result;
use kube::api::{Api, DynamicObject, ListParams, Patch, PatchParams};
use manager::bundle::Bundle;
use reconcile::{Context, Metrics, Scope};
use serde_json::{Value, json};
use testbed::faults::FaultHandle;
use tokio_util::sync::CancellationToken;

use crate::bed::{Bed, account, eventually};

const NAMESPACE: &str = "expiring";

/// The finalizer keeps the object, so that its `deletionTimestamp` shows a deletion.
fn metadata(name: &str, time: &str) -> Value {
    json!({
        "name": name, "namespace": NAMESPACE, "finalizers": ["test.k0smotron.io/keep"],
        "annotations": {"k0smotron.io/delete-after": time},
    })
}

/// k0s has no such field, so that the manager generates no keys for it.
fn hosted(name: &str, time: &str) -> Value {
    let spec = json!({"k0sConfig": {"spec": {"scheduler": {"noSuchField": 1}}}});
    json!({"apiVersion": "k0smotron.io/v1beta2", "kind": "Cluster", "metadata": metadata(name, time), "spec": spec})
}

fn of_cluster_api(name: &str, control_plane: &str, paused: bool) -> Value {
    let reference = json!({"apiGroup": "controlplane.cluster.x-k8s.io", "kind": control_plane, "name": name});
    json!({
        "apiVersion": "cluster.x-k8s.io/v1beta2", "kind": "Cluster", "metadata": metadata(name, "1s"),
        "spec": {"paused": paused, "controlPlaneRef": reference},
    })
}

async fn is_deleted(api: &Api<DynamicObject>, name: &str) -> Result<bool> {
    Ok(api.get(name).await?.metadata.deletion_timestamp.is_some())
}

async fn events(bed: &Bed, reason: &str) -> Result<Vec<DynamicObject>> {
    let which = ListParams::default().fields(&format!("reason={reason}"));
    Ok(bed.api("v1", "Event", "events", NAMESPACE).list(&which).await?.items)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn h_67_a_cluster_is_deleted_when_its_time_is_over_or_an_event_says_why_not() -> Result<()> {
    let bed = Bed::with(Bundle::ControlPlane).await?;
    bed.install_cluster_api().await?;
    bed.namespace(NAMESPACE).await?;
    let (ours, clusters) =
        (bed.hosted(NAMESPACE), bed.api("cluster.x-k8s.io/v1beta2", "Cluster", "clusters", NAMESPACE));
    for object in [
        hosted("overdue", "1s"),
        hosted("unreadable", "1d"),
        of_cluster_api("overdue", "K0sControlPlane", false),
        of_cluster_api("paused", "K0sControlPlane", true),
        of_cluster_api("foreign", "KubeadmControlPlane", false),
        of_cluster_api("protected", "K0smotronControlPlane", false),
        json!({
            "apiVersion": "controlplane.cluster.x-k8s.io/v1beta2", "kind": "K0smotronControlPlane", "spec": {},
            "metadata": {"name": "protected", "namespace": NAMESPACE, "labels": {"k0smotron.io/deletion-protection": "true"}},
        }),
    ] {
        bed.apply(object).await?;
    }
    // The policy that would refuse its deletion is ignored while an API server starts.
    bed.server.kubectl(&["delete", "validatingadmissionpolicybindings", "--all"])?;
    let manager = bed.manager("expiring", Bundle::ControlPlane, &["--insecure-diagnostics"])?;
    manager.until_ready().await?;
    let began = Instant::now();
    eventually("overdue clusters are deleted", || async {
        Ok(is_deleted(&ours, "overdue").await? && is_deleted(&clusters, "overdue").await?)
    })
    .await?;
    println!(
        "overdue clusters were deleted {:.1?} after the manager was ready (target: 5s)",
        began.elapsed()
    );

    assert!(!is_deleted(&clusters, "paused").await?);
    bed.apply(of_cluster_api("paused", "K0sControlPlane", false)).await?;
    eventually("the resumed cluster is deleted", || is_deleted(&clusters, "paused")).await?;
    for (api, name) in [(&ours, "unreadable"), (&clusters, "foreign"), (&clusters, "protected")] {
        assert!(!is_deleted(api, name).await?, "{name}");
    }
    // The first one was reconciled again after each change of its status.
    for (reason, count) in [("InvalidDeleteAfter", 1), ("DeleteAfterIgnored", 2)] {
        let events = events(&bed, reason).await?;
        let is_single = |it: &DynamicObject| it.data["type"] == "Warning" && it.data["series"].is_null();
        assert!(events.len() == count && events.iter().all(is_single), "{events:?}");
    }
    assert_eq!(bed.forbidden(&account(Bundle::ControlPlane))?, Vec::<String>::new());
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn h_67_an_extension_counts_although_the_cache_has_not_observed_it() -> Result<()> {
    let bed = Bed::with(Bundle::Standalone).await?;
    bed.namespace(NAMESPACE).await?;
    let (ours, faults, stop) = (bed.hosted(NAMESPACE), FaultHandle::new(), CancellationToken::new());
    let _stops = stop.clone().drop_guard();
    let client = bed.server.faulty_client(&account(Bundle::Standalone), &[], &faults).await?;
    let context = Context::new(client, Scope::default(), Metrics::new(), stop, Duration::ZERO);
    for name in ["extended", "ending"] {
        bed.apply(hosted(name, "2s")).await?;
    }
    faults.hold_watches();
    context.primary::<api::HostedCluster>();
    context.synced().await;
    let extension = json!({"metadata": {"annotations": {"k0smotron.io/delete-after": "1h"}}});
    ours.patch("extended", &PatchParams::default(), &Patch::Merge(extension)).await?;
    context.spawn(k0smotron_control_plane::time_to_live::run::<api::HostedCluster>(context.clone(), 2));
    eventually("the deletion of the extended cluster has been tried twice", || async {
        Ok(faults.count("delete", "clusters") > 2 && is_deleted(&ours, "ending").await?)
    })
    .await?;
    assert!(!is_deleted(&ours, "extended").await?);
    Ok(())
}
