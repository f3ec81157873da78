//! Whether the new k0s would start on the host of a worker (K0S-33).

use api::records::survey;
use api::{K0sWorkerConfig, K0sWorkerConfigSpec};
use cluster_api::Machine;
use k0s::{Version, WorkerFact};
use kube::Client;
use reconcile::clock;
use workload::WorkloadCluster;

use super::decide::Wait;
use super::worker::{Worker, read};
use crate::source::WithSpec;

/// Why the update must not begin. `served` are the worker configurations of the workload cluster.
pub async fn hold(
    (client, workload): (&Client, &WorkloadCluster),
    (machine, worker): (&Machine, &Worker),
    node: &WorkerFact,
    served: &[String],
) -> anyhow::Result<Option<Wait>> {
    let to = &worker.target().version;
    let from = node.kubelet.parse::<Version>().ok();
    let Some(from) = from.filter(|from| k0s::needs_survey(from, to) && !survey::is_overridden(machine, to))
    else {
        return Ok(None);
    };
    // Cluster API sets the condition that requests the survey only after the first call.
    let is_first_call = machine.updating_since().is_none();
    if is_first_call || survey::awaited_until(machine).is_some_and(|until| clock::now() < until) {
        return Ok(Some(Wait::Survey));
    }
    let host = if let Some(host) = survey::answer(machine).and_then(|answer| answer.host) {
        host
    } else {
        let config = read::<K0sWorkerConfig, WithSpec<K0sWorkerConfigSpec>>(client, machine, &worker.config);
        config.await?.unwrap_or_default().spec.host().survey()
    };
    let profile = format!("{}-{}", host.profile, to.minor_text());
    let refuses_cgroup_v1 = host.cgroup_v1
        && served.contains(&profile)
        && !workload.worker_config_accepts_cgroup_v1(&profile).await.required()?;
    Ok(host.blocker(&from, to, refuses_cgroup_v1).map(Wait::WouldNotStart))
}
