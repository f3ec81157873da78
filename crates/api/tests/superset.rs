//! Whatever release 2.1 accepts and keeps, our CRDs accept and keep with the same meaning (P-4).

#![allow(clippy::unwrap_used, clippy::panic, reason = "a test that cannot continue has failed")]

use std::collections::BTreeMap;

use api::kinds::{KINDS, Kind, Version};
use serde_json::{Value, json};

mod released;

fn version_of(kind: &Kind, version: Version) -> Value {
    let mut crd = serde_json::to_value(api::crd::crd(kind).unwrap()).unwrap();
    let versions = crd["spec"]["versions"].as_array_mut().unwrap();
    versions.iter_mut().find(|it| it["name"] == version.name() && it["served"] == true).unwrap().take()
}

/// How the schema is narrower than the released one, or has another meaning.
fn differences(released: &BTreeMap<String, released::Row>, root: &Value) -> Vec<String> {
    let (mut unobserved, mut found) = (released.clone(), Vec::new());
    let mut parents = vec![(String::new(), root)];
    while let Some((parent, schema)) = parents.pop() {
        for (path, field) in released::children(schema, &parent) {
            let name = path.rsplit('.').next().unwrap();
            let required = schema["required"].as_array().is_some_and(|all| all.contains(&json!(name)));
            let Some(row) = unobserved.remove(&path) else {
                if required || !without_reconciling(field["default"].clone()).is_null() {
                    found.push(format!("{path} is new, but is required or has a default"));
                }
                continue;
            };
            found.extend(of_field(&row, field, required).into_iter().map(|what| format!("{path} {what}")));
            parents.push((path, field));
        }
    }
    found.extend(unobserved.into_keys().map(|path| format!("{path} is missing")));
    found
}

/// The one addition to a released default: the status of a new object tells GitOps tools to wait.
fn without_reconciling(mut default: Value) -> Value {
    let Some(Value::Array(conditions)) = default.get_mut("conditions") else { return default };
    conditions.retain(|it| it["type"] != "Reconciling");
    if conditions.is_empty() {
        default.as_object_mut().unwrap().remove("conditions");
    }
    if default == json!({}) { Value::Null } else { default }
}

fn of_field(row: &[String], ours: &Value, required: bool) -> Vec<String> {
    let parse = |text: &String| serde_json::from_str::<Value>(text).unwrap_or_default();
    let (default, constraints, mut found) = (parse(&row[2]), parse(&row[3]), Vec::new());
    if type_of(ours) != row[0] {
        found.push(format!("has type {} instead of {}", type_of(ours), row[0]));
    }
    if required && row[1] != "yes" && default.is_null() {
        found.push("is required".to_owned());
    }
    if without_reconciling(ours["default"].clone()) != default {
        found.push(format!("has default {} instead of {default}", ours["default"]));
    }
    for (key, value) in ours.as_object().unwrap() {
        let was = &constraints[key];
        let accepts_all = match key.as_str() {
            "enum" => {
                was.as_array().is_some_and(|all| all.iter().all(|it| value.as_array().unwrap().contains(it)))
            }
            "pattern" => was == value,
            _ if key.starts_with("min") => was.as_f64() >= value.as_f64(),
            _ if key.starts_with("max") => was.is_number() && was.as_f64() <= value.as_f64(),
            _ => true,
        };
        if !accepts_all {
            found.push(format!("has {key} {value} instead of {was}"));
        }
    }
    let (list, was) = (list_type_of(ours), row[4].as_str());
    // A list without a type is atomic, and may get keys.
    let is_untyped_list = was.is_empty() && row[0] == "array";
    if list != was && !is_untyped_list && !(list.is_empty() && ["atomic", "object granular"].contains(&was)) {
        found.push(format!("is merged as {list:?} instead of {was:?}"));
    }
    found
}

fn type_of(schema: &Value) -> String {
    if schema["x-kubernetes-int-or-string"] == true {
        return "int-or-string".to_owned();
    }
    let format = schema["format"].as_str().map_or_default(|format| format!("({format})"));
    let unknown =
        if schema["x-kubernetes-preserve-unknown-fields"] == true { " preserve-unknown" } else { "" };
    format!("{}{format}{unknown}", schema["type"].as_str().unwrap_or_default())
}

fn list_type_of(schema: &Value) -> String {
    if schema["x-kubernetes-map-type"] == "atomic" {
        return "object atomic".to_owned();
    }
    let keys = schema["x-kubernetes-list-map-keys"].as_array();
    let keys = keys
        .map(|keys| format!(" [{}]", keys.iter().filter_map(Value::as_str).collect::<Vec<_>>().join(",")));
    format!("{}{}", schema["x-kubernetes-list-type"].as_str().unwrap_or_default(), keys.unwrap_or_default())
}

#[test]
fn p_4_both_versions_of_all_kinds_contain_the_released_fields_and_columns() {
    let (columns, mut found, mut fields) = (released::rows("columns.tsv"), Vec::new(), 0);
    for (kind, version) in KINDS.iter().flat_map(|kind| Version::ALL.map(|version| (kind, version))) {
        let (ours, released) = (version_of(kind, version), released::fields(kind, version));
        let all = differences(&released, &ours["schema"]["openAPIV3Schema"]);
        found.extend(all.into_iter().map(|what| format!("{} {}: {what}", kind.kind, version.name())));
        fields += released.len();
        // Scripts count columns, so ours come after the released ones.
        for (at, row) in columns.iter().filter(|row| row[..2] == [kind.kind, version.name()]).enumerate() {
            let column = &ours["additionalPrinterColumns"][at];
            let is = json!([
                column["name"],
                column["type"],
                column["jsonPath"],
                column["priority"].as_i64().unwrap_or(0).to_string()
            ]);
            assert_eq!(is, json!(row[2..]), "{} {}", kind.kind, version.name());
        }
    }
    let mut exceptions = Vec::new();
    for version in Version::ALL.map(Version::name) {
        let mut lacks_default = |kind: &str, path: &str, default: &str| {
            exceptions.push(format!("{kind} {version}: {path} has default null instead of {default}"));
        };
        // A control plane without the field still gets one replica (K-27).
        lacks_default("K0smotronControlPlaneTemplate", "spec.template.spec.replicas", "1");
        // The default depends on the role (H-46).
        lacks_default("JoinTokenRequest", "spec.expiry", "\"0s\"");
        // The manager chooses these, so it must see that they are unset (H-152, H-157).
        let etcd = if version == "v1beta1" { "etcd" } else { "storage.etcd" };
        for (kind, spec) in [
            ("Cluster", "spec"),
            ("K0smotronControlPlane", "spec"),
            ("K0smotronControlPlaneTemplate", "spec.template.spec"),
        ] {
            lacks_default(kind, &format!("{spec}.persistence.type"), "\"emptyDir\"");
            lacks_default(kind, &format!("{spec}.{etcd}.persistence.size"), "\"1Gi\"");
            if version == "v1beta1" {
                lacks_default(kind, &format!("{spec}.persistence"), r#"{"type":"emptyDir"}"#);
            } else {
                lacks_default(kind, &format!("{spec}.storage.nats.persistence.size"), "\"1Gi\"");
            }
        }
    }
    found.sort();
    exceptions.sort();
    assert_eq!(found, exceptions);
    assert_eq!(fields, 10_650);
}

#[test]
fn a_field_that_is_removed_or_narrowed_is_named() {
    let kind = Kind::named("JoinTokenRequest").unwrap();
    let mut schema = api::crd::schema(kind, Version::V1Beta1);
    let spec = &mut schema["properties"]["spec"]["properties"];
    spec["role"]["enum"] = json!(["worker"]);
    spec["expiry"]["default"] = json!("1h");
    spec["clusterRef"]["properties"].as_object_mut().unwrap().remove("namespace");
    assert_eq!(
        differences(&released::fields(kind, Version::V1Beta1), &schema),
        [
            r#"spec.expiry has default "1h" instead of "0s""#,
            r#"spec.role has enum ["worker"] instead of ["worker","controller"]"#,
            "spec.clusterRef.namespace is missing"
        ]
    );
}
