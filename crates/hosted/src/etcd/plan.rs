//! The writes that change the members of etcd, or defragment them.

use api::reasons::cluster::events as event;
use reconcile::{Effect, Event, PublishWhen};

use super::defragment::Defragment;
use super::membership::{Departure, MemberStep};
use crate::action::Action;
use crate::decide::Step;
use crate::observed::space::Database;
use crate::plan::{ClusterPlan, SOON};
use crate::preflight::disrupt;
use crate::preflight::permits::Permit;
use crate::resources::plan::declare;
use crate::situation::Situation;

/// The objects are declared first, because a defragmentation may take minutes.
pub(crate) fn defragment(plan: &mut ClusterPlan, situation: &Situation<'_>, step: &Defragment) {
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

pub(crate) fn change_members(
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
