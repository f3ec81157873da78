//! An etcd that loses its quorum, and a user who has it restart from one member (H-124 to H-126).

use api::quorum::RECOVER_ETCD;
use jiff::Timestamp;
use kube::ResourceExt as _;
use reconcile::Effect;

use super::bugs::Bug;
use super::database::Etcd;
use super::story::{Budget, Event, Shape, Story};
use super::world::World;
use crate::action::Action;
use crate::etcd::facts::{Answer, Member};
use crate::etcd::questions::{is_looked_for, lacks_record};
use crate::observed::Observed;
use crate::observed::data_record::DataPhase;
use crate::observed::facts::PodFact;
use crate::tests::simulation;
use crate::tests::world::{kind, named};

/// What happens to the members that do not survive.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fate {
    Destroyed,
    /// Their pods fail for ten minutes. The next ones start with the former data.
    Stalled,
}

#[derive(Clone, Default)]
pub struct Survival {
    /// The user confirms each offer.
    pub is_desired: bool,
    /// The last confirmation, and when it was given.
    confirmed: Option<(String, Timestamp)>,
    /// The uids of the stalled pods, and when they work again.
    stalled: Vec<(String, Timestamp)>,
    /// The last write of the most advanced member that has answered the manager.
    promised: u32,
    /// The new etcd has not served yet.
    awaits_api: bool,
    /// How many new ones there have been.
    pub recoveries: u32,
}

impl World {
    pub fn lose_quorum(&mut self, survivor: i32, fate: Fate) {
        self.survival.is_desired = true;
        for pod in self.api.etcd_pods.clone().iter().filter(|pod| pod.ordinal() != Some(survivor)) {
            if fate == Fate::Destroyed {
                self.api.claims.retain(|claim| !claim.name.ends_with(&pod.name));
                self.remove_pod(&pod.uid);
            } else if !std::mem::replace(&mut self.processes.get_mut(&pod.uid).unwrap().crashes, true) {
                self.survival.stalled.push((pod.uid.clone(), self.after(600)));
                self.api.etcd_pods.iter_mut().find(|it| it.uid == pod.uid).unwrap().fact.running_since = None;
            }
        }
        self.run_database();
        self.changed();
    }

    pub fn ask_survivors(&mut self, observed: &mut Observed) {
        if lacks_record(observed) {
            let running = self.etcd.members.iter().filter(|it| self.pod_of(it).is_some());
            observed.quorum.views = running.map(|it| (it.name.clone(), self.etcd.members.clone())).collect();
        }
        if !is_looked_for(observed) {
            return;
        }
        let last_write =
            |it: &Member| self.pod_of(it).and(self.volume_of(it)).map(|volume| volume.data.last_write);
        let answer = |it: &Member| {
            let answer = Answer {
                revision: last_write(it)?.into(),
                has_leader: self.has_quorum(),
                ..Answer::default()
            };
            Some((it.name.clone(), answer))
        };
        observed.quorum.answers = Some(self.etcd.members.iter().filter_map(answer).collect());
        self.survival.promised = self.voters().filter_map(last_write).max().unwrap_or_default();
    }

    /// Carries out the effects on the recovery's own pods, and checks the others.
    pub fn carry_out_for_survivor(&mut self, effect: &Effect<Action>) -> bool {
        match effect {
            Effect::Create(pod) if kind(pod) == "Pod" => {
                let pod = named(&self.api, &pod.name_any(), PodFact::default());
                self.api.quorum.pods.push(pod);
                true
            }
            Effect::Delete { what, .. } if what.resource.kind == "PersistentVolumeClaim" => {
                let is_given_up = self.api.data_phase() == DataPhase::Replacing || self.api.deleting;
                self.require(
                    is_given_up || !self.survival.awaits_api,
                    "a volume is deleted before the API is back",
                );
                false
            }
            Effect::Delete { uid, .. } => {
                self.api.quorum.pods.extract_if(.., |it| it.uid == *uid).count() > 0
            }
            _ => false,
        }
    }

    /// The user's confirmation, and the pod on the survivor's volume. The manager does not watch that.
    pub fn run_survivor(&mut self) {
        self.survival.awaits_api &= !self.serves();
        for (uid, _) in self.survival.stalled.extract_if(.., |(_, until)| *until <= self.api.now) {
            self.processes.entry(uid).and_modify(|it| it.crashes = false);
        }
        let offer = self.api.status.etcd.as_ref().and_then(|etcd| etcd.recovery.clone()?.confirmation);
        // After a confirmation has been withdrawn, the user gives the manager time to report what it offers now.
        let is_fresh = |value: &String| {
            self.survival.confirmed.as_ref().is_none_or(|(last, at)| last != value || *at <= self.after(-60))
        };
        if let Some(value) = offer.filter(|value| self.survival.is_desired && is_fresh(value)) {
            self.survival.confirmed = Some((value.clone(), self.api.now));
            self.annotate(RECOVER_ETCD, &value);
        }
        let Some(recovery) = self.api.quorum_recovery() else { return };
        let mut pods = self.api.quorum.pods.iter_mut();
        let Some(pod) = pods.find(|pod| pod.fact.ready_since.is_none()) else { return };
        pod.fact.ready_since = Some(self.api.now);
        let rewrites = pod.name.ends_with("rewrite");
        self.require(self.processes.is_empty(), "a pod runs while the survivor's volume is worked on");
        if rewrites {
            let member = Member { started: true, ..self.new_member(&recovery.survivor, false) };
            self.etcd =
                Etcd { id: self.number(), members: vec![member.clone()], has_alarm: self.etcd.has_alarm };
            let volume = self.volumes.get_mut(&recovery.claim).unwrap();
            (volume.database, volume.member, self.acknowledged) =
                (self.etcd.id, member.id, volume.data.last_write);
            self.require(self.acknowledged >= self.survival.promised, "a member with newer data is given up");
            (self.survival.awaits_api, self.survival.recoveries) = (true, self.survival.recoveries + 1);
        }
    }

    /// Whether the Service of the members leads only to another pod.
    pub fn is_isolated(&self, pod: &str) -> bool {
        let service = self.applied.get(&("Service".to_owned(), "kmc-one-etcd".to_owned()));
        let only =
            service.and_then(|it| it["spec"]["selector"]["statefulset.kubernetes.io/pod-name"].as_str());
        only.is_some_and(|only| only != pod) && self.bug != Some(Bug::IsolatesNoMember)
    }
}

fn story(members: i32, events: &[(Event, i64)]) -> Story {
    Story {
        seed: 1,
        shape: Shape { replicas: 1, members },
        budget: Budget::Unlimited,
        events: events.to_vec(),
    }
}

fn is_recovered_once(story: &Story) {
    let world = simulation::run(story, None, false);
    let found = (&world.violation, world.survival.recoveries, world.serves(), world.unfinished());
    assert_eq!(found, (&None, 1, true, Vec::new()), "{story:?}");
    assert!(world.api.quorum_recovery().is_none() && world.api.quorum.pods.is_empty());
}

#[test]
fn h124_any_member_can_be_the_survivor() {
    for (members, survivor) in [(3, 0), (3, 1), (3, 2), (5, 3)] {
        for fate in [Fate::Destroyed, Fate::Stalled] {
            is_recovered_once(&story(members, &[(Event::LoseQuorum(survivor, fate), 0)]));
        }
    }
}

#[test]
fn h125_former_members_would_be_a_second_database_if_they_were_not_isolated() {
    let story = story(3, &[(Event::LoseQuorum(2, Fate::Stalled), 0)]);
    let violation = simulation::violation(&story, Some(Bug::IsolatesNoMember));
    assert_eq!(violation.as_deref(), Some("two databases serve one cluster"));
}

#[test]
fn h126_the_manager_may_be_killed_after_any_write() {
    for writes in (1..30).step_by(if testbed::is_long_run() { 1 } else { 3 }) {
        is_recovered_once(&story(
            3,
            &[(Event::KillManager(writes), 0), (Event::LoseQuorum(2, Fate::Stalled), 0)],
        ));
    }
}

#[test]
fn recoveries_overlap_with_other_operations() {
    let loses_quorum = |story: &Story| story.events.iter().any(|(it, _)| matches!(it, Event::LoseQuorum(..)));
    let stories = (0..).map(Story::of).filter(loses_quorum);
    let (mut recoveries, mut failures) = (0, Vec::new());
    for story in stories.take(simulation::setting("K0SMOTRON_STORIES").map_or(8, |it| it.try_into().unwrap()))
    {
        let world = simulation::run(&story, None, false);
        recoveries += world.survival.recoveries;
        failures.extend(world.violation.map(|_| simulation::explain(story, false)));
    }
    assert!(failures.is_empty() && recoveries > 3, "{recoveries} recoveries\n{}", failures.join("\n"));
}
