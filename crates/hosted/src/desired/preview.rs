//! The objects that follow from a spec, before any of them is written.

use cluster_api::ValidationError;
use kube::api::DynamicObject;
use serde_json::{Value, json};

use super::Desired;
use crate::observed::Observed;
use crate::observed::quota::Shortage;
use crate::resources::customise::{self, Customised};
use crate::resources::inventory::{self, Item, Part};
use crate::resources::sample::{as_new, template, with_address};
use crate::resources::template::INPUTS;
use crate::resources::{config, inputs, routes};
use crate::storage::volumes;

/// The objects with fields that come from the spec, after the changes of the user.
pub fn objects(observed: &Observed, desired: &Desired<'_>) -> Result<Vec<Customised>, ValidationError> {
    with_address(desired, |discovered| config::config(desired, discovered, None))?;
    let set = |part, target, replicas| {
        let mut set =
            volumes::stateful_set(observed, desired, part, replicas, &as_new(template(desired, target)));
        let live = observed.sets().find(|live| Some(&live.name) == set.metadata.name.as_ref());
        if live.and_then(|live| live.fact.go.as_ref()).is_some_and(|go| go.rolls_itself) {
            // Ours is refused until the conversion has begun.
            set.data["spec"]["updateStrategy"]["type"] = "RollingUpdate".into();
        }
        Some(set)
    };
    let build = |part: Part| with_address(desired, |discovered| part.build(desired, Some(discovered)));
    let parts = inventory::needed(desired).filter_map(|Item { part, .. }| match part {
        Part::ControlPlane => set(part, customise::CONTROL_PLANE, desired.spec.effective_replicas()),
        Part::Etcd => set(part, customise::ETCD, observed.etcd.as_ref().map_or(1, |set| set.fact.replicas)),
        Part::Service | Part::Policy => build(part),
        // Of the others only patches can be wrong.
        _ => build(part).filter(|object| customise::sources(desired, object).is_some()),
    });
    let routes = routes::desired_routes(desired, &observed.routes, true);
    let all = parts.chain(routes.iter().map(|route| route.object(desired)));
    all.map(|object| customise::apply(desired, object)).collect()
}

/// Whether this is a StatefulSet whose running pods the spec would replace.
pub fn replaces_pods(observed: &Observed, desired: &Desired<'_>, object: &DynamicObject) -> bool {
    let (set, pods, inputs) = match customise::target(object) {
        Some(customise::CONTROL_PLANE) => (
            &observed.control_plane,
            &observed.pods,
            inputs::control_plane(desired, observed.source.digest()),
        ),
        Some(customise::ETCD) => (&observed.etcd, &observed.etcd_pods, inputs::etcd(desired)),
        _ => return false,
    };
    !pods.is_empty() && set.as_ref().is_some_and(|set| set.annotation(INPUTS) != Some(&inputs))
}

/// A pod of a StatefulSet. Much is checked only when one is created, such as its priority class and Pod Security.
pub fn pod_of(set: &DynamicObject) -> Option<DynamicObject> {
    let mut pod = set.data.pointer("/spec/template")?.clone();
    let claims = set.data["spec"]["volumeClaimTemplates"].as_array().into_iter().flatten();
    let volume = |name: &Value| json!({"name": name, "persistentVolumeClaim": {"claimName": name}});
    pod.pointer_mut("/spec/volumes")?
        .as_array_mut()?
        .extend(claims.map(|claim| volume(&claim["metadata"]["name"])));
    let mut pod =
        reconcile::pods_of(("apps/v1", "StatefulSet"), set.metadata.name.as_ref()?, &[pod]).pop()?;
    pod["metadata"]["namespace"] = json!(set.metadata.namespace);
    (pod["apiVersion"], pod["kind"]) = (json!("v1"), json!("Pod"));
    serde_json::from_value(pod).ok()
}

/// Whether the refusal of such a pod would outlast the pod that it replaces, which a quota still counts. An overdrawn quota
/// would not even admit that one again, but asking for less is a way out of it.
pub fn is_lasting(observed: &Observed, desired: &Desired<'_>, set: &DynamicObject, refusal: &str) -> bool {
    let Some(shortage) = Shortage::parse(refusal) else { return true };
    let spec = &set.data["spec"];
    let fits = observed.sets().filter(|live| Some(&live.name) == set.metadata.name.as_ref()).any(|live| {
        spec["replicas"].as_i64() < Some(live.fact.replicas.into())
            || shortage.admits_change(&live.fact.template(), &spec["template"])
    });
    replaces_pods(observed, desired, set) && (shortage.is_hopeless() || !fits)
}

/// What users should know about changes that are applied without an error: that they have no effect.
pub fn remarks(observed: &Observed, desired: &Desired<'_>) -> Vec<String> {
    if !desired.spec.is_customised() {
        return Vec::new();
    }
    let all = objects(observed, desired).unwrap_or_default();
    let mut remarks = Vec::new();
    for (index, patch) in desired.spec.patches.iter().enumerate() {
        let target = (&*patch.target.kind, &*patch.target.component);
        if target != customise::ENTRYPOINT
            && all.iter().all(|one| customise::target(&one.object) != Some(target))
        {
            let (kind, component) = target;
            remarks.push(format!(
                "spec.patches[{index}] has no effect: there is no {kind} of component {component} to patch"
            ));
        }
    }
    for Customised { object, restored } in all.iter().filter(|one| !one.restored.is_empty()) {
        let sources = customise::sources(desired, object).unwrap_or_default();
        remarks.push(format!("{sources} cannot change {}", restored.join(", ")));
    }
    remarks.dedup();
    remarks
}
