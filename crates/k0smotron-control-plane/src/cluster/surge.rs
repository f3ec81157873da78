//! A second pod while the only replica restarts (H-26).
//!
//! The StatefulSet gets two replicas, the first pod restarts by the usual rules, and then the second one goes. The step
//! follows from the pods, so a manager that has restarted goes on where it was.

use super::observe::{Observed, Source};
use super::rollout::RESTART_AT_LATEST;
use super::situation::Situation;

fn is_possible(situation: &Situation<'_>) -> bool {
    let seen = situation.seen;
    situation.wanted.spec.surges() && !matches!(seen.source, Source::InPod(_)) && !is_overdue(seen)
}

/// Whether the certificates of the first pod expire within days, and no second one serves. There may be no room for it.
fn is_overdue(seen: &Observed) -> bool {
    let pod = |ordinal| seen.pods.iter().find(|pod| pod.ordinal() == Some(ordinal)).map(|pod| &pod.fact);
    let since = pod(0).and_then(|first| first.running_since);
    since.is_some_and(|since| seen.now.duration_since(since) >= RESTART_AT_LATEST)
        && pod(1).is_none_or(|second| second.ready_since.is_none())
}

/// Whether a pod that is due for a restart must wait for a second one.
pub fn must_begin(situation: &Situation<'_>) -> bool {
    is_possible(situation) && situation.replicas == 1
}

/// Whether the second pod serves with the new revision. The first one then follows, even if the window has closed.
pub fn has_begun(situation: &Situation<'_>) -> bool {
    let seen = situation.seen;
    let set = seen.control_plane.as_ref().filter(|set| is_possible(situation) && set.fact.replicas == 2);
    let (Some(set), [first, second]) = (set, &seen.pods[..]) else { return false };
    [first, second].map(|pod| pod.fact.revision == set.fact.update_revision) == [false, true]
        && second.fact.ready_since.is_some()
}

/// Whether there is a second replica that is still needed, because the first one is about to restart or not back yet.
pub fn goes_on(situation: &Situation<'_>) -> bool {
    let seen = situation.seen;
    if !is_possible(situation) || seen.control_plane.as_ref().is_none_or(|set| set.fact.replicas != 2) {
        return false;
    }
    let first: Vec<_> = seen.pods.iter().filter(|pod| pod.ordinal() == Some(0)).collect();
    !situation.control_plane_applied()
        || situation.control_plane_rollout(&first).is_some_and(|rollout| !rollout.is_at_rest())
}
