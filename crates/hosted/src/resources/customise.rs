//! Changes of generated objects by `podTemplate` and `patches`, in this order (H-41).
//!
//! They are applied before any comparison, so a customised cluster is as quiet as any other. Afterwards the [`guard`]
//! restores what the controller depends on.

mod guard;
mod json_patch;
pub mod strategic;

use api::hosted::{Patch, PatchType, PodTemplate};
use cluster_api::ValidationError;
use kube::ResourceExt as _;
use kube::api::DynamicObject;
use serde_json::{Value, json};

use super::control_plane::FORMER_SERVICE_ACCOUNT;
use super::{readable_config, sample};
use crate::desired::Desired;
use crate::observed::labels::{COMPONENT, Component};

/// Kind and component of an object.
pub type Target<'a> = (&'a str, &'a str);

/// The ConfigMap with the k0s configuration.
pub(crate) const CONFIG: Target<'static> = ("ConfigMap", "cluster-config");
/// The script with which k0s starts. It is patched as a ConfigMap, but is a part of the pod template.
pub(crate) const ENTRYPOINT: Target<'static> = ("ConfigMap", "entrypoint");
/// The ConfigMap of the sidecars for metrics.
pub(crate) const MONITORING: Target<'static> = ("ConfigMap", "monitoring");
/// The StatefulSet of the control plane.
pub(crate) const CONTROL_PLANE: Target<'static> = ("StatefulSet", "control-plane");
/// The StatefulSet of etcd.
pub(crate) const ETCD: Target<'static> = ("StatefulSet", "etcd");

/// An object after all changes.
pub struct Customised {
    pub object: DynamicObject,
    /// The fields whose changes have no effect.
    pub restored: Vec<String>,
}

/// Kind and component of a generated object, if users may change it. The record of etcd's members and Secrets are not.
pub(crate) fn target(object: &DynamicObject) -> Option<Target<'_>> {
    let target = (object.types.as_ref()?.kind.as_str(), object.labels().get(COMPONENT)?.as_str());
    (target.0 != "Secret" && target != ("ConfigMap", Component::Etcd.as_str())).then_some(target)
}

/// The patches for a target, with their paths in the spec.
pub(crate) fn patches<'a>(
    desired: &Desired<'a>,
    target: Target<'a>,
) -> impl Iterator<Item = (String, &'a Patch)> {
    let all = desired.spec.patches.iter().enumerate();
    let matching = all.filter(move |(_, patch)| (&*patch.target.kind, &*patch.target.component) == target);
    matching.map(|(index, patch)| (format!("spec.patches[{index}]"), patch))
}

/// The pod template for a target with its path in the spec, unless it has only pull secrets, which the generated one has.
fn pod_template<'a>(desired: &Desired<'a>, target: Target<'_>) -> Option<(&'static str, &'a PodTemplate)> {
    let (path, template) = match target {
        CONTROL_PLANE => ("spec.podTemplate", desired.spec.pod_template.as_ref()?),
        ETCD => ("spec.storage.etcd.podTemplate", desired.spec.etcd()?.pod_template.as_ref()?),
        _ => return None,
    };
    let has_more = template.metadata.is_some()
        || template.spec.iter().flat_map(|spec| spec.keys()).any(|key| key != "imagePullSecrets");
    has_more.then_some((path, template))
}

/// The paths of all that changes an object, for messages; `None` if nothing does.
pub(crate) fn sources(desired: &Desired<'_>, object: &DynamicObject) -> Option<String> {
    let target = target(object)?;
    let template = pod_template(desired, target).map(|(path, _)| path.to_owned());
    let all: Vec<_> = template.into_iter().chain(patches(desired, target).map(|(path, _)| path)).collect();
    (!all.is_empty()).then(|| all.join(", "))
}

/// A digest of the changes of these targets, for [`super::inputs`]; `None` if there are none.
pub(crate) fn digest(desired: &Desired<'_>, targets: &[Target<'_>]) -> Option<String> {
    let mut all = Vec::new();
    for target in targets {
        all.extend(pod_template(desired, *target).map(|(_, template)| json!(template)));
        all.extend(patches(desired, *target).map(|(_, patch)| json!(patch)));
    }
    (!all.is_empty()).then(|| k0s::digest(&json!(all)))
}

/// Applies all changes to a generated object.
pub(crate) fn apply(desired: &Desired<'_>, generated: DynamicObject) -> Result<Customised, ValidationError> {
    let (Some(target), Some(sources)) = (target(&generated), sources(desired, &generated)) else {
        return Ok(Customised { object: generated, restored: Vec::new() });
    };
    let error = |path: &str, why: String| {
        ValidationError::new(
            path,
            "",
            format!("cannot be applied to {} {}: {why}", target.0, generated.name_any()),
        )
    };
    // The spec may not have passed validation.
    if let Some(error) = desired.spec.too_customised() {
        return Err(error);
    }
    let mut operations_left = json_patch::MOST_OPERATIONS;
    let original = json!(generated);
    let mut changed = original.clone();
    if let Some((path, template)) = pod_template(desired, target) {
        strategic::merge(&mut changed, &json!({"spec": {"template": template}}))
            .map_err(|why| error(path, why))?;
        guard::main_container_first(&mut changed, &original).map_err(|why| error(path, why))?;
    }
    for (path, Patch { patch, .. }) in patches(desired, target) {
        let applied = patch.parsed().and_then(|content| match patch.type_ {
            PatchType::Json => json_patch::apply(&mut changed, content, &mut operations_left),
            PatchType::Strategic => strategic::merge(&mut changed, &content),
            PatchType::Merge => {
                ::json_patch::merge(&mut changed, &content);
                Ok(())
            }
        });
        applied
            .and_then(|()| guard::main_container_first(&mut changed, &original))
            .map_err(|why| error(&path, why))?;
    }
    let restored = guard::restore(&mut changed, &original).map_err(|why| error(&sources, why))?;
    if let Some(pod) = changed.pointer_mut("/spec/template/spec").and_then(Value::as_object_mut)
        && let Some(account) = pod.get("serviceAccountName").cloned()
    {
        pod.insert(FORMER_SERVICE_ACCOUNT.to_owned(), account);
    }
    // Caches could not read a much larger one, so it could be neither corrected nor deleted.
    api::check_size(&changed.to_string()).map_err(|why| error(&sources, format!("the result {why}")))?;
    let mut object = serde_json::from_value(changed).map_err(|why| error(&sources, why.to_string()))?;
    reconcile::stored_differently(&mut object);
    Ok(Customised { object, restored })
}

/// The pod template of a generated StatefulSet after all changes.
pub(crate) fn template(
    desired: &Desired<'_>,
    target: Target<'_>,
    body: Value,
) -> Result<Value, ValidationError> {
    if digest(desired, &[target]).is_none() {
        return Ok(body);
    }
    let mut set = apply(desired, sample::stateful_set(desired, target, body))?.object;
    Ok(set.data["spec"]["template"].take())
}

/// Applies all changes to an object of a plan. A StatefulSet there has its final pod template already, which may be the
/// one that runs.
pub(crate) fn declared(desired: &Desired<'_>, object: &mut DynamicObject) -> Result<(), ValidationError> {
    change_declared(desired, object)?;
    // Only now, because a patch may bring secrets of its own.
    if target(object) == Some(CONFIG) {
        readable_config::hide_secrets(object);
    }
    Ok(())
}

fn change_declared(desired: &Desired<'_>, object: &mut DynamicObject) -> Result<(), ValidationError> {
    let Some(target) = target(object).filter(|_| sources(desired, object).is_some()) else { return Ok(()) };
    let mut generated = object.clone();
    let chosen = (target.0 == "StatefulSet").then(|| {
        std::mem::replace(&mut generated.data["spec"]["template"], sample::template(desired, target))
    });
    *object = apply(desired, generated)?.object;
    if let Some(chosen) = chosen {
        object.data["spec"]["template"] = chosen;
    }
    Ok(())
}

/// The text of this key of a generated ConfigMap after its patches.
pub(crate) fn text(desired: &Desired<'_>, map: DynamicObject, key: &str) -> Result<String, ValidationError> {
    let sources = sources(desired, &map).unwrap_or_default();
    let patched = apply(desired, map)?.object;
    let text = patched.data["data"][key].as_str().map(str::to_owned);
    text.ok_or_else(|| ValidationError::new(sources, "", format!("must leave a text in the key {key}")))
}
