//! What all control planes ask before they restore a Snapshot.

use k0s::Version;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::snapshot::{Database, Network, Stored};

/// What the condition `Restoring` asks of the user, for programs.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct RestoreStatus {
    /// The `metadata.generation` of the spec that this is based on.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub observed_generation: Option<i64>,
    /// The value of the annotation `k0smotron.io/reinitialize` that starts a restore of `spec.restore.snapshot`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub confirmation: Option<String>,
    /// The value that starts it as a migration instead of a copy: the cluster gets the CAs and Nodes of an original that
    /// still exists.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub confirmation_to_keep_identity: Option<String>,
    /// The PVCs, pods or controller Machines that the user must delete before the restore continues.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub awaited_deletions: Vec<AwaitedDeletion>,
}

/// An object in the namespace of the control plane.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct AwaitedDeletion {
    /// Its name.
    pub name: String,
    /// Its UID.
    pub uid: String,
}

/// The value of [`crate::backup::REINITIALIZE`] that confirms a restore. It fits one object once, so an annotation that
/// stays in Git restores nothing again.
pub fn confirmation(uid: &str, snapshot: &str, restores: u32) -> String {
    // The letter keeps YAML from reading it as a number.
    format!("a{}", &k0s::digest(&json!([uid, snapshot, restores]))[..9])
}

impl Stored {
    /// Whether etcd had reached its quota, and refused writes.
    pub fn was_at_quota(&self) -> bool {
        self.etcd_version.as_ref().is_some_and(|it| it.ends_with("+NOSPACE"))
    }

    /// Why an etcd with this `quota-backend-bytes`, which `field` sets, would refuse writes again.
    pub fn exceeds_quota(&self, quota: Option<&str>, field: &str) -> Option<String> {
        const DEFAULT: i64 = 2 << 30;
        // etcd raises the alarm as soon as one request would not fit.
        const LARGEST_REQUEST: i64 = 2 << 20;
        let quota = quota.and_then(|it| it.parse().ok()).filter(|it| *it != 0).unwrap_or(DEFAULT);
        (self.was_at_quota() && (1..self.size.saturating_add(LARGEST_REQUEST)).contains(&quota)).then(|| {
            let enough = self.size.max(LARGEST_REQUEST).saturating_mul(2);
            format!("its etcd was full, and would be again; raise quota-backend-bytes in {field}, for example to {enough}")
        })
    }

    /// Whether these are the minor versions that wrote it, so that a restore may go back to them.
    pub fn was_written_by(&self, k0s: &Version, etcd: Option<(u32, u32)>) -> bool {
        minor(&self.version) == Some((k0s.major(), k0s.minor()))
            && (self.storage == Database::Sqlite
                || self.etcd_version.as_deref().and_then(minor).is_some_and(|it| Some(it) == etcd))
    }

    /// Why a control plane with this database and these versions cannot start from it. `etcd` is a major and a minor
    /// version.
    pub fn misfit(&self, database: Database, k0s: &Version, etcd: Option<(u32, u32)>) -> Option<String> {
        let skips = |from: &str, to: (u32, u32)| {
            minor(from).is_some_and(|from| to.0 != from.0 || !matches!(to.1.checked_sub(from.1), Some(0 | 1)))
        };
        if self.storage != database {
            let (theirs, ours) = (self.storage.as_str(), database.as_str());
            return Some(format!(
                "it holds {theirs}, but this cluster uses {ours}; restore it into a cluster with {theirs}"
            ));
        }
        if skips(&self.version, (k0s.major(), k0s.minor())) {
            return Some(format!(
                "it was taken with k0s {}, but this cluster would run {k0s}; set spec.version to the Snapshot's minor \
                 version or the next",
                self.version
            ));
        }
        let (theirs, ours) = self.etcd_version.as_deref().zip(etcd)?;
        skips(theirs, ours).then(|| {
            format!(
                "it was taken with etcd {theirs}, but this cluster would run {}.{}; set spec.storage.etcd.image to the \
                 Snapshot's minor version or the next",
                ours.0, ours.1
            )
        })
    }
}

impl Network {
    /// The network of a configuration.
    pub fn of(config: &k0s::ClusterConfig) -> Self {
        Self {
            pod_cidr: config.pod_cidr().to_owned(),
            service_cidr: config.service_cidr().to_owned(),
            provider: config.network_provider().to_owned(),
        }
    }

    /// The settings that a configuration must get to have this network, such as `provider: calico`.
    pub fn missing_in(&self, config: &k0s::ClusterConfig) -> Option<String> {
        let all = [
            ("podCIDR", &self.pod_cidr, config.pod_cidr()),
            ("serviceCIDR", &self.service_cidr, config.service_cidr()),
            ("provider", &self.provider, config.network_provider()),
        ];
        let others = all.iter().filter(|(_, needed, given)| needed != given);
        let settings: Vec<_> = others.map(|(field, needed, _)| format!("{field}: {needed}")).collect();
        (!settings.is_empty()).then(|| settings.join(" and "))
    }
}

fn minor(version: &str) -> Option<(u32, u32)> {
    let mut numbers = version.trim_start_matches('v').split('.');
    Some((numbers.next()?.parse().ok()?, numbers.next()?.parse().ok()?))
}
