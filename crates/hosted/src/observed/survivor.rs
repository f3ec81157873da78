//! The record of an etcd that restarts from one surviving member, and what other operations ask about it.

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::Observed;
use super::members_record::MembersRecord;
use super::names::Names;

/// The field of `members.json` with the recovery, so that one write changes both it and the members.
const FIELD: &str = "recovery";

/// How far a recovery is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Stage {
    /// All pods stop, and the survivor's database is tried on a copy.
    Checking,
    /// The survivor becomes the only member of a new etcd. There is no way back.
    Rewriting,
    /// The survivor and the API servers start. Then the other volumes are deleted.
    Starting,
}

/// A recovery that has begun.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct QuorumRecovery {
    pub stage: Stage,
    /// The name of the survivor's pod.
    pub survivor: String,
    /// The uid of its PVC.
    pub claim: String,
    /// The value with which the user has asked for it.
    pub confirmation: String,
    /// How much the revision is raised.
    pub bump: i64,
}

impl QuorumRecovery {
    /// The text of `members.json`.
    pub fn text_with(&self, record: &MembersRecord) -> String {
        let mut all = json!(record);
        all[FIELD] = json!(self);
        all.to_string()
    }

    /// The name of the pod that does the work of this stage.
    pub fn pod(&self, names: &Names) -> Option<String> {
        let work = match self.stage {
            Stage::Checking => "check",
            Stage::Rewriting => "rewrite",
            Stage::Starting => return None,
        };
        Some(format!("{}-{work}", pod_stem(names)))
    }
}

/// How the names of a recovery's pods begin.
pub fn pod_stem(names: &Names) -> String {
    format!("{}-recovery", names.etcd())
}

impl Observed {
    /// The recovery of the quorum, if one has begun.
    pub(crate) fn quorum_recovery(&self) -> Option<QuorumRecovery> {
        // Each reconcile asks many times, and nearly always in vain.
        let maps = self.config_maps.iter().filter_map(|map| Some((map, map.fact.members.as_ref()?)));
        let (_, text) = maps
            .filter(|(_, text)| text.contains(FIELD))
            .find(|(map, _)| map.name == self.names().etcd_members())?;
        serde_json::from_value(serde_json::from_str::<Value>(text).ok()?.get_mut(FIELD)?.take()).ok()
    }

    /// Whether etcd restarts from one member, whose data may be older than what the others had.
    pub(crate) fn restarts_from_survivor(&self) -> bool {
        self.quorum_recovery().is_some()
    }

    /// Whether the writes that only the other members had are being given up.
    pub(crate) fn gives_up_members(&self) -> bool {
        self.quorum_recovery().is_some_and(|it| it.stage == Stage::Rewriting)
    }

    /// The pod that has become the only member, while the others may still start with their former data.
    pub(crate) fn survivor(&self) -> Option<String> {
        self.quorum_recovery().filter(|it| it.stage != Stage::Checking).map(|it| it.survivor)
    }

    /// The text of `members.json` for these members, which keeps a recovery that has begun.
    pub(crate) fn members_text(&self, record: &MembersRecord) -> String {
        self.quorum_recovery().map_or_else(|| record.text(), |it| it.text_with(record))
    }

    /// Whether a recovery needs all pods to be gone.
    pub(crate) fn stops_for_quorum(&self) -> bool {
        self.quorum_recovery().is_some_and(|it| it.stage != Stage::Starting)
    }
}
