//! The checks that come before all operations if the pods run in another cluster:
//!
//! 1. The manager is still connecting: write nothing, so that its restart does not show.
//! 2. The cluster is being deleted: see `deletion/plan/hosting.rs`.
//! 3. The hosting cluster cannot be used: report that.
//! 4. The root owner belongs to another Cluster or is lost, or a successor has another storage: write nothing (H-50).
//! 5. Create the root owner or take it over, and then record that in the Cluster.

use std::time::Duration;

use api::reasons::cluster::{available, reconciled};
use cluster_api::Reason;
use k8s_openapi::api::core::v1::{ConfigMap, Namespace};
use kube::api::{ApiResource, DynamicObject};
use reconcile::{Condition, ConditionStatus, Effect, Event, ObjectId, Plan, Requeue};
use serde_json::json;

use super::facts::Hosting;
use super::handover;
use super::root_owner::{HOSTED_AS, TAKE_OVER, root_owner};
use crate::action::Action;
use crate::desired::validation;
use crate::observed::labels::{CLUSTER_UID, Component};
use crate::observed::served::SERVED_AS;
use crate::observed::{Observed, go_template};
use crate::plan::{ClusterPlan, annotate, annotate_cluster, reject, remove};
use crate::status::{self, events};

/// The end of a problem triggers a reconcile. This one keeps its message current.
const AGAIN: Requeue = Requeue::In(Duration::from_mins(5));

/// The plan, if one of the checks in the module's list applies.
pub(crate) fn plan(observed: &Observed) -> Option<ClusterPlan> {
    match &observed.hosting {
        Hosting::Here => None,
        Hosting::Connecting => Some(Plan::nothing("Connecting", "connecting to the hosting cluster")),
        _ if observed.deleting => None,
        Hosting::Unusable(problem, message) => Some(report(observed, problem.reason(), message)),
        Hosting::Reached | Hosting::WithoutNamespace => refusal(observed).or_else(|| claim(observed)),
    }
}

/// Keeps current what a successor reads in the root owner.
pub(crate) fn record_handover(observed: &Observed) -> Option<Effect<Action>> {
    let (uid, text) = (observed.metadata.root_owner.clone()?, handover::text(observed)?);
    let what = ObjectId::of::<ConfigMap>(&observed.metadata.namespace, &name(observed));
    (root_owner(observed)?.annotation(handover::ANNOTATION) != Some(&text))
        .then(|| annotate(what, &uid, &json!({handover::ANNOTATION: text})))
}

/// The last step of a deletion there. Garbage collection deletes what the root owner owns.
pub(crate) fn remove_root_owner(observed: &Observed) -> Option<Effect<Action>> {
    Some(remove::<ConfigMap>(observed, &name(observed), observed.metadata.root_owner.as_ref()?))
}

fn name(observed: &Observed) -> String {
    observed.names().root_owner()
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
pub(crate) fn report(observed: &Observed, reason: Reason, message: &str) -> ClusterPlan {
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
