//! The copy of the k0s configuration in a ConfigMap, which the role `view` can read. Pods mount a Secret instead (H-34).

use kube::api::DynamicObject;
use serde_json::Value;

use super::config::KEY;
use super::manifests::yaml;

/// The fields that may hold anything, such as the values of a Helm chart, or that hold a password.
const HIDDEN: [&str; 4] = ["authPass", "password", "patches", "values"];

/// Replaces what may be a secret. A text without any stays as it is.
pub(crate) fn hide_secrets(map: &mut DynamicObject) {
    let Some(text) = map.data["data"].get_mut(KEY) else { return };
    let Some(whole) = text.as_str().and_then(|it| api::read_yaml(it).ok()) else { return };
    let mut shown = whole.clone();
    hide(&mut shown, false);
    if shown != whole {
        *text = yaml(&shown).into();
    }
}

fn hide(value: &mut Value, is_secret: bool) {
    match value {
        Value::Object(fields) if !is_secret => {
            let is_kine = fields.contains_key("dataSource");
            for (name, value) in fields {
                hide(value, HIDDEN.contains(&&**name) || (is_kine && name.ends_with("Args")));
            }
        }
        Value::Array(items) if !is_secret => items.iter_mut().for_each(|item| hide(item, false)),
        _ if is_secret || value.as_str().is_some_and(has_credentials) => *value = "[hidden]".into(),
        _ => {}
    }
}

fn has_credentials(text: &str) -> bool {
    text.split_once("://").is_some_and(|(_, rest)| {
        rest.contains('@')
            || ["password", "token"].iter().any(|it| rest.to_lowercase().contains(&format!("{it}=")))
    })
}

#[test]
fn h34_passwords_and_values_are_hidden_and_the_rest_stays() {
    let mut config = serde_json::json!({
        "extensions": {"helm": {
            "charts": [{"name": "app", "values": "token: SECRET"}],
            "repositories": [{"url": "https://user:SECRET@charts.example.com", "password": "SECRET"}],
        }},
        "storage": {"kine": {"dataSource": "postgres://db?password=SECRET", "extraArgs": {"endpoint": "SECRET"}}},
    });
    hide(&mut config, false);
    assert!(!config.to_string().contains("SECRET") && config.to_string().contains("app"), "{config}");
}
