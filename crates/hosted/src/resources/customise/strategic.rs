//! Strategic merge patches, for the kinds that the controller generates. The API server would apply one only to an object
//! that it stores, and there is no library for it. An integration test compares the results with the API server's.

use std::collections::BTreeSet;

use serde_json::{Map, Value};

/// The lists whose items are merged, and the fields that can identify an item. Other lists are replaced.
const MERGED: [(&str, &[&str]); 14] = [
    ("containers", &["name"]),
    ("initContainers", &["name"]),
    ("ephemeralContainers", &["name"]),
    ("env", &["name"]),
    ("imagePullSecrets", &["name"]),
    ("resourceClaims", &["name"]),
    ("schedulingGates", &["name"]),
    ("volumes", &["name"]),
    ("volumeMounts", &["mountPath"]),
    ("volumeDevices", &["devicePath"]),
    ("hostAliases", &["ip"]),
    ("ownerReferences", &["uid"]),
    ("topologySpreadConstraints", &["topologyKey"]),
    ("ports", &["containerPort", "port"]),
];

/// The time for merging a list grows with the square of its length.
const MOST_ITEMS: usize = 300;

const DIRECTIVE: &str = "$patch";
const RETAIN: &str = "$retainKeys";
const ORDER: &str = "$setElementOrder/";

/// Merges a patch into a value.
pub fn merge(target: &mut Value, patch: &Value) -> Result<(), String> {
    let Value::Object(patch) = patch else {
        *target = patch.clone();
        return Ok(());
    };
    let mut members = match (patch.get(DIRECTIVE), target.take()) {
        (None, Value::Object(members)) => members,
        (Some(directive), _) if directive == "delete" => {
            *target = Value::Object(Map::new());
            return Ok(());
        }
        (Some(directive), _) if directive != "replace" => {
            return Err(format!("{DIRECTIVE} must be delete or replace, not {directive}"));
        }
        _ => Map::new(),
    };
    if let Some(retained) = patch.get(RETAIN).and_then(Value::as_array) {
        let retained: BTreeSet<_> = retained.iter().filter_map(Value::as_str).collect();
        members.retain(|name, _| retained.contains(name.as_str()));
    }
    for (name, value) in patch {
        match (value, keys_of(name)) {
            _ if [DIRECTIVE, RETAIN].contains(&name.as_str()) || name.starts_with(ORDER) => {}
            _ if name.starts_with('$') => return Err(format!("the directive {name} is not supported")),
            (Value::Null, _) => drop(members.swap_remove(name)),
            (Value::Array(items), Some(keys)) => {
                let list = members.entry(name).or_insert(Value::Null);
                *list = merge_list(name, keys, list.as_array().map_or(&[], Vec::as_slice), items)?.into();
            }
            _ => merge(members.entry(name).or_insert(Value::Null), value)?,
        }
    }
    for (name, order) in
        patch.iter().filter_map(|(name, order)| Some((name.strip_prefix(ORDER)?, order.as_array()?)))
    {
        if let (Some(Value::Array(list)), Some(keys)) = (members.get_mut(name), keys_of(name)) {
            if list.len().max(order.len()) > MOST_ITEMS {
                return Err(format!("{name} has more than {MOST_ITEMS} items"));
            }
            *list = ordered(keys, &list.clone(), order, std::mem::take(list));
        }
    }
    *target = Value::Object(members);
    Ok(())
}

fn keys_of(list: &str) -> Option<&'static [&'static str]> {
    MERGED.iter().find(|(name, _)| *name == list).map(|(_, keys)| *keys)
}

fn key<'a>(keys: &[&str], item: &'a Value) -> Option<&'a Value> {
    keys.iter().find_map(|key| item.get(key))
}

fn position(keys: &[&str], list: &[Value], item: &Value) -> Option<usize> {
    list.iter().position(|other| key(keys, other) == key(keys, item))
}

fn merge_list(name: &str, keys: &[&str], original: &[Value], patch: &[Value]) -> Result<Vec<Value>, String> {
    if original.len() + patch.len() > MOST_ITEMS {
        return Err(format!("{name} would have more than {MOST_ITEMS} items"));
    }
    let replaces = |item: &Value| item[DIRECTIVE] == "replace";
    if patch.iter().any(replaces) {
        return Ok(patch.iter().filter(|item| item.get(DIRECTIVE).is_none()).cloned().collect());
    }
    let mut merged = original.to_vec();
    for item in patch {
        if key(keys, item).is_none() {
            return Err(format!("an item of {name} has no {}", keys.join(" or ")));
        }
        match (position(keys, &merged, item), item[DIRECTIVE] == "delete") {
            (Some(index), true) => drop(merged.remove(index)),
            (None, true) => {}
            (Some(index), false) => merge(&mut merged[index], item)?,
            (None, false) => {
                let mut new = Value::Null;
                merge(&mut new, item)?;
                merged.push(new);
            }
        }
    }
    Ok(ordered(keys, original, patch, merged))
}

/// The order of the API server. Items that the patch names come in its order. One of the others stays before such an item
/// only if it was before it, so new items come as early as possible.
fn ordered(keys: &[&str], original: &[Value], patch: &[Value], merged: Vec<Value>) -> Vec<Value> {
    let (mut named, others): (Vec<_>, Vec<_>) =
        merged.into_iter().partition(|item| position(keys, patch, item).is_some());
    named.sort_by_cached_key(|item| position(keys, patch, item));
    let (mut all, mut others) = (Vec::new(), others.into_iter().peekable());
    for item in named {
        let place = position(keys, original, &item);
        while let Some(other) = others.next_if(|other| position(keys, original, other) < place) {
            all.push(other);
        }
        all.push(item);
    }
    all.extend(others);
    all
}
