//! The nodes of the pods, and the volumes that are tied to nodes.

use std::collections::BTreeMap;

use anyhow::Context as _;
use k8s_openapi::api::core::v1::PersistentVolume;
use kube::Api;

use super::{local_volumes, only_copy};
use crate::desired::observe::pod_security::if_allowed;
use crate::observe::{FIRST_LIST, Reader, all};
use crate::observed::Observed;
use crate::observed::placement::{Host, Placement};
use crate::storage::data_volume;

const ZONE: &str = "topology.kubernetes.io/zone";

impl Reader<'_> {
    /// A hosting cluster need not let the manager read nodes and volumes, so a failure stops no reconcile.
    pub(crate) async fn read_placement(&self, observed: &Observed) -> Placement {
        let pods = || observed.pods.iter().chain(&observed.etcd_pods).map(|pod| &pod.fact);
        let is_stuck = pods().any(|pod| pod.ending.as_ref().is_some_and(|(_, at)| *at <= observed.now))
            || local_volumes::suspects(observed).next().is_some();
        // Only the management cluster is sure to allow a watch that just explains a blocked drain.
        let blocks_drains = self.hosted.remote.is_none() && data_volume::is_in_a_pod(observed);
        if !(is_stuck || blocks_drains || self.hosted.watches_nodes())
            || self.hosted.nodes().filled(std::time::Duration::ZERO).await.is_err()
        {
            return Placement::default();
        }
        let nodes = self.hosted.nodes().all();
        let own = nodes.iter().filter(|node| pods().any(|pod| pod.node.as_deref() == Some(node.name())));
        let hosts = own.map(|node| {
            let [down_since, ready_since] =
                [false, true].map(|ready| node.fact.since.filter(|_| node.fact.ready == ready));
            let (is_cordoned, zone) = (!node.fact.schedulable, node.label(ZONE).map(str::to_owned));
            (node.name().to_owned(), Host { down_since, ready_since, is_cordoned, zone })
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
        for claim in local_volumes::suspects(observed).collect::<Vec<_>>() {
            let volumes = Api::<PersistentVolume>::all(self.hosted.context.client().clone());
            let volume = volumes.get(&claim.fact.volume).await;
            let node = volume
                .ok()
                .and_then(|volume| local_volumes::stranded_on(observed, &volume, &all(nodes.clone())));
            placement.stranded_claims.extend(node.map(|node| (claim.name.clone(), node)));
        }
        placement
    }

    /// Finds the node to which the only copy of the data is tied. A failure stops the reconcile, which would delete the budget.
    pub(crate) async fn read_local_data(&self, observed: &mut Observed) -> anyhow::Result<()> {
        let (known, mut volumes) = (self.remember(|memory| memory.ties.clone()), BTreeMap::new());
        let mut ties = Vec::from_iter(only_copy::on_host_path(observed));
        for (pod, claim) in only_copy::claims(observed).collect::<Vec<_>>() {
            let name = &claim.fact.volume;
            let tie = if let Some(tie) = known.get(name) {
                tie.clone()
            } else {
                let api = Api::<PersistentVolume>::all(self.hosted.context.client().clone());
                let answer = if_allowed(api.get_opt(name).await.map(Some));
                // Without the right, a budget would also block every drain for volumes that can move. The refusal is not
                // remembered, so that a right that is granted later counts.
                let Some(volume) = answer.context("cannot read the volume with the data")? else { continue };
                volume.as_ref().and_then(local_volumes::tie)
            };
            volumes.insert(name.clone(), tie.clone());
            ties.extend(tie.map(|tie| (pod.to_owned(), tie)));
        }
        self.remember(|memory| memory.ties = volumes);
        if !ties.is_empty() {
            let cache = self.hosted.nodes();
            let nodes = cache.filled(FIRST_LIST).await.map_or_default(|()| all(cache.all()));
            let local = |(pod, tie)| Some((pod, only_copy::local_data(&tie, &nodes)?));
            observed.placement.local_data = ties.into_iter().filter_map(local).collect();
        }
        Ok(())
    }
}
