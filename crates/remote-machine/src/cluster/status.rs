//! What users read: the conditions and the status.

use api::reasons::remote_cluster::{endpoint_set, ready};
use api::remote_cluster::{ClusterInitialization, RemoteClusterStatus};
use reconcile::Condition;

use super::observe::Observed;

/// All conditions. `endpoint` tells whether there is an endpoint; `None` if none is needed.
pub(super) fn conditions(observed: &Observed, endpoint: Option<bool>) -> Vec<Condition> {
    let endpoint = endpoint.map(|set| {
        if let Some(why) = ignored_endpoint(observed) {
Condition::new(endpoint_set::TYPE, true, endpoint_set::ENDPOINT_IGNORED, why)
} else if set {
            Condition::new(endpoint_set::TYPE, true, endpoint_set::ENDPOINT_SET, "")
        } else {
            let message = "a control plane on machines needs an endpoint: set spec.controlPlaneEndpoint here or in the Cluster";
            Condition::new(endpoint_set::TYPE, false, endpoint_set::ENDPOINT_MISSING, message)
        }
    });
    [Condition::new(ready::TYPE, true, ready::READY, "")].into_iter().chain(endpoint).collect()
}

fn ignored_endpoint(observed: &Observed) -> Option<String> {
    let (own, used) = (observed.remote.spec.control_plane_endpoint.as_ref()?, observed.endpoint.as_ref()?);
    (*own.host.as_ref().filter(|it| !it.is_empty())? != used.host || own.port? != used.port).then(|| {
        format!(
            "spec.controlPlaneEndpoint has no effect, because the Cluster already has {used}; to move the \
             cluster, change spec.controlPlaneEndpoint of the Cluster too, or else correct the field here"
        )
    })
}

/// The only condition until a new hosted control plane answers.
pub(super) fn waiting_for_api() -> Condition {
    let message = "waiting up to two minutes for the first answer of the hosted control plane";
    Condition::new(ready::TYPE, false, ready::WAITING_FOR_API, message)
}

/// The status without conditions.
pub(super) fn status(observed: &Observed) -> RemoteClusterStatus {
    let mut status = observed.remote.status.clone().unwrap_or_default();
    status.conditions = Vec::new();
    status.observed_generation = observed.remote.metadata.generation;
    status.initialization = Some(ClusterInitialization { provisioned: Some(true) });
    status.failure_domains = super::domains::failure_domains(observed);
    status
}
