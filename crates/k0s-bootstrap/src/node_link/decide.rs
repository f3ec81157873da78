//! Which Node belongs to a Machine: the rules, in their order.

use workload::{NodeFact, Reach};

use super::observe::{MachineFacts, Observed};
use crate::MACHINE_NAME_LABEL;

/// The decision of a reconcile.
#[derive(Clone, Debug, PartialEq)]
pub enum Step {
    /// There is nothing to link, and why.
    Leave(&'static str),
    /// The Machine is being deleted, and its drain may be waiting for a dead host.
    EndDrain,
    /// The Machine has its Node.
    Linked,
    /// Something does not exist yet.
    Wait(Wait),
    /// Several Nodes fit equally well. With a wrong guess Cluster API would drain the Node of another Machine.
    Ambiguous {
        /// The Nodes' names.
        nodes: Vec<String>,
    },
    /// The Node that fits has another provider ID.
    Mismatch {
        /// The name of the Node.
        node: String,
        /// The Node's provider ID.
        found: String,
    },
    /// Delete the Node of a former Machine on the same host. Cluster API gives that up after ten seconds without an
    /// answer, and then links the Node to the next Machine with that provider ID.
    DeleteLeftover {
        /// The Node of the former Machine.
        node: NodeFact,
    },
    /// Remove `status.nodeRef`, which Cluster API never changes. It has taken the deleted Node of a former Machine on
    /// the same host from a cache that was behind, and would not drain the right one.
    ForgetNode {
        /// The Node that fits.
        fitting: String,
    },
    /// Set the label of the Node and, if it has none, the provider ID.
    Link {
        node: NodeFact,
        /// The provider ID, if the Node has none.
        provider_id: Option<String>,
    },
}

/// What a Machine waits for.
#[derive(Clone, Debug, PartialEq)]
pub enum Wait {
    /// `spec.providerID` of the Machine.
    ProviderId,
    /// The workload cluster does not answer, and why.
    WorkloadCluster(String),
    /// A Node that fits.
    Node,
}

/// How well a Node fits a Machine, from the weakest to the strongest (C-51).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Strength {
    /// The Machine and the Node have an address in common.
    Address,
    /// The Node has the name of the Machine.
    Name,
    /// The Node has the label with the name of the Machine.
    Label,
    /// The Node has the provider ID of the Machine.
    ProviderId,
}

/// How well this Node fits, if at all.
pub fn strength(machine: &MachineFacts, node: &NodeFact) -> Option<Strength> {
    if machine.provider_id.is_some() && node.provider_id == machine.provider_id {
        return Some(Strength::ProviderId);
    }
    if node.labels.get(MACHINE_NAME_LABEL) == Some(&machine.name) {
        return Some(Strength::Label);
    }
    if node.name == machine.name {
        return Some(Strength::Name);
    }
    let shared = node
        .addresses
        .iter()
        .any(|one| !is_loopback(&one.address) && machine.addresses.contains(&one.address));
    // The address of a Machine that has lost its Node may have gone to the host of another one.
    (shared && machine.node.is_none()).then_some(Strength::Address)
}

fn is_loopback(address: &str) -> bool {
    address == "localhost" || address.parse::<std::net::IpAddr>().is_ok_and(|ip| ip.is_loopback())
}

/// The rules, in order:
///
/// 1. The Machine is not ours, is paused or is being deleted, or is a k0s controller without a kubelet: do nothing.
///    But the drain of a Node that is silent ends in time (`drain.rs`).
/// 2. Cluster API has found its Node, and does not report it as deleted: linked. But if that Node is silent, and the
///    kubelet of the Machine is Ready under another name, delete the silent one.
/// 3. It has no provider ID yet: wait.
/// 4. The workload cluster does not answer: wait.
/// 5. No Node fits, not counting those that are being deleted: wait.
/// 6. Several Nodes fit equally well, and none better: report them.
/// 7. The Node that fits best has the provider ID of the Machine: set the label if it is missing. If the Machine names
///    another Node, which is deleted, remove that name first.
/// 8. It has another provider ID: report it, and never overwrite it.
/// 9. It has none: link it, after the same removal.
pub fn decide(observed: &Observed) -> Step {
    before_reads(observed).unwrap_or_else(|| after_reads(observed))
}

/// Rules 1 to 3, which depend only on what is watched. The Nodes are read only if they lead to no step.
pub fn before_reads(observed: &Observed) -> Option<Step> {
    let machine = &observed.machine;
    if !machine.ours {
        return Some(Step::Leave(
            "neither the bootstrap config nor the infrastructure is one of k0smotron's kinds",
        ));
    }
    if machine.nodeless {
        return Some(Step::Leave("a k0s controller without a kubelet has no Node"));
    }
    if machine.paused {
        return Some(Step::Leave("the Machine or its Cluster is paused"));
    }
    if machine.deleting && machine.node_silent && !machine.skips_drain {
        return Some(Step::EndDrain);
    }
    if machine.deleting {
        return Some(Step::Leave("the Machine is being deleted"));
    }
    if machine.has_node() {
        let is_in_doubt = machine.node_silent && machine.node.as_ref() != Some(&machine.name);
        return (!is_in_doubt).then_some(Step::Linked);
    }
    machine.provider_id.is_none().then_some(Step::Wait(Wait::ProviderId))
}

/// The linked Node, if another one has taken its place. Rule 7 may have given both the label, and then the name decides.
fn leftover(observed: &Observed) -> Option<&NodeFact> {
    let (machine, nodes) = (&observed.machine, observed.nodes.as_ref()?.yes()?);
    let is_labelled = |node: &NodeFact| node.labels.get(MACHINE_NAME_LABEL) == Some(&machine.name);
    let linked =
        nodes.iter().find(|it| machine.node.as_ref() == Some(&it.name) && !it.ready && !it.deleting)?;
    let own = nodes.iter().find(|it| is_labelled(it) && it.ready && it.provider_id.is_none())?;
    (own.name == machine.name || !is_labelled(linked)).then_some(linked)
}

/// The rest of rule 2, and rules 4 to 9.
fn after_reads(observed: &Observed) -> Step {
    let machine = &observed.machine;
    if machine.has_node() {
        return leftover(observed).map_or(Step::Linked, |node| Step::DeleteLeftover { node: node.clone() });
    }
    let nodes = match &observed.nodes {
        None => return Step::Wait(Wait::WorkloadCluster("its Nodes are not known yet".to_owned())),
        Some(Reach::No(why)) => return Step::Wait(Wait::WorkloadCluster(why.clone())),
        Some(Reach::Yes(nodes)) => nodes,
    };
    let fitting =
        nodes.iter().filter(|node| !node.deleting).filter_map(|node| Some((strength(machine, node)?, node)));
    let fitting: Vec<(Strength, &NodeFact)> = fitting.collect();
    let Some(best) = fitting.iter().map(|(strength, _)| *strength).max() else {
        return Step::Wait(Wait::Node);
    };
    let best: Vec<&NodeFact> =
        fitting.into_iter().filter(|(strength, _)| *strength == best).map(|(_, node)| node).collect();
    let &[node] = best.as_slice() else {
        return Step::Ambiguous { nodes: best.iter().map(|node| node.name.clone()).collect() };
    };
    let labelled = node.labels.get(MACHINE_NAME_LABEL) == Some(&machine.name);
    let is_free_or_own = node.provider_id.is_none() || node.provider_id == machine.provider_id;
    if is_free_or_own && machine.node.as_ref().is_some_and(|deleted| *deleted != node.name) {
        return Step::ForgetNode { fitting: node.name.clone() };
    }
    match &node.provider_id {
        Some(_) if node.provider_id == machine.provider_id && labelled => Step::Linked,
        Some(_) if node.provider_id == machine.provider_id => {
            Step::Link { node: node.clone(), provider_id: None }
        }
        Some(found) => Step::Mismatch { node: node.name.clone(), found: found.clone() },
        None => Step::Link { node: node.clone(), provider_id: machine.provider_id.clone() },
    }
}
