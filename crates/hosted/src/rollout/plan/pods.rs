//! How many pods there should be, and which restart next.

use jiff::SignedDuration;

use crate::certificates::of_go::{self, Expiry};
use crate::nodes::dead;
use crate::observed::facts::{Object, PodFact};
use crate::observed::go_template;
use crate::preflight::mode::Mode;
use crate::preflight::permits::{Blocker, Disruption, StatefulSetRole, Urgency};
use crate::resources::script;
use crate::rollout::restart::{Restart, Rollout};
use crate::rollout::{surge, window};
use crate::situation::Situation;
use crate::storage::growth::Stage;
use crate::storage::{database_in_pod, deleted, self_growth};

/// What is next for the pods of one StatefulSet.
pub struct NextRestart {
    pub restart: Restart,
    pub urgency: Urgency,
    /// What forbids even the repair of a pod.
    pub forbidden_by: Option<Blocker>,
}

impl NextRestart {
    pub const NONE: Self = Self { restart: Restart::Nothing, urgency: Urgency::Routine, forbidden_by: None };
}

impl Situation<'_> {
    pub(crate) fn restart_in(&self, role: StatefulSetRole) -> &NextRestart {
        if role == StatefulSetRole::Etcd { &self.etcd_restart } else { &self.restart }
    }

    pub(crate) fn derive_replicas(&mut self) {
        let observed = self.observed;
        if self.mode != Mode::Running {
            self.replicas = 0;
        } else if surge::grown(observed).is_some()
            && !surge::check_ends(observed, self.template.as_ref())
            && self.first_pod_restarts()
        {
            self.replicas = 2;
        } else if database_in_pod::forbids_second_pod(observed) {
            self.replicas = 1;
        }
    }

    /// The next restart in a StatefulSet. None is pending where not even a repair is permitted, so nothing waits for it.
    pub(crate) fn next_restart(&self, set: StatefulSetRole) -> NextRestart {
        let observed = self.observed;
        let mut pods = observed.placement.reachable(set.pods(observed));
        let (rollout, urgency) = if set == StatefulSetRole::Etcd {
            (self.etcd_rollout(&pods), self.etcd_urgency())
        } else {
            // Pods that the StatefulSet is about to remove need no restart, and those that it would not create again get none.
            let end = dead::blocked_from(observed).unwrap_or(i32::MAX).min(self.replicas);
            pods.retain(|pod| pod.deleting || pod.ordinal() < Some(end));
            (self.control_plane_rollout(&pods), self.urgency(set))
        };
        let next = rollout.as_ref().map_or(Restart::Nothing, Rollout::next);
        let forbidden_by = self.permit(Disruption::Restart(set, Urgency::Repair)).err();
        let (restart, urgency) = match next {
            Restart::Pod { repair: true, ref name, .. } if !deleted::ends_with(observed, name) => {
                (next, Urgency::SafeRepair)
            }
            _ if forbidden_by.is_some() => (Restart::Nothing, urgency),
            Restart::Pod { repair: true, .. } => (next, Urgency::Repair),
            next if rollout.as_ref().is_some_and(Rollout::is_urgent) => (next, Urgency::Urgent),
            next => (next, urgency),
        };
        NextRestart { restart, urgency, forbidden_by }
    }

    /// Why outdated control plane pods stay, although the new ones are Ready (H-106).
    pub(crate) fn halt(&self) -> Option<health::Halt> {
        let pods: Vec<_> = self.observed.pods.iter().filter(|pod| !pod.deleting).collect();
        let rollout = self.control_plane_rollout(&pods)?;
        let [old, new] = [false, true].map(|is_new| {
            let those = pods.iter().filter(|pod| rollout.is_current(pod) == is_new);
            those.map(|pod| pod.name.as_str()).collect::<Vec<_>>()
        });
        self.observed.health.as_ref()?.halt(&old, &new)
    }

    /// A full etcd needs a restart to use more space.
    pub(crate) fn etcd_urgency(&self) -> Urgency {
        if self.observed.space.usage.is_some_and(|it| it.is_full) {
            Urgency::Urgent
        } else {
            self.urgency(StatefulSetRole::Etcd)
        }
    }

    /// A database whose volumes grow by themselves gets the space before it is full (H-129).
    fn urgency(&self, set: StatefulSetRole) -> Urgency {
        let is_replaced = set == StatefulSetRole::Etcd
            && self.growths.first().is_some_and(|it| {
                it.stage() == Stage::ReplacingStatefulSet && it.set().name == self.desired.names.etcd()
            });
        let cannot_wait = self_growth::cannot_wait(self.observed, set, &self.remounts, is_replaced);
        if cannot_wait { Urgency::Urgent } else { Urgency::Routine }
    }

    /// Whether the first control plane pod is about to restart or not back yet.
    fn first_pod_restarts(&self) -> bool {
        let first: Vec<_> = self.observed.pods.iter().filter(|pod| pod.ordinal() == Some(0)).collect();
        !self.control_plane_applied()
            || self.control_plane_rollout(&first).is_some_and(|rollout| !rollout.is_at_rest())
    }

    /// The rollout of the control plane pods.
    pub(crate) fn control_plane_rollout<'b>(
        &'b self,
        pods: &'b [&'b Object<PodFact>],
    ) -> Option<Rollout<'b>> {
        let set = self.observed.control_plane.as_ref()?;
        let after = self.desired.spec.rollout.as_ref().and_then(|rollout| Some(rollout.after.as_ref()?.0));
        // Go's script does not tell where the data is while the data source cannot be read.
        let is_unknown = go_template::is_in(set) && self.observed.source.missing().is_some();
        // If the data is deleted with the pod, its script restarts the container instead (H-12).
        let keeps_data =
            !(self.desired.loses_data_with_its_pod() || script::restarts_itself(set) || is_unknown);
        Some(Rollout {
            set,
            pods,
            replicas: self.replicas,
            expires: keeps_data,
            expiry: of_go::expiry(self.observed, &self.desired),
            after: after.filter(|_| keeps_data),
            remount: &self.remounts,
            last: None,
            parallel: self.desired.runs_nats(),
            deadline: self.deadline(),
            closed_until: window::closed_until(self.desired.spec, self.observed.now).filter(|_| {
                !surge::has_begun(self.observed)
                    && self.urgency(StatefulSetRole::ControlPlane) == Urgency::Routine
            }),
            now: self.observed.now,
        })
    }

    /// The rollout of the etcd pods.
    pub(crate) fn etcd_rollout<'b>(&'b self, pods: &'b [&'b Object<PodFact>]) -> Option<Rollout<'b>> {
        let set = self.observed.etcd.as_ref()?;
        let live = self.membership.as_ref().and_then(|membership| membership.live.as_ref());
        let leader = live.and_then(|live| live.members.iter().find(|member| member.leader));
        Some(Rollout {
            set,
            pods,
            replicas: set.fact.replicas,
            expires: false,
            expiry: Expiry::default(),
            after: None,
            remount: &self.remounts,
            last: leader.map(|leader| leader.name.as_str()),
            parallel: true,
            deadline: self.deadline(),
            closed_until: window::closed_until(self.desired.spec, self.observed.now)
                .filter(|_| self.etcd_urgency() == Urgency::Routine),
            now: self.observed.now,
        })
    }

    fn deadline(&self) -> SignedDuration {
        SignedDuration::from_secs(i64::from(self.desired.spec.progress_deadline_seconds()))
    }
}
