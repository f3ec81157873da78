//! Which pod is restarted next (H-12, H-23 to H-25).
//!
//! Both StatefulSets have the update strategy `OnDelete`, so Kubernetes restarts no pod by itself when they change.

use std::collections::BTreeMap;

use jiff::{SignedDuration, Timestamp};

use crate::certificates::of_go::Expiry;
use crate::observed::facts::{Object, PodFact, StatefulSetFact};
use crate::observed::go_template;
use crate::resources::template::MOVED;

/// How long a restarted pod must be Ready before the next one restarts, in case it fails at once.
const READY_FOR: SignedDuration = SignedDuration::from_secs(5);
/// How long a pod runs before it is restarted. k0s issues its certificates at its start, for one year (H-12).
const RESTART_DUE: SignedDuration = SignedDuration::from_hours(305 * 24);
/// How long before that an event announces the restart.
const ANNOUNCED_BEFORE: SignedDuration = SignedDuration::from_hours(14 * 24);
/// After this time the restart needs only a quorum of etcd, because the certificates expire within days (H-23).
pub const RESTART_AT_LATEST: SignedDuration = SignedDuration::from_hours(350 * 24);

/// Outside the window, a pod counts as broken only after this time, because many a fault ends sooner by itself.
const BROKEN_AFTER: SignedDuration = SignedDuration::from_mins(1);

const REMOUNT: &str = "its volume has grown, and must be mounted again before the space can be used";

/// A pod restarts so long before a certificate expires of which it has a copy; it is urgent after half of that.
const BEFORE_END_OF_COPY: SignedDuration = SignedDuration::from_hours(30 * 24);

/// What decides about restarts of the pods of one StatefulSet.
pub struct Rollout<'a> {
    pub set: &'a Object<StatefulSetFact>,
    pub pods: &'a [&'a Object<PodFact>],
    /// The desired number of pods.
    pub replicas: i32,
    /// Pods must be restarted before their certificates expire.
    pub expires: bool,
    /// What moves these restarts.
    pub expiry: Expiry,
    /// Pods that were created before this time are restarted once it has passed (`spec.rollout.after`).
    pub after: Option<Timestamp>,
    /// Such a time for single pods, by their name, whose file system grows only when it is mounted again (H-35).
    pub remount: &'a BTreeMap<String, Timestamp>,
    /// The pod that restarts last, because it is the leader of etcd.
    pub last: Option<&'a str>,
    /// Missing pods are created although others are not Ready (`podManagementPolicy: Parallel`).
    pub parallel: bool,
    /// The rollout stops if a pod is not Ready after that time.
    pub deadline: SignedDuration,
    /// When the window for restarts opens, if it is closed (H-70).
    pub closed_until: Option<Timestamp>,
    pub now: Timestamp,
}

/// The next restart.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Restart {
    /// All pods run the current revision.
    Nothing,
    /// Delete this pod, for this reason.
    Pod {
        name: String,
        uid: String,
        why: &'static str,
        /// The pod does not work, so it is restarted without regard to the other pods (H-24).
        repair: bool,
    },
    /// Wait: the reason, and when to look again if time alone changes it.
    Wait(String, Option<Timestamp>),
    /// A pod of the current revision does not become Ready (H-25).
    Stalled(String),
    /// A restart is due, but the window opens only then.
    OutsideWindow(Timestamp),
}

impl Rollout<'_> {
    /// Whether a pod runs the current revision. Revisions of a kept StatefulSet are left to Kubernetes.
    pub fn is_current(&self, pod: &Object<PodFact>) -> bool {
        pod.fact.revision == self.set.fact.update_revision || go_template::is_in(self.set)
    }

    /// The next restart. The rules, in order:
    ///
    /// 1. The StatefulSet controller has not observed the newest template: wait.
    /// 2. A pod is being deleted: wait for its successor.
    /// 3. A pod of an outdated revision is not Ready: restart it at once (H-24), unless it may recover by itself and
    ///    the current revision is not known to work. So is one that is not Ready and whose file system has to grow.
    /// 4. None of rules 7 to 10 applies to a pod: nothing.
    /// 5. A pod of the current revision is not Ready within the deadline: stop (H-25). The window is closed: wait,
    ///    unless the API has a new address or certificates expire within days (H-70).
    /// 6. A pod is missing or not Ready, or has been Ready for less than five seconds: wait (H-23).
    /// 7. Pods of an outdated revision: restart the one with the highest ordinal, and the leader of etcd last.
    /// 8. A pod has run for 305 days: restart it (H-12).
    /// 9. `spec.rollout.after` has passed, and a pod is older: restart the one with the highest ordinal (K-27).
    /// 10. The file systems of pods have to grow: restart these in the order of rule 7 (H-35).
    pub fn next(&self) -> Restart {
        if !self.set.fact.current {
            return Restart::Wait(
                "the StatefulSet controller has not observed the new template yet".to_owned(),
                None,
            );
        }
        if let Some(pod) = self.pods.iter().find(|pod| pod.deleting) {
            return Restart::Wait(format!("{} is being replaced", pod.name), None);
        }
        let mut outdated: Vec<_> = self.pods.iter().filter(|pod| !self.is_current(pod)).collect();
        outdated.sort_by_key(|pod| self.order(pod));
        let restart = |pod: &Object<PodFact>, why, repair| Restart::Pod {
            name: pod.name.clone(),
            uid: pod.uid.clone(),
            why,
            repair,
        };
        if let Some(broken) = outdated.iter().rev().find(|pod| self.is_broken(pod)) {
            return restart(broken, "it is not Ready and runs an outdated revision", true);
        }
        // A full volume may be why it does not work. An outdated one would get a revision that may not start.
        let full = |pod: &&&Object<PodFact>| {
            pod.fact.ready_since.is_none() && self.is_current(pod) && self.must_remount(pod)
        };
        if let Some(pod) = self.pods.iter().find(full) {
            return restart(pod, REMOUNT, true);
        }
        let Some((next, why, is_urgent)) = self.candidate() else { return Restart::Nothing };
        if let Some(stalled) = self.stalled() {
            return Restart::Stalled(stalled);
        }
        if let Some(opening) = self.closed_until.filter(|_| !is_urgent) {
            return Restart::OutsideWindow(opening);
        }
        let present = i32::try_from(self.pods.len()).unwrap_or(i32::MAX);
        if present < self.replicas {
            return Restart::Wait(format!("{present} of {} pods exist", self.replicas), None);
        }
        if let Some(pod) = self.pods.iter().find(|pod| pod.fact.ready_since.is_none()) {
            let deadline = self.deadline_of(pod).filter(|until| *until > self.now);
            return Restart::Wait(format!("{} is not Ready", pod.name), deadline);
        }
        let newest =
            self.pods.iter().filter(|pod| self.is_current(pod)).filter_map(|pod| pod.fact.ready_since).max();
        if let Some(until) =
            newest.and_then(|since| since.checked_add(READY_FOR).ok()).filter(|until| *until > self.now)
        {
            return Restart::Wait(
                "the last restarted pod has been Ready for less than 5 s".to_owned(),
                Some(until),
            );
        }
        restart(next, why, false)
    }

    /// Rules 7 to 10: the pod, why it restarts, and whether that cannot wait for the window.
    fn candidate(&self) -> Option<(&Object<PodFact>, &'static str, bool)> {
        let pods = || self.pods.iter().copied();
        let last = |is_due: &dyn Fn(&Object<PodFact>) -> bool| {
            pods().filter(|pod| is_due(pod)).max_by_key(|pod| self.order(pod))
        };
        let oldest = pods().filter(|pod| self.due(pod, RESTART_DUE)).min_by_key(|pod| pod.fact.running_since);
        let candidates = [
            (
                last(&|pod| !self.is_current(pod)),
                "a new revision is rolled out",
                self.set.annotation(MOVED).is_some(),
            ),
            (
                oldest,
                "its certificates expire within 60 days",
                oldest.is_some_and(|pod| self.due(pod, RESTART_AT_LATEST)),
            ),
            (last(&|pod| self.is_older(pod, self.after)), "it is older than spec.rollout.after", false),
            (last(&|pod| self.must_remount(pod)), REMOUNT, false),
        ];
        let due = candidates.into_iter().filter_map(|(pod, why, is_urgent)| Some((pod?, why, is_urgent)));
        due.min_by_key(|(.., is_urgent)| self.closed_until.is_some() && !is_urgent)
    }

    /// Whether pods lack the new address of the API, or their certificates expire within days.
    pub(crate) fn is_urgent(&self) -> bool {
        let has_moved = self.set.annotation(MOVED).is_some();
        self.pods.iter().any(|pod| self.due(pod, RESTART_AT_LATEST) || (has_moved && !self.is_current(pod)))
    }

    /// The pod with the highest value restarts first.
    fn order(&self, pod: &Object<PodFact>) -> (bool, Option<i32>) {
        (Some(&*pod.name) != self.last, pod.ordinal())
    }

    /// Whether there are pods, all have been Ready for a while, and none is going to restart now.
    pub fn is_at_rest(&self) -> bool {
        let settled = |pod: &&Object<PodFact>| {
            pod.fact.ready_since.is_some_and(|since| self.now.duration_since(since) >= READY_FOR)
        };
        !self.pods.is_empty()
            && self.pods.iter().all(settled)
            && matches!(self.next(), Restart::Nothing | Restart::OutsideWindow(_))
    }

    /// Whether a pod was created before that time, which has passed.
    fn is_older(&self, pod: &Object<PodFact>, time: Option<Timestamp>) -> bool {
        time.zip(pod.created).is_some_and(|(time, created)| created < time && time <= self.now)
    }

    fn must_remount(&self, pod: &Object<PodFact>) -> bool {
        self.is_older(pod, self.remount.get(&pod.name).copied())
    }

    /// Whether a pod is not Ready and will not become so. One that was Ready before may recover, for example when its
    /// node has restarted. If it were replaced meanwhile and the current revision did not start, etcd could lose its
    /// quorum. If none is Ready for long, the current revision may be the repair, unless its image cannot be pulled.
    fn is_broken(&self, pod: &Object<PodFact>) -> bool {
        // The successor of a pod that is being restored would start on a part of the files.
        if pod.fact.ready_since.is_some() || pod.fact.restoring {
            return false;
        }
        let Some(unready_since) = pod.fact.unready_since else { return true };
        if self.closed_until.is_some() && self.now.duration_since(unready_since) < BROKEN_AFTER {
            return false;
        }
        let present = i32::try_from(self.pods.len()).unwrap_or(i32::MAX);
        // In an ordered StatefulSet a pod is missing because this one is not Ready.
        let current_works = (!self.parallel || present >= self.replicas)
            && self.pods.iter().all(|pod| !self.is_current(pod) || pod.fact.ready_since.is_some());
        let late = unready_since.checked_add(self.deadline).is_ok_and(|until| until <= self.now);
        let cannot_start = self.pods.iter().any(|pod| self.is_current(pod) && pod.fact.lacks_image());
        let none_ready = self.pods.iter().all(|pod| pod.fact.ready_since.is_none());
        current_works || (late && !cannot_start && (none_ready || crashes(pod)))
    }

    /// Why the rollout has stopped: a pod of the current revision is not Ready within the deadline, or its image cannot
    /// be pulled, which waiting does not change.
    pub fn stalled(&self) -> Option<String> {
        let mut unready =
            self.pods.iter().filter(|pod| self.is_current(pod) && pod.fact.ready_since.is_none());
        let late = |pod: &&&Object<PodFact>| self.deadline_of(pod).is_some_and(|until| until <= self.now);
        if let Some(pod) = unready.clone().find(|pod| pod.fact.lacks_image()) {
            return Some(format!("{} cannot start: {}", pod.name, pod.fact.problem.as_ref()?.text));
        }
        let pod = unready.find(late)?;
        let why = pod.fact.cause().unwrap_or("it runs, but its readiness probe fails");
        Some(format!("{} is not Ready {} s after its start: {why}", pod.name, self.deadline.as_secs()))
    }

    fn deadline_of(&self, pod: &Object<PodFact>) -> Option<Timestamp> {
        pod.fact.unready_since.or(pod.created)?.checked_add(self.deadline).ok()
    }

    /// Whether a pod has run for that time, if its certificates matter.
    pub fn due(&self, pod: &Object<PodFact>, after: SignedDuration) -> bool {
        self.expires && self.expiry.due_at(pod, after).is_some_and(|at| at <= self.now)
    }

    /// The announcement of the next restart because of certificates, fourteen days before.
    pub fn announcement(&self) -> Option<String> {
        let soon = |pod: &&&Object<PodFact>| self.due(pod, RESTART_DUE - ANNOUNCED_BEFORE);
        let pod = self.pods.iter().filter(soon).min_by_key(|pod| pod.fact.running_since)?;
        let at = self.expiry.due_at(pod, RESTART_DUE)?;
        Some(format!("{} restarts on {}, before its certificates expire", pod.name, at.strftime("%F")))
    }

    /// The next time at which something changes that is not watched: a restart is due or must be announced, or a
    /// deadline ends.
    pub fn timer(&self) -> Option<Timestamp> {
        let steps = [RESTART_DUE - ANNOUNCED_BEFORE, RESTART_DUE, RESTART_AT_LATEST];
        let expiring = self.pods.iter().filter(|_| self.expires);
        let due =
            expiring.flat_map(|pod| steps.into_iter().filter_map(|after| self.expiry.due_at(pod, after)));
        let waiting = self.pods.iter().filter(|pod| pod.fact.ready_since.is_none());
        let late = waiting.flat_map(|pod| {
            let after = |time| pod.fact.unready_since?.checked_add(time).ok();
            [self.deadline_of(pod), self.closed_until.and(after(BROKEN_AFTER))]
        });
        let late = late.flatten();
        // The next restart waits until the last restarted pod has been Ready for a while.
        let settled = self.pods.iter().filter_map(|pod| pod.fact.ready_since?.checked_add(READY_FOR).ok());
        // What was due earlier and has not happened waits for something that is watched.
        let asked = self.after.iter().chain(&self.closed_until).chain(self.remount.values()).copied();
        due.chain(late).chain(settled).chain(asked).filter(|at| *at > self.now).min()
    }
}

/// Whether the container of a pod has failed several times.
fn crashes(pod: &Object<PodFact>) -> bool {
    pod.fact.problem.as_ref().is_some_and(|problem| problem.reason == "CrashLoopBackOff")
}

impl Expiry {
    /// When a pod reaches the stage for which one without exceptions has to run for this time.
    fn due_at(self, pod: &Object<PodFact>, after: SignedDuration) -> Option<Timestamp> {
        let started = pod.fact.running_since?;
        let copied =
            self.copied.filter(|(renewed, _)| pod.fact.config.is_none() && pod.created < Some(*renewed));
        let earlier = |after, before| {
            let own = started.checked_add(after).ok()?;
            // A successor from before the renewal would have to restart again.
            let of_copy = copied.and_then(|(renewed, end)| Some(end.checked_sub(before).ok()?.max(renewed)));
            Some(of_copy.map_or(own, |at| at.min(own)))
        };
        let latest = earlier(RESTART_AT_LATEST, BEFORE_END_OF_COPY / 2)?;
        if after == RESTART_AT_LATEST {
            return Some(latest);
        }
        let due = earlier(RESTART_DUE, BEFORE_END_OF_COPY).max(self.not_before)?.min(latest);
        due.checked_add(after - RESTART_DUE).ok()
    }
}
