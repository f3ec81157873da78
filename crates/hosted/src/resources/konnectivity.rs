//! The agents of konnectivity for k0s 1.34 behind an Ingress or a Gateway. Those of k0s itself would connect to the host
//! name of the API. This ConfigMap is mounted where k0s writes their manifest, and so takes its place.

use k0s::Feature;
use kube::api::DynamicObject;
use serde_json::json;

use super::manifests::{documents, file_name};
use crate::desired::Desired;
use crate::observed::labels::Component;

/// The image of all releases of k0s 1.34, and its tag.
const IMAGE: (&str, &str) = ("quay.io/k0sproject/apiserver-network-proxy-agent", "v0.33.0");
const AGENT: &str = "konnectivity-agent";
/// The user of the server, and the audience of the agents' tokens.
const SERVER: &str = "system:konnectivity-server";

/// Whether the cluster needs these agents in place of those of k0s.
pub fn is_needed(desired: &Desired<'_>) -> bool {
    desired.spec.routing().is_some()
        && !Feature::KonnectivityAddress.in_version(&desired.version)
        && !k0s::is_disabled(&desired.flags, "konnectivity-server")
}

/// The ConfigMap with their manifest, if the cluster needs it.
pub fn agents(desired: &Desired<'_>) -> Option<DynamicObject> {
    let routing = desired.spec.routing().filter(|_| is_needed(desired))?;
    let config = &desired.config;
    let name = config.in_repository(config.text("images.konnectivity.image").unwrap_or(IMAGE.0));
    let probe = |path: &str| json!({"httpGet": {"port": 8093, "path": path}, "initialDelaySeconds": 15, "timeoutSeconds": 15});
    let container = json!({
        "name": AGENT,
        "image": format!("{name}:{}", config.text("images.konnectivity.version").unwrap_or(IMAGE.1)),
        "imagePullPolicy": config.pull_policy(),
        "env": [
            {"name": "NODE_IP", "valueFrom": {"fieldRef": {"fieldPath": "status.hostIP"}}},
        ],
        "args": [
            format!("--proxy-server-host={}", routing.konnectivity_host),
            format!("--proxy-server-port={}", routing.port),
            "--ca-cert=/var/run/secrets/kubernetes.io/serviceaccount/ca.crt",
            "--service-account-token-path=/var/run/secrets/tokens/token",
            "--agent-id=$(NODE_IP)",
            "--agent-identifiers=host=$(NODE_IP)",
            // Otherwise an agent would not find replicas that are added later.
            "--sync-forever",
        ],
        "securityContext": {
            "allowPrivilegeEscalation": false, "readOnlyRootFilesystem": true, "capabilities": {"drop": ["ALL"]},
        },
        "livenessProbe": probe("/healthz"),
        "readinessProbe": probe("/readyz"),
        "volumeMounts": [{"name": "token", "mountPath": "/var/run/secrets/tokens"}],
    });
    let (metadata, labels) = (json!({"name": AGENT, "namespace": "kube-system"}), json!({"k8s-app": AGENT}));
    let token = json!({"serviceAccountToken": {"path": "token", "audience": SERVER}});
    let rbac = "rbac.authorization.k8s.io";
    let text = documents(&[
        json!({
            "apiVersion": format!("{rbac}/v1"), "kind": "ClusterRoleBinding", "metadata": {"name": SERVER},
            "roleRef": {"apiGroup": rbac, "kind": "ClusterRole", "name": "system:auth-delegator"},
            "subjects": [{"apiGroup": rbac, "kind": "User", "name": SERVER}],
        }),
        json!({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": metadata}),
        json!({"apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": metadata, "spec": {
            "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": {
                "serviceAccountName": AGENT,
                "priorityClassName": "system-cluster-critical",
                "nodeSelector": {"kubernetes.io/os": "linux"},
                "tolerations": [{"operator": "Exists"}],
                "securityContext": {"runAsNonRoot": true, "supplementalGroups": [0]},
                "containers": [container],
                "volumes": [{"name": "token", "projected": {"sources": [token]}}],
            }},
        }}),
    ]);
    let files = json!({file_name(AGENT, &text): text});
    Some(desired.metadata.config_map(&desired.names.konnectivity(), Component::Ingress, &files))
}
