//! Writes `spec.restore` and its confirmation.

use anyhow::{Context as _, Result};
use api::backup::REINITIALIZE;
use kube::api::{ApiResource, Patch, PatchParams};
use serde_json::{Value, json};

use crate::control_plane::ControlPlane;
use crate::management::{Management, kind};
use crate::object::{items, name, uid};

/// Cluster API leaves a field alone that the class does not set, so this works with any class. Only if the Cluster has the
/// variable `restore` must the change go there.
pub async fn set(management: &Management, control_plane: &ControlPlane, restore: &Value) -> Result<()> {
    if let Some(cluster) = &control_plane.cluster {
        // The list is replaced as a whole, and the user may have taken long to confirm.
        let clusters = kind::<cluster_api::Cluster>();
        let now = management.get(&clusters, name(cluster)).await?.unwrap_or_default();
        if let Some(variables) = with_variable(&now, restore) {
            let change = json!({"spec": {"topology": {"variables": variables}}});
            return patch(management, &clusters, cluster, change).await;
        }
    }
    patch(management, &control_plane.kind, &control_plane.object, json!({"spec": {"restore": restore}})).await
}

pub async fn confirm(
    management: &Management,
    control_plane: &ControlPlane,
    value: Option<&str>,
) -> Result<()> {
    let change = json!({"metadata": {"annotations": {REINITIALIZE: value}}});
    patch(management, &control_plane.kind, &control_plane.object, change).await
}

/// The former `spec.restore` is put back, because a new cluster would start empty without it.
pub async fn withdraw(management: &Management, control_plane: &ControlPlane) -> Result<()> {
    confirm(management, control_plane, None).await?;
    set(management, control_plane, &control_plane.object["spec"]["restore"]).await
}

/// The Cluster's variables with another value of `restore`, if it has that one.
pub fn with_variable(cluster: &Value, restore: &Value) -> Option<Vec<Value>> {
    let mut variables = items(cluster, "/spec/topology/variables").to_vec();
    variables.iter_mut().find(|it| it["name"] == "restore")?["value"] = restore.clone();
    Some(variables)
}

/// The UID keeps the change from another cluster that has taken the name.
pub async fn patch(
    management: &Management,
    kind: &ApiResource,
    object: &Value,
    mut change: Value,
) -> Result<()> {
    change["metadata"]["uid"] = json!(uid(object));
    let patched =
        management.api(kind).patch(name(object), &PatchParams::default(), &Patch::Merge(change)).await;
    patched.map(drop).with_context(|| format!("cannot change {} {}", kind.kind, name(object)))
}
