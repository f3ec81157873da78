//! What the conditions say while a lost quorum is recovered.

use api::reasons::cluster::etcd_healthy;
use reconcile::Condition;

use super::plan;
use crate::observed::facts::pod_problem;
use crate::observed::survivor::Stage;
use crate::preflight::mode;
use crate::proposal::Progress;
use crate::situation::Situation;
use crate::status::Report;

/// What the conditions say in place of a hibernation, while a recovery keeps the cluster down.
pub(crate) fn downtime(situation: &Situation<'_>, progress: Option<&Progress>) -> Option<String> {
    state(situation, progress).filter(|_| situation.observed.stops_for_quorum())
}

/// Adds the offer, and reports a recovery that has begun in the condition `EtcdHealthy`.
pub(crate) fn add(report: &mut Report, situation: &Situation<'_>, progress: Option<&Progress>) {
    if let Some(etcd) = &mut report.status.etcd {
        etcd.recovery = plan::offer(situation);
    }
    if let Some(message) = state(situation, progress)
        && let Some(condition) = report.condition(etcd_healthy::TYPE)
    {
        *condition = Condition::new(etcd_healthy::TYPE, false, etcd_healthy::RECOVERING, message);
    }
}

pub(crate) fn state(
    Situation { observed, membership, .. }: &Situation<'_>,
    progress: Option<&Progress>,
) -> Option<String> {
    let recovery = observed.quorum_recovery()?;
    let survivor = &recovery.survivor;
    let state = match recovery.stage {
        Stage::Checking | Stage::Rewriting => {
            progress.map_or_else(|| "its database is being prepared".to_owned(), |it| it.message.clone())
        }
        // Another operation has stopped the cluster since, or the survivor is lost too.
        Stage::Starting if mode::is_down(observed) || !membership.as_ref()?.has_durable_data(survivor) => {
            return None;
        }
        Stage::Starting if observed.ready() > 0 => {
            "the API is available again, and the other members' volumes are being deleted".to_owned()
        }
        Stage::Starting => {
            let own = observed.etcd_pods.iter().find(|pod| pod.name == *survivor).map(std::slice::from_ref);
            let problem = own.and_then(pod_problem).or_else(|| pod_problem(&observed.pods));
            let problem = problem.map_or_default(|it| format!(" ({it})"));
            format!("waiting for the API{problem}; the other members' volumes are kept until it is available")
        }
    };
    Some(format!("etcd restarts from {survivor}: {state}"))
}
