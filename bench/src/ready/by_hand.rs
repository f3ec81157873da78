//! Applies the objects of a hosted control plane by hand, as the manager had created them.

use std::time::{Duration, Instant};

use anyhow::{Result, bail};
use serde_json::{Map, Value};
use testbed::control_plane::apply;

use super::bed::Bed;
use super::moments::{self, Moments};
use crate::scale::Storage;

/// The kinds of objects, in the order in which they are applied.
const KINDS: [&str; 4] = ["secrets", "configmaps", "services", "statefulsets"];
/// How long the deletion may take. Pods end within seconds, and volumes are removed after them.
const TIMEOUT: Duration = Duration::from_mins(2);

/// The objects that are applied.
pub struct Manifests {
    name: String,
    storage: Storage,
    objects: Vec<Value>,
}

impl Manifests {
    /// Reads the objects of a control plane. They keep their names, which certificates and configuration contain, so
    /// they can only be applied after it was deleted.
    pub fn of(bed: &Bed, name: &str, storage: Storage) -> Result<Self> {
        let mut objects = Vec::new();
        for kind in KINDS {
            let label = if kind == "secrets" { "cluster.x-k8s.io/cluster-name" } else { "cluster" };
            let text =
                bed.kubectl(&["get", kind, "--selector", &format!("{label}={name}"), "--output", "json"])?;
            let list: Value = serde_json::from_str(&text)?;
            objects.extend(list["items"].as_array().into_iter().flatten().map(manifest));
        }
        Ok(Self { name: name.to_owned(), storage, objects })
    }

    /// Applies them in their order.
    pub async fn apply(&self, bed: &Bed) -> Result<()> {
        apply(&bed.admin, &self.objects).await
    }
}

/// The object without the fields that the API server has added. A cluster IP stays, because certificates and
/// configuration contain it.
pub fn manifest(object: &Value) -> Value {
    let mut object = object.clone();
    let kept = ["name", "namespace", "labels", "annotations"];
    if let Some(metadata) = object["metadata"].as_object() {
        let metadata: Map<String, Value> = metadata
            .iter()
            .filter(|(key, _)| kept.contains(&key.as_str()))
            .map(|(k, v)| (k.clone(), v.clone()))
            .collect();
        object["metadata"] = Value::Object(metadata);
    }
    if let Some(fields) = object.as_object_mut() {
        fields.remove("status");
    }
    object
}

/// Applies them, waits until the control plane is ready, and removes them.
pub async fn run(bed: &Bed, manifests: &Manifests) -> Result<Moments> {
    let start = Instant::now();
    let followed = moments::follow(&bed.admin, &manifests.name, manifests.storage, false, start);
    let ((), moments) = tokio::try_join!(manifests.apply(bed), followed)?;
    remove(bed, &manifests.name).await?;
    Ok(moments)
}

/// Deletes all objects of this control plane, and waits until its pods and PVCs no longer exist.
pub async fn remove(bed: &Bed, name: &str) -> Result<()> {
    let selector = format!("cluster={name}");
    let secrets = format!("cluster.x-k8s.io/cluster-name={name}");
    bed.kubectl(&["delete", "statefulsets,services,configmaps", "--selector", &selector, "--wait=false"])?;
    bed.kubectl(&["delete", "secrets", "--selector", &secrets, "--wait=false"])?;
    bed.kubectl(&["delete", "persistentvolumeclaims", "--selector", &selector, "--wait=false"])?;
    until_gone(bed, name).await
}

/// Waits until the objects with the label of a control plane no longer exist.
pub async fn until_gone(bed: &Bed, name: &str) -> Result<()> {
    let (start, selector) = (Instant::now(), format!("cluster={name}"));
    let all = "pods,persistentvolumeclaims,statefulsets,services,configmaps";
    while !bed.kubectl(&["get", all, "--selector", &selector, "--output", "name"])?.trim().is_empty() {
        if start.elapsed() > TIMEOUT {
            bail!("objects of {name} still exist after {TIMEOUT:?}");
        }
        tokio::time::sleep(Duration::from_millis(500)).await;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_manifest_keeps_the_address_but_not_the_owner() {
        let live = json!({
            "apiVersion": "v1", "kind": "Service",
            "metadata": {"name": "a", "uid": "1", "ownerReferences": [{"uid": "2"}], "labels": {"app": "k0smotron"}},
            "spec": {"clusterIP": "10.0.0.7"}, "status": {"loadBalancer": {}},
        });
        let expected = json!({
            "apiVersion": "v1", "kind": "Service",
            "metadata": {"name": "a", "labels": {"app": "k0smotron"}}, "spec": {"clusterIP": "10.0.0.7"},
        });
        assert_eq!(manifest(&live), expected);
    }
}
