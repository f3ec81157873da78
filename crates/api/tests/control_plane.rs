//! Errors and effective values of the spec of a K0sControlPlane.

#![allow(clippy::unwrap_used, reason = "a test that cannot continue has failed")]

use api::K0sControlPlaneSpec;
use cluster_api::Validate as _;
use serde_json::{Value, json};

/// A valid spec in which these fields are replaced.
fn spec(fields: &Value) -> K0sControlPlaneSpec {
    let template = json!({"apiVersion": "infrastructure.cluster.x-k8s.io/v1beta1", "kind": "RemoteMachineTemplate", "name": "t", "namespace": "default"});
    let mut spec = json!({"version": "v1.36.3", "k0sConfigSpec": {}, "machineTemplate": {"infrastructureRef": template}});
    spec.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
    serde_json::from_value(spec).unwrap()
}

fn kine(source: &str) -> Value {
    json!({"k0s": {"spec": {"storage": {"type": "kine", "kine": {"datasource": source}}}}})
}

#[test]
fn each_error_names_field_value_and_remedy() {
    let single = json!({"args": ["--single=true"]});
    let machine = json!({"infrastructureRef": {"apiGroup": "g.io", "kind": "RemoteMachine", "name": "t"}});
    for (fields, begins) in [
        (json!({"replicas": 0}), r#"spec.replicas: "0": must be at least 1"#),
        (json!({"replicas": 3, "k0sConfigSpec": single}), r#"spec.replicas: "3": must be 1 with --single"#),
        (
            json!({"replicas": 2, "k0sConfigSpec": kine("")}),
            r#"spec.replicas: "2": must be 1 with kine on sqlite"#,
        ),
        (
            json!({"updateStrategy": "Recreate", "k0sConfigSpec": single}),
            r#"spec.updateStrategy: "Recreate": must be InPlace"#,
        ),
        (json!({"remediation": {"joinTimeoutSeconds": 59}}), "spec.remediation.joinTimeoutSeconds: "),
        (json!({"version": "v1.36"}), r#"spec.version: "v1.36": must look like"#),
        (
            json!({"version": "v1.31.1"}),
            r#"spec.version: "v1.31.1": version v1.31.1+k0s.0 is not compatible"#,
        ),
        (json!({"version": format!("v1.34.1-{}", "a".repeat(200))}), r#"spec.version: "v1.34.1-aaa"#),
        (
            json!({"k0sConfigSpec": {"preInstalledK0s": true, "downloadURL": format!("https://h/{}", "{version}".repeat(1000))}}),
            "spec.k0sConfigSpec.downloadURL: downloadURL has 9010 characters",
        ),
        (
            json!({"k0sConfigSpec": {"k0s": {"spec": {"netwrok": {}}}}}),
            "spec.k0sConfigSpec.k0s.spec.netwrok: k0s v1.36.3+k0s.0 does not know",
        ),
        (
            json!({"k0sConfigSpec": {"provisioner": {"platform": "windows"}}}),
            "spec.k0sConfigSpec.provisioner.platform: ",
        ),
        (
            json!({"k0sConfigSpec": {"k0s": {"spec": {"storage": {"etcd": {"extraArgs": {"force-new-cluster": "true"}}}}}}}),
            r#"spec.k0sConfigSpec.k0s.spec.storage.etcd.extraArgs: "force-new-cluster": would make"#,
        ),
        (
            json!({"k0sConfigSpec": {"k0s": {"spec": {"storage": {"etcd": {"rawArgs": ["--force-new-cluster"]}}}}}}),
            r#"spec.k0sConfigSpec.k0s.spec.storage.etcd.rawArgs: "force-new-cluster": would make"#,
        ),
        (json!({"machineTemplate": {}}), "spec.machineTemplate.spec.infrastructureRef: is required"),
        (
            json!({"machineTemplate": machine}),
            r#"spec.machineTemplate.infrastructureRef.kind: "RemoteMachine": must be"#,
        ),
        (
            json!({"machineTemplate": {"nodeDrainTimeout": "10", "infrastructureRef": {"apiGroup": "g.io", "kind": "ATemplate", "name": "t"}}}),
            r#"spec.machineTemplate.nodeDrainTimeout: "10": must be a duration"#,
        ),
        (json!({"machineNaming": {"template": "a"}}), r#"spec.machineNaming.template: "a": must contain"#),
        (
            json!({"machineNaming": {"template": "{{.random}}{{.x}}"}}),
            r#"spec.machineNaming.template: "{{.random}}{{.x}}": must give a DNS name"#,
        ),
        (json!({"remediation": {"maxRetry": -1}}), r#"spec.remediation.maxRetry: "-1": must be at least 0"#),
        (
            json!({"rollout": {"before": {"certificatesExpiryDays": 1}}}),
            r#"spec.rollout.before.certificatesExpiryDays: "1": must be at least 7"#,
        ),
        (
            json!({"k0sConfigSpec": {"downloadSHA256": {"amd64": "abc"}}}),
            r#"spec.k0sConfigSpec.downloadSHA256.amd64: "abc": must be the 64"#,
        ),
        (
            json!({"k0sConfigSpec": {"downloadSHA256": {"x86_64": "abc"}}}),
            r#"spec.k0sConfigSpec.downloadSHA256.x86_64: "abc": the key must be"#,
        ),
        (json!({"restore": {}}), "spec.restore.snapshot: must be the name of a Snapshot"),
    ] {
        let errors = spec(&fields).errors();
        assert!(errors.len() == 1 && errors[0].to_string().starts_with(begins), "{fields}: {errors:?}");
    }
}

#[test]
fn an_even_number_of_replicas_is_valid_and_gets_a_warning_with_etcd() {
    for (fields, warned) in [
        (json!({"replicas": 2}), true),
        (json!({"replicas": 3}), false),
        (json!({"replicas": 2, "k0sConfigSpec": kine("postgres://db")}), false),
    ] {
        let spec = spec(&fields);
        assert_eq!((spec.errors(), spec.warning().is_some()), (Vec::new(), warned), "{fields}");
    }
}

#[test]
fn the_template_is_found_in_either_place_and_the_newer_one_wins() {
    let mut spec = spec(&json!({}));
    assert!(spec.infrastructure_ref().unwrap().0.is(
        "infrastructure.cluster.x-k8s.io",
        "RemoteMachineTemplate",
        "t"
    ));
    let newer = json!({"infrastructureRef": {"apiGroup": "g.io", "kind": "ATemplate", "name": "a"}});
    spec.machine_template.spec = serde_json::from_value(newer).unwrap();
    assert!(spec.infrastructure_ref().unwrap().0.is("g.io", "ATemplate", "a"));
}

#[test]
fn names_of_machines_follow_the_template_and_keep_their_random_part_when_they_are_cut() {
    let plain = spec(&json!({}));
    assert_eq!(plain.machine_name("cp", "c", "bcdfg"), "cp-bcdfg");
    assert_eq!(plain.machine_name(&"n".repeat(70), "c", "bcdfg"), "n".repeat(58) + "bcdfg");
    let own = spec(&json!({"machineNaming": {"template": "{{ .cluster.name }}-{{.random}}-x"}}));
    assert_eq!(own.machine_name("cp", "c", "bcdfg"), "c-bcdfg-x");
    let names = ["c-bcdfg-x", "c-extra-x", "c-bcdfg", "ä"];
    assert_eq!(names.map(|name| own.is_machine_name("cp", "c", name)), [true, false, false, false]);
}

#[test]
fn time_limits_are_found_in_either_format_and_the_newer_one_wins() {
    let settings = |template: Value| json!(spec(&json!({ "machineTemplate": template })).machine_settings());
    assert_eq!(settings(json!({"nodeDrainTimeout": ""})), json!({}));
    let both = json!({
        "nodeDrainTimeout": "1m30s", "nodeVolumeDetachTimeout": "500ms", "nodeDeletionTimeout": "1h",
        "spec": {"deletion": {"nodeDeletionTimeoutSeconds": 0}},
    });
    let limits = json!({"nodeDrainTimeoutSeconds": 90, "nodeVolumeDetachTimeoutSeconds": 1, "nodeDeletionTimeoutSeconds": 0});
    assert_eq!(settings(both), json!({ "deletion": limits }));
}

/// Cluster API applies the spec of the template, and the API server refuses a field that it does not know.
#[test]
fn each_field_of_the_template_is_a_field_of_the_control_plane() {
    fn check(template: &Value, control_plane: &Value, path: &str) {
        assert_eq!(template["type"], control_plane["type"], "{path}");
        for (name, field) in template["properties"].as_object().into_iter().flatten() {
            check(field, &control_plane["properties"][name], &format!("{path}.{name}"));
        }
    }
    let schema = |name| (api::kinds::Kind::named(name).unwrap().hub.spec)();
    let template = &schema("K0sControlPlaneTemplate")["properties"]["template"]["properties"]["spec"];
    check(template, &schema("K0sControlPlane"), "spec");
}
