//! The rules, in order.

use crate::controller::Role;
use crate::facts::{Facts, MachineFact, Record};
use crate::quorum::Members;
use crate::step::{Cause, Step};
use crate::{leave, scale};

/// The next step:
///
/// 1. The control plane is being deleted: workers go first, then all controllers at once, then the finalizer.
/// 2. The creation of a Machine is complete or obsolete: remove its record.
/// 3. A deleted Machine need not leave, because no cluster was founded or a user says so: release it.
/// 4. A controller can join or has joined: record that.
/// 5. No cluster was founded: create the first Machine, once a former one is gone.
/// 6. The members are not known: do nothing.
/// 7. Controllers of deleted Machines leave, one at a time (`leave.rs`).
/// 8. Machines are created or deleted, one at a time (`scale.rs`).
pub fn decide(facts: &Facts) -> Step {
    if facts.deleting {
        return deletion(facts);
    }
    let members = Members::of(facts);
    let early = creation(facts).or_else(|| release(facts)).or_else(|| record(facts, members.as_ref()));
    if let Some(step) = early {
        return step;
    }
    if !facts.initialized {
        return first_controller(facts);
    }
    match members {
        None if facts.machines.is_empty() => Step::Wait(Cause::AllLost),
        None => Step::Wait(Cause::Unreachable),
        Some(members) => {
            leave::next(&members).unwrap_or_else(|| scale::next(&members).unwrap_or_else(Step::Wait))
        }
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
    let machine = held.find(|machine| unfounded || machine.skip_leave)?;
    Some(leave::without_leave(facts, machine))
}

fn record(facts: &Facts, members: Option<&Members>) -> Option<Step> {
    if facts.retry_join {
        return Some(Step::ClearDangling);
    }
    let unrecorded =
        |machine: &MachineFact| machine.hook && matches!(machine.record, Record::None | Record::Joining(_));
    if let Some(members) = members
        && let Some(joined) = members.with_role(Role::Voter).find(|one| unrecorded(one.machine))
    {
        // A member that never started would have blocked this join. Only some versions of level 2 take another one.
        let disproved = !facts.dangling.is_empty() && members.stops_first().is_none();
        return Some(if disproved { Step::ClearDangling } else { Step::RecordJoined(joined.name()) });
    }
    let joining = facts.machines.iter().find(|one| one.hook && one.can_join && one.record == Record::None)?;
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
        Some(first) => Step::Wait(first.joining(facts.now)),
        None if facts.replicas.is_none() => Step::Wait(Cause::NoSpec),
        None => scale::create(facts),
    }
}
