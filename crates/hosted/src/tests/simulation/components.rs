//! The scheduler and the controller manager in each pod, and the health checks that ask about them.

use health::{Answer, Component};
use reconcile::Effect;

use super::world::{TICK, World};
use crate::action::Action;
use crate::observed::Observed;
use crate::observed::facts::{Object, PodFact};
use crate::resources::template::MOVED;

pub const UNKNOWN_FLAG: &str = "leader-elekt";
/// The seconds from one exit of a leader to the next, which waits for the Lease.
const TERM: i64 = 20;

impl World {
    fn has_bad_setting(&self, section: &str) -> bool {
        self.settings[section]["extraArgs"].get(UNKNOWN_FLAG).is_some()
    }

    fn has_bad_settings(&self) -> bool {
        self.has_bad_setting("scheduler") || self.has_bad_setting("controllerManager")
    }

    fn serving(&self) -> impl Iterator<Item = &Object<PodFact>> {
        self.api
            .pods
            .iter()
            .filter(|pod| self.serves() && self.runs(pod) && !pod.deleting && pod.fact.ready_since.is_some())
    }

    fn lacks_controller_manager(&self, pod: &Object<PodFact>) -> bool {
        self.processes[&pod.uid].lacks_controller_manager
    }

    /// Whether a component fails, or would with the spec.
    pub fn has_broken_component(&self) -> bool {
        self.has_bad_settings() || self.user.spec.to_string().contains(UNKNOWN_FLAG)
    }

    fn answer(&self, turn: usize, pod: &Object<PodFact>) -> Answer {
        let (now, pods) = (self.api.now.as_second(), self.serving().count());
        let exits = self.has_bad_setting("controllerManager")
            && now % TERM < TICK
            && usize::try_from(now / TERM).unwrap() % pods == turn;
        let controller_manager = !exits && !self.lacks_controller_manager(pod);
        [
            (Component::Scheduler, !self.has_bad_setting("scheduler")),
            (Component::ControllerManager, controller_manager),
        ]
        .into()
    }

    /// What `observe` does.
    pub fn follow_health(&mut self, observed: &mut Observed) {
        let ready = observed.pods.iter().filter(|pod| !pod.deleting);
        let replicas: Vec<_> = ready
            .filter_map(|pod| Some((pod.name.clone(), format!("{} {}", pod.uid, pod.fact.ready_since?))))
            .collect();
        if replicas.is_empty() {
            self.manager.history = None;
            return;
        }
        let config = observed.known_config().map_or_default(|known| known.digest);
        let history = self.manager.history.get_or_insert_default();
        if history.follow(observed.now, &config, &replicas, &Component::ALL) {
            self.manager.next_check = observed.now;
        }
        observed.health = Some(history.findings(observed.now));
    }

    /// What the task in the background does.
    pub fn run_health_checks(&mut self) {
        let now = self.api.now;
        if self.manager.next_check > now {
            return;
        }
        let answers = self
            .serving()
            .enumerate()
            .map(|(turn, pod)| (pod.name.clone(), self.answer(turn, pod)))
            .collect();
        let Some(history) = &mut self.manager.history else { return };
        let before = history.findings(now);
        history.record(now, &answers);
        self.manager.next_check = now + history.pause(now);
        if history.findings(now) != before {
            self.changed();
        }
    }

    /// Whether an effect deletes the only pod whose controller manager works, after one has shown that its successor's will not.
    pub fn ends_last_controller_manager(&self, effect: &Effect<Action>) -> bool {
        let (Effect::Delete { uid, .. }, Some(set)) = (effect, &self.api.control_plane) else { return false };
        let (broken, working): (Vec<_>, Vec<_>) =
            self.serving().partition(|pod| self.lacks_controller_manager(pod));
        let has_answered = |pod: &&Object<PodFact>| {
            let history = self.manager.history.as_ref();
            history.is_none_or(|it| {
                it.findings(self.api.now).state(Component::ControllerManager, &pod.name)
                    != health::State::Unknown
            })
        };
        matches!(&working[..], [last] if last.uid == *uid && has_answered(last))
            && broken.iter().any(|pod| pod.fact.revision == set.fact.update_revision && has_answered(pod))
            && set.annotation(MOVED).is_none()
            && !self.user.spec["k0sConfig"].to_string().contains(UNKNOWN_FLAG)
            && !self.has_bad_settings()
    }

    /// Invariants 4 and 6.
    pub fn check_components(&mut self) {
        let is_broken =
            self.has_bad_settings() || self.serving().any(|pod| self.lacks_controller_manager(pod));
        let is_green =
            cluster_api::conditions::is_true(&self.api.status.conditions, "ControlPlaneComponentsHealthy");
        // A move loses the status, which has the last good settings.
        let has_moved = self.api.metadata.uid.starts_with("moved-");
        // A restored database may have any settings, and none are applied to it while the spec is invalid.
        let awaits_spec = self.user.restores > 0 && self.reads("InvalidSpec");
        let can_return = self.serves() && !self.etcd.has_alarm && !has_moved && !awaits_spec;
        self.require(
            !(can_return && self.has_bad_settings()),
            "settings that break a component are not taken back",
        );
        self.require(
            !(is_green && is_broken && self.serves()),
            "ControlPlaneComponentsHealthy is wrongly True",
        );
    }
}
