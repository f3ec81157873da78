//! `spec.backup` and `spec.restore`, which all control planes share.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub use crate::control_plane::Restore;

/// Annotation of a control plane, by users: confirms that `spec.restore` may replace its data. The value is that of
/// `status.restore.confirmation`.
pub const REINITIALIZE: &str = "k0smotron.io/reinitialize";
/// Annotation of a hibernated hosted control plane, by users: confirms that its CAs are replaced. The condition
/// `CertificatesAvailable` shows the value.
pub const REPLACE_CAS: &str = "k0smotron.io/replace-cas";
/// Annotation on a control plane, by users: the upgrade or deletion that goes on without the Snapshot of
/// `spec.backup.before`.
pub const SKIP_SNAPSHOT: &str = "k0smotron.io/skip-snapshot";
/// Annotation on a control plane, by the manager: the value of [`SKIP_SNAPSHOT`] that an upgrade has used up.
pub const SKIPPED_SNAPSHOT: &str = "k0smotron.io/skipped-snapshot";
/// Label of a control plane whose deletion would wait for a Snapshot: `true`. An admission policy then keeps garbage
/// collection away from what it owns.
pub const SNAPSHOT_BEFORE_DELETION: &str = "k0smotron.io/snapshot-before-deletion";

/// Where and when snapshots of the database are stored.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Backup {
    /// When Snapshots are taken, as for a CronJob, e.g. `0 */6 * * *`. The first is taken at once, and later
    /// ones up to five minutes after their time. Default `@daily`; `""` means on request only.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub schedule: Option<String>,
    /// The time zone of `schedule`, such as `Europe/Oslo`. Default UTC.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub time_zone: Option<String>,
    /// How many scheduled and final Snapshots are kept. Older ones are deleted with their files. Default 14.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1))]
    pub keep: Option<i32>,
    /// What waits until a Snapshot is stored: `MinorUpgrade` of k0s or of a hosted etcd, and `Deletion` of the control
    /// plane. These Snapshots do not count towards `keep`. With `[]`, nothing waits. Default: both, unless the cluster
    /// has a time to live or cannot be backed up; a deletion then goes on if its Snapshot keeps failing.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub before: Option<Vec<Before>>,
    /// A Secret in this namespace whose key `identity` holds the output of `age-keygen`. Of several identities, the
    /// first encrypts and all decrypt. Keep a copy elsewhere: no snapshot can be restored without it.
    pub encryption_secret_name: String,
    /// The bucket.
    pub s3: S3,
}

/// What cannot be taken back without a Snapshot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum Before {
    /// An upgrade to the next minor version.
    MinorUpgrade,
    /// The deletion of the control plane.
    Deletion,
}

/// A bucket of S3 or a compatible store.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct S3 {
    /// Name of the bucket, which must exist.
    pub bucket: String,
    /// Files are stored under `<prefix>/<namespace>/<cluster>/`. Default: no prefix.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub prefix: Option<String>,
    /// URL of the store, e.g. `https://s3.example.com`, without the bucket. A bare host name means HTTPS. Default: AWS.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub endpoint: Option<String>,
    /// Region of the bucket. Default: the one in an endpoint of AWS, else `us-east-1`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub region: Option<String>,
    /// A Secret in this namespace with the keys `AWS_ACCESS_KEY_ID` and `AWS_SECRET_ACCESS_KEY`, or with `AWS_ROLE_ARN`.
    /// Optional keys say how to connect: `AWS_SESSION_TOKEN`, `sessionMinutes`, `ca.crt`, `addressing` (`path` or
    /// `virtual`), `proxy`, `machineProxy` and `conditionalWrites`.
    pub secret_name: String,
}
