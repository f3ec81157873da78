//! Generates the structural schemas of the CRDs from Rust types.
//!
//! There are three steps. schemars makes a schema with definitions. The definitions of Kubernetes' own types, which
//! k8s-openapi leaves without list keys, defaults and bounds, are completed (see `kubernetes`). Then each reference
//! is replaced by its definition, and what a structural schema does not allow (null types, titles, alternatives of
//! constants) is replaced by an equivalent that it does allow.

mod kubernetes;

use schemars::{JsonSchema, Schema, generate::SchemaSettings};
use serde_json::{Map, Value, json};

/// A key in a schema whose value is the name of a type of Kubernetes, such as `core.v1.Volume`. CRDs do not contain it.
pub const KUBERNETES_TYPE: &str = "kubernetesType";

/// Removes the format of an integer: ports have none in the schema of the Go implementation.
pub(crate) fn no_format(schema: &mut Schema) {
    schema.remove("format");
}

/// The structural schema of a type.
pub(crate) fn structural<T: JsonSchema>() -> Value {
    let mut root = SchemaSettings::draft2020_12().into_generator().into_root_schema_for::<T>().to_value();
    let mut definitions = match root.get_mut("$defs").map(Value::take) {
        Some(Value::Object(definitions)) => definitions,
        _ => Map::new(),
    };
    for (name, definition) in &mut definitions {
        kubernetes::complete(name, definition);
        if name.starts_with("io.k8s.") && definition.get("properties").is_some() {
            let words: Vec<_> = name.split('.').collect();
            definition[KUBERNETES_TYPE] = words[words.len().saturating_sub(3)..].join(".").into();
        }
    }
    if let Value::Object(fields) = &mut root {
        for key in ["$defs", "$schema", "title"] {
            fields.remove(key);
        }
    }
    resolve(root, &definitions)
}

/// Replaces references, and what a structural schema does not allow.
fn resolve(schema: Value, definitions: &Map<String, Value>) -> Value {
    let Value::Object(mut fields) = schema else { return schema };
    fields.remove("title");
    if let Some(Value::String(reference)) = fields.remove("$ref") {
        let name =
            reference.rsplit("$defs/").next().unwrap_or_default().replace("~1", "/").replace("~0", "~");
        let target = definitions.get(&name).cloned().unwrap_or_else(|| json!({}));
        return resolve(overlay(target, fields), definitions);
    }
    for key in ["anyOf", "oneOf"] {
        match fields.remove(key) {
            Some(Value::Array(branches)) => match fold(branches) {
                Folded::One(branch) => return resolve(overlay(branch, fields), definitions),
                Folded::Constants(constants) => {
                    fields.insert("type".to_owned(), "string".into());
                    fields.insert("enum".to_owned(), constants.into());
                }
                Folded::Many(branches) => {
                    fields.insert(key.to_owned(), branches.into());
                }
            },
            Some(other) => drop(fields.insert(key.to_owned(), other)),
            None => {}
        }
    }
    if let Some(Value::Array(types)) = fields.get("type") {
        let type_ = types.iter().find(|type_| *type_ != "null").cloned().unwrap_or_default();
        fields.insert("type".to_owned(), type_);
    }
    if let Some(Value::Array(constants)) = fields.get_mut("enum") {
        constants.retain(|constant| !constant.is_null());
    }
    for (key, field) in &mut fields {
        match key.as_str() {
            "properties" => {
                if let Value::Object(properties) = field {
                    for property in properties.values_mut() {
                        *property = resolve(property.take(), definitions);
                    }
                }
            }
            "items" | "additionalProperties" => *field = resolve(field.take(), definitions),
            _ => {}
        }
    }
    Value::Object(fields)
}

enum Folded {
    One(Value),
    Constants(Vec<Value>),
    Many(Vec<Value>),
}

/// "A or null" becomes "A", and alternatives of constants become a list of them.
fn fold(branches: Vec<Value>) -> Folded {
    let mut branches: Vec<Value> =
        branches.into_iter().filter(|branch| branch.get("type") != Some(&Value::from("null"))).collect();
    let mut constants = Vec::new();
    for branch in &branches {
        match (branch.get("const"), branch.get("enum")) {
            (Some(constant), _) => constants.push(constant.clone()),
            (None, Some(Value::Array(several))) => constants.extend(several.iter().cloned()),
            _ => {
                return if branches.len() == 1 {
                    Folded::One(branches.remove(0))
                } else {
                    Folded::Many(branches)
                };
            }
        }
    }
    Folded::Constants(constants)
}

/// Fields next to a reference override those of its definition.
fn overlay(target: Value, beside: Map<String, Value>) -> Value {
    match target {
        Value::Object(mut fields) => {
            fields.extend(beside);
            Value::Object(fields)
        }
        other => other,
    }
}

/// The schemas one level below this one.
pub(crate) fn children(schema: &mut Value) -> impl Iterator<Item = &mut Value> {
    let fields = schema.as_object_mut().into_iter().flatten();
    fields.flat_map(|(key, value)| match key.as_str() {
        "properties" => value.as_object_mut().into_iter().flat_map(Map::values_mut).collect(),
        "items" | "additionalProperties" => vec![value],
        _ => Vec::new(),
    })
}

/// Removes [`KUBERNETES_TYPE`], and unless they are to be `described`, the descriptions of the fields of these types.
pub(crate) fn finish_kubernetes_types(schema: &mut Value, described: bool) {
    let is_theirs = schema.as_object_mut().and_then(|keys| keys.shift_remove(KUBERNETES_TYPE)).is_some();
    for child in children(schema) {
        finish_kubernetes_types(child, described);
        if let Some(keys) = child.as_object_mut().filter(|_| is_theirs && !described) {
            keys.shift_remove("description");
        }
    }
}

/// Removes validation rules that compare with the former object, for templates: what cannot be changed in an object
/// may be changed in its template, because that affects new objects only. Rules with `optionalOldSelf` stay, because
/// they use the former object only to accept what has not changed.
pub(crate) fn without_transitions(schema: &mut Value) {
    match schema {
        Value::Object(fields) => {
            if let Some(Value::Array(rules)) = fields.get_mut("x-kubernetes-validations") {
                rules.retain(|rule| {
                    let text = rule.get("rule").and_then(Value::as_str).unwrap_or_default();
                    rule.get("optionalOldSelf").is_some() || !text.contains("oldSelf")
                });
                if rules.is_empty() {
                    fields.remove("x-kubernetes-validations");
                }
            }
            fields.values_mut().for_each(without_transitions);
        }
        Value::Array(items) => items.iter_mut().for_each(without_transitions),
        _ => {}
    }
}
