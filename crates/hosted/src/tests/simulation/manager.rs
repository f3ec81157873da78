//! The driver: it observes the world, runs the real `plan()`, and reconciles only after a change or when the plan asks for it.

use crate::desired::choice::{Choice, Need};
use crate::inquiry::{Inquiry, Read};
use crate::rollout::missing::Missing;
use api::hosted::DynamicConfigStatus;
use cluster_api::ValidationError;
use cluster_api::conditions::find;
use encryption::Progress;
use jiff::Timestamp;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use reconcile::{PublishWhen, Requeue};
use workload::Reach;

use super::kubernetes::{NODES, memory};
use super::world::World;
use crate::desired::{preview, validation};
use crate::etcd::questions::{self, Turns};
use crate::observed::facts::{Object, StatefulSetFact};
use crate::observed::placement::Host;
use crate::observed::space::Space;
use crate::observed::{MissingPods, Observed, RefusedSuccessor, WorkloadFacts, names};
use crate::plan::ClusterPlan;
use crate::reconcile::plan;
use crate::restore::request;
use crate::rollout::missing;
use crate::storage::replacement;

/// All that a killed manager forgets.
#[derive(Clone, Default)]
pub struct Manager {
    pub due: Option<Timestamp>,
    pub step: String,
    /// How many writes it has left before it is killed.
    pub life: Option<u32>,
    /// What its caches show of pods, PVCs and Snapshots, and until when.
    pub stale: Option<(Box<Observed>, Timestamp)>,
    pub pushed: Option<DynamicConfigStatus>,
    pub rewrite: Progress,
    pub space: Space,
    pub turns: Turns,
    pub history: Option<health::History>,
    pub next_check: Timestamp,
    missing_pods: Option<MissingPods>,
    refused_successors: Vec<RefusedSuccessor>,
    /// Why the spec with this generation is refused, and until when that counts.
    trial: Option<(Option<i64>, Option<ValidationError>, Timestamp)>,
}

impl World {
    pub fn run_manager(&mut self) {
        if self.manager.stale.take_if(|(_, until)| *until <= self.api.now).is_some() {
            self.changed();
        }
        for _ in 0..self.choose("reconciles per tick", &[1, 2, 4]) {
            if self.manager.due.take_if(|due| *due <= self.api.now).is_some() {
                self.reconcile();
            }
        }
    }

    /// Returns whether it has written anything but the status.
    pub fn reconcile(&mut self) -> bool {
        let (observed, next) = self.plan(false);
        if next.disruptive
            && (self.manager.stale.is_some() || self.is_overdrawn())
            && !self.plan(true).1.all_effects().eq(next.all_effects())
        {
            self.manager.due = Some(self.after(1));
            return false;
        }
        self.manager.step = format!("{}: {}", next.step, next.message);
        self.manager.due = match next.requeue {
            Requeue::OnChange => None,
            Requeue::In(delay) => Some(self.api.now + delay),
        };
        let (mut has_written, mut safety) = (false, self.safety());
        for effect in next.all_effects() {
            let is_for_good = next.step.starts_with("Restart") && self.strands_a_pod(effect);
            let is_last = next.step == "RestartControlPlane" && self.ends_last_controller_manager(effect);
            self.check_snapshot_before(effect, &observed);
            if !self.carry_out(effect, &observed) {
                continue;
            }
            has_written = true;
            safety = self.check_write(safety);
            self.require(!is_for_good, "the manager restarts a pod whose successor is refused");
            self.require(!is_last, "a rollout ends the last controller manager");
            self.manager.life = self.manager.life.map(|writes| writes - 1);
            if self.manager.life == Some(0) {
                self.manager = Manager::default();
                break;
            }
        }
        if has_written {
            let warnings = next.events.iter().filter(|it| it.warning && it.publish == PublishWhen::Changed);
            self.warnings.extend(warnings.map(|it| format!("{}: {}", it.reason, it.message)));
            self.trace(|| format!("  {:.150}", self.manager.step));
            self.changed();
        } else {
            self.write_status(next);
        }
        has_written
    }

    pub fn plan(&mut self, is_live: bool) -> (Observed, ClusterPlan) {
        let mut observed = self.observe(is_live);
        self.bug.inspect(|bug| bug.distort(&mut observed));
        let mut next = plan(&observed);
        self.bug.inspect(|bug| bug.spoil(&mut next));
        (observed, next)
    }

    fn write_status(&mut self, next: ClusterPlan) {
        let warnings = next.events.iter().filter(|it| it.warning && it.publish != PublishWhen::Changed);
        self.warnings.extend(warnings.map(|it| format!("{}: {}", it.reason, it.message)));
        let former = std::mem::replace(&mut self.api.status, next.status.unwrap()).conditions;
        let since = |it: &reconcile::Condition| {
            let same = find(&former, it.type_).filter(|old| old.status == it.status.as_str());
            same.map_or(self.api.now, |old| old.last_transition_time.0)
        };
        self.api.status.conditions.extend(next.conditions.into_iter().map(|it| Condition {
            last_transition_time: since(&it).into(),
            type_: it.type_.to_owned(),
            status: it.status.as_str().to_owned(),
            reason: it.reason,
            message: it.message,
            observed_generation: None,
        }));
    }

    /// Answers the reads that the manager's own inquiry names.
    fn observe(&mut self, is_live: bool) -> Observed {
        let mut observed = self.api.clone();
        if let Some((stale, _)) = self.manager.stale.clone().filter(|_| !is_live) {
            (observed.pods, observed.etcd_pods, observed.claims) =
                (stale.pods, stale.etcd_pods, stale.claims);
            observed.restore.snapshots = stale.restore.snapshots;
        }
        observed.restore.before.snapshots = observed.restore.snapshots.values().cloned().collect();
        if observed.deleting {
            return observed;
        }
        (observed.pushed, observed.rewrite) = (self.manager.pushed.clone(), self.manager.rewrite.clone());
        observed.control_plane = observed.control_plane.or_else(|| self.recorded_set("kmc-one"));
        observed.etcd = observed.etcd.or_else(|| self.recorded_set("kmc-one-etcd"));
        let mut inquiry = Inquiry::new(is_live, false);
        while let Some(read) = inquiry.next(&mut observed) {
            self.read(read, &mut observed, &mut inquiry.choice);
        }
        observed
    }

    fn read(&mut self, read: Read, observed: &mut Observed, choice: &mut Choice) {
        match read {
            Read::Spec(Need::RecordedSpec) => choice.recorded = self.accepted_spec.clone().into(),
            Read::Spec(Need::Trial) => choice.trial = Some(self.try_spec(observed)).into(),
            Read::Secrets => self.read_snapshots(observed),
            Read::WhatRuns => self.read_what_runs(observed),
            Read::Address => {
                self.manager.refused_successors.retain(|it| it.still_counts(observed));
                observed.refused_successors.clone_from(&self.manager.refused_successors);
            }
            Read::Successor { set, pod } => {
                let pod = Missing { set: observed.sets().find(|it| it.name == set).unwrap(), name: pod };
                let refusal = pod.object(observed).and_then(|it| self.refusal(memory(&it.data["spec"])));
                let refused = refusal.and_then(|why| pod.lasting_refusal(observed, &why));
                self.manager.refused_successors.extend(refused.clone());
                observed.refused_successors.extend(refused);
            }
            // The world has no routes, and refuses no pod that only tries an image. All else is in the observation already.
            Read::Routes
            | Read::DataSource
            | Read::PlaceOfData
            | Read::Namespace
            | Read::Surroundings
            | Read::ImageCheck(_)
            | Read::Handshake { .. } => {}
        }
    }

    fn read_snapshots(&self, observed: &mut Observed) {
        if let Some(file) = request::target(observed).and_then(|name| self.bucket.files.get(name)) {
            observed.restore.keys = Some(Ok(file.cas.clone()));
            observed.restore.keyring = file.keyring.as_ref().map(|it| it.fact().clone());
        }
        observed.restore.pending =
            observed.restore.snapshots.iter().find(|(_, it)| it.is_pending()).map(|it| it.0.clone());
    }

    fn read_what_runs(&mut self, observed: &mut Observed) {
        observed.missing_pods =
            missing::track(observed, self.manager.missing_pods.take()).map(|(mut state, to_try)| {
                for pod in to_try {
                    let refusal = self.refusal(memory(&pod.object(observed).unwrap().data["spec"]));
                    pod.note(observed, refusal.as_deref(), &mut state);
                }
                state
            });
        self.manager.missing_pods.clone_from(&observed.missing_pods);
        let host = |node: i32| {
            let down_since = self.dead_nodes.get(&node).copied();
            let ready_since = self.returned_nodes.get(&node).copied().filter(|_| down_since.is_none());
            (
                node.to_string(),
                Host { down_since, ready_since, is_cordoned: self.drains.node == Some(node), zone: None },
            )
        };
        observed.placement.hosts = (0..NODES).map(host).collect();
        (observed.placement.nodes, observed.placement.down) =
            (observed.placement.hosts.len(), self.dead_nodes.len());
        self.read_local_data(observed);
        self.ask_clusters(observed);
        self.follow_health(observed);
    }

    fn recorded_set(&self, name: &str) -> Option<Object<StatefulSetFact>> {
        let record = self.applied.get(&("Secret".to_owned(), names::replaced(name)))?;
        replacement::read(&self.api, name, serde_json::from_value(record.clone()).unwrap())
    }

    /// The dry run of a spec, unless the last answer still counts.
    fn try_spec(&mut self, observed: &Observed) -> (Option<ValidationError>, Timestamp) {
        let known = self
            .manager
            .trial
            .take()
            .filter(|(of, _, until)| *of == observed.generation && *until > observed.now);
        let trial = known.unwrap_or_else(|| {
            let desired = validation::desired(observed).unwrap();
            let objects = preview::objects(observed, &desired).unwrap().into_iter().map(|it| it.object);
            let refusal =
                objects.filter(|it| preview::replaces_pods(observed, &desired, it)).find_map(|set| {
                    let refusal = self.refusal(memory(&set.data["spec"]["template"]["spec"]));
                    refusal.filter(|why| preview::is_lasting(observed, &desired, &set, why))
                });
            (observed.generation, refusal.map(|why| ValidationError::new("spec", "", why)), self.after(300))
        });
        let (_, refusal, until) = self.manager.trial.insert(trial);
        (refusal.clone(), *until)
    }

    fn ask_clusters(&mut self, observed: &mut Observed) {
        fn reach<T>(answer: Option<T>) -> Reach<T> {
            answer.map_or(Reach::No("no answer".into()), Reach::Yes)
        }
        observed.members = questions::for_member_list(observed).map(|_| reach(self.member_list()));
        self.ask_survivors(observed);
        if questions::recall(observed, self.manager.space)
            && let pods @ [_, ..] = &questions::to_measure(observed)[..]
        {
            let answers = pods.iter().filter_map(|pod| self.status_of(&pod.name)).collect();
            questions::measured(observed, answers, &mut self.manager.turns);
        }
        self.manager.space = observed.space;
        observed.workload = (observed.ready() > 0).then(|| reach(self.serves().then(WorkloadFacts::default)));
    }
}
