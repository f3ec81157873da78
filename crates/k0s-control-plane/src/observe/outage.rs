//! Whether a cluster that answers no reads has lost its quorum. The members cannot tell, because without a quorum they
//! cannot be listed.

use api::reasons::k0s_control_plane::control_plane_components_healthy as components;
use cluster_api::conditions::find;
use jiff::SignedDuration;
use membership::Facts;
use reconcile::Key;
use workload::Reach;

use crate::ControlPlanes;
use crate::model::{LostQuorum, Observed};

/// An election or a restart fails reads for less than this.
const SHORT_OUTAGE: SignedDuration = SignedDuration::from_mins(1);

/// The result only goes into messages. No step is taken while the members are not known, whatever the reason is.
pub async fn lost_quorum(
    controller: &ControlPlanes,
    observed: &Observed,
    facts: &Facts,
    cluster: &Key,
) -> anyhow::Result<Option<LostQuorum>> {
    let reported =
        observed.object.status.as_ref().and_then(|status| find(&status.conditions, components::TYPE));
    let lasts = reported.is_some_and(|it| {
        it.status == "Unknown" && observed.now.duration_since(it.last_transition_time.0) >= SHORT_OUTAGE
    });
    if !(lasts && facts.initialized && facts.storage.is_etcd() && observed.workload.why_not().is_some()) {
        return Ok(None);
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
