//! A small model of etcd with its pods and volumes, in which random things happen while the steps of
//! [`crate::etcd::membership`] are done: no step leaves fewer healthy members than a quorum, no second cluster is
//! created, and once nothing happens any more, etcd gets its desired size (H-30, H-31).

use std::collections::BTreeSet;

use jiff::{SignedDuration, Timestamp};
use k0s::quorum;
use proptest::prelude::*;

use crate::etcd::facts::{Member, MemberList};
use crate::etcd::membership::{Claim, MemberStep, Membership, Pod};
use crate::observed::members_record::{MembersRecord, Phase};
use crate::observed::names;
use crate::tests::world::noon;

const SET: &str = "e";

/// What happens between two reconciles.
#[derive(Clone, Debug)]
enum Incident {
    /// Nothing.
    None,
    /// The pod with this ordinal stops running, as when its node dies.
    Down(i32),
    /// The pod stops running and its Node is deleted, so that its volume counts as lost although it still has the data.
    NodeLeaves(i32),
    /// The pod runs again, on its former node.
    Up(i32),
    /// The pod with this ordinal and its volume are deleted.
    LoseVolume(i32),
    /// This many members are desired from now on.
    Scale(i32),
    /// The record is deleted.
    DeleteRecord,
    /// The StatefulSet is deleted with its pods.
    DeleteSet,
    /// The manager is killed between the two writes of its next step.
    Kill,
}

#[derive(Clone, Debug, Default)]
struct Volume {
    uid: u32,
    /// The id of the member whose data it holds.
    data: Option<u64>,
    is_stranded: bool,
}

#[derive(Clone, Debug, Default)]
struct World {
    now: Timestamp,
    desired: i32,
    next: u64,
    record: Option<MembersRecord>,
    replicas: Option<i32>,
    /// The volumes, by ordinal.
    volumes: Vec<Option<Volume>>,
    /// The ordinals of pods that do not run.
    down: Vec<i32>,
    /// When each pod started last, by ordinal.
    pod_started: Vec<Timestamp>,
    /// The ids of members that have started and announced it.
    started: Vec<u64>,
    /// The members: id, ordinal, and whether it is a learner.
    members: Vec<(u64, i32, bool)>,
    /// How often an etcd cluster was created.
    clusters: u32,
    leader: u64,
}

impl World {
    /// `late`: the ordinals of pods for which there is no node yet.
    fn new(desired: i32, late: Vec<i32>) -> Self {
        let (volumes, pod_started) = (vec![None; 8], vec![noon(); 8]);
        Self { now: noon(), desired, down: late, volumes, pod_started, ..Self::default() }
    }

    fn start_pod(&mut self, ordinal: i32) {
        if let Some(volume) = &mut self.volumes[usize::try_from(ordinal).unwrap()] {
            volume.is_stranded = false;
        }
        if self.down.contains(&ordinal) {
            self.down.retain(|down| *down != ordinal);
            self.pod_started[usize::try_from(ordinal).unwrap()] = self.now;
        }
    }

    fn unused_id(&mut self) -> u64 {
        self.next += 1;
        self.next
    }

    fn name(ordinal: i32) -> String {
        format!("{SET}-{ordinal}")
    }

    fn exists(&self, ordinal: i32) -> bool {
        self.replicas.is_some_and(|replicas| ordinal < replicas)
    }

    /// The pod runs and has the data of a member.
    fn runs(&self, ordinal: i32) -> bool {
        let data = self.volumes[usize::try_from(ordinal).unwrap()].as_ref().and_then(|volume| volume.data);
        self.exists(ordinal)
            && !self.down.contains(&ordinal)
            && data.is_some_and(|id| self.members.iter().any(|m| m.0 == id))
    }

    fn voters(&self) -> usize {
        self.members.iter().filter(|member| !member.2).count()
    }

    fn healthy(&self) -> usize {
        self.members.iter().filter(|member| !member.2 && self.runs(member.1)).count()
    }

    /// What happens without the manager: volumes are created, and pods start as the record tells them.
    fn let_pods_run(&mut self) {
        let record = self.record.clone();
        for ordinal in 0..self.replicas.unwrap_or_default() {
            let at = usize::try_from(ordinal).unwrap();
            if self.volumes[at].is_none() {
                let uid = u32::try_from(self.unused_id()).unwrap();
                self.volumes[at] = Some(Volume { uid, ..Volume::default() });
                self.pod_started[at] = self.now;
            }
            if self.down.contains(&ordinal)
                || self.volumes[at].as_ref().is_some_and(|volume| volume.data.is_some())
            {
                continue;
            }
            let Some(record) = &record else { continue };
            let line = record.files("p").get(&Self::name(ordinal)).cloned();
            match line.as_deref().map(|line| line.starts_with("new")) {
                Some(true) => {
                    // All start together with the same list, from which each derives the same ids.
                    if self.members.is_empty() {
                        self.clusters += 1;
                        let size = i32::try_from(record.members.len()).unwrap();
                        self.members = (0..size)
                            .map(|ordinal| (u64::try_from(1000 + ordinal).unwrap(), ordinal, false))
                            .collect();
                        self.leader = 1000;
                    }
                    // etcd refuses to start a member as new that the others have already met.
                    let id = u64::try_from(1000 + ordinal).unwrap();
                    if !self.started.contains(&id) {
                        self.volumes[at].as_mut().unwrap().data = Some(id);
                    }
                }
                Some(false) => {
                    let since = record.joining.as_ref().map(|joining| joining.since);
                    let member = self.members.iter().find(|member| member.1 == ordinal && member.2).copied();
                    // The file of the ConfigMap reaches pods that were created after it.
                    if let Some((id, ..)) =
                        member.filter(|_| since.is_some_and(|since| since <= self.pod_started[at]))
                    {
                        self.volumes[at].as_mut().unwrap().data = Some(id);
                    }
                }
                None => {}
            }
        }
        if !self.members.iter().any(|member| member.0 == self.leader && self.runs(member.1))
            && let Some(next) = self.members.iter().find(|member| !member.2 && self.runs(member.1))
        {
            self.leader = next.0;
        }
        if self.healthy() >= quorum(self.voters()) {
            let run = self.members.iter().filter(|member| self.runs(member.1)).map(|member| member.0);
            self.started =
                run.chain(self.started.iter().copied()).collect::<BTreeSet<_>>().into_iter().collect();
        }
        self.now = self.now.checked_add(SignedDuration::from_secs(5)).unwrap();
    }

    fn membership(&self) -> Membership {
        let ordinals = || 0..self.replicas.unwrap_or_default();
        let voter = |ordinal: i32| self.members.iter().any(|member| member.1 == ordinal && !member.2);
        let mut membership = Membership {
            leaving: None,
            is_kept: false,
            set: SET.into(),
            desired: self.desired,
            may_shrink: true,
            record: self.record.clone(),
            replicas: self.replicas,
            live: None,
            views: [].into(),
            is_overdue: false,
            pods: ordinals()
                .map(|ordinal| Pod {
                    name: Self::name(ordinal),
                    uid: format!("{ordinal} {}", self.pod_started[usize::try_from(ordinal).unwrap()]),
                    running: !self.down.contains(&ordinal),
                    ready: self.runs(ordinal) && voter(ordinal) && self.healthy() >= quorum(self.voters()),
                    current: true,
                    created: Some(self.pod_started[usize::try_from(ordinal).unwrap()]),
                    deleting: false,
                })
                .collect(),
            claims: (0..8)
                .filter_map(|ordinal: i32| {
                    let volume = self.volumes[usize::try_from(ordinal).unwrap()].as_ref()?;
                    Some(Claim {
                        pod: Self::name(ordinal),
                        uid: volume.uid.to_string(),
                        lost: volume.is_stranded,
                        is_blank: false,
                        is_unbound: false,
                        deleting: false,
                    })
                })
                .collect(),
            replace: None,
            now: self.now,
        };
        if membership.needs_member_list() && self.voters() > 0 && self.healthy() >= quorum(self.voters()) {
            let members = self.members.iter().map(|(id, ordinal, learner)| Member {
                name: Self::name(*ordinal),
                id: format!("{id:x}"),
                learner: *learner,
                started: self.started.contains(id),
                leader: *id == self.leader,
            });
            membership.live = Some(MemberList { cluster: "c".into(), members: members.collect() });
        }
        membership
    }

    /// Does a step in the same way as the plan. `killed`: only its first write.
    fn act(&mut self, step: &MemberStep, killed: bool) {
        let id = |member: &Member| u64::from_str_radix(&member.id, 16).unwrap();
        let ordinal = |pod: &str| names::ordinal(pod).unwrap();
        match step {
            MemberStep::Record(record) => {
                self.record = Some(record.clone());
                if self.replicas.is_none() && !killed {
                    self.replicas = Some(record.pods());
                }
            }
            MemberStep::Resize(replicas) => self.replicas = Some(*replicas),
            MemberStep::AddLearner(pod) => {
                assert!(self.members.iter().all(|member| !member.2), "two learners");
                let id = 2000 + self.unused_id();
                self.members.push((id, ordinal(pod), true));
            }
            // The learner is asked first, and gets no vote if it does not answer.
            MemberStep::Promote(member) if self.runs(ordinal(&member.name)) => {
                let id = id(member);
                if let Some(found) = self.members.iter_mut().find(|found| found.0 == id) {
                    found.2 = false;
                }
            }
            MemberStep::MoveLeader(member) => {
                let next =
                    self.members.iter().find(|other| other.0 != id(member) && !other.2 && self.runs(other.1));
                self.leader = next.map_or(self.leader, |next| next.0);
            }
            MemberStep::Remove(member, _) => {
                let gone = id(member);
                assert!(!(self.leader == gone && self.runs(ordinal(&member.name))), "the leader was removed");
                self.members.retain(|member| member.0 != gone);
            }
            MemberStep::DeleteClaim(pod) => {
                let at = ordinal(pod);
                let data = self.volumes[usize::try_from(at).unwrap()].as_ref().and_then(|volume| volume.data);
                assert!(
                    !data.is_some_and(|id| self.members.iter().any(|member| member.0 == id)),
                    "data of a member was deleted"
                );
                // In the model the pod is deleted with it.
                self.volumes[usize::try_from(at).unwrap()] = None;
            }
            MemberStep::DeletePod(pod) => self.pod_started[usize::try_from(ordinal(pod)).unwrap()] = self.now,
            MemberStep::Nothing
            | MemberStep::Promote(_)
            | MemberStep::Wait(_)
            | MemberStep::Ask(_)
            | MemberStep::QuorumLost(_)
            | MemberStep::Unknown(_) => {}
        }
        // Each reconcile declares a StatefulSet that is missing.
        if self.replicas.is_none() && !killed {
            let claims =
                (0..8).rev().find(|ordinal: &i32| self.volumes[usize::try_from(*ordinal).unwrap()].is_some());
            self.replicas =
                self.record.as_ref().map(MembersRecord::pods).or(claims.map(|ordinal| ordinal + 1));
        }
    }

    fn happens(&mut self, incident: &Incident) {
        match incident {
            Incident::Down(ordinal) if self.exists(*ordinal) => self.down.push(*ordinal),
            Incident::NodeLeaves(ordinal) => {
                if let Some(volume) = &mut self.volumes[usize::try_from(*ordinal).unwrap()] {
                    volume.is_stranded = true;
                    self.down.push(*ordinal);
                }
            }
            Incident::Up(ordinal) => self.start_pod(*ordinal),
            // Only a backup helps if the quorum is lost for good.
            Incident::LoseVolume(ordinal)
                if self.record.as_ref().is_some_and(|record| record.phase == Phase::Running) =>
            {
                let others =
                    self.members.iter().filter(|m| !m.2 && m.1 != *ordinal && self.runs(m.1)).count();
                // If the PVC is not recorded yet, because the member was never Ready, a user must report the loss.
                let name = Self::name(*ordinal);
                let known =
                    self.record.iter().flat_map(|record| &record.members).find(|one| one.name == name);
                let observed = known.is_none_or(|known| !known.claim.is_empty());
                if others >= quorum(self.voters()) && observed {
                    self.volumes[usize::try_from(*ordinal).unwrap()] = None;
                }
            }
            Incident::Scale(desired) => self.desired = *desired,
            // If a volume is lost together with the record, a user must report that.
            Incident::DeleteRecord
                if self.record.as_ref().is_some_and(|record| record.phase == Phase::Running)
                    && self.healthy() == self.voters() =>
            {
                self.record = None;
            }
            Incident::DeleteSet => self.replicas = None,
            Incident::None
            | Incident::Kill
            | Incident::Down(_)
            | Incident::LoseVolume(_)
            | Incident::DeleteRecord => {}
        }
    }

    fn reconcile(&mut self, killed: bool) {
        let step = self.membership().next();
        let (before, quorate) =
            (self.healthy(), self.voters() > 0 && self.healthy() >= quorum(self.voters()));
        self.act(&step, killed);
        if quorate {
            assert!(
                self.healthy() >= quorum(self.voters()),
                "{step:?} left {} of {} members (before: {before} healthy)",
                self.healthy(),
                self.voters()
            );
        }
        assert!(self.clusters <= 1, "a second cluster was created");
    }
}

impl World {
    /// When nothing else happens any more, everything becomes as desired.
    fn settles(mut self) {
        // A deleted record forgets which volumes are retired. A learner on such a volume is given up only after ten minutes.
        let is_outdated = |id: u64| self.members.iter().all(|member| member.0 != id);
        let outdated = self.volumes.iter().flatten().filter(|it| it.data.is_some_and(is_outdated)).count();
        for _ in 0..250 + 130 * outdated {
            self.reconcile(false);
            self.let_pods_run();
        }
        let next = self.membership().next();
        assert_eq!(self.voters(), usize::try_from(self.desired).unwrap(), "{self:?}, next {next:?}");
        assert_eq!(self.healthy(), self.voters(), "{self:?}, next {next:?}");
        assert_eq!(self.replicas, Some(self.desired), "{self:?}, next {next:?}");
        assert_eq!(next, MemberStep::Nothing, "{self:?}");
    }
}

fn incident() -> impl Strategy<Value = Incident> {
    prop_oneof![
        6 => Just(Incident::None),
        1 => (0..4).prop_map(Incident::Down),
        1 => (0..4).prop_map(Incident::NodeLeaves),
        3 => (0..4).prop_map(Incident::Up),
        1 => (0..4).prop_map(Incident::LoseVolume),
        2 => prop_oneof![Just(1), Just(3), Just(5)].prop_map(Incident::Scale),
        1 => Just(Incident::DeleteRecord),
        1 => Just(Incident::DeleteSet),
        2 => Just(Incident::Kill),
    ]
}

/// A member that is replaced is a learner for a while. If etcd is scaled down and up again just then, the next learner
/// has the same name. It must not start with the data of the former one, which etcd would refuse.
#[test]
fn a_learner_does_not_start_with_the_data_of_one_that_was_removed() {
    let mut world = World::new(3, Vec::new());
    let quiet = || std::iter::repeat_n(Incident::None, 5);
    let scaled = [Incident::Scale(1), Incident::Scale(3)];
    for incident in quiet().chain([Incident::LoseVolume(1)]).chain(quiet()).chain(scaled) {
        world.happens(&incident);
        world.reconcile(false);
        world.let_pods_run();
    }
    world.settles();
}

#[test]
fn members_whose_retired_volumes_return_after_the_record_was_deleted_are_replaced_in_turn() {
    use Incident::{DeleteRecord, LoseVolume, NodeLeaves, None as Quiet, Up};
    let mut world = World::new(5, Vec::new());
    let history = [
        &[DeleteRecord, NodeLeaves(1), Quiet, Up(2), Quiet, Up(0), Quiet, Quiet, Quiet, LoseVolume(0)][..],
        &[
            Quiet,
            Quiet,
            Quiet,
            NodeLeaves(2),
            Quiet,
            Quiet,
            Up(0),
            Quiet,
            DeleteRecord,
            NodeLeaves(0),
            DeleteRecord,
        ],
    ];
    for incident in history.into_iter().flatten() {
        world.happens(incident);
        world.reconcile(false);
        world.let_pods_run();
    }
    (0..8).for_each(|ordinal| world.start_pod(ordinal));
    world.settles();
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 512, ..ProptestConfig::default() })]

    /// H-30, H-31: also if there is no node yet for some of the initial members.
    #[test]
    fn no_step_costs_the_quorum_and_etcd_gets_its_desired_size(
        desired in prop_oneof![Just(1), Just(3), Just(5)],
        late in proptest::collection::vec(0..5, 0..3),
        incidents in proptest::collection::vec(incident(), 0..60),
    ) {
        let mut world = World::new(desired, late);
        for incident in &incidents {
            world.happens(incident);
            world.reconcile(matches!(incident, Incident::Kill));
            world.let_pods_run();
        }
        for ordinal in 0..8 {
            world.start_pod(ordinal);
        }
        world.settles();
    }

    #[test]
    fn etcd_shrinks_although_there_will_never_be_a_node_for_one_member(
        late in 1..3,
        incidents in proptest::collection::vec(prop_oneof![Just(Incident::None), Just(Incident::Kill)], 0..40),
    ) {
        let mut world = World::new(3, vec![late]);
        for incident in &incidents {
            world.reconcile(matches!(incident, Incident::Kill));
            world.let_pods_run();
        }
        world.desired = 1;
        world.settles();
    }
}
