//! What to do next: the rules, in their order. They share one file, because that order is the decision.
//!
//! A hosted control plane is mostly a set of objects that each reconcile declares ([`super::plan`]). An apply that
//! would change nothing is not sent. What cannot be declared is decided here, one step at a time:
//!
//! 1. The cluster is being deleted: delete its join token requests and its StatefulSets, that of the control plane
//!    first. PVCs that stay are first made independent of the StatefulSets, and the others are deleted. Then remove the
//!    finalizer (H-56). PVCs that stay have a copy of the CAs by then (H-9). With `--cascade=orphan`, only remove the
//!    finalizer. etcd stays while the pods of the control plane stop, for a limited time (H-101).
//!    With `spec.backup.before`, all of that waits for a Snapshot: see `plan/before.rs` (H-122).
//! 2. The spec is invalid, or has a host name of another cluster: follow the last valid one (H-3). Without one, write
//!    nothing.
//! 3. Objects of a deleted cluster of this name still exist, or an object of somebody else has a name that is needed
//!    (H-7): write nothing. An object without our labels is found only when a new cluster tries to create it, so the
//!    objects before it may exist by then.
//! 4. A restore, a final Snapshot or new CAs need a write: see `rules/recovery`. While they wait, the cluster is
//!    kept down as in a hibernation. So it is for the recovery of a lost quorum, which comes first: see
//!    `rules/etcd/regain.rs` (H-124).
//!    The data is gone: stay down until it is back, or a user gives it up (H-73). A user may also give up a database
//!    on an emptyDir, for which a change waits (H-153).
//!    There are PVCs of a deleted cluster of this name: write nothing (H-36).
//!    So it is if they are reused, and their data needs other versions or another network (H-166).
//!    Objects come back from a backup: wait for the others, and then take them back (H-75).
//!    The cluster has never served, and PVCs without volumes differ from the spec: delete them and their StatefulSet (H-176).
//! 5. The Service has no address yet: write the finalizer, the Service and the CAs, because the rest needs the address.
//!    A StatefulSet is being deleted or replaced: declare all objects, because nobody would create a pod again.
//!    The cluster is hibernated, or waits for etcd to wake up: declare all objects, with no pods (H-69).
//! 6. A pod without data is on a node that is down: remove it without its kubelet (H-96).
//!    A pod does not work and runs an outdated revision: restart it at once, etcd first (H-24).
//! 7. The members of etcd must change: take the next step (H-31).
//! 8. Pods of etcd are due for a restart: restart one, the leader last (H-31).
//! 9. Pods of the control plane are due for a restart: restart one, if etcd is healthy (H-12, H-23). With
//!    surge, the only one gets a second one first (H-26).
//! 10. The dynamic configuration has changed, or a part of it is taken back: apply it in the workload cluster (H-16, H-106).
//! 11. The volumes of a StatefulSet have grown, and nothing else changes in it: replace it (H-35).
//! 12. The defragmentation of etcd is due or space is short, and no member is changing: take its next step (H-68).
//! 13. Something is not ready yet: wait for it.
//! 14. Otherwise there is nothing to do.
//!
//! Rules 6 to 12 only propose. The first proposal that the table in `rules/permits.rs` permits is taken. The steps for
//! encryption keys go along with rules 13 and 14 (H-102).
//!
//! [`deletion`] is rule 1, `rules/spec/validation.rs` finds what rule 2 speaks of, and [`decide`] has the others. If the
//! pods run in another cluster, the rules in `plan/hosting.rs` come first. Before all of them, `plan/from_go.rs` takes over a
//! cluster of the Go implementation.

use api::hosted::DynamicConfigStatus;
use api::reasons::cluster::{
    control_plane_functional, control_plane_up_to_date, etcd_healthy, kubeconfig_secret_available, reconciled,
};
use cluster_api::Reason;
use health::Halt;
use jiff::{SignedDuration, Timestamp};
use workload::keys::KubeconfigState;

use crate::data_loss::loss::Loss;
use crate::endpoint::exposure::{Exposure, chosen_agent_port};
use crate::endpoint::routing;
use crate::etcd::defragment::{self, Defragment};
use crate::etcd::membership::MemberStep;
use crate::health::dynamic_config;
use crate::hibernation;
use crate::nodes::dead;
use crate::observed::facts::{Object, PodFact, StatefulSetFact, pod_problem};
use crate::observed::{Observed, count, served};
use crate::ownership::owners;
use crate::preflight::mode;
use crate::preflight::permits::{Disruption, StatefulSetRole, Urgency};
use crate::resources::config::dynamic_part;
use crate::restore::phases::DataStep;
use crate::rollout::image_check::ImageCheck;
use crate::rollout::missing::Missing;
use crate::rollout::restart::Restart;
use crate::rollout::surge;
use crate::situation::Situation;
use crate::storage::claims::{former_claims, other_size_of_nats};
use crate::storage::growth::{Growth, Stage};
use crate::storage::replacement::{self, Replace};
use crate::storage::{data_volume, marks, unbound};

/// The next step for a cluster that is not being deleted and has a valid spec.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Step {
    /// Write nothing until the user has acted: reason and message of condition `Reconciled`.
    Refuse(Reason, String),
    /// Take this step of a restore, a final Snapshot or new CAs.
    Recover(DataStep),
    /// Take back objects that have lost their owner.
    TakeBack,
    /// Delete PVCs that have never had a volume, and their StatefulSet, so that the next ones follow the spec.
    CorrectVolumes,
    /// Stop the pods, because the volumes with the data are gone.
    StayDown,
    /// Give up the lost data, as a user has asked.
    StartEmpty,
    /// Write the finalizer, the Service and the CAs.
    Open,
    /// Change the members of etcd.
    Membership(MemberStep),
    /// Remove a pod from a node that is down.
    ForcePod(PodRestart),
    /// Restart a pod of etcd.
    RestartEtcd(PodRestart),
    /// Move the leadership of etcd away from this member, which restarts next.
    MoveLeader(String),
    /// Restart a pod of the control plane.
    RestartControlPlane(PodRestart),
    /// Add a second pod, so that the first one can restart.
    Surge,
    /// Take this step in the defragmentation of etcd.
    Defragment(Defragment),
    /// Apply the dynamic configuration with this digest in the workload cluster.
    PushConfig(DynamicConfigStatus),
    /// Take this step in the replacement of the StatefulSet of this name.
    Replace(String, Replace),
    /// Declare all objects and wait: a name for metrics, a message, and when to look again if time alone changes
    /// something.
    Wait(&'static str, String, Option<Timestamp>),
    /// Declare all objects. Nothing else is to do.
    Settled,
}

/// A pod that is deleted so that its StatefulSet creates it again.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PodRestart {
    /// Its name.
    pub name: String,
    /// Its uid.
    pub uid: String,
    /// Why it restarts.
    pub why: &'static str,
}

/// The next step: rules 3 to 14.
pub fn decide(situation: &Situation<'_>) -> Step {
    if let Some(step) = refuse_or_recover(situation) {
        return step;
    }
    if situation.rebound_record().is_some()
        || !owners::patches::<()>(situation.observed, &situation.desired).is_empty()
    {
        return Step::TakeBack;
    }
    if unbound::next(situation.observed, &situation.desired).is_some() {
        return Step::CorrectVolumes;
    }
    if situation.service.is_none() {
        return Step::Open;
    }
    let observed = situation.observed;
    if let Some(set) = replacement::in_progress(observed) {
        let message = format!("StatefulSet {} is created again as soon as it is gone", set.name);
        return Step::Wait("ReplacingStatefulSet", message, None);
    }
    if mode::is_down(observed) {
        let hibernated = || (control_plane_functional::HIBERNATED, "the cluster is hibernated".to_owned());
        let (reason, message) = situation.recovery.progress.clone().unwrap_or_else(hibernated);
        return Step::Wait(reason.name, message, None);
    }
    // Their new sizes and templates come before any step that would judge the pods.
    let etcd_is_stopped =
        situation.membership.as_ref().is_some_and(|etcd| etcd.replicas == Some(0) && !etcd.claims.is_empty());
    if etcd_is_stopped || (hibernation::is_stopped(observed) && situation.replicas > 0) {
        return Step::Wait("Waking", "the cluster wakes up".to_owned(), None);
    }
    let is_permitted = |step: &Step| step.disruption(situation).is_none_or(|it| situation.permit(it).is_ok());
    proposals(situation).find(is_permitted).unwrap_or_else(|| wait(situation))
}

/// The pod that would follow the one that restarts next, unless that is a repair.
pub(crate) fn successor(observed: &Observed) -> Option<Missing<'_>> {
    let situation = Situation::of(observed).ok()?;
    let step = decide(&situation);
    let (Step::RestartControlPlane(pod) | Step::RestartEtcd(pod)) = &step else { return None };
    let Disruption::Restart(set, Urgency::Routine | Urgency::Urgent) = step.disruption(&situation)? else {
        return None;
    };
    Some(Missing { set: set.of(observed)?, name: pod.name.clone() })
}

/// Rules 6 to 12.
fn proposals(situation: &Situation<'_>) -> impl Iterator<Item = Step> {
    let Situation { observed, member_step, .. } = situation;
    let stranded = dead::to_force(observed, situation.record());
    let restarts = [
        stranded.map(|pod| Step::ForcePod(PodRestart::of(pod, "its node is down"))),
        restart_etcd(situation).filter(|_| situation.etcd_restart.1 >= Urgency::Repair),
        restart_control_plane(situation).filter(|_| situation.restart.1 >= Urgency::Repair),
        change_members(member_step),
        restart_etcd(situation),
        restart_control_plane(situation),
        changed_config(situation).map(Step::PushConfig),
    ];
    let defragment =
        defragment::step(observed, situation.membership.as_ref(), member_step).map(Step::Defragment);
    restarts.into_iter().flatten().chain(replace(situation)).chain(defragment)
}

impl Step {
    /// What the step needs a permit for. Sizes and templates are declared with any step, and ask for their own.
    pub(crate) fn disruption(&self, situation: &Situation<'_>) -> Option<Disruption> {
        Some(match self {
            Self::ForcePod(_) => Disruption::ForceDelete,
            Self::RestartEtcd(_) | Self::MoveLeader(_) => {
                Disruption::Restart(StatefulSetRole::Etcd, situation.etcd_restart.1)
            }
            Self::RestartControlPlane(_) => {
                Disruption::Restart(StatefulSetRole::ControlPlane, situation.restart.1)
            }
            Self::Surge => Disruption::Surge(situation.restart.1),
            Self::Defragment(_) => Disruption::Defragment(situation.etcd_urgency()),
            Self::Replace(set, _) if *set == situation.desired.names.etcd() => {
                Disruption::Recreate(StatefulSetRole::Etcd, situation.etcd_urgency())
            }
            Self::Replace(..) => Disruption::Recreate(StatefulSetRole::ControlPlane, Urgency::Routine),
            Self::Membership(step) => situation.membership.as_ref()?.disruption(step)?,
            // An empty majority of NATS would delete the streams on a retained volume, too.
            Self::StayDown if situation.desired.runs_nats() => Disruption::DiscardData,
            Self::StayDown => Disruption::ScaleToZero(situation.database()),
            Self::StartEmpty | Self::Recover(DataStep::DeleteClaims) => Disruption::DiscardData,
            Self::CorrectVolumes => Disruption::CorrectVolumes,
            Self::Recover(DataStep::Quorum(step)) => step.disruption()?,
            Self::Refuse(..)
            | Self::Recover(_)
            | Self::TakeBack
            | Self::Open
            | Self::PushConfig(_)
            | Self::Wait(..)
            | Self::Settled => return None,
        })
    }
}

impl PodRestart {
    fn of(pod: &Object<PodFact>, why: &'static str) -> Self {
        Self { name: pod.name.clone(), uid: pod.uid.clone(), why }
    }
}

/// Rules 3 and 4.
fn refuse_or_recover(situation: &Situation<'_>) -> Option<Step> {
    let observed = situation.observed;
    if let Some(left) = observed.former.first() {
        let message = format!(
            "{left} still exists, and belongs to a deleted cluster of this name; if garbage collection does \
             not delete it soon, check its finalizers"
        );
        return Some(Step::Refuse(reconciled::WAITING_FOR_FORMER_CLUSTER, message));
    }
    if let Some(foreign) = observed.foreign.first() {
        let owner = match &foreign.owner {
            Some(owner) => format!("belongs to {owner}"),
            None => "was created by somebody else".to_owned(),
        };
        let message =
            format!("{} exists already and {owner}; give this cluster another name", foreign.object);
        return Some(Step::Refuse(reconciled::APPLY_FAILED, message));
    }
    if observed.restore.is_paused {
        return Some(Step::Refuse(cluster_api::reason::PAUSED, "its Cluster is paused".to_owned()));
    }
    if let Some(step) = &situation.recovery.step {
        return Some(Step::Recover(step.clone()));
    }
    if (situation.loss.is_some() || situation.keeps_pod) && served::is_accepted(&observed.metadata) {
        return Some(Step::StartEmpty);
    }
    if situation.loss.is_some_and(Loss::stops_pods) {
        return Some(Step::StayDown);
    }
    if let Some(message) = owners::awaited(observed, &situation.desired, situation.record()) {
        return Some(Step::Refuse(reconciled::WAITING_FOR_RESTORE, message));
    }
    let former = former_claims(observed, &situation.desired);
    if !former.is_empty() {
        let message = format!(
            "PVCs of a deleted cluster of this name exist, and may hold the only copy of its data: {}; give \
             this cluster another name, or delete the PVCs if nobody needs that data. To reuse them \
             instead, set the annotation k0smotron.io/reuse-volumes: \"true\" on k0smotron.io Cluster {}",
            former.join(", "),
            observed.metadata.name
        );
        return Some(Step::Refuse(reconciled::VOLUMES_OF_FORMER_CLUSTER, message));
    }
    if let Some(message) = marks::misfit(observed, &situation.desired) {
        return Some(Step::Refuse(reconciled::VOLUMES_OF_FORMER_CLUSTER, message));
    }
    let replicas = other_size_of_nats(observed, &situation.desired)?;
    let message = format!(
        "the existing PVCs of NATS can be reused only with spec.replicas: {replicas}; create the cluster \
         again with that number of replicas"
    );
    Some(Step::Refuse(reconciled::VOLUMES_OF_FORMER_CLUSTER, message))
}

/// Rule 7, without the steps that only wait.
fn change_members(members: &MemberStep) -> Option<Step> {
    match members {
        MemberStep::Nothing
        | MemberStep::Wait(_)
        | MemberStep::QuorumLost(_)
        | MemberStep::Unknown(_)
        | MemberStep::Ask(_) => None,
        step => Some(Step::Membership(step.clone())),
    }
}

/// Rule 8.
fn restart_etcd(situation: &Situation<'_>) -> Option<Step> {
    let Restart::Pod { name, uid, why, repair } = situation.etcd_restart.0.clone() else { return None };
    let members = situation.membership.as_ref()?.live.as_ref().map_or(&[][..], |live| &live.members);
    if !repair && members.len() > 1 && members.iter().any(|member| member.leader && member.name == name) {
        return Some(Step::MoveLeader(name));
    }
    Some(Step::RestartEtcd(PodRestart { name, uid, why }))
}

/// Rule 9.
fn restart_control_plane(situation: &Situation<'_>) -> Option<Step> {
    let Restart::Pod { name, uid, why, repair } = situation.restart.0.clone() else { return None };
    let surges = !repair && surge::is_possible(situation.observed) && situation.replicas == 1;
    Some(if surges { Step::Surge } else { Step::RestartControlPlane(PodRestart { name, uid, why }) })
}

/// Rule 10: what must be applied, if the workload cluster answers and has another configuration.
fn changed_config(situation: &Situation<'_>) -> Option<DynamicConfigStatus> {
    let observed = situation.observed;
    let workload = observed.workload.as_ref()?.yes()?;
    if !k0s::dynamic_config_enabled(&situation.desired.flags) {
        return None;
    }
    let (_, digest) = dynamic_config::in_force(observed, &situation.desired);
    let agent_port = chosen_agent_port(observed, &situation.desired);
    let desired = DynamicConfigStatus { digest, workload_uid: Some(workload.uid.clone()), agent_port };
    if observed.push_waits(&desired.digest)
        || (situation.desired.node_ports_are_chosen() && agent_port.is_none())
    {
        return None;
    }
    let known = observed.known_config();
    // The last valid spec may be older than the configuration in the workload cluster. k0s would uninstall the Helm
    // charts that it does not contain.
    let may_be_newer = |known: &DynamicConfigStatus| {
        let is_taken_back =
            known.digest != desired.digest && known.digest == dynamic_part(&situation.desired).1;
        known.workload_uid == desired.workload_uid && !is_taken_back
    };
    if !observed.followed.is_current() && known.as_ref().is_some_and(may_be_newer) {
        return None;
    }
    // Only a successful attempt ends the report of a failed one, even if another manager has applied the same meanwhile.
    (known.as_ref() != Some(&desired) || observed.push_failure(&desired.digest).is_some()).then_some(desired)
}

/// Rule 11. The StatefulSet is not applied during these steps, so it must be as wanted otherwise.
fn replace(situation: &Situation<'_>) -> impl Iterator<Item = Step> {
    let observed = situation.observed;
    let as_desired = move |set: &&Object<StatefulSetFact>| {
        if set.name != situation.desired.names.etcd() {
            return situation.control_plane_applied()
                && set.fact.replicas == situation.desired.spec.effective_replicas();
        }
        // For a moment no pod would be created, so none may be missing.
        count(observed.etcd_pods.iter().filter(|pod| !pod.deleting).count()) >= set.fact.replicas
            && situation.etcd_template.as_ref().is_some_and(|template| !template.is_new)
    };
    let grown = situation.growths.iter().filter(|growth| growth.stage() == Stage::ReplacingStatefulSet);
    grown
        .map(Growth::set)
        .filter(as_desired)
        .map(|set| Step::Replace(set.name.clone(), replacement::next(observed, set)))
}

/// Rules 13 and 14.
pub(crate) fn wait(situation: &Situation<'_>) -> Step {
    let observed = situation.observed;
    let wait = |reason, message: &str| Step::Wait(reason, message.to_owned(), None);
    if let Some(problem) = &situation.certificates.problem {
        // A Secret that the user restores may lack the label by which Secrets are watched.
        let again = observed.now.checked_add(SignedDuration::from_mins(1)).ok();
        return Step::Wait(problem.reason.name, problem.message.clone(), again);
    }
    if let Some(message) = observed.source.missing() {
        return wait(reconciled::DATA_SOURCE_MISSING.name, message);
    }
    match &situation.member_step {
        MemberStep::QuorumLost(message) => {
            return Step::Wait(etcd_healthy::QUORUM_LOST.name, message.clone(), next_question(observed));
        }
        MemberStep::Unknown(message) => {
            return Step::Wait(
                etcd_healthy::MEMBERSHIP_UNKNOWN.name,
                message.clone(),
                next_question(observed),
            );
        }
        MemberStep::Ask(message) => {
            return Step::Wait(etcd_healthy::SCALING.name, message.clone(), etcd_retry(observed));
        }
        MemberStep::Wait(message) if situation.etcd_template.is_some() => {
            return wait(etcd_healthy::SCALING.name, message);
        }
        _ => {}
    }
    for (restart, _) in [&situation.etcd_restart, &situation.restart] {
        match restart {
            Restart::Stalled(message) => {
                return wait(control_plane_up_to_date::ROLLOUT_STALLED.name, message);
            }
            Restart::Wait(message, until) => return Step::Wait("RollingOut", message.clone(), *until),
            Restart::OutsideWindow(opening) => {
                return wait(
                    control_plane_up_to_date::OUTSIDE_WINDOW.name,
                    &format!("the window opens at {opening}"),
                );
            }
            Restart::Nothing | Restart::Pod { .. } => {}
        }
    }
    match situation.halt() {
        Some(Halt::Regression(message)) => {
            return wait(control_plane_up_to_date::ROLLOUT_STALLED.name, &message);
        }
        Some(Halt::Starting(message)) => return wait("RollingOut", &message),
        None => {}
    }
    if let Some(message) = &situation.blocked {
        return wait(control_plane_up_to_date::UPGRADE_BLOCKED.name, message);
    }
    if situation.keeps_pod {
        return wait(control_plane_up_to_date::PENDING_CHANGE.name, &data_volume::pending(observed));
    }
    if let Some(message) = situation.image_check.as_ref().and_then(ImageCheck::hold) {
        return wait("CheckingImage", &message);
    }
    if let Some(held) = &situation.held_upgrade {
        return wait(held.reason.name, &held.wait.message);
    }
    if let Some(growth) = situation.growths.first() {
        return wait(control_plane_up_to_date::VOLUMES_GROWING.name, &growth.message());
    }
    if let Exposure::Waiting(reason, message) = &situation.exposure {
        return wait(reason.name, message);
    }
    let replicas = situation.desired.spec.effective_replicas();
    if observed.ready() < replicas {
        let message = pod_problem(&observed.pods)
            .unwrap_or_else(|| format!("{} of {replicas} replicas are Ready", observed.ready()));
        return wait(control_plane_functional::NO_READY_REPLICAS.name, &message);
    }
    if let Some((reason, message)) = routing::problem(observed) {
        return wait(reason.name, &message);
    }
    if situation.kubeconfig == Some(KubeconfigState::NotOurs) {
        let message = "somebody else has created the Secret for the kubeconfig";
        return wait(kubeconfig_secret_available::NOT_OURS.name, message);
    }
    Step::Settled
}

/// When to ask etcd again if it was asked in vain. While none of its pods is Ready it is not asked at all.
fn next_question(observed: &Observed) -> Option<Timestamp> {
    observed.members.as_ref().filter(|members| members.yes().is_none()).and_then(|_| etcd_retry(observed))
}

/// Changes in etcd cannot be watched, so it is asked again after a second. If it does not answer, the delay doubles
/// each time, up to half a minute. When one of its pods becomes Ready, it is asked at once.
fn etcd_retry(observed: &Observed) -> Option<Timestamp> {
    const MAX: u32 = 30;
    let seconds = 1_u32.checked_shl(observed.etcd_tries.saturating_sub(1)).unwrap_or(MAX).clamp(1, MAX);
    observed.now.checked_add(SignedDuration::from_secs(i64::from(seconds))).ok()
}
