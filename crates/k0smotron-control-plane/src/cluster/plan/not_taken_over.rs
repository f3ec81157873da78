//! Clusters whose pods another program has set up, such as the Go implementation.
//!
//! Its objects have the names of ours, but other content. With our configuration its pods would not find their data at
//! their next start, and our Services might not select them. So only the status of such a cluster is written.

use api::reasons::cluster::{available, reconciled};
use reconcile::{Condition, ConditionStatus, Event, Next, Plan};

use super::ClusterPlan;
use crate::cluster::model::facts::{Seen, SetFact};
use crate::cluster::model::labels::CLUSTER_UID;
use crate::cluster::model::observed::Observed;
use crate::cluster::objects::template::LAYOUT;
use crate::cluster::rules::adoption::root_owner::root_owner;
use crate::cluster::status;

/// A StatefulSet of this cluster that we have not written, unless the cluster is being deleted.
pub fn unknown_set(seen: &Observed) -> Option<&Seen<SetFact>> {
    let belongs = |set: &Seen<SetFact>| match &set.controller {
        Some(owner) => seen.origin.is(owner) || root_owner(seen).is_some_and(|root| root.uid == *owner),
        None => set.labels.get("cluster") == Some(&seen.origin.name),
    };
    // Either mark is enough, so that one of ours is still repaired after somebody has removed the other.
    let is_marked =
        |set: &Seen<SetFact>| set.annotation(LAYOUT).is_some() || set.labels.contains_key(CLUSTER_UID);
    seen.control_plane.iter().chain(&seen.etcd).find(|set| !seen.deleting && belongs(set) && !is_marked(set))
}

/// The plan for a cluster with such a StatefulSet.
pub fn plan(seen: &Observed) -> Option<ClusterPlan> {
    let message = format!(
        "StatefulSet {} was not created by this manager, which leaves the cluster alone; manage it with the \
         k0smotron release that created it",
        unknown_set(seen)?.name
    );
    let reason = reconciled::NOT_TAKEN_OVER;
    let refusal = Condition::new(reconciled::TYPE, false, reason, &message);
    let mut plan = Plan::nothing(reason.name, &message);
    plan.events.push(Event::of(&refusal, true));
    let available = Condition::new(available::TYPE, ConditionStatus::Unknown, reason, message);
    (plan.status, plan.conditions) = status::of_unobserved(seen, vec![available, refusal]);
    // The deletion of a StatefulSet without an owner triggers nothing.
    plan.next = Next::In(std::time::Duration::from_mins(1));
    Some(plan)
}
