//! Whether a cluster that answers no reads has lost its quorum. The members cannot tell, because without a quorum they
//! cannot be listed.

use membership::Facts;
use reconcile::Key;
use workload::Reach;

use super::joins;
use crate::ControlPlanes;
use crate::observed::{LostQuorum, Observed};

/// The result only goes into messages. No step is taken while the members are not known, whatever the reason is.
pub async fn lost_quorum(
    controller: &ControlPlanes,
    observed: &Observed,
    facts: &Facts,
    cluster: &Key,
) -> anyhow::Result<Option<LostQuorum>> {
    if !(facts.lasting_outage && facts.initialized && facts.storage.is_etcd()) {
        return Ok(None);
    }
    // An API server that has restarted without a quorum does not answer at all, but etcd does.
    let lists = joins::lists(controller, observed, observed.possible_voters().collect()).await;
    if !lists.is_empty() {
        return Ok(LostQuorum::of_lists(&lists));
    }
    let Reach::Yes(workload) = controller.workloads.of(cluster, false).await? else { return Ok(None) };
    if !workload.reports_etcd_failure().await {
        return Ok(None);
    }
    let (asked, hosts): (Vec<_>, Vec<_>) =
        observed.possible_voters().filter_map(|machine| Some((machine, machine.peer_address()?))).unzip();
    let answers = workload::etcd_listens(&hosts).await;
    let running: Vec<_> =
        asked.into_iter().zip(answers).filter_map(|(it, runs)| runs.then_some(it)).collect();
    Ok(LostQuorum::of(observed, facts, &running))
}
