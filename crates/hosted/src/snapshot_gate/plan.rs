//! The Snapshots before what cannot be taken back: an upgrade, a deletion, and giving up data.

use api::Snapshot;
use api::backup::SKIPPED_SNAPSHOT;
use api::reasons::cluster::deleting;
use api::reasons::cluster::events::DELETED_WITHOUT_SNAPSHOT;
use api::snapshot::KEEP;
use kube::ResourceExt as _;
use reconcile::{Condition, Effect, Event, ObjectId, Plan};
use serde_json::json;

use crate::action::Action;
use crate::decide::Step;
use crate::observed::Observed;
use crate::plan::{ClusterPlan, annotate, annotate_cluster};
use crate::quorum_recovery::stored::Stage;
use crate::situation::Situation;
use crate::{restore, snapshot_gate, status};

/// The request goes along with other steps, so that a store which is broken ends no maintenance.
pub(crate) fn accompany(plan: &mut ClusterPlan, situation: &Situation<'_>, step: &Step) {
    let observed = situation.observed;
    if let Some(held) = situation.held_upgrade.as_ref().filter(|_| !matches!(step, Step::Refuse(..))) {
        held.wait.add_to(plan, observed.now);
    }
    if let Some(value) = snapshot_gate::used_skip(observed).filter(|_| !plan.disruptive) {
        plan.independent.push(annotate_cluster(observed, &json!({SKIPPED_SNAPSHOT: value})));
    }
    if matches!(step, Step::StartEmpty) {
        // This step is taken only once, so it must not succeed without them.
        plan.effects.splice(..0, keep_all(observed));
    } else if observed.quorum_recovery().is_some_and(|it| it.stage == Stage::Rewriting) {
        plan.independent.extend(keep_all(observed));
    }
}

/// Any Snapshot may have writes that the cluster gives up, because none tells its revision (H-164).
fn keep_all(observed: &Observed) -> impl Iterator<Item = Effect<Action>> {
    let may_expire = |it: &&Snapshot| {
        it.trigger().is_some() && it.failure().is_none() && !it.annotations().contains_key(KEEP)
    };
    observed.restore.before.snapshots.iter().filter(may_expire).map(|it| {
        let what = ObjectId::of::<Snapshot>(&observed.metadata.namespace, &it.name_any());
        annotate(what, &it.uid().unwrap_or_default(), &json!({KEEP: "true"}))
    })
}

/// The plan of a deletion that deletes nothing yet.
pub(crate) fn deletion(observed: &Observed) -> Option<ClusterPlan> {
    let wait = snapshot_gate::deletion(observed)?;
    let reason = wait.reason(deleting::TAKING_SNAPSHOT, deleting::SNAPSHOT_FAILED);
    let condition = Condition::new(deleting::TYPE, true, reason, &wait.message);
    let mut plan = Plan::nothing(reason.name, &wait.message);
    (plan.status, plan.conditions) = status::of_deleted(observed, &wait.message);
    plan.events.push(Event::of(&condition, wait.has_failed));
    plan.conditions.retain(|it| it.type_ != deleting::TYPE);
    plan.conditions.push(condition);
    // `spec.backup` may have been set only just now.
    plan.independent.extend(restore::plan::first_record(observed));
    wait.add_to(&mut plan, observed.now);
    Some(plan)
}

/// The warning for the last step of a deletion whose Snapshot could not be taken.
pub(crate) fn missed(observed: &Observed) -> Option<Event> {
    snapshot_gate::lacking_at_deletion(observed)
        .map(|_| Event::warning(DELETED_WITHOUT_SNAPSHOT, DELETED_WITHOUT_SNAPSHOT.meaning))
}
