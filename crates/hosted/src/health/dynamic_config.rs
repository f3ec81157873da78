//! Which k0s configuration is written to the workload cluster, and how much of it (H-16, H-106).

use api::hosted::DynamicConfigStatus;
use serde_json::Value;

use crate::desired::Desired;
use crate::observed::Observed;
use crate::observed::data_record::RESTORES;
use crate::resources::config::{dynamic_part, with_digest};

/// The spec's dynamic part, with what the status remembers about it.
pub(crate) fn with_record<'a>(observed: &'a Observed, desired: &Desired<'_>) -> health::Config<'a> {
    let ready = observed.pods.iter().filter(|pod| pod.fact.ready_since.is_some());
    let revisions = ready.map(|pod| pod.fact.revision.clone()).collect();
    health::Config { desired: dynamic_part(desired).0, revisions, record: observed.status.health.as_ref() }
}

/// What the workload cluster should have, and its digest. It lacks settings that were taken back.
pub(crate) fn in_force(observed: &Observed, desired: &Desired<'_>) -> (Value, String) {
    with_digest(desired, &with_record(observed, desired).in_force())
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Extent {
    /// k0s has created the object from its own file.
    Nothing,
    /// Only where the agents connect.
    Konnectivity,
    /// The whole dynamic part. Writing it removes what the spec lacks, and k0s uninstalls such Helm releases.
    All,
}

pub(crate) fn extent(observed: &Observed, desired: &Desired<'_>, next: &DynamicConfigStatus) -> Extent {
    let is_empty = desired.config.cut(&k0s::NODE_LOCAL).rest.is_empty() && desired.spec.routing().is_none();
    let may_have_moved = next.agent_port.is_some() || desired.metadata.annotations.contains_key(RESTORES);
    match observed.known_config() {
        Some(known) if known.digest == next.digest && known.workload_uid == next.workload_uid => {
            Extent::Konnectivity
        }
        // A new object on old data keeps the settings that it finds.
        None if is_empty && may_have_moved => Extent::Konnectivity,
        None if is_empty => Extent::Nothing,
        _ => Extent::All,
    }
}
