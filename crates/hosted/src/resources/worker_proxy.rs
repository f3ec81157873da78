//! HAProxy on each worker of a cluster behind an Ingress or a Gateway (H-39).
//!
//! Pods reach the API through the Service `kubernetes`, with a server name that all clusters share or with none. So
//! HAProxy answers for that Service, and connects to the host name of the cluster. k0s applies it as a manifest, which
//! is in a Secret because it contains a private key.
//!
//! Whoever has that key can pose as the API server, so the proxy runs in `kube-system`. A Service selects only pods of its
//! own namespace. So an idle pod in `default`, which shares the node's network with the proxy, is the Service's endpoint.

use std::net::IpAddr;

use api::defaults::Routing;
use k0s::digest;
use k8s_openapi::ByteString;
use pki::PemPair;
use serde_json::{Value, json};
use workload::KUBE_SYSTEM;

use super::manifests::{documents, file_name};
use crate::desired::Desired;

/// Annotation of the proxy's pod template: a digest that changes when its pods must restart.
const REVISION: &str = "k0smotron.io/revision";

const NAME: &str = "k0smotron-haproxy";
/// The proxy's port on each worker.
const PORT: u16 = 7443;
/// The proxy's readiness port on loopback. Only the proxy in `kube-system` opens it, so one in `default` stays until
/// its successor listens.
const READY_PORT: u16 = 7444;
/// Annotation of the proxy's Secret: the namespace of the proxy in the manifest. Without it, that is `default`.
pub const NAMESPACE: &str = "k0smotron.io/proxy-namespace";
/// The user of the official image.
const USER: u32 = 99;

/// Subject and names of its certificate.
pub fn certificate(desired: &Desired<'_>) -> pki::CertificateTemplate {
    pki::ingress_haproxy(desired.config.cluster_domain(), desired.config.kubernetes_service())
}

/// A digest of what users can change in its Secret. What a release of the manager changes arrives with the next renewal,
/// so that an upgrade does not replace the proxies of all clusters (H-28). `ca` is the digest of the CA's certificate.
pub fn issued_for(desired: &Desired<'_>, routing: &Routing<'_>, ca: &str) -> String {
    let names: Vec<_> = certificate(desired).sans.iter().map(ToString::to_string).collect();
    let images = (desired.config.text("images.repository"), desired.config.pull_policy());
    digest(&json!([
        ca,
        names,
        routing.api_host,
        routing.port,
        routing.proxy,
        images,
        desired.version.minor()
    ]))
}

/// Name and text of the manifest. `ca` is the certificate of the cluster's CA.
pub fn manifest(desired: &Desired<'_>, routing: &Routing<'_>, pair: &PemPair, ca: &[u8]) -> (String, String) {
    let server = [pair.certificate.as_bytes(), pair.key.expose()].concat();
    let files = json!({"server.pem": ByteString(server), "ca.crt": ByteString(ca.to_vec())});
    let address = desired.config.kubernetes_service();
    let config = config(routing, address);
    let revision = digest(&json!([config, files]));
    let mut all = endpoints_that_stay(address, desired.version.minor()).to_vec();
    all.extend(no_deletion());
    all.extend([
        json!({"apiVersion": "v1", "kind": "Secret", "metadata": named(KUBE_SYSTEM, &format!("{NAME}-tls")), "data": files}),
        json!({
            "apiVersion": "v1", "kind": "ConfigMap", "metadata": named(KUBE_SYSTEM, &format!("{NAME}-config")),
            "data": {"haproxy.cfg": config},
        }),
        proxy(desired, routing, &revision),
        endpoint(desired, routing),
        json!({
            "apiVersion": "v1", "kind": "Service",
            "metadata": {
                "name": "kubernetes", "namespace": "default",
                "labels": {"component": "apiserver", "provider": "kubernetes"},
            },
            "spec": {
                "clusterIP": address,
                "selector": {"app": NAME},
                "internalTrafficPolicy": "Local",
                // A pod and its successor have the address of their node. kube-proxy keeps only one endpoint for an address,
                // so it would drop all requests while that one is not Ready.
                "publishNotReadyAddresses": true,
                "ports": [{"name": "https", "port": 443, "protocol": "TCP", "targetPort": PORT}],
            },
        }),
    ]);
    let text = documents(&all);
    (file_name("haproxy", &text), text)
}

fn named(namespace: &str, name: &str) -> Value {
    json!({"name": name, "namespace": namespace})
}

/// A policy that refuses what matches these rules and fails this test, and its binding.
fn policy(name: &str, rules: &Value, expression: &str, message: &str) -> [Value; 2] {
    [
        json!({
            "apiVersion": "admissionregistration.k8s.io/v1", "kind": "ValidatingAdmissionPolicy",
            "metadata": {"name": name},
            "spec": {
                "failurePolicy": "Ignore",
                "matchConstraints": {"resourceRules": rules},
                "validations": [{"expression": expression, "message": message}],
            },
        }),
        json!({
            "apiVersion": "admissionregistration.k8s.io/v1", "kind": "ValidatingAdmissionPolicyBinding",
            "metadata": {"name": name},
            "spec": {"policyName": name, "validationActions": ["Deny"]},
        }),
    ]
}

/// k0s puts back nothing that a user deletes. It must still be able to prune these objects, which it does before the policy,
/// as `kubernetes-admin` and in the foreground.
fn no_deletion() -> [Value; 2] {
    let rule = |group, resource| json!({"apiGroups": [group], "apiVersions": ["v1"], "resources": [resource], "operations": ["DELETE"]});
    let expression = format!(
        "request.namespace != 'default' || has(oldObject.metadata.deletionTimestamp) || \
         oldObject.metadata.name != (request.resource.resource == 'services' ? 'kubernetes' : '{NAME}') || \
         request.userInfo.username == 'kubernetes-admin' && request.options.?propagationPolicy.orValue('') == 'Foreground'"
    );
    let rules = json!([rule("", "services"), rule("apps", "daemonsets")]);
    policy(
        "k0smotron-kubernetes-service",
        &rules,
        &expression,
        "pods reach the API through this object; leave it in place",
    )
}

/// k0s publishes the configuration for workers only while the Endpoints `kubernetes` have an address, and no worker can
/// join without it. They would have none while there is no worker. So they begin with an address that leads nowhere, and a
/// policy keeps them from becoming empty. Traffic follows the EndpointSlices, which are not affected.
///
/// A new policy takes a second to be in effect, so they may be empty all the same. k0s writes an address again only if it
/// has changed, so there is another one for each minor version, which is when workers need a new configuration.
fn endpoints_that_stay(service: IpAddr, minor: u32) -> [Value; 3] {
    let rules = json!([{
        "apiGroups": [""], "apiVersions": ["v1"], "resources": ["endpoints"], "resourceNames": ["kubernetes"],
        "operations": ["UPDATE"],
    }]);
    let [policy, binding] = policy(
        "k0smotron-kubernetes-endpoints",
        &rules,
        "request.namespace != 'default' || has(object.subsets) && object.subsets.exists(s, has(s.addresses))",
        "k0s needs an address here even while no worker is Ready; this does not affect traffic",
    );
    let nowhere = if service.is_ipv6() { format!("2001:db8::{minor}") } else { format!("192.0.2.{minor}") };
    let endpoints = json!({
        "apiVersion": "v1", "kind": "Endpoints", "metadata": named("default", "kubernetes"),
        "subsets": [{"addresses": [{"ip": nowhere}], "ports": [{"name": "https", "port": PORT, "protocol": "TCP"}]}],
    });
    [policy, binding, endpoints]
}

/// The first servers follow the addresses in DNS. The last one keeps the address from the start, for names in
/// `/etc/hosts` and while DNS is away. There are no health checks, because thousands of workers share one gateway. No single
/// client can take all connections.
fn config(routing: &Routing<'_>, service: IpAddr) -> String {
    let Routing { api_host, port, .. } = routing;
    let (any, family) = if service.is_ipv6() { ("::", "ipv6") } else { ("0.0.0.0", "ipv4") };
    format!(
        "global
  maxconn 8192
  no strict-limits
  hard-stop-after 5s
  log stdout format raw daemon notice

resolvers node
  parse-resolv-conf
  timeout resolve 30s

listen kubernetes
  mode tcp
  log global
  bind {any}:{PORT} ssl crt /etc/haproxy/certs/server.pem
  stick-table type ipv6 size 10k expire 10s store conn_cur
  tcp-request connection track-sc0 src
  tcp-request connection reject if {{ sc0_conn_cur gt 2048 }}
  option tcpka
  option redispatch 1
  retries 3
  timeout connect 5s
  timeout client 4h
  timeout server 4h
  default-server ssl verify required ca-file /etc/haproxy/certs/ca.crt sni str({api_host})
  server-template dns 4 {api_host}:{port} resolvers node resolve-prefer {family} init-addr none
  server start {api_host}:{port} init-addr libc,none backup

frontend ready
  mode tcp
  bind 127.0.0.1:{READY_PORT}
  timeout client 1s
"
    )
}

/// The DaemonSet with the key. `revision` restarts it, as HAProxy reads its files only once.
fn proxy(desired: &Desired<'_>, routing: &Routing<'_>, revision: &str) -> Value {
    let mut set = daemon_set(desired, routing, KUBE_SYSTEM, &json!({REVISION: revision}));
    let pod = &mut set["spec"]["template"]["spec"];
    pod["volumes"] = json!([
        {"name": "config", "configMap": {"name": format!("{NAME}-config")}},
        {"name": "certs", "secret": {"secretName": format!("{NAME}-tls"), "defaultMode": 0o440}},
    ]);
    let container = &mut pod["containers"][0];
    container["volumeMounts"] = json!([
        {"name": "config", "mountPath": "/etc/haproxy/config", "readOnly": true},
        {"name": "certs", "mountPath": "/etc/haproxy/certs", "readOnly": true},
    ]);
    container["resources"] = match routing.proxy.and_then(|it| it.resources.as_ref()) {
        Some(own) => json!(own),
        None => json!({"requests": {"cpu": "10m", "memory": "32Mi"}}),
    };
    set
}

/// The DaemonSet that the Service selects. Its image may have no other program than HAProxy, which needs a listener. It has
/// its configuration in an annotation, so that it depends on no other object in its namespace.
fn endpoint(desired: &Desired<'_>, routing: &Routing<'_>) -> Value {
    const IDLE: &str =
        "global\n  maxconn 8\n  nbthread 1\n\nfrontend idle\n  bind /dev/shm/idle\n  timeout client 1s\n";
    let mut set = daemon_set(desired, routing, "default", &json!({"haproxy.cfg": IDLE}));
    let file =
        json!({"path": "haproxy.cfg", "fieldRef": {"fieldPath": "metadata.annotations['haproxy.cfg']"}});
    set["spec"]["template"]["spec"]["volumes"] =
        json!([{"name": "config", "downwardAPI": {"items": [file]}}]);
    set
}

/// Both use the network of their node, because the network provider needs the API before there is a pod network. They declare
/// no port, so that a successor can start beside them.
fn daemon_set(desired: &Desired<'_>, routing: &Routing<'_>, namespace: &str, annotations: &Value) -> Value {
    let tolerations = routing.proxy.and_then(|it| it.tolerations.as_ref());
    let container = json!({
        "name": "haproxy",
        "image": desired.proxy_image,
        "imagePullPolicy": desired.config.pull_policy(),
        "command": ["haproxy", "-W", "-db", "-f", "/etc/haproxy/config/haproxy.cfg"],
        // A quota in `default` may demand limits.
        "resources": {"requests": {"cpu": "1m", "memory": "16Mi"}, "limits": {"cpu": "200m", "memory": "64Mi"}},
        "securityContext": {
            "allowPrivilegeEscalation": false, "readOnlyRootFilesystem": true, "capabilities": {"drop": ["ALL"]},
        },
        "readinessProbe": {"tcpSocket": {"host": "127.0.0.1", "port": READY_PORT}, "periodSeconds": 10},
        "volumeMounts": [{"name": "config", "mountPath": "/etc/haproxy/config", "readOnly": true}],
    });
    json!({
        "apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": named(namespace, NAME),
        "spec": {
            "selector": {"matchLabels": {"app": NAME}},
            "minReadySeconds": 5,
            "updateStrategy": {"type": "RollingUpdate", "rollingUpdate": {"maxSurge": "10%", "maxUnavailable": 0}},
            "template": {
                "metadata": {"labels": {"app": NAME}, "annotations": annotations},
                "spec": {
                    "hostNetwork": true,
                    "dnsPolicy": "Default",
                    "automountServiceAccountToken": false,
                    "enableServiceLinks": false,
                    "priorityClassName": "system-node-critical",
                    "nodeSelector": {"kubernetes.io/os": "linux"},
                    "tolerations": tolerations.map_or_else(|| json!([{"operator": "Exists"}]), |own| json!(own)),
                    "securityContext": {
                        "runAsNonRoot": true, "runAsUser": USER, "runAsGroup": USER, "fsGroup": USER,
                        "seccompProfile": {"type": "RuntimeDefault"},
                    },
                    "containers": [container],
                },
            },
        },
    })
}
