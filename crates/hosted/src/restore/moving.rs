//! Whether `clusterctl move` would take the data along (H-93).

use api::reasons::cluster::ready_to_move as reasons;
use cluster_api::Reason;
use cluster_api::names::LABEL_MOVE;

use super::request;
use crate::desired::validation;
use crate::hibernation;
use crate::observed::Observed;
use crate::observed::data_record::{DataPhase, DataRecord};
use crate::rollout::rollback;

/// Why a cluster with this record must not move.
pub fn blocker(observed: &Observed, record: &DataRecord) -> Option<(Reason, String)> {
    if let Some(secrets @ [_, ..]) = observed.restore.unmovable.as_deref() {
        let (namespace, secrets) = (&observed.metadata.namespace, secrets.join(" "));
        let message = format!(
            "a move needs the Secrets of the backup: kubectl label secret -n {namespace} {secrets} {LABEL_MOVE}="
        );
        return Some((reasons::NOT_PREPARED, message));
    }
    let is_saved = record.final_snapshot.as_ref().is_some_and(|name| observed.stored(name).is_some());
    let is_down = observed.pods.is_empty() && observed.etcd_pods.is_empty();
    let (reason, message) = match record.phase {
        _ if request::database(observed).is_err() => (
            reasons::NOT_PREPARED,
            "sqlite can move only with a PVC in spec.persistence, and no mount over it",
        ),
        DataPhase::Replacing => (reasons::NOT_HIBERNATED, "a Snapshot is being restored"),
        _ if !hibernation::is_desired(observed) => {
            (reasons::NOT_HIBERNATED, "before a move, set spec.hibernate to true")
        }
        _ if validation::desired(observed)
            .is_ok_and(|desired| rollback::hides_a_mistake(observed, &desired)) =>
        {
            (
                reasons::NOT_PREPARED,
                "the pods cannot start with this spec, and their last working pod template does not move; \
             correct the spec",
            )
        }
        DataPhase::Stopped if is_saved && is_down => return None,
        DataPhase::Stopped if is_saved => (reasons::TAKING_FINAL_SNAPSHOT, "the last pods are ending"),
        DataPhase::Stopping => (reasons::TAKING_FINAL_SNAPSHOT, "the data is being saved"),
        DataPhase::Stopped | DataPhase::Serving | DataPhase::Starting => (
            reasons::NO_FINAL_SNAPSHOT,
            "the cluster is hibernated without a final Snapshot; check the condition BackupReady, then wake the cluster \
             and hibernate it again",
        ),
    };
    Some((reason, message.to_owned()))
}
