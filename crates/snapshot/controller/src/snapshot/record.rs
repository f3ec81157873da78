//! What is recorded while a Snapshot is being taken, so that a change of the cluster or a restart of the manager cannot
//! make `spec.stored` differ from the file. It is in a Secret, because it decides which URLs are signed, and so must be
//! out of reach for users who may only write Snapshots.

use anyhow::Context as _;
use api::Snapshot;
use api::snapshot::Stored;
use k8s_openapi::ByteString;
use k8s_openapi::api::core::v1::Secret;
use kube::api::{ApiResource, DynamicObject};
use kube::{Resource as _, ResourceExt as _};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

/// Label of the Secret that holds the record of a Snapshot: `true`.
pub const LABEL: &str = "k0smotron.io/snapshot-record";
/// The key in the Secret with `sealedKeys`, which the cache leaves out.
pub const SEALED_KEYS: &str = "sealedKeys";
/// The key in the Secret with the keys of `sealedKeys`, sealed again once the checksum of the file is known.
pub const FINAL_KEYS: &str = "finalKeys";
const RECORD: &str = "record";

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct AttemptRecord {
    /// The Job that is due.
    pub stage: Stage,
    /// The future `spec.stored`, without `sealedKeys`. Checksum and size are added after the upload.
    pub draft: Stored,
    /// The uid of the Job whose conditional write the store has refused; empty for one in the workload cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refused_job: Option<String>,
}

/// What a Job does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Stage {
    /// Uploads the database of a hosted control plane or of controllers without kubelets, and reads it back.
    Take,
    /// Uploads the database of a controller. It runs in the workload cluster, which is not trusted to check it.
    TakeOnNode,
    ReadBack,
    StoreManifest,
    DeleteFiles,
}

impl Stage {
    /// The stages whose Jobs run in the management cluster, or in the hosting cluster of the control plane.
    pub const HERE: [Self; 4] = [Self::Take, Self::ReadBack, Self::StoreManifest, Self::DeleteFiles];

    /// The name of the Job and its Secret.
    pub fn job(self, snapshot: &Snapshot) -> String {
        let suffix = match self {
            Self::Take | Self::TakeOnNode => "take",
            Self::ReadBack => "verify",
            Self::StoreManifest => "manifest",
            Self::DeleteFiles => "delete",
        };
        own_name(snapshot, suffix)
    }
}

/// The name of the Secret.
pub fn name(snapshot: &Snapshot) -> String {
    own_name(snapshot, "record")
}

/// With a part of the uid, because the objects of a former Snapshot of this name may still exist.
fn own_name(snapshot: &Snapshot, suffix: &str) -> String {
    let uid = snapshot.uid().unwrap_or_default();
    snapshot_jobs::job_name(&snapshot.name_any(), &format!("{uid:.8}-{suffix}"))
}

impl AttemptRecord {
    /// The record's part of the Secret.
    pub fn body(&self) -> Value {
        json!({"data": {RECORD: ByteString(json!(self).to_string().into_bytes())}})
    }

    pub fn secret(&self, snapshot: &Snapshot, sealed_keys: String) -> DynamicObject {
        let mut secret =
            DynamicObject::new(&name(snapshot), &ApiResource::erase::<Secret>(&())).data(self.body());
        secret.data["data"][SEALED_KEYS] = json!(ByteString(sealed_keys.into_bytes()));
        secret.metadata.namespace = snapshot.namespace();
        secret.labels_mut().insert(LABEL.to_owned(), "true".to_owned());
        secret.labels_mut().insert("velero.io/exclude-from-backup".to_owned(), "true".to_owned());
        secret.owner_references_mut().extend(snapshot.controller_owner_ref(&()));
        secret
    }
}

pub fn read(secret: DynamicObject) -> anyhow::Result<AttemptRecord> {
    let data = secret.try_parse::<Secret>()?.data.unwrap_or_default();
    Ok(serde_json::from_slice(&data.get(RECORD).context("it has no key record")?.0)?)
}

/// What is stored beside the file. It has no namespace, so that it can be applied in any, and no label, so that the
/// retention of a restored cluster leaves the file alone.
pub fn manifest(snapshot: &Snapshot, stored: &Stored) -> anyhow::Result<String> {
    let spec =
        api::SnapshotSpec { cluster_name: snapshot.spec.cluster_name.clone(), stored: Some(stored.clone()) };
    let mut copy = Snapshot { spec, ..Snapshot::default() };
    copy.metadata.name = Some(snapshot.name_any());
    Ok(serde_saphyr::to_string(&copy)?)
}
