//! What a support bundle takes of an object. A password may be in any text that a user has written, so texts are copied only
//! if they are known to be something else.

use std::collections::{BTreeSet, HashMap};

use api::kinds::{Kind, Version};
use api::time_to_live::DELETE_AFTER;
use serde_json::{Map, Value, json};

use super::collect::{is_audit, remove_messages};
use crate::object::{name, text};

/// Managed fields are missing here, because they repeat the keys of maps.
const METADATA: [&str; 9] = [
    "name",
    "namespace",
    "uid",
    "generation",
    "creationTimestamp",
    "deletionTimestamp",
    "finalizers",
    "ownerReferences",
    "labels",
];
/// What is copied of the specs of other kinds than ours.
const OF_OTHER_SPECS: [&str; 17] = [
    "replicas",
    "paused",
    "version",
    "clusterName",
    "controlPlaneRef",
    "controlPlaneEndpoint",
    "infrastructureRef",
    "bootstrap",
    "providerID",
    "failureDomain",
    "nodeName",
    "type",
    "ports",
    "clusterIPs",
    "storageClassName",
    "volumeName",
    "resources",
];
pub const OF_EVENTS: [&str; 8] =
    ["type", "reason", "message", "involvedObject", "count", "firstTimestamp", "lastTimestamp", "eventTime"];

pub struct Copier {
    /// The names of the objects in the bundle.
    names: BTreeSet<String>,
    schemas: HashMap<&'static str, Value>,
    withheld: Withheld,
}

/// The texts that were not copied.
#[derive(Default)]
pub struct Withheld {
    /// Messages may quote parts of these.
    pub of_specs: BTreeSet<String>,
    pub of_secrets: BTreeSet<String>,
    /// What must stay readable.
    pub names: BTreeSet<String>,
}

impl Copier {
    pub fn new<'a>(all: impl Iterator<Item = &'a Value>) -> Self {
        let names = all.flat_map(|it| [name(it), text(it, "/metadata/namespace"), text(it, "/kind")]);
        Self {
            names: names.map(str::to_owned).collect(),
            schemas: HashMap::new(),
            withheld: Withheld::default(),
        }
    }

    pub fn withheld(self) -> Withheld {
        Withheld { names: self.names, ..self.withheld }
    }

    /// The copy still has to be scrubbed, because its status may quote its spec.
    pub fn object(&mut self, object: &Value) -> Value {
        if object["kind"] == "Event" {
            return only(object, &OF_EVENTS);
        }
        let mut copy = only(object, &["apiVersion", "kind"]);
        copy["metadata"] = only(&object["metadata"], &METADATA);
        for (key, value) in object["metadata"]["annotations"].as_object().into_iter().flatten() {
            let is_duration =
                key == DELETE_AFTER && value.as_str().is_some_and(|it| api::time_to_live::parse(it).is_ok());
            copy["metadata"]["annotations"][key] = if is_duration { value.clone() } else { size_of(value) };
        }
        let ours = Kind::named(text(object, "/kind"))
            .filter(|it| object["apiVersion"] == it.api_version(Version::V1Beta2));
        if let Some(kind) = ours {
            let schema =
                self.schemas.remove(kind.kind).unwrap_or_else(|| api::crd::schema(kind, Version::V1Beta2));
            copy["spec"] = self.field(&object["spec"], &schema["properties"]["spec"]);
            self.schemas.insert(kind.kind, schema);
        } else if object["kind"] == "Secret" {
            copy["type"] = object["type"].clone();
            for key in object["data"].as_object().into_iter().flat_map(Map::keys) {
                let value = crate::access::secret_value(object, key).unwrap_or_default();
                copy["data"][key] = json!(format!("<{} bytes>", value.len()));
                self.withheld.of_secrets.extend(String::from_utf8(value));
            }
            return copy;
        } else {
            copy["spec"] = only(&object["spec"], &OF_OTHER_SPECS);
            self.withhold(&object["spec"]["topology"]["variables"]);
        }
        copy["status"] = object["status"].clone();
        // The message of a container that has crashed can be the end of its log.
        for list in ["initContainerStatuses", "containerStatuses"] {
            let containers = copy["status"].get_mut(list).and_then(Value::as_array_mut).into_iter().flatten();
            containers.filter(|it| is_audit(object, it)).for_each(remove_messages);
        }
        copy
    }

    fn field(&mut self, value: &Value, schema: &Value) -> Value {
        match value {
            Value::Array(items) => items.iter().map(|it| self.field(it, &schema["items"])).collect(),
            Value::Object(fields) if fields.keys().all(|key| schema["properties"].get(key).is_some()) => {
                fields
                    .iter()
                    .map(|(key, it)| (key.clone(), self.field(it, &schema["properties"][key])))
                    .collect()
            }
            Value::String(text) if self.is_harmless(text, schema) => value.clone(),
            // In a map or a free form even the keys and the numbers are chosen by the user.
            Value::String(_) | Value::Object(_) => {
                self.withhold(value);
                size_of(value)
            }
            _ => value.clone(),
        }
    }

    fn is_harmless(&self, text: &str, schema: &Value) -> bool {
        let is_version = text.strip_prefix('v').is_some_and(|rest| {
            rest.contains('.')
                && rest.replace("k0s", "").chars().all(|it| it.is_ascii_digit() || ".+-".contains(it))
        });
        let is_group = ["k0smotron.io", "infrastructure.cluster.x-k8s.io"].contains(&text);
        let is_listed = schema["enum"].as_array().is_some_and(|all| all.iter().any(|it| it == text));
        text.is_empty()
            || is_version
            || is_group
            // Parts of a withheld time would be removed from every line of the logs.
            || schema["format"] == "date-time" && text.parse::<jiff::Timestamp>().is_ok()
            || is_listed
            || schema["default"] == text
            || self.names.contains(text)
    }

    fn withhold(&mut self, value: &Value) {
        match value {
            Value::String(text) if !self.is_harmless(text, &Value::Null) => {
                self.withheld.of_specs.insert(text.clone());
            }
            Value::Array(items) => items.iter().for_each(|it| self.withhold(it)),
            Value::Object(fields) => fields.values().for_each(|it| self.withhold(it)),
            _ => {}
        }
    }
}

pub fn only(object: &Value, keys: &[&str]) -> Value {
    let present = keys.iter().filter_map(|key| Some(((*key).to_owned(), object.get(key)?.clone())));
    Value::Object(present.collect())
}

fn size_of(value: &Value) -> Value {
    json!(format!("<{} bytes>", value.as_str().map_or_else(|| value.to_string().len(), str::len)))
}
