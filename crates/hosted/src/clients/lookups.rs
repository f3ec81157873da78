//! What a cluster needs to know about others. Indexes keep the cost independent of their number.

use std::sync::{Arc, PoisonError};

use api::{HostedCluster, Snapshot};
use kube::ResourceExt as _;
use reconcile::{Cache, Change, Entry, Key, Served};

use super::hosted::Hosted;
use crate::endpoint::facts::routes::RouteFact;
use crate::endpoint::routing;
use crate::observed::facts::ConfigMapFact;
use crate::restore::request;

fn claimed_hosts(cluster: &Entry<HostedCluster>) -> Vec<String> {
    routing::claimed(&cluster.fact).map(str::to_owned).collect()
}

fn routed_hosts(route: &Entry<RouteFact>) -> Vec<String> {
    route.fact.hosts.iter().map(|host| host.name.clone()).collect()
}

/// The other clusters that want a host name which a cluster has taken or given up.
pub(crate) fn rivals(clusters: Cache<HostedCluster>) -> impl Fn(&Change<HostedCluster>) -> Vec<Key> {
    move |change| {
        let [before, after] = [&change.before, &change.after].map(|it| it.as_ref().map(|it| &it.fact));
        let hosts = routing::changed_hosts(before, after);
        let claimants = clusters.find(claimed_hosts, &hosts);
        let others = claimants.iter().filter(|entry| routing::wants_any(&entry.fact, &hosts));
        others.map(|entry| entry.key()).filter(|key| *key != change.key).collect()
    }
}

impl Hosted {
    /// The cluster to which a host name belongs instead of to this one.
    pub fn other_owner(&self, cluster: &HostedCluster, host: &str) -> Option<Key> {
        let mut routes = self.ingresses.find(routed_hosts, &[host]);
        if let Served::Yes(cache) = self.known_tls_routes() {
            routes.extend(cache.find(routed_hosts, &[host]));
        }
        let holders: Vec<_> = routes
            .iter()
            .filter_map(|route| Some(Key::new(route.namespace(), route.label("cluster")?)))
            .collect();
        let mut claimants = self.management.clusters.find(claimed_hosts, &[host]);
        claimants.extend(holders.iter().filter_map(|key| self.management.clusters.get(key)));
        claimants.sort_by_key(|entry| entry.key());
        let claimants: Vec<_> = claimants.iter().map(|entry| &entry.fact).collect();
        routing::other_owner(cluster, host, &claimants, &holders)
    }

    /// Whether another cluster has the data of a Snapshot, and its record may be in other caches than these.
    pub fn has_distant_twin(&self, cluster: &Key, snapshot: &Snapshot) -> bool {
        let all = self.management.clusters.all();
        let memory = self.management.memory.lock().unwrap_or_else(PoisonError::into_inner);
        all.iter().filter(|other| other.key() != *cluster).any(|other| {
            let known = memory.get(&other.key()).and_then(|it| it.data_id.as_deref());
            (self.remote.is_some() || other.fact.spec.hosting_kubeconfig().is_some())
                && request::may_have_data_of(&other.fact, known, snapshot)
        })
    }

    /// The records of all clusters here that have this data.
    pub fn data_records(&self, data_id: &str) -> Vec<Arc<Entry<ConfigMapFact>>> {
        let id = |map: &Entry<ConfigMapFact>| map.fact.data.iter().map(|record| record.id.clone()).collect();
        self.config_maps.find(id, &[data_id])
    }
}

pub(crate) fn has_control_plane(cluster: &HostedCluster) -> bool {
    cluster.owner_references().iter().any(|owner| owner.kind == "K0smotronControlPlane")
}
