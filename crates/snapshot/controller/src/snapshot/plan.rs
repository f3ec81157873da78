//! The effects of a step, and the condition `Ready`.

use std::time::Duration;

use api::reasons::snapshot::{events, ready};
use api::{Snapshot, SnapshotStatus};
use cluster_api::{Validate as _, ValidationError, reason};
use kube::ResourceExt as _;
use reconcile::{Condition, ConditionStatus, Effect, Event, ObjectId, Plan, PublishWhen, Requeue};

use super::decide::{Action, Step, decide};
use super::observe::Observed;
use super::record::Stage;

/// Slots, databases and Jobs in other clusters trigger nothing, because they matter only for moments.
const POLL: Duration = Duration::from_secs(2);

pub fn plan(observed: &Observed) -> Plan<SnapshotStatus, Action> {
    let (snapshot, step) = (&observed.snapshot, decide(observed));
    let mut plan = Plan::nothing(name(&step), "");
    if step == Step::Settled && snapshot.is_pending() {
        return plan;
    }
    let condition = condition(observed, &step);
    if condition.status == ConditionStatus::False {
        plan.events.push(Event::of(&condition, true));
    }
    plan.message.clone_from(&condition.message);
    plan.conditions = vec![condition];
    plan.status =
        Some(SnapshotStatus { observed_generation: snapshot.metadata.generation, conditions: Vec::new() });
    match step {
        Step::Queue(_) | Step::Wait(_) | Step::Follow(Stage::TakeOnNode, ..) => {
            plan.requeue = Requeue::In(POLL);
        }
        Step::Follow(..) if observed.hosting.is_some() => plan.requeue = Requeue::In(POLL),
        Step::Follow(_, _, Some(time)) => {
            plan.requeue = Requeue::In(time.duration_since(observed.now).unsigned_abs().max(POLL));
        }
        Step::Settled | Step::Follow(..) => {}
        Step::NotDeleted(why) => {
            let event =
                Event::warning(events::NOT_DELETED, format!("Retention cannot delete the files: {why}"));
            plan.events.push(Event { publish: PublishWhen::New, ..event });
        }
        Step::Delete => {
            let what =
                ObjectId::of::<Snapshot>(&snapshot.namespace().unwrap_or_default(), &snapshot.name_any());
            plan.effects.push(Effect::Delete { what, uid: snapshot.uid().unwrap_or_default() });
            // A Snapshot owns no Job there. That goes second, because it shows that the files are gone.
            if observed.hosting.is_some() && observed.job(Stage::DeleteFiles).is_some() {
                plan.effects.push(Effect::Act(Action::RemoveJob(Stage::DeleteFiles)));
            }
        }
        Step::Act(action) => {
            plan.disruptive = action == Action::StartJob(Stage::DeleteFiles);
            plan.effects.push(Effect::Act(action));
            plan.requeue = Requeue::In(POLL);
        }
    }
    plan
}

fn name(step: &Step) -> &'static str {
    match step {
        Step::Settled => "Settled",
        Step::Queue(_) => "Queued",
        Step::Wait(_) => "WaitForDatabase",
        Step::Follow(..) => "WaitForJob",
        Step::NotDeleted(_) => "NotDeleted",
        Step::Delete => "Delete",
        Step::Act(Action::Begin(_) | Action::Advance(_) | Action::Complete | Action::Keep) => "Record",
        Step::Act(Action::StartJob(_)) => "StartJob",
        Step::Act(Action::Fail(_)) => "Fail",
        Step::Act(Action::RemoveJob(_) | Action::RemoveRecord) => "CleanUp",
    }
}

/// The condition is False only when nothing will change any more, so that those who wait for it can stop.
fn condition(observed: &Observed, step: &Step) -> Condition {
    let snapshot = &observed.snapshot;
    if let Some((reason, why)) = snapshot.failure() {
        return Condition::copied(ready::TYPE, false, reason, why);
    }
    if let Some(stored) = &snapshot.spec.stored {
        let alarm =
            if stored.was_at_quota() { "; etcd was full, so a restore needs a larger quota" } else { "" };
        return match &*snapshot.errors() {
            [] => Condition::new(
                ready::TYPE,
                true,
                ready::STORED,
                format!("{}{alarm}", stored.s3.place(&stored.path)),
            ),
            errors => Condition::new(ready::TYPE, false, reason::INVALID_SPEC, ValidationError::join(errors)),
        };
    }
    let reason = match observed.record.as_ref().map(|(record, _)| record.stage) {
        None => ready::WAITING,
        Some(Stage::Take | Stage::TakeOnNode) => ready::TAKING,
        Some(_) => ready::VERIFYING,
    };
    let message = match step {
        Step::Queue(_) => "Waiting for other Snapshots to finish (--snapshot-concurrency)".to_owned(),
        Step::Follow(Stage::TakeOnNode, message, _) => {
            format!("In kube-system of the workload cluster: {message}")
        }
        Step::Follow(_, message, _) if observed.hosting.is_some() => {
            format!("In the hosting cluster: {message}")
        }
        Step::Wait(message) | Step::Follow(_, message, _) => message.clone(),
        _ => String::new(),
    };
    Condition::new(ready::TYPE, ConditionStatus::Unknown, reason, message)
}
