//! Volumes of etcd that have left with their node (H-97). Their PVCs stay Bound, and their pods Pending.

use jiff::SignedDuration;
use k8s_openapi::api::core::v1::{NodeSelectorRequirement, PersistentVolume};

use crate::observed::Observed;
use crate::observed::facts::{NodeFact, Object, PodFact, PvcFact};
use crate::observed::placement::Tie;

/// A Node that is only registered again is back by then.
pub(crate) const NODE_TIMEOUT: SignedDuration = SignedDuration::from_mins(1);

/// The PVCs whose pods have found no node for a while.
pub fn suspects(observed: &Observed) -> impl Iterator<Item = &Object<PvcFact>> {
    let waits = |pod: &&Object<PodFact>| {
        pod.fact.is_unschedulable()
            && pod.created.is_some_and(|at| observed.now.duration_since(at) >= NODE_TIMEOUT)
    };
    let claims = observed.etcd_pods.iter().filter(waits).filter_map(|pod| observed.etcd_claim(&pod.name));
    claims.filter(|it| it.fact.phase == "Bound")
}

/// The node to which a volume is tied, if that is gone. One that is being drained counts too if it has a second member,
/// because the budget would block that drain for good.
pub fn stranded_on(
    observed: &Observed,
    volume: &PersistentVolume,
    nodes: &[Object<NodeFact>],
) -> Option<String> {
    let tie = tie(volume)?;
    let has_member =
        |node: &String| observed.etcd_pods.iter().any(|pod| pod.fact.node.as_ref() == Some(node));
    let mut matching = nodes.iter().filter(|node| is_tied_to(&tie, node));
    matching.all(|node| !node.fact.schedulable && has_member(&node.name)).then(|| tie.1.clone())
}

/// How a volume names the only node that can mount it.
pub fn tie(volume: &PersistentVolume) -> Option<Tie> {
    let required = volume.spec.as_ref()?.node_affinity.as_ref()?.required.as_ref()?;
    let [term] = &required.node_selector_terms[..] else { return None };
    let (key, name) = term.match_expressions.iter().chain(&term.match_fields).flatten().find_map(one_node)?;
    Some((key.clone(), name.clone()))
}

/// Whether this is the node to which a volume is tied.
pub fn is_tied_to((key, name): &Tie, node: &Object<NodeFact>) -> bool {
    node.name == *name || node.labels.get(key) == Some(name)
}

/// A zone may get nodes again, so only keys count by which storage drivers name a node.
fn one_node(rule: &NodeSelectorRequirement) -> Option<(&String, &String)> {
    let [name] = rule.values.as_deref()? else { return None };
    let names_node =
        matches!(rule.key.rsplit('/').next()?, "hostname" | "node" | "nodeid" | "nodename" | "metadata.name");
    (names_node && rule.operator == "In").then_some((&rule.key, name))
}
