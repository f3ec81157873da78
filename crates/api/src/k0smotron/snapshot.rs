//! Snapshot: an encrypted copy of a cluster's database in a bucket.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, Time};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{Sensitive, backup::S3, cel, reasons::snapshot::ready};

/// The value of [`Stored::format`] for a cluster without `spec.secretsEncryption`. Every release reads it.
pub const FORMAT: i32 = 1;
/// The format of a Snapshot in which the keys of the cluster's Secrets are sealed too. A release that would ignore
/// those keys refuses the Snapshot.
pub const FORMAT_WITH_KEYRING: i32 = 2;
/// A label on the Snapshots that the manager has requested: [`SCHEDULED`], [`FINAL`], [`SETTINGS`], or [`BEFORE`] and an
/// occasion. Retention deletes no others.
pub const TRIGGER: &str = "k0smotron.io/snapshot-trigger";
/// The schedule has requested it.
pub const SCHEDULED: &str = "scheduled";
/// The trigger of a Snapshot that is taken after the API servers have stopped, for a hibernation or a restore.
pub const FINAL: &str = "final";
/// The trigger of a Snapshot that tests a changed store or key.
pub const SETTINGS: &str = "settings";
/// `spec.backup.before` has asked for it. The occasion follows, as in `before-v1.36` and `before-etcd-3.7`.
pub const BEFORE: &str = "before-";
/// The deletion of its control plane has waited for it.
pub const BEFORE_DELETION: &str = "before-deletion";
/// An annotation that exempts a Snapshot from retention, unless its value is `false`.
pub const KEEP: &str = "k0smotron.io/keep";
/// Annotation on a Snapshot that has failed for good: `<reason>: <message>`. A move would drop that from the status.
pub const FAILED: &str = "k0smotron.io/snapshot-failed";
/// Annotation on a Snapshot that the manager has taken: a fingerprint of the settings and Secrets that it used.
pub const TAKEN_WITH: &str = "k0smotron.io/taken-with";
/// Annotation on a Snapshot, by users: its uid, to delete its files and then the Snapshot. A manifest that is applied again
/// therefore deletes nothing. If the files stay, the manager replaces the value with the cause.
pub const PURGE: &str = "k0smotron.io/purge";

cluster_api::kind! {
    /// An encrypted copy of a cluster's database in a bucket.
    Snapshot { group: "k0smotron.io", version: "v1beta2", kind: "Snapshot", plural: "snapshots", spec: SnapshotSpec, status: SnapshotStatus }
}

/// Which cluster is copied, and where the copy is.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(transform = cel::snapshot_spec)]
pub struct SnapshotSpec {
    /// Name of a Cluster of `k0smotron.io` or Cluster API in this namespace. Its control plane needs `spec.backup`.
    #[schemars(length(min = 1, max = 63))]
    pub cluster_name: String,
    /// The copy. The manager writes this once, after the file was read back and checked. It is in the spec so that it
    /// survives `clusterctl move` and can be applied in another management cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stored: Option<Stored>,
}

/// A file in a bucket, and what a restore must know about it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Stored {
    /// Version of the snapshot format: 2 if it has the keys of `spec.secretsEncryption`, or else 1.
    pub format: i32,
    /// The bucket.
    pub s3: S3,
    /// The Secret in this namespace with the identity that opens `sealedKeys`.
    #[schemars(length(max = 253))]
    pub encryption_secret_name: String,
    /// Path of the file in the bucket, including the prefix.
    #[schemars(length(max = 1024))]
    pub path: String,
    /// SHA-256 of the encrypted file, in hexadecimal.
    #[schemars(length(max = 64))]
    pub sha256: String,
    /// Size of the encrypted file in bytes.
    pub size: i64,
    /// When the copy was begun.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub taken_at: Option<Time>,
    /// The kind of database.
    pub storage: Database,
    /// Version of k0s.
    #[schemars(length(max = 256))]
    pub version: String,
    /// Version of etcd, if it is known. It ends with `+NOSPACE` if etcd had reached its quota.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 256))]
    pub etcd_version: Option<String>,
    /// Prefix of the keys in the etcd of a hosted control plane. Absent for sqlite and for controllers on machines.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 1024))]
    pub etcd_prefix: Option<String>,
    /// Host and port at which workers reached the API.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 1024))]
    pub endpoint: Option<String>,
    /// The network of a hosted cluster, which a restore must not change.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub network: Option<Network>,
    /// Identifies the data across restores and moves. A new cluster of the same name has another one.
    #[serde(rename = "dataID")]
    #[schemars(length(max = 256))]
    pub data_id: String,
    /// The key of the file, the CAs, the service account key and any keys of Secrets, encrypted with age.
    #[schemars(length(max = 262_144))]
    pub sealed_keys: Sensitive,
}

/// The settings of `spec.network` in the k0s configuration on which stored Nodes, pods and Services depend.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Network {
    /// The range of pods.
    #[serde(rename = "podCIDR")]
    #[schemars(length(max = 256))]
    pub pod_cidr: String,
    /// The range of Services.
    #[serde(rename = "serviceCIDR")]
    #[schemars(length(max = 256))]
    pub service_cidr: String,
    /// The network provider.
    #[schemars(length(max = 256))]
    pub provider: String,
}

/// A kind of database that can be backed up.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum Database {
    /// etcd.
    #[default]
    Etcd,
    /// kine with sqlite.
    Sqlite,
}

impl Database {
    /// The value of `storage`.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Etcd => "etcd",
            Self::Sqlite => "sqlite",
        }
    }
}

/// Observed state of a Snapshot.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct SnapshotStatus {
    /// The `metadata.generation` of the spec that this status is based on.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub observed_generation: Option<i64>,
    /// Conditions of the Snapshot.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub conditions: Vec<Condition>,
}

impl Snapshot {
    /// Reason and message, if it has failed. It is not tried again.
    pub fn failure(&self) -> Option<(&str, &str)> {
        let text = self.metadata.annotations.as_ref()?.get(FAILED).filter(|_| self.spec.stored.is_none())?;
        // Users can edit it, and the API server would refuse a status with a malformed reason.
        let known = text.split_once(": ").filter(|(reason, _)| ready::ALL.iter().any(|it| it == reason));
        Some(known.unwrap_or((ready::JOB_FAILED.name, text)))
    }

    /// Whether the Snapshot is neither stored nor has failed.
    pub fn is_pending(&self) -> bool {
        self.spec.stored.is_none() && self.failure().is_none()
    }

    /// The value of the label [`TRIGGER`].
    pub fn trigger(&self) -> Option<&str> {
        self.metadata.labels.as_ref()?.get(TRIGGER).map(String::as_str)
    }

    /// Whether [`PURGE`] asks for its deletion.
    pub fn is_to_be_purged(&self) -> bool {
        let value = self.metadata.annotations.as_ref().and_then(|all| all.get(PURGE));
        value.is_some() && value == self.metadata.uid.as_ref()
    }

    /// The file, if a purge may delete it. Users can write `spec.stored`, so it must be the file of this very name, cluster
    /// and namespace (S-6). One whose manifest was applied from the bucket may belong to another management cluster.
    pub fn own_file(&self) -> Option<&Stored> {
        let (stored, meta) = (self.spec.stored.as_ref()?, &self.metadata);
        let folder = stored.s3.folder(meta.namespace.as_ref()?, &self.spec.cluster_name);
        let beginning = format!("{folder}{:.180}-", meta.name.as_ref()?);
        let suffix = stored.path.strip_prefix(&beginning)?.strip_suffix(".age")?;
        // A move changes the uid, and keeps the annotation.
        let is_taken_here = meta.uid.as_ref()?.starts_with(suffix)
            || meta.annotations.as_ref().is_some_and(|all| all.contains_key(TAKEN_WITH));
        let is_uid = suffix.len() == 8 && suffix.chars().all(|it| it.is_ascii_hexdigit());
        (is_taken_here && is_uid && cluster_api::Validate::errors(&self.spec).is_empty()).then_some(stored)
    }

    /// The newest of these Snapshots that has a later state of the same data.
    pub fn newest_successor<'a>(&self, all: impl IntoIterator<Item = &'a Self>) -> Option<&'a Self> {
        let data_id = &self.spec.stored.as_ref()?.data_id;
        let same =
            all.into_iter().filter(|it| it.spec.stored.as_ref().is_some_and(|it| it.data_id == *data_id));
        same.filter(|it| it.time() > self.time()).max_by_key(|it| it.time())
    }

    /// When it was taken, or else requested.
    pub fn time(&self) -> jiff::Timestamp {
        let taken = self.spec.stored.as_ref().and_then(|stored| stored.taken_at.as_ref());
        taken.or(self.metadata.creation_timestamp.as_ref()).map_or_default(|time| time.0)
    }
}
