//! Forms and digests of JSON values that do not depend on how the values are written.

use std::collections::BTreeMap;

use serde_json::{Map, Value};
use sha2::{Digest, Sha256};

/// The first 16 hex digits of the SHA-256 of a value.
pub fn digest(value: &Value) -> String {
    hex::encode(&Sha256::digest(sorted(value).to_string())[..8])
}

/// A value with its members in alphabetical order.
pub fn sorted(value: &Value) -> Value {
    match value {
        Value::Object(members) => {
            let members: BTreeMap<_, _> =
                members.iter().map(|(key, value)| (key.clone(), sorted(value))).collect();
            Value::Object(members.into_iter().collect())
        }
        Value::Array(items) => Value::Array(items.iter().map(sorted).collect()),
        scalar => scalar.clone(),
    }
}

/// A value without nulls and without empty strings, lists and objects; `None` if nothing is left. The items of
/// lists stay as they are.
pub fn without_empty(value: Value) -> Option<Value> {
    match value {
        Value::Null => None,
        Value::String(text) => (!text.is_empty()).then_some(Value::String(text)),
        Value::Array(items) => (!items.is_empty()).then_some(Value::Array(items)),
        Value::Object(members) => {
            let members: Map<_, _> =
                members.into_iter().filter_map(|(key, value)| Some((key, without_empty(value)?))).collect();
            (!members.is_empty()).then_some(Value::Object(members))
        }
        scalar => Some(scalar),
    }
}

/// The form in which specs are compared: sorted, and without members that are empty or `false`, also inside lists. It
/// does not suit a k0s configuration, where `false` may override a default.
pub fn canonical(value: &Value) -> Value {
    match value {
        Value::Object(members) => {
            let members = members.iter().filter(|(_, value)| **value != false);
            let set =
                members.filter_map(|(key, value)| Some((key.clone(), without_empty(canonical(value))?)));
            sorted(&Value::Object(set.collect()))
        }
        Value::Array(items) => items.iter().map(canonical).collect(),
        scalar => scalar.clone(),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn what_is_empty_or_false_equals_what_is_absent_and_lists_keep_their_order() {
        let spec = json!({"z": 0, "files": [{"path": "/a", "content": ""}], "args": ["b", "", "a"],
            "tunneling": {"enabled": false}, "commands": [], "url": null});
        assert_eq!(canonical(&spec).to_string(), r#"{"args":["b","","a"],"files":[{"path":"/a"}],"z":0}"#);
    }
}
