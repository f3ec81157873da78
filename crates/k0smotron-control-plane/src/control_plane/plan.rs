//! What follows from the step: effects, status and events.

use std::time::Duration;

use api::hosted::{HostedCluster, K0smotronControlPlaneStatus};
use api::reasons::control_plane::{available, events, reconciled};
use cluster_api::{ApiEndpoint, contract};
use kube::api::DynamicObject;
use reconcile::{ConditionStatus, Effect, Event, Guard, ObjectId, Plan, Requeue};
use serde_json::json;

use super::decide::{Step, decide};
use super::observe::{ClusterFacts, Observed, auto_delete};
use super::{objects, ranges, snapshot_gate, status, take_over};

/// Reasons of `Reconciled` that a healthy cluster has for a while, when it is created or gets another host name.
const PASSING: [cluster_api::Reason; 4] = [
    api::reasons::cluster::reconciled::CLAIMING,
    api::reasons::cluster::reconciled::WAITING_FOR_ROUTE,
    api::reasons::cluster::reconciled::WAITING_FOR_FORMER_CLUSTER,
    reconciled::INFRASTRUCTURE_UNKNOWN,
];

pub(super) fn plan(observed: &Observed) -> Plan<K0smotronControlPlaneStatus> {
    let step = decide(observed);
    if step == Step::LeaveAlone && step.message(observed).is_empty() {
        // The conditions that Go has left hold for that moment.
        return Plan::nothing(
            step_name(&step, observed),
            "waiting for the take-over of its k0smotron.io Cluster",
        );
    }
    let conditions = status::conditions(observed, &step);
    let mut events: Vec<Event> = Vec::new();
    if let Some(available) = conditions.iter().find(|condition| condition.type_ == available::TYPE)
        && !take_over::is_first_look(observed)
    {
        events.push(Event::of(available, false));
    }
    let reconciled = conditions.iter().find(|condition| condition.type_ == reconciled::TYPE);
    // Nothing is written before a Cluster owns the object (K-8), so the condition would be new each time.
    let has_status = step != Step::WaitForCluster && step != Step::RemoveFinalizer;
    let failed = reconciled.filter(|condition| has_status && condition.status == ConditionStatus::False);
    events.extend(failed.map(|it| {
        if PASSING.iter().any(|reason| it.reason == *reason) {
            Event::if_lasting(it)
        } else {
            Event::of(it, true)
        }
    }));
    let mut independent = Vec::new();
    let effects = match &step {
        Step::RemoveFinalizer => vec![Effect::RemoveFinalizer],
        Step::DeleteHosted => {
            events.push(Event::normal(events::DELETING_HOSTED_CLUSTER, step.message(observed)));
            delete_hosted(observed)
        }
        Step::Declare => {
            independent = publish_endpoint(observed, &mut events);
            events.extend(ranges::warnings(observed));
            declare(observed, &mut events)
        }
        Step::WaitForHostedGone | Step::WaitForFormerHosted => {
            Vec::from_iter(snapshot_gate::pass_on(observed))
        }
        Step::WaitForWorkers { .. }
        | Step::WaitForCluster
        | Step::RejectForeign
        | Step::WaitForRestore
        | Step::LeaveAlone => Vec::new(),
    };
    // A deletion with `--cascade=orphan` removes owners too, and the cache may not show it yet.
    let takes_back = step == Step::Declare && observed.hosted.as_ref().is_some_and(|hosted| !hosted.ours);
    Plan {
        effects,
        independent,
        status: has_status.then(|| status::status(observed, &step)),
        conditions,
        requeue: awaits_api(observed).map_or(Requeue::OnChange, Requeue::In),
        step: step_name(&step, observed),
        message: step.message(observed),
        events,
        disruptive: step == Step::DeleteHosted || takes_back,
    }
}

/// The name for the metric, which tells control planes that are settled from those that still wait for replicas.
fn step_name(step: &Step, observed: &Observed) -> &'static str {
    let ready = observed.hosted.as_ref().is_some_and(|hosted| hosted.status.ready_replicas.unwrap_or(0) > 0);
    match step.reason() {
        Some(reason) => reason.name,
        None if ready => "Settled",
        None => "WaitingForReplicas",
    }
}

fn delete_hosted(observed: &Observed) -> Vec<Effect> {
    let Some((hosted, cluster)) = observed.hosted.as_ref().zip(observed.cluster.as_ref()) else {
        return Vec::new();
    };
    let (what, uid) = (ObjectId::of::<HostedCluster>(&observed.namespace, &cluster.name), hosted.uid.clone());
    // The user may have changed which volumes stay just before the deletion, or while it waited for workers. The rest
    // of the spec is not needed any more, and an error in it must not hold up the deletion.
    let (data, etcd) = auto_delete(&observed.spec);
    let mut patch = json!({});
    if data != hosted.auto_delete.0 {
        patch["spec"]["persistence"]["autoDeletePVCs"] = data.into();
    }
    if etcd != hosted.auto_delete.1 {
        patch["spec"]["storage"]["etcd"]["autoDeletePVCs"] = etcd.into();
    }
    let differs = patch != json!({});
    let patch = differs.then(|| Effect::Patch { what: what.clone(), guard: Guard::Uid(uid.clone()), patch });
    patch.into_iter().chain(snapshot_gate::pass_on(observed)).chain([Effect::Delete { what, uid }]).collect()
}

/// The finalizer first, then the `k0smotron.io` Cluster.
fn declare(observed: &Observed, events: &mut Vec<Event>) -> Vec<Effect> {
    let scaled = observed.hosted.as_ref().and_then(|hosted| hosted.other_replicas);
    if let Some(replicas) = scaled.filter(|_| observed.status.observed_generation == observed.generation) {
        let message = format!(
            "The k0smotron.io Cluster was scaled to {replicas} replicas, which is undone; scale this K0smotronControlPlane instead"
        );
        events.push(Event::warning(events::REPLICAS_RESTORED, message));
    }
    let cluster = observed.cluster.as_ref().filter(|_| !take_over::skips_apply(observed));
    let hosted = cluster.map(|cluster| apply(objects::hosted(observed, cluster), events));
    [Effect::AddFinalizer].into_iter().chain(take_over::effects(observed)).chain(hosted.flatten()).collect()
}

/// Writes the endpoint to the infrastructure object and to the Cluster (K-25).
fn publish_endpoint(observed: &Observed, events: &mut Vec<Event>) -> Vec<Effect> {
    let (Some(cluster), Some(endpoint)) = (&observed.cluster, observed.endpoint()) else { return Vec::new() };
    let mut effects = Vec::new();
    // A topology restores the port of its template, which providers fill with a default. Writing ours again would never
    // end, and only the Cluster's endpoint is used.
    let port_stays = cluster.in_topology && cluster.endpoint.as_ref() == Some(&endpoint);
    let differs = |it: &ApiEndpoint| it.host != endpoint.host || (it.port != endpoint.port && !port_stays);
    if let Some(infrastructure) = &cluster.infrastructure
        && infrastructure.facts.endpoint.as_ref().is_none_or(differs)
    {
        let part = objects::infrastructure_part(observed, infrastructure, contract::with_endpoint(&endpoint));
        effects.push(Effect::apply(part));
    }
    // After a restore, the Cluster is the only one to know it until the API answers.
    let uid = workload_cluster_uid(observed).or_else(|| cluster.id.as_ref()?.strip_prefix("kube-system:"));
    let is_published = cluster.endpoint.is_some()
        && uid == cluster.id.as_ref().and_then(|id| id.strip_prefix("kube-system:"));
    if !(take_over::is_kept(observed) && is_published) {
        effects.push(Effect::apply(objects::cluster_part(observed, cluster, &endpoint, uid)));
    }
    // Nothing answers before the restore of a new cluster, which may wait for a confirmation.
    let awaits_data = cluster.endpoint.is_none() && observed.spec.snapshot_to_restore().is_some();
    if cluster.endpoint.as_ref() != Some(&endpoint) && !awaits_data {
        let message = format!("The control plane answers at {endpoint}");
        events.push(Event::normal(events::ENDPOINT_CHANGED, message));
    }
    effects.extend(provisioned(observed, cluster));
    effects
}

fn apply(object: anyhow::Result<DynamicObject>, events: &mut Vec<Event>) -> Option<Effect> {
    object
        .map(Effect::apply)
        .map_err(|error| events.push(Event::warning(events::INTERNAL_ERROR, format!("{error:#}"))))
        .ok()
}

/// An infrastructure object that k0smotron manages is provisioned once the endpoint is known and the API answers (K-39).
fn provisioned(observed: &Observed, cluster: &ClusterFacts) -> Option<Effect> {
    let is_due = awaits_api(observed).is_none();
    let infrastructure = cluster.infrastructure.as_ref().filter(|it| is_due && it.waits_for_us())?;
    let part = objects::infrastructure_part(observed, infrastructure, infrastructure.contract.provisioned());
    Some(Effect::ApplyStatus(Box::new(part)))
}

/// How much longer the first answer of the API is awaited.
pub(super) fn awaits_api(observed: &Observed) -> Option<Duration> {
    observed.cluster.as_ref()?.awaits_api.filter(|_| workload_cluster_uid(observed).is_none())
}

fn workload_cluster_uid(observed: &Observed) -> Option<&str> {
    observed.hosted.as_ref()?.status.dynamic_config.as_ref()?.workload_uid.as_deref()
}
