//! The record of a cluster's data, in the ConfigMap `kmc-<name>-data`. Unlike the status, it travels with a move.

use api::records::COPIED_DATA;
use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::labels::ClusterMetadata;

pub use api::records::ETCD_PREFIX;

/// Annotation of a Cluster: how often `spec.restore` was carried out, as a decimal number. It repeats the record, so
/// that no confirmation counts twice if that is lost.
pub const RESTORES: &str = "k0smotron.io/restores";

/// Annotation of the PVC that a restore fills: the confirmation of the restore that has created it.
pub const CREATED_FOR: &str = "k0smotron.io/restore";

/// How far a hibernation or a restore is.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum DataPhase {
    /// Neither a hibernation nor a restore is under way.
    #[default]
    Serving,
    /// The API servers stop, and etcd runs for the final Snapshot.
    Stopping,
    /// All pods stop, or have stopped.
    Stopped,
    /// The volumes are replaced. There is no way back.
    Replacing,
    /// The pods start with the restored data.
    Starting,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DataRecord {
    /// Identifies the data across restores and moves.
    pub id: String,
    /// The prefix of the keys in etcd.
    pub prefix: String,
    pub phase: DataPhase,
    /// How often `spec.restore` was carried out.
    pub restores: u32,
    /// The Snapshot of the last time.
    pub restored: Option<String>,
    /// Revoked join tokens may have come back with it.
    pub has_old_tokens: bool,
    /// The id of the data of which this is a copy with its own CAs (H-170).
    pub copy_of: Option<String>,
    /// When the copied data arrived, for as long as older objects may still tie the copy to its original.
    pub copied_at: Option<Timestamp>,
    /// The final Snapshot of the last move since then.
    pub moved_with: Option<String>,
    /// The Snapshot that has passed its check and is being restored.
    pub snapshot: Option<String>,
    /// The Snapshot that has every write. While stopping, it may not be stored yet.
    pub final_snapshot: Option<String>,
    /// When the cluster began to stop.
    pub since: Option<Timestamp>,
    /// The uid of the Cluster that stopped. PVCs with the label of an earlier one are outdated.
    pub stopped_by: Option<String>,
    /// The uids of the PVCs that the restore may delete.
    pub released: Vec<String>,
}

impl DataRecord {
    /// The record of a cluster that has none.
    pub fn first(metadata: &ClusterMetadata) -> Self {
        Self {
            id: metadata.uid.clone(),
            prefix: metadata.etcd_prefix().to_owned(),
            restores: metadata.annotations.get(RESTORES).and_then(|it| it.parse().ok()).unwrap_or_default(),
            copy_of: metadata.annotations.get(COPIED_DATA).cloned(),
            ..Self::default()
        }
    }

    /// This record without a hibernation or restore.
    #[must_use]
    pub fn serving(&self) -> Self {
        let Self { id, prefix, restores, restored, has_old_tokens, copy_of, copied_at, moved_with, .. } =
            self.clone();
        Self {
            id,
            prefix,
            restores,
            restored,
            has_old_tokens,
            copy_of,
            copied_at,
            moved_with,
            ..Self::default()
        }
    }

    /// The final Snapshot of a move since the last restore, even if the cluster has not woken up yet.
    pub(crate) fn last_move(&self, metadata: &ClusterMetadata) -> Option<&str> {
        let has_arrived = self.stopped_by.as_ref().is_some_and(|uid| *uid != metadata.uid);
        self.final_snapshot.as_deref().filter(|_| has_arrived).or(self.moved_with.as_deref())
    }

    /// Reads the data of a ConfigMap.
    pub fn parse(data: &Value) -> Option<Self> {
        let text = |key: &str| data[key].as_str().filter(|it| !it.is_empty()).map(str::to_owned);
        Some(Self {
            id: text("dataID")?,
            prefix: text("etcdPrefix")?,
            // No pod may start in a phase that this release does not know.
            phase: text("phase").map_or(DataPhase::Serving, |it| {
                serde_json::from_value(it.into()).unwrap_or(DataPhase::Replacing)
            }),
            restores: text("restores").and_then(|it| it.parse().ok()).unwrap_or_default(),
            restored: text("restored"),
            has_old_tokens: text("oldTokens").is_some(),
            copy_of: text("copyOf"),
            copied_at: text("copiedAt").and_then(|it| it.parse().ok()),
            moved_with: text("movedWith"),
            snapshot: text("snapshot"),
            final_snapshot: text("finalSnapshot"),
            since: text("since").and_then(|it| it.parse().ok()),
            stopped_by: text("stoppedBy"),
            released: text("releasedClaims")
                .unwrap_or_default()
                .split_whitespace()
                .map(str::to_owned)
                .collect(),
        })
    }

    /// The reverse, with null for the keys that are absent.
    pub fn data(&self) -> Value {
        json!({
            "dataID": self.id,
            "etcdPrefix": self.prefix,
            "phase": (self.phase != DataPhase::Serving).then_some(self.phase),
            "restores": (self.restores > 0).then(|| self.restores.to_string()),
            "restored": self.restored,
            "oldTokens": self.has_old_tokens.then_some("true"),
            "copyOf": self.copy_of,
            "copiedAt": self.copied_at,
            "movedWith": self.moved_with,
            "snapshot": self.snapshot,
            "finalSnapshot": self.final_snapshot,
            "since": self.since,
            "stoppedBy": self.stopped_by,
            "releasedClaims": (!self.released.is_empty()).then(|| self.released.join(" ")),
        })
    }

    /// The annotations of the Cluster that repeat it.
    pub fn annotations(&self, metadata: &ClusterMetadata) -> [(&'static str, Option<String>); 3] {
        [
            (ETCD_PREFIX, (self.prefix != metadata.name).then(|| self.prefix.clone())),
            (RESTORES, (self.restores > 0).then(|| self.restores.to_string())),
            (COPIED_DATA, self.copy_of.clone()),
        ]
    }
}

impl ClusterMetadata {
    /// The prefix of its keys in an etcd of its own.
    pub(crate) fn etcd_prefix(&self) -> &str {
        self.annotations.get(ETCD_PREFIX).filter(|it| !it.is_empty()).unwrap_or(&self.name)
    }
}
