//! What `machineTemplate` changes on existing Machines: labels, annotations, timeouts, readiness gates and taints.
//!
//! Each Machine has a record of what it got from the template. So what a user removes there can be told from what others
//! have added to the Machine.

use api::K0sControlPlaneSpec;
use api::records::{ADDRESSES, JOINED_AT, LEAVES_AT_SHUTDOWN};
use api::shared::LabelsAndAnnotations;
use cluster_api::Machine;
use cluster_api::names::{
    ANNOTATION_CERTIFICATES_EXPIRY, ANNOTATION_CLONED_FROM_GROUP_KIND, ANNOTATION_CLONED_FROM_NAME,
    ANNOTATION_CONTROL_PLANE_HOOK, ANNOTATION_REMEDIATE_MACHINE, ANNOTATION_REMEDIATION_FOR,
    LABEL_CLUSTER_NAME, LABEL_CONTROL_PLANE, LABEL_CONTROL_PLANE_NAME, LABEL_WATCH_FILTER,
};
use kube::ResourceExt;
use reconcile::{Effect, Guard, ObjectId};
use serde_json::{Map, Value, json};

use crate::action::Action;
use crate::adoption;
use crate::observed::annotations::{
    AUDIT_RULES, CONFIG, CONFIG_HASH, CREATED_FROM, DISCARD, ENDPOINT_SETTINGS, FIXED, FORMER_ENDPOINT,
    JOINING_SINCE, NODE_LOCAL_CONFIG, RENEWAL_NOT_BEFORE, SKIP_LEAVE, TEMPLATE, UNHEALTHY_SINCE,
};
use crate::observed::{Observed, OwnMachine, WORKER_ENABLED};
use crate::resources::label;

/// Labels and annotations on which decisions about single Machines depend. A template can neither set nor remove them,
/// except that it chooses between the two values of the control-plane label.
const OURS: [&str; 37] = [
    api::records::restart::REQUEST,
    api::records::restart::ANSWER,
    api::records::CA_KEYS_IN_DATA,
    api::records::KEEPS_CLUSTER,
    DISCARD,
    NODE_LOCAL_CONFIG,
    RENEWAL_NOT_BEFORE,
    api::records::survey::REQUESTED,
    api::records::survey::ANSWER,
    LABEL_CLUSTER_NAME,
    LABEL_CONTROL_PLANE,
    LABEL_CONTROL_PLANE_NAME,
    WORKER_ENABLED,
    ANNOTATION_CONTROL_PLANE_HOOK,
    ANNOTATION_CLONED_FROM_NAME,
    ANNOTATION_CLONED_FROM_GROUP_KIND,
    ANNOTATION_REMEDIATION_FOR,
    ANNOTATION_REMEDIATE_MACHINE,
    ANNOTATION_CERTIFICATES_EXPIRY,
    SKIP_LEAVE,
    JOINED_AT,
    JOINING_SINCE,
    UNHEALTHY_SINCE,
    LEAVES_AT_SHUTDOWN,
    CONFIG,
    CONFIG_HASH,
    CREATED_FROM,
    ENDPOINT_SETTINGS,
    ADDRESSES,
    api::records::founder::RESTORES_FROM,
    adoption::facts::ADOPTED,
    workload::REFERENCED_CONTENT,
    workload::keys::on_host::ENCRYPTION_KEYS,
    AUDIT_RULES,
    FIXED,
    FORMER_ENDPOINT,
    TEMPLATE,
];

fn is_free(observed: &Observed, key: &str) -> bool {
    !OURS.contains(&key) && (key != LABEL_WATCH_FILTER || !observed.object.labels().contains_key(key))
}

/// The labels and annotations for new objects.
pub fn metadata(observed: &Observed) -> LabelsAndAnnotations {
    let mut given = observed.object.spec.machine_template.metadata.clone().unwrap_or_default();
    for map in [&mut given.labels, &mut given.annotations] {
        map.retain(|key, _| is_free(observed, key));
    }
    given
}

/// What is recorded on a Machine.
pub fn record(spec: &K0sControlPlaneSpec) -> Value {
    let metadata = spec.machine_template.metadata.clone().unwrap_or_default();
    k0s::sorted(&json!({ "metadata": metadata, "spec": k0s::canonical(&json!(spec.machine_settings())) }))
}

/// The patches for one Machine at a time, its record last. Machines that are being deleted get them too, because a
/// shorter timeout is how users end a drain.
pub fn effects(observed: &Observed) -> Vec<Effect<Action>> {
    let desired = record(&observed.object.spec);
    let mut all = observed.machines.iter().filter(|machine| machine.has(ANNOTATION_CONTROL_PLANE_HOOK));
    all.find_map(|machine| patches(observed, machine, &desired)).unwrap_or_default()
}

fn patches(observed: &Observed, machine: &OwnMachine, desired: &Value) -> Option<Vec<Effect<Action>>> {
    let former: Value =
        machine.annotation(TEMPLATE).and_then(|text| serde_json::from_str(text).ok()).unwrap_or_default();
    if former == *desired || !machine.is_read() {
        return None;
    }
    let changed = |key: &str| {
        let mut changes = changes(&former["metadata"][key], &desired["metadata"][key]);
        changes.retain(|name, value| {
            let chooses = key == "labels" && name == LABEL_CONTROL_PLANE;
            is_free(observed, name)
                || (chooses && value.as_str().is_some_and(|it| label::VALUES.contains(&it)))
        });
        changes
    };
    let (labels, annotations) = (changed("labels"), changed("annotations"));
    let mut patch = json!({ "metadata": { "labels": labels, "annotations": annotations } });
    let parts = machine.parts().filter(|_| !labels.is_empty() || !annotations.is_empty());
    let mut effects: Vec<_> = parts
        .map(|(what, uid)| Effect::Patch { what, guard: Guard::Uid(uid), patch: patch.clone() })
        .collect();

    patch["metadata"]["annotations"][TEMPLATE] = desired.to_string().into();
    let mut spec = changes(&former["spec"], &desired["spec"]);
    if let Some(deletion) = spec.get_mut("deletion").filter(|it| it.is_object()) {
        *deletion = changes(&former["spec"]["deletion"], deletion).into();
    }
    patch["spec"] = spec.into();
    let what = ObjectId::of::<Machine>(observed.namespace(), machine.name());
    effects.push(Effect::Patch { what, guard: Guard::Uid(machine.object.uid()?), patch });
    Some(effects)
}

/// The members that differ, and null for those that are gone.
fn changes(former: &Value, desired: &Value) -> Map<String, Value> {
    let keys = [former, desired].into_iter().filter_map(Value::as_object).flat_map(Map::keys);
    keys.filter(|key| former[key] != desired[key]).map(|key| (key.clone(), desired[key].clone())).collect()
}
