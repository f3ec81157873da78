//! The deletion of a cluster whose pods run in a hosting cluster. If it was moved, or its name there belongs to another
//! Cluster, only the finalizer is removed. If the hosting cluster cannot be used, the deletion waits, but not for ever (H-57).

use api::reasons::cluster::{deleting, events as event, hosting_cluster_reachable as reachable, reconciled};
use cluster_api::names::ANNOTATION_DELETE_FOR_MOVE;
use jiff::SignedDuration;
use reconcile::{Condition, Effect, Event, Plan};

use super::{delete, remove_request};
use crate::deletion::Deletion;
use crate::hosting_cluster::facts::{Hosting, Problem};
use crate::hosting_cluster::plan::report;
use crate::hosting_cluster::root_owner::root_owner;
use crate::observed::Observed;
use crate::plan::{ClusterPlan, until};

/// Annotation of a Cluster, by users: with `true`, a deletion does not wait for the hosting cluster.
pub(crate) const ABANDON: &str = "k0smotron.io/abandon-hosting-cluster";

/// How long a deletion waits for a hosting cluster that cannot be used.
const LONGEST_WAIT: SignedDuration = SignedDuration::from_mins(15);

/// The plan of a deletion that deletes nothing in the hosting cluster, or waits for it.
pub fn leave_or_wait(observed: &Observed) -> Option<ClusterPlan> {
    if observed.hosting == Hosting::Here || !observed.has_finalizer || observed.orphans() {
        return None;
    }
    let annotations = &observed.metadata.annotations;
    let is_of_another = root_owner(observed).is_some() && observed.metadata.root_owner.is_none();
    // The objects in the hosting cluster serve another Cluster, or the moved copy of this one. Deleting them would
    // destroy a control plane that is in use.
    if is_of_another || annotations.contains_key(ANNOTATION_DELETE_FOR_MOVE) {
        return Some(delete(observed, &Deletion::Orphan));
    }
    let is_abandoned = annotations.get(ABANDON).is_some_and(|value| value == "true");
    let Hosting::Unusable(problem, why) = &observed.hosting else {
        let was_lost = observed.status.conditions.iter().any(|it| it.reason == reconciled::ROOT_OWNER_LOST);
        if was_lost && root_owner(observed).is_none() {
            return Some(abandon(observed, "the kubeconfig may be that of another cluster"));
        }
        // The hosting cluster may answer, and yet refuse the deletions.
        return is_abandoned.then(|| abandon(observed, &format!("the annotation {ABANDON} is set")));
    };
    // The manager may have been away for most of the time since the deletion.
    let reported =
        observed.status.conditions.iter().find(|it| it.type_ == reachable::TYPE && it.status == "False");
    let since = reported
        .map_or(observed.now, |it| it.last_transition_time.0)
        .max(observed.deleted.unwrap_or(observed.now));
    let end = since.checked_add(LONGEST_WAIT).unwrap_or(since);
    if is_abandoned || *problem == Problem::Missing || end <= observed.now {
        return Some(abandon(observed, why));
    }
    let mut plan = report(observed, problem.reason(), why);
    let message = format!(
        "{why}; the deletion waits up to 15 minutes, and then leaves the cluster's objects in the hosting \
         cluster. To skip the wait, set the annotation {ABANDON}: \"true\""
    );
    plan.conditions.push(Condition::new(
        deleting::TYPE,
        true,
        deleting::WAITING_FOR_HOSTING_CLUSTER,
        message,
    ));
    plan.requeue = plan.requeue.or_sooner(until(observed, end));
    Some(plan)
}

fn abandon(observed: &Observed, why: &str) -> ClusterPlan {
    let message = format!(
        "pods, keys and PVCs may remain in the hosting cluster ({why}); delete ConfigMap {} there to remove \
         everything but the PVCs, which may hold the only copy of the data",
        observed.names().root_owner()
    );
    let mut plan = Plan::nothing("Delete", &message);
    plan.effects = observed.requests.iter().map(remove_request).chain([Effect::RemoveFinalizer]).collect();
    plan.events.push(Event::warning(event::HOSTING_CLUSTER_ABANDONED, message));
    plan
}
