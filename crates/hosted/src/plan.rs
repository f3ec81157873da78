//! What follows from the decided step: effects, status, events, and when to look again. The matches over all steps stay
//! in this file, so that a new step is added in one place.

use std::time::Duration;

use api::HostedCluster;
use api::hosted::HostedClusterStatus;
use api::reasons::cluster::events as event;
use cluster_api::ValidationError;
use jiff::Timestamp;
use k8s_openapi::api::core::v1::{ConfigMap, Secret, Service};
use reconcile::{Effect, Event, Guard, ObjectId, Plan, Requeue};
use serde_json::{Value, json};

use crate::action::Action;
use crate::decide::{self, Step};
use crate::deletion::plan::delete;
use crate::desired::validation;
use crate::endpoint::plan::former_routes;
use crate::etcd::plan::{change_members, defragment};
use crate::nodes::dead;
use crate::observed::{FollowedSpec, Observed};
use crate::preflight::disrupt;
use crate::resources::plan::{declare, open, prune};
use crate::resources::{customise, service};
use crate::rollout::restart::Rollout;
use crate::rollout::upgrade::needs_kubelets;
use crate::rollout::{self, rollback};
use crate::situation::Situation;
use crate::status::{self, events, grace_period};
use crate::storage::plan::replace;
use crate::storage::{self, replacement};
use crate::{
    certificates, data_loss, deletion, encryption, endpoint, hosting_cluster, ownership, quorum_recovery,
    restore, snapshot_gate, takeover,
};

/// A plan of this controller.
pub type ClusterPlan = Plan<HostedClusterStatus, Action>;

/// What happens in etcd cannot be watched, so it is looked at again after about the time that it takes.
pub(crate) const SOON: Requeue = Requeue::In(Duration::from_secs(1));

/// The plan for an observation.
pub fn plan(observed: &Observed) -> ClusterPlan {
    if let Some(plan) = takeover::plan::plan(observed).or_else(|| hosting_cluster::plan::plan(observed)) {
        return plan;
    }
    if observed.deleting {
        return crate::deletion::plan::hosting::leave_or_wait(observed)
            .or_else(|| snapshot_gate::plan::deletion(observed))
            .unwrap_or_else(|| delete(observed, &deletion::deletion(observed)));
    }
    // The last valid spec is followed although this release may find an error in it.
    let errors = if observed.followed.is_current() { validation::errors(observed) } else { Vec::new() };
    match Situation::of(observed) {
        Ok(situation) if errors.is_empty() => maintain(&situation),
        Err(errors_of_situation) if errors.is_empty() => reject(observed, &errors_of_situation),
        _ => reject(observed, &errors),
    }
}

fn maintain(situation: &Situation<'_>) -> ClusterPlan {
    let observed = situation.observed;
    let step = decide::decide(situation);
    let mut plan = Plan::nothing(name(&step), message(&step));
    (plan.status, plan.conditions) = status::of(situation, &step);
    plan.events = events::of_conditions(&plan.conditions);
    plan.events.extend(events::of_changes(situation, &plan.conditions));
    plan.requeue = next_timer(situation);
    // Settings are taken back once the status records that, and a change of the status alone triggers no reconcile.
    let rolled_back = |status: &HostedClusterStatus| status.health.clone().and_then(|it| it.rolled_back);
    if plan.status.as_ref().and_then(rolled_back) != rolled_back(&observed.status) {
        plan.requeue = plan.requeue.or_sooner(SOON);
    }
    if let Some(end) = grace_period::timer(observed, &plan.conditions) {
        plan.requeue = plan.requeue.or_sooner(until(observed, end));
    }
    let permit = step.disruption(situation).and_then(|it| situation.permit(it).ok());
    match &step {
        // An object of somebody else may have none of the labels by which objects are watched.
        Step::Refuse(..) => {
            plan.requeue = plan.requeue.or_sooner(Requeue::In(std::time::Duration::from_mins(1)));
        }
        Step::Recover(step) => restore::plan::step(&mut plan, situation, step, permit),
        Step::StayDown if let Some(permit) = permit => {
            data_loss::plan::stay_down(&mut plan, situation, permit);
        }
        Step::StartEmpty if let Some(permit) = permit => {
            data_loss::plan::start_empty(&mut plan, situation, permit);
        }
        Step::CorrectVolumes if let Some(permit) = permit => {
            storage::plan::correct_volumes(&mut plan, situation, permit);
        }
        Step::StayDown | Step::StartEmpty | Step::CorrectVolumes => {}
        Step::TakeBack => ownership::plan::take_back(&mut plan, situation),
        Step::Open => plan.effects = open(situation),
        Step::RestartControlPlane(pod) | Step::RestartEtcd(pod) => {
            plan.effects.extend(permit.map(|permit| disrupt::restart(permit, observed, pod)));
            plan.events.push(Event::normal(event::RESTARTING_POD, message(&step)));
        }
        Step::ForcePod(pod) => {
            plan.effects.extend(permit.map(|permit| disrupt::force(permit, pod)));
            plan.disruptive = true;
            plan.events.push(Event::warning(event::POD_MOVED, message(&step)));
        }
        Step::Membership(step) => change_members(&mut plan, situation, step, permit),
        Step::MoveLeader(pod) => {
            plan.effects = vec![Effect::Act(Action::MoveLeader(pod.clone()))];
            plan.requeue = plan.requeue.or_sooner(SOON);
        }
        Step::PushConfig(config) => {
            declare(&mut plan, situation, &step);
            plan.effects.push(Effect::Act(Action::PushConfig(config.clone())));
        }
        Step::Surge => {
            declare(&mut plan, situation, &step);
            plan.events.push(Event::normal(event::SURGING, message(&step)));
        }
        Step::Defragment(next) => defragment(&mut plan, situation, next),
        Step::Replace(set, step) => replace(&mut plan, situation, set, step),
        Step::Wait(_, _, at) => {
            declare(&mut plan, situation, &step);
            if let Some(at) = at {
                plan.requeue = plan.requeue.or_sooner(until(observed, *at));
            }
        }
        Step::Settled => declare(&mut plan, situation, &step),
    }
    let mut unfit = None;
    for effects in [&mut plan.effects, &mut plan.independent] {
        effects.retain_mut(|effect| {
            let Effect::Apply(object) = effect else { return true };
            let customised = customise::declared(&situation.desired, object);
            if let Some(live) = situation.service.filter(|_| situation.desired.node_ports_are_chosen()) {
                service::keep_node_ports(object, live);
            }
            if observed.lacks(object) {
                // Somebody else may have an object of this name that the caches lack (H-7).
                reconcile::if_absent(object);
            }
            // A StatefulSet has its final pod template already, and must still get its size.
            let is_set = object.types.as_ref().is_some_and(|types| types.kind == "StatefulSet");
            if is_set && customised.is_err() {
                reconcile::stored_differently(object);
            }
            customised.map_err(|error| unfit = Some(error)).is_ok() || is_set
        });
    }
    // Any other object that a patch of the last valid spec no longer fits stays as it is, and the rest is maintained.
    if let Some(error) = unfit.filter(|_| observed.followed.is_current()) {
        return reject(observed, &[error]);
    }
    // A record is deleted only if live reads confirm that its StatefulSet exists.
    plan.disruptive |= replacement::records(observed)
        .any(|record| plan.effects.contains(&remove::<Secret>(observed, &record.name, &record.uid)));
    let ends_pods = plan.all_effects().any(|effect| disrupt::ends_pods(observed, effect));
    plan.disruptive |= ends_pods;
    encryption::plan::accompany(&mut plan, situation, &step);
    quorum_recovery::plan::accompany(&mut plan, situation);
    restore::plan::accompany(&mut plan, situation, &step);
    snapshot_gate::plan::accompany(&mut plan, situation, &step);
    rollout::plan::accompany(&mut plan, situation, &step);
    plan.effects.extend(certificates::plan::record_cas(situation));
    if !plan.disruptive && !observed.restore.is_paused {
        let removals = ownership::plan::removals(observed);
        plan.events.extend((!removals.is_empty()).then(|| ownership::plan::warning(observed)));
        plan.independent.extend(removals);
    }
    let pruned = events::of_pruned(plan.all_effects(), plan.disruptive);
    plan.events.extend(pruned);
    plan
}

/// When to look again although nothing that is watched has changed.
fn next_timer(situation: &Situation<'_>) -> Requeue {
    let observed = situation.observed;
    let (pods, etcd_pods): (Vec<_>, Vec<_>) =
        (observed.pods.iter().collect(), observed.etcd_pods.iter().collect());
    let rollouts = [situation.control_plane_rollout(&pods), situation.etcd_rollout(&etcd_pods)];
    let timers = rollouts
        .iter()
        .flatten()
        .filter_map(Rollout::timer)
        .chain(situation.timer)
        .chain(prune::former_service_timer(situation))
        .chain(former_routes::until(situation).filter(|until| *until > observed.now))
        .chain([dead::timer(observed), rollback::timer(observed), observed.space.again].into_iter().flatten())
        .chain(retry(observed))
        .chain(observed.routes.retry)
        .chain(observed.refused_successors.iter().map(|refused| refused.again))
        .chain(observed.missing_pods.as_ref().map(|missing| missing.again))
        .chain(
            observed.push_failed.as_ref().map(|failure| failure.again).filter(|again| *again > observed.now),
        );
    let mut next = timers.fold(Requeue::OnChange, |next, at| next.or_sooner(until(observed, at)));
    if situation.blocked.is_some() && needs_kubelets(observed, &situation.desired) {
        // Updates of the nodes of the workload cluster are not watched.
        next = next.or_sooner(Requeue::In(Duration::from_mins(1)));
    }
    if observed.databases.is_some() {
        // A defragmentation is due, and may wait for a member that does not answer.
        next = next.or_sooner(Requeue::In(Duration::from_secs(30)));
    }
    if !observed.refused_expansions.is_empty() {
        // Nor are storage classes and quotas.
        next = next.or_sooner(Requeue::In(Duration::from_mins(1)));
    }
    if observed.workload.as_ref().is_some_and(|workload| workload.yes().is_none()) {
        next = next.or_sooner(workload_retry(observed));
    }
    next
}

/// A workload cluster that did not answer is asked again after two seconds, because its Service may not know the pod
/// yet that has just become Ready. Then the delay doubles each time, since nothing depends on the answer.
fn workload_retry(observed: &Observed) -> Requeue {
    const MAX: u64 = 60;
    let seconds = 1_u64.checked_shl(observed.workload_tries).unwrap_or(MAX).clamp(2, MAX);
    Requeue::In(Duration::from_secs(seconds))
}

fn retry(observed: &Observed) -> Option<Timestamp> {
    if let FollowedSpec::LastValid { retry, .. } = observed.followed { retry } else { observed.retry }
}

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
        observed.routes.retry.or(retry(observed)).map_or(Requeue::OnChange, |at| until(observed, at));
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

/// The name of a step, for metrics.
pub(crate) fn name(step: &Step) -> &'static str {
    match step {
        Step::Refuse(reason, _) => reason.name,
        Step::Wait(name, ..) => name,
        Step::Open => "Open",
        Step::Recover(_) => "Recover",
        Step::TakeBack => "TakeBack",
        Step::CorrectVolumes => "CorrectVolumes",
        Step::StayDown => "DataMissing",
        Step::StartEmpty => "StartEmpty",
        Step::Membership(_) => "ChangeMembers",
        Step::MoveLeader(_) => "MoveLeader",
        Step::ForcePod(_) => "ForcePod",
        Step::RestartEtcd(_) => "RestartEtcd",
        Step::RestartControlPlane(_) => "RestartControlPlane",
        Step::PushConfig(_) => "PushConfig",
        Step::Surge => "Surge",
        Step::Defragment(_) => "Defragment",
        Step::Replace(..) => "ReplaceStatefulSet",
        Step::Settled => "Settled",
    }
}

/// A step in words, for the log.
pub(crate) fn message(step: &Step) -> String {
    match step {
        Step::Refuse(_, message) | Step::Wait(_, message, _) => message.clone(),
        Step::Recover(step) => format!("{step:?}"),
        Step::CorrectVolumes => "replacing PVCs that have no volume".to_owned(),
        Step::StayDown => "the data is missing".to_owned(),
        Step::StartEmpty => "starting without the lost data".to_owned(),
        Step::TakeBack => "taking back its objects".to_owned(),
        Step::Open => "creating the Service and the CAs".to_owned(),
        Step::Membership(step) => step.to_string(),
        Step::MoveLeader(pod) => format!("moving the leadership of etcd away from {pod}"),
        Step::RestartEtcd(pod) | Step::RestartControlPlane(pod) | Step::ForcePod(pod) => {
            format!("{} restarts: {}", pod.name, pod.why)
        }
        Step::PushConfig(_) => "applying the dynamic configuration in the workload cluster".to_owned(),
        Step::Replace(set, _) => format!("replacing StatefulSet {set}, whose pods stay"),
        Step::Surge => "a second pod starts, so that the first one can restart".to_owned(),
        Step::Defragment(_) => "defragmenting etcd".to_owned(),
        Step::Settled => "nothing to do".to_owned(),
    }
}
