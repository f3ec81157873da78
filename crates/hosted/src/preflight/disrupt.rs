//! The only module that ends pods, lowers replicas, removes members or deletes PVCs. Each of these takes a [`Permit`].

use api::records::KEEPS_POD;
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod};
use kube::Resource;
use reconcile::{Effect, Guard, ObjectId};
use serde_json::{Value, json};

use super::permits::{Disruption, Permit, StatefulSetRole, Urgency};
use crate::action::Action;
use crate::decide::PodRestart;
use crate::observed::Observed;
use crate::observed::facts::{Object, PodFact, PvcFact, StatefulSetFact};
use crate::resources::inventory::Part;
use crate::resources::template::{self, Template};
use crate::rollout::surplus;
use crate::situation::Situation;
use crate::storage::volumes;
use crate::takeover;

fn delete<K: Resource<DynamicType = ()>>(observed: &Observed, name: &str, uid: &str) -> Effect<Action> {
    Effect::Delete { what: ObjectId::of::<K>(&observed.metadata.namespace, name), uid: uid.to_owned() }
}

pub fn restart(_: Permit, observed: &Observed, pod: &PodRestart) -> Effect<Action> {
    delete::<Pod>(observed, &pod.name, &pod.uid)
}

pub fn force(_: Permit, pod: &PodRestart) -> Effect<Action> {
    Effect::Act(Action::ForcePod(pod.name.clone(), pod.uid.clone()))
}

pub fn remove_member(_: Permit, id: &str) -> Effect<Action> {
    Effect::Act(Action::Remove(id.to_owned()))
}

pub fn delete_pod(_: Permit, observed: &Observed, pod: &Object<PodFact>) -> Effect<Action> {
    delete::<Pod>(observed, &pod.name, &pod.uid)
}

pub fn delete_claim(_: Permit, observed: &Observed, claim: &Object<PvcFact>) -> Effect<Action> {
    delete::<PersistentVolumeClaim>(observed, &claim.name, &claim.uid)
}

pub fn delete_set(_: Permit, observed: &Observed, set: &Object<StatefulSetFact>) -> Effect<Action> {
    delete::<StatefulSet>(observed, &set.name, &set.uid)
}

/// Scales a StatefulSet to zero without declaring it.
pub fn stop(_: Permit, observed: &Observed, set: &Object<StatefulSetFact>) -> Effect<Action> {
    let what = ObjectId::of::<StatefulSet>(&observed.metadata.namespace, &set.name);
    Effect::Patch { what, guard: Guard::Uid(set.uid.clone()), patch: json!({"spec": {"replicas": 0}}) }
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
    unneeded.filter_map(|pod| Some(delete_pod(permit(pod).ok()?, observed, pod))).collect()
}

/// Whether an effect deletes a pod or lowers replicas, so that live reads must confirm it.
pub fn ends_pods(observed: &Observed, effect: &Effect<Action>) -> bool {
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
