//! Which cluster has a host name. With two routes for one name, a gateway would send the clients of one cluster to the
//! other.
//!
//! A name belongs to the cluster that has it in its status, so that an older cluster cannot take it by an edit. If that
//! does not decide, as for clusters that are created at the same time, it belongs to the older one.

use api::HostedCluster;
use cluster_api::ValidationError;
use kube::ResourceExt as _;

/// The error if a host name in the spec of `cluster` belongs to one of the others.
pub fn taken<'a>(
    cluster: &HostedCluster,
    all: impl IntoIterator<Item = &'a HostedCluster>,
) -> Option<ValidationError> {
    let hosts = cluster.spec.routing()?.hosts();
    all.into_iter().filter(|other| other.metadata.uid != cluster.metadata.uid).find_map(|other| {
        let (path, host) =
            hosts.iter().find(|(_, host)| match (holds(other, host), holds(cluster, host)) {
                (true, false) => true,
                (false, true) => false,
                (held, _) => (held || wanted(other).any(|one| one == *host)) && rank(other) < rank(cluster),
            })?;
        let (namespace, name) = (other.namespace().unwrap_or_default(), other.name_any());
        let remedy = format!("belongs to Cluster {namespace}/{name}; choose another host name");
        Some(ValidationError::new(path, host, remedy))
    })
}

/// The host names for which [`taken`] may have another result after this change of a cluster.
pub fn changed_hosts<'a>(
    before: Option<&'a HostedCluster>,
    after: Option<&'a HostedCluster>,
) -> Vec<&'a str> {
    let [before, after] = [before, after].map(|cluster| -> Vec<_> {
        cluster.into_iter().flat_map(|cluster| wanted(cluster).chain(held(cluster))).collect()
    });
    if before == after { Vec::new() } else { [before, after].concat() }
}

/// Whether the spec has one of these host names.
pub fn wants_any(cluster: &HostedCluster, hosts: &[&str]) -> bool {
    wanted(cluster).any(|host| hosts.contains(&host))
}

fn wanted(cluster: &HostedCluster) -> impl Iterator<Item = &str> {
    cluster.spec.routing().into_iter().flat_map(|routing| [routing.api_host, routing.konnectivity_host])
}

fn held(cluster: &HostedCluster) -> impl Iterator<Item = &str> {
    let routing = cluster.status.as_ref().and_then(|status| status.routing.as_ref());
    routing.into_iter().flat_map(|routing| &routing.host_names).map(String::as_str)
}

fn holds(cluster: &HostedCluster, host: &str) -> bool {
    held(cluster).any(|one| one == host)
}

/// Creation times have whole seconds only.
fn rank(cluster: &HostedCluster) -> impl Ord {
    let metadata = &cluster.metadata;
    (metadata.creation_timestamp.as_ref().map(|time| time.0), &metadata.namespace, &metadata.name)
}
