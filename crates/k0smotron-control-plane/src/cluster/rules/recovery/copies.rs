//! Which PVCs have the newest data, and which may be deleted (H-91).

use crate::cluster::model::data_record::DataPhase;
use crate::cluster::model::facts::{ClaimFact, Seen};
use crate::cluster::model::labels::CLUSTER_UID;
use crate::cluster::model::observed::Observed;
use crate::cluster::rules::storage::claims;

/// Whether a PVC has the data with which the cluster runs, or has stopped.
fn is_current(seen: &Observed, claim: &Seen<ClaimFact>) -> bool {
    let stopped_by = seen.data_record().and_then(|record| record.stopped_by.as_ref());
    let is_ours = |uid: &String| *uid == seen.origin.uid || Some(uid) == stopped_by;
    claim.fact.phase != "Lost" && !claim.deleting && claim.labels.get(CLUSTER_UID).is_some_and(is_ours)
}

/// Whether any has.
pub fn are_here(seen: &Observed) -> bool {
    claims::with_data(seen).any(|claim| is_current(seen, claim))
}

/// Whether the data that counts is in a Snapshot. Then PVCs are neither missed nor adopted.
pub fn are_in_bucket(seen: &Observed) -> bool {
    seen.data_record().is_some_and(|record| match record.phase {
        DataPhase::Replacing => true,
        DataPhase::Stopped => record.final_snapshot.is_some() && !are_here(seen),
        DataPhase::Serving | DataPhase::Stopping | DataPhase::Starting => false,
    })
}

/// Whether nothing is lost with this PVC.
pub fn is_expendable(seen: &Observed, claim: &Seen<ClaimFact>) -> bool {
    if claim.deleting || claim.fact.phase == "Lost" {
        return true;
    }
    if claim.labels.contains_key(CLUSTER_UID) {
        // A PVC that a user has put in its place since has the same labels, and other data.
        let was_saved = seen.data_record().is_some_and(|record| claim.created <= record.since);
        return is_current(seen, claim) && was_saved && seen.saved_as().is_some();
    }
    // The empty substitute of a deleted PVC looks like one that a user has filled since.
    claims::is_unused(claim) && !claim.fact.is_prefilled
}
