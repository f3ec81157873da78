//! Node ports that another Service of the management cluster holds.

use k8s_openapi::api::core::v1::Service;
use kube::api::ListParams;
use kube::{Api, Client, ResourceExt as _};

/// The port, if this is the refusal of a Service whose node port is taken.
pub fn taken_node_port(refusal: &str) -> Option<u16> {
    let (before, _) = refusal.split_once(": provided port is already allocated")?;
    before.rsplit(' ').next()?.parse().ok()
}

/// The Service with this node port, as users of this namespace are told.
pub async fn node_port_holder(client: &Client, namespace: &str, port: u16) -> String {
    let all = Api::<Service>::all(client.clone()).list(&ListParams::default()).await;
    let holder = all.into_iter().flatten().find(|service| {
        let mut ports = service.spec.iter().flat_map(|spec| spec.ports.iter().flatten());
        ports.any(|one| one.node_port == Some(port.into()))
    });
    match holder {
        Some(holder) if holder.namespace().as_deref() == Some(namespace) => {
            format!("Service {}", holder.name_any())
        }
        // Tenants should not learn the names of what others run.
        Some(_) => "a Service of another namespace".to_owned(),
        // It is gone, or Services must not be listed.
        None => "another Service".to_owned(),
    }
}
