//! The rules, in order.

use crate::controller::{Controller, Role};
use crate::facts::{Facts, JoinRecord, MachineFact};
use crate::quorum::Members;
use crate::step::{Cause, Step};
use crate::{leave, orphans, repair, restart, rollout, scale, update};

/// The next step:
///
/// 1. The control plane is being deleted: workers go first, then all controllers at once, then the finalizer.
/// 2. The creation of a Machine is complete or obsolete: remove its record.
/// 3. A deleted Machine need not leave, because no cluster was founded or a user says so: release it. The last
///    controller goes only if the user has confirmed that too (I-48).
/// 4. A controller can join, has joined, has failed, has recovered or was updated: record that.
/// 5. No cluster was founded: create the first Machine, once a former one is gone.
/// 6. The members are not known: do nothing, but restart the only controller if that is due.
/// 7. Controllers of deleted Machines leave, one at a time (`leave.rs`), and so do members of failed joins (`strays.rs`).
/// 8. What is left of controllers without a Machine is removed (`orphans.rs`).
/// 9. Unhealthy Machines are deleted, the most broken one first (`repair.rs`).
/// 10. Machines are created or deleted, one at a time (`scale.rs`), also to replace outdated ones (`rollout.rs`).
/// 11. The version is changed in place. While a Plan runs, rules 7 to 10 only repair (`update.rs`).
/// 12. Controllers are restarted for new certificates or a changed configuration, one at a time (`restart.rs`).
pub fn decide(facts: &Facts) -> Step {
    if facts.deleting {
        return deletion(facts);
    }
    let members = Members::of(facts);
    let early = creation(facts)
        .or_else(|| release(facts))
        .or_else(|| record(facts, members.as_ref()))
        .or_else(|| repair::record(facts, members.as_ref()))
        .or_else(|| update::record(facts));
    if let Some(step) = early {
        return step;
    }
    if !facts.initialized {
        return first_controller(facts);
    }
    let is_let_go = |it: &&MachineFact| it.deletion.is_some() && it.skip_leave;
    if let Some(last) = facts.machines.iter().filter(is_let_go).find(|it| is_last(facts, it)) {
        return Step::Wait(Cause::LastController(last.name.clone()));
    }
    match members {
        None if facts.machines.is_empty() => Step::Wait(Cause::AllLost),
        None => restart::in_outage(facts).unwrap_or(Step::Wait(Cause::Unreachable)),
        Some(members) => update::beside_plan(&members, of_members(&members)),
    }
}

fn of_members(members: &Members) -> Step {
    match leave::next(members) {
        // A drain may wait for a pod on a dead host, so the repair of that must not wait for the drain.
        Some(draining @ Step::Wait(Cause::Draining(_))) => {
            let is_dead = |step: &Step| matches!(step, Step::Remediate(name, _) if !members.named(name).is_some_and(Controller::is_alive));
            let repair = || repair::next(members.facts, Some(members))?.ok().filter(is_dead);
            return orphans::next(members).or_else(repair).unwrap_or(draining);
        }
        Some(step) => return step,
        None => {}
    }
    if let Some(step) = orphans::next(members) {
        return step;
    }
    let deferred = match repair::next(members.facts, Some(members)) {
        Some(Ok(step)) => return step,
        Some(Err(cause)) => Some(cause),
        None => None,
    };
    match (scale::next(members).unwrap_or_else(Step::Wait), deferred) {
        (Step::Wait(Cause::Unhealthy(_) | Cause::NeverJoined(_)), Some(cause)) => Step::Wait(cause),
        (Step::Settled, _) if members.facts.remediation.is_some() => Step::EndRemediation,
        // The clean-up of a lost host may never end, so it counts as settled, unless a rollout waits for it.
        (step @ (Step::Settled | Step::Wait(Cause::Deleting(_))), deferred)
            if members.facts.active().all(|it| !it.outdated) =>
        {
            let lacks_none = Some(members.active().count()) >= members.facts.replicas;
            if lacks_none && members.facts.remediation.is_some() {
                return Step::EndRemediation;
            }
            update::next(members).or(deferred.map(Step::Wait)).unwrap_or(step)
        }
        // Another version may be the way out, and certificates expire while a user is awaited.
        (
            step @ Step::Wait(Cause::NeedsSurvivingQuorum(_) | Cause::OnlyCopy(_) | Cause::IsEndpoint(_)),
            _,
        ) => update::next(members).unwrap_or(step),
        (step, _) => step,
    }
}

fn deletion(facts: &Facts) -> Step {
    let Some(first) = facts.machines.first() else { return Step::RemoveFinalizer };
    if facts.workers > 0 {
        Step::Wait(Cause::Workers)
    } else if facts.machines.iter().any(|machine| machine.hook || machine.deletion.is_none()) {
        Step::DeleteAll
    } else {
        Step::Wait(Cause::Deleting(first.name.clone()))
    }
}

fn creation(facts: &Facts) -> Option<Step> {
    let creating = facts.creating.as_ref()?;
    if facts.machines.iter().any(|machine| machine.name == creating.name) {
        return Some(Step::EndCreation);
    }
    creating.obsolete.then(|| Step::AbandonCreation(creating.name.clone()))
}

fn release(facts: &Facts) -> Option<Step> {
    // Several Machines exist only after a cluster was founded, even if all records of that are lost.
    let unfounded = !facts.initialized && facts.machines.len() == 1;
    let mut held = facts.machines.iter().filter(|one| one.hook && one.deletion.is_some() && !one.paused);
    let machine = held.find(|machine| unfounded || (machine.skip_leave && !is_last(facts, machine)))?;
    Some(leave::without_leave(facts, machine))
}

/// Whether the cluster would end with this Machine, and no user has confirmed that.
fn is_last(facts: &Facts, machine: &MachineFact) -> bool {
    let has_joined = |it: &MachineFact| it.hook && matches!(it.record, JoinRecord::Joined(_));
    let stays = |it: &MachineFact| has_joined(it) && !(it.deletion.is_some() && it.skip_leave);
    has_joined(machine) && !machine.discard && !facts.machines.iter().any(stays)
}

fn record(facts: &Facts, members: Option<&Members>) -> Option<Step> {
    if facts.retry_join || (!facts.dangling.is_empty() && members.is_some_and(Members::disprove_dangling)) {
        return Some(Step::ClearDangling);
    }
    let unrecorded = |machine: &MachineFact| {
        machine.hook && matches!(machine.record, JoinRecord::None | JoinRecord::Joining(_))
    };
    if let Some(members) = members
        && let Some(joined) = members.with_role(Role::Voter).find(|one| unrecorded(one.machine))
    {
        return Some(Step::RecordJoined(joined.name()));
    }
    let joining =
        facts.machines.iter().find(|one| one.hook && one.can_join && one.record == JoinRecord::None)?;
    Some(Step::RecordJoining(joining.name.clone()))
}

fn first_controller(facts: &Facts) -> Step {
    if let Some(lock) = &facts.init_lock
        && facts.machines.iter().all(|machine| machine.name != *lock && !machine.may_have_asked())
    {
        return Step::ReleaseInitLock;
    }
    match facts.machines.first() {
        // Its host may still run a cluster with the same CA behind the same load balancer.
        Some(former) if former.deletion.is_some() => Step::Wait(Cause::Deleting(former.name.clone())),
        // With several Machines there is a cluster, and only the records of that are lost.
        Some(first) if facts.machines.len() > 1 => Step::Wait(first.joining(facts.now)),
        Some(first) => match repair::next(facts, None) {
            Some(step) => step.unwrap_or_else(Step::Wait),
            None if rollout::replaces_first(facts, first) => Step::Replace(first.name.clone()),
            None => Step::Wait(first.joining(facts.now)),
        },
        None if facts.replicas.is_none() => Step::Wait(Cause::NoSpec),
        None => scale::create(facts),
    }
}
