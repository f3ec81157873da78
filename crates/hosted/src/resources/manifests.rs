//! ConfigMaps with manifests that k0s applies in the workload cluster.

use kube::api::DynamicObject;
use serde_json::{Value, json};

use super::owner_check;
use crate::desired::Desired;
use crate::endpoint::facts::Endpoint;
use crate::observed::labels::Component;

/// Tells the workload cluster that k0smotron created it, and keeps autopilot from its controllers. k0s ignores the other
/// files, which are for the start scripts.
pub fn telemetry(desired: &Desired<'_>) -> DynamicObject {
    let mut files =
        json!({"configmap.yaml": in_kube_system("k0s-telemetry", &json!({"provider": "k0smotron"}))});
    if k0s::Feature::AdmissionPolicies.in_version(&desired.version) {
        let text = documents(&k0s::workers_only_policy());
        files[file_name("autopilot", &text)] = text.as_str().into();
    }
    let mut map = desired.metadata.config_map(&desired.names.telemetry(), Component::Telemetry, &files);
    owner_check::add_to(&mut map, desired);
    map
}

/// Tells the workload cluster the address of its API.
pub fn endpoint(desired: &Desired<'_>, endpoint: &Endpoint) -> DynamicObject {
    let data = json!({"apiServerHost": endpoint.host, "apiServerPort": endpoint.port.to_string()});
    let files = json!({"endpoint.yaml": in_kube_system("control-plane-endpoint", &data)});
    desired.metadata.config_map(&desired.names.endpoint(), Component::ControlPlane, &files)
}

/// The manifest of a ConfigMap in that namespace.
fn in_kube_system(name: &str, data: &Value) -> String {
    let metadata = json!({"name": name, "namespace": "kube-system"});
    yaml(&json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": data}))
}

/// A manifest with these objects.
pub fn documents(objects: &[Value]) -> String {
    objects.iter().map(|object| format!("---\n{}", yaml(object))).collect::<Vec<_>>().concat()
}

/// A file name that changes with the text. k0s applies a folder again when a `.yaml` file comes or goes, but does not
/// notice when the kubelet replaces the content of one.
pub fn file_name(subject: &str, text: &str) -> String {
    format!("{subject}-{}.yaml", &workload::digest(text.as_bytes())[..10])
}

/// JSON is YAML that every parser reads in the same way. Every string is quoted, so special characters in a data source
/// cannot be misread.
pub(crate) fn yaml(value: &Value) -> String {
    format!("{value:#}\n")
}
