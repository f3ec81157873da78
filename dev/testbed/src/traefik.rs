//! Traefik as ingress controller and as Gateway. It runs on this computer, and reaches pods by their addresses.

use std::path::Path;

use anyhow::Result;
use kube::Client;
use serde_json::{Value, json};

use crate::control_plane::{apply, apply_crds};
use crate::process::{Lifetime, Process, Program};
use crate::tools::{self, Files, Tool};
use crate::yaml;

/// The port on which it accepts TLS.
pub const PORT: u16 = 8443;
/// The name of its IngressClass and of its GatewayClass.
pub const CLASS: &str = "traefik";
/// The annotation with which it passes TLS through for an Ingress. It understands those of ingress-nginx.
pub const PASS_THROUGH: &str = "nginx.ingress.kubernetes.io/ssl-passthrough";
/// The suffix of host names that lead to it in a management cluster, whose DNS knows only the names of Services.
pub const DOMAIN: &str = ".gateway.svc.cluster.local";

/// Installs its classes and the Gateway API, and starts it at this address. It ends when the result is dropped.
pub async fn start(client: &Client, kubeconfig: &Path, address: &str, dir: &Path) -> Result<Process> {
    let mut crds =
        yaml::read_dir(&tools::files(Files::GatewayApiOfTraefik)?.join("config/crd/experimental"))?;
    crds.retain(|crd| crd["spec"]["group"] == "gateway.networking.k8s.io");
    apply_crds(client, &crds).await?;
    let classes = [
        json!({
            "apiVersion": "networking.k8s.io/v1", "kind": "IngressClass", "metadata": {"name": CLASS},
            "spec": {"controller": "k8s.io/ingress-nginx"},
        }),
        json!({
            "apiVersion": "gateway.networking.k8s.io/v1", "kind": "GatewayClass", "metadata": {"name": CLASS},
            "spec": {"controllerName": "traefik.io/gateway-controller"},
        }),
    ];
    apply(client, &classes).await?;
    let address = format!("{address}:{PORT}");
    let process = Program::new("traefik", &tools::path(Tool::Traefik)?, Lifetime::ThisProcess)
        .env("KUBECONFIG", kubeconfig)
        .args([
            &format!("--entrypoints.tls.address={address}"),
            "--entrypoints.tls.http.tls=true",
            // Otherwise it would end watches after a minute.
            "--entrypoints.tls.transport.respondingtimeouts.readtimeout=0",
            "--providers.kubernetesingressnginx.throttleduration=500ms",
            "--providers.kubernetesgateway.throttleduration=500ms",
            "--providers.kubernetesgateway.experimentalchannel=true",
            "--global.checknewversion=false",
        ])
        .start(dir)?;
    process.until_listening(&address).await?;
    Ok(process)
}

/// A Gateway in namespace `gateway` that passes TLS through. `from` says whose routes it accepts: `Same` or `All`.
pub fn gateway(name: &str, from: &str) -> Value {
    let listener = json!({
        "name": "tls", "port": PORT, "protocol": "TLS", "tls": {"mode": "Passthrough"},
        "allowedRoutes": {"namespaces": {"from": from}},
    });
    json!({
        "apiVersion": "gateway.networking.k8s.io/v1", "kind": "Gateway",
        "metadata": {"name": name, "namespace": "gateway"},
        "spec": {"gatewayClassName": CLASS, "listeners": [listener]},
    })
}

/// Objects that make the DNS of a cluster resolve these names below [`DOMAIN`] to this address.
pub fn host_names(names: &[&str], address: &str) -> Vec<Value> {
    let mut all = vec![json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "gateway"}})];
    for name in names {
        let metadata =
            json!({"name": name, "namespace": "gateway", "labels": {"kubernetes.io/service-name": name}});
        all.push(json!({"apiVersion": "v1", "kind": "Service", "metadata": metadata, "spec": {"clusterIP": "None"}}));
        all.push(json!({
            "apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice", "metadata": metadata,
            "addressType": "IPv4", "endpoints": [{"addresses": [address]}],
        }));
    }
    all
}
