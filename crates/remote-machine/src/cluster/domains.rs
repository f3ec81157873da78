//! The failure domains that a RemoteCluster publishes.

use std::collections::BTreeMap;

use api::remote_cluster::FailureDomain;

use super::observe::Observed;

/// The schemas of RemoteCluster and Cluster allow no more.
const MOST: usize = 100;

/// The failure domains of the namespace, sorted, because a RemoteCluster names no pool. Reserved hosts count too:
/// otherwise a domain would disappear as soon as it is full.
pub(super) fn failure_domains(observed: &Observed) -> Vec<FailureDomain> {
    if observed.domains.is_empty() {
        return observed.patched_domains.clone();
    }
    let stored = observed.remote.status.iter().flat_map(|status| &status.failure_domains);
    let of_name = |(name, pools): (&String, &Vec<String>)| {
        let is_for_controllers = match &observed.control_plane_pool {
            Some(pool) => pools.contains(pool),
            // Its template may be missing for a moment.
            None => stored.clone().any(|domain| domain.name == *name && domain.control_plane == Some(true)),
        };
        FailureDomain {
            name: name.clone(),
            control_plane: Some(is_for_controllers),
            attributes: BTreeMap::new(),
        }
    };
    let mut all: Vec<_> = observed.domains.iter().map(of_name).collect();
    all.sort_by_key(|domain| domain.control_plane != Some(true));
    all.truncate(MOST);
    all.sort_by(|one, other| one.name.cmp(&other.name));
    all
}
