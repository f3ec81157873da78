//! Where a cluster depends on one node or zone although there are several (H-98).

use api::hosted::TrafficPolicy;
use api::reasons::cluster::resilient::{self, ADDRESS_NEEDED, NODE_ADDRESS, QUORUM_IN_ONE_PLACE};
use cluster_api::{Reason, conditions};
use k0s::quorum;

use crate::endpoint::facts::Endpoint;
use crate::observed::{Observed, count};

/// The reason of the first risk, and a message with all of them.
pub fn of(observed: &Observed, endpoint: Option<&Endpoint>) -> Option<(Reason, String)> {
    let of_address = endpoint.and_then(|it| it.node.as_ref()).filter(|_| observed.nodes.len() > 1).map(|node| {
        let policy = observed.spec.service.as_ref().and_then(|it| it.external_traffic_policy);
        let risk = if policy == Some(TrafficPolicy::Local) {
            "which with externalTrafficPolicy Local answers only while it runs a control plane pod"
        } else {
            "and must all join again when it is replaced"
        };
        format!(
            "workers reach the API at node {node}, {risk}; set spec.externalAddress, or use a load balancer"
        )
    });
    let reason = if of_address.is_some() { NODE_ADDRESS } else { QUORUM_IN_ONE_PLACE };
    let all: Vec<_> = of_address.into_iter().chain(of_quorum(observed)).collect();
    (!all.is_empty()).then(|| (reason, all.join("; ")))
}

/// Why no worker may join yet (H-156). A cluster that has served without that hold may have workers already.
pub fn address_needed(observed: &Observed, published: Option<&Endpoint>) -> Option<String> {
    let last = conditions::find(&observed.status.conditions, resilient::TYPE)
        .filter(|it| it.reason == ADDRESS_NEEDED);
    if observed.is_disposable || observed.nodes.len() == 1 || (last.is_none() && observed.has_served()) {
        return None;
    }
    let Some(Endpoint { host, node, .. }) = published else { return Some(last?.message.clone()) };
    Some(format!(
        "no worker can join yet, because it would reach the API at node {}, and be cut off when that is replaced; set \
         spec.externalAddress to a name that leads to all nodes, or to {host} to accept that risk",
        node.as_ref().filter(|_| last.is_some() || !observed.nodes.is_empty())?
    ))
}

fn of_quorum(observed: &Observed) -> Option<String> {
    let members = if observed.storage().runs_nats() { &observed.pods } else { &observed.etcd_pods };
    // On its way between three and five members, etcd has two of four on one of three nodes.
    let is_passing = observed.storage().runs_etcd()
        && members.len() % 2 == 0
        && count(members.len()) != observed.spec.etcd_replicas();
    let placement =
        Some(&observed.placement).filter(|it| it.nodes > 1 && members.len() > 2 && !is_passing)?;
    let crowded = |kind: &str, places: Vec<&String>| {
        let left_without = |place: &String| members.len() - places.iter().filter(|it| **it == place).count();
        let place = places.iter().find(|place| left_without(place) < quorum(members.len()))?;
        Some(format!(
            "the database loses its quorum if {kind} {place} fails; move a member to another {kind}"
        ))
    };
    let zones =
        members.iter().filter_map(|pod| placement.host(pod)?.zone.as_ref()).filter(|_| placement.has_zones);
    crowded("node", members.iter().filter_map(|pod| pod.fact.node.as_ref()).collect())
        .or_else(|| crowded("zone", zones.collect()))
}
