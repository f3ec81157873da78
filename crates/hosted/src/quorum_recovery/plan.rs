//! The writes that recover a lost quorum.

use std::time::Duration;

use api::quorum::{RECOVER_ETCD, RecoveryOffer};
use api::reasons::cluster::{etcd_healthy, events as event};
use reconcile::{Effect, Event, Requeue};
use serde_json::json;

use super::stages::{self, Next, QuorumStep};
use super::{resources, status, survivor};
use crate::etcd;
use crate::etcd::questions::lacks_record;
use crate::observed::etcd_readiness::EtcdReadiness;
use crate::observed::survivor::Stage;
use crate::plan::{ClusterPlan, SOON, annotate_cluster};
use crate::preflight::disrupt;
use crate::preflight::permits::{Disruption, Permit};
use crate::proposal::{Proposal, Step};
use crate::situation::Situation;

/// How often the members of an etcd without a quorum are asked how far they have got.
const ASK_AGAIN: Requeue = Requeue::In(Duration::from_secs(15));

/// The proposal, while a recovery goes on or a user asks for one.
pub(crate) fn propose<'a>(situation: &'a Situation<'a>) -> Option<Proposal<'a>> {
    let observed = situation.observed;
    Some(match stages::next(observed, situation.membership.as_ref()?, offer(situation).as_ref())? {
        Next::Write(step) => {
            let (disruption, message) = (step.disruption(), format!("{step:?}"));
            Proposal::step(Step::offline(message, move |plan, permit| write(plan, situation, &step, permit)))
                .needs(disruption)
        }
        Next::Wait(reason, message, timer) => Proposal::wait(reason.name, message).again_at(observed, timer),
    })
}

/// How etcd can restart, once its members have been asked.
pub(crate) fn offer(situation: &Situation<'_>) -> Option<RecoveryOffer> {
    situation.observed.quorum.answers.as_ref()?;
    survivor::offer(
        situation.observed,
        situation.membership.as_ref()?,
        situation.permit(Disruption::RecoverQuorum).err(),
    )
}

fn write(plan: &mut ClusterPlan, situation: &Situation<'_>, step: &QuorumStep, permit: Option<Permit>) {
    let Situation { observed, desired, .. } = situation;
    plan.requeue = plan.requeue.or_sooner(SOON);
    let effect = match step {
        QuorumStep::Begin(recovery) => permit
            .filter(|it| it.disruption() == Disruption::RecoverQuorum)
            .and(situation.record())
            .map(|record| {
                Effect::apply(crate::resources::etcd::members_as(desired, record, recovery.text_with(record)))
            }),
        QuorumStep::Record(record, recovery) => {
            if let Some(recovery) = recovery.as_ref().filter(|it| it.stage == Stage::Starting) {
                let message =
                    format!("etcd restarts with the data of {}, as its only member", recovery.survivor);
                plan.events.push(Event::normal(event::QUORUM_RECOVERED, message));
            }
            let text = recovery.as_ref().map_or_else(|| record.text(), |it| it.text_with(record));
            Some(Effect::apply(crate::resources::etcd::members_as(desired, record, text)))
        }
        QuorumStep::CreatePod(name) => (observed.etcd.as_ref().zip(observed.quorum_recovery()))
            .map(|(set, recovery)| Effect::create(resources::pod(desired, name, &set.fact, &recovery))),
        QuorumStep::Withdraw => Some(annotate_cluster(observed, &json!({RECOVER_ETCD: null}))),
        QuorumStep::DeletePod(name) => {
            let pod = observed.quorum.pods.iter().find(|pod| pod.name == *name);
            permit.zip(pod).and_then(|(permit, pod)| disrupt::delete_pod(permit, observed, pod))
        }
    };
    plan.effects.extend(effect);
}

/// Keeps the offer in the status fresh. It follows the condition, whose change alone triggers no reconcile.
pub(crate) fn refresh_offer<'a>(situation @ Situation { observed, .. }: &Situation<'_>) -> Proposal<'a> {
    let is_reported = |etcd| etcd::status::healthy(situation, etcd).reason == etcd_healthy::QUORUM_LOST;
    let is_lost = !EtcdReadiness::of(observed, situation.record()).has_quorum()
        && situation.membership.as_ref().is_some_and(is_reported)
        && status::state(situation, None).is_none();
    let was_lost = observed.status.conditions.iter().any(|it| it.reason == etcd_healthy::QUORUM_LOST);
    Proposal::default().again(match (is_lost, was_lost) {
        (true, false) => SOON,
        _ if is_lost || lacks_record(observed) => ASK_AGAIN,
        _ => Requeue::OnChange,
    })
}
