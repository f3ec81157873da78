//! What is known of an etcd without a quorum, and the record of its recovery.

use std::collections::BTreeMap;

use anyhow::Context as _;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::facts::{Object, PodFact};
use super::members::Member;
use super::names::Names;
use super::observed::Observed;
use super::record::MembersRecord;

/// The field of `members.json` with the recovery, so that one write changes both it and the members.
const FIELD: &str = "recovery";

/// The facts. All are empty while etcd has a quorum.
#[derive(Clone, Debug, Default)]
pub struct QuorumFacts {
    /// By the names of the pods that have answered; `None` if none was asked.
    pub answers: Option<BTreeMap<String, Answer>>,
    /// If there is no record: the members that each pod knows, by the names of the pods that have answered.
    pub views: BTreeMap<String, Vec<Member>>,
    /// The pods that work on the survivor's volume.
    pub pods: Vec<Object<PodFact>>,
}

/// What a member says of itself.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Answer {
    /// The revision of its last write. A member applies only what a quorum has agreed on, so revisions can be compared.
    pub revision: i64,
    pub has_leader: bool,
    /// etcd has found that the data of some member differs from the others'.
    pub has_corruption_alarm: bool,
}

impl Answer {
    /// From a status, which has numbers as text, or from a hash of the keys, which has only the revision.
    pub fn read(answer: &Value) -> anyhow::Result<Self> {
        let number = |value: &Value| value.as_u64().or_else(|| value.as_str()?.parse().ok());
        let revision = number(&answer["header"]["revision"]).and_then(|it| it.try_into().ok());
        Ok(Self {
            revision: revision.context("etcd does not tell its revision")?,
            has_leader: number(&answer["leader"]).is_some_and(|id| id != 0),
            has_corruption_alarm: answer["errors"].to_string().contains("CORRUPT"),
        })
    }
}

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

/// A write of a recovery, which is the only one of its reconcile.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum QuorumStep {
    /// Record that this recovery begins.
    Begin(QuorumRecovery),
    /// Record these members, and this stage or the end of the recovery.
    Record(Box<MembersRecord>, Option<QuorumRecovery>),
    /// Create the pod of this name.
    CreatePod(String),
    /// Delete the pod of this name, whose stage is over.
    DeletePod(String),
    /// Remove a confirmation that fits no offer. It might fit again days later.
    Withdraw,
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

    /// Whether that recovery needs all pods to be gone.
    pub(crate) fn stops_for_quorum(&self) -> bool {
        self.quorum_recovery().is_some_and(|it| it.stage != Stage::Starting)
    }
}
