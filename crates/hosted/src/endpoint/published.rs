//! A new address is published only when a pod has a certificate for it (H-38). k0s issues that at its start.

use super::facts::Endpoint;
use crate::observed::Observed;
use crate::resources::config::Discovered;
use crate::resources::template::ENDPOINT;

/// The address that stays published, although the pods are to get another one.
pub fn former(observed: &Observed, next: &Discovered<'_>) -> Option<Endpoint> {
    let known = observed.status.external_address.as_ref().and(observed.status.endpoint.as_ref())?;
    let known =
        Endpoint { host: known.host.clone(), port: known.port.try_into().ok()?, node: known.node.clone() };
    let set = observed
        .control_plane
        .as_ref()
        .filter(|_| known.host != next.endpoint.host && observed.has_served())?;
    let is_served = set.annotation(ENDPOINT) == Some(&next.digest()) && set.fact.serves(&observed.pods);
    (!is_served).then_some(known)
}

/// The node of this address, if it is gone or not Ready.
pub fn dead_node<'a>(observed: &Observed, endpoint: &'a Endpoint) -> Option<&'a String> {
    let name = endpoint.node.as_ref().filter(|_| !observed.nodes.is_empty())?;
    observed.nodes.iter().all(|node| node.name != *name || !node.fact.ready).then_some(name)
}
