//! What the conditions say while a lost quorum is recovered.

use api::reasons::cluster::{available, control_plane_functional as functional, etcd_healthy};
use reconcile::Condition;

use super::stored::Stage;
use crate::observed::facts::pod_problem;
use crate::preflight::mode;
use crate::situation::Situation;

/// Corrects the conditions that would report a hibernation or a lost quorum.
pub(crate) fn add(situation: &Situation<'_>, conditions: &mut [Condition]) {
    let Some(message) = progress(situation) else { return };
    for condition in conditions {
        if condition.type_ == etcd_healthy::TYPE {
            *condition = Condition::new(etcd_healthy::TYPE, false, etcd_healthy::RECOVERING, &message);
        } else if condition.reason == functional::HIBERNATED && situation.observed.stops_for_quorum() {
            functional::RESTORING.name.clone_into(&mut condition.reason);
            if [available::TYPE, functional::TYPE].contains(&condition.type_) {
                condition.message.clone_from(&message);
            }
        }
    }
}

fn progress(Situation { observed, recovery: next, membership, .. }: &Situation<'_>) -> Option<String> {
    let recovery = observed.quorum_recovery()?;
    let survivor = &recovery.survivor;
    let state = match recovery.stage {
        Stage::Checking | Stage::Rewriting => next
            .progress
            .clone()
            .map_or_else(|| "its database is being prepared".to_owned(), |(_, text)| text),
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
