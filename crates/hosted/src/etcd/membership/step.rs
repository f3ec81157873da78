//! The next step about the members of etcd.

use std::fmt;

use k0s::quorum;

use super::{CATCH_UP, Membership};
use crate::etcd::facts::{Member, MemberList};
use crate::observed::members_record::{MembersRecord, Phase, RecordedLearner};
use crate::observed::names::ordinal;
use crate::preflight::permits::Disruption;

/// What is done next about the members of etcd.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MemberStep {
    /// Nothing: all is as desired.
    Nothing,
    /// Write the record. The StatefulSet follows it.
    Record(MembersRecord),
    /// Set the replicas of the StatefulSet.
    Resize(i32),
    /// Add this pod to etcd as a learner.
    AddLearner(String),
    /// Make this learner a voting member.
    Promote(Member),
    /// Move the leadership away from this member.
    MoveLeader(Member),
    /// Remove this member from etcd, for this reason.
    Remove(Member, Departure),
    /// Delete the PVC of this pod, because etcd never accepts its data again.
    DeleteClaim(String),
    /// Delete this pod, which is no member: it uses a PVC that must be deleted, or started before it was recorded.
    DeletePod(String),
    /// Wait for something that is watched.
    Wait(String),
    /// Wait for etcd, which cannot be watched.
    Ask(String),
    /// Too few members are healthy. Nothing is changed until they are back or a backup is restored.
    QuorumLost(String),
    /// There is data, and nobody knows to which members it belongs.
    Unknown(String),
}

/// Why a member leaves etcd.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Departure {
    ScaleDown,
    DataLost,
    TooSlow,
    NodeDrained,
    AskedFor,
}

impl std::fmt::Display for Departure {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            Self::ScaleDown => "fewer members are needed",
            Self::DataLost => "its data is lost",
            Self::TooSlow => "it did not catch up within ten minutes",
            Self::NodeDrained => "its volume is on a node that is being drained",
            Self::AskedFor => "a user asked for its replacement",
        })
    }
}

impl fmt::Display for MemberStep {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Nothing => f.write_str("nothing to do"),
            Self::Record(_) => f.write_str("recording the members of etcd"),
            Self::Resize(replicas) => write!(f, "scaling the StatefulSet of etcd to {replicas} replicas"),
            Self::AddLearner(pod) => write!(f, "adding {pod} to etcd as a learner"),
            Self::Promote(member) => {
                write!(f, "making {} a voting member of etcd, if it has caught up", member.name)
            }
            Self::MoveLeader(member) => write!(f, "moving the leadership of etcd away from {}", member.name),
            Self::Remove(member, why) => write!(f, "removing {} from etcd: {why}", member.name),
            Self::DeleteClaim(pod) => write!(f, "deleting the old PVC of {pod}"),
            Self::DeletePod(pod) => write!(f, "replacing pod {pod}"),
            Self::Wait(message) | Self::Ask(message) | Self::QuorumLost(message) | Self::Unknown(message) => {
                f.write_str(message)
            }
        }
    }
}

impl Membership {
    /// The next step. The rules, in order:
    ///
    /// 1. There is neither a record nor data: record the members of a new etcd cluster (H-30).
    /// 2. There is data but no record: record the members that etcd lists or, without a quorum, those that one of
    ///    them knows. If none answers, change nothing. Neither is anything changed if members have vanished that
    ///    may have newer data than the others.
    /// 3. A new cluster starts: record it as running once a quorum has started.
    ///    The StatefulSet is kept as Go has made it: only record what etcd lists.
    /// 4. There is a learner: record it, give it a pod, and promote it. Remove it if it has not caught up after ten
    ///    minutes or is not needed any more.
    /// 5. The record differs from the member list: correct it.
    /// 6. There are pods and PVCs without a member: delete them.
    /// 7. A member has lost its data: replace it, if the others have a quorum.
    /// 8. More members are desired: add a learner, if all members are healthy.
    /// 9. Fewer members are desired: remove the one with the highest ordinal. If it leads, move the leadership first.
    pub fn next(&self) -> MemberStep {
        let Some(record) = &self.record else { return self.without_record() };
        let Some(live) = &self.live else {
            return self.without_member_list(record);
        };
        if record.phase == Phase::Bootstrapping {
            return MemberStep::Record(self.new_record(live, Some(record), None));
        }
        // This comes before the record is corrected, which would turn the PVCs of vanished members into leftovers and
        // delete them.
        if let Some(step) = self.vanished(record, live) {
            return step;
        }
        if self.is_kept {
            let listed = self.new_record(live, Some(record), None);
            return if listed == *record { MemberStep::Nothing } else { MemberStep::Record(listed) };
        }
        if let Some(learner) = live.members.iter().find(|member| member.learner) {
            return self.learner(record, live, learner);
        }
        let new_record = self.new_record(live, Some(record), None);
        if new_record != *record {
            return MemberStep::Record(new_record);
        }
        if let Some(step) = self.leftovers(record) {
            return step;
        }
        let voters: Vec<&Member> = live.members.iter().collect();
        let healthy = voters.iter().filter(|member| self.ready(&member.name)).count();
        let lost: Vec<&Member> =
            voters.iter().copied().filter(|member| self.lost(record, &member.name)).collect();
        if let Some(step) = self.replacement(&voters, &lost, healthy) {
            return step;
        }
        self.resize(record, &voters, healthy)
    }

    /// What a step needs a permit for.
    pub(crate) fn disruption(&self, step: &MemberStep) -> Option<Disruption> {
        match step {
            // Removing a member that has its data costs a copy of the database, so it needs the stricter permit.
            MemberStep::Remove(member, _) | MemberStep::MoveLeader(member)
                if self.has_durable_data(&member.name) =>
            {
                Some(Disruption::RemoveMember)
            }
            MemberStep::Remove(..) | MemberStep::DeleteClaim(_) | MemberStep::DeletePod(_) => {
                Some(Disruption::DiscardData)
            }
            _ => None,
        }
    }

    fn without_record(&self) -> MemberStep {
        // Only without any PVC is a new etcd cluster safe. Beside existing data, its members would start empty.
        if self.claims.is_empty() && !self.is_kept {
            return MemberStep::Record(MembersRecord::of_new_cluster(&self.set, self.desired));
        }
        match &self.live {
            Some(live) if !live.members.is_empty() => MemberStep::Record(self.new_record(live, None, None)),
            _ if let Some(record) = self.presumed_record() => MemberStep::Record(record),
            _ => MemberStep::Unknown(
                "there is no record of the members of etcd, and none of them answers; check why its pods are not Ready"
                    .to_owned(),
            ),
        }
    }

    /// Members are removed one at a time, and the id of the cluster stays. Otherwise somebody has started a member as a
    /// cluster of its own, and only a user knows which side has the data to keep.
    fn vanished(&self, record: &MembersRecord, live: &MemberList) -> Option<MemberStep> {
        let listed = |name: &str| live.members.iter().any(|member| member.name == name);
        let vanished: Vec<_> = record.members.iter().filter(|known| !listed(&known.name)).collect();
        if vanished.len() <= 1 && record.cluster == live.cluster {
            return None;
        }
        // A PVC that was replaced or is being deleted has no data to protect, so deleting the PVCs lets the step go on.
        let theirs = self.claims.iter().filter(|claim| {
            let known = vanished.iter().find(|known| known.name == claim.pod);
            known.is_some_and(|known| known.claim.is_empty() || known.claim == claim.uid)
        });
        let left: Vec<_> =
            theirs.filter(|claim| !claim.deleting).map(|claim| format!("etcd-data-{}", claim.pod)).collect();
        (!left.is_empty()).then(|| {
            MemberStep::Unknown(format!(
                "etcd no longer lists the members that use these PVCs, which may have newer data: {}; if \
                 you have restored etcd on purpose, back up the PVCs and then delete them",
                left.join(", ")
            ))
        })
    }

    /// What the record and the pods say while etcd has not been asked, or has not answered.
    fn without_member_list(&self, record: &MembersRecord) -> MemberStep {
        if record.phase == Phase::Bootstrapping {
            let message = "the initial members of etcd are starting".to_owned();
            return if self.needs_member_list() {
                MemberStep::Ask(message)
            } else {
                MemberStep::Wait(message)
            };
        }
        let healthy = record.members.iter().filter(|member| self.ready(&member.name)).count();
        if healthy < quorum(record.members.len()) {
            return quorum_lost(healthy, record.members.len());
        }
        if self.needs_member_list() {
            MemberStep::Ask("no member of etcd answers".to_owned())
        } else {
            MemberStep::Nothing
        }
    }

    fn learner(&self, record: &MembersRecord, live: &MemberList, learner: &Member) -> MemberStep {
        let name = &learner.name;
        let known = record.joining.as_ref().filter(|joining| joining.id == learner.id);
        let present = self
            .claims
            .iter()
            .find(|claim| claim.pod == *name && !claim.lost && !claim.deleting)
            .map(|claim| claim.uid.clone());
        // Recorded before the learner may vote: from then on another PVC means that its data is lost.
        let claim = match known.map(|known| &known.claim) {
            Some(claim) if !claim.is_empty() => claim.clone(),
            _ => present.clone().filter(|_| learner.started).unwrap_or_default(),
        };
        let joining = RecordedLearner {
            name: name.clone(),
            id: learner.id.clone(),
            since: known.map_or(self.now, |known| known.since),
            claim,
            former_pod: known.map_or_else(
                || self.pod(name).filter(|pod| !pod.deleting).map_or_default(|pod| pod.uid.clone()),
                |known| known.former_pod.clone(),
            ),
        };
        let new_record = self.new_record(live, Some(record), Some(joining.clone()));
        let voters: Vec<&Member> = live.members.iter().filter(|member| !member.learner).collect();
        let healthy = voters.iter().filter(|member| self.ready(&member.name)).count();
        if new_record != *record {
            return MemberStep::Record(new_record);
        }
        if healthy < quorum(voters.len()) {
            return quorum_lost(healthy, voters.len());
        }
        // etcd admits one learner at a time, so one that never catches up would block every other change.
        if joining.since.checked_add(CATCH_UP).is_ok_and(|until| until <= self.now) {
            return MemberStep::Remove(learner.clone(), Departure::TooSlow);
        }
        if self.may_shrink && ordinal(name).is_some_and(|ordinal| ordinal >= self.desired) {
            return MemberStep::Remove(learner.clone(), Departure::ScaleDown);
        }
        // The learner's PVC has changed, so it no longer has the log that the leader has sent to it.
        if !joining.claim.is_empty() && present.as_ref() != Some(&joining.claim) {
            return MemberStep::Remove(learner.clone(), Departure::DataLost);
        }
        let needed = new_record.pods();
        if self.replicas.is_some_and(|replicas| replicas < needed) {
            return MemberStep::Resize(needed);
        }
        match self.pod(name).filter(|pod| !pod.deleting) {
            // If it voted while its pod does not run, it could cost the quorum. And while its PVC is not recorded, the
            // loss of its data would go unnoticed later.
            Some(pod) if pod.running && learner.started && !joining.claim.is_empty() => {
                MemberStep::Promote(learner.clone())
            }
            // The kubelet may take a minute to bring the new file of the ConfigMap into a running pod. A new pod has it
            // at once.
            Some(pod) if pod.running && !learner.started && pod.uid == joining.former_pod => {
                MemberStep::DeletePod(name.clone())
            }
            Some(pod) if pod.running => MemberStep::Ask(format!("{name} is starting and catching up")),
            _ => MemberStep::Wait(format!("waiting for pod {name} to start")),
        }
    }

    /// Rule 6 of [`Self::next`]: first pods without a member, then their PVCs.
    fn leftovers(&self, record: &MembersRecord) -> Option<MemberStep> {
        let needed = record.pods();
        if self.replicas.is_some_and(|replicas| replicas != needed) {
            return Some(MemberStep::Resize(needed));
        }
        let beyond = |name: &str| ordinal(name).is_some_and(|ordinal| ordinal >= needed);
        if let Some(pod) = self.pods.iter().find(|pod| beyond(&pod.name)) {
            return Some(MemberStep::Wait(format!("waiting for pod {} to end", pod.name)));
        }
        let claim =
            self.claims.iter().find(|claim| beyond(&claim.pod) || record.retired.contains(&claim.uid))?;
        if !claim.deleting {
            return Some(MemberStep::DeleteClaim(claim.pod.clone()));
        }
        // Kubernetes keeps a PVC while a pod uses it. The pod of a removed member may be deleted, too.
        Some(match self.pod(&claim.pod) {
            Some(pod) if !pod.deleting => MemberStep::DeletePod(claim.pod.clone()),
            _ => MemberStep::Wait(format!("waiting for the old PVC of {} to be deleted", claim.pod)),
        })
    }

    /// Rule 7 of [`Self::next`]. Members that do not work are removed first, because nothing else can be done while
    /// they are missing; among them, those without data need no permit. Then pods without a member join again, one at a
    /// time, unless there are enough members. A member that works and that a user wants to be replaced comes last.
    fn replacement(&self, voters: &[&Member], lost: &[&Member], healthy: usize) -> Option<MemberStep> {
        let (working, down): (Vec<&Member>, Vec<&Member>) =
            lost.iter().copied().partition(|member| self.ready(&member.name));
        if let Some(member) = down.iter().min_by_key(|member| self.has_durable_data(&member.name)) {
            // A removal needs a quorum, and the only member has no other from which a successor could get the data.
            if voters.len() == 1 || healthy < quorum(voters.len()) {
                return Some(quorum_lost(healthy, voters.len()));
            }
            return Some(MemberStep::Remove((*member).clone(), Departure::DataLost));
        }
        let without_member = (0..self.replicas.unwrap_or_default())
            .map(|ordinal| format!("{}-{ordinal}", self.set))
            .find(|name| voters.iter().all(|member| member.name != *name))
            .filter(|_| i32::try_from(voters.len()).is_ok_and(|size| size <= self.desired));
        if let Some(name) = without_member {
            return Some(if healthy < voters.len() {
                MemberStep::Wait(format!("all members must be healthy before {name} joins again"))
            } else {
                MemberStep::AddLearner(name)
            });
        }
        // Too few members grow first, and a single one that is meant to stay alone has none to get its data from.
        let member = *working.first().filter(|_| voters.len() > 2)?;
        // The member to replace is healthy, so the others must be a quorum without it.
        if healthy - 1 < quorum(voters.len()) {
            return Some(MemberStep::Wait(format!(
                "{} of {} members are healthy, too few to replace {}",
                healthy,
                voters.len(),
                member.name
            )));
        }
        Some(if member.leader {
            MemberStep::MoveLeader(member.clone())
        } else if self.leaving.as_ref() == Some(&member.name) {
            MemberStep::Remove(member.clone(), Departure::NodeDrained)
        } else {
            MemberStep::Remove(member.clone(), Departure::AskedFor)
        })
    }

    /// Rules 8 and 9 of [`Self::next`].
    fn resize(&self, record: &MembersRecord, voters: &[&Member], healthy: usize) -> MemberStep {
        let size = i32::try_from(voters.len()).unwrap_or(i32::MAX);
        if size < self.desired {
            if healthy < voters.len() {
                return MemberStep::Wait(format!(
                    "{healthy} of {} members are healthy; all must be before one is added",
                    voters.len()
                ));
            }
            // Two members would lose their quorum in a restart.
            if let Some(old) = self.pods.iter().find(|pod| !pod.current && size != 2) {
                return MemberStep::Wait(format!(
                    "{} must be restarted with the current revision before a member is added",
                    old.name
                ));
            }
            return MemberStep::AddLearner(format!("{}-{size}", self.set));
        }
        if size > self.desired && self.may_shrink {
            // A StatefulSet removes the highest ordinal first. But a member that has never started goes before the
            // others, because nothing depends on it.
            let never_started = |name: &str| {
                record.members.iter().any(|known| known.name == name && !known.starts_with.is_empty())
            };
            let last =
                voters.iter().max_by_key(|member| (never_started(&member.name), ordinal(&member.name)));
            let Some(last) = last else { return MemberStep::Nothing };
            let left = voters.len() - 1;
            // The healthy members that remain must be a quorum of the smaller etcd. Removing an unhealthy member costs
            // no vote, and needs only the present quorum.
            let enough =
                if self.ready(&last.name) { healthy > quorum(left) } else { healthy >= quorum(voters.len()) };
            if !enough {
                return MemberStep::Wait(format!(
                    "{healthy} of {} members are healthy, too few to remove one",
                    voters.len()
                ));
            }
            return if last.leader {
                MemberStep::MoveLeader((*last).clone())
            } else {
                MemberStep::Remove((*last).clone(), Departure::ScaleDown)
            };
        }
        if healthy < quorum(voters.len()) {
            return quorum_lost(healthy, voters.len());
        }
        MemberStep::Nothing
    }
}

fn quorum_lost(healthy: usize, voters: usize) -> MemberStep {
    MemberStep::QuorumLost(format!(
        "{healthy} of {voters} members are healthy, {} are needed for a quorum; no member is added or \
         removed until then",
        quorum(voters)
    ))
}
