//! Which cluster has a host name. With two routes for one name, a gateway would send the clients of one cluster to the
//! other.
//!
//! A name belongs to the cluster that has it in its status, so that an older cluster cannot take it by an edit. Otherwise it
//! belongs to the one that has a route with it, as while a cluster is being restored. If neither decides, as for clusters that
//! are created at the same time, it belongs to the older one.

use std::cmp::Ordering;

use api::HostedCluster;
use kube::ResourceExt as _;
use reconcile::Key;

/// The cluster to which a host name belongs instead of to `cluster`. `routed` are the clusters that have a route with
/// that name, which need not exist any more.
pub fn other_owner(
    cluster: &HostedCluster,
    host: &str,
    all: &[&HostedCluster],
    routed: &[Key],
) -> Option<Key> {
    // Creation times have whole seconds only.
    let rank = |cluster: &HostedCluster| (cluster.creation_timestamp(), Key::of(cluster));
    let claim = |cluster: &HostedCluster| {
        let in_status = held(cluster).any(|one| one == host);
        (in_status, in_status || routed.contains(&Key::of(cluster)))
    };
    let (ours, none) = (claim(cluster), (false, false));
    let mut others = all.iter().filter(|other| other.metadata.uid != cluster.metadata.uid);
    let owner = others.find(|other| match claim(other).cmp(&ours) {
        Ordering::Equal => (ours != none || wants_any(other, &[host])) && rank(other) < rank(cluster),
        order => order.is_gt(),
    });
    owner.map(|owner| Key::of(*owner)).or_else(|| routed.first().filter(|_| ours == none).cloned())
}

/// The host names for which [`other_owner`] may have another result after this change of a cluster.
pub fn changed_hosts<'a>(
    before: Option<&'a HostedCluster>,
    after: Option<&'a HostedCluster>,
) -> Vec<&'a str> {
    let [before, after] =
        [before, after].map(|cluster| -> Vec<_> { cluster.into_iter().flat_map(claimed).collect() });
    if before == after { Vec::new() } else { [before, after].concat() }
}

/// Whether the spec has one of these host names.
pub fn wants_any(cluster: &HostedCluster, hosts: &[&str]) -> bool {
    desired(cluster).any(|host| hosts.contains(&host))
}

/// The host names in spec and status. For any other name, only a route makes a cluster matter to [`other_owner`].
pub fn claimed(cluster: &HostedCluster) -> impl Iterator<Item = &str> {
    desired(cluster).chain(held(cluster))
}

fn desired(cluster: &HostedCluster) -> impl Iterator<Item = &str> {
    cluster.spec.routing().into_iter().flat_map(|routing| [routing.api_host, routing.konnectivity_host])
}

fn held(cluster: &HostedCluster) -> impl Iterator<Item = &str> {
    let routing = cluster.status.as_ref().and_then(|status| status.routing.as_ref());
    routing.into_iter().flat_map(|routing| &routing.host_names).map(String::as_str)
}
