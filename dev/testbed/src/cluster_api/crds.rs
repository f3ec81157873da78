//! The CRDs of Cluster API for tests without its manager: the kinds are served, but have no webhooks.

use anyhow::{Context, Result};
use serde_json::{Value, json};

use crate::tools::{self, Files};
use crate::yaml;

/// The CRDs of Cluster API that our controllers read. They have only their storage version, because without conversion
/// webhooks other versions would have fields with wrong names.
pub fn crds() -> Result<Vec<Value>> {
    crds_of(&["clusters", "machines", "machinepools"])
}

/// Like `crds`, for any kinds of Cluster API.
pub fn crds_of(plurals: &[&str]) -> Result<Vec<Value>> {
    let root = tools::files(Files::ClusterApi)?.join("core/config/crd");
    let labels = labels(&root)?;
    let mut crds = Vec::new();
    for plural in plurals {
        crds.extend(yaml::read(&root.join(format!("bases/cluster.x-k8s.io_{plural}.yaml")))?);
    }
    for crd in &mut crds {
        let spec = crd["spec"].as_object_mut().context("a CustomResourceDefinition without spec")?;
        spec.remove("conversion");
        let versions = spec.get_mut("versions").and_then(Value::as_array_mut).context("spec.versions")?;
        versions.retain(|version| version["storage"] == true);
        for (name, value) in &labels {
            crd["metadata"]["labels"][name] = json!(value);
        }
    }
    Ok(crds)
}

/// The labels that kustomize would add. They contain the versions that fulfil the contract.
fn labels(root: &std::path::Path) -> Result<Vec<(String, Value)>> {
    let kustomization = yaml::read(&root.join("kustomization.yaml"))?;
    let kustomization = kustomization.first().context("an empty kustomization.yaml")?;
    let old = kustomization["commonLabels"].as_object();
    let new = kustomization["labels"]
        .as_array()
        .into_iter()
        .flatten()
        .filter_map(|entry| entry["pairs"].as_object());
    Ok(old.into_iter().chain(new).flatten().map(|(name, value)| (name.clone(), value.clone())).collect())
}
