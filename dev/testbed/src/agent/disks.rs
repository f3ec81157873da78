//! The volumes of [further nodes](crate::cluster::nodes): sparse files in the node's folder, which it formats and mounts.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use kube::ResourceExt as _;
use serde_json::{Value, json};

use crate::run::run;

pub struct Disk<'a> {
    pvc: &'a PersistentVolumeClaim,
    node: &'a str,
    file: PathBuf,
}

impl<'a> Disk<'a> {
    /// The disk of a PVC for which the scheduler has chosen such a node.
    pub fn of(volumes: &Path, pvc: &'a PersistentVolumeClaim) -> Option<Self> {
        let node = pvc.annotations().get("volume.kubernetes.io/selected-node")?;
        let file = volumes.join(node).join(format!("pvc-{}", pvc.uid()?));
        volumes.join(node).is_dir().then_some(Self { pvc, node, file })
    }

    /// Creates the file, or grows it to the requested size.
    pub fn provide(&self) -> Result<()> {
        let spec = json!(self.pvc.spec);
        let size = spec["resources"]["requests"]["storage"].as_str().context("a PVC without a size")?;
        // truncate knows the same units, as GiB and GB.
        let unit = if size.ends_with(char::is_alphabetic) { "B" } else { "" };
        run("truncate", &[format!("--size=>{size}{unit}"), self.file.display().to_string()]).map(drop)
    }

    /// Adds source and node to the spec of its PV.
    pub fn describe(&self, spec: &mut Value) {
        let node = json!({"key": "kubernetes.io/hostname", "operator": "In", "values": [self.node]});
        spec["nodeAffinity"] = json!({"required": {"nodeSelectorTerms": [{"matchExpressions": [node]}]}});
        spec["flexVolume"] = json!({"driver": "testbed/disk", "fsType": "ext4"});
    }
}

/// Deletes the file of a PV, if a node has one.
pub fn remove(volumes: &Path, name: &str) -> Result<()> {
    let files = fs::read_dir(volumes).into_iter().flatten().flatten().map(|node| node.path().join(name));
    Ok(files.filter(|file| file.is_file()).try_for_each(fs::remove_file)?)
}
