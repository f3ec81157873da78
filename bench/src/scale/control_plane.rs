//! K0smotronControlPlanes with their Clusters. Cluster API's controllers do not run, because they would take CPU from what
//! is measured.

use anyhow::Result;
use api::K0smotronControlPlane;
use cluster_api::Cluster;
use cluster_api::names::LABEL_CLUSTER_NAME;
use kube::{Client, Resource as _};
use serde_json::{Value, json};

use super::glance::post;

/// Creates both. The control plane has the owner and the label that Cluster API would give it.
pub async fn create(client: &Client, namespace: &str, name: &str, spec: &Value) -> Result<()> {
    let (group, kind) = (K0smotronControlPlane::group(&()), K0smotronControlPlane::kind(&()));
    let reference = json!({"controlPlaneRef": {"apiGroup": group, "kind": kind, "name": name}});
    let cluster = post::<Cluster>(client, namespace, &json!({"name": name}), &reference).await?;
    let cluster: Value = serde_json::from_str(&cluster)?;
    let owner = json!({
        "apiVersion": cluster["apiVersion"], "kind": "Cluster", "name": name, "uid": cluster["metadata"]["uid"],
        "controller": true, "blockOwnerDeletion": true,
    });
    let metadata = json!({"name": name, "labels": {LABEL_CLUSTER_NAME: name}, "ownerReferences": [owner]});
    post::<K0smotronControlPlane>(client, namespace, &metadata, spec).await.map(drop)
}
