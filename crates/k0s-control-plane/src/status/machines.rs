//! Our conditions on the Machines.

use ::health::{Component, State};
use api::reasons::machine::{
    api_server_healthy as health, owner_remediated as remediated, scheduler_healthy as scheduler,
    up_to_date as current,
};
use cluster_api::conditions::{self, HEALTH_CHECK_SUCCEEDED, OWNER_REMEDIATED};
use cluster_api::{Machine, MachineDeprecated};
use k8s_openapi::apimachinery::pkg::apis::meta::v1 as meta;
use kube::ResourceExt;
use membership::{Cause, Controller, MachineFact, Role};
use reconcile::{Condition, ConditionStatus, Effect, ObjectId, part_of};
use serde_json::json;

use super::{Report, problem, works};
use crate::action::Action;
use crate::messages::of_cause;
use crate::observed::OwnMachine;
use crate::rollout::up_to_date::Comparison;

/// k0s shows no more of a member than that it has joined and that its controller runs, so this repeats `APIServerHealthy`.
pub const ETCD_MEMBER_HEALTHY: &str = "EtcdMemberHealthy";

fn type_of(component: Component) -> &'static str {
    if component == Component::Scheduler { scheduler::TYPE } else { "ControllerManagerHealthy" }
}

impl Report<'_> {
    /// A Machine without our hook may be gone at any moment, and gets no more conditions.
    pub fn machine_conditions(&self) -> impl Iterator<Item = Effect<Action>> {
        let observed = !self.facts.deleting && self.observed.cluster.is_some();
        let all = self.observed.machines.iter().zip(&self.compared).zip(&self.facts.machines);
        all.filter(move |(_, fact)| observed && fact.hook && !fact.paused).filter_map(
            |((machine, found), fact)| {
                self.apply(machine, found).or_else(|| self.answer_health_check(machine, fact))
            },
        )
    }

    /// The MachineHealthCheck owns `OwnerRemediated` too, so no apply could remove it. The list is patched as a whole.
    fn answer_health_check(&self, machine: &OwnMachine, fact: &MachineFact) -> Option<Effect<Action>> {
        let mut all = machine.object.conditions().to_vec();
        let at = all.iter().position(|it| it.type_ == OWNER_REMEDIATED && it.status == "False")?;
        if fact.deletion.is_some() {
            (all[at].reason, all[at].message) =
                (remediated::MACHINE_DELETING.name.into(), "it is being replaced".into());
        } else if conditions::is_true(&all, HEALTH_CHECK_SUCCEEDED) {
            all.remove(at);
        } else if machine.lacks_only_a_node() {
            let why = "this controller has no kubelet, so it never gets a Node and fails its health check; set \
                 checks.nodeStartupTimeoutSeconds of the MachineHealthCheck to 0";
            (all[at].reason, all[at].message) = (remediated::CANNOT_BE_REMEDIATED.name.into(), why.into());
        } else if fact.mark.is_some() && !fact.skip_remediation {
            let deferral = self.deferral(fact);
            let reason = if deferral.for_good {
                remediated::CANNOT_BE_REMEDIATED
            } else {
                remediated::REMEDIATION_DEFERRED
            };
            let answer = Condition::new(remediated::TYPE, false, reason, deferral.why);
            (all[at].reason, all[at].message) = (answer.reason, answer.message);
        }
        if all == machine.object.conditions() {
            return None;
        }
        let mut status = json!({ "conditions": all });
        if let Some(deprecated) = in_v1beta1(&machine.object, conditions::find(&all, OWNER_REMEDIATED)) {
            status["deprecated"] = json!(deprecated);
        }
        Some(Effect::PatchStatus {
            what: ObjectId::of::<Machine>(self.observed.namespace(), machine.name()),
            version: machine.object.resource_version().unwrap_or_default(),
            patch: json!({ "status": status }),
        })
    }

    /// Why a deleted Machine stays a member.
    pub(crate) fn held(&self, one: &Controller) -> Option<String> {
        if !one.is_deleting() || one.role != Role::Voter || one.is_leaving() {
            return None;
        }
        let members = self.members.as_ref()?;
        let as_last = Cause::LastController(one.name());
        if membership::decide(self.facts) == membership::Step::Wait(as_last.clone()) {
            return Some(of_cause(self.observed, &as_last).1);
        }
        let leaver = members.controllers.iter().find(|other| other.is_leaving());
        let cause =
            leaver.map(|other| Cause::Leaving(other.name())).or_else(|| members.may_leave(one).err())?;
        let mut why = of_cause(self.observed, &cause).1;
        if one.is_dead() && matches!(cause, Cause::NeedsSurvivingQuorum(_)) {
            why += "; its etcd seems to run, so start its k0s again, or set spec.leave of its EtcdMember if \
                    `k0s etcd member-list` no longer shows it";
        }
        Some(why)
    }

    fn apply(&self, machine: &OwnMachine, found: &Comparison) -> Option<Effect<Action>> {
        let lines: Vec<_> = found.differences().iter().map(|it| format!("* {it}")).collect();
        let reason = if lines.is_empty() { current::UP_TO_DATE } else { current::NOT_UP_TO_DATE };
        let health = self.health(machine);
        let mut desired =
            vec![Condition::new(current::TYPE, lines.is_empty(), reason, lines.join("\n")), health.clone()];
        desired.extend(
            self.facts.storage.is_etcd().then_some(Condition { type_: ETCD_MEMBER_HEALTHY, ..health }),
        );
        desired.extend(Component::ALL.into_iter().filter_map(|component| self.component(machine, component)));

        let old = machine.object.conditions();
        // Cluster API sorts the list, so the driver cannot tell whether an apply would change it.
        let is_set = |new: &Condition| {
            conditions::find(old, new.type_).is_some_and(|old| {
                old.status == new.status.as_str() && old.reason == new.reason && old.message == new.message
            })
        };
        let is_obsolete = |component| {
            conditions::find(old, type_of(component)).is_some()
                && desired.iter().all(|it| it.type_ != type_of(component))
        };
        if desired.iter().all(is_set) && !Component::ALL.into_iter().any(is_obsolete) {
            return None;
        }
        let list =
            reconcile::stored_conditions(&desired, &json!({ "conditions": old }), None, self.facts.now);
        let what = ObjectId::of::<Machine>(self.observed.namespace(), machine.name());
        let part = part_of(&what, &machine.object.uid()?, json!({ "status": { "conditions": list } }));
        Some(Effect::ApplyStatus(Box::new(part)))
    }

    fn component(&self, machine: &OwnMachine, component: Component) -> Option<Condition> {
        let type_ = type_of(component);
        let works = match self.observed.health.as_ref()?.state(component, machine.name()) {
            State::Working => true,
            State::Failing(_) => false,
            // A restarted manager keeps the last verdict until it has its own.
            State::Starting => conditions::find(machine.object.conditions(), type_)?.status == "True",
            State::Unknown => return None,
        };
        Some(if works {
            Condition::new(type_, true, scheduler::HEALTHY, "")
        } else {
            Condition::new(
                type_,
                false,
                scheduler::NOT_HEALTHY,
                format!("{} does not run", component.binary()),
            )
        })
    }

    fn health(&self, machine: &OwnMachine) -> Condition {
        let bad = |reason, message: &str| Condition::new(health::TYPE, false, reason, message);
        let joining = || bad(health::JOINING, "the controller has not joined yet");
        let Some(one) = self.controller(machine) else {
            if !self.facts.initialized {
                return joining();
            }
            let why = "the workload cluster does not answer";
            return Condition::new(health::TYPE, ConditionStatus::Unknown, health::CONNECTION_DOWN, why);
        };
        let words = |cause| of_cause(self.observed, &cause).1;
        let held = self
            .held(one)
            .map(|why| format!("the Machine's deletion is blocked, and it remains an etcd member: {why}"));
        match one.role {
            Role::Joiner if one.machine.attempt.has_failed() => {
                bad(health::JOINING, &words(Cause::JoinFailed(one.name())))
            }
            Role::Joiner => joining(),
            Role::Former => bad(health::LEAVING, "the controller has left the control plane"),
            Role::Voter if one.is_leaving() => bad(health::LEAVING, &words(Cause::Leaving(one.name()))),
            Role::Voter if works(one) => {
                Condition::new(health::TYPE, true, health::HEALTHY, held.unwrap_or_default())
            }
            Role::Voter => bad(health::NOT_HEALTHY, &held.unwrap_or_else(|| words(problem(one)))),
        }
    }
}

/// The MachineHealthCheck also sets `OwnerRemediated` for clients of v1beta1, to whom a Machine is not Ready until it is
/// removed there.
fn in_v1beta1(machine: &Machine, answer: Option<&meta::Condition>) -> Option<MachineDeprecated> {
    let mut deprecated = machine.status.as_ref()?.deprecated.clone()?;
    let all = &mut deprecated.v1beta1.conditions;
    let at = all.iter().position(|it| it["type"] == OWNER_REMEDIATED)?;
    if let Some(answer) = answer {
        all[at]["message"] = json!(answer.message);
    } else {
        all.remove(at);
    }
    Some(deprecated)
}
