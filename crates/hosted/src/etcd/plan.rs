//! The writes that change the members of etcd, or defragment them.

use api::reasons::cluster::{etcd_healthy, events as event};
use cluster_api::Reason;
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use reconcile::{Effect, Event, PublishWhen, Requeue};

use super::defragment::{self, Defragment};
use super::membership::{Departure, MemberStep};
use crate::action::Action;
use crate::observed::Observed;
use crate::observed::space::Database;
use crate::plan::{ClusterPlan, SOON};
use crate::preflight::disrupt;
use crate::preflight::permits::{Disruption, Permit};
use crate::proposal::{Kind, Progress, Proposal, Step};
use crate::resources::plan::{Change, declare};
use crate::situation::Situation;

/// The next step of a defragmentation that is due, or that frees space which is short (H-68).
pub(crate) fn defragment<'a>(situation: &'a Situation<'a>) -> Proposal<'a> {
    let Situation { observed, membership, member_step, .. } = situation;
    let proposal = defragment::step(observed, membership.as_ref(), member_step).map_or_default(|step| {
        let step = Step::new("Defragment", "defragmenting etcd", move |plan, _| {
            write_defragmentation(plan, situation, &step);
        });
        Proposal::step(step).needs(Disruption::Defragment(situation.etcd_urgency()))
    });
    proposal
        .again_at(observed, defragment::start(observed).filter(|start| *start > observed.now))
        // One that is due may wait for a member that does not answer.
        .again(
            observed.databases.as_ref().map_or_default(|_| Requeue::In(std::time::Duration::from_secs(30))),
        )
}

/// The objects are declared first, because a defragmentation may take minutes.
fn write_defragmentation(plan: &mut ClusterPlan, situation: &Situation<'_>, step: &Defragment) {
    declare(plan, situation, Change::Nothing);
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
            if let Some(etcd) = plan.status.as_mut().and_then(|status| status.etcd.as_mut()) {
                etcd.last_defragmentation = Some(Time(situation.observed.now));
            }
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

/// The next change of the members (H-31), or what that waits for.
pub(crate) fn change_members<'a>(situation: &'a Situation<'a>) -> Proposal<'a> {
    let Situation { observed, desired, member_step, .. } = situation;
    let Some(membership) = &situation.membership else { return Proposal::default() };
    let wait = |reason: Reason, message, until| Proposal {
        progress: Some(Progress { until, ..Progress::new(reason.name, message) }),
        ..Proposal::default()
    };
    let proposal = match member_step {
        MemberStep::QuorumLost(why) => wait(etcd_healthy::QUORUM_LOST, why, next_question(observed)),
        MemberStep::Unknown(why) => wait(etcd_healthy::MEMBERSHIP_UNKNOWN, why, next_question(observed)),
        MemberStep::Ask(why) => wait(etcd_healthy::SCALING, why, etcd_retry(observed)),
        MemberStep::Wait(why) if situation.etcd_template.is_some() => wait(etcd_healthy::SCALING, why, None),
        MemberStep::Wait(_) | MemberStep::Nothing => Proposal::default(),
        step => {
            let declares = matches!(step, MemberStep::Record(_) | MemberStep::Resize(_));
            let change = Step::new("ChangeMembers", step.to_string(), |plan, permit| {
                write_members(plan, situation, step, permit);
            });
            Proposal::step(change.of_kind(if declares { Kind::Declaration } else { Kind::Other }))
                .needs(membership.disruption(step))
        }
    };
    proposal
        .again_at(observed, membership.shrinks_at(observed, desired).into_iter().chain(membership.timer()))
}

fn write_members(
    plan: &mut ClusterPlan,
    situation: &Situation<'_>,
    step: &MemberStep,
    permit: Option<Permit>,
) {
    let observed = situation.observed;
    plan.requeue = plan.requeue.or_sooner(SOON);
    match step {
        MemberStep::Record(record) => declare(plan, situation, Change::EtcdRecord(record)),
        MemberStep::Resize(replicas) => declare(plan, situation, Change::EtcdReplicas(*replicas)),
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
            plan.effects.extend(permit.and_then(|permit| disrupt::remove_member(permit, &member.id)));
            plan.disruptive = true;
            if *why == Departure::DataLost {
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
                permit.zip(claim).and_then(|(permit, claim)| disrupt::delete_claim(permit, observed, claim)),
            );
            plan.disruptive = true;
        }
        MemberStep::DeletePod(name) => {
            let pod = observed.etcd_pods.iter().find(|pod| pod.name == *name);
            plan.effects
                .extend(permit.zip(pod).and_then(|(permit, pod)| disrupt::delete_pod(permit, observed, pod)));
            plan.disruptive = true;
        }
        MemberStep::Nothing
        | MemberStep::Wait(_)
        | MemberStep::Ask(_)
        | MemberStep::QuorumLost(_)
        | MemberStep::Unknown(_) => {}
    }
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
