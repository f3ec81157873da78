use std::collections::{BTreeMap, BTreeSet};

use api::kinds::{KINDS, Version};
use serde_json::Value;

use super::FEATURES;

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

/// The fields and enum values at and below `path`. Types of Kubernetes are passed on whole.
fn add_fields(schema: &Value, path: &str, all: &mut BTreeSet<String>) {
    all.insert(path.to_owned());
    if schema.get(api::crd::KUBERNETES_TYPE).is_some() {
        return;
    }
    all.extend(items(&schema["enum"]).filter_map(Value::as_str).map(|value| format!("{path}={value}")));
    for (key, below) in schema["properties"].as_object().into_iter().flatten() {
        add_fields(below, &format!("{path}.{key}"), all);
    }
    if let Some(item) = schema.get("items") {
        add_fields(item, path, all);
    }
    if schema["additionalProperties"].is_object() {
        add_fields(&schema["additionalProperties"], &format!("{path}.*"), all);
    }
}

/// All that can show a feature: fields by kind, and the annotations and labels as `names`.
fn signs() -> BTreeMap<&'static str, BTreeSet<String>> {
    let known: Value = serde_saphyr::from_str(include_str!("../../tests/annotations.yaml")).unwrap();
    let settings = items(&known["sections"]).flat_map(|it| items(&it["settings"])).map(|it| &it["name"]);
    let names = settings.chain(items(&known["records"])).map(|it| it.as_str().unwrap().to_owned());
    let mut all = BTreeMap::from([("names", names.collect())]);
    // No controller acts on a template, and the object that is made from it has the same fields.
    for kind in KINDS.iter().filter(|kind| !kind.template) {
        let schema = api::crd::schema(kind, Version::V1Beta2);
        add_fields(&schema["properties"]["spec"], "spec", all.entry(kind.kind).or_default());
    }
    all
}

#[test]
fn p43_every_new_field_value_annotation_and_label_is_a_feature_or_needs_no_record() {
    let unrecorded: BTreeMap<String, Vec<String>> =
        serde_saphyr::from_str(include_str!("unrecorded.yaml")).unwrap();
    let is_feature = |sign: &str| {
        let mut rests = FEATURES.iter().filter_map(|feature| sign.strip_prefix(feature));
        rests.any(|rest| rest.is_empty() || rest.starts_with(['.', '=']))
    };
    let mut missing = Vec::new();
    for (kind, all) in signs() {
        let listed: Vec<_> =
            unrecorded.get(kind).into_iter().flatten().flat_map(|it| it.split(' ')).collect();
        let new = all.iter().filter(|sign| !listed.contains(&sign.as_str()) && !is_feature(sign));
        missing.extend(new.map(|sign| format!("{kind} {sign}")));
    }
    assert!(
        missing.is_empty(),
        "add these to FEATURES, or to unrecorded.yaml if an older manager can do no harm: {missing:#?}"
    );
}

#[test]
fn p43_every_feature_is_named_after_something_that_exists() {
    let all: BTreeSet<_> = signs().into_values().flatten().collect();
    for sign in FEATURES.iter().flat_map(|feature| feature.split('+')) {
        // The values of annotations and labels are in no schema.
        let sign = sign.split_once('=').filter(|_| sign.contains('/')).map_or(sign, |(name, _)| name);
        assert!(all.contains(sign) && !sign.contains([',', ' ', '\'']), "{sign}");
    }
}
