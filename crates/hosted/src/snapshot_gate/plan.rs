//! The Snapshots before what cannot be taken back: an upgrade, a deletion, and giving up data.

use api::Snapshot;
use api::backup::SKIPPED_SNAPSHOT;
use api::reasons::cluster::deleting;
use api::reasons::cluster::events::DELETED_WITHOUT_SNAPSHOT;
use api::snapshot::KEEP;
use kube::ResourceExt as _;
use reconcile::{Condition, Effect, Event, ObjectId, Plan, Requeue};
use serde_json::json;

use super::HeldUpgrade;
use crate::action::Action;
use crate::observed::Observed;
use crate::plan::{ClusterPlan, annotate, annotate_cluster};
use crate::proposal::{Proposal, Writes};
use crate::situation::Situation;
use crate::{restore, snapshot_gate, status};

/// The request goes along with other steps, so that a store which is broken ends no maintenance.
pub(crate) fn propose<'a>(Situation { observed, held_upgrade, .. }: &Situation<'_>) -> Proposal<'a> {
    let waiting = held_upgrade.as_ref().map_or_default(|HeldUpgrade { reason, wait, .. }| {
        let requeue =
            wait.again.map_or_default(|at| Requeue::In(at.duration_since(observed.now).unsigned_abs()));
        let request = Writes::independent(wait.request.clone().map(Effect::create));
        Proposal::wait(reason.name, &wait.message)
            .along(|step, is_disruptive| !step.is_refusal() && !is_disruptive, request)
            .along(|step, _| !step.is_refusal(), Writes { requeue, ..Writes::default() })
    });
    let skipped = snapshot_gate::used_skip(observed)
        .map(|it| annotate_cluster(observed, &json!({SKIPPED_SNAPSHOT: it})));
    let kept = observed.gives_up_members().then(|| keep_all(observed)).into_iter().flatten();
    waiting
        .along(|_, is_disruptive| !is_disruptive, Writes::independent(skipped))
        .along(|_, _| true, Writes::independent(kept))
}

/// Any Snapshot may have writes that the cluster gives up, because none tells its revision (H-164).
pub(crate) fn keep_all(observed: &Observed) -> impl Iterator<Item = Effect<Action>> {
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
