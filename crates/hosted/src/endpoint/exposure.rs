//! The address under which the API of a hosted control plane is reached.

use api::hosted::{HostedEndpoint, ServiceType};
use api::reasons::cluster::control_plane_exposed::{NO_READY_NODE, WAITING_FOR_ADDRESS};
use cluster_api::Reason;
use jiff::{SignedDuration, Timestamp};

use super::facts::Endpoint;
use super::facts::routes::Port;
use crate::desired::Desired;
use crate::observed::Observed;
use crate::observed::facts::{NodeFact, Object, ServiceFact};

/// How long the Service of a former type stays after the new one was created, so that workers and users can learn the
/// new address (H-38).
pub const FORMER_SERVICE: SignedDuration = SignedDuration::from_mins(10);

/// How long a node may be NotReady before its address is given up (H-38). A reboot takes less time.
const NODE_MAY_BE_AWAY: SignedDuration = SignedDuration::from_mins(10);

/// The endpoint, if it is known.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Exposure {
    Known(Endpoint),
    /// The endpoint is not known yet: reason and message of condition `ControlPlaneExposed`.
    Waiting(Reason, String),
}

/// Whether the endpoint is the address of a node.
pub fn needs_nodes(spec: &api::HostedControlPlaneSpec) -> bool {
    spec.service_type() == ServiceType::NodePort
        && spec.pinned_address().is_none()
        && spec.routing().is_none()
}

/// The endpoint, and when it must be determined again because its node may be away for too long then.
pub fn exposure(
    desired: &Desired<'_>,
    service: &Object<ServiceFact>,
    nodes: &[Object<NodeFact>],
    known: Option<&HostedEndpoint>,
    now: Timestamp,
) -> (Exposure, Option<Timestamp>) {
    if let Some(routing) = desired.spec.routing() {
        let endpoint = Endpoint { host: routing.api_host.to_owned(), port: routing.port, node: None };
        return (Exposure::Known(endpoint), None);
    }
    let chosen = desired.node_ports_are_chosen().then(|| service.fact.node_port(Port::Api)).flatten();
    let port = chosen.unwrap_or(desired.spec.api_port());
    let at = |host: String, node: Option<String>| Exposure::Known(Endpoint { host, port, node });
    let waiting = |message| (Exposure::Waiting(WAITING_FOR_ADDRESS, message), None);
    if let Some(pinned) = desired.spec.pinned_address() {
        let bare = pinned.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')).unwrap_or(pinned);
        return (at(bare.to_owned(), None), None);
    }
    match desired.spec.service_type() {
        ServiceType::ClusterIp => match service.fact.cluster_ips.first() {
            Some(ip) => (at(ip.clone(), None), None),
            None => waiting("the Service has no cluster IP yet".to_owned()),
        },
        // Some load balancers list the nodes that serve at the moment. As a new address restarts the control plane, the
        // one in use stays while it is listed.
        ServiceType::LoadBalancer => {
            let all = &service.fact.balancers;
            let in_use = all.iter().find(|address| known.is_some_and(|known| known.host == **address));
            match in_use.or(all.first()) {
                Some(address) => (at(address.clone(), None), None),
                None => waiting(format!("Service {} has no load balancer address yet", service.name)),
            }
        }
        ServiceType::NodePort => {
            let ips = &service.fact.cluster_ips;
            let Some((node, address, until)) = choose(nodes, ips, known, now) else {
                let message = format!(
                    "no node of the management cluster is Ready, schedulable and has an address in an IP family of Service {} (cluster IPs: {})",
                    service.name,
                    ips.join(", ")
                );
                return (Exposure::Waiting(NO_READY_NODE, message), None);
            };
            (at(address.to_owned(), Some(node.name.clone())), until)
        }
    }
}

/// The addresses besides the endpoint at which the Service answers from outside: all those of its load balancer, or that of
/// the chosen node in the other IP family.
pub fn other_addresses(
    type_: ServiceType,
    service: &ServiceFact,
    nodes: &[Object<NodeFact>],
    endpoint: &Endpoint,
) -> Vec<String> {
    let node = nodes.iter().find(|node| Some(&node.name) == endpoint.node.as_ref());
    let of_node = service.cluster_ips.iter().filter_map(|ip| node?.fact.address(std::slice::from_ref(ip)));
    let balancers = service.balancers.iter().filter(|_| type_ == ServiceType::LoadBalancer);
    let all = balancers.map(String::as_str).chain(of_node);
    all.filter(|address| *address != endpoint.host).map(str::to_owned).collect()
}

/// A node, its address, and until when it may be NotReady.
type Chosen<'a> = (&'a Object<NodeFact>, &'a str, Option<Timestamp>);

/// The node whose address is used: the one in use, unless it is gone or has been NotReady for too long, else the oldest
/// that is Ready. `cluster_ips` are those of the Service.
fn choose<'a>(
    nodes: &'a [Object<NodeFact>],
    cluster_ips: &[String],
    known: Option<&HostedEndpoint>,
    now: Timestamp,
) -> Option<Chosen<'a>> {
    let with_address = || nodes.iter().filter_map(|node| Some((node, node.fact.address(cluster_ips)?)));
    let oldest = with_address()
        .filter(|(node, _)| node.fact.ready && node.fact.schedulable && !node.deleting)
        .min_by_key(|(node, _)| (node.created, node.name.clone()));
    let current = known.and_then(|known| {
        let named = |name: &String| known.node.as_ref().is_none_or(|known| known == name);
        with_address().find(|(node, address)| *address == known.host && named(&node.name))
    });
    let lasting = |(node, address)| (node, address, None);
    let Some((node, address)) = current else { return oldest.map(lasting) };
    let Some(other) = oldest.filter(|_| !node.fact.ready) else { return Some((node, address, None)) };
    match node.fact.since.and_then(|since| since.checked_add(NODE_MAY_BE_AWAY).ok()) {
        Some(until) if until > now => Some((node, address, Some(until))),
        _ => Some(lasting(other)),
    }
}

/// The server in the kubeconfig. For a Service of type ClusterIP it is the name of the Service, which stays the same
/// when the Service gets a new address.
pub fn kubeconfig_server(desired: &Desired<'_>, endpoint: &Endpoint) -> String {
    if desired.spec.is_internal() {
        format!("https://{}.{}.svc:{}", desired.service_name(), desired.metadata.namespace, endpoint.port)
    } else {
        format!("https://{}", endpoint.host_and_port())
    }
}

/// The node port for konnectivity, if Kubernetes has chosen it.
pub(crate) fn chosen_agent_port(observed: &Observed, desired: &Desired<'_>) -> Option<i32> {
    let service = observed.service(&desired.service_name()).filter(|_| desired.node_ports_are_chosen())?;
    service.fact.node_port(Port::Konnectivity).map(i32::from)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::endpoint::facts::host_and_port;

    fn node(name: &str, ready: bool, since: &str, created: &str) -> Object<NodeFact> {
        let fact = NodeFact {
            schedulable: true,
            ready,
            since: since.parse().ok(),
            ipv4: Some(format!("10.0.0.{}", name.len())),
            ipv6: None,
        };
        Object { name: name.into(), created: created.parse().ok(), fact, ..Object::default() }
    }

    fn endpoint(node: &Object<NodeFact>) -> HostedEndpoint {
        let host = node.fact.ipv4.clone().unwrap();
        HostedEndpoint { host, port: 30443, node: Some(node.name.clone()) }
    }

    fn chosen<'a>(
        nodes: &'a [Object<NodeFact>],
        known: Option<&HostedEndpoint>,
        now: Timestamp,
    ) -> (&'a str, Option<Timestamp>) {
        let (node, _, until) = choose(nodes, &["10.96.0.10".to_owned()], known, now).unwrap();
        (&node.name, until)
    }

    /// H-38.
    #[test]
    fn the_address_of_a_node_stays_in_use_while_it_is_away_for_less_than_ten_minutes() {
        let old = node("a", false, "2026-01-01T00:00:00Z", "2025-01-01T00:00:00Z");
        let other = node("bb", true, "2025-01-01T00:00:00Z", "2025-06-01T00:00:00Z");
        let nodes = [old.clone(), other];
        let at = |time: &str| chosen(&nodes, Some(&endpoint(&old)), time.parse().unwrap());
        assert_eq!(at("2026-01-01T00:05:00Z"), ("a", "2026-01-01T00:10:00Z".parse().ok()));
        assert_eq!(at("2026-01-01T00:10:00Z").0, "bb");
    }

    #[test]
    fn the_oldest_ready_node_is_chosen_and_kept_when_an_older_one_returns() {
        let young = node("bb", true, "2025-01-01T00:00:00Z", "2025-06-01T00:00:00Z");
        let old = node("a", true, "2025-01-01T00:00:00Z", "2025-01-01T00:00:00Z");
        let nodes = [young.clone(), old];
        assert_eq!(chosen(&nodes, None, Timestamp::UNIX_EPOCH).0, "a");
        assert_eq!(chosen(&nodes, Some(&endpoint(&young)), Timestamp::UNIX_EPOCH).0, "bb");
    }

    #[test]
    fn ipv6_addresses_get_brackets() {
        assert_eq!(host_and_port("fd00::1", 443), "[fd00::1]:443");
        assert_eq!(host_and_port("a.example", 443), "a.example:443");
    }
}
