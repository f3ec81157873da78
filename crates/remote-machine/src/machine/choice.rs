//! Which of the free hosts of its pool a RemoteMachine tries to reserve.

use std::cmp::Reverse;
use std::collections::HashSet;

use api::reasons::remote_machine::events::OTHER_FAILURE_DOMAIN;
use api::{PooledRemoteMachine, RemoteMachine};
use cluster_api::cluster_name_label;
use kube::ResourceExt as _;
use reconcile::Event;

use super::observe::Observed;
use super::pooled::{goes_first, is_controller, needs_host};
use crate::names::{LAST_FAILURE, NOT_UNDONE};
use crate::pool::inventory::{borrower, lender, reservation};

/// The rules, in order:
///
/// 1. A worker leaves one host for each controller that waits.
/// 2. Hosts where a login has failed come last, the latest failure at the very end. Otherwise each replacement of a
///    Machine would get the same broken host.
/// 3. The Machine's failure domain comes first. If it is full, a controller prefers the one with the fewest controllers
///    of its Cluster.
/// 4. Clean hosts come before those with the remains of another provider's bootstrap.
/// 5. A guest takes a host that its namespace has used before one that any namespace could still get.
/// 6. Machines that are created together try different hosts. None waits for its turn, because those before it may
///    lack their bootstrap data.
pub(super) fn choose<'a>(
    remote: &RemoteMachine,
    domain: Option<&str>,
    mut free: Vec<&'a PooledRemoteMachine>,
    hosts: &[&PooledRemoteMachine],
    remotes: &[&RemoteMachine],
) -> Option<&'a PooledRemoteMachine> {
    let (controllers, workers): (Vec<&RemoteMachine>, Vec<_>) =
        rivals(remote, hosts, remotes).into_iter().partition(|one| goes_first(one));
    let (kept, peers) = if is_controller(remote) { (0, controllers) } else { (controllers.len(), workers) };
    let taken = domains_of_fellow_controllers(remote, remotes);
    let distance = |host: &PooledRemoteMachine| match host.spec.failure_domain.as_deref() {
        there if domain.is_none() || there == domain => 0,
        there => 1 + taken.iter().filter(|other| **other == there).count(),
    };
    // The hosts at the front are left to controllers.
    free.sort_by_key(|&host| (host.annotations().get(LAST_FAILURE), Reverse(distance(host))));
    let free = free.get(kept..)?;
    let good = free.iter().copied().filter(|host| !host.annotations().contains_key(LAST_FAILURE));
    let drawbacks = |host: &PooledRemoteMachine| {
        let is_new = lender(remote).is_some() && borrower(host) != remote.metadata.namespace.as_deref();
        (distance(host), host.annotations().contains_key(NOT_UNDONE), is_new)
    };
    let best: Vec<_> = match good.clone().map(drawbacks).min() {
        Some(least) => good.filter(|host| drawbacks(host) == least).collect(),
        None => free.to_vec(),
    };
    let rank = peers.iter().filter(|other| other.metadata.name < remote.metadata.name).count();
    Some(best[rank.checked_rem(best.len())?])
}

fn domains_of_fellow_controllers<'a>(
    remote: &RemoteMachine,
    remotes: &[&'a RemoteMachine],
) -> Vec<Option<&'a str>> {
    let fellows = remotes.iter().copied().filter(|other| {
        is_controller(remote)
            && is_controller(other)
            && other.spec.desired_address().is_some()
            && cluster_name_label(&other.metadata) == cluster_name_label(&remote.metadata)
    });
    fellows.map(|other| other.status.as_ref()?.failure_domain.as_deref()).collect()
}

/// The other RemoteMachines that want to reserve a host of the same pool.
fn rivals<'a>(
    remote: &RemoteMachine,
    hosts: &[&PooledRemoteMachine],
    remotes: &[&'a RemoteMachine],
) -> Vec<&'a RemoteMachine> {
    let reservations = hosts.iter().filter_map(|host| reservation(host));
    let here = reservations.filter(|to| Some(&to.namespace) == remote.metadata.namespace.as_ref());
    let served: HashSet<_> = here.map(|to| &to.name).collect();
    let rivals = remotes.iter().copied().filter(|other| {
        other.metadata.name != remote.metadata.name
            && other.spec.pool == remote.spec.pool
            && lender(other) == lender(remote)
            && needs_host(other)
            && !served.contains(&other.name_any())
    });
    rivals.collect()
}

/// The warning for a host outside the Machine's failure domain.
pub(super) fn other_domain(observed: &Observed, host: &PooledRemoteMachine) -> Option<Event> {
    let desired = observed.machine.as_ref()?.failure_domain.as_ref();
    let desired = desired.filter(|_| desired != host.spec.failure_domain.as_ref())?;
    let message = format!(
        "pool {} has no usable free host in failure domain {desired:?}, so host {} is taken; to move the Machine there, \
         add or free such a host and delete the Machine",
        host.spec.pool,
        host.name_any()
    );
    Some(Event::warning(OTHER_FAILURE_DOMAIN, message))
}
