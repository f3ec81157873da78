//! The writes that keep a cluster from starting empty, or let it (H-73), and those after a restore (H-75).

use std::time::Duration;

use api::HostedCluster;
use api::reasons::cluster::events as event;
use reconcile::{Effect, Event, Guard, ObjectId, Requeue};
use serde_json::json;

use super::action::Action;
use super::{ClusterPlan, annotate_cluster, disrupt};
use crate::cluster::model::data_record::DataRecord;
use crate::cluster::model::names::SQLITE_DATA;
use crate::cluster::model::observed::Observed;
use crate::cluster::model::record::MembersRecord;
use crate::cluster::model::served::SERVED_AS;
use crate::cluster::objects::{etcd, manifests};
use crate::cluster::rules::adoption::owners;
use crate::cluster::rules::permits::Permit;
use crate::cluster::rules::storage::loss::{self, START_EMPTY};
use crate::cluster::rules::storage::{claims, data_volume, unbound};
use crate::cluster::situation::Situation;

/// Marks the Cluster as one that has served.
pub(super) fn mark(plan: &mut ClusterPlan, Situation { observed, desired, .. }: &Situation<'_>) {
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
pub(super) fn stay_down(plan: &mut ClusterPlan, situation: &Situation<'_>, permit: Permit) {
    let observed = situation.observed;
    let running = observed.sets().filter(|set| set.fact.replicas > 0 && !set.fact.recorded);
    plan.effects.extend(running.map(|set| disrupt::stop(permit, observed, set)));
    plan.effects.extend(disrupt::surplus_pods(situation));
    plan.independent.extend(record_volume(situation));
    // A restored PVC may lack the labels by which PVCs are watched.
    plan.requeue = plan.requeue.or_sooner(Requeue::In(Duration::from_mins(1)));
}

/// No volume is deleted, so a pod that finds data after all starts with it.
pub(super) fn start_empty(
    plan: &mut ClusterPlan,
    Situation { observed, desired, .. }: &Situation<'_>,
    permit: Permit,
) {
    plan.effects.push(Effect::apply(if desired.runs_etcd() {
        etcd::members(
            desired,
            &MembersRecord::of_new_cluster(&desired.names.etcd(), desired.spec.etcd_replicas()),
        )
    } else {
        manifests::telemetry(desired)
    }));
    let without_volume = claims::with_data(observed).filter(|claim| claim.fact.phase == "Lost");
    plan.effects.extend(without_volume.map(|it| disrupt::delete_claim(permit, observed, it)));
    // With another id, retention leaves the Snapshots of the lost data alone.
    let id = k0s::digest(&json!([observed.metadata.uid, observed.metadata.annotations.get(SERVED_AS)]));
    plan.effects.extend(
        observed
            .data_record()
            .and_then(|it| super::recovery::change(observed, &DataRecord { id, ..it.clone() })),
    );
    plan.effects.push(annotate(observed, ""));
    // API servers have the lost data in their caches, and the kubelet is slow to update mounted files.
    let pods = observed.pods.iter().chain(&observed.etcd_pods).filter(|pod| !pod.deleting);
    plan.effects.extend(pods.map(|pod| disrupt::delete_pod(permit, observed, pod)));
    plan.disruptive = true;
    plan.events.push(Event::warning(
        event::STARTED_EMPTY,
        "the cluster starts with an empty database, without its former data",
    ));
}

/// The StatefulSet goes first, or it would create the PVCs again.
pub(super) fn correct_volumes(
    plan: &mut ClusterPlan,
    Situation { observed, desired, .. }: &Situation<'_>,
    permit: Permit,
) {
    let Some(unbound::Outdated { set, claims }) = unbound::next(observed, desired) else { return };
    plan.effects.extend(set.map(|set| disrupt::delete_set(permit, observed, set)));
    plan.effects.extend(claims.iter().map(|claim| disrupt::delete_claim(permit, observed, claim)));
    plan.disruptive = true;
    let message = "PVCs that have never had a volume are created again, as the spec describes them";
    plan.events.push(Event::normal(event::VOLUMES_CORRECTED, message));
}

fn annotate(observed: &Observed, pod: &str) -> Effect<Action> {
    annotate_cluster(observed, &json!({SERVED_AS: observed.metadata.served_by(pod), START_EMPTY: null}))
}

/// Live reads must confirm it, because a deletion with `--cascade=orphan` removes owners too.
pub(super) fn take_back(plan: &mut ClusterPlan, situation: &Situation<'_>) {
    let Situation { observed, desired, .. } = situation;
    plan.effects.push(Effect::AddFinalizer);
    plan.effects.extend(owners::patches(observed, desired));
    plan.effects
        .extend(situation.rebound_record().map(|record| Effect::apply(etcd::members(desired, &record))));
    plan.disruptive = true;
    plan.events.push(Event::normal(event::TAKEN_BACK, "the generated objects belong to this cluster again"));
}

/// Records the type of the data volume, for older managers and for the time when none runs.
pub(super) fn record_volume(Situation { observed, .. }: &Situation<'_>) -> Option<Effect<Action>> {
    Some(Effect::Patch {
        what: ObjectId::of::<HostedCluster>(&observed.metadata.namespace, &observed.metadata.name),
        guard: Guard::Uid(observed.metadata.uid.clone()),
        patch: json!({"metadata": data_volume::to_record(observed)?}),
    })
}
