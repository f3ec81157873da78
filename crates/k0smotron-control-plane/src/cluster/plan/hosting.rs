//! The rules that come before all others if the pods run in another cluster:
//!
//! 1. The manager is still connecting: write nothing, so that its restart does not show.
//! 2. The cluster is being deleted. If it was moved, or its name there belongs to another Cluster, only remove the
//!    finalizer. If the hosting cluster cannot be used, wait for it, but not for ever (H-57).
//! 3. The hosting cluster cannot be used: report that.
//! 4. The root owner belongs to another Cluster or is lost, or a successor has another storage: write nothing (H-50).
//! 5. Create the root owner or take it over, and then record that in the Cluster.

use std::time::Duration;

use api::reasons::cluster::{
    available, deleting, events as event, hosting_cluster_reachable as reachable, reconciled,
};
use cluster_api::Reason;
use cluster_api::names::ANNOTATION_DELETE_FOR_MOVE;
use jiff::SignedDuration;
use k8s_openapi::api::core::v1::{ConfigMap, Namespace};
use kube::api::{ApiResource, DynamicObject};
use reconcile::{Condition, ConditionStatus, Effect, Event, ObjectId, Plan, Requeue};
use serde_json::json;

use super::action::Action;
use super::{ClusterPlan, annotate, annotate_cluster, delete, reject, remove, remove_request, until};
use crate::cluster::decide::Deletion;
use crate::cluster::model::hosting::{Hosting, Problem};
use crate::cluster::model::labels::{CLUSTER_UID, Component};
use crate::cluster::model::observed::Observed;
use crate::cluster::model::served::SERVED_AS;
use crate::cluster::rules::adoption::handover;
use crate::cluster::rules::adoption::root_owner::{HOSTED_AS, TAKE_OVER, root_owner};
use crate::cluster::rules::from_go::go_template;
use crate::cluster::rules::spec::validation;
use crate::cluster::status::{self, events};

/// Annotation: a deletion does not wait for the hosting cluster.
pub(super) const ABANDON: &str = "k0smotron.io/abandon-hosting-cluster";
/// How long it waits otherwise.
const LONGEST_WAIT: SignedDuration = SignedDuration::from_mins(15);
/// The end of a problem triggers a reconcile. This one keeps its message current.
const AGAIN: Requeue = Requeue::In(Duration::from_mins(5));

/// The plan, if one of these rules applies.
pub(super) fn plan(observed: &Observed) -> Option<ClusterPlan> {
    match &observed.hosting {
        Hosting::Here => None,
        Hosting::Connecting => Some(Plan::nothing("Connecting", "connecting to the hosting cluster")),
        _ if observed.deleting => deletion(observed),
        Hosting::Unusable(problem, message) => Some(report(observed, problem.reason(), message)),
        Hosting::Reached | Hosting::WithoutNamespace => refusal(observed).or_else(|| claim(observed)),
    }
}

/// Keeps current what a successor reads in the root owner.
pub(super) fn record_handover(observed: &Observed) -> Option<Effect<Action>> {
    let (uid, text) = (observed.metadata.root_owner.clone()?, handover::text(observed)?);
    let what = ObjectId::of::<ConfigMap>(&observed.metadata.namespace, &name(observed));
    (root_owner(observed)?.annotation(handover::ANNOTATION) != Some(&text))
        .then(|| annotate(what, &uid, &json!({handover::ANNOTATION: text})))
}

/// The last step of a deletion there. Garbage collection deletes what the root owner owns.
pub(super) fn remove_root_owner(observed: &Observed) -> Option<Effect<Action>> {
    Some(remove::<ConfigMap>(observed, &name(observed), observed.metadata.root_owner.as_ref()?))
}

fn name(observed: &Observed) -> String {
    observed.names().root_owner()
}

fn deletion(observed: &Observed) -> Option<ClusterPlan> {
    if !observed.has_finalizer || observed.orphans() {
        return None;
    }
    let annotations = &observed.metadata.annotations;
    let is_of_another = root_owner(observed).is_some() && observed.metadata.root_owner.is_none();
    if is_of_another || annotations.contains_key(ANNOTATION_DELETE_FOR_MOVE) {
        return Some(delete(observed, &Deletion::Orphan));
    }
    let is_abandoned = annotations.get(ABANDON).is_some_and(|value| value == "true");
    let Hosting::Unusable(problem, why) = &observed.hosting else {
        let was_lost = observed.status.conditions.iter().any(|it| it.reason == reconciled::ROOT_OWNER_LOST);
        if was_lost && root_owner(observed).is_none() {
            return Some(abandon(observed, "the kubeconfig may be that of another cluster"));
        }
        // It may answer, and yet refuse the deletions.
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
        name(observed)
    );
    let mut plan = Plan::nothing("Delete", &message);
    plan.effects = observed.requests.iter().map(remove_request).chain([Effect::RemoveFinalizer]).collect();
    plan.events.push(Event::warning(event::HOSTING_CLUSTER_ABANDONED, message));
    plan
}

fn refusal(observed: &Observed) -> Option<ClusterPlan> {
    let name = name(observed);
    let Some(root) = root_owner(observed).filter(|root| !root.deleting) else {
        let message = format!(
            "the hosting cluster no longer has ConfigMap {name}, which owns the control plane's objects; \
             restore the ConfigMap, or the previous kubeconfig if that has changed. For a new, empty \
             control plane, delete this Cluster and create it without the annotations {HOSTED_AS} and \
             {SERVED_AS}"
        );
        let had_one =
            observed.metadata.annotations.contains_key(HOSTED_AS) || observed.status.version.is_some();
        return had_one.then(|| report(observed, reconciled::ROOT_OWNER_LOST, &message));
    };
    // The Go implementation sets no label, and may use the same hosting cluster from another management cluster.
    let holder = root.labels.get(CLUSTER_UID).unwrap_or(&root.uid);
    if *holder == observed.metadata.uid {
        return None;
    }
    let message = if observed.metadata.root_owner.is_some()
        || observed.metadata.annotations.get(TAKE_OVER) == Some(holder)
    {
        let storage = handover::other_storage(observed)?;
        format!(
            "the control plane to take over stores its data in {storage}; create this Cluster again with \
             the same storage settings"
        )
    } else if *holder == root.uid {
        format!(
            "ConfigMap {name} in the hosting cluster lacks the label {CLUSTER_UID}, so another management \
             cluster may use it; check the hosting cluster's kubeconfig and this Cluster's name. If both \
             are right, take over the control plane with the annotation {TAKE_OVER}: {holder}"
        )
    } else {
        format!(
            "ConfigMap {name} in the hosting cluster is owned by another Cluster; give this Cluster another \
             name. If the other Cluster no longer exists, take over its control plane with the annotation \
             {TAKE_OVER}: {holder}"
        )
    };
    Some(report(observed, reconciled::APPLY_FAILED, &message))
}

fn claim(observed: &Observed) -> Option<ClusterPlan> {
    let (metadata, root) = (&observed.metadata, root_owner(observed));
    let is_claimed = root.is_some_and(|root| metadata.has_labelled(root));
    if is_claimed
        && (metadata.annotations.get(HOSTED_AS) == Some(&metadata.uid)
            || go_template::is_in_control_plane(observed))
        && !metadata.annotations.contains_key(TAKE_OVER)
    {
        return None;
    }
    if root.is_none()
        && let errors @ [_, ..] = &validation::errors(observed)[..]
    {
        return Some(reject(observed, errors));
    }
    let mut plan = report(
        observed,
        reconciled::CLAIMING,
        &format!("waiting for ConfigMap {} in the hosting cluster", name(observed)),
    );
    if root.is_some_and(|root| root.deleting) {
        return Some(plan);
    }
    plan.effects.push(Effect::AddFinalizer);
    if observed.hosting == Hosting::WithoutNamespace {
        plan.effects.push(Effect::create(namespace(observed)));
    }
    let mut object =
        metadata.object(("v1", "ConfigMap"), &name(observed), Component::ControlPlane, json!({}));
    object.metadata.owner_references = None;
    if let Some(root) = root {
        (object.metadata.uid, object.metadata.resource_version) =
            (Some(root.uid.clone()), Some(root.version.clone()));
    } else {
        reconcile::if_absent(&mut object);
        plan.events.push(events::created());
    }
    plan.effects.push(Effect::apply(object));
    let hosted_as = (!go_template::is_in_control_plane(observed)).then_some(&metadata.uid);
    // Two Clusters that name each other would take the control plane in turns.
    plan.effects.push(annotate_cluster(observed, &json!({HOSTED_AS: hosted_as, TAKE_OVER: null})));
    Some(plan)
}

/// Whoever only has a grant for the kubeconfig must not get privileged pods by it (H-60).
fn namespace(observed: &Observed) -> DynamicObject {
    let name = &observed.metadata.namespace;
    let mut namespace = DynamicObject::new(name, &ApiResource::erase::<Namespace>(&())).data(json!({}));
    if observed.spec.hosting_kubeconfig().is_some_and(|secret| secret.namespace != *name) {
        namespace.metadata.labels =
            Some([("pod-security.kubernetes.io/enforce".to_owned(), "baseline".to_owned())].into());
    }
    namespace
}

/// A plan that only says why nothing is known of the pods. They may well serve.
pub(super) fn report(observed: &Observed, reason: Reason, message: &str) -> ClusterPlan {
    let mut plan = Plan::nothing(reason.name, message);
    let may_serve = observed.status.version.is_some() || reason == reconciled::NOT_TAKEN_OVER;
    let is_available = if may_serve { ConditionStatus::Unknown } else { ConditionStatus::False };
    let conditions = vec![
        Condition::new(available::TYPE, is_available, reason, message),
        Condition::new(reconciled::TYPE, false, reason, message),
    ];
    if reason != reconciled::CLAIMING {
        plan.events.push(Event::of(&conditions[1], true));
    }
    (plan.status, plan.conditions) = status::of_unobserved(observed, conditions);
    plan.requeue = AGAIN;
    plan
}
