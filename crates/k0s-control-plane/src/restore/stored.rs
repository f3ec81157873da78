//! The record, facts and actions of a restore. The record is an annotation, because `clusterctl move` drops the status.

use api::{K0sControlPlane, Snapshot};
use jiff::Timestamp;
use kube::ResourceExt;
use reconcile::Condition;
use serde::{Deserialize, Serialize};
use snapshot_client::JobState;
use snapshot_jobs::job_name;

use crate::observed::Observed;

/// Annotation on the control plane: a [`RestoreRecord`] as JSON.
pub const RECORD: &str = "k0smotron.io/restore-record";

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct RestoreRecord {
    /// How many restores have passed the point of no return.
    pub restores: u32,
    /// The Snapshot from which the present controllers were started.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub restored: Option<String>,
    /// The addresses of the controllers before that.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub hosts: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub run: Option<Run>,
}

/// A restore that has begun.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Run {
    pub snapshot: String,
    /// The value that confirms it. The names of its objects and its copy contain it.
    pub id: String,
    pub phase: Phase,
    /// The checksum of the copy.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub sha256: String,
    /// Why the last check failed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub failure: Option<String>,
    /// When the check is repeated, or the wait for a session to delete the copy ends.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub retry: Option<Timestamp>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Phase {
    /// A Job checks the Snapshot and stores the copy.
    #[default]
    Checking,
    /// The user deletes the Machines.
    Checked,
    /// The point of no return: they go without leaving etcd.
    Releasing,
    /// A new first controller starts.
    Founding,
    /// The restore is complete or cancelled, and its copy is deleted.
    Discarding,
}

impl RestoreRecord {
    pub fn of(object: &K0sControlPlane) -> Result<Self, String> {
        let Some(text) = object.annotations().get(RECORD) else { return Ok(Self::default()) };
        let record: Self = serde_json::from_str(text).map_err(|error| error.to_string())?;
        // Users can edit it, and these become parts of URLs.
        let is_name = |text: &str| {
            text.starts_with(|first: char| first.is_ascii_alphanumeric())
                && text.chars().all(|letter| letter.is_ascii_alphanumeric() || "-.".contains(letter))
        };
        let is_valid = record.run.as_ref().is_none_or(|run| is_name(&run.snapshot) && is_name(&run.id));
        is_valid.then_some(record).ok_or_else(|| "invalid name".to_owned())
    }

    pub fn run_in(&self, phase: Phase) -> Option<&Run> {
        self.run.as_ref().filter(|run| run.phase == phase)
    }
}

impl Run {
    pub fn copy_job(&self, owner: &K0sControlPlane) -> String {
        self.name(owner, "copy")
    }

    pub fn discard_job(&self, owner: &K0sControlPlane) -> String {
        self.name(owner, "discard")
    }

    /// The Secret for the bootstrap provider.
    pub fn secret(&self, owner: &K0sControlPlane) -> String {
        self.name(owner, "restore")
    }

    fn name(&self, owner: &K0sControlPlane, purpose: &str) -> String {
        job_name(&owner.name_any(), &format!("{purpose}-{}", self.id))
    }
}

#[derive(Clone, Default)]
pub struct Facts {
    pub record: RestoreRecord,
    /// Why the record cannot be read.
    pub unreadable: Option<String>,
    /// The Snapshot that the spec names.
    pub named: Option<Snapshot>,
    /// A warning that it was not the newest when the control plane was created.
    pub passed_over: Option<String>,
    /// A Cluster here still has its data.
    pub has_original: bool,
    /// Why no Job or URL can be made for the running restore.
    pub inaccessible: Option<String>,
    /// The cause is that the role of its store gets no session, which may pass.
    pub lacks_session: bool,
    /// Why its Snapshot does not fit.
    pub misfit: Option<String>,
    /// A Secret with a CA or the service account key is missing.
    pub lacks_keys: bool,
    /// The encryption keys of its Snapshot.
    pub sealed: Option<pki::KeyringFact>,
    pub copy: Option<JobState>,
    pub discard: Option<JobState>,
    /// The newest Snapshot of this cluster, while its controllers cannot be seen.
    pub newest: Option<Snapshot>,
    pub backup_ready: Option<Condition>,
}

impl Facts {
    /// Before anything else is read.
    pub fn of(object: &K0sControlPlane) -> Self {
        let record = RestoreRecord::of(object);
        Self { unreadable: record.clone().err(), record: record.unwrap_or_default(), ..Self::default() }
    }
}

impl Observed {
    /// Whether the first controller of a restore has yet to start. The rules for a new cluster apply until then.
    pub fn awaits_founder(&self) -> bool {
        self.restore.record.run_in(Phase::Founding).is_some() && self.voters().next().is_none()
    }
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Action {
    StartCopy,
    RemoveCopyJob,
    RestoreKeys,
    RestoreKeyring,
    /// Write the Secret for the first controller.
    HandOver,
    Tidy,
    StartDiscard,
    /// Delete that Secret and the last Job.
    RemoveRemains,
}
