//! What to do about a RemoteCluster: the rules, in order.

use std::time::Duration;

use cluster_api::names::ANNOTATION_MANAGED_BY;

use super::observe::Observed;

/// The decision of a reconcile.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    /// Somebody else manages it, or it is being deleted. Nothing is written.
    Leave,
    /// No Cluster owns it yet. Nothing is written.
    WaitForOwner,
    /// Wait at most so long for the first answer of the hosted control plane.
    WaitForApi(Duration),
    /// Report that it is provisioned.
    Report {
        /// Whether there is an endpoint; `None` if none is needed.
        endpoint: Option<bool>,
    },
}

/// The rules, in order:
///
/// 1. One that somebody else manages, by annotation `cluster.x-k8s.io/managed-by`, is not written, nor is one that is
///    being deleted.
/// 2. Without an owner it waits (K-8).
/// 3. Until a new hosted control plane answers, it waits, unless it is provisioned already (K-39).
/// 4. Otherwise it is provisioned. If the control plane needs an endpoint, it is reported whether there is one.
pub fn decide(observed: &Observed) -> Step {
    let metadata = &observed.remote.metadata;
    let managed = metadata.annotations.as_ref().is_some_and(|all| all.contains_key(ANNOTATION_MANAGED_BY));
    if managed || metadata.deletion_timestamp.is_some() {
        return Step::Leave;
    }
    let Some(cluster) = &observed.cluster else { return Step::WaitForOwner };
    let provisioned = observed.remote.status.as_ref().and_then(|it| it.initialization.as_ref()?.provisioned);
    if let Some(left) = observed.awaits_api.filter(|_| provisioned != Some(true)) {
        return Step::WaitForApi(left);
    }
    let here = observed.remote.spec.control_plane_endpoint.as_ref().is_some_and(|endpoint| {
        endpoint.host.as_deref().is_some_and(|host| !host.is_empty())
            && endpoint.port.is_some_and(|port| port > 0)
    });
    // A control plane in pods has an endpoint of its own; one on machines has to be told.
    let needed = cluster.control_plane_kind.as_deref() == Some("K0sControlPlane");
    Step::Report { endpoint: needed.then_some(here || cluster.has_endpoint) }
}
