//! The nodes of the pods, and the volumes of etcd members that find no node.

use k8s_openapi::api::core::v1::PersistentVolume;
use kube::Api;

use super::{Reader, all};
use crate::cluster::model::observed::Observed;
use crate::cluster::model::placement::{Host, Placement};
use crate::cluster::rules::nodes::local_volumes;

const ZONE: &str = "topology.kubernetes.io/zone";

impl Reader<'_> {
    /// A hosting cluster need not let the manager read nodes and volumes, so a failure stops no reconcile.
    pub(super) async fn read_placement(&self, seen: &Observed) -> Placement {
        let pods = || seen.pods.iter().chain(&seen.etcd_pods).map(|pod| &pod.fact);
        let is_stuck = pods().any(|pod| pod.ending.as_ref().is_some_and(|(_, at)| *at <= seen.now))
            || local_volumes::suspects(seen).next().is_some();
        if !(is_stuck || self.hosted.watches_nodes())
            || self.hosted.nodes().filled(std::time::Duration::ZERO).await.is_err()
        {
            return Placement::default();
        }
        let nodes = self.hosted.nodes().all();
        let own = nodes.iter().filter(|node| pods().any(|pod| pod.node.as_deref() == Some(node.name())));
        let hosts = own.map(|node| {
            let [down_since, ready_since] =
                [false, true].map(|ready| node.fact.since.filter(|_| node.fact.ready == ready));
            (
                node.name().to_owned(),
                Host { down_since, ready_since, zone: node.label(ZONE).map(str::to_owned) },
            )
        });
        let zones = || nodes.iter().filter_map(|node| node.label(ZONE));
        let mut ready: Vec<_> =
            nodes.iter().filter(|node| node.fact.ready).filter_map(|node| node.fact.since).collect();
        ready.sort_unstable();
        let mut placement = Placement {
            most_ready_since: ready.get(nodes.len().saturating_sub(1) / 2).copied(),
            hosts: hosts.collect(),
            nodes: nodes.len(),
            down: nodes.iter().filter(|node| !node.fact.ready).count(),
            has_zones: zones().min() != zones().max(),
            ..Placement::default()
        };
        for claim in local_volumes::suspects(seen).collect::<Vec<_>>() {
            let volumes = Api::<PersistentVolume>::all(self.hosted.context.client().clone());
            let volume = volumes.get(&claim.fact.volume).await;
            let node =
                volume.ok().and_then(|volume| local_volumes::stranded_on(seen, &volume, &all(nodes.clone())));
            placement.stranded_claims.extend(node.map(|node| (claim.name.clone(), node)));
        }
        placement
    }
}
