//! The requests for the Snapshots before an upgrade and before a deletion.

use api::reasons::cluster::{deleting, events::DELETED_WITHOUT_SNAPSHOT};
use reconcile::{Condition, Event, Plan};

use super::ClusterPlan;
use crate::cluster::decide::Step;
use crate::cluster::model::observed::Observed;
use crate::cluster::rules::recovery::before;
use crate::cluster::situation::Situation;
use crate::cluster::status;

/// The request goes along with other steps, so that a store which is broken ends no maintenance.
pub(super) fn accompany(plan: &mut ClusterPlan, situation: &Situation<'_>, step: &Step) {
    if let Some(held) = situation.held_upgrade.as_ref().filter(|_| !matches!(step, Step::Refuse(..))) {
        held.wait.add_to(plan, situation.seen.now);
    }
}

/// The plan of a deletion that deletes nothing yet.
pub(super) fn deletion(seen: &Observed) -> Option<ClusterPlan> {
    let wait = before::deletion(seen)?;
    let reason = wait.reason(deleting::TAKING_SNAPSHOT, deleting::SNAPSHOT_FAILED);
    let condition = Condition::new(deleting::TYPE, true, reason, &wait.message);
    let mut plan = Plan::nothing(reason.name, &wait.message);
    (plan.status, plan.conditions) = status::of_deleted(seen, &wait.message);
    plan.events.push(Event::of(&condition, wait.has_failed));
    plan.conditions.retain(|it| it.type_ != deleting::TYPE);
    plan.conditions.push(condition);
    // `spec.backup` may have been set only just now.
    plan.independent.extend(super::recovery::first_record(seen));
    wait.add_to(&mut plan, seen.now);
    Some(plan)
}

/// The warning for the last step of a deletion whose Snapshot could not be taken.
pub(super) fn missed(seen: &Observed) -> Option<Event> {
    before::lacking_at_deletion(seen)
        .map(|_| Event::warning(DELETED_WITHOUT_SNAPSHOT, DELETED_WITHOUT_SNAPSHOT.meaning))
}
