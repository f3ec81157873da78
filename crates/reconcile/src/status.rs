//! The status: what differs from the live object, so that nothing else is written.

use cluster_api::kstatus::RECONCILING;
use jiff::Timestamp;
use serde_json::{Map, Value, json};

use crate::effect::Condition;

/// The conditions as the API server stores them. `lastTransitionTime` stays while the status of a condition is the
/// same.
pub fn conditions(desired: &[Condition], live: &Value, generation: Option<i64>, now: Timestamp) -> Value {
    let live = live.get("conditions").and_then(Value::as_array);
    desired
        .iter()
        .map(|condition| {
            let same = live
                .into_iter()
                .flatten()
                .find(|old| old["type"] == condition.type_ && old["status"] == condition.status.as_str());
            // That of a new object is a default, without a real time.
            let same =
                same.filter(|old| condition.type_ != RECONCILING || old["observedGeneration"].is_number());
            let since = same.and_then(|old| old["lastTransitionTime"].as_str().map(ToOwned::to_owned));
            let mut value = json!({
                "type": condition.type_,
                "status": condition.status.as_str(),
                "reason": condition.reason,
                "message": condition.message,
                "lastTransitionTime": since.unwrap_or_else(|| seconds(now)),
            });
            if let (Some(generation), Some(members)) = (generation, value.as_object_mut()) {
                members.insert("observedGeneration".into(), generation.into());
            }
            value
        })
        .collect()
}

/// In the format of Kubernetes: RFC 3339 with whole seconds.
fn seconds(time: Timestamp) -> String {
    Timestamp::from_second(time.as_second()).unwrap_or(time).to_string()
}

/// Whether the status or the reason of a condition differs from the live object.
pub(crate) fn condition_changed(desired: &Condition, live: &Value) -> bool {
    let old = condition(live, desired.type_);
    old.is_none_or(|old| old["status"] != desired.status.as_str() || old["reason"] != desired.reason)
}

/// Whether the message of a condition differs from the live object.
pub(crate) fn message_changed(desired: &Condition, live: &Value) -> bool {
    condition(live, desired.type_).is_none_or(|old| old["message"] != desired.message)
}

pub(crate) fn condition<'a>(live: &'a Value, type_: &str) -> Option<&'a Value> {
    live.get("conditions")?.as_array()?.iter().find(|old| old["type"] == type_)
}

/// The JSON merge patch that turns `live` into `desired`; `None` if they are equal.
pub fn merge_patch(live: &Value, desired: &Value) -> Option<Value> {
    match (live, desired) {
        (Value::Object(live), Value::Object(desired)) => {
            let mut patch = Map::new();
            for (key, value) in desired.iter().filter(|(_, value)| !value.is_null()) {
                match live.get(key) {
                    None => {
                        patch.insert(key.clone(), value.clone());
                    }
                    Some(old) => {
                        if let Some(below) = merge_patch(old, value) {
                            patch.insert(key.clone(), below);
                        }
                    }
                }
            }
            for key in live.keys().filter(|key| desired.get(*key).is_none_or(Value::is_null)) {
                patch.insert(key.clone(), Value::Null);
            }
            (!patch.is_empty()).then_some(Value::Object(patch))
        }
        (live, desired) => (live != desired).then(|| desired.clone()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_equal_status_needs_no_patch() {
        assert_eq!(merge_patch(&json!({"a": {"b": [1]}}), &json!({"a": {"b": [1]}, "c": null})), None);
    }

    #[test]
    fn a_patch_changes_adds_and_removes() {
        let patch =
            merge_patch(&json!({"a": {"b": 1, "c": 2}, "d": [1]}), &json!({"a": {"b": 3}, "d": [2], "e": 4}));
        assert_eq!(patch, Some(json!({"a": {"b": 3, "c": null}, "d": [2], "e": 4})));
    }

    #[test]
    fn the_time_of_a_condition_moves_with_its_status_only() {
        let live = json!({"conditions": [{"type": "Ready", "status": "False", "reason": "A", "lastTransitionTime": "2026-01-01T00:00:00Z"}]});
        let now = "2026-02-02T00:00:00.5Z".parse().unwrap();
        let same = conditions(&[Condition::copied("Ready", false, "B", "")], &live, Some(1), now);
        assert_eq!(same[0]["lastTransitionTime"], "2026-01-01T00:00:00Z");
        let moved = conditions(&[Condition::copied("Ready", true, "B", "")], &live, Some(1), now);
        assert_eq!(moved[0]["lastTransitionTime"], "2026-02-02T00:00:00Z");
    }
}
