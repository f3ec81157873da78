//! The writes that grow, replace or correct volumes.

use api::HostedCluster;
use api::reasons::cluster::events as event;
use reconcile::{Effect, Event, Guard, ObjectId};
use serde_json::json;

use super::replacement::{self, Replace};
use super::retention::Keep;
use super::{data_volume, unbound};
use crate::action::Action;
use crate::decide::Step;
use crate::plan::{ClusterPlan, SOON, until};
use crate::preflight::disrupt;
use crate::preflight::permits::Permit;
use crate::resources;
use crate::resources::plan::declare;
use crate::situation::Situation;

/// The StatefulSet goes first, or it would create the PVCs again.
pub(crate) fn correct_volumes(
    plan: &mut ClusterPlan,
    Situation { observed, desired, .. }: &Situation<'_>,
    permit: Permit,
) {
    let Some(unbound::Outdated { set, claims }) = unbound::next(observed, desired) else { return };
    plan.effects.extend(set.map(|set| disrupt::delete_set(permit, observed, set)));
    plan.effects.extend(claims.iter().map(|claim| disrupt::delete_claim(permit, observed, claim)));
    plan.disruptive = true;
    let message = "PVCs that have never had a volume are created again, as the spec describes them";
    plan.events.push(Event::normal(event::VOLUMES_CORRECTED, message));
}

/// Records the type of the data volume, for older managers and for the time when none runs.
pub(crate) fn record_volume(Situation { observed, .. }: &Situation<'_>) -> Option<Effect<Action>> {
    Some(Effect::Patch {
        what: ObjectId::of::<HostedCluster>(&observed.metadata.namespace, &observed.metadata.name),
        guard: Guard::Uid(observed.metadata.uid.clone()),
        patch: json!({"metadata": data_volume::to_record(observed)?}),
    })
}

/// Everything else is still declared, because a policy may refuse these steps for a long time.
pub(crate) fn replace(plan: &mut ClusterPlan, situation: &Situation<'_>, name: &str, step: &Replace) {
    let observed = situation.observed;
    let Some(set) = observed.sets().find(|set| set.name == name) else { return };
    declare(plan, situation, &Step::Replace(name.to_owned(), step.clone()));
    resources::plan::leave_out(plan, name);
    plan.effects.extend(replacement::effects(observed, &situation.desired, set, step));
    plan.disruptive = *step == Replace::Delete;
    match step {
        Replace::Keep(Keep::Wait(at)) => plan.requeue = plan.requeue.or_sooner(until(observed, *at)),
        // A change of the status alone triggers no reconcile.
        Replace::Confirm => plan.requeue = plan.requeue.or_sooner(SOON),
        _ => {}
    }
}
