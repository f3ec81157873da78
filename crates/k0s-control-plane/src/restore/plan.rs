//! The effects of a step, and when to look again.

use std::time::Duration;

use cluster_api::names::ANNOTATION_CONTROL_PLANE_HOOK as HOOK;
use jiff::SignedDuration;
use reconcile::{Effect, Requeue};
use serde_json::json;

use super::Step;
use super::stored::{Action, Phase, RECORD, RestoreRecord, Run};
use crate::action;
use crate::observed::annotations::DANGLING;
use crate::observed::{Observed, patch};

/// The Secrets of a store are not watched, and neither is the original of a copy.
const REQUEUE_AFTER: Duration = Duration::from_secs(15);
/// Each check downloads the whole Snapshot.
const RETRY: SignedDuration = SignedDuration::from_mins(2);

pub fn effects(observed: &Observed, step: &Step) -> Vec<Effect<action::Action>> {
    let mut record = observed.restore.record.clone();
    let run = record.run.take().unwrap_or_default();
    let act = |action| Effect::Act(action::Action::Restore(action));
    let write = |record: RestoreRecord, run: Option<Run>| {
        let mut annotations = json!({ RECORD: json!(RestoreRecord { run, ..record }).to_string() });
        if *step == Step::Enter(Phase::Founding) {
            // The new etcd has none of these members.
            annotations[DANGLING] = json!(null);
        }
        patch::record(observed, &annotations)
    };
    let enter = |phase| Run { phase, failure: None, retry: None, ..run.clone() };
    match step.clone() {
        Step::Begin(run) => vec![write(record, Some(run))],
        Step::StartCopy => vec![act(Action::StartCopy)],
        Step::RecordFailure(why) => {
            let (failure, retry) = (Some(why), observed.now.checked_add(RETRY).ok());
            vec![write(record, Some(Run { failure, retry, ..run.clone() }))]
        }
        Step::RecordCopy(sha256) => vec![write(record, Some(Run { sha256, ..enter(Phase::Checked) }))],
        Step::RemoveCopyJob => vec![act(Action::RemoveCopyJob)],
        Step::RestoreKeys => vec![act(Action::RestoreKeys)],
        Step::RestoreKeyring => vec![act(Action::RestoreKeyring)],
        Step::Commit => {
            let hosts =
                observed.machines.iter().filter_map(|it| Some(it.peer_address()?.to_string())).collect();
            let record = RestoreRecord {
                restores: record.restores.saturating_add(1),
                hosts,
                ..RestoreRecord::default()
            };
            vec![write(record, Some(enter(Phase::Releasing)))]
        }
        Step::Release => {
            let held = observed.machines.iter().filter(|it| it.object.is_deleting() && it.has(HOOK));
            held.map(|it| patch::annotate(&it.object, &json!({ HOOK: null }))).collect()
        }
        Step::Enter(phase) => vec![write(record, Some(enter(phase)))],
        Step::Tidy => {
            let record = RestoreRecord { restored: Some(run.snapshot.clone()), ..record };
            vec![act(Action::Tidy), write(record, Some(enter(Phase::Discarding)))]
        }
        Step::StartDiscard => vec![act(Action::StartDiscard)],
        Step::End(_) => vec![act(Action::RemoveRemains), write(record, None)],
        Step::Idle
        | Step::WaitForSnapshot
        | Step::Refuse(_)
        | Step::WaitForCopy(_)
        | Step::WaitForUser
        | Step::Found
        | Step::WaitForDiscard => Vec::new(),
    }
}

pub fn next(observed: &Observed) -> Requeue {
    let own = &observed.restore;
    if own.record.run.is_some() || own.has_original { Requeue::In(REQUEUE_AFTER) } else { Requeue::OnChange }
}
