//! A host that did not answer when its RemoteMachine was deleted is cleaned when it returns. Until then its k0s
//! would take requests from the load balancer, and fail them. So is a host whose RemoteMachine in another namespace has gone
//! without cleaning it.

mod act;
#[cfg(test)]
mod tests;
mod turns;

use api::reasons::pooled_remote_machine::{clean, events, ready};
use api::remote_machine::CleanUpPolicy;
use api::{PooledRemoteMachine, PooledRemoteMachineStatus, RemoteMachine};
use jiff::Timestamp;
use kube::ResourceExt as _;
use reconcile::{Effect, Event, Key, Plan, Requeue};
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::{HostState, Observed, Step, decide, writes};
use crate::facts::CleanUpFacts;
use crate::failure::{Failure, Reason};
use crate::host::CleanUp;
use crate::machine::retry;
use crate::names::{HOST_OWNER, LOAN, NOT_CLEAN, PENDING_CLEAN_UP};
use crate::tasks::{State, Task, Work};
pub(super) use act::act;
pub(super) use turns::Turns;

/// What only the deleted RemoteMachine knew. Login and commands come from the spec, where users can correct them.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Pending {
    pub(crate) owner: String,
    pub(crate) working_dir: String,
    pub(crate) facts: CleanUpFacts,
}

impl From<CleanUp> for Pending {
    fn from(job: CleanUp) -> Self {
        Self { owner: job.owner.mark().to_owned(), working_dir: job.working_dir, facts: job.facts }
    }
}

impl Pending {
    pub(crate) fn of_loan(host: &PooledRemoteMachine) -> Option<Self> {
        serde_json::from_str(host.annotations().get(LOAN)?).ok()
    }

    pub(crate) fn remote_machine(&self) -> Key {
        let mut parts = self.owner.split('/');
        Key::new(parts.next().unwrap_or_default(), parts.next().unwrap_or_default())
    }

    /// Whether this is the RemoteMachine that the record names, or its restored copy.
    pub(crate) fn is_owed_by(&self, remote: &RemoteMachine) -> bool {
        Key::new(remote.namespace().unwrap_or_default(), remote.name_any()) == self.remote_machine()
            && remote.annotations().get(HOST_OWNER) == Some(&self.owner)
    }

    /// A user who has written their own reason into `not-clean` wants the host to be left alone.
    fn of(host: &PooledRemoteMachine) -> Option<Self> {
        let spec = host.spec.machine.to_spec();
        if spec.clean_up_commands.as_ref().is_some_and(Vec::is_empty)
            || spec.effective_clean_up_policy() == CleanUpPolicy::Skip
        {
            return None;
        }
        host.annotations().get(NOT_CLEAN).filter(|it| it.starts_with(clean::CLEAN_UP_FAILED.name))?;
        serde_json::from_str(host.annotations().get(PENDING_CLEAN_UP)?).ok()
    }
}

/// Whether a failure only shows that the host is off or cut off.
pub(crate) fn is_silence(failure: &Failure) -> bool {
    matches!(failure.reason, Reason::ConnectFailed | Reason::Timeout)
}

pub(super) struct ObservedHost {
    pub pool: Observed,
    /// A RemoteMachine has the address of the host.
    pub is_used: bool,
    /// What to tell if the host is lent to a namespace that this manager does not watch.
    pub unwatched: Option<String>,
    pub task: Option<Task>,
    pub now: Timestamp,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Action {
    /// Only log in, again and again, so that the cleanup is decided on what holds when the host is back.
    Await,
    CleanUp,
    Forget,
}

/// A task with another input is outdated.
fn input(host: &PooledRemoteMachine) -> String {
    k0s::digest(&json!([host.spec, host.annotations().get(PENDING_CLEAN_UP)]))
}

pub(super) fn plan(observed: &ObservedHost) -> Plan<PooledRemoteMachineStatus, Action> {
    let (mut plan, host) = (super::plan::of_reservation(&observed.pool), &observed.pool.host);
    if decide(&observed.pool) != Step::Settled {
        return plan;
    }
    if let Some(why) = &observed.unwatched
        && let Some(condition) = plan.conditions.iter_mut().find(|it| it.type_ == ready::TYPE)
    {
        condition.message = format!("{}, but {why}", condition.message);
    }
    if observed.pool.state != HostState::NotClean || observed.is_used || Pending::of(host).is_none() {
        plan.effects.extend(observed.task.as_ref().map(|_| Effect::Act(Action::Forget)));
        return plan;
    }
    let task = observed.task.as_ref().filter(|task| task.input == input(host));
    let only = |step, why: &str, effect| Plan {
        effects: vec![effect],
        disruptive: true,
        ..Plan::nothing(step, why)
    };
    let mut progress = "the manager cleans the host automatically when it answers again".to_owned();
    match task.map(|task| (&task.state, task.failures)) {
        None => plan.effects.push(Effect::Act(Action::Await)),
        Some((State::LoggedIn, _)) => {
            return only("CleanUp", "the host is back", Effect::Act(Action::CleanUp));
        }
        Some((State::Cleaned { .. } | State::NotOurs { in_use: false, .. }, _)) => {
            let why = "the host is reachable again, and its cleanup has run";
            return Plan {
                events: vec![Event::normal(events::CLEANED, why)],
                ..only("MarkClean", why, writes::mark_cleaned(host, Pending::of(host).as_ref()))
            };
        }
        Some((State::K0sLeft | State::NotOurs { .. }, _)) => {
            let why =
                "the host is back, but has a k0s that the cleanup of its last RemoteMachine does not remove";
            return only("MarkDirty", why, writes::mark_dirty(host, clean::UNVERIFIED, why, None));
        }
        Some((State::Failed { at, .. }, failures)) => {
            let has_logged_in = task.is_some_and(|it| it.work == Work::CleanUp);
            match retry::remaining(observed.now, failures, *at) {
                Some(left) => plan.requeue = Requeue::In(left),
                None if has_logged_in => {
                    return only("CleanUp", "another attempt", Effect::Act(Action::CleanUp));
                }
                None => plan.effects.push(Effect::Act(Action::Await)),
            }
        }
        Some(_) => {}
    }
    if let Some(failure) = task.and_then(|task| task.last.as_ref()) {
        progress = format!("the manager keeps trying to clean the host ({failure})");
    }
    for condition in plan.conditions.iter_mut().filter(|it| it.type_ == clean::TYPE) {
        condition.message = format!("{}; otherwise {progress}", condition.message);
    }
    plan
}
