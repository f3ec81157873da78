//! Hosts inside the ranges of a Cluster (K0S-32).

use cluster_api::Cluster;
use k0s::Ranges;
use reconcile::{Cache, Change, Entry, Key};
use serde_json::Map;

/// A whole network is usually affected, and a few of its hosts show that.
const MOST: usize = 3;

/// `None` if the Cluster leaves them to the k0s configuration, which this provider does not see.
fn of(cluster: &Cluster) -> Option<Ranges> {
    let network =
        cluster.spec.cluster_network.as_ref().filter(|it| it.pods.is_some() || it.services.is_some())?;
    Some(Ranges::of(&k0s::with_network(&Map::new(), network)?))
}

/// The warnings about hosts, each given by kind, name and address.
pub(super) fn overlaps<'a>(cluster: &Cluster, hosts: impl Iterator<Item = [&'a str; 3]>) -> Vec<String> {
    let Some(ranges) = of(cluster) else { return Vec::new() };
    hosts
        .filter_map(|[kind, name, address]| ranges.overlap(&format!("{kind} {name}"), address))
        .take(MOST)
        .collect()
}

/// The host's address, and the name of its Cluster.
type Host = (String, Option<String>);

/// A host triggers only the RemoteClusters that would warn about it: that of its Cluster, or any for a pooled one.
pub(super) fn concerned<K>(
    clusters: Cache<Cluster>,
    host_of: fn(&Entry<K>) -> Option<Host>,
) -> impl Fn(&Change<K>) -> Vec<Key> {
    move |change| {
        let host = change.after.as_deref().filter(|_| change.differs(host_of));
        let Some((address, cluster)) = host.and_then(host_of) else { return Vec::new() };
        let all = match cluster {
            Some(name) => Vec::from_iter(clusters.get(&Key::new(&*change.key.namespace, name))),
            None => clusters.list(&change.key.namespace, &[]),
        };
        let warning =
            all.iter().filter(|it| of(&it.fact).is_some_and(|it| it.overlap("", &address).is_some()));
        warning.filter_map(|it| super::of_cluster(it)).collect()
    }
}
