//! The writes that recover a lost quorum.

use std::time::Duration;

use api::quorum::RECOVER_ETCD;
use api::reasons::cluster::{etcd_healthy, events as event};
use reconcile::{Effect, Event, Requeue};
use serde_json::json;

use super::resources;
use super::stages::QuorumStep;
use super::stored::Stage;
use super::survivor::lacks_record;
use crate::plan::{ClusterPlan, SOON, annotate_cluster};
use crate::preflight::disrupt;
use crate::preflight::permits::Permit;
use crate::resources::etcd;
use crate::situation::Situation;

/// How often the members of an etcd without a quorum are asked how far they have got.
const ASK_AGAIN: Requeue = Requeue::In(Duration::from_secs(15));

pub(crate) fn step(
    plan: &mut ClusterPlan,
    situation: &Situation<'_>,
    step: &QuorumStep,
    permit: Option<Permit>,
) {
    let Situation { observed, desired, .. } = situation;
    plan.requeue = plan.requeue.or_sooner(SOON);
    let effect = match step {
        QuorumStep::Begin(recovery) => permit
            .and(situation.record())
            .map(|record| Effect::apply(etcd::members_during(desired, record, Some(recovery)))),
        QuorumStep::Record(record, recovery) => {
            if let Some(recovery) = recovery.as_ref().filter(|it| it.stage == Stage::Starting) {
                let message =
                    format!("etcd restarts with the data of {}, as its only member", recovery.survivor);
                plan.events.push(Event::normal(event::QUORUM_RECOVERED, message));
            }
            Some(Effect::apply(etcd::members_during(desired, record, recovery.as_ref())))
        }
        QuorumStep::CreatePod(name) => (observed.etcd.as_ref().zip(observed.quorum_recovery()))
            .map(|(set, recovery)| Effect::create(resources::pod(desired, name, &set.fact, &recovery))),
        QuorumStep::Withdraw => Some(annotate_cluster(observed, &json!({RECOVER_ETCD: null}))),
        QuorumStep::DeletePod(name) => {
            let pod = observed.quorum.pods.iter().find(|pod| pod.name == *name);
            permit.zip(pod).map(|(permit, pod)| disrupt::delete_pod(permit, observed, pod))
        }
    };
    plan.effects.extend(effect);
}

/// Keeps the offer in the status fresh. It follows the condition, whose change alone triggers no reconcile.
pub(crate) fn accompany(plan: &mut ClusterPlan, Situation { observed, .. }: &Situation<'_>) {
    if plan.conditions.iter().any(|it| it.reason == etcd_healthy::QUORUM_LOST) {
        let is_known = observed.status.conditions.iter().any(|it| it.reason == etcd_healthy::QUORUM_LOST);
        plan.requeue = plan.requeue.or_sooner(if is_known { ASK_AGAIN } else { SOON });
    } else if lacks_record(observed) {
        plan.requeue = plan.requeue.or_sooner(ASK_AGAIN);
    }
}
