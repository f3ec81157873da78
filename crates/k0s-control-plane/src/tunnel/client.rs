//! The manifest of the client, which k0s applies in the workload cluster.
//!
//! k0s applies the copy of the controller that leads, so during a rollout an old and a new manifest may take turns. All
//! settings are therefore in the template of the pods. Pods with new settings are Ready only when they have logged in
//! and their node reaches the endpoint, so that one with the former settings stays if the new ones do not work.
//!
//! After a `clientImage` that cannot be pulled is reverted, the leader may still have the manifest with that
//! image. One client may then be missing until another controller leads.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;

use api::defaults::FRPC_IMAGE;
use k8s_openapi::ByteString;
use serde_json::{Value, json};
use workload::{KUBE_SYSTEM, TUNNEL_CLIENT, TUNNEL_CLIENT_LABEL, TUNNEL_CLIENT_SECRET};

use super::stored::TunnelRecord;
use super::{API_PORT, CLIENT_PAIR, SERVER, SERVER_PAIR, TOKEN, unprivileged, until_open};
use crate::observed::annotations::TUNNEL;

const DIRECTORY: &str = "/etc/frp";
const FILE: &str = "frpc.json";
/// Annotation of the client's pods: the content of [`FILE`], which is JSON.
const SETTINGS: &str = "k0smotron.io/frpc-config";
/// The keys of the credentials that clients get.
const KEYS: [&str; 4] = [TOKEN, CLIENT_PAIR[0], CLIENT_PAIR[1], SERVER_PAIR[0]];
/// The port on the loopback interface that a client opens after its login.
const LOGIN_PORT: u16 = 7431;

/// `credentials` is the data of the Secret in the management cluster.
pub fn manifest(record: &TunnelRecord, credentials: &BTreeMap<String, ByteString>) -> anyhow::Result<String> {
    let data: BTreeMap<_, _> = KEYS.iter().map(|key| (key, credentials.get(*key))).collect();
    let secret = json!({
        "apiVersion": "v1", "kind": "Secret", "metadata": metadata(TUNNEL_CLIENT_SECRET),
        "data": data,
    });
    // Block scalars would break the long lines of base64.
    let options = || serde_saphyr::ser_options! { prefer_block_scalars: false };
    let documents =
        [secret, deployment(record)].map(|it| serde_saphyr::to_string_with_options(&it, options()));
    Ok(documents.into_iter().collect::<Result<Vec<_>, _>>()?.join("---\n"))
}

fn metadata(name: &str) -> Value {
    json!({"name": name, "namespace": KUBE_SYSTEM, "labels": {TUNNEL_CLIENT_LABEL: "true"}})
}

/// Both modes are always offered, so that a change of the mode does not concern the hosts. Connections go to the
/// endpoint of the Cluster, because the Service `kubernetes` works only when kube-proxy or its replacement runs.
fn settings(record: &TunnelRecord) -> Value {
    let file = |key: &str| format!("{DIRECTORY}/{key}");
    let host = endpoint_host(record);
    let proxy = |name: &str, mut own: Value| {
        let common = json!({
            "name": name, "localIP": host, "localPort": record.endpoint.port, "loadBalancer": {"group": name},
            // frp never resets its count of failures, so only the first one is tolerated.
            "healthCheck": {"type": "tcp", "intervalSeconds": 5, "timeoutSeconds": 3, "maxFailed": 2},
        });
        k0s::merge(&mut own, common);
        own
    };
    json!({
        "serverAddr": record.server.address,
        "serverPort": record.server.port,
        // frp prefixes the names of proxies with this, and the members of a group need different ones.
        "user": "{{ .Envs.POD_NAME }}",
        // Otherwise a server that is late by a second would cost minutes between restarts.
        "loginFailExit": false,
        "auth": {"method": "token", "tokenSource": {"type": "file", "file": {"path": file(TOKEN)}}},
        "transport": {
            "dialServerTimeout": 3, "heartbeatInterval": 3, "heartbeatTimeout": 10, "tcpMuxKeepaliveInterval": 5,
            "poolCount": 3,
            "tls": {
                "enable": true, "certFile": file(CLIENT_PAIR[0]), "keyFile": file(CLIENT_PAIR[1]),
                "trustedCaFile": file(SERVER_PAIR[0]), "serverName": SERVER,
            },
        },
        "log": {"disablePrintColor": true},
        // frpc has no other sign of a login that a probe could see. The visitor leads nowhere.
        "visitors": [{
            "name": "logged-in", "type": "stcp", "serverName": "none",
            "bindAddr": login_address(record), "bindPort": LOGIN_PORT,
        }],
        "proxies": [
            proxy("kube-apiserver", json!({"type": "tcp", "remotePort": API_PORT})),
            proxy("kube-apiserver-proxy", json!({"type": "tcpmux", "multiplexer": "httpconnect", "customDomains": [host]})),
        ],
    })
}

fn endpoint_host(record: &TunnelRecord) -> String {
    record.endpoint.host.trim_matches(['[', ']']).to_ascii_lowercase()
}

/// Pods with different settings may share the network of a host, and the probe of one must not find the other.
fn login_address(record: &TunnelRecord) -> Ipv4Addr {
    let [a, b, c, ..] = u64::from_str_radix(&record.digest(), 16).unwrap_or_default().to_be_bytes();
    // Services of the host use 127.0.x.x, and the last address is that for broadcasts.
    Ipv4Addr::new(127, a.clamp(1, 254), b, c)
}

/// The two pods never share a node, because Kubernetes would not separate them when a second node comes. They use the
/// network of the host, so they run before the pod network does.
pub fn deployment(record: &TunnelRecord) -> Value {
    // Cluster API drains a node through the tunnel, and an evicted client could return to the same node.
    let labels = json!({"app": TUNNEL_CLIENT, TUNNEL: record.digest(), "cluster.x-k8s.io/drain": "skip"});
    // It never fails again once it has passed, because Kubernetes would remove a client that is not Ready first.
    let mut reaches_endpoint =
        until_open(&json!({"host": endpoint_host(record), "port": record.endpoint.port}));
    reaches_endpoint["periodSeconds"] = json!(10);
    // If a name has several addresses, the kubelet waits two seconds for the first one.
    reaches_endpoint["timeoutSeconds"] = json!(5);
    let container = json!({
        "name": TUNNEL_CLIENT,
        "image": record.image.clone().unwrap_or_else(|| FRPC_IMAGE.to_owned()),
        "imagePullPolicy": "IfNotPresent",
        "command": ["frpc", "--config", format!("{DIRECTORY}/{FILE}")],
        "env": [{"name": "POD_NAME", "valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}}],
        "startupProbe": until_open(&json!({"host": login_address(record), "port": LOGIN_PORT})),
        "readinessProbe": reaches_endpoint,
        "resources": {"requests": {"cpu": "10m", "memory": "32Mi"}, "limits": {"memory": "256Mi"}},
        "securityContext": unprivileged(),
        "volumeMounts": [{"name": "config", "mountPath": DIRECTORY, "readOnly": true}],
    });
    let file =
        json!({"path": FILE, "fieldRef": {"fieldPath": format!("metadata.annotations['{SETTINGS}']")}});
    let sources = json!([{"secret": {"name": TUNNEL_CLIENT_SECRET}}, {"downwardAPI": {"items": [file]}}]);
    // The removal of any taint may have to come through the tunnel. Only the first toleration that matches counts for an
    // eviction, so a client still leaves a node that is gone.
    let tolerations = json!([
        {"key": "node.kubernetes.io/unreachable", "operator": "Exists", "effect": "NoExecute", "tolerationSeconds": 10},
        {"operator": "Exists"},
    ]);
    // Whoever controls the node of a client has its credentials, and can receive the connections that are meant for the API.
    let nodes = if record.on_controllers {
        json!({"node.k0sproject.io/role": "control-plane"})
    } else {
        json!({"kubernetes.io/os": "linux"})
    };
    let apart = json!({"labelSelector": {"matchLabels": labels}, "topologyKey": "kubernetes.io/hostname"});
    json!({
        "apiVersion": "apps/v1", "kind": "Deployment", "metadata": metadata(TUNNEL_CLIENT),
        "spec": {
            "replicas": 2,
            "minReadySeconds": 5,
            "strategy": {"type": "RollingUpdate", "rollingUpdate": {"maxSurge": 2, "maxUnavailable": 1}},
            "selector": {"matchLabels": {"app": TUNNEL_CLIENT}},
            "template": {
                "metadata": {"labels": labels, "annotations": {SETTINGS: settings(record).to_string()}},
                "spec": {
                    "hostNetwork": true,
                    "dnsPolicy": "Default",
                    "automountServiceAccountToken": false,
                    "priorityClassName": "system-cluster-critical",
                    "nodeSelector": nodes,
                    "tolerations": tolerations,
                    "affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [apart]}},
                    "containers": [container],
                    "volumes": [{"name": "config", "projected": {"sources": sources}}],
                },
            },
        },
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tunnel::stored::example;

    #[test]
    fn c46_a_client_counts_as_started_when_it_has_logged_in_itself() {
        let [old, new] = [31700, 31701].map(|port| {
            let (record, path) = (example(port), "/spec/template/spec/containers/0/startupProbe/tcpSocket");
            let (probe, visitor) =
                (deployment(&record).pointer(path).cloned(), &settings(&record)["visitors"][0]);
            assert_eq!(probe, Some(json!({"host": visitor["bindAddr"], "port": visitor["bindPort"]})));
            login_address(&record)
        });
        assert!(old.is_loopback() && old != new);
    }

    #[test]
    fn c46_a_client_tolerates_every_taint_but_leaves_an_unreachable_node() {
        let pod = deployment(&example(31700))["spec"]["template"]["spec"].take();
        let first_for = |key: &str| {
            let mut all = pod["tolerations"].as_array().unwrap().iter();
            all.find(|it| it["operator"] == "Exists" && (it["key"] == key || it["key"].is_null())).unwrap()
        };
        assert!(first_for("node.kubernetes.io/unreachable")["tolerationSeconds"].is_number());
        assert_eq!(*first_for("example.com/any"), json!({"operator": "Exists"}));
    }

    #[test]
    fn c46_a_client_with_a_wrong_endpoint_does_not_become_ready() {
        let pod = deployment(&example(31700))["spec"]["template"]["spec"].take();
        assert_eq!(pod["containers"][0]["readinessProbe"]["tcpSocket"], json!({"host": "lb", "port": 6443}));
    }
}
