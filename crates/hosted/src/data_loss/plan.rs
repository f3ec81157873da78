//! The writes that keep a cluster from starting empty, or let it (H-73).

use api::reasons::cluster::events as event;
use reconcile::{Effect, Event};
use serde_json::json;

use super::loss::{self, Loss};
use crate::action::Action;
use crate::observed::Observed;
use crate::observed::data_record::DataRecord;
use crate::observed::members_record::MembersRecord;
use crate::observed::names::SQLITE_DATA;
use crate::observed::served::{self, SERVED_AS, START_EMPTY};
use crate::plan::{ClusterPlan, IN_A_MINUTE, annotate_cluster};
use crate::preflight::disrupt;
use crate::preflight::permits::{Disruption, Permit};
use crate::proposal::{Kind, Proposal, Step};
use crate::resources::{etcd, manifests};
use crate::situation::Situation;
use crate::storage::claims;
use crate::storage::plan::record_volume;
use crate::{restore, snapshot_gate};

/// Stays down until the data is back, or a user gives it up. A user may also give up a database on an emptyDir, for which a
/// change waits (H-153).
pub(crate) fn propose<'a>(situation: &'a Situation<'a>) -> Proposal<'a> {
    let observed = situation.observed;
    let proposal = if (situation.loss.is_some() || situation.keeps_pod)
        && served::is_accepted(&observed.metadata)
    {
        let write = |plan: &mut ClusterPlan, permit| {
            if let Some(permit) = permit {
                start_empty(plan, situation, permit);
            }
        };
        let step = Step::new("StartEmpty", "starting without the lost data", write);
        Proposal::step(step.of_kind(Kind::Records)).needs(Disruption::DiscardData)
    } else if situation.loss.is_some_and(Loss::stops_pods) {
        Proposal::step(Step::new("DataMissing", "the data is missing", |plan, _| stay_down(plan, situation)))
    } else {
        Proposal::default()
    };
    proposal.again_at(observed, loss::members_overdue_at(observed).filter(|at| *at > observed.now))
}

/// Marks the Cluster as one that has served.
pub(crate) fn mark(plan: &mut ClusterPlan, Situation { observed, desired, .. }: &Situation<'_>) {
    let Some(pod) = loss::new_mark(observed, desired) else { return };
    plan.independent.push(annotate(observed, pod));
    let has_own_volume =
        desired.volumes.iter().any(|it| it.path.starts_with(SQLITE_DATA) && it.volume["emptyDir"].is_null());
    if desired.loses_data_with_its_pod()
        && !has_own_volume
        && observed.metadata.served().is_some_and(|served| served.pod != pod)
    {
        let message = "the cluster has restarted with an empty database, because its data was on the emptyDir of the \
             previous pod";
        plan.events.push(Event::warning(event::RESTARTED_EMPTY, message));
    }
}

/// Without pods, users can replace the empty PVCs. Afterwards the cluster wakes up as from a hibernation.
fn stay_down(plan: &mut ClusterPlan, situation: &Situation<'_>) {
    // An empty majority of NATS would delete the streams on a retained volume, too.
    let disruption = if situation.desired.runs_nats() {
        Disruption::DiscardData
    } else {
        Disruption::ScaleToZero(situation.database())
    };
    // The step asks for its own permit, because no other operation may go on while that is refused.
    let Ok(permit) = situation.permit(disruption) else { return };
    let observed = situation.observed;
    let running = observed.sets().filter(|set| set.fact.replicas > 0 && !set.fact.recorded);
    plan.effects.extend(running.filter_map(|set| disrupt::stop(permit, observed, set)));
    plan.effects.extend(disrupt::surplus_pods(situation));
    plan.independent.extend(record_volume(situation));
    // A restored PVC may lack the labels by which PVCs are watched.
    plan.requeue = plan.requeue.or_sooner(IN_A_MINUTE);
}

/// No volume is deleted, so a pod that finds data after all starts with it.
fn start_empty(plan: &mut ClusterPlan, Situation { observed, desired, .. }: &Situation<'_>, permit: Permit) {
    // This step is taken only once, so it must not succeed without them.
    plan.effects.extend(snapshot_gate::plan::keep_all(observed));
    plan.effects.push(Effect::apply(if desired.runs_etcd() {
        etcd::members(
            desired,
            &MembersRecord::of_new_cluster(&desired.names.etcd(), desired.spec.etcd_replicas()),
        )
    } else {
        manifests::telemetry(desired)
    }));
    let without_volume = claims::with_data(observed).filter(|claim| claim.fact.phase == "Lost");
    plan.effects.extend(without_volume.filter_map(|it| disrupt::delete_claim(permit, observed, it)));
    // With another id, retention leaves the Snapshots of the lost data alone.
    let id = k0s::digest(&json!([observed.metadata.uid, observed.metadata.annotations.get(SERVED_AS)]));
    plan.effects.extend(
        observed
            .data_record()
            .and_then(|it| restore::plan::change(observed, &DataRecord { id, ..it.clone() })),
    );
    plan.effects.push(annotate(observed, ""));
    // API servers have the lost data in their caches, and the kubelet is slow to update mounted files.
    let pods = observed.pods.iter().chain(&observed.etcd_pods).filter(|pod| !pod.deleting);
    plan.effects.extend(pods.filter_map(|pod| disrupt::delete_pod(permit, observed, pod)));
    plan.disruptive = true;
    plan.events.push(Event::warning(
        event::STARTED_EMPTY,
        "the cluster starts with an empty database, without its former data",
    ));
}

fn annotate(observed: &Observed, pod: &str) -> Effect<Action> {
    annotate_cluster(observed, &json!({SERVED_AS: observed.metadata.served_by(pod), START_EMPTY: null}))
}
