//! K0sControlPlanes that are accepted and refused.

use kube::Client;
use kube::api::{Patch, PatchParams};
use serde_json::{Value, json};

const KIND: &str = "K0sControlPlane";

/// A valid spec in which these fields are replaced.
fn spec(fields: &Value) -> Value {
    let template = json!({"apiVersion": "infrastructure.cluster.x-k8s.io/v1beta1", "kind": "RemoteMachineTemplate", "name": "t", "namespace": "default"});
    let mut spec = json!({"version": "v1.36.3", "k0sConfigSpec": {}, "machineTemplate": {"infrastructureRef": template}});
    spec.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
    spec
}

pub fn good() -> impl Iterator<Item = (&'static str, Value)> {
    let all = [
        json!({}),
        json!({"version": "v1.36.3+k0s", "replicas": 2, "updateStrategy": "Recreate"}),
        json!({"version": "v1.36.3+k0s.0", "k0sConfigSpec": {"args": ["--single"], "provisioner": {}}}),
        json!({"machineNaming": {"template": "{{ .cluster.name }}-{{.random}}"}}),
        json!({"machineTemplate": {"metadata": {"labels": {"a": "b"}}, "spec": {
            "infrastructureRef": {"apiGroup": "g.io", "kind": "ATemplate", "name": "t"},
            "deletion": {"nodeDrainTimeoutSeconds": 0},
            "readinessGates": [{"conditionType": "Full", "polarity": "Negative"}],
            "taints": [{"key": "k", "effect": "NoSchedule", "propagation": "Always"}]}}}),
    ];
    all.into_iter().map(|fields| (KIND, spec(&fields)))
}

pub fn bad() -> impl Iterator<Item = (&'static str, Value, &'static str)> {
    let single = json!({"args": ["--single"]});
    let all = [
        (json!({"replicas": 0}), "spec.replicas: Invalid value: 0: replicas must be at least 1"),
        (json!({"replicas": 3, "k0sConfigSpec": single}), "replicas must be 1 with --single"),
        (json!({"updateStrategy": "Recreate", "k0sConfigSpec": single}), "must be InPlace with --single"),
        (json!({"version": null}), "version is required"),
        (json!({"version": ""}), "version must look like"),
        (json!({"version": "latest"}), "\"latest\": version must look like v1.34.1+k0s.0"),
        (json!({"k0sConfigSpec": {"provisioner": {"platform": "windows"}}}), "must not be windows"),
        (json!({"k0sConfigSpec": {"workingDir": "k0s"}}), "workingDir must be an absolute path"),
        (json!({"machineTemplate": {}}), "machineTemplate.spec.infrastructureRef is required"),
        (json!({"machineNaming": {"template": "fixed"}}), "template must contain {{ .random }}"),
    ];
    all.into_iter().map(|(fields, message)| (KIND, spec(&fields), message))
}

/// `kubectl scale` works, and does not get around the rules.
pub async fn scaling_follows_the_rules(client: &Client) {
    for (name, flag, replicas, refusal) in [
        ("three", "--debug", 3, None),
        ("none", "--debug", 0, Some("replicas must be at least 1")),
        ("single", "--single", 3, Some("replicas must be 1 with --single")),
    ] {
        let object = crate::object(KIND, name, spec(&json!({"k0sConfigSpec": {"args": [flag]}})));
        crate::create(client, &object, false).await.unwrap();
        let (api, patch) =
            (crate::api(client, &object), Patch::Merge(json!({"spec": {"replicas": replicas}})));
        match (api.patch_scale(name, &PatchParams::default(), &patch).await.map_err(crate::message), refusal)
        {
            (Ok(_), None) => assert_eq!(api.get(name).await.unwrap().data["spec"]["replicas"], replicas),
            (Err(message), Some(refusal)) => assert!(message.contains(refusal), "{message}"),
            (outcome, _) => panic!("{name}: {outcome:?}"),
        }
    }
}
