//! Hosted control planes: the shape of Go's StatefulSets, what Go adds to a spec, and what we record.

mod additions;
mod database;
mod fields;
mod pending;
mod script;
mod shape;
#[cfg(test)]
mod tests;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

pub use additions::{
    differences, errors, excuse_additions, expands, is_added_manifest, remove_sans, without_additions,
};
pub use api::records::TEMPLATE_LAYOUT as LAYOUT;
pub use database::other_database;
pub use fields::with_one_template_owner;
pub use pending::{pending_in_control_plane, pending_in_etcd};
pub use script::{etcd_prologue, prologue};
pub use shape::{StatefulSetShape, TakeOverBlocker, blocker};

/// Annotation of a StatefulSet that was taken over: a [`TakeOverRecord`]. It stays after the conversion.
pub const TAKEN_OVER: &str = "k0smotron.io/taken-over";
/// The layout of a StatefulSet that still has Go's pod template.
pub const KEPT: &str = "go";
/// Annotation of each `k0smotron.io` Cluster that Go creates for a K0smotronControlPlane.
pub const SPEC_HASH: &str = "k0smotron.io/cluster-spec-hash";

/// What was true of a cluster when it was taken over.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct TakeOverRecord {
    /// When that first happened.
    pub at: Timestamp,
    /// The size of etcd. Go never shrinks it.
    pub members: i32,
    /// The digest of the CAs, for which Go's kubeconfig is valid.
    pub authorities: String,
    /// The value of `k0smotron.io/restart-at`. Another one consents to a conversion that does harm.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub restart_at: Option<String>,
    /// Schedule and rule of Go's defragmentation CronJob, until we delete that.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cron_job: Option<(String, String)>,
    /// When the certificate expires that workers behind an ingress have on their disks.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub proxy_until: Option<Timestamp>,
}

impl TakeOverRecord {
    /// Reads the value of [`TAKEN_OVER`].
    pub fn parse(text: &str) -> Option<Self> {
        serde_json::from_str(text).ok()
    }

    /// The record as the value of its annotation.
    pub fn text(&self) -> String {
        serde_json::to_string(self).unwrap_or_default()
    }
}

/// The manifest volumes that Go generates and we do not. Each has a ConfigMap and a folder of the same name.
pub(crate) fn manifest_folders(cluster: &str) -> [String; 2] {
    ["endpoint", "ingress"].map(|what| format!("kmc-{cluster}-{what}"))
}

/// The ConfigMaps that only Go's pods use, before their names are shortened.
pub fn leftovers(cluster: &str) -> [String; 2] {
    [format!("kmc-entrypoint-{cluster}-config"), format!("kmc-{cluster}-ingress")]
}

/// The CronJob that defragments etcd.
pub fn cron_job(cluster: &str) -> String {
    format!("kmc-{cluster}-defrag")
}

fn list(value: &serde_json::Value) -> impl Iterator<Item = &serde_json::Value> {
    value.as_array().into_iter().flatten()
}
