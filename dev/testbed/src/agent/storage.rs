//! Provides a directory of this computer for each PVC, or a disk on a further node.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use k8s_openapi::api::core::v1::{PersistentVolume, PersistentVolumeClaim};
use kube::api::{DeleteParams, PostParams};
use kube::{Api, Client, ResourceExt as _};
use serde_json::{Value, json};

use super::PROVISIONER;
use super::disks::{self, Disk};
use super::react::each;

/// Annotation that the controller manager sets on a PVC that waits for a provisioner.
const DESIRED: &str = "volume.kubernetes.io/storage-provisioner";
const PROVISIONED: &str = "pv.kubernetes.io/provisioned-by";

/// The storage classes of this provisioner.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StorageClass {
    /// The storage class's volumes grow while their pods run, except on [further nodes](crate::cluster::nodes).
    GrowsInUse,
    /// The storage class's file systems grow only when a new pod mounts them.
    GrowsWhenMounted,
    /// The storage class's volumes cannot grow.
    Fixed,
}

impl StorageClass {
    pub const ALL: [Self; 3] = [Self::GrowsInUse, Self::GrowsWhenMounted, Self::Fixed];

    pub fn name(self) -> &'static str {
        match self {
            Self::GrowsInUse => "testbed-local",
            Self::GrowsWhenMounted => "testbed-grows-when-mounted",
            Self::Fixed => "testbed-fixed",
        }
    }

    /// The storage class's object. With `WaitForFirstConsumer`, like most storage classes. Otherwise the scheduler
    /// sometimes sees a PVC before its volume is bound, and retries only seconds later.
    pub fn object(self) -> Value {
        json!({
            "apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": self.name()},
            "provisioner": PROVISIONER, "reclaimPolicy": "Delete", "volumeBindingMode": "WaitForFirstConsumer",
            "allowVolumeExpansion": self != Self::Fixed,
        })
    }
}

/// Creates, grows and deletes volumes in this folder until the future is dropped.
pub async fn provide_volumes(client: Client, volumes: PathBuf) -> Result<()> {
    let pvcs: Api<PersistentVolumeClaim> = Api::all(client.clone());
    let all: Api<PersistentVolume> = Api::all(client.clone());
    tokio::try_join!(
        each(pvcs, async |pvc| create(&all, &volumes, &pvc).await),
        each(all.clone(), async |volume| remove(&all, &volumes, &volume).await),
        super::resize::grow(client, &volumes),
    )?;
    Ok(())
}

async fn create(all: &Api<PersistentVolume>, volumes: &Path, pvc: &PersistentVolumeClaim) -> Result<()> {
    let spec = pvc.spec.as_ref().context("a PVC without spec")?;
    let bound = spec.volume_name.as_ref().is_some_and(|name| !name.is_empty());
    if bound || pvc.annotations().get(DESIRED).is_none_or(|desired| desired != PROVISIONER) {
        return Ok(());
    }
    let uid = pvc.uid().context("a PVC without uid")?;
    let name = format!("pvc-{uid}");
    let requests = spec.resources.as_ref().and_then(|resources| resources.requests.as_ref());
    let mut volume = json!({
        "apiVersion": "v1", "kind": "PersistentVolume",
        "metadata": {"name": name, "annotations": {PROVISIONED: PROVISIONER}},
        "spec": {
            "accessModes": spec.access_modes, "volumeMode": "Filesystem",
            "capacity": {"storage": requests.and_then(|requests| requests.get("storage"))},
            "storageClassName": spec.storage_class_name,
            "persistentVolumeReclaimPolicy": "Delete",
            "claimRef": {
                "apiVersion": "v1", "kind": "PersistentVolumeClaim",
                "namespace": pvc.namespace(), "name": pvc.name_any(), "uid": uid,
            },
        },
    });
    if let Some(disk) = Disk::of(volumes, pvc) {
        disk.provide()?;
        disk.describe(&mut volume["spec"]);
    } else {
        let path = volumes.join(&name);
        fs::create_dir_all(&path)?;
        // The kubelet does not change the owner of such directories, and pods run as any user.
        fs::set_permissions(&path, fs::Permissions::from_mode(0o777))?;
        volume["spec"]["hostPath"] = json!({"path": path, "type": "Directory"});
    }
    match all.create(&PostParams::default(), &serde_json::from_value(volume)?).await {
        Err(kube::Error::Api(status)) if status.code == 409 => Ok(()),
        result => Ok(result.map(drop)?),
    }
}

/// Deletes a volume whose PVC was deleted.
async fn remove(all: &Api<PersistentVolume>, volumes: &Path, volume: &PersistentVolume) -> Result<()> {
    let phase = volume.status.as_ref().and_then(|status| status.phase.as_deref());
    let policy = volume.spec.as_ref().and_then(|spec| spec.persistent_volume_reclaim_policy.as_deref());
    let ours = volume.annotations().get(PROVISIONED).is_some_and(|by| by == PROVISIONER);
    if !ours || phase != Some("Released") || policy != Some("Delete") {
        return Ok(());
    }
    let name = volume.name_any();
    disks::remove(volumes, &name)?;
    match fs::remove_dir_all(volumes.join(&name)) {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => return Err(error.into()),
        _ => {}
    }
    Ok(all.delete(&name, &DeleteParams::default()).await.map(drop)?)
}
