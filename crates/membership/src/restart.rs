//! When a controller is restarted, so that k0s issues new certificates (I-30) or reads a changed configuration (I-47).
//!
//! Each Plan names one controller. A Plan for all would restart the healthy ones again whenever one host fails.

use k0s::PlanFact;

use crate::controller::{Controller, Role};
use crate::facts::Facts;
use crate::quorum::Members;
use crate::step::{Cause, Step};
use crate::update;

/// The restarts that are possible and due.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Restarts {
    /// The digest of their Plans.
    pub digest: String,
    /// The Machines, the most urgent one first.
    pub due: Vec<String>,
}

/// The beginning of the ids of Plans that only restart, from that of all our Plans.
pub fn restart_prefix(plan_prefix: &str) -> String {
    format!("{plan_prefix}restart-")
}

impl Facts {
    /// Our Plan, if it only restarts a controller.
    pub fn restart_plan(&self) -> Option<&PlanFact> {
        self.own_plan().filter(|plan| plan.id.starts_with(&restart_prefix(&self.plan_prefix)))
    }

    /// The digest that our Plan must have to still be desired.
    pub(crate) fn desired_digest(&self) -> Option<&String> {
        match self.restart_plan() {
            Some(_) => self.restarts.as_ref().map(|restarts| &restarts.digest),
            None => self.update.as_ref(),
        }
    }
}

/// The next step of the restarts over a login; `None` if none is due.
pub fn by_login(members: &Members) -> Option<Step> {
    let mut due = members.facts.restarts_by_login.iter().filter_map(|name| members.named(name));
    let one = due.find(|one| one.role == Role::Voter)?;
    Some(update::may_interrupt(members).map_or_else(Step::Wait, |()| Step::RestartByLogin(one.name())))
}

/// The only controller has no quorum to lose, and its configuration or its certificates may be why it does not answer.
pub fn in_outage(facts: &Facts) -> Option<Step> {
    let [only] = &facts.machines[..] else { return None };
    let is_free = facts.lasting_outage && facts.hold.is_none() && !only.paused && !only.restarting;
    (is_free && facts.restarts_by_login.contains(&only.name)).then(|| Step::RestartByLogin(only.name.clone()))
}

/// The next step of the restarts by autopilot; `None` if none is due:
///
/// 1. An update could not begin either: wait.
/// 2. The last Plan has not restarted its controller: wait, and then try the next controller.
/// 3. Restart the most urgent one.
pub fn by_plan(members: &Members) -> Option<Step> {
    let facts = members.facts;
    let Restarts { digest, due } = facts.restarts.as_ref()?;
    let voters = due.iter().filter_map(|name| members.named(name)).filter(|one| one.role == Role::Voter);
    let due: Vec<_> = voters.map(Controller::name).collect();
    let first = due.first()?;
    if let Err(cause) = update::may_start(members) {
        return Some(Step::Wait(cause));
    }
    let place =
        |plan: &PlanFact| due.iter().position(|it| plan.controllers.iter().any(|(name, _)| name == it));
    let failed = facts
        .restart_plan()
        .filter(|plan| plan.digest == *digest && (plan.state != "Completed" || place(plan).is_some()));
    let Some(plan) = failed else { return Some(Step::Restart(first.clone(), 0)) };
    let following = place(plan).and_then(|at| due.get(at + 1)).unwrap_or(first);
    Some(match update::next_attempt(plan) {
        Some(at) if facts.now < at => Step::Wait(Cause::UpdateFailed(at)),
        _ => Step::Restart(following.clone(), plan.attempt.saturating_add(1)),
    })
}
