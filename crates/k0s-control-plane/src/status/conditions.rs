//! The conditions of the control plane.

use api::reasons::k0s_control_plane::{
    available, certificates_available as certificates, control_plane_components_healthy as components,
    deleting, etcd_cluster_healthy as etcd, initialized, k0s_config_synced as synced,
    machines_ready as ready, reconciled, scaling_down as down, scaling_up as up,
};
use api::records::JOINED_AT;
use cluster_api::Reason;
use membership::{Cause, Controller, Members, Role};
use reconcile::{Condition, ConditionStatus};

use super::{Report, problem, works};
use crate::desired::{ranges, refused};
use crate::endpoint::{self, late};
use crate::etcd::outage::why_unknown;
use crate::etcd::status::outage::lost_quorum;
use crate::health::Verdicts;
use crate::messages::{is_slow, of_cause};
use crate::observed::OwnMachine;
use crate::rollout::{node_local, up_to_date};
use crate::scaling::placement;
use crate::{adoption, encryption, restore, tunnel, upkeep};

/// A condition that has the `usual` status and reason unless there is a message.
pub fn unless(
    type_: &'static str,
    usual: (bool, Reason),
    otherwise: (bool, Reason),
    message: Option<String>,
) -> Condition {
    let (status, reason) = if message.is_some() { otherwise } else { usual };
    Condition::new(type_, status, reason, message.unwrap_or_default())
}

fn failed<'a>(members: &'a Members) -> Option<&'a Controller<'a>> {
    members.with_role(Role::Voter).find(|one| !works(one) && !one.is_leaving())
}

impl Report<'_> {
    pub fn conditions(&self) -> Vec<Condition> {
        let Self { observed, facts, .. } = self;
        let (step, verdicts) = (self.step(), Verdicts::of(observed));
        let mut all = vec![
            self.available(verdicts.failing_component.as_ref()),
            Condition::new(reconciled::TYPE, self.reason == reconciled::RECONCILED, self.reason, &step),
            unless(
                initialized::TYPE,
                (true, initialized::INITIALIZED),
                (false, initialized::NOT_INITIALIZED),
                (!observed.is_initialized()).then(String::new),
            ),
        ];
        if facts.deleting {
            all.push(Condition::new(deleting::TYPE, true, self.reason, step));
            return all;
        }
        let spec = &observed.object.spec;
        let desired = usize::try_from(spec.effective_replicas()).unwrap_or(1);
        let (staying, existing) =
            (observed.joined().filter(|it| !it.object.is_deleting()).count(), facts.machines.len());
        let unready = self.those(|it| !self.is_ready(it)).map(|names| format!("not ready: {names}"));
        all.push(self.certificates());
        all.extend(crate::certificates::condition(observed));
        all.extend(tunnel::condition(observed));
        all.extend(verdicts.endpoint);
        all.extend(
            (facts.storage.is_etcd() && (facts.initialized || !observed.is_adopting())).then(|| self.etcd()),
        );
        all.extend([
            self.components(verdicts.failing_component),
            unless(ready::TYPE, (true, ready::READY), (false, ready::NOT_READY), unready),
            self.machines_up_to_date(),
            self.synced(verdicts.config_without_effect),
            unless(
                up::TYPE,
                (false, up::NOT_SCALING_UP),
                (true, up::SCALING_UP),
                (staying < desired).then(|| format!("{staying} of {desired} controllers; {step}")),
            ),
            unless(
                down::TYPE,
                (false, down::NOT_SCALING_DOWN),
                (true, down::SCALING_DOWN),
                (existing > desired).then(|| format!("{existing} Machines instead of {desired}; {step}")),
            ),
            self.rolling_out(&step),
            self.in_place_update(),
            self.remediating(&step),
            Condition::new(deleting::TYPE, false, deleting::NOT_DELETING, ""),
        ]);
        all.extend(placement::condition(observed, facts));
        let restoring = observed.cluster.as_ref().map(|_| restore::decide(observed, facts));
        all.extend(restoring.and_then(|step| restore::status::condition(observed, &step)));
        all.extend(observed.restore.backup_ready.clone());
        all.extend(observed.cluster.as_ref().and_then(|_| encryption::next(observed, facts).condition()));
        all
    }

    /// The step, and the other Machines that are deleted or have not joined.
    fn step(&self) -> String {
        let changing =
            self.observed.machines.iter().filter(|it| it.object.is_deleting() || !it.has(JOINED_AT));
        let others = changing.filter(|it| !it.awaits_adoption()).filter_map(|machine| {
            let name = machine.name();
            match self.controller(machine).and_then(|one| self.held(one)) {
                Some(why) if why != self.message => {
                    Some(format!("Machine {name} is held back from deletion: {why}"))
                }
                _ if self.message.contains(name) => None,
                Some(_) => Some(format!("Machine {name} is held back from deletion until then")),
                None if machine.object.is_deleting() => Some(format!("Machine {name} is being deleted")),
                None => Some(format!("Machine {name} has not joined yet")),
            }
        });
        [self.message.clone()].into_iter().chain(others).collect::<Vec<_>>().join("; ")
    }

    /// The names of these Machines, if there are any.
    fn those(&self, which: impl Fn(&OwnMachine) -> bool) -> Option<String> {
        let names: Vec<_> =
            self.observed.machines.iter().filter(|it| which(it)).map(OwnMachine::name).collect();
        (!names.is_empty()).then(|| names.join(", "))
    }

    fn available(&self, failing: Option<&Condition>) -> Condition {
        let problem = match &self.members {
            _ if self.facts.deleting => Some("the control plane is being deleted".to_owned()),
            _ if !self.facts.initialized => Some(self.message.clone()),
            None => {
                return Condition::new(
                    available::TYPE,
                    false,
                    available::CONNECTION_DOWN,
                    why_unknown(self.observed),
                );
            }
            Some(members) => {
                let (working, needed) =
                    (members.controllers.iter().filter(|one| works(one)).count(), members.needed());
                let few =
                    (working < needed).then(|| format!("{working} of {} controllers work", members.voters()));
                few.or_else(|| self.observed.keys.problem.clone())
            }
        };
        // Cluster API copies only this condition to its Cluster.
        if let Some(failing) = failing.filter(|_| problem.is_none()) {
            return Condition::new(available::TYPE, true, available::AVAILABLE, &*failing.message);
        }
        unless(available::TYPE, (true, available::AVAILABLE), (false, available::NOT_AVAILABLE), problem)
    }

    fn certificates(&self) -> Condition {
        let keys = &self.observed.keys;
        let of_k0s = crate::certificates::warning(self.observed).map(|event| event.message);
        let expiring = keys.expiring.iter().cloned().chain(of_k0s).collect::<Vec<_>>().join("; ");
        let (reason, message) = if keys.available {
            (certificates::CERTIFICATES_AVAILABLE, &*expiring)
        } else {
            (
                certificates::NOT_CERTIFICATES_AVAILABLE,
                keys.problem.as_deref().unwrap_or("the CAs are not generated yet"),
            )
        };
        Condition::new(certificates::TYPE, keys.available, reason, message)
    }

    fn etcd(&self) -> Condition {
        let observed = self.observed;
        let with = |healthy: bool, reason, cause| {
            Condition::new(etcd::TYPE, healthy, reason, of_cause(observed, &cause).1)
        };
        if let Some(lost) = &observed.lost_quorum {
            return Condition::new(etcd::TYPE, false, etcd::QUORUM_LOST, lost_quorum(observed, lost));
        }
        let Some(members) = &self.members else {
            return Condition::new(
                etcd::TYPE,
                ConditionStatus::Unknown,
                etcd::CONNECTION_DOWN,
                why_unknown(observed),
            );
        };
        // A member that stops in order to leave has not failed, but one that was dead before still costs its vote.
        let died_first = |one: &&Controller| one.is_dead() && one.machine.unhealthy_since.is_some();
        if let Some(one) = failed(members).or_else(|| members.with_role(Role::Voter).find(died_first)) {
            let spare = members.controllers.iter().filter(|one| works(one)).count() > members.needed();
            let cause = if one.is_leaving() { Cause::Leaving(one.name()) } else { problem(one) };
            return with(false, if spare { etcd::NOT_HEALTHY } else { etcd::QUORUM_AT_RISK }, cause);
        }
        if let Some(member) = members.without_machine.first() {
            return with(false, etcd::MEMBER_WITHOUT_MACHINE, Cause::WithoutMachine(member.name.clone()));
        }
        if let Some(peer) = members.strays().next() {
            return with(false, etcd::DANGLING_MEMBER_SUSPECTED, Cause::Stray(peer.clone()));
        }
        if !self.facts.dangling.is_empty() {
            return with(false, etcd::DANGLING_MEMBER_SUSPECTED, Cause::Dangling);
        }
        let is_late = |one: &Controller| {
            one.machine.attempt.has_failed()
                || observed.machine(&one.machine.name).is_some_and(|it| is_slow(observed, it))
        };
        match members.with_role(Role::Joiner).find(|one| one.machine.can_join && !members.is_outside(one)) {
            Some(one) if is_late(one) => with(false, etcd::DANGLING_MEMBER_SUSPECTED, members.awaited(one)),
            Some(one) => with(true, etcd::LEARNER_PRESENT, members.awaited(one)),
            None => Condition::new(etcd::TYPE, true, etcd::HEALTHY, ""),
        }
    }

    fn components(&self, failing: Option<Condition>) -> Condition {
        let Some(members) = &self.members else {
            let why = why_unknown(self.observed);
            return Condition::new(
                components::TYPE,
                ConditionStatus::Unknown,
                components::CONNECTION_DOWN,
                why,
            );
        };
        let why = failed(members).map(|one| of_cause(self.observed, &problem(one)).1);
        failing.filter(|_| why.is_none()).unwrap_or_else(|| {
            unless(components::TYPE, (true, components::HEALTHY), (false, components::NOT_HEALTHY), why)
        })
    }

    fn synced(&self, without_effect: Option<Condition>) -> Condition {
        let observed = self.observed;
        let moved = |advice| Condition::new(synced::TYPE, false, synced::ENDPOINT_MOVED, advice);
        let late = late::advice(observed);
        if let Some(advice) = endpoint::advice(observed).or(late.clone().filter(|_| !observed.is_founded())) {
            return moved(advice);
        }
        let notice = ranges::kept(observed).map(k0s::Ranges::notice);
        let in_sync = unless(synced::TYPE, (true, synced::SYNCED), (true, synced::RANGES_KEPT), notice);
        if adoption::keeps_config(observed) {
            return in_sync;
        }
        let digest = upkeep::config_digest(observed).unwrap_or_default();
        let failure = observed.push.failure(&digest).map(|it| {
            refused::needs_static_config(observed)
                .unwrap_or_else(|| format!("spec.k0sConfigSpec.k0s: {}", it.message))
        });
        if let Some(why) = refused::refused_config(observed).or(failure) {
            return Condition::new(synced::TYPE, false, synced::FAILED, why);
        }
        if let Some(without_effect) = without_effect {
            return without_effect;
        }
        if up_to_date::is_dynamic(observed) && !observed.push.is_applied(&digest) {
            return Condition::new(synced::TYPE, false, synced::PENDING, "");
        }
        if let Some(advice) = late {
            return moved(advice);
        }
        let stays = |machine: &OwnMachine| {
            up_to_date::rollout_times(observed, machine).iter().all(|(at, _)| *at > observed.now)
        };
        if let Some(names) = self.those(|machine| node_local::is_pending(observed, machine)) {
            let message = format!(
                "the changed configuration has not reached {names} yet; see the condition Reconciled"
            );
            return Condition::new(synced::TYPE, false, synced::PENDING, message);
        }
        let drifted = self.those(|machine| node_local::has_drifted(observed, machine) && stays(machine)).map(|names| {
            format!(
                "{names} differ from spec.k0sConfigSpec.k0s in a part that k0s reads only from its file, such as api \
                 or storage; to replace them, set spec.rollout.after to the current time"
            )
        });
        drifted.map_or(in_sync, |why| Condition::new(synced::TYPE, false, synced::NODE_LOCAL_DRIFT, why))
    }
}
