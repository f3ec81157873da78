//! The tunnel to a cluster that the management cluster cannot reach: a server of frp here, to which clients in the
//! workload cluster connect.
//!
//! Promises: Cluster API uses the tunnel if it is the only way. The server accepts only clients with the certificate and
//! the token of this cluster. A change of address or port leaves the former one open until no client uses it (C-46).
//!
//! Objects are made in this order, because each depends on the one before: the Service, whose address and port may be
//! chosen by Kubernetes; the Secret with the credentials and the manifest of the client; the server; the Machines.

pub mod act;
mod client;
mod decide;
pub mod kept;
pub mod kubeconfigs;
pub mod observe;
mod plan;
mod server;
mod service;
mod status;
pub mod stored;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use cluster_api::names::LABEL_CLUSTER_NAME;
use kube::api::{ApiResource, DynamicObject};
use kube::{Resource, ResourceExt};
use serde_json::Value;

use crate::observed::Observed;
use crate::resources::as_controller;

pub use decide::{blocker, holds_back, in_use, of_new_machines, refuses_spec};
pub use kubeconfigs::{for_cluster_api, for_users, rival_of, route_event};
pub use plan::{effects, next};
pub use status::{condition, needs_user};

/// The field, for messages.
pub const FIELD: &str = "spec.k0sConfigSpec.tunneling";
/// The label by which the objects of tunnels are watched.
pub const COMPONENT: (&str, &str) = ("app.kubernetes.io/component", "tunneling");

/// The ends of the names of the objects. The server and its public Service have the same name.
pub const SERVER: &str = "frps";
pub const INTERNAL: &str = "frps-internal";
pub const CONFIG: &str = "frps-config";

/// The port of the server to which clients connect.
const CLIENT_PORT: u16 = 7000;
/// The port that leads to the API. It is open only while a client is connected.
const API_PORT: u16 = 6443;
/// The port that leads there after an HTTP CONNECT.
const PROXY_PORT: u16 = 6444;

/// The keys of the Secret with the credentials.
pub const TOKEN: &str = "value";
pub const SERVER_PAIR: [&str; 2] = ["server.crt", "server.key"];
pub const CLIENT_PAIR: [&str; 2] = ["client.crt", "client.key"];

/// The name of the control plane, or a substitute if names of Services cannot be made from it.
fn base_name(observed: &Observed) -> String {
    const LONGEST: usize = 63 - 1 - INTERNAL.len();
    let name = observed.object.name_any();
    if name.len() <= LONGEST && name.starts_with(char::is_alphabetic) && !name.contains('.') {
        return name;
    }
    let letters: String = name.replace('.', "-").chars().take(LONGEST - 11).collect();
    format!("t-{letters}-{}", &workload::digest(name.as_bytes())[..8])
}

pub fn name(observed: &Observed, end: &str) -> String {
    format!("{}-{end}", base_name(observed))
}

/// An object of the tunnel in the namespace of the control plane, which owns it.
pub fn object<K: Resource<DynamicType = ()>>(observed: &Observed, name: &str, body: Value) -> DynamicObject {
    let mut object =
        DynamicObject::new(name, &ApiResource::erase::<K>(&())).within(observed.namespace()).data(body);
    object.metadata.owner_references = Some(vec![as_controller(observed)]);
    object.metadata.labels = Some(labels(observed));
    object
}

fn labels(observed: &Observed) -> BTreeMap<String, String> {
    let more = [COMPONENT, (LABEL_CLUSTER_NAME, observed.cluster_name())];
    selector(observed).into_iter().chain(more.map(|(key, value)| (key.into(), value.into()))).collect()
}

fn selector(observed: &Observed) -> BTreeMap<String, String> {
    [("k0smotron_cluster".into(), base_name(observed)), ("app".into(), SERVER.into())].into()
}

/// The security context of both containers.
fn unprivileged() -> Value {
    serde_json::json!({
        "runAsNonRoot": true, "runAsUser": 65532, "runAsGroup": 65532, "readOnlyRootFilesystem": true,
        "allowPrivilegeEscalation": false, "capabilities": {"drop": ["ALL"]}, "seccompProfile": {"type": "RuntimeDefault"},
    })
}

/// A probe that waits for days until this socket accepts connections.
fn until_open(socket: &Value) -> Value {
    serde_json::json!({"tcpSocket": socket, "periodSeconds": 2, "timeoutSeconds": 2, "failureThreshold": 100_000})
}
