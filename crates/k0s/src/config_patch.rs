//! Changes of a configuration as merge patches that name only single values, so that they fit a file which has more.

use serde_json::{Map, Value};

type Members = Map<String, Value>;

/// What leads from `old` to `new`. A missing section is like an empty one, and a list is a single value.
pub fn config_patch(old: &Members, new: &Members) -> Members {
    let none = Members::new();
    let mut patch = Members::new();
    for key in old.keys().chain(new.keys()) {
        let [is, desired] = [old, new].map(|members| members.get(key).unwrap_or(&Value::Null));
        let [inner_is, inner_desired] =
            [is, desired].map(|it| it.as_object().or(it.is_null().then_some(&none)));
        let change = match inner_is.zip(inner_desired) {
            Some((is, desired)) => {
                Some(config_patch(is, desired)).filter(|it| !it.is_empty()).map(Value::Object)
            }
            None => (is != desired).then(|| desired.clone()),
        };
        patch.extend(change.map(|change| (key.clone(), change)));
    }
    patch
}

/// Applies a [`config_patch`]. A section goes with its last value, because k0s may take an empty one for a choice.
pub fn apply_config_patch(config: &mut Members, patch: &Members) {
    for (key, change) in patch {
        let value = match change {
            Value::Object(inner) => {
                let mut section = config.get(key).and_then(Value::as_object).cloned().unwrap_or_default();
                apply_config_patch(&mut section, inner);
                if section.is_empty() { Value::Null } else { section.into() }
            }
            value => value.clone(),
        };
        if value.is_null() {
            config.shift_remove(key);
        } else {
            config.insert(key.clone(), value);
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn members(value: Value) -> Members {
        serde_json::from_value(value).unwrap()
    }

    #[test]
    fn a_removed_section_leaves_what_the_bootstrap_has_put_into_it() {
        let old = members(json!({"api": {"extraArgs": {"a": "1"}, "sans": ["x"]}}));
        let mut file =
            members(json!({"api": {"address": "10.0.0.1", "extraArgs": {"a": "1"}, "sans": ["x"]}}));
        apply_config_patch(&mut file, &config_patch(&old, &Members::new()));
        assert_eq!(Value::from(file), json!({"api": {"address": "10.0.0.1"}}));
    }

    #[test]
    fn every_patch_leads_to_its_goal_also_when_it_is_applied_twice() {
        let leaves = [
            json!(null),
            json!(""),
            json!("x"),
            json!([]),
            json!(["x"]),
            json!({}),
            json!({"k": 1}),
            json!({"l": {}}),
        ];
        let pairs = leaves.iter().flat_map(|a| leaves.iter().map(move |b| json!({"api": {"a": a}, "b": b})));
        let all: Vec<_> = pairs.map(members).collect();
        for (old, new) in all.iter().flat_map(|old| all.iter().map(move |new| (old, new))) {
            let (patch, mut file) = (config_patch(old, new), old.clone());
            for _ in 0..2 {
                apply_config_patch(&mut file, &patch);
                assert_eq!(config_patch(&file, new), Members::new(), "{old:?} to {new:?}");
            }
        }
    }
}
