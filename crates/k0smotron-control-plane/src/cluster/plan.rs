//! What follows from the decided step: effects, status, events, and when to look again. The matches over all steps stay
//! in this file, so that a new step is added in one place.

pub(super) mod action;
mod before;
mod data;
mod disrupt;
mod from_go;
mod hosting;
mod image_check;
mod keyring;
mod objects;
mod prune;
mod prune_routes;
mod quorum;
mod recovery;
mod tracking;

use std::time::Duration;

use api::hosted::HostedClusterStatus;
use api::reasons::cluster::events as event;
use api::{HostedCluster, JoinTokenRequest};
use cluster_api::ValidationError;
use jiff::Timestamp;
use k8s_openapi::api::core::v1::{ConfigMap, Secret, Service};
use reconcile::{Effect, Event, Guard, ObjectId, Plan, PublishWhen, Requeue};
use serde_json::{Value, json};

use super::decide::{self, Deletion, Step};
use super::model::facts::{Object, StatefulSetFact};
use super::model::hosting::Hosting;
use super::model::members::Database;
use super::model::observed::{FollowedSpec, Observed, Request};
use super::objects::{customise, service};
use super::rules::etcd::defragment::Defragment;
use super::rules::etcd::membership::{DATA_LOST, MemberStep};
use super::rules::nodes::dead;
use super::rules::permits::{self, Disruption, Permit};
use super::rules::pods::rollback;
use super::rules::pods::rollout::Rollout;
use super::rules::pods::upgrade::needs_kubelets;
use super::rules::spec::validation;
use super::rules::storage::replacement::{self, Replace};
use super::rules::storage::retention::{self, Keep};
use super::situation::{Situation, former_routes};
use super::status::{self, events};
use action::Action;
use objects::{declare, open};

/// A plan of this controller.
pub type ClusterPlan = Plan<HostedClusterStatus, Action>;

/// What happens in etcd cannot be watched, so it is looked at again after about the time that it takes.
const SOON: Requeue = Requeue::In(Duration::from_secs(1));

/// The plan for an observation.
pub fn plan(observed: &Observed) -> ClusterPlan {
    if let Some(plan) = from_go::plan(observed).or_else(|| hosting::plan(observed)) {
        return plan;
    }
    if observed.deleting {
        return before::deletion(observed).unwrap_or_else(|| delete(observed, &decide::deletion(observed)));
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
    if let Some(end) = status::grace_period::timer(observed, &plan.conditions) {
        plan.requeue = plan.requeue.or_sooner(until(observed, end));
    }
    let permit = step.disruption(situation).and_then(|it| situation.permit(it).ok());
    match &step {
        // An object of somebody else may have none of the labels by which objects are watched.
        Step::Refuse(..) => {
            plan.requeue = plan.requeue.or_sooner(Requeue::In(std::time::Duration::from_mins(1)));
        }
        Step::Recover(step) => recovery::step(&mut plan, situation, step, permit),
        Step::StayDown if let Some(permit) = permit => data::stay_down(&mut plan, situation, permit),
        Step::StartEmpty if let Some(permit) = permit => data::start_empty(&mut plan, situation, permit),
        Step::CorrectVolumes if let Some(permit) = permit => {
            data::correct_volumes(&mut plan, situation, permit);
        }
        Step::StayDown | Step::StartEmpty | Step::CorrectVolumes => {}
        Step::TakeBack => data::take_back(&mut plan, situation),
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
    keyring::accompany(&mut plan, situation, &step);
    quorum::accompany(&mut plan, situation);
    recovery::accompany(&mut plan, situation, &step);
    before::accompany(&mut plan, situation, &step);
    image_check::accompany(&mut plan, situation, &step);
    plan.effects.extend(recovery::record_cas(situation));
    if !plan.disruptive && !observed.recovery.is_paused {
        let removals = tracking::removals(observed);
        plan.events.extend((!removals.is_empty()).then(|| tracking::warning(observed)));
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

fn until(observed: &Observed, at: Timestamp) -> Requeue {
    let left = Duration::try_from(at.duration_since(observed.now)).unwrap_or_default();
    Requeue::In(left.max(Duration::from_millis(100)))
}

/// Everything else is still declared, because a policy may refuse these steps for a long time.
fn replace(plan: &mut ClusterPlan, situation: &Situation<'_>, name: &str, step: &Replace) {
    let observed = situation.observed;
    let Some(set) = observed.sets().find(|set| set.name == name) else { return };
    declare(plan, situation, &Step::Replace(name.to_owned(), step.clone()));
    objects::leave_out(plan, name);
    plan.effects.extend(replacement::effects(observed, &situation.desired, set, step));
    plan.disruptive = *step == Replace::Delete;
    match step {
        Replace::Keep(Keep::Wait(at)) => plan.requeue = plan.requeue.or_sooner(until(observed, *at)),
        // A change of the status alone triggers no reconcile.
        Replace::Confirm => plan.requeue = plan.requeue.or_sooner(SOON),
        _ => {}
    }
}

/// The objects are declared first, because a defragmentation may take minutes.
fn defragment(plan: &mut ClusterPlan, situation: &Situation<'_>, step: &Defragment) {
    declare(plan, situation, &Step::Settled);
    match step {
        Defragment::Member(Database { pod, size, .. }) => {
            plan.effects.push(Effect::Act(Action::Defragment(pod.clone())));
            plan.disruptive = true;
            let message = format!(
                "{pod} had a database of {} MiB, of which {} MiB were in use",
                size.total >> 20,
                size.in_use >> 20
            );
            plan.events.push(Event::normal(event::DEFRAGMENTED, message));
        }
        Defragment::Compact(pod) => {
            plan.effects.push(Effect::Act(Action::Compact(pod.clone())));
            plan.requeue = plan.requeue.or_sooner(SOON);
        }
        Defragment::Disarm(pod) => {
            plan.effects.push(Effect::Act(Action::Disarm(pod.clone())));
            plan.events.push(Event::normal(
                event::ALARM_DISARMED,
                "etcd is below its quota, and accepts writes again",
            ));
            plan.requeue = plan.requeue.or_sooner(SOON);
        }
        Defragment::Done(skipped) => {
            // The next time follows from the status.
            plan.requeue = plan.requeue.or_sooner(SOON);
            if !skipped.is_empty() {
                let message = format!(
                    "the volumes of {} have no room for a copy of the database; increase spec.storage.etcd.persistence.size",
                    skipped.join(", ")
                );
                plan.events.push(Event {
                    publish: PublishWhen::New,
                    ..Event::warning(event::DEFRAGMENTATION_SKIPPED, message)
                });
            }
        }
    }
}

fn change_members(
    plan: &mut ClusterPlan,
    situation: &Situation<'_>,
    step: &MemberStep,
    permit: Option<Permit>,
) {
    let observed = situation.observed;
    plan.requeue = plan.requeue.or_sooner(SOON);
    match step {
        MemberStep::Record(_) | MemberStep::Resize(_) => {
            declare(plan, situation, &Step::Membership(step.clone()));
        }
        MemberStep::AddLearner(pod) => {
            plan.effects = vec![Effect::Act(Action::AddLearner(pod.clone()))];
            plan.events.push(Event::normal(event::MEMBER_ADDED, format!("{pod} joins etcd as a learner")));
        }
        MemberStep::Promote(member) => {
            plan.effects = vec![Effect::Act(Action::Promote(member.id.clone()))];
            let message = format!("{} has caught up and is now a voting member of etcd", member.name);
            plan.events.push(Event::normal(event::MEMBER_PROMOTED, message));
        }
        MemberStep::MoveLeader(member) => {
            plan.effects = vec![Effect::Act(Action::MoveLeader(member.name.clone()))];
        }
        MemberStep::Remove(member, why) => {
            plan.effects.extend(permit.map(|permit| disrupt::remove_member(permit, &member.id)));
            plan.disruptive = true;
            if *why == DATA_LOST {
                let message = format!(
                    "{} lost its data; it is removed from etcd and joins again with an empty volume",
                    member.name
                );
                plan.events.push(Event::warning(event::MEMBER_LOST, message));
            }
            let message = format!("{} leaves etcd: {why}", member.name);
            plan.events.push(Event::normal(event::MEMBER_REMOVED, message));
        }
        MemberStep::DeleteClaim(pod) => {
            let claim = observed.etcd_claim(pod);
            plan.effects.extend(
                permit.zip(claim).map(|(permit, claim)| disrupt::delete_claim(permit, observed, claim)),
            );
            plan.disruptive = true;
        }
        MemberStep::DeletePod(name) => {
            let pod = observed.etcd_pods.iter().find(|pod| pod.name == *name);
            plan.effects
                .extend(permit.zip(pod).map(|(permit, pod)| disrupt::delete_pod(permit, observed, pod)));
            plan.disruptive = true;
        }
        MemberStep::Nothing
        | MemberStep::Wait(_)
        | MemberStep::Ask(_)
        | MemberStep::QuorumLost(_)
        | MemberStep::Unknown(_) => {}
    }
}

fn reject(observed: &Observed, errors: &[ValidationError]) -> ClusterPlan {
    let mut plan = Plan::nothing("Reject", ValidationError::join(errors));
    (plan.status, plan.conditions) = status::of_rejected(observed, errors);
    plan.events = events::of_conditions(&plan.conditions);
    plan.effects = prune_routes::give_way(observed);
    plan.requeue =
        observed.routes.retry.or(retry(observed)).map_or(Requeue::OnChange, |at| until(observed, at));
    plan
}

fn delete(observed: &Observed, deletion: &Deletion) -> ClusterPlan {
    // A deletion needs no valid spec, so it has no situation, and is permitted whatever blockers may apply.
    let Ok(permit) = permits::request(Disruption::DiscardData, |_| true) else {
        return reject(observed, &[]);
    };
    let set = |set: &Option<Object<StatefulSetFact>>| -> Vec<Effect<Action>> {
        let Some(set) = set else { return Vec::new() };
        let labels = retention::unlabelled(observed, set).into_iter().map(|it| objects::label(observed, it));
        labels.chain((!set.deleting).then(|| disrupt::delete_set(permit, observed, set))).collect()
    };
    let (mut message, last) = match deletion {
        Deletion::Keep(keep) => {
            ("marking the PVCs to be retained".to_owned(), retention::effects(observed, keep))
        }
        Deletion::ControlPlane | Deletion::AwaitPods(_) => {
            ("deleting the control plane".to_owned(), set(&observed.control_plane))
        }
        Deletion::Etcd => ("deleting etcd".to_owned(), set(&observed.etcd)),
        Deletion::RemoveFinalizer => {
            let claims = retention::without_owner(observed)
                .map(|claim| disrupt::delete_claim(permit, observed, claim));
            let pods =
                replacement::pods_without_set(observed).map(|pod| disrupt::delete_pod(permit, observed, pod));
            let effects = pods
                .chain(claims)
                .chain(keyring::removal(observed))
                .chain(hosting::remove_root_owner(observed))
                .chain([Effect::RemoveFinalizer])
                .collect();
            ("removing the finalizer; garbage collection deletes the rest".to_owned(), effects)
        }
        Deletion::Orphan => (
            "removing the finalizer; all generated objects are retained".to_owned(),
            vec![Effect::RemoveFinalizer],
        ),
        Deletion::Done => (
            format!(
                "waiting for other controllers to remove their finalizers: {}",
                observed.other_finalizers.join(", ")
            ),
            Vec::new(),
        ),
    };
    if observed.hosting != Hosting::Here && observed.has_finalizer && *deletion != Deletion::Orphan {
        let remedy = format!(
            "; if the hosting cluster refuses the deletion, leave the objects there by setting the \
             annotation {}: \"true\"",
            hosting::ABANDON
        );
        message.push_str(&remedy);
    }
    let mut plan = Plan::nothing("Delete", message.clone());
    // PVCs are deleted too, now or by garbage collection, so which of them stay is decided again on live reads.
    plan.disruptive = last.iter().any(|effect| matches!(effect, Effect::Delete { .. }))
        // The cache may not know yet that pods have lost their StatefulSet.
        || (*deletion == Deletion::RemoveFinalizer && replacement::records(observed).next().is_some());
    // Join token requests go first, but are not waited for, because their tokens end with the workload cluster.
    let requests = if observed.orphans() { &[][..] } else { &observed.requests };
    let is_first_or_last = matches!(deletion, Deletion::ControlPlane | Deletion::RemoveFinalizer);
    let cas = keyring::keep_cas(observed).filter(|_| is_first_or_last);
    plan.effects = requests.iter().map(remove_request).chain(cas).chain(last).collect();
    (plan.status, plan.conditions) = status::of_deleted(observed, &message);
    if let Deletion::Keep(Keep::Wait(at)) | Deletion::AwaitPods(at) = deletion {
        plan.requeue = until(observed, *at);
    }
    if *deletion == Deletion::RemoveFinalizer {
        plan.events.extend(keyring::kept(observed).into_iter().chain(keyring::cas_kept(observed)));
        plan.events.extend(before::missed(observed));
        let kept: Vec<_> = retention::kept(observed).map(|claim| claim.name.as_str()).collect();
        if !kept.is_empty() {
            let message = format!("these PVCs stay: {}", kept.join(", "));
            plan.events.push(Event::normal(event::VOLUMES_KEPT, message));
        }
        if let Some(external) = observed.storage().external_etcd() {
            let prefix = external.prefix_of(&observed.metadata.namespace, &observed.metadata.name);
            let message = format!("the keys below /{}/ stay in the external etcd", prefix.trim_matches('/'));
            plan.events.push(Event::normal(event::DATA_KEPT, message));
        }
    }
    plan
}

/// The kinds that can be deleted without a permit.
trait Harmless: kube::Resource<DynamicType = ()> {}
impl Harmless for ConfigMap {}
impl Harmless for Secret {}
impl Harmless for Service {}

fn remove<K: Harmless>(observed: &Observed, name: &str, uid: &str) -> Effect<Action> {
    Effect::Delete { what: ObjectId::of::<K>(&observed.metadata.namespace, name), uid: uid.to_owned() }
}

fn annotate(what: ObjectId, uid: &str, annotations: &Value) -> Effect<Action> {
    let patch = json!({"metadata": {"annotations": annotations}});
    Effect::Patch { what, guard: Guard::Uid(uid.to_owned()), patch }
}

fn annotate_cluster(Observed { metadata, .. }: &Observed, annotations: &Value) -> Effect<Action> {
    annotate(ObjectId::of::<HostedCluster>(&metadata.namespace, &metadata.name), &metadata.uid, annotations)
}

fn remove_request(request: &Request) -> Effect<Action> {
    let what = ObjectId::of::<JoinTokenRequest>(&request.namespace, &request.name);
    Effect::Delete { what, uid: request.uid.clone() }
}

/// The name of a step, for metrics.
fn name(step: &Step) -> &'static str {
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
fn message(step: &Step) -> String {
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
