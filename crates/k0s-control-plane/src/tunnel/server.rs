//! The server in the management cluster.

use api::controller_config::Tunneling;
use api::defaults::FRPS_IMAGE;
use api::records::tunnel_secret;
use k8s_openapi::ByteString;
use k8s_openapi::api::apps::v1::Deployment;
use k8s_openapi::api::core::v1::Secret;
use kube::api::DynamicObject;
use serde_json::{Value, json};

use super::decide::is_ours;
use super::stored::TunnelRecord;
use super::{
    API_PORT, CLIENT_PAIR, CLIENT_PORT, CONFIG, PROXY_PORT, SERVER, SERVER_PAIR, TOKEN, labels, name, object,
    selector, unprivileged, until_open,
};
use crate::observed::Observed;

pub(crate) use api::records::TEMPLATE_INPUTS as INPUTS;

/// Annotation of the server's pod template: the digest of the server's settings and credentials, so that a change
/// restarts the server.
const CONFIG_HASH: &str = "k0smotron.io/config-hash";

const DIRECTORY: &str = "/etc/frp";
const FILE: &str = "frps.json";
/// The keys of the credentials that the server gets.
const KEYS: [&str; 4] = [TOKEN, SERVER_PAIR[0], SERVER_PAIR[1], CLIENT_PAIR[0]];

fn settings() -> Value {
    let file = |key: &str| format!("{DIRECTORY}/{key}");
    json!({
        "bindPort": CLIENT_PORT,
        "tcpmuxHTTPConnectPort": PROXY_PORT,
        "allowPorts": [{"single": API_PORT}],
        "auth": {"method": "token", "tokenSource": {"type": "file", "file": {"path": file(TOKEN)}}},
        // A client whose host is gone gets its share of new connections until it is dropped, after three heartbeats.
        "userConnTimeout": 5,
        "transport": {
            "heartbeatTimeout": 10,
            "tcpMuxKeepaliveInterval": 5,
            "tls": {
                "force": true, "certFile": file(SERVER_PAIR[0]), "keyFile": file(SERVER_PAIR[1]),
                "trustedCaFile": file(CLIENT_PAIR[0]),
            },
        },
        // At the default level each connection is logged, and so is each probe.
        "log": {"level": "warn", "disablePrintColor": true},
    })
}

/// Annotation of the server's Deployment: the digest of the Deployment without its metadata, as a release has built it.
const OUTPUT: &str = "k0smotron.io/template-output";

/// None if another release has made them from the same inputs. An upgrade of the manager would otherwise restart all
/// servers at once, and cut all clusters off if the new image cannot be pulled.
pub fn objects(observed: &Observed, tunnel: &Tunneling, record: &TunnelRecord) -> Vec<DynamicObject> {
    let mut deployment = deployment(observed, tunnel, record);
    let (inputs, output) =
        (k0s::digest(&json!([tunnel.own_server_image(), record.credentials])), k0s::digest(&deployment.data));
    let is_of_other_release = observed.tunnel.server.as_ref().is_some_and(|it| {
        is_ours(observed, &it.meta())
            && it.annotation(INPUTS) == Some(&inputs)
            && it.annotation(OUTPUT) != Some(&output)
    });
    if is_of_other_release && observed.tunnel.config.is_some() {
        return Vec::new();
    }
    deployment.metadata.annotations = Some([(INPUTS.into(), inputs), (OUTPUT.into(), output)].into());
    vec![config(observed), deployment]
}

fn config(observed: &Observed) -> DynamicObject {
    let data = json!({ FILE: ByteString(settings().to_string().into()) });
    object::<Secret>(observed, &name(observed, CONFIG), json!({ "data": data }))
}

/// There is one pod, because a user must reach the very server to which the clients are connected. It is Ready while the
/// port for the API is open, so its Deployment tells whether a client is connected.
fn deployment(observed: &Observed, tunnel: &Tunneling, record: &TunnelRecord) -> DynamicObject {
    let api = json!({ "port": API_PORT });
    let container = json!({
        "name": SERVER,
        "image": tunnel.own_server_image().unwrap_or(FRPS_IMAGE),
        "imagePullPolicy": "IfNotPresent",
        "command": ["frps", "--config", format!("{DIRECTORY}/{FILE}")],
        "ports": ([("api", CLIENT_PORT), ("tunnel", API_PORT), ("proxy", PROXY_PORT)]
            .map(|(name, port)| json!({"name": name, "containerPort": port, "protocol": "TCP"}))),
        "startupProbe": until_open(&api),
        "readinessProbe": {"tcpSocket": api, "periodSeconds": 10, "failureThreshold": 2},
        "resources": {"requests": {"cpu": "10m", "memory": "32Mi"}, "limits": {"memory": "256Mi"}},
        "securityContext": unprivileged(),
        "volumeMounts": [{"name": "config", "mountPath": DIRECTORY, "readOnly": true}],
    });
    let items = KEYS.map(|key| json!({"key": key, "path": key}));
    let sources = json!([
        {"secret": {"name": name(observed, CONFIG)}},
        {"secret": {"name": tunnel_secret(observed.cluster_name()), "items": items}},
    ]);
    let spec = json!({
        "replicas": 1,
        "strategy": {"type": "Recreate"},
        "selector": {"matchLabels": selector(observed)},
        "template": {
            "metadata": {
                "labels": labels(observed),
                "annotations": {CONFIG_HASH: k0s::digest(&json!([settings(), record.credentials]))},
            },
            "spec": {
                "automountServiceAccountToken": false,
                "enableServiceLinks": false,
                "nodeSelector": {"kubernetes.io/os": "linux"},
                "containers": [container],
                "volumes": [{"name": "config", "projected": {"sources": sources}}],
            },
        },
    });
    object::<Deployment>(observed, &name(observed, SERVER), json!({ "spec": spec }))
}
