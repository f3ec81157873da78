//! What is observed of Snapshots and their Jobs.

use std::collections::BTreeMap;

use api::Snapshot;
use api::snapshot::Stored;
use jiff::Timestamp;
use reconcile::Condition;
use snapshot_jobs::Outcome;

use crate::observed::Observed;
use crate::observed::data_record::{DataPhase, DataRecord};
use crate::observed::facts::{ConfigMapFact, Object};

/// The facts. All are empty for a cluster that has never had `spec.backup` or `spec.restore`.
#[derive(Clone, Debug, Default)]
pub struct RestoreFacts {
    /// The Snapshots that the spec and the record name.
    pub snapshots: BTreeMap<String, Snapshot>,
    /// The name of the cluster's newest Snapshot.
    pub newest: Option<String>,
    /// A warning that the Snapshot in the spec was not the newest when the cluster was created.
    pub passed_over: Option<String>,
    /// The digests of the CAs in the Snapshot to restore, by type, or why it cannot be opened.
    pub keys: Option<Result<BTreeMap<String, String>, String>>,
    /// The encryption keys in that Snapshot.
    pub keyring: Option<pki::KeyringFact>,
    /// A Snapshot that is being taken, if encryption keys are changing.
    pub pending: Option<String>,
    /// Another cluster that has the data of the Snapshot in the spec.
    pub has_twin: bool,
    /// The name of the K0smotronControlPlane that owns the cluster. Users confirm a restore there.
    pub owner: Option<String>,
    /// The Jobs of restores.
    pub jobs: Vec<JobFact>,
    /// The kubeconfig of the hosting cluster lacks the rights for Jobs.
    pub jobs_are_forbidden: bool,
    /// The Secrets of the backup that a move would leave behind; `None` outside Cluster API, and if the data stays in a
    /// hosting cluster.
    pub unmovable: Option<Vec<String>>,
    /// The owning Cluster of Cluster API is paused, although the cache does not show that yet.
    pub is_paused: bool,
    /// What `spec.backup.before` depends on. It is read during a deletion too.
    pub before: snapshot_client::before::Facts,
    /// The condition `BackupReady`.
    pub backup_ready: Option<Condition>,
}

#[derive(Clone, Debug)]
pub struct JobFact {
    pub name: String,
    pub uid: String,
    pub outcome: Outcome,
    /// Since when this process has known that it has failed.
    pub failed_since: Option<Timestamp>,
}

impl Observed {
    /// The ConfigMap with the record of the data.
    pub(crate) fn data_map(&self) -> Option<&Object<ConfigMapFact>> {
        let mut records = self.config_maps.iter().filter(|map| map.fact.data.is_some());
        records.find(|map| map.name == self.names().data_record())
    }

    pub(crate) fn data_record(&self) -> Option<&DataRecord> {
        self.data_map()?.fact.data.as_deref()
    }

    pub(crate) fn data_phase(&self) -> DataPhase {
        self.data_record().map_or_default(|record| record.phase)
    }

    /// The file of a Snapshot that is Ready.
    pub(crate) fn stored(&self, snapshot: &str) -> Option<&Stored> {
        self.restore.snapshots.get(snapshot)?.spec.stored.as_ref()
    }

    /// The version of k0s in the Snapshot from which a new or moved cluster starts.
    pub(crate) fn version_of_data(&self) -> Option<&str> {
        let record = self.data_record()?;
        let snapshot = record.snapshot.as_deref().or(self.saved_as()).or(self.spec.snapshot_to_restore())?;
        Some(&*self.stored(snapshot)?.version).filter(|it| it.parse::<k0s::Version>().is_ok())
    }

    /// The name of the final Snapshot, if that is Ready.
    pub(crate) fn saved_as(&self) -> Option<&str> {
        self.data_record()?.final_snapshot.as_deref().filter(|name| self.stored(name).is_some())
    }
}
