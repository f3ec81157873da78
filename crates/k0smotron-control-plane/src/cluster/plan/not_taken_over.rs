//! Clusters whose pods another program has set up, such as the Go implementation.
//!
//! Its objects have the names of ours, but other content. With our configuration its pods would not find their data at
//! their next start, and our Services might not select them. So only the status of such a cluster is written.

use api::reasons::cluster::{available, reconciled};
use reconcile::{Condition, ConditionStatus, Event, Next, Plan};

use super::ClusterPlan;
use crate::cluster::model::observed::Observed;
use crate::cluster::rules::adoption::traces;
use crate::cluster::status;

/// The plan for a cluster with such a StatefulSet.
pub fn plan(seen: &Observed) -> Option<ClusterPlan> {
    let message = format!(
        "StatefulSet {} was not created by this manager, which leaves the cluster alone; manage it with the \
         k0smotron release that created it",
        traces::made_by_go(seen)?.name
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
