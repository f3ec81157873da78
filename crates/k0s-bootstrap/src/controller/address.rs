//! The address at which a controller joins (C-35). It is a part of the token, so it cannot be changed later.

use cluster_api::{ApiEndpoint, MachineAddress};

use super::observe::Observed;

/// The URLs that are tried, the best first. That is the endpoint, because it outlives each single controller.
pub fn candidates(observed: &Observed) -> Vec<String> {
    of_endpoint(observed).into_iter().chain(of_members(observed)).collect()
}

/// The best URL that has answered. If none has, that of a controller: hosts often reach each other at addresses that
/// the management cluster cannot reach.
pub fn choose(observed: &Observed) -> Option<String> {
    observed.answering.clone().or_else(|| of_members(observed).into_iter().next())
}

/// The URL of the join API at the host of the endpoint.
pub fn of_endpoint(observed: &Observed) -> Option<String> {
    let (host, _) = observed.host.endpoint()?.rsplit_once(':')?;
    Some(url(observed, host))
}

/// Machines that are being deleted come last. They cannot be left out: the only controller of a cluster stays until
/// its replacement has joined through it.
fn of_members(observed: &Observed) -> Vec<String> {
    let mut all = Vec::new();
    for peer in observed.peers.iter().filter(|peer| peer.is_member()) {
        all.extend(peer.addresses.iter().filter_map(|one| Some(((peer.deleting, rank(one)?), &one.address))));
    }
    all.sort_by_key(|(rank, _)| *rank);
    all.into_iter().map(|(_, host)| url(observed, host)).collect()
}

/// The certificate of a controller contains the addresses of its interfaces. An external address is often none of
/// them, and names are in it only if the user has listed them.
fn rank(address: &MachineAddress) -> Option<u8> {
    match &*address.type_ {
        "InternalIP" if !address.address.contains(':') => Some(0),
        "InternalIP" => Some(1),
        "ExternalIP" => Some(2),
        _ => None,
    }
}

fn url(observed: &Observed, host: &str) -> String {
    let config = observed.host.config.spec.config.cluster_config().ok();
    let port = config.map_or(k0s::names::JOIN_PORT, |config| config.join_port());
    format!("https://{}", ApiEndpoint { host: host.to_owned(), port: port.into() })
}
