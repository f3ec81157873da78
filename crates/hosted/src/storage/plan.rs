//! The writes that grow, replace or correct volumes.

use api::HostedCluster;
use api::reasons::cluster::{control_plane_up_to_date, events as event, reconciled};
use reconcile::{Effect, Event, Guard, ObjectId, Requeue};
use serde_json::json;

use super::growth::{Growth, Stage};
use super::replacement::{self, Replace};
use super::retention::Keep;
use super::{claims, data_volume, marks, status, unbound};
use crate::action::Action;
use crate::observed::count;
use crate::observed::facts::{Object, StatefulSetFact};
use crate::plan::{ClusterPlan, IN_A_MINUTE, SOON, until};
use crate::preflight::disrupt;
use crate::preflight::permits::{Disruption, Permit, StatefulSetRole, Urgency};
use crate::proposal::{Progress, Proposal, Step};
use crate::resources;
use crate::resources::plan::{Change, declare};
use crate::situation::Situation;

/// PVCs of a deleted cluster of this name may hold the only copy of its data (H-36). If they are reused, their data must fit
/// the versions and the network of this one (H-166).
pub(crate) fn refuse_former_volumes<'a>(Situation { observed, desired, .. }: &Situation<'_>) -> Proposal<'a> {
    let former = claims::former_claims(observed, desired);
    let not_reused = (!former.is_empty()).then(|| {
        format!(
            "PVCs of a deleted cluster of this name exist, and may hold the only copy of its data: {}; give \
             this cluster another name, or delete the PVCs if nobody needs that data. To reuse them \
             instead, set the annotation k0smotron.io/reuse-volumes: \"true\" on k0smotron.io Cluster {}",
            former.join(", "),
            observed.metadata.name
        )
    });
    let of_nats = || {
        let replicas = claims::other_size_of_nats(observed, desired)?;
        Some(format!(
            "the existing PVCs of NATS can be reused only with spec.replicas: {replicas}; create the cluster \
             again with that number of replicas"
        ))
    };
    let message = not_reused.or_else(|| marks::misfit(observed, desired)).or_else(of_nats);
    message.map_or_default(|it| Proposal::step(Step::refuse(reconciled::VOLUMES_OF_FORMER_CLUSTER, it)))
}

/// Deletes PVCs that have never had a volume and differ from the spec (H-176). Their StatefulSet goes first, or it would
/// create them again.
pub(crate) fn correct_volumes<'a>(Situation { observed, desired, .. }: &'a Situation<'a>) -> Proposal<'a> {
    let Some(unbound::Outdated { set, claims }) = unbound::next(observed, desired) else {
        return Proposal::default();
    };
    let write = move |plan: &mut ClusterPlan, permit: Option<Permit>| {
        plan.effects.extend(set.and_then(|set| disrupt::delete_set(permit?, observed, set)));
        plan.effects
            .extend(claims.iter().filter_map(|claim| disrupt::delete_claim(permit?, observed, claim)));
        plan.disruptive = true;
        let message = "PVCs that have never had a volume are created again, as the spec describes them";
        plan.events.push(Event::normal(event::VOLUMES_CORRECTED, message));
    };
    Proposal::step(Step::new("CorrectVolumes", "replacing PVCs that have no volume", write))
        .needs(Disruption::CorrectVolumes)
}

/// While a StatefulSet is being deleted or replaced, nobody would create a pod again, so none may restart.
pub(crate) fn await_stateful_set<'a>(situation: &'a Situation<'a>) -> Proposal<'a> {
    replacement::in_progress(situation.observed).map_or_default(|set| {
        let message = format!("StatefulSet {} is created again as soon as it is gone", set.name);
        Proposal::step(Step::declare(situation, Progress::new("ReplacingStatefulSet", message)))
    })
}

/// Replaces each StatefulSet whose volumes have grown (H-35), and waits for those that still grow.
pub(crate) fn grow<'a>(situation: &'a Situation<'a>) -> impl Iterator<Item = Proposal<'a>> {
    let Situation { observed, growths, .. } = situation;
    let waiting = (growths.first())
        .map_or_default(|growth| {
            Proposal::wait(control_plane_up_to_date::VOLUMES_GROWING.name, growth.message())
        })
        .again_at(observed, observed.space.again)
        .again(if observed.refused_expansions.is_empty() { Requeue::OnChange } else { IN_A_MINUTE });
    let grown = growths.iter().filter(|growth| growth.stage() == Stage::ReplacingStatefulSet);
    let steps = grown.filter_map(move |growth| {
        let message = format!("replacing StatefulSet {}, whose pods stay", growth.set().name);
        let step = Step::new("ReplaceStatefulSet", message, move |plan, _| replace(plan, situation, growth));
        Some(Proposal::step(step).needs(recreation(situation, growth.set())?))
    });
    steps.chain([waiting])
}

/// What the replacement of a StatefulSet needs a permit for, if it can begin. The StatefulSet is not applied during these
/// steps, so it must be as desired otherwise.
fn recreation(situation: &Situation<'_>, set: &Object<StatefulSetFact>) -> Option<Disruption> {
    if set.name != situation.desired.names.etcd() {
        let is_as_desired = situation.control_plane_applied()
            && set.fact.replicas == situation.desired.spec.effective_replicas();
        return is_as_desired
            .then_some(Disruption::Recreate(StatefulSetRole::ControlPlane, Urgency::Routine));
    }
    // For a moment no pod would be created, so none may be missing.
    let pods = count(situation.observed.etcd_pods.iter().filter(|pod| !pod.deleting).count());
    (pods >= set.fact.replicas && situation.etcd_template.as_ref().is_some_and(|template| !template.is_new))
        .then(|| Disruption::Recreate(StatefulSetRole::Etcd, situation.etcd_urgency()))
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
fn replace(plan: &mut ClusterPlan, situation: &Situation<'_>, growth: &Growth<'_>) {
    let (observed, set) = (situation.observed, growth.set());
    let step = replacement::next(observed, set);
    declare(plan, situation, Change::ReplaceStatefulSet);
    resources::plan::leave_out(plan, &set.name);
    plan.effects.extend(replacement::effects(observed, &situation.desired, set, &step));
    plan.disruptive = step == Replace::Delete;
    if let (Replace::Confirm | Replace::Delete, Some(status)) = (&step, &mut plan.status) {
        let first = situation.growths.iter().find(|it| it.set().name == set.name);
        status.volume_resize = first.map(status::of_replaced);
    }
    match step {
        Replace::Keep(Keep::Wait(at)) => plan.requeue = plan.requeue.or_sooner(until(observed, at)),
        // A change of the status alone triggers no reconcile.
        Replace::Confirm => plan.requeue = plan.requeue.or_sooner(SOON),
        _ => {}
    }
}
