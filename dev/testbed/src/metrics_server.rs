//! metrics-server for the autoscalers of the management cluster. It runs on this computer.

use std::path::Path;

use anyhow::Result;
use serde_json::json;

use crate::control_plane::apply;
use crate::process::{Guard, Lifetime, Program};
use crate::tools::{self, Tool};
use crate::{Cluster, Port};

/// The name of its APIService. Namespaces cannot be deleted while that exists without the server.
const API_SERVICE: &str = "v1beta1.metrics.k8s.io";

/// The metrics server ends when this value is dropped.
#[derive(Debug)]
pub struct MetricsServer<'a> {
    cluster: &'a Cluster,
    _process: Guard,
    _port: Port,
}

impl<'a> MetricsServer<'a> {
    /// Starts it, and registers its API.
    pub async fn start(cluster: &'a Cluster, dir: &Path) -> Result<Self> {
        let (port, kubeconfig) = (Port::reserve()?, cluster.kubeconfig());
        let kubeconfigs = ["", "authentication-", "authorization-"];
        let process =
            Program::new("metrics-server", &tools::path(Tool::MetricsServer)?, Lifetime::ThisProcess)
                .args(kubeconfigs.map(|purpose| format!("--{purpose}kubeconfig={}", kubeconfig.display())))
                .args([format!("--secure-port={}", port.number()), format!("--cert-dir={}", dir.display())])
                .args(["--bind-address=127.0.0.1", "--authentication-skip-lookup", "--metric-resolution=10s"])
                .args(["--kubelet-insecure-tls", "--kubelet-preferred-address-types=InternalIP"])
                .args(["--kubelet-use-node-status-port", "--kubelet-request-timeout=8s"])
                .start(dir)?;
        process.until_listening(&format!("127.0.0.1:{}", port.number())).await?;
        let (name, rbac) = (json!({"name": "metrics-server"}), "rbac.authorization.k8s.io");
        let objects = [
            // The API server of the test bed has no client certificate for aggregated APIs.
            json!({"apiVersion": format!("{rbac}/v1"), "kind": "ClusterRole", "metadata": name, "rules": [
                {"apiGroups": ["metrics.k8s.io"], "resources": ["*"], "verbs": ["get", "list"]},
                {"nonResourceURLs": ["/apis", "/apis/*", "/openapi/*"], "verbs": ["get"]},
            ]}),
            json!({"apiVersion": format!("{rbac}/v1"), "kind": "ClusterRoleBinding", "metadata": name,
                "roleRef": {"apiGroup": rbac, "kind": "ClusterRole", "name": "metrics-server"},
                "subjects": [{"apiGroup": rbac, "kind": "User", "name": "system:anonymous"}]}),
            json!({"apiVersion": "v1", "kind": "Service", "metadata": {"name": "metrics-server", "namespace": "kube-system"},
                "spec": {"type": "ExternalName", "externalName": "localhost"}}),
            json!({"apiVersion": "apiregistration.k8s.io/v1", "kind": "APIService", "metadata": {"name": API_SERVICE}, "spec": {
                "group": "metrics.k8s.io", "version": "v1beta1", "groupPriorityMinimum": 100, "versionPriority": 100,
                "service": {"name": "metrics-server", "namespace": "kube-system", "port": port.number()},
                "insecureSkipTLSVerify": true,
            }}),
        ];
        apply(&cluster.client().await?, &objects).await?;
        Ok(Self { cluster, _process: Guard(process), _port: port })
    }
}

impl Drop for MetricsServer<'_> {
    fn drop(&mut self) {
        let _ = self.cluster.kubectl(&["delete", "apiservice", API_SERVICE]);
    }
}
