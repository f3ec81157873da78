//! Joins that have failed, and the members that they may have left.

use k0s::PeerFact;
use kube::ResourceExt;

use crate::messages::leave_command;
use crate::observed::annotations::{self, RETRY_JOIN, SKIP_LEAVE};
use crate::observed::{Observed, OwnMachine};

pub fn failed(observed: &Observed, name: &str) -> String {
    format!(
        "the controller of Machine {name} cannot start{}; correct spec.k0sConfigSpec, which replaces the Machine, or \
         delete the Machine if its host is the cause",
        error(observed, name)
    )
}

pub fn may_vote(observed: &Observed, name: &str) -> String {
    let address = observed.machine(name).and_then(OwnMachine::peer_address).map(|it| it.to_string());
    let why = if observed.joins.peers.is_some() {
        "etcd lists a member that cannot be removed while another controller is down or unknown"
    } else {
        "the manager cannot read etcd's members on port 2380 of the controllers"
    };
    format!(
        "Machine {name} has not joined{}, but it keeps its host, because etcd's quorum may depend on it and {why}; on a \
         healthy controller, run {} if `k0s etcd member-list` shows that address, and then annotate the Machine with \
         {SKIP_LEAVE}=true",
        error(observed, name),
        leave_command(&address.unwrap_or_default())
    )
}

pub fn dangling(observed: &Observed) -> String {
    // A pool may have given the host to a controller that works, which must not be removed.
    let members = || observed.controllers().into_iter().flat_map(|it| it.members.iter().flatten());
    let each = annotations::dangling(observed.object.annotations()).map(|(name, address)| {
        let is_in_use = members().any(|member| member.peer_address == address);
        format!("{} for {name}", leave_command(if is_in_use { "" } else { address }))
    });
    format!(
        "Machines that never joined may have left members in etcd, which may have a vote; if `k0s etcd member-list` on a \
         healthy controller shows a member with such a Machine's name or without a name, run {} there. Then set the \
         annotation {RETRY_JOIN} on this control plane to a new value",
        each.collect::<Vec<_>>().join(" or ")
    )
}

pub fn stray(peer: &PeerFact) -> String {
    format!(
        "etcd has a member {} at {} that belongs to no running controller; unless you are joining that host by hand, run \
         {} on a healthy controller",
        if peer.name.is_empty() { "without a name" } else { &peer.name },
        peer.address,
        leave_command(&peer.address)
    )
}

fn error(observed: &Observed, name: &str) -> String {
    let error = observed.joins.tokens.get(name).and_then(|token| token.error.as_ref());
    error.map_or_default(|error| format!(" ({error})"))
}
