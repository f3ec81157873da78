//! Which Machines are unhealthy, and when they are deleted to be replaced (I-12). Creating the replacement is up to
//! `scale.rs`, so the record of a remediation only counts retries and never holds anything up.

use jiff::{SignedDuration, Timestamp};

use crate::controller::{Controller, Role};
use crate::facts::{Facts, MachineFact, Mark};
use crate::leave::is_dispensable;
use crate::quorum::Members;
use crate::scale::{keeps_endpoint, may_delete};
use crate::step::{Cause, Step};

/// An infrastructure machine must be missing for this long. `kubectl replace --force` removes it for a moment.
pub const HOST_GONE_AFTER: SignedDuration = SignedDuration::from_secs(30);

/// Why a Machine is to be replaced, the most urgent reason first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Trouble {
    /// A user has asked for it.
    Forced,
    /// The Machine has not joined in time.
    NeverJoined,
    /// The Machine's infrastructure machine was deleted.
    HostGone,
    /// The Machine's controller has been dead for too long.
    Lost,
    /// The Machine has failed its health check.
    HealthCheck,
    /// The Machine's provider has given it no host.
    WithoutHost,
}

/// Keeps the time of a failure on the Machine, so that a restart of the manager does not begin the wait again. An outage
/// of the whole cluster does: its hosts may be off, and the first that was shut down need not be the first to boot.
pub fn record(facts: &Facts, members: Option<&Members>) -> Option<Step> {
    facts.active().filter(|machine| !machine.paused).find_map(|machine| {
        let one = members.and_then(|members| members.named(&machine.name));
        let has_recovered = one.is_some_and(|one| one.is_alive() || one.role == Role::Joiner);
        let starts_over = !machine.host_gone && (has_recovered || facts.lasting_outage);
        match machine.unhealthy_since {
            None if machine.host_gone || one.is_some_and(is_down) => {
                Some(Step::RecordUnhealthy(machine.name.clone()))
            }
            Some(_) if starts_over => Some(Step::RecordHealthy(machine.name.clone())),
            _ => None,
        }
    })
}

fn is_down(one: &Controller) -> bool {
    one.role == Role::Former || (one.role == Role::Voter && one.is_dead())
}

/// The deletion of the most broken Machine that may go, or else why the most broken one may not; `None` if all are
/// healthy.
pub fn next(facts: &Facts, members: Option<&Members>) -> Option<Result<Step, Cause>> {
    let candidates = facts.active().filter_map(|machine| {
        let one = members.and_then(|members| members.named(&machine.name));
        let trouble = trouble(facts, machine, one)?;
        let order =
            (trouble != Trouble::Forced, one.is_some_and(Controller::is_alive), trouble, machine.created);
        let step = may_remediate(facts, members, machine)
            .map(|retries| Step::Remediate(machine.name.clone(), retries));
        Some((order, step))
    });
    candidates.min_by_key(|(order, step)| (step.is_err(), *order)).map(|(_, step)| step)
}

/// Why a Machine is to be replaced; `None` if it is not.
pub fn trouble(facts: &Facts, machine: &MachineFact, one: Option<&Controller>) -> Option<Trouble> {
    let lost_after = facts.limits.lost_after;
    let is_lost = one.is_some_and(|one| is_down(one) && !one.updating)
        && lost_after.is_some_and(|after| machine.is_unhealthy_for(after, facts.now));
    // A first controller that nobody can see is more often behind a wrong load balancer than broken.
    let is_desired = machine.mark.is_some() || (lost_after.is_some() && facts.initialized);
    let has_not_joined = one.is_none_or(|one| one.role == Role::Joiner) && machine.is_overdue(facts.now);
    match machine.mark {
        _ if machine.skip_remediation || machine.deletion.is_some() => None,
        Some(Mark::Forced) => Some(Trouble::Forced),
        _ if has_not_joined && is_desired => Some(Trouble::NeverJoined),
        _ if machine.host_gone && machine.is_unhealthy_for(HOST_GONE_AFTER, facts.now) => {
            Some(Trouble::HostGone)
        }
        _ if is_lost => Some(Trouble::Lost),
        Some(Mark::Failed(_)) => Some(Trouble::HealthCheck),
        Some(Mark::WithoutHost(_)) => Some(Trouble::WithoutHost),
        None => None,
    }
}

/// Whether an unhealthy Machine may be deleted now, and how many retries that would make.
pub fn may_remediate(facts: &Facts, members: Option<&Members>, machine: &MachineFact) -> Result<u32, Cause> {
    let replicas = facts.replicas.ok_or(Cause::NoSpec)?;
    if machine.paused {
        return Err(Cause::Paused(machine.name.clone()));
    }
    let retries = retries(facts, machine)?;
    if facts.initialized {
        let (members, one) = members
            .and_then(|members| Some((members, members.named(&machine.name)?)))
            .ok_or(Cause::Unreachable)?;
        may_go(members, one, replicas)?;
    }
    Ok(retries.max(facts.remediation.map_or(0, |open| open.retries)))
}

/// A controller that works goes only if the cluster is otherwise complete, so that its replacement can join.
fn may_go(members: &Members, one: &Controller, replicas: usize) -> Result<(), Cause> {
    let is_asked_for = one.machine.mark == Some(Mark::Forced) || one.machine.host_gone;
    match one.role {
        Role::Former if members.has_live_voter() => Ok(()),
        Role::Former => Err(Cause::OnlyController(one.name())),
        Role::Joiner if is_dispensable(members.facts, one.machine) => Ok(()),
        // It keeps its time to join, because destroying a host just as it joins can break the quorum.
        Role::Joiner => Err(one.machine.joining(members.facts.now)),
        Role::Voter if one.machine.skip_leave => Err(Cause::SkipsLeave(one.name())),
        Role::Voter if members.voters() == 1 => Err(Cause::OnlyController(one.name())),
        Role::Voter if keeps_endpoint(one) && !is_asked_for => Err(Cause::IsEndpoint(one.name())),
        Role::Voter if one.is_dead() => members.may_leave(one),
        Role::Voter => {
            members.may_add()?;
            members.none_held()?;
            if members.with_role(Role::Voter).filter(|one| !one.is_deleting()).count() < replicas {
                return Err(Cause::Replacement);
            }
            may_delete(members, one)
        }
    }
}

/// The time of the failure counts, not the present one. So attempts that have ended do not begin again an hour later.
fn retries(facts: &Facts, machine: &MachineFact) -> Result<u32, Cause> {
    let marked = match machine.mark {
        Some(Mark::Forced) => return Ok(0),
        Some(Mark::Failed(at) | Mark::WithoutHost(at)) => Some(at),
        None => None,
    };
    let failed = marked.into_iter().chain(machine.unhealthy_since).min().unwrap_or(machine.created);
    let Some(last) =
        machine.replaces.filter(|last| failed.duration_since(last.at) < facts.limits.min_healthy)
    else {
        return Ok(0);
    };
    if facts.limits.max_retry.is_some_and(|most| last.retries >= most) {
        return Err(Cause::RetriesExhausted(machine.name.clone()));
    }
    match next_retry(facts, machine) {
        Some(at) if facts.now < at => Err(Cause::RetryPeriod(machine.name.clone(), at)),
        _ => Ok(last.retries.saturating_add(1)),
    }
}

/// When a replacement may be replaced in turn.
pub fn next_retry(facts: &Facts, machine: &MachineFact) -> Option<Timestamp> {
    machine.replaces?.at.checked_add(facts.limits.retry_period).ok()
}
