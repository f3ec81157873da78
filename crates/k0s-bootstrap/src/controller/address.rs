//! The address at which a controller joins (C-35). It is a part of the token, so it cannot be changed later.

use std::net::SocketAddr;

use api::K0sConfigSpec;
use cluster_api::{ApiEndpoint, MachineAddress};

use super::observe::{Observed, Peer};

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

/// The API servers at which the token can be created if all members are deleted, because some providers then take them
/// out of the load balancer (I-22).
pub fn dropped_api_servers(controllers: &[Peer], spec: &K0sConfigSpec) -> Vec<SocketAddr> {
    let members = || controllers.iter().filter(|peer| peer.is_member());
    if members().any(|peer| !peer.deleting) {
        return Vec::new();
    }
    let port = spec.cluster_config().map_or(k0s::names::API_PORT, |config| config.api_port());
    let addresses = members().flat_map(|peer| &peer.addresses);
    addresses.filter_map(|it| Some(SocketAddr::new(it.address.parse().ok()?, port))).collect()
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

#[cfg(test)]
mod tests {
    use api::records::{ADDRESSES, JOINED_AT};
    use cluster_api::Machine;
    use cluster_api::names::LABEL_CONTROL_PLANE;
    use reconcile::{Entry, Owned};
    use serde_json::{Value, from_value, json};

    use super::*;

    fn member(shown: &Value) -> Peer {
        let recorded = json!([{"type": "InternalIP", "address": "10.0.0.1"}]).to_string();
        let metadata = json!({"labels": {LABEL_CONTROL_PLANE: ""}, "annotations": {JOINED_AT: "now", ADDRESSES: recorded}});
        let machine: Machine =
            from_value(json!({"metadata": metadata, "status": {"addresses": shown}})).unwrap();
        Peer::of(&Entry::new(&machine.metadata.clone(), Owned::default(), machine)).unwrap()
    }

    #[test]
    fn the_addresses_of_the_infrastructure_machine_count_until_the_machine_shows_any() {
        assert_eq!(member(&json!([])).addresses[0].address, "10.0.0.1");
        assert_eq!(
            member(&json!([{"type": "InternalIP", "address": "10.0.0.2"}])).addresses[0].address,
            "10.0.0.2"
        );
    }

    #[test]
    fn i22_members_are_asked_directly_only_if_all_are_deleted() {
        let spec = from_value(json!({"k0s": {"spec": {"api": {"port": 7443}}}})).unwrap();
        let staying = member(&json!([]));
        let deleted = Peer { deleting: true, ..staying.clone() };
        assert_eq!(
            dropped_api_servers(&[deleted.clone(), Peer::default()], &spec),
            [SocketAddr::from(([10, 0, 0, 1], 7443))]
        );
        assert!(dropped_api_servers(&[deleted, staying], &spec).is_empty());
    }
}
