//! How the version is changed in place, by a Plan of autopilot (I-17). A Plan of somebody else is never touched.

use jiff::Timestamp;
use k0s::{PlanFact, UPDATE_TIMEOUT};

use crate::controller::{Controller, Role};
use crate::facts::Facts;
use crate::quorum::Members;
use crate::restart;
use crate::step::{Cause, Step};

impl Facts {
    /// Whether the Machine of this name needs an update in place.
    fn is_behind(&self, name: &str) -> bool {
        self.machines.iter().any(|machine| machine.name == name && machine.behind)
    }

    /// The Plan, if we have made it.
    pub fn own_plan(&self) -> Option<&PlanFact> {
        self.workload.as_ref()?.plan.as_ref().filter(|plan| plan.id.starts_with(&self.plan_prefix))
    }

    /// The Plan, if the runtime extension has made it.
    pub(crate) fn plan_for_workers(&self) -> Option<&PlanFact> {
        self.workload.as_ref()?.plan.as_ref().filter(|plan| plan.is_for_workers())
    }

    /// The Plan, if a new one of ours may take its place (I-18).
    pub fn replaceable_plan(&self) -> Option<&PlanFact> {
        self.own_plan().or_else(|| self.plan_for_workers().filter(|plan| plan.gives_way(self.now)))
    }
}

/// Machines that are behind come last, even after a paused one, because their former record shows which others belong to the update.
pub fn record(facts: &Facts) -> Option<Step> {
    let due = facts.machines.iter().filter(|machine| machine.updated && machine.hook);
    let machine =
        due.min_by_key(|machine| (machine.behind, machine.paused)).filter(|machine| !machine.paused)?;
    let step = if machine.will_download { Step::RecordDownload } else { Step::RecordVersion };
    Some(step(machine.name.clone()))
}

/// The next step, or that of the restarts by autopilot if no controller is behind. Restarts over a login go first: the new k0s
/// may exit on a flag that the same edit removes, and only a restart can be taken back.
///
/// 1. Rollouts are paused or refused, or a controller does not work: wait.
/// 2. There is a Plan of somebody else, or one for workers that does not give way yet: wait.
/// 3. Our Plan for the same update has not done its work: wait before the next attempt.
/// 4. Create a Plan. It names all controllers, because autopilot checks the health of only those that it names.
pub fn next(members: &Members) -> Option<Step> {
    let is_behind = members.with_role(Role::Voter).any(|one| one.machine.behind);
    restart::by_login(members)
        .or_else(|| is_behind.then(|| start(members).unwrap_or_else(Step::Wait)))
        .or_else(|| restart::by_plan(members))
}

/// Whether the cluster can do without any one controller for a moment, as well as it ever can.
pub fn may_interrupt(members: &Members) -> Result<(), Cause> {
    if let Some(hold) = &members.facts.hold {
        return Err(hold.clone());
    }
    members.is_complete()?;
    if members.hidden_voters() > 0 {
        // Beside a dead voter, each restart may cost the quorum.
        return Err(Cause::Dangling);
    }
    let paused = members.with_role(Role::Voter).find(|one| one.machine.paused);
    paused.map_or(Ok(()), |one| Err(Cause::Paused(one.name())))
}

/// Whether a Plan may be created now.
pub fn may_start(members: &Members) -> Result<(), Cause> {
    let facts = members.facts;
    may_interrupt(members)?;
    if let Some(one) = members.with_role(Role::Voter).find(|one| one.control_node.is_none()) {
        return Err(Cause::NoControlNode(one.name()));
    }
    if members.shown.plan.is_some() && facts.replaceable_plan().is_none() {
        return Err(Cause::ForeignPlan);
    }
    Ok(())
}

fn start(members: &Members) -> Result<Step, Cause> {
    may_start(members)?;
    let facts = members.facts;
    match facts.own_plan() {
        Some(plan) if facts.update.as_ref() == Some(&plan.digest) => repeat(members, plan),
        _ => Ok(Step::StartUpdate(0)),
    }
}

/// A controller that has not ended its update has installed a wrong binary and stays cordoned. Another attempt would
/// choose any controller, and do the same to that.
fn repeat(members: &Members, plan: &PlanFact) -> Result<Step, Cause> {
    if let Some(stuck) = stuck(members, plan) {
        return Err(Cause::UpdateStuck(stuck.name()));
    }
    if has_succeeded(members, plan) {
        return Ok(Step::StartUpdate(0));
    }
    match next_attempt(plan) {
        Some(at) if members.facts.now < at => Err(Cause::UpdateFailed(at)),
        _ => Ok(Step::StartUpdate(plan.attempt.saturating_add(1))),
    }
}

/// Whether a Plan has updated the controllers that it names. One that has joined since may be behind nevertheless.
fn has_succeeded(members: &Members, plan: &PlanFact) -> bool {
    let is_behind = |(name, _): &(String, String)| members.facts.is_behind(name);
    plan.state == "Completed" && !plan.controllers.is_empty() && !plan.controllers.iter().any(is_behind)
}

/// A controller that has had its time to end the update of this Plan.
fn stuck<'a>(members: &'a Members, plan: &PlanFact) -> Option<&'a Controller<'a>> {
    members.with_role(Role::Voter).find(|one| {
        let signal = one.control_node.and_then(|node| node.signal.as_ref());
        !one.updating && signal.is_some_and(|it| it.plan == plan.id && it.restarts_until().is_some())
    })
}

/// What becomes of a step while a Plan runs, which may restart any controller at any moment:
///
/// 1. Our Plan is no longer desired: delete it.
/// 2. A Machine that does not work is removed. Autopilot would wait for it for ever, so our Plan is deleted first.
/// 3. Other changes of the members wait. A Plan of somebody else does not keep a missing controller from being created.
pub fn beside_plan(members: &Members, step: Step) -> Step {
    let facts = members.facts;
    let Some(plan) = members.shown.plan.as_ref().filter(|plan| plan.is_running() && plan.targets_controllers)
    else {
        return step;
    };
    let repairs = match &step {
        Step::Delete(name)
        | Step::Replace(name)
        | Step::Remediate(name, _)
        | Step::AskToLeave(name)
        | Step::SignalLeave(name) => Some(!members.named(name).is_some_and(Controller::is_alive)),
        Step::RemoveMember(_) | Step::RemoveStray(_) => Some(true),
        Step::RestartByLogin(_) => Some(false),
        Step::Create(_) => Some(facts.own_plan().is_none() && Some(facts.active().count()) < facts.replicas),
        _ => None,
    };
    if facts.own_plan().is_none() {
        return if repairs == Some(false) { Step::Wait(Cause::ForeignPlan) } else { step };
    }
    let is_obsolete =
        facts.hold.is_some() || (facts.replicas.is_some() && facts.desired_digest() != Some(&plan.digest));
    let is_stalled = stalls_at(plan).is_some_and(|at| facts.now >= at);
    match (repairs, step) {
        _ if is_obsolete => Step::CancelUpdate,
        (Some(repairs), _) if repairs || is_stalled => Step::CancelUpdate,
        (None, Step::Settled) if is_stalled => Step::CancelUpdate,
        (Some(_), _)
        | (
            None,
            Step::Settled | Step::StartUpdate(_) | Step::Restart(..) | Step::Wait(Cause::UpdateFailed(_)),
        ) if !is_stalled => Step::Wait(Cause::PlanRuns),
        (_, step) => step,
    }
}

/// When a Plan of ours that is still running counts as failed.
pub fn stalls_at(plan: &PlanFact) -> Option<Timestamp> {
    let controllers = i32::try_from(plan.controllers.len().max(1)).ok()?;
    plan.started.checked_add(UPDATE_TIMEOUT.checked_mul(controllers)?).ok().filter(|_| plan.is_running())
}

/// When a Plan of ours is followed by another one for the same update.
pub fn next_attempt(plan: &PlanFact) -> Option<Timestamp> {
    stalls_at(plan).unwrap_or(plan.started).checked_add(plan.pause()).ok()
}
