//! How outdated Machines are replaced, one at a time (I-3). A step begins only if the one after it will be allowed (I-11).

use jiff::SignedDuration;

use crate::controller::{Controller, Role};
use crate::facts::{Facts, MachineFact};
use crate::quorum::Members;
use crate::scale::{create, is_at_rest, may_delete, missed_least, useless};
use crate::step::{Cause, Step};
use crate::update;

/// A rollout waits this long for an outdated controller that is dead. It may only be rebooting or cut off, but it may
/// also have died of the spec that the user is now correcting.
pub const GRACE_PERIOD_OF_DEAD: SignedDuration = SignedDuration::from_mins(5);
/// If Machines are deleted first, the replacement waits this long for the deletion. The host may have been lost
/// meanwhile, and the cluster must not stay short of a controller for that.
pub const DELETION_TIMEOUT: SignedDuration = SignedDuration::from_mins(30);

/// Whether a Machine is outdated, and the number of Machines needs no other correction first.
pub fn is_due(facts: &Facts, replicas: usize) -> bool {
    let active = facts.active().count();
    let has_replacement =
        active == replicas + 1 && !facts.deletes_first() && facts.active().any(|machine| !machine.outdated);
    facts.active().any(|machine| machine.outdated) && (active == replicas || has_replacement)
}

/// The next step:
///
/// 1. Rollouts are paused or refused: wait.
/// 2. An outdated Machine does nothing for the cluster: delete it, so that a corrected spec ends a rollout that is stuck.
/// 3. A controller does not work, or the Node of an up-to-date one is not Ready: wait.
/// 4. A replacement runs an older k0s, as a pre-installed one may: update first, or the rollout could be a downgrade.
/// 5. A replacement has joined: delete an outdated Machine.
/// 6. A former Machine is still there: wait.
/// 7. Create a replacement, or delete an outdated Machine first.
pub fn next(members: &Members, replicas: usize) -> Result<Step, Cause> {
    let facts = members.facts;
    if let Some(hold) = &facts.hold {
        return Err(hold.clone());
    }
    let has_replacement = members.active().count() > replicas;
    let is_given_up = |one: &Controller| match one.role {
        Role::Former => one.machine.outdated || has_replacement,
        Role::Joiner => one.machine.outdated,
        Role::Voter => one.machine.outdated && one.machine.is_unhealthy_for(GRACE_PERIOD_OF_DEAD, facts.now),
    };
    if let Some(one) = useless(members, is_given_up) {
        return Ok(if has_replacement { Step::Delete(one.name()) } else { Step::Replace(one.name()) });
    }
    members.is_complete()?;
    members.none_held()?;
    if let Some(new) = members.active().find(|one| !one.machine.outdated && one.machine.node_unready) {
        return Err(Cause::NodeNotReady(new.name()));
    }
    if facts.active().any(|machine| machine.behind && !machine.outdated)
        && let Some(step) = update::next(members)
    {
        return Ok(step);
    }
    if has_replacement {
        let victim = missed_least(members, |one| one.machine.outdated)?;
        return may_delete(members, victim).map(|()| Step::Delete(victim.name()));
    }
    is_at_rest(members)?;
    members.may_add()?;
    let victim = missed_least(members, |one| one.machine.outdated)?;
    if facts.deletes_first() {
        return may_delete(members, victim).map(|()| Step::Replace(victim.name()));
    }
    members.can_be_asked(victim)?;
    if replicas == 1 {
        members.can_replace_only_one()?;
    }
    Ok(create(facts))
}

/// Whether the only Machine of a cluster that was not founded is deleted for being outdated.
pub fn replaces_first(facts: &Facts, first: &MachineFact) -> bool {
    first.outdated
        && !first.paused
        && facts.hold.is_none()
        && facts.replicas.is_some()
        && is_idle(facts, first)
}

/// A first controller that may have started may only be hidden by a load balancer, so it gets its time whatever the
/// storage is.
fn is_idle(facts: &Facts, first: &MachineFact) -> bool {
    !first.may_have_asked() || first.is_overdue(facts.now)
}

/// Users choose to delete first if there is no host to spare, so the replacement waits until the outdated Machine is gone.
pub fn has_room(facts: &Facts, replicas: usize) -> Result<(), Cause> {
    let is_retiring = |machine: &&MachineFact| {
        let is_recent =
            machine.deletion.is_some_and(|it| facts.now.duration_since(it.since) < DELETION_TIMEOUT);
        is_recent && machine.outdated && !machine.hook && machine.unhealthy_since.is_none()
    };
    let mut retiring = facts.machines.iter().filter(is_retiring);
    let is_full = facts.active().count() + retiring.clone().count() >= replicas;
    match retiring.next() {
        Some(machine) if is_full && facts.deletes_first() => Err(Cause::Deleting(machine.name.clone())),
        _ => Ok(()),
    }
}
