//! Effects and requeue times that the plans of all operations use.

use std::time::Duration;

use api::HostedCluster;
use api::hosted::HostedClusterStatus;
use cluster_api::ValidationError;
use jiff::Timestamp;
use k8s_openapi::api::core::v1::{ConfigMap, Secret, Service};
use reconcile::{Effect, Guard, ObjectId, Plan, Requeue};
use serde_json::{Value, json};

use crate::action::Action;
use crate::endpoint;
use crate::observed::Observed;
use crate::status::{self, events};

/// A plan of this controller.
pub type ClusterPlan = Plan<HostedClusterStatus, Action>;

/// What happens in etcd cannot be watched, so it is looked at again after about the time that it takes.
pub(crate) const SOON: Requeue = Requeue::In(Duration::from_secs(1));

/// For what is not watched, such as quotas, policies and objects without our labels.
pub(crate) const IN_A_MINUTE: Requeue = Requeue::In(Duration::from_mins(1));

pub(crate) fn until(observed: &Observed, at: Timestamp) -> Requeue {
    let left = Duration::try_from(at.duration_since(observed.now)).unwrap_or_default();
    Requeue::In(left.max(Duration::from_millis(100)))
}

pub(crate) fn reject(observed: &Observed, errors: &[ValidationError]) -> ClusterPlan {
    let mut plan = Plan::nothing("Reject", ValidationError::join(errors));
    (plan.status, plan.conditions) = status::of_rejected(observed, errors);
    plan.events = events::of_conditions(&plan.conditions);
    plan.effects = endpoint::plan::give_way(observed);
    plan.requeue =
        observed.routes.retry.or(observed.spec_retry()).map_or(Requeue::OnChange, |at| until(observed, at));
    plan
}

/// The kinds that can be deleted without a permit.
pub(crate) trait Harmless: kube::Resource<DynamicType = ()> {}
impl Harmless for ConfigMap {}
impl Harmless for Secret {}
impl Harmless for Service {}

pub(crate) fn remove<K: Harmless>(observed: &Observed, name: &str, uid: &str) -> Effect<Action> {
    Effect::Delete { what: ObjectId::of::<K>(&observed.metadata.namespace, name), uid: uid.to_owned() }
}

pub(crate) fn annotate(what: ObjectId, uid: &str, annotations: &Value) -> Effect<Action> {
    let patch = json!({"metadata": {"annotations": annotations}});
    Effect::Patch { what, guard: Guard::Uid(uid.to_owned()), patch }
}

pub(crate) fn annotate_cluster(Observed { metadata, .. }: &Observed, annotations: &Value) -> Effect<Action> {
    annotate(ObjectId::of::<HostedCluster>(&metadata.namespace, &metadata.name), &metadata.uid, annotations)
}
