//! Patches of the control plane and its Machines.

use api::K0sControlPlane;
use cluster_api::Machine;
use kube::ResourceExt;
use reconcile::{Effect, Guard, ObjectId};
use serde_json::{Value, json};

use super::Observed;
use crate::action::Action;

/// Annotates the control plane. Of two managers that try at the same time only one succeeds (I-7).
pub fn record(observed: &Observed, annotations: &Value) -> Effect<Action> {
    if_unchanged::<K0sControlPlane>(&observed.object, &json!({ "annotations": annotations }))
}

pub fn if_unchanged<K: ResourceExt<DynamicType = ()>>(object: &K, metadata: &Value) -> Effect<Action> {
    let guard = Guard::Version(object.resource_version().unwrap_or_default());
    Effect::Patch { what: id(object), guard, patch: json!({ "metadata": metadata }) }
}

pub fn annotate(machine: &Machine, annotations: &Value) -> Effect<Action> {
    let guard = Guard::Uid(machine.uid().unwrap_or_default());
    Effect::Patch { what: id(machine), guard, patch: json!({ "metadata": { "annotations": annotations } }) }
}

pub fn id<K: ResourceExt<DynamicType = ()>>(object: &K) -> ObjectId {
    ObjectId::of::<K>(&object.namespace().unwrap_or_default(), &object.name_any())
}
