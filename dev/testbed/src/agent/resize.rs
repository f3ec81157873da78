//! Grows volumes as a storage driver and the kubelet would. A directory has no size, so only its objects change.

use std::path::Path;

use anyhow::{Context, Result};
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::{PersistentVolume, PersistentVolumeClaim, Pod};
use kube::api::{Patch, PatchParams};
use kube::{Api, Client, ResourceExt as _};
use serde_json::{Value, json};

use super::disks::Disk;
use super::react::each;
use super::{PROVISIONER, StorageClass};

const PENDING: &str = "FileSystemResizePending";
/// Controllers wait some minutes for the kubelet before they restart a pod. The condition is that much older than it
/// really is, so that tests need not wait.
const BACKDATED: SignedDuration = SignedDuration::from_mins(3);

pub async fn grow(client: Client, volumes: &Path) -> Result<()> {
    tokio::try_join!(
        each(Api::all(client.clone()), async |pvc| grow_volume(&client, volumes, &pvc).await),
        each(Api::all(client.clone()), async |pod| mount(&client, &pod).await),
    )?;
    Ok(())
}

async fn grow_volume(client: &Client, volumes: &Path, pvc: &PersistentVolumeClaim) -> Result<()> {
    let body = json!(pvc);
    let (size, status) = (&body["spec"]["resources"]["requests"]["storage"], &body["status"]);
    let ours = pvc.annotations().values().any(|value| value == PROVISIONER);
    if !ours || status["phase"] != "Bound" || status["capacity"]["storage"] == *size || pending(pvc).is_some()
    {
        return Ok(());
    }
    let volume = body["spec"]["volumeName"].as_str().context("a bound PVC without a volume")?;
    let larger = Patch::Merge(json!({"spec": {"capacity": {"storage": size}}}));
    Api::<PersistentVolume>::all(client.clone()).patch(volume, &PatchParams::default(), &larger).await?;
    if let Some(disk) = Disk::of(volumes, pvc) {
        disk.provide()?;
    } else if body["spec"]["storageClassName"] != StorageClass::GrowsWhenMounted.name() {
        return grow_file_system(client, pvc).await;
    }
    #[allow(clippy::disallowed_methods)] // it is compared with times that the API server writes
    let now = Timestamp::from_second(Timestamp::now().as_second())?;
    let condition = json!({"type": PENDING, "status": "True", "lastProbeTime": now, "lastTransitionTime": now - BACKDATED});
    // Guarded, because a late event must not mark a file system that has grown meanwhile.
    let guard = json!({"resourceVersion": pvc.resource_version()});
    report(client, pvc, json!({"metadata": guard, "status": {"conditions": [condition]}})).await
}

/// Grows the file systems of a pod that was created after its volumes had grown.
async fn mount(client: &Client, pod: &Pod) -> Result<()> {
    let pvcs: Api<PersistentVolumeClaim> =
        Api::namespaced(client.clone(), &pod.namespace().unwrap_or_default());
    let created = pod.creation_timestamp().map(|time| time.0);
    let volumes = pod.spec.iter().flat_map(|spec| spec.volumes.iter().flatten());
    for source in volumes.filter_map(|volume| volume.persistent_volume_claim.as_ref()) {
        let Some(pvc) = pvcs.get_opt(&source.claim_name).await? else { continue };
        if pending(&pvc).is_some_and(|since| Some(since) <= created) {
            grow_file_system(client, &pvc).await?;
        }
    }
    Ok(())
}

/// Since when the file system has really been waiting.
fn pending(pvc: &PersistentVolumeClaim) -> Option<Timestamp> {
    let conditions = pvc.status.as_ref()?.conditions.as_ref()?;
    Some(conditions.iter().find(|condition| condition.type_ == PENDING)?.last_probe_time.as_ref()?.0)
}

async fn grow_file_system(client: &Client, pvc: &PersistentVolumeClaim) -> Result<()> {
    let size = &json!(pvc.spec)["resources"]["requests"]["storage"];
    report(client, pvc, json!({"status": {"capacity": {"storage": size}, "conditions": null}})).await
}

async fn report(client: &Client, pvc: &PersistentVolumeClaim, patch: Value) -> Result<()> {
    let pvcs: Api<PersistentVolumeClaim> =
        Api::namespaced(client.clone(), &pvc.namespace().unwrap_or_default());
    let patch = Patch::Merge(patch);
    Ok(pvcs.patch_status(&pvc.name_any(), &PatchParams::default(), &patch).await.map(drop)?)
}
