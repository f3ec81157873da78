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
        let (place, wanted) = sign.split_once('=').map_or((sign, None), |(place, it)| (place, Some(it)));
        if place.contains('/') {
            ["annotations", "labels"].iter().any(|map| has(object, &["metadata", map, place], wanted))
        } else {
            has(object, &place.split('.').collect::<Vec<_>>(), wanted)
        }
    })
}

fn has(node: &Value, path: &[&str], wanted: Option<&str>) -> bool {
    match (node, path) {
        (Value::Null, _) => false,
        (Value::Array(items), _) => items.iter().any(|item| has(item, path, wanted)),
        (_, []) => wanted.is_none_or(|wanted| node == wanted),
        (Value::Object(map), ["*", rest @ ..]) => map.values().any(|value| has(value, rest, wanted)),
        (_, [key, rest @ ..]) => has(&node[key], rest, wanted),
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
