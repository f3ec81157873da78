//! The PVC that a restore fills, and the pod that will use it.

use api::quantity;
use kube::api::DynamicObject;
use serde_json::{Value, json};

use crate::desired::Desired;
use crate::observed::Observed;
use crate::observed::data_record::CREATED_FOR;
use crate::observed::labels::clean;
use crate::resources::inventory::Part;
use crate::resources::{customise, sample};
use crate::storage::{claims, volumes};

/// The spec of the StatefulSet with the database, which may not exist yet.
pub fn set_spec(observed: &Observed, desired: &Desired<'_>) -> Value {
    let (part, target) = if desired.runs_etcd() {
        (Part::Etcd, customise::ETCD)
    } else {
        (Part::ControlPlane, customise::CONTROL_PLANE)
    };
    let plain = sample::template(desired, target);
    // A patch that does not fit is reported as an error of the spec.
    let pod = customise::template(desired, target, plain.clone()).unwrap_or(plain);
    let mut set = volumes::stateful_set(observed, desired, part, 1, &sample::as_new(pod));
    let _ = customise::declared(desired, &mut set);
    let is_larger =
        |size: &volumes::Size<'_>| Some(&size.set.name) == set.metadata.name.as_ref() && size.grows();
    if let Some(size) = volumes::sizes(observed, desired).into_iter().find(is_larger) {
        set.data["spec"]["volumeClaimTemplates"] = size.claim_templates().into();
    }
    set.data["spec"].take()
}

/// The size of the new PVC in bytes.
pub fn capacity(observed: &Observed, desired: &Desired<'_>) -> Option<u64> {
    quantity::bytes(claim(observed, desired, "").data["spec"]["resources"]["requests"]["storage"].as_str()?)
}

/// The PVC as its StatefulSet would create it. It gets the label of a PVC with data when it has been filled.
pub fn claim(observed: &Observed, desired: &Desired<'_>, restore: &str) -> DynamicObject {
    let set = set_spec(observed, desired);
    let template = &set["volumeClaimTemplates"][0];
    let map = |value: &Value| -> std::collections::BTreeMap<String, String> {
        serde_json::from_value(value.clone()).unwrap_or_default()
    };
    let (mut labels, mut annotations) =
        (map(&template["metadata"]["labels"]), map(&template["metadata"]["annotations"]));
    labels.extend(map(&set["selector"]["matchLabels"]));
    annotations.insert(CREATED_FOR.to_owned(), restore.to_owned());
    annotations.insert(volumes::ASKED.to_owned(), set["volumeClaimTemplates"].to_string());
    let (name, body) = (claims::first_with_data(desired), clean(json!({"spec": template["spec"]})));
    let mut claim =
        desired.metadata.object_with(("v1", "PersistentVolumeClaim"), &name, labels, annotations, body);
    claim.metadata.owner_references = None;
    claim
}
