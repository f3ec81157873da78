//! Conversion loses nothing (P-5). Random objects are generated from the schemas of both versions.

#![allow(clippy::unwrap_used, clippy::panic, reason = "a test that cannot continue has failed")]

use std::time::{Duration, Instant};

use api::conversion::{CLUSTER_NAMESPACE, convert};
use api::kinds::Version::{self, V1Beta1, V1Beta2};
use api::kinds::{KINDS, Kind};
use serde_json::value::{RawValue, to_raw_value};
use serde_json::{Value, json};
use testbed::dice::Dice;

const OBJECTS: u64 = 2000;

fn text_in(version: Version, kind: &Kind, object: &RawValue) -> String {
    let mut out = String::new();
    convert(object, &kind.api_version(version), &mut out).unwrap();
    out
}

fn to(version: Version, object: &Value) -> Value {
    let kind = Kind::named(object["kind"].as_str().unwrap()).unwrap();
    serde_json::from_str(&text_in(version, kind, &to_raw_value(object).unwrap())).unwrap()
}

fn object(kind: &str, version: Version, mut rest: Value) -> Value {
    rest["apiVersion"] = Kind::named(kind).unwrap().api_version(version).into();
    rest["kind"] = kind.into();
    rest
}

/// Adds the defaults, as the API server does before it asks for a conversion.
fn with_defaults(value: &mut Value, schema: &Value) {
    let (Some(fields), Some(schemas)) = (value.as_object_mut(), schema["properties"].as_object()) else {
        return;
    };
    for (name, schema) in schemas {
        if let Some(default) = schema.get("default") {
            fields.entry(name).or_insert_with(|| default.clone());
        }
        if let Some(field) = fields.get_mut(name) {
            with_defaults(field, schema);
        }
    }
}

/// The first field that the API server would drop.
fn unknown(value: &Value, schema: &Value) -> Option<String> {
    let schemas = schema.get("properties")?;
    value.as_object()?.iter().find_map(|(name, field)| match schemas.get(name) {
        Some(schema) => Some(format!("{name}.{}", unknown(field, schema)?)),
        None => Some(name.clone()),
    })
}

/// Removes what an object in v1beta1 can say twice. The release has neither `storage` nor `provisioner` there.
fn without_repetitions(value: &mut Value) {
    let Some(fields) = value.as_object_mut() else { return };
    fields.values_mut().for_each(without_repetitions);
    let is_set = |name| fields.get(name).is_some_and(|value| value != "");
    let storage =
        if is_set("kineDataSourceURL") || is_set("kineDataSourceSecretName") { "kine" } else { "etcd" };
    let format = if is_set("ignition") { "ignition" } else { "cloud-config" };
    for (parent, key, follows) in
        [("storage", "type", storage), ("provisioner", "type", format), ("provisioner", "platform", "linux")]
    {
        if let Some(parent) = fields.get_mut(parent).and_then(Value::as_object_mut) {
            parent.retain(|name, value| name != key || value != follows);
        }
    }
    let parents = [
        "storage",
        "kine",
        "remoteHostCluster",
        "provisioner",
        "spec",
        "initialization",
        "deprecated",
        "v1beta1",
    ];
    fields.retain(|name, value| !parents.contains(&name.as_str()) || *value != json!({}));
}

/// Gives the fields that v1beta1 has for readers the values that follow from the others.
fn with_consistent_status(status: &mut Value) {
    let fields = status.as_object_mut().unwrap();
    fields.retain(|name, _| !["initialized", "unavailableReplicas"].contains(&name.as_str()));
    status["ready"] = (status["readyReplicas"].as_i64() > Some(0)).into();
    if let Some(initialized) = status["initialization"]["controlPlaneInitialized"].as_bool() {
        status["initialized"] = initialized.into();
    }
    if let Some(replicas) = status["replicas"].as_i64() {
        status["unavailableReplicas"] =
            (replicas - status["availableReplicas"].as_i64().unwrap_or(0)).max(0).into();
    }
}

fn without_some_fields(value: &mut Value, dice: &mut Dice) {
    if let Some(fields) = value.as_object_mut() {
        fields.retain(|name, _| name == "kind" || name == "apiVersion" || dice.roll(3) > 0);
        fields.values_mut().for_each(|field| without_some_fields(field, dice));
    }
}

fn trips(from: Version, other: Version) {
    for kind in KINDS {
        let (schema, other_schema) = (api::crd::schema(kind, from), api::crd::schema(kind, other));
        for seed in 0..OBJECTS {
            // Most objects are sparse, because the types of Kubernetes are large, and conversion does not look into them.
            let mut dice = Dice::new(seed, if seed % 100 == 0 { 60 } else { 5 + seed % 25 });
            let mut object = dice.whole(&kind.api_version(from), kind.kind, &schema);
            with_defaults(&mut object, &schema);
            if from == V1Beta1 {
                without_repetitions(&mut object);
            }
            if from == V1Beta1 && kind.scale && kind.contract {
                with_consistent_status(&mut object["status"]);
            }
            let converted = to(other, &object);
            assert_eq!(unknown(&converted, &other_schema), None, "{object}\n{converted}");
            assert_eq!(to(from, &converted), object, "by way of {converted}");
            if seed % 10 == 0 {
                without_some_fields(&mut object, &mut dice);
                to(from, &to(other, &object));
            }
        }
    }
}

#[test]
fn p_5_every_object_in_v1beta2_comes_back_unchanged() {
    trips(V1Beta2, V1Beta1);
}

#[test]
fn p_5_every_object_in_v1beta1_comes_back_unchanged() {
    trips(V1Beta1, V1Beta2);
}

#[test]
fn p_5_numbers_empty_lists_and_any_depth_stay_the_text_that_they_were() {
    let deep = format!("{}1.10{}", r#"{"a":["#.repeat(2500), "]}".repeat(2500));
    let fields =
        format!(r#""k0sConfig":{deep},"mounts":[],"replicas":1e3,"x":123456789012345678901234567890"#);
    let text = format!(
        r#"{{"apiVersion":"k0smotron.io/v1beta1","kind":"Cluster","metadata":{{}},"spec":{{"controllerPlaneFlags":[],{fields}}}}}"#
    );
    let converted =
        text_in(V1Beta2, Kind::named("Cluster").unwrap(), &RawValue::from_string(text.clone()).unwrap());
    assert_eq!(converted, text.replace("v1beta1", "v1beta2").replace("controllerPlane", "controlPlane"));
}

#[test]
fn the_namespace_of_a_cluster_is_an_annotation_in_v1beta2() {
    let old = json!({"metadata": {"name": "n"}, "spec": {"clusterRef": {"name": "c", "namespace": "other"}}});
    let new = json!({"metadata": {"name": "n", "annotations": {CLUSTER_NAMESPACE: "other"}}, "spec": {"clusterName": "c"}});
    assert_eq!(
        to(V1Beta2, &object("JoinTokenRequest", V1Beta1, old)),
        object("JoinTokenRequest", V1Beta2, new)
    );
}

#[test]
fn the_status_that_release_1_has_stored_keeps_its_meaning() {
    let old = json!({"initialized": true, "initialization": {"controlPlaneInitialized": false}, "ready": true,
        "replicas": 3, "unavailableReplicas": 1, "updatedReplicas": 3});
    let new = json!({"initialization": {"controlPlaneInitialized": true}, "replicas": 3, "availableReplicas": 2, "upToDateReplicas": 3});
    assert_eq!(to(V1Beta2, &object("K0sControlPlane", V1Beta1, json!({"status": old})))["status"], new);
}

#[test]
fn only_a_control_plane_of_a_cluster_class_gets_the_newer_reference_to_its_template() {
    let machines =
        json!({"infrastructureRef": {"apiVersion": "g.io/v1beta1", "kind": "ATemplate", "name": "t"}});
    let mut old = object("K0sControlPlane", V1Beta1, json!({"spec": {"machineTemplate": machines}}));
    assert_eq!(to(V1Beta2, &old)["spec"], old["spec"]);
    old["metadata"] = json!({"labels": {"topology.cluster.x-k8s.io/owned": ""}});
    let new = to(V1Beta2, &old);
    let reference = json!({"apiGroup": "g.io", "kind": "ATemplate", "name": "t"});
    assert_eq!(new["spec"]["machineTemplate"]["spec"]["infrastructureRef"], reference);
    let mut rotated = to(V1Beta1, &new);
    rotated["spec"]["machineTemplate"]["infrastructureRef"]["name"] = json!("next");
    assert_eq!(to(V1Beta2, &rotated)["spec"]["machineTemplate"]["spec"]["infrastructureRef"]["name"], "next");
}

/// The API server checks types before it asks, but any pod may send a review.
#[test]
fn no_value_in_any_place_is_an_error() {
    let values = [
        json!(null),
        json!(-1),
        json!(i64::MIN),
        json!("\u{0}\""),
        json!([{}]),
        json!({"": {}}),
        json!(true),
    ];
    let end = Instant::now()
        + if testbed::is_long_run() { Duration::from_mins(10) } else { Duration::from_secs(1) };
    let schemas = KINDS.iter().flat_map(|kind| Version::ALL.map(|it| (kind, it, api::crd::schema(kind, it))));
    let schemas: Vec<_> = schemas.collect();
    for (seed, (kind, version, schema)) in (0..).zip(schemas.iter().cycle()) {
        let mut dice = Dice::new(seed, 25);
        let mut object = dice.whole(&kind.api_version(*version), kind.kind, schema);
        let mut place = &mut object[["spec", "status", "metadata"][usize::try_from(seed % 3).unwrap()]];
        while let Some(count) =
            place.as_object().map(|it| it.len() as u64).filter(|it| *it > 0 && dice.roll(4) > 0)
        {
            place = place
                .as_object_mut()
                .unwrap()
                .values_mut()
                .nth(dice.roll(count).try_into().unwrap())
                .unwrap();
        }
        *place = values[usize::try_from(dice.roll(7)).unwrap()].clone();
        let in_v1beta2 = to_raw_value(&to(V1Beta2, &to(V1Beta1, &to(V1Beta2, &object)))).unwrap();
        for entry in api::admission::ENTRIES.iter().filter(|entry| entry.kind == kind.kind) {
            entry.review(&in_v1beta2, None, *version);
        }
        if seed > 1000 && Instant::now() > end {
            return;
        }
    }
}

#[test]
fn an_object_with_as_many_labels_as_etcd_can_store_is_converted() {
    let labels: serde_json::Map<_, _> =
        (0..150_000).map(|number| (format!("{number:x}"), json!(""))).collect();
    to(V1Beta1, &object("K0sControlPlane", V1Beta2, json!({"metadata": {"labels": labels}})));
}
