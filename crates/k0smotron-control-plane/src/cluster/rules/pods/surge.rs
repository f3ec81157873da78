//! A second pod while the only replica restarts (H-26).
//!
//! The StatefulSet gets two replicas, the first pod restarts by the usual rules, and then the second one goes. The step
//! follows from the pods, so a manager that has restarted goes on where it was.

use super::rollout::RESTART_AT_LATEST;
use crate::cluster::model::facts::{Seen, SetFact};
use crate::cluster::model::observed::Observed;

/// Whether the only replica waits for a second pod before it restarts.
pub fn is_possible(seen: &Observed) -> bool {
    seen.spec.surges() && !seen.storage().is_in_pod() && !is_overdue(seen)
}

/// Whether the certificates of the first pod expire within days, and no second one serves. There may be no room for it.
fn is_overdue(seen: &Observed) -> bool {
    let pod = |ordinal| seen.pods.iter().find(|pod| pod.ordinal() == Some(ordinal)).map(|pod| &pod.fact);
    let since = pod(0).and_then(|first| first.running_since);
    since.is_some_and(|since| seen.now.duration_since(since) >= RESTART_AT_LATEST)
        && pod(1).is_none_or(|second| second.ready_since.is_none())
}

/// Whether the second pod serves with the new revision. The first one then follows, even if the window has closed.
pub fn has_begun(seen: &Observed) -> bool {
    let (Some(set), [first, second]) = (grown(seen), &seen.pods[..]) else { return false };
    [first, second].map(|pod| pod.fact.revision == set.fact.update_revision) == [false, true]
        && second.fact.ready_since.is_some()
}

/// The StatefulSet, while it has the second replica.
pub fn grown(seen: &Observed) -> Option<&Seen<SetFact>> {
    seen.control_plane.as_ref().filter(|set| is_possible(seen) && set.fact.replicas == 2)
}
