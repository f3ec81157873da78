//! The two Services of the server: a public one for clients and users, and an internal one for the managers, which stays
//! the same whatever the mode, the type and the ports of the other are.

use api::controller_config::{Tunneling, TunnelingMode};
use api::hosted::ServiceType;
use k8s_openapi::api::core::v1::{Service, ServicePort};
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use kube::api::DynamicObject;
use serde_json::json;

use super::stored::Server;
use super::{API_PORT, CLIENT_PORT, INTERNAL, PROXY_PORT, SERVER, name, object, selector};
use crate::observed::Observed;

pub fn internal(observed: &Observed) -> DynamicObject {
    let ports = [port("tunnel", API_PORT, None, API_PORT)];
    service(observed, INTERNAL, ServiceType::ClusterIp, &ports)
}

/// The Service also keeps open what clients were told before, including the type that their address belongs to.
pub fn public(observed: &Observed, tunnel: &Tunneling) -> DynamicObject {
    let (mut type_, mut ports) =
        (tunnel.effective_service_type(), Vec::from(desired_ports(observed, tunnel)));
    // Without the Service, others may have taken these ports, and then the present ones must be opened first.
    for server in told(observed).filter(|_| observed.tunnel.public.is_some()) {
        let node_port = (server.service_type == ServiceType::NodePort).then_some(server.port);
        let former = port(&format!("api-{}", server.port), server.port, node_port, CLIENT_PORT);
        if node_port.is_some() && ports.iter().any(|it| it.node_port == former.node_port) {
            continue;
        }
        match ports.iter_mut().find(|it| it.port == former.port) {
            Some(same) => same.node_port = same.node_port.or(former.node_port),
            None => ports.push(former),
        }
        if type_ == ServiceType::ClusterIp || server.service_type == ServiceType::LoadBalancer {
            type_ = server.service_type;
        }
    }
    service(observed, SERVER, type_, &ports)
}

pub fn told(observed: &Observed) -> impl Iterator<Item = &Server> {
    observed.tunnel.record.iter().flat_map(|record| record.former.iter().chain([&record.server]))
}

/// The port for clients and the port for users as they are reached from outside, once the Service has them.
pub fn open_ports(observed: &Observed, tunnel: &Tunneling) -> Option<(u16, u16)> {
    let ports = &observed.tunnel.public.as_ref()?.fact.ports;
    let [for_clients, for_users] = desired_ports(observed, tunnel).map(|desired| {
        let found = ports.iter().find(|it| {
            (&it.name, it.port, &it.target_port) == (&desired.name, desired.port, &desired.target_port)
                && desired.node_port.is_none_or(|port| it.node_port == Some(port))
        })?;
        let on_nodes = tunnel.effective_service_type() == ServiceType::NodePort;
        u16::try_from(if on_nodes { found.node_port? } else { found.port }).ok()
    });
    for_clients.zip(for_users)
}

/// A node port that Kubernetes has chosen is asked for from then on, so that it survives the loss of the Service.
fn desired_ports(observed: &Observed, tunnel: &Tunneling) -> [ServicePort; 2] {
    let type_ = tunnel.effective_service_type();
    let before = observed.tunnel.record.as_ref().map(|it| &it.server).filter(|it| it.service_type == type_);
    let for_clients = tunnel.server_port().or(before.map(|it| it.port));
    let target = match tunnel.mode.unwrap_or_default() {
        TunnelingMode::Tunnel => API_PORT,
        TunnelingMode::Proxy => PROXY_PORT,
    };
    let public = |name, chosen: Option<u16>, usual, target| match type_ {
        ServiceType::NodePort => port(name, usual, chosen, target),
        _ => port(name, chosen.unwrap_or(usual), None, target),
    };
    [
        public("api", for_clients, CLIENT_PORT, CLIENT_PORT),
        public("tunnel", tunnel.api_port(), API_PORT, target),
    ]
}

fn port(name: &str, port: u16, node_port: Option<u16>, target: u16) -> ServicePort {
    ServicePort {
        name: Some(name.to_owned()),
        port: port.into(),
        protocol: Some("TCP".to_owned()),
        node_port: node_port.map(i32::from),
        target_port: Some(IntOrString::Int(target.into())),
        app_protocol: None,
    }
}

/// The pod is Ready only after a client has connected, which it does through the Service.
fn service(observed: &Observed, end: &str, type_: ServiceType, ports: &[ServicePort]) -> DynamicObject {
    let spec = json!({"type": type_, "selector": selector(observed), "ports": ports, "publishNotReadyAddresses": true});
    object::<Service>(observed, &name(observed, end), json!({ "spec": spec }))
}
