//! ConfigMaps with manifests that k0s applies in the workload cluster.

use kube::api::DynamicObject;
use serde_json::json;

use crate::cluster::model::endpoint::Endpoint;
use crate::cluster::model::labels::Component;
use crate::cluster::model::wanted::Wanted;

/// Tells the workload cluster that k0smotron created it.
pub fn telemetry(wanted: &Wanted<'_>) -> DynamicObject {
    let manifest = json!({
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"name": "k0s-telemetry", "namespace": "kube-system"},
        "data": {"provider": "k0smotron"},
    });
    let body = json!({"data": {"configmap.yaml": yaml(&manifest)}});
    wanted.origin.object(("v1", "ConfigMap"), &wanted.names.telemetry(), Component::Telemetry, body)
}

/// Tells the workload cluster the address of its API.
pub fn endpoint(wanted: &Wanted<'_>, endpoint: &Endpoint) -> DynamicObject {
    let manifest = json!({
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"name": "control-plane-endpoint", "namespace": "kube-system"},
        "data": {"apiServerHost": endpoint.host, "apiServerPort": endpoint.port.to_string()},
    });
    let body = json!({"data": {"endpoint.yaml": yaml(&manifest)}});
    wanted.origin.object(("v1", "ConfigMap"), &wanted.names.endpoint(), Component::ControlPlane, body)
}

/// A manifest with these objects.
pub fn documents(objects: &[serde_json::Value]) -> String {
    objects.iter().map(|object| format!("---\n{}", yaml(object))).collect::<Vec<_>>().concat()
}

/// A file name that changes with the text. k0s applies a folder again when a `.yaml` file comes or goes, but does not
/// notice when the kubelet replaces the content of one.
pub fn file_name(subject: &str, text: &str) -> String {
    format!("{subject}-{}.yaml", &workload::digest(text.as_bytes())[..10])
}

/// JSON is YAML that every parser reads in the same way.
fn yaml(manifest: &serde_json::Value) -> String {
    let mut text = serde_json::to_string_pretty(manifest).unwrap_or_default();
    text.push('\n');
    text
}
