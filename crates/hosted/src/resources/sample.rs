//! Objects with a made-up address, because that of the API may not be known yet.

use kube::api::DynamicObject;
use serde_json::Value;

use super::config::Discovered;
use super::customise::{self, Target};
use super::template::{INPUTS, Template};
use super::{control_plane, etcd};
use crate::desired::Desired;
use crate::endpoint::facts::Endpoint;
use crate::observed::labels::Component;

/// Builds something for that address.
pub fn with_address<T>(desired: &Desired<'_>, build: impl FnOnce(&Discovered<'_>) -> T) -> T {
    let ports = (desired.spec.api_port(), desired.spec.konnectivity_port());
    let endpoint = Endpoint { host: "192.0.2.1".to_owned(), port: ports.0, node: None };
    build(&Discovered {
        endpoint: &endpoint,
        cluster_ips: &[],
        ports,
        former_addresses: &[],
        other_addresses: Vec::new(),
    })
}

/// The generated pod template of one of the two StatefulSets.
pub fn template(desired: &Desired<'_>, target: Target<'_>) -> Value {
    if target == customise::ETCD {
        return etcd::template(desired);
    }
    let config = desired.names.config_revision("trial");
    with_address(desired, |discovered| control_plane::template(desired, discovered, &config))
}

/// The sample template has an annotation as every real one has, because a JSON patch can add only to a map that exists.
pub fn as_new(body: Value) -> Template {
    Template { body, annotations: [(INPUTS.to_owned(), String::new())].into(), is_new: true }
}

/// One of the two StatefulSets as a new cluster gets it, with this pod template.
pub fn stateful_set(desired: &Desired<'_>, target: Target<'_>, body: Value) -> DynamicObject {
    let (component, replicas, claims) = match target {
        customise::ETCD => (Component::Etcd, desired.spec.etcd_replicas(), etcd::claims(desired)),
        _ => (Component::ControlPlane, desired.spec.effective_replicas(), control_plane::claims(desired)),
    };
    control_plane::set_of(desired, component, replicas, &claims, &as_new(body))
}
