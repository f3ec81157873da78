//! The only module that ends pods, lowers replicas, removes members or deletes PVCs. Each function takes a
//! [`Permit`], and returns no effect if that is for another disruption.

use api::records::KEEPS_POD;
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod, Secret};
use kube::Resource;
use reconcile::{Effect, Guard, ObjectId};
use serde_json::{Value, json};

use super::permits::{Disruption, Permit, StatefulSetRole, Urgency};
use crate::action::Action;
use crate::certificates::kept_cas;
use crate::observed::Observed;
use crate::observed::facts::{Object, PodFact, PvcFact, StatefulSetFact};
use crate::plan::{ClusterPlan, remove};
use crate::resources::inventory::Part;
use crate::resources::template::{self, Template};
use crate::rollout::surplus;
use crate::situation::Situation;
use crate::storage::{replacement, volumes};
use crate::takeover;

fn delete<K: Resource<DynamicType = ()>>(observed: &Observed, name: &str, uid: &str) -> Effect<Action> {
    Effect::Delete { what: ObjectId::of::<K>(&observed.metadata.namespace, name), uid: uid.to_owned() }
}

pub fn force(permit: Permit, pod: &Object<PodFact>) -> Option<Effect<Action>> {
    (permit.disruption() == Disruption::ForceDelete)
        .then(|| Effect::Act(Action::ForcePod(pod.name.clone(), pod.uid.clone())))
}

pub fn remove_member(permit: Permit, id: &str) -> Option<Effect<Action>> {
    matches!(permit.disruption(), Disruption::RemoveMember | Disruption::DiscardData)
        .then(|| Effect::Act(Action::Remove(id.to_owned())))
}

pub fn delete_pod(permit: Permit, observed: &Observed, pod: &Object<PodFact>) -> Option<Effect<Action>> {
    let is_in = |role: StatefulSetRole| role.pods(observed).iter().any(|it| it.name == pod.name);
    let is_permitted = match permit.disruption() {
        Disruption::Restart(role, _) => is_in(role),
        // Nothing blocks this, so it must end no member of etcd and no API server.
        Disruption::ScaleDown => {
            let serves = is_in(StatefulSetRole::ControlPlane) && pod.fact.ready_since.is_some();
            !serves && !is_in(StatefulSetRole::Etcd)
        }
        other => other == Disruption::DiscardData,
    };
    is_permitted.then(|| delete::<Pod>(observed, &pod.name, &pod.uid))
}

pub fn delete_claim(permit: Permit, observed: &Observed, claim: &Object<PvcFact>) -> Option<Effect<Action>> {
    gives_up_volumes(permit).then(|| delete::<PersistentVolumeClaim>(observed, &claim.name, &claim.uid))
}

pub fn delete_set(
    permit: Permit,
    observed: &Observed,
    set: &Object<StatefulSetFact>,
) -> Option<Effect<Action>> {
    gives_up_volumes(permit).then(|| delete::<StatefulSet>(observed, &set.name, &set.uid))
}

fn gives_up_volumes(permit: Permit) -> bool {
    matches!(permit.disruption(), Disruption::DiscardData | Disruption::CorrectVolumes)
}

/// Scales a StatefulSet to zero without declaring it.
pub fn stop(permit: Permit, observed: &Observed, set: &Object<StatefulSetFact>) -> Option<Effect<Action>> {
    let what = ObjectId::of::<StatefulSet>(&observed.metadata.namespace, &set.name);
    matches!(permit.disruption(), Disruption::ScaleToZero(_) | Disruption::DiscardData).then(|| {
        Effect::Patch { what, guard: Guard::Uid(set.uid.clone()), patch: json!({"spec": {"replicas": 0}}) }
    })
}

/// Declares a StatefulSet. It keeps its size if a smaller one is not permitted.
pub fn declare_set(
    situation: &Situation<'_>,
    set: StatefulSetRole,
    replicas: i32,
    template: &Template,
) -> Option<Effect<Action>> {
    let Situation { observed, desired, .. } = situation;
    let (live, part) =
        (set.of(observed), if set == StatefulSetRole::Etcd { Part::Etcd } else { Part::ControlPlane });
    let disruption = if replicas == 0 { Disruption::ScaleToZero(set) } else { Disruption::ScaleDown };
    let least = live.filter(|_| situation.permit(disruption).is_err()).map_or(0, |live| live.fact.replicas);
    if template::stays(template) {
        return takeover::plan::resize(observed, live?, replicas.max(least));
    }
    let mut object = volumes::stateful_set(observed, desired, part, replicas.max(least), template);
    // `persist` deletes this one while the reconcile waits for the API. Without a uid, the apply would bring the emptyDir back.
    if observed.metadata.labels.contains_key(KEEPS_POD) {
        object.metadata.uid = live.map(|set| set.uid.clone());
    }
    Some(Effect::apply(object))
}

/// Deletes the pods that their StatefulSet fails to remove.
pub fn surplus_pods(situation: &Situation<'_>) -> Vec<Effect<Action>> {
    let observed = situation.observed;
    let unneeded =
        surplus::stuck(observed).into_iter().filter(|pod| pod.ordinal() >= Some(situation.replicas));
    let permit = |pod: &Object<PodFact>| match pod.fact.ready_since {
        Some(_) => situation.permit(Disruption::Restart(StatefulSetRole::ControlPlane, Urgency::Repair)),
        None => situation.permit(Disruption::ScaleDown),
    };
    unneeded.filter_map(|pod| delete_pod(permit(pod).ok()?, observed, pod)).collect()
}

/// Whether a plan rests on something that a cache may show wrongly, whichever step has made it.
pub fn needs_live_reads(observed: &Observed, plan: &ClusterPlan) -> bool {
    // The record of a StatefulSet may be deleted only if that exists again.
    let deletes_record = replacement::records(observed)
        .any(|record| plan.effects.contains(&remove::<Secret>(observed, &record.name, &record.uid)));
    // The cache may still show the PVCs that a user has deleted in order to start empty.
    let reuses_cas = plan.effects.iter().any(|effect| {
        matches!(effect, Effect::Act(Action::MakeKeys { cas, .. }) if cas.iter().any(|ca| kept_cas::is_reused(observed, *ca)))
    });
    deletes_record || reuses_cas || plan.all_effects().any(|effect| ends_pods(observed, effect))
}

/// Whether an effect deletes a pod or lowers replicas.
fn ends_pods(observed: &Observed, effect: &Effect<Action>) -> bool {
    let lowers = |name: Option<&String>, body: &Value| {
        let live = observed.sets().find(|set| Some(&set.name) == name);
        live.zip(body["spec"]["replicas"].as_i64())
            .is_some_and(|(live, replicas)| replicas < live.fact.replicas.into())
    };
    match effect {
        Effect::Delete { what, .. } => what.resource.kind == "Pod",
        Effect::Apply(object) => lowers(object.metadata.name.as_ref(), &object.data),
        Effect::Patch { what, patch, .. } => lowers(Some(&what.name), patch),
        _ => false,
    }
}
