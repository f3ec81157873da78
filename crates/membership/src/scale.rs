//! When a Machine is created or deleted, and which one. Nobody is leaving when these rules are asked.

use std::cmp::{Ordering, Reverse};

use jiff::SignedDuration;
use k0s::{CONTROLLER_LEASE_PREFIX, Liveness};

use crate::controller::{Controller, Role};
use crate::facts::{Facts, JoinRecord, Storage};
use crate::leave::is_dispensable;
use crate::quorum::Members;
use crate::rollout;
use crate::step::{Cause, Step};

/// k0s restarts konnectivity on all controllers after a join, and a load balancer needs a moment to use the new one.
pub const AFTER_JOIN: SignedDuration = SignedDuration::from_mins(1);

/// The next step, or what it waits for.
pub fn next(members: &Members) -> Result<Step, Cause> {
    let replicas = members.facts.replicas.ok_or(Cause::NoSpec)?;
    match members.active().count().cmp(&replicas) {
        _ if rollout::is_due(members.facts, replicas) => rollout::next(members, replicas),
        Ordering::Less => up(members, replicas),
        Ordering::Greater if let Some(hold) = hold_with_replacement(members.facts, replicas) => {
            let is_given_up = |one: &Controller| {
                !one.machine.arrived_outdated
                    && one.machine.is_unhealthy_for(rollout::GRACE_PERIOD_OF_DEAD, members.facts.now)
            };
            let dead = useless(members, is_given_up);
            dead.map(|one| Step::Delete(one.name())).ok_or_else(|| hold.clone())
        }
        Ordering::Greater => down(members, replicas).map(Step::Delete),
        Ordering::Equal => {
            is_at_rest(members)?;
            Ok(abandoned_lease(members).map_or(Step::Settled, Step::DeleteLease))
        }
    }
}

/// A rollout has stopped at a replacement that is outdated itself. The deletion of a controller that works would only make
/// room for another such replacement.
fn hold_with_replacement(facts: &Facts, replicas: usize) -> Option<&Cause> {
    let is_refused = facts.hold == Some(Cause::ChangeRefused)
        && facts.active().count() == replicas + 1
        && facts.active().all(|machine| machine.outdated);
    facts.hold.as_ref().filter(|_| is_refused || facts.active().any(|machine| machine.arrived_outdated))
}

/// Fails unless each Machine is a reliable voter.
pub fn is_at_rest(members: &Members) -> Result<(), Cause> {
    members.is_complete()?;
    members.none_held()?;
    match members.with_role(Role::Former).min_by_key(|one| one.is_deleting()) {
        Some(former) if former.is_deleting() => Err(Cause::Deleting(former.name())),
        Some(former) => Err(Cause::Unhealthy(former.name())),
        None => Ok(()),
    }
}

/// Continues a creation that has begun, so that a crash leaves no duplicates (I-7).
pub fn create(facts: &Facts) -> Step {
    Step::Create(facts.creating.as_ref().map(|creating| creating.name.clone()))
}

/// A controller without an EtcdMember runs until its host is stopped, and creates its lease again until then. All
/// controllers are healthy when this is asked, so no expired lease is theirs.
fn abandoned_lease(members: &Members) -> Option<String> {
    let mut expired = members.shown.leases.iter().filter(|lease| lease.liveness == Liveness::Stale);
    let lease = expired.find(|lease| lease.name.starts_with(CONTROLLER_LEASE_PREFIX))?;
    matches!(members.facts.storage, Storage::Shared | Storage::EtcdWithoutMembers).then(|| lease.name.clone())
}

/// A Machine that has left does not count, because the clean-up of a destroyed host may never end.
fn up(members: &Members, replicas: usize) -> Result<Step, Cause> {
    // It may be waiting for what the user has just corrected, and no rollout begins before it has joined.
    let is_in_the_way = |one: &Controller| {
        let is_stuck = !one.machine.may_have_asked() || one.machine.has_failed_to_join(members.facts.now);
        one.role == Role::Joiner && one.machine.outdated && is_stuck
    };
    if let Some(one) = useless(members, is_in_the_way).filter(|_| members.facts.hold.is_none()) {
        return Ok(Step::Replace(one.name()));
    }
    members.may_add()?;
    rollout::has_room(members.facts, replicas)?;
    if members.voters() > replicas {
        members.none_held()?;
    }
    if replicas == 1 {
        // Otherwise the replacement would be of no use.
        members.can_replace_only_one()?;
    }
    Ok(create(members.facts))
}

/// The Machine to delete:
///
/// 1. One that is no member and is not about to become one.
/// 2. A dead one.
/// 3. If all are healthy and none is held: the one that is missed least.
fn down(members: &Members, replicas: usize) -> Result<String, Cause> {
    if let Some(one) = useless(members, |_| true) {
        return Ok(one.name());
    }
    members.is_complete()?;
    members.none_held()?;
    if replicas == 1 {
        // Not even the first steps are taken, because two members are less available than three.
        members.can_shrink_to_one()?;
    }
    let victim = missed_least(members, |_| true)?;
    may_delete(members, victim).map(|()| victim.name())
}

/// The host that is the endpoint goes only if a user asks for that (I-23).
pub(crate) fn keeps_endpoint(one: &Controller) -> bool {
    one.machine.is_endpoint && !one.machine.delete_first
}

/// One of these Machines that does nothing for the cluster, and may go at once.
pub fn useless<'a>(members: &'a Members, which: impl Fn(&Controller) -> bool) -> Option<&'a Controller<'a>> {
    let is_useless = |one: &&Controller| match one.role {
        Role::Former => members.has_live_voter(),
        // With a shared database only the renewal of its lease shows that it has joined.
        Role::Joiner => one.liveness != Some(Liveness::Unknown) && is_dispensable(members.facts, one.machine),
        Role::Voter => one.is_dead() && !one.machine.skip_leave && members.may_leave(one).is_ok(),
    };
    let candidates = members.active().filter(|one| !one.machine.paused && !keeps_endpoint(one) && which(one));
    candidates.filter(is_useless).min_by_key(|one| one.role == Role::Voter)
}

/// Of these Machines preferably one whose Node is not Ready, that a user has chosen, that is outdated, that is in the
/// fullest failure domain, that does not lead, that is the oldest.
pub fn missed_least<'a>(
    members: &'a Members,
    which: impl Fn(&Controller) -> bool,
) -> Result<&'a Controller<'a>, Cause> {
    let leader = members.leader().ok_or(Cause::NoLeader)?;
    let order = |one: &&Controller| {
        let machine = one.machine;
        let leads = one.lease.is_some_and(|lease| lease.holder == leader.holder);
        let neighbours =
            members.active().filter(|other| other.machine.failure_domain == machine.failure_domain).count();
        let desired = Reverse((machine.node_unready, machine.delete_first, machine.outdated, neighbours));
        // A Machine that skips its leave would take a vote with it.
        (machine.paused || machine.skip_leave || keeps_endpoint(one), desired, leads, machine.created)
    };
    match members.active().filter(|one| which(one)).min_by_key(order) {
        None => Err(Cause::AllLost),
        Some(victim) if victim.machine.skip_leave => Err(Cause::SkipsLeave(victim.name())),
        Some(victim) if victim.machine.paused => Err(Cause::Paused(victim.name())),
        Some(victim) if keeps_endpoint(victim) => Err(Cause::IsEndpoint(victim.name())),
        Some(victim) => Ok(victim),
    }
}

/// Whether the Machine of a voter that works may be deleted now.
pub fn may_delete(members: &Members, victim: &Controller) -> Result<(), Cause> {
    members.may_leave(victim)?;
    let joins = members.controllers.iter().filter_map(|one| match one.machine.record {
        JoinRecord::Joined(at) => Some((at.checked_add(AFTER_JOIN).ok()?, one)),
        _ => None,
    });
    match joins.max_by_key(|(until, _)| *until) {
        Some((until, newest)) if until > members.facts.now => Err(Cause::JustJoined(newest.name(), until)),
        _ => Ok(()),
    }
}
