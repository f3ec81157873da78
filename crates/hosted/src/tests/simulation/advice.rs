//! A user who reads the conditions, and does what they say.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use serde_json::json;

use super::story::{Budget, Event};
use super::user::{ETCD_MIRROR, RESTART_AT};
use super::world::World;

#[derive(Clone, Copy, Debug)]
pub enum Advice {
    Do(Event),
    MakeRoom,
    RescueVolumes,
    GiveUpVolumes,
    DeleteStrangers,
    CorrectSpec,
    OpenWindow,
    SkipSnapshot,
    Wait,
    /// No Snapshot fits the cluster that has lost its data.
    GiveUp,
}

/// A reason or a part of a message, and what it asks for.
const ADVICE: &[(&str, Advice)] = &[
    ("refuses writes, having used", Advice::MakeRoom),
    ("NodeDown", Advice::Do(Event::NodesUp)),
    ("NodesDown", Advice::Do(Event::NodesUp)),
    ("untolerated taint", Advice::Do(Event::NodesUp)),
    ("k0smotron persist", Advice::Do(Event::Persist)),
    ("VolumesDeleted", Advice::RescueVolumes),
    ("until this is corrected", Advice::CorrectSpec),
    ("does not move; correct the spec", Advice::CorrectSpec),
    ("VolumesOfFormerCluster", Advice::DeleteStrangers),
    ("kubectl delete pvc", Advice::GiveUpVolumes),
    ("during a hibernation; set spec.hibernate to false", Advice::Do(Event::Wake)),
    ("wake the cluster", Advice::Do(Event::Wake)),
    ("the bucket refuses", Advice::Wait),
    ("cannot be restored", Advice::Do(Event::CancelRestore)),
    ("--from", Advice::Do(Event::RestoreNewest)),
    ("UpgradeBlocked", Advice::CorrectSpec),
    ("RolloutStalled", Advice::CorrectSpec),
    ("PodRefused", Advice::CorrectSpec),
    ("ConfigRolledBack", Advice::CorrectSpec),
    ("ControllerManagerUnhealthy", Advice::CorrectSpec),
    ("SchedulerUnhealthy", Advice::CorrectSpec),
    ("Insufficient memory", Advice::CorrectSpec),
    ("OutsideWindow", Advice::OpenWindow),
    ("as soon as you set maxSize", Advice::Do(Event::AllowGrowth)),
    ("SnapshotFailed", Advice::SkipSnapshot),
    ("to go on without a Snapshot", Advice::Wait),
];

impl World {
    pub fn complaints(&self) -> impl Iterator<Item = &Condition> {
        let is_routine =
            |it: &Condition| it.reason == "NotHibernated" || it.type_ == "ControlPlaneFunctional";
        let is_fine =
            |it: &Condition| it.status == "True" && it.type_ != "Restoring" && !it.message.contains("first");
        self.api
            .status
            .conditions
            .iter()
            .filter(move |it| !it.message.is_empty() && !is_routine(it) && !is_fine(it))
    }

    pub fn reads(&self, text: &str) -> bool {
        self.complaints().any(|it| it.reason.contains(text) || it.message.contains(text))
    }

    pub fn advice(&self) -> Option<Advice> {
        let is_lost = !self.safety().has_data;
        let applies = |advice: &Advice| match advice {
            Advice::MakeRoom => self.serves(),
            Advice::Do(Event::RestoreNewest) => is_lost,
            _ => true,
        };
        let (_, advice) = ADVICE.iter().find(|(text, advice)| self.reads(text) && applies(advice))?;
        let is_newest = self.api.spec.snapshot_to_restore() == self.api.restore.newest.as_deref();
        Some(if matches!(advice, Advice::Do(Event::CancelRestore)) && is_lost && is_newest {
            Advice::GiveUp
        } else {
            *advice
        })
    }

    pub fn follow(&mut self, advice: Advice) {
        self.trace(|| format!("advice: {advice:?}"));
        match advice {
            Advice::Do(Event::CancelRestore) => {
                self.happens(Event::CancelRestore);
                self.happens(Event::TakeBack);
            }
            Advice::Do(event) => self.happens(event),
            Advice::MakeRoom => self.make_room(),
            Advice::RescueVolumes => self.rescue_volumes(),
            Advice::GiveUpVolumes => {
                for claim in self.api.status.restore.clone().unwrap().awaited_deletions {
                    self.delete(&claim.uid);
                }
            }
            Advice::DeleteStrangers => {
                for claim in self.api.claims.clone() {
                    if self.reads(&claim.name) {
                        self.delete(&claim.uid);
                    }
                }
            }
            Advice::CorrectSpec => self.correct_spec(),
            Advice::OpenWindow => self.edit(&json!({"rollout": {"window": null}})),
            Advice::SkipSnapshot => self.skip_snapshot(),
            Advice::Wait => {}
            Advice::GiveUp => {
                self.happens(Event::CancelRestore);
                self.happens(Event::Hibernate);
            }
        }
    }

    /// A larger volume needs a valid spec, and members that can restart.
    fn make_room(&mut self) {
        let can_grow = self.reads("raise spec.storage.etcd.persistence.size")
            && self.api.etcd_pods.iter().all(|pod| pod.fact.ready_since.is_some())
            && !["InvalidSpec", "VolumesDeleted", "PodRefused"].iter().any(|text| self.reads(text));
        let event = if can_grow && self.choose("remedy", &[true, false]) {
            Event::GrowVolumes
        } else {
            Event::DeleteObjects
        };
        self.happens(event);
        let has_room = self.eventually(|it| !it.etcd.has_alarm || !it.serves());
        self.require(has_room, &format!("etcd refuses writes after {event:?}"));
    }

    /// The procedure in docs/recover/README.md.
    fn rescue_volumes(&mut self) {
        if self.reads("take a Snapshot") && self.serves() {
            let before = self.bucket.files.len();
            self.happens(Event::Snapshot);
            let is_saved = self.eventually(|it| it.bucket.files.len() > before);
            self.require(is_saved, "the advised Snapshot fails");
        }
        let doomed = self.pods().find(|pod| self.claim_of(&pod.name).is_some_and(|claim| claim.deleting));
        self.delete_pod(&doomed.map_or_default(|pod| pod.name.clone()));
    }

    fn correct_spec(&mut self) {
        let before = self.api.generation;
        if self.reads("set the image back") {
            self.user.etcd_image = Some(ETCD_MIRROR);
        }
        self.happens(Event::TakeBack);
        // The correction has been made already, and waits for the window.
        if self.api.generation == before && self.reads("OutsideWindow") {
            self.follow(Advice::OpenWindow);
        }
        if self.api.generation == before && self.reads("set spec.version back") {
            self.upgrade("v1.36", "v1.35");
        }
        if self.api.generation == before && self.reads(RESTART_AT) {
            let of_etcd = self
                .complaints()
                .any(|it| it.message.contains(RESTART_AT) && it.message.contains("kmc-one-etcd"));
            let value = format!("{}{}", if of_etcd { "etcd/" } else { "" }, self.number());
            self.annotate(RESTART_AT, &value);
        } else if self.api.generation == before && self.api.spec.effective_replicas() > 1 {
            // A further replica cannot start while outdated pods have larger requests, so this raises the limits.
            self.budget = Budget::Unlimited;
        }
    }
}
