//! Control plane pods beyond the size of their StatefulSet. It removes them only while the pods before them are Ready, and
//! not while two of them are not.

use super::failure::NO_ROOM;
use super::surge;
use crate::observed::Observed;
use crate::observed::facts::{Object, PodFact};
use crate::observed::quota::Shortage;

/// The ones to delete: those that do not work, and the last if a pod before it needs its room.
pub fn stuck(observed: &Observed) -> Vec<&Object<PodFact>> {
    let Some(set) = &observed.control_plane else { return Vec::new() };
    let (needed, mut surplus): (Vec<_>, Vec<_>) =
        observed.pods.iter().partition(|pod| pod.ordinal() < Some(set.fact.replicas));
    let lacks_room = observed
        .refusal_in(set)
        .and_then(Shortage::parse)
        .is_some_and(Shortage::admits_present_pods)
        || needed.iter().any(|pod| surge::lacks_node(observed, pod) && fits_any_node_with_room(&pod.fact));
    let last = surplus.iter().max_by_key(|pod| pod.ordinal()).filter(|_| lacks_room).map(|pod| &pod.uid);
    let is_needed = |pod: &Object<PodFact>| pod.fact.ready_since.is_some() && Some(&pod.uid) != last;
    surplus.retain(|pod| !pod.deleting && !is_needed(pod));
    surplus
}

/// Room does not help on a cordoned node, or where the pod's volume cannot follow.
fn fits_any_node_with_room(pod: &PodFact) -> bool {
    !pod.has_claim && pod.is_unschedulable_for(NO_ROOM) && !pod.is_unschedulable_for("unschedulable")
}
