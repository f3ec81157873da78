//! Takes back the fields of an object that was created again from a backup.
//!
//! Whoever creates an object owns all its fields. An apply of the same values only shares them, so a later apply could
//! never remove one. Therefore the fields that we apply are moved to our field manager. A list moves as a whole, because
//! the defaults in an item would keep that item alive. Everything else stays: it may have been set by others, such as
//! the volume of a PVC or the class of a load balancer.

use kube::api::DynamicObject;
use serde_json::{Map, Value, json};

use crate::field_manager::FieldManager;

/// The `managedFields` with which `manager` alone owns what `desired` names in `live`; `None` if it does already.
pub fn taken_back(
    live: &DynamicObject,
    desired: &DynamicObject,
    manager: FieldManager,
) -> Option<Vec<Value>> {
    let mut desired = json!(desired);
    // The lists in the metadata are shared by design.
    desired["metadata"].as_object_mut()?.retain(|name, _| name == "labels" || name == "annotations");
    let mut entries: Vec<_> =
        live.metadata.managed_fields.iter().flatten().map(|entry| json!(entry)).collect();
    let applies = |entry: &Value| entry["operation"] == "Apply" && entry["subresource"].is_null();
    let mut ours = match entries.iter().position(|entry| applies(entry) && entry["manager"] == manager.name())
    {
        Some(index) => entries.remove(index),
        None => json!({"manager": manager.name(), "operation": "Apply", "apiVersion": desired["apiVersion"],
            "fieldsType": "FieldsV1", "fieldsV1": {}}),
    };
    let mut changed = false;
    for entry in &mut entries {
        let is_sibling = applies(entry) && entry["manager"].as_str().is_some_and(FieldManager::is_ours);
        if is_sibling || !entry["subresource"].is_null() || entry["apiVersion"] != desired["apiVersion"] {
            continue;
        }
        let Some(fields) = entry["fieldsV1"].as_object_mut() else { continue };
        let taken = split_off(fields, &desired);
        changed |= !taken.is_empty();
        unite(&mut ours["fieldsV1"], &taken.into());
    }
    entries.retain(|entry| entry["fieldsV1"] != json!({}));
    entries.push(ours);
    changed.then_some(entries)
}

/// Removes what `desired` names from a set in the format FieldsV1, and returns it.
fn split_off(fields: &mut Map<String, Value>, desired: &Value) -> Map<String, Value> {
    let mut taken = Map::new();
    fields.retain(|key, below| {
        // The key `.` stands for the map itself, which an apply does not need to own.
        let Some(name) = key.strip_prefix("f:") else { return key != "." };
        match (&desired[name], below) {
            (Value::Null, _) => true,
            (desired @ Value::Object(_), Value::Object(below)) if !below.is_empty() => {
                let part = split_off(below, desired);
                if !part.is_empty() {
                    taken.insert(key.clone(), part.into());
                }
                !below.is_empty()
            }
            (_, below) => {
                taken.insert(key.clone(), below.take());
                false
            }
        }
    });
    taken
}

fn unite(fields: &mut Value, more: &Value) {
    let (Some(fields), Some(more)) = (fields.as_object_mut(), more.as_object()) else { return };
    for (key, below) in more {
        unite(fields.entry(key).or_insert_with(|| json!({})), below);
    }
}
