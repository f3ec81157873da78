//! Hibernation (H-69): the control plane goes to zero pods and then etcd, and they come back in the reverse order.
//!
//! The record of etcd's members stays as it is, and etcd is not asked. Both directions follow from the sizes of the
//! StatefulSets, so a manager that has restarted goes on where it was.

use k0s::digest;
use serde_json::json;

use crate::observed::{FollowedSpec, Observed};
use crate::preflight::permits::{self, Blocker, Disruption};
use crate::resources::template::{DATA_SOURCE, Template};
use crate::storage::deleted;

/// Why the cluster stays awake although its spec asks for hibernation.
pub fn refusal(observed: &Observed) -> Option<&'static str> {
    let explain = |blocker| match blocker {
        Blocker::DataSourceMissing if observed.source.missing().is_some() && !is_stopped(observed) => Some(
            "cannot take effect while the data source is missing, because the manager cannot tell where the \
             data is",
        ),
        Blocker::DataEndsWithPods => data_loss(observed),
        Blocker::PvcsDeleted(_) if deleted::needed(observed).is_some() => {
            Some("would delete the data, because the database's PVCs have been deleted")
        }
        _ => None,
    };
    let applies = |blocker| observed.spec.hibernates() && explain(blocker).is_some();
    permits::request(Disruption::Hibernate, applies).err().and_then(explain)
}

/// Why the data would not outlast the pods.
pub fn data_loss(observed: &Observed) -> Option<&'static str> {
    if observed.storage().is_in_pod() && observed.storage().has_data_source() {
        return Some("would delete the data, because the data source is sqlite, or NATS without noEmbed");
    }
    observed.spec.loss_by_hibernation()
}

/// Whether the spec asks for hibernation, and nothing blocks it.
pub fn is_desired(observed: &Observed) -> bool {
    observed.spec.hibernates() && refusal(observed).is_none()
}

/// Whether the StatefulSet of the control plane has been scaled to zero.
pub fn is_stopped(observed: &Observed) -> bool {
    observed.control_plane.as_ref().is_some_and(|set| set.fact.replicas == 0)
}

/// Whether a control plane stays asleep, because this template may have a former data source. Users hibernate a cluster to
/// move its database, and what it wrote to the former one afterwards would be lost.
pub fn waits_for_data_source(observed: &Observed, template: Option<&Template>) -> bool {
    if !is_stopped(observed) || !observed.storage().has_data_source() {
        return false;
    }
    let built_for = template.and_then(|template| template.annotations.get(DATA_SOURCE));
    matches!(observed.followed, FollowedSpec::LastValid { has_other_source: true, .. })
        || built_for.is_some_and(|former| data_source(observed).as_ref() != Some(former))
}

/// The value of the annotation [`DATA_SOURCE`]. It does not show which clusters have the same one.
pub fn data_source(observed: &Observed) -> Option<String> {
    let source = observed
        .source
        .digest()
        .filter(|_| observed.storage().has_data_source() && !observed.storage().is_in_pod())?;
    Some(digest(&json!([observed.metadata.namespace, observed.metadata.name, source])))
}
