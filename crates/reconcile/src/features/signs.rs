//! Whether an object uses a feature. The name of a feature says how to tell:
//!
//! | Name | The object has |
//! |---|---|
//! | `spec.a.b` | that field, in any item of the lists on its path; `*` stands for any key of a map |
//! | `example.com/a` | that annotation or label |
//! | `NAME=value` | one of these with that value |
//! | `NAME+NAME` | both |

use serde_json::Value;

pub(super) fn uses(object: &Value, feature: &str) -> bool {
    feature.split('+').all(|sign| {
        let (place, desired) = sign.split_once('=').map_or((sign, None), |(place, it)| (place, Some(it)));
        if place.contains('/') {
            ["annotations", "labels"].iter().any(|map| has(object, &["metadata", map, place], desired))
        } else {
            has(object, &place.split('.').collect::<Vec<_>>(), desired)
        }
    })
}

fn has(node: &Value, path: &[&str], desired: Option<&str>) -> bool {
    match (node, path) {
        (Value::Null, _) => false,
        (Value::Array(items), _) => items.iter().any(|item| has(item, path, desired)),
        (_, []) => desired.is_none_or(|desired| node == desired),
        (Value::Object(map), ["*", rest @ ..]) => map.values().any(|value| has(value, rest, desired)),
        (_, [key, rest @ ..]) => has(&node[key], rest, desired),
    }
}

/// Whether a feature is a whole field, which an older CRD prunes.
pub(super) fn is_field(feature: &str) -> bool {
    !feature.contains(['/', '=', '+'])
}

/// Whether the schema of a CRD has a field.
pub(super) fn is_in_schema(schema: &Value, field: &str) -> bool {
    let below = field.split('.').fold(schema, |node, key| {
        let node = node.get("items").unwrap_or(node);
        if key == "*" { &node["additionalProperties"] } else { &node["properties"][key] }
    });
    below.is_object()
}
