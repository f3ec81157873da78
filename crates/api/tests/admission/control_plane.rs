//! K0sControlPlanes that are accepted, and their scaling.

use kube::Client;
use kube::api::{Patch, PatchParams};
use serde_json::{Value, json};

const KIND: &str = "K0sControlPlane";

/// A valid spec in which these fields are replaced.
pub fn spec(fields: &Value) -> Value {
    let template = json!({"apiVersion": "infrastructure.cluster.x-k8s.io/v1beta1", "kind": "RemoteMachineTemplate", "name": "t", "namespace": "default"});
    let mut spec = json!({"version": "v1.36.3", "k0sConfigSpec": {}, "machineTemplate": {"infrastructureRef": template}});
    spec.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
    spec
}

pub fn good() -> impl Iterator<Item = (&'static str, Value)> {
    let all = [
        json!({}),
        json!({"version": null, "remediation": {"joinTimeoutSeconds": 3600}}),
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
