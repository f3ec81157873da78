//! The members of etcd: what is known of them, and how their number changes or a lost one is replaced (H-31).
//!
//! There is one step at a time, and each is decided on a member list that etcd has just given. With V voting members
//! the quorum is V/2 + 1, rounded down. No step leaves fewer healthy members than the quorum.

mod inputs;
mod new_record;
mod presumed;
mod step;

use std::collections::BTreeMap;

use jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Serialize};

use super::facts::{Member, MemberList};
use crate::observed::members_record::{MembersRecord, Phase, RecordedMember};

pub use step::{Departure, MemberStep};

/// A learner that has not caught up by then is removed, and another attempt begins.
const CATCH_UP: SignedDuration = SignedDuration::from_mins(10);
/// How long a new pod may be not Ready while its member works already: a member votes as soon as it has caught up, and
/// its readiness probe finds out some seconds later.
const PROBE_DELAY: SignedDuration = SignedDuration::from_mins(1);

/// What matters of a pod of etcd.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Pod {
    pub name: String,
    pub uid: String,
    /// The pod's container runs.
    pub running: bool,
    pub ready: bool,
    /// The pod runs the current revision of the StatefulSet, or keeps another one until the rollout window opens or a
    /// drain has ended.
    pub current: bool,
    pub created: Option<Timestamp>,
    pub deleting: bool,
}

/// What matters of a PVC of etcd.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Claim {
    /// The name of the pod that the PVC belongs to.
    pub pod: String,
    pub uid: String,
    /// The PVC's volume does not exist any more, or has left with its node.
    pub lost: bool,
    /// The PVC was created empty beside the PVCs of a former cluster. That tells something only until there is a record.
    pub is_blank: bool,
    /// The PVC has no volume yet, and may get a retained one.
    pub is_unbound: bool,
    pub deleting: bool,
}

/// Everything that a step depends on.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Membership {
    /// The name of the StatefulSet. The names of the members begin with it.
    pub set: String,
    /// The desired number of members.
    pub desired: i32,
    /// Members may be removed: fewer have been desired for `scaleDownDelaySeconds`.
    pub may_shrink: bool,
    /// The record of the members, if there is one that can be read.
    pub record: Option<MembersRecord>,
    /// `spec.replicas` of the StatefulSet; `None` if it does not exist.
    pub replicas: Option<i32>,
    /// The member list; `None` if etcd was not asked or did not answer.
    pub live: Option<MemberList>,
    /// Without a record and a quorum: the members that each pod knows, by the names of the pods that have answered.
    pub views: BTreeMap<String, Vec<Member>>,
    /// The members have had their time to form a quorum and be recorded.
    pub is_overdue: bool,
    pub pods: Vec<Pod>,
    pub claims: Vec<Claim>,
    /// The pods are those of the Go implementation, which add and remove members themselves (T-6).
    pub is_kept: bool,
    /// The member that a user wants to be replaced: the name of its pod, or its id.
    pub replace: Option<String>,
    /// The member whose volume is on a node that is being drained.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub leaving: Option<String>,
    pub now: Timestamp,
}

impl Membership {
    /// Whether etcd must be asked for its members: only while something changes, or to find out who they are. A member
    /// that is not Ready may have been removed, if the manager was killed before it could record that.
    ///
    /// While no pod is Ready etcd is not asked, because the readiness probe succeeds only with a quorum, so no member
    /// could answer. While some of the initial members are Ready, the others get a minute, so that all are recorded at
    /// once.
    pub fn needs_member_list(&self) -> bool {
        if self.pods.iter().all(|pod| !pod.ready) {
            return false;
        }
        let Some(record) = &self.record else { return !self.claims.is_empty() };
        let size = i32::try_from(record.members.len()).unwrap_or_default();
        match record.phase {
            Phase::Bootstrapping => {
                let names = record.members.iter().map(|member| &*member.name);
                let late: Vec<_> = names.filter(|name| !self.ready(name)).collect();
                late.is_empty() || !self.is_about_to_be_ready(&late)
            }
            Phase::Running => {
                record.joining.is_some()
                    || size < self.desired
                    || (size > self.desired && self.may_shrink)
                    || self.replicas.is_some_and(|replicas| replicas != record.pods())
                    // There is a pod without a member between those of members.
                    || record.pods() != size
                    || record.members.iter().any(|member| self.lost(record, &member.name))
                    || record.members.iter().any(|member| member.claim.is_empty() || !self.ready(&member.name))
                    || self.claims.iter().any(|claim| record.retired.contains(&claim.uid))
                    || self.replace.is_none() && record.replaced.is_some()
            }
        }
    }

    /// Whether all of these pods are so new that their readiness probes may not have succeeded yet.
    pub fn is_about_to_be_ready(&self, names: &[&str]) -> bool {
        names.iter().all(|name| {
            let until = self.pod(name).and_then(|pod| pod.created?.checked_add(PROBE_DELAY).ok());
            until.is_some_and(|until| until > self.now)
        })
    }

    /// When time alone changes the next step: a new pod should be Ready by then, or a learner should have caught up.
    pub fn timer(&self) -> Option<Timestamp> {
        let waiting = self.pods.iter().filter(|pod| !pod.ready);
        let probed = waiting.filter_map(|pod| pod.created?.checked_add(PROBE_DELAY).ok());
        let joining = self.record.as_ref().and_then(|record| record.joining.as_ref());
        let caught_up = joining.and_then(|joining| joining.since.checked_add(CATCH_UP).ok());
        probed.chain(caught_up).filter(|at| *at > self.now).min()
    }

    /// Whether a member must be replaced: its PVC is gone or is another one than before, its node is being drained, or a user
    /// asked for it. A pod that is merely not Ready is no reason, and a member that has never started has no data to lose.
    fn lost(&self, record: &MembersRecord, name: &str) -> bool {
        let has_started = record.members.iter().any(|it| it.name == name && it.starts_with.is_empty());
        (has_started && self.data_of(name).is_none())
            || self.asked_for(record) == Some(name)
            || self.leaving.as_deref() == Some(name)
    }

    /// The PVC on which a voting member has its data.
    fn data_of(&self, name: &str) -> Option<&Claim> {
        let member =
            self.record.as_ref()?.members.iter().find(|it| it.name == name && it.starts_with.is_empty())?;
        let claim = self.claims.iter().find(|claim| claim.pod == name)?;
        (!claim.lost && (member.claim.is_empty() || claim.uid == member.claim)).then_some(claim)
    }

    /// Whether a voting member has data that outlasts its pod. It may be one that is only restarting.
    pub(crate) fn has_durable_data(&self, name: &str) -> bool {
        self.data_of(name).is_some_and(|claim| !claim.deleting)
    }

    /// The member that a user wants to be replaced. The name of a pod is followed once, because the new member has the
    /// same name. An id always means the same member.
    pub(crate) fn asked_for<'a>(&self, record: &'a MembersRecord) -> Option<&'a str> {
        let asked = self.replace.as_deref()?;
        let done = record.replaced.as_deref() == Some(asked);
        let named = |member: &&RecordedMember| member.id == asked || (member.name == asked && !done);
        record.members.iter().find(named).map(|member| &*member.name)
    }

    fn pod(&self, name: &str) -> Option<&Pod> {
        self.pods.iter().find(|pod| pod.name == name)
    }

    fn ready(&self, name: &str) -> bool {
        self.pod(name).is_some_and(|pod| pod.ready && !pod.deleting)
    }
}
