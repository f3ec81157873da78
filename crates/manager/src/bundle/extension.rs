//! The objects of the runtime extension, with the names of the Go implementation. They contain no variables, so they can
//! be installed by clusterctl and by `kubectl apply`.

use serde_json::{Value, json};

use super::deployment::{Program, deployment};
use super::objects::{label, namespace, protect_from_pruning};
use super::{NAMESPACE, roles};

/// The name of the bundle on the command line.
pub const NAME: &str = "runtime-extension";
/// The path of its file in the repository.
pub const FILE: &str = "clusterctl/runtime-extension-components.yaml";
pub(crate) const SERVICE: &str = "extension-webhook-service";
/// The Secret of the certificate, whoever issues it.
pub(crate) const SECRET: &str = "extension-webhook-server-cert";
/// The name of the ExtensionConfig.
pub(crate) const CONFIG: &str = "inplace-version-update-extensionconfig";
/// The ExtensionConfig's annotation that names the Secret with the CA.
pub(crate) const CA_FROM: &str = "runtime.cluster.x-k8s.io/inject-ca-from-secret";
/// The name of the Deployment, the ServiceAccount and the NetworkPolicy.
const APP: &str = "extension-webhook";

/// The objects, in the order in which they are applied.
pub fn objects(image: &str) -> Vec<Value> {
    let selector = json!({ "app": APP });
    let program = Program {
        name: APP.to_owned(),
        selector: selector.clone(),
        command: crate::extension::PROGRAM,
        args: vec!["--logging-format=json".to_owned(), "--webhook-certs=self".to_owned()],
        ports: &[("webhook-server", 9443), ("health", 8081)],
        of_cert_manager: SECRET.to_owned(),
    };
    let mut all = vec![
        namespace(),
        json!({ "apiVersion": "v1", "kind": "ServiceAccount", "metadata": { "name": APP, "namespace": NAMESPACE } }),
    ];
    let mut rules: Vec<_> = roles::EXTENSION.iter().map(roles::rule).collect();
    rules.push(json!({
        "apiGroups": ["runtime.cluster.x-k8s.io"], "resources": ["extensionconfigs"], "resourceNames": [CONFIG],
        "verbs": ["get", "patch"],
    }));
    all.extend(role("ClusterRole", "role", &rules));
    all.extend(role("Role", "certificate-role", &roles::for_certificate(SECRET)));
    all.extend([
        json!({
            "apiVersion": "v1", "kind": "Service",
            "metadata": { "name": SERVICE, "namespace": NAMESPACE },
            "spec": {
                "selector": selector,
                "ports": [{ "port": 443, "protocol": "TCP", "targetPort": "webhook-server" }],
            },
        }),
        json!({
            "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy",
            "metadata": { "name": APP, "namespace": NAMESPACE },
            "spec": {
                "podSelector": { "matchLabels": selector },
                "policyTypes": ["Ingress"],
                "ingress": [{ "ports": [{ "port": 9443, "protocol": "TCP" }, { "port": 8081, "protocol": "TCP" }] }],
            },
        }),
        deployment(&program, image),
        json!({
            "apiVersion": "runtime.cluster.x-k8s.io/v1beta2", "kind": "ExtensionConfig",
            "metadata": {
                "name": CONFIG,
                "annotations": { CA_FROM: format!("{NAMESPACE}/{SECRET}") },
            },
            "spec": { "clientConfig": { "service": { "namespace": NAMESPACE, "name": SERVICE, "port": 443 } } },
        }),
    ]);
    for object in &mut all {
        label(object, NAME, true);
        protect_from_pruning(object);
    }
    all
}

/// A Role or a ClusterRole, and its binding.
fn role(kind: &str, ending: &str, rules: &[Value]) -> [Value; 2] {
    let name = format!("{APP}-{ending}");
    let metadata = |name: &str| match kind {
        "Role" => json!({ "name": name, "namespace": NAMESPACE }),
        _ => json!({ "name": name }),
    };
    [
        json!({ "apiVersion": "rbac.authorization.k8s.io/v1", "kind": kind, "metadata": metadata(&name), "rules": rules }),
        json!({
            "apiVersion": "rbac.authorization.k8s.io/v1", "kind": format!("{kind}Binding"),
            "metadata": metadata(&format!("{name}binding")),
            "roleRef": { "apiGroup": "rbac.authorization.k8s.io", "kind": kind, "name": name },
            "subjects": [{ "kind": "ServiceAccount", "name": APP, "namespace": NAMESPACE }],
        }),
    ]
}
