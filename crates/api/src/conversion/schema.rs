//! The schema of v1beta1.

use serde_json::{Value, json};

use super::{Part, with_names_of};
use crate::kinds::{Kind, Version};
use crate::{cel, schema};

const RULES: &str = "x-kubernetes-validations";

/// Turns the schema of a whole object in v1beta2 into that of v1beta1.
pub(crate) fn make_schema_of_v1beta1(kind: &Kind, root: &mut Value) {
    for (place, part) in kind.former {
        let place = at(root, place);
        for (old, new) in part.moves() {
            let field = take(place, new);
            *at(place, old) = field;
        }
        complete(place, *part);
    }
    for rule in root.get_mut(RULES).and_then(Value::as_array_mut).into_iter().flatten() {
        if kind.former.iter().any(|(_, part)| *part == Part::Token) {
            rule["rule"] =
                rule["rule"].as_str().unwrap_or_default().replace("clusterName", "clusterRef").into();
        }
    }
    rename_in_texts(kind, root);
}

fn at<'a>(schema: &'a mut Value, path: &str) -> &'a mut Value {
    path.split('.').fold(schema, |schema, key| &mut schema["properties"][key])
}

/// The parent stays, even without fields, because an object may have it.
fn take(place: &mut Value, path: &str) -> Value {
    let (parent, key) = match path.rsplit_once('.') {
        Some((parent, key)) => (at(place, parent), key),
        None => (place, path),
    };
    if let Some(rules) = parent.get_mut(RULES).and_then(Value::as_array_mut).filter(|_| path != key) {
        rules.retain(|rule| !rule["rule"].as_str().is_some_and(|text| text.contains(&format!("self.{key}"))));
    }
    parent["properties"].as_object_mut().and_then(|fields| fields.shift_remove(key)).unwrap_or_default()
}

fn remove(schema: &mut Value, key: &str) {
    if let Some(keys) = schema.as_object_mut() {
        keys.shift_remove(key);
    }
}

/// What does not follow from the moves: fields, defaults and bounds that only one version has.
fn complete(place: &mut Value, part: Part) {
    match part {
        Part::Hosted => {
            remove(at(place, "storage.type"), "default");
            at(place, "storage.type")["description"] =
                "`etcd`, `kine` or `nats`. Default: `kine` if a data source is set, otherwise `etcd`. Needed only for \
                 sqlite (`kine` without a data source) and NATS. Cannot be changed later."
                    .into();
            for rule in place.get_mut(RULES).and_then(Value::as_array_mut).into_iter().flatten() {
                rule["rule"] = cel::hosted_rule_in_v1beta1(rule["rule"].as_str().unwrap_or_default()).into();
            }
        }
        Part::Host => {
            remove(at(place, "provisioner.type"), "default");
            remove(at(place, "provisioner.platform"), "default");
            cel::ignition_in_v1beta1(place);
        }
        Part::Token => cluster_reference(place),
        Part::ControlPlaneStatus => control_plane_status(place),
        Part::RemoteClusterStatus => {
            at(place, "ready")["default"] = false.into();
            remove(at(place, "initialization"), "minProperties");
        }
        _ => {}
    }
}

fn cluster_reference(spec: &mut Value) {
    spec["required"] = json!(["clusterRef"]);
    spec["properties"]["clusterRef"] = json!({
        "type": "object", "description": "The `k0smotron.io` Cluster.", "required": ["name"],
        "properties": {
            "name": {"type": "string", "description": "Its name."},
            "namespace": {"type": "string", "description":
                "Its namespace. Default: that of the request. A Cluster in another one must allow requests from here."},
        },
    });
}

fn control_plane_status(status: &mut Value) {
    let boolean = |description| json!({"type": "boolean", "description": description});
    status["properties"]["initialized"] = boolean("The same as `initialization.controlPlaneInitialized`.");
    status["properties"]["ready"] = boolean("Whether a replica is ready.");
    status["properties"]["unavailableReplicas"] = json!({"type": "integer", "format": "int32", "description": "Number of replicas that are not available."});
    remove(at(status, "initialization"), "minProperties");
    status["default"]["initialized"] = false.into();
    status["default"]["ready"] = false.into();
    if let Some(type_) = status.pointer_mut("/default/conditions/0/type") {
        *type_ = "ControlPlaneReady".into();
    }
}

fn rename_in_texts(kind: &Kind, schema: &mut Value) {
    let rename = |text: Option<&mut Value>| {
        if let Some(Value::String(text)) = text {
            *text = with_names_of(Version::V1Beta1, kind, text);
        }
    };
    rename(schema.get_mut("description"));
    for rule in schema.get_mut(RULES).and_then(Value::as_array_mut).into_iter().flatten() {
        rename(rule.get_mut("message"));
    }
    if schema.get(schema::KUBERNETES_TYPE).is_none() {
        schema::children(schema).for_each(|child| rename_in_texts(kind, child));
    }
}
