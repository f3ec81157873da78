//! A control plane of either kind, as far as schedule and retention depend on it.

use std::collections::BTreeMap;

use api::Snapshot;
use api::backup::Backup;
use api::defaults::BackupSource;
use api::reasons::cluster::{restoring, secrets_encrypted};
use api::reasons::k0s_control_plane::reconciled::CHANGE_REFUSED;
use api::reasons::snapshot::backup_ready;
use cluster_api::conditions::{AVAILABLE, PAUSED, find, is_true};
use cluster_api::reason::INVALID_SPEC;
use jiff::Timestamp;
use kube::ResourceExt as _;
use snapshot_client::{ControlPlane, is_ready};

#[derive(Clone, Debug, PartialEq)]
pub struct Subject {
    pub namespace: String,
    pub cluster: String,
    /// Jobs get them if there is no StatefulSet to take them from.
    pub labels: BTreeMap<String, String>,
    /// Older Snapshots with its name may be those of another cluster.
    pub created: Timestamp,
    pub backup: Option<Backup>,
    pub source: BackupSource,
    pub restore: Option<String>,
    /// When the restore of that Snapshot ended; the end of time while it runs.
    pub restored_at: Option<Timestamp>,
    /// When that Snapshot was taken. Only the Snapshot controller looks it up.
    pub restored_to: Option<Timestamp>,
    /// Since when only a new Snapshot can make `BackupReady` true.
    pub untried_since: Option<Timestamp>,
    pub state: State,
    pub encryption: Encryption,
}

/// What its spec and status say about the keys of its Secrets.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Encryption {
    Off,
    On,
    Unusable,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum State {
    Serving,
    Hibernated,
    Restoring,
    /// The cluster is unavailable, paused or being deleted.
    Other,
}

impl Subject {
    pub fn of(control_plane: &impl ControlPlane) -> Self {
        let is = |type_| is_true(control_plane.conditions(), type_);
        let state = if is(restoring::TYPE) {
            State::Restoring
        } else if control_plane.hibernates() {
            State::Hibernated
        } else if is(AVAILABLE) && !is(PAUSED) && control_plane.meta().deletion_timestamp.is_none() {
            State::Serving
        } else {
            State::Other
        };
        let restored_at = find(control_plane.conditions(), restoring::TYPE).and_then(|it| match state {
            State::Restoring => (it.reason != restoring::CHECKING).then_some(Timestamp::MAX),
            _ => (it.reason == restoring::RESTORED).then_some(it.last_transition_time.0),
        });
        let untried = find(control_plane.conditions(), backup_ready::TYPE).filter(|it| {
            it.reason == backup_ready::SETTINGS_CHANGED || it.reason == backup_ready::NOT_RESTORABLE
        });
        // A cluster that has had keys keeps its condition, whatever its spec says.
        let is_refused = control_plane
            .conditions()
            .iter()
            .any(|it| it.reason == INVALID_SPEC || it.reason == CHANGE_REFUSED);
        let encryption = match find(control_plane.conditions(), secrets_encrypted::TYPE) {
            Some(it) if it.reason == secrets_encrypted::KEYS_UNUSABLE => Encryption::Unusable,
            None if is_refused || !control_plane.wants_keyring() => Encryption::Off,
            _ => Encryption::On,
        };
        Self {
            encryption,
            restored_at,
            restored_to: None,
            untried_since: untried.map(|it| it.last_transition_time.0),
            labels: control_plane.labels().clone(),
            namespace: control_plane.namespace().unwrap_or_default(),
            cluster: control_plane.cluster_name().unwrap_or_default().to_owned(),
            created: control_plane.creation_timestamp().map_or_default(|time| time.0),
            backup: control_plane.backup().cloned(),
            source: control_plane.backup_source(),
            restore: control_plane.snapshot_to_restore().map(str::to_owned),
            state,
        }
    }

    /// `spec.backup`, if schedule and retention may act now.
    pub fn active_backup(&self) -> Option<&Backup> {
        let may_act = self.state == State::Serving && self.source.is_ok();
        self.backup.as_ref().filter(|backup| may_act && backup.errors().is_empty())
    }

    /// The newest of these Snapshots that is Ready and was taken of this control plane.
    pub fn last_success<'a>(&self, all: impl IntoIterator<Item = &'a Snapshot>) -> Option<&'a Snapshot> {
        all.into_iter().filter(|it| it.time() >= self.created && is_ready(it)).max_by_key(|it| it.time())
    }
}
