//! Which PVCs have the newest data, and which may be deleted (H-91).

use super::claims;
use crate::observed::Observed;
use crate::observed::data_record::DataPhase;
use crate::observed::facts::{Object, PvcFact};
use crate::observed::labels::CLUSTER_UID;

/// Whether a PVC has the data with which the cluster runs, or has stopped.
fn is_current(observed: &Observed, claim: &Object<PvcFact>) -> bool {
    let stopped_by = observed.data_record().and_then(|record| record.stopped_by.as_ref());
    let is_ours = |uid: &String| *uid == observed.metadata.uid || Some(uid) == stopped_by;
    claim.fact.phase != "Lost" && !claim.deleting && claim.labels.get(CLUSTER_UID).is_some_and(is_ours)
}

/// Whether any PVC has the current data.
pub fn are_here(observed: &Observed) -> bool {
    claims::with_data(observed).any(|claim| is_current(observed, claim))
}

/// Whether the data that counts is in a Snapshot. Then PVCs are neither missed nor adopted.
pub fn are_in_bucket(observed: &Observed) -> bool {
    observed.data_record().is_some_and(|record| match record.phase {
        // Past the point of no return, the PVCs are being deleted or are only partly filled.
        DataPhase::Replacing => true,
        // PVCs that are still here have all that the final Snapshot has, so it counts only without them, as after a move.
        DataPhase::Stopped => record.final_snapshot.is_some() && !are_here(observed),
        DataPhase::Serving | DataPhase::Stopping | DataPhase::Starting => false,
    })
}

/// Whether nothing is lost with this PVC.
pub fn is_expendable(observed: &Observed, claim: &Object<PvcFact>) -> bool {
    // The data of such a PVC is gone or given up already.
    if claim.deleting || claim.fact.phase == "Lost" {
        return true;
    }
    if claim.labels.contains_key(CLUSTER_UID) {
        // A PVC that a user has put in its place since has the same labels, and other data.
        let was_saved = observed.data_record().is_some_and(|record| claim.created <= record.since);
        // The final Snapshot covers only the data with which this cluster stopped, and only once it is stored.
        return is_current(observed, claim) && was_saved && observed.saved_as().is_some();
    }
    // The empty substitute of a deleted PVC looks like one that a user has filled since.
    claims::is_unused(claim) && !claim.fact.is_prefilled
}
