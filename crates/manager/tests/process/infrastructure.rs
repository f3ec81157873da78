//! The watches of infrastructure kinds, which begin when a Cluster refers to one.

use std::time::Duration;

use anyhow::Result;
use manager::bundle::Bundle;
use serde_json::{Value, json};

use crate::bed::{Bed, account, eventually};

const GROUP: &str = "infrastructure.cluster.x-k8s.io";

/// The CRD of an infrastructure provider, which serves only this version.
fn crd(served: &str) -> Value {
    let version = |name: &str| {
        json!({
            "name": name, "served": name == served, "storage": name == served,
            "schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": true}},
        })
    };
    json!({
        "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
        "metadata": {"name": format!("racks.{GROUP}"), "labels": {"cluster.x-k8s.io/v1beta2": served}},
        "spec": {
            "group": GROUP, "scope": "Namespaced", "versions": [version("v1"), version("v2")],
            "names": {"kind": "Rack", "listKind": "RackList", "plural": "racks", "singular": "rack"},
        },
    })
}

async fn with_racks() -> Result<Bed> {
    let bed = Bed::with(Bundle::ControlPlane).await?;
    bed.install_cluster_api().await?;
    bed.server.apply_crds(&[crd("v1")]).await?;
    bed.namespace("racks").await?;
    Ok(bed)
}

/// Creates a Cluster with its infrastructure object and its control plane. The Cluster refers to the former as `kind`.
async fn create(bed: &Bed, name: &str, kind: &str, version: &str) -> Result<()> {
    let metadata =
        json!({"name": name, "namespace": "racks", "labels": {"cluster.x-k8s.io/cluster-name": name}});
    let control_plane = "controlplane.cluster.x-k8s.io";
    bed.apply(json!({
        "apiVersion": format!("{GROUP}/{version}"), "kind": "Rack", "metadata": metadata, "spec": {},
    }))
    .await?;
    bed.apply(json!({
        "apiVersion": "cluster.x-k8s.io/v1beta2", "kind": "Cluster", "metadata": metadata, "spec": {
            "controlPlaneRef": {"apiGroup": control_plane, "kind": "K0smotronControlPlane", "name": name},
            "infrastructureRef": {"apiGroup": GROUP, "kind": kind, "name": name},
        },
    }))
    .await?;
    let clusters = bed.api("cluster.x-k8s.io/v1beta2", "Cluster", "clusters", "racks");
    let uid = clusters.get(name).await?.metadata.uid;
    let owner =
        json!({"apiVersion": "cluster.x-k8s.io/v1beta2", "kind": "Cluster", "name": name, "uid": uid});
    bed.apply(json!({
        "apiVersion": format!("{control_plane}/v1beta2"), "kind": "K0smotronControlPlane",
        "metadata": {"name": name, "namespace": "racks", "ownerReferences": [owner]},
        "spec": {"version": "v1.36.3+k0s.2", "storage": {"type": "kine"}, "service": {"type": "ClusterIP"}},
    }))
    .await
}

async fn until_it_has_an_endpoint(bed: &Bed, name: &str, version: &str) -> Result<()> {
    let racks = bed.api(&format!("{GROUP}/{version}"), "Rack", "racks", "racks");
    eventually(&format!("Rack {name} has an endpoint"), || async {
        Ok(racks.get(name).await?.data["spec"]["controlPlaneEndpoint"]["host"].is_string())
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn k_25_infrastructure_gets_the_address_after_its_provider_has_changed_the_api_version() -> Result<()> {
    let bed = with_racks().await?;
    let manager = bed.manager("racks", Bundle::ControlPlane, &[])?;
    manager.until_ready().await?;
    create(&bed, "before", "Rack", "v1").await?;
    until_it_has_an_endpoint(&bed, "before", "v1").await?;

    bed.server.apply_crds(&[crd("v2")]).await?;
    // The API server ends watches of the former version only after a second or two.
    tokio::time::sleep(Duration::from_secs(4)).await;
    create(&bed, "after", "Rack", "v2").await?;
    until_it_has_an_endpoint(&bed, "after", "v2").await?;
    Ok(())
}

/// A kind has thousands of spellings, and a cache for each would exhaust the memory of the manager.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn another_spelling_of_an_infrastructure_kind_starts_no_watch() -> Result<()> {
    let bed = with_racks().await?;
    let _manager = bed.manager("racks", Bundle::ControlPlane, &[])?;
    create(&bed, "wrong", "rAck", "v1").await?;
    eventually("its control plane is created", || async { Ok(bed.secrets("racks").await? > 0) }).await?;
    let mut requests = bed.server.audit()?;
    requests.retain(|entry| entry.user == account(Bundle::ControlPlane) && entry.resource == "racks");
    assert!(requests.is_empty(), "{requests:?}");
    Ok(())
}
