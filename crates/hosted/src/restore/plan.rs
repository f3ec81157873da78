//! The writes of restores, final Snapshots and new CAs.

use std::time::Duration;

use api::reasons::cluster::events as event;
use cluster_api::names::ANNOTATION_BLOCK_MOVE;
use kube::ResourceExt as _;
use reconcile::{Effect, Event, Guard, Requeue};
use serde_json::json;

use super::phases::DataStep;
use super::{moving, new_volume, request};
use crate::action::Action;
use crate::decide::Step;
use crate::etcd::membership::Membership;
use crate::observed::Observed;
use crate::observed::data_record::{DataPhase, DataRecord};
use crate::observed::labels::Component;
use crate::observed::members_record::{MembersRecord, Phase};
use crate::ownership::owners;
use crate::plan::{ClusterPlan, annotate, annotate_cluster};
use crate::preflight::disrupt;
use crate::preflight::permits::Permit;
use crate::quorum_recovery;
use crate::resources::inventory::{self, Kind};
use crate::resources::template::TRUSTED_CAS;
use crate::resources::{self, etcd};
use crate::situation::Situation;
use crate::storage::claims;

const BLOCKED: &str = "a move would lose data; see the condition ReadyToMove of the control plane";

/// Each step is decided again on live reads, because most rest on the absence of pods or PVCs.
pub(crate) fn step(
    plan: &mut ClusterPlan,
    situation @ Situation { observed, desired, .. }: &Situation<'_>,
    step: &DataStep,
    permit: Option<Permit>,
) {
    let (metadata, record) = (&observed.metadata, observed.data_record());
    plan.disruptive = true;
    plan.effects.push(Effect::AddFinalizer);
    match step {
        DataStep::Record(next) => {
            plan.effects.extend(change(observed, next));
            if observed.data_phase() == DataPhase::Stopping
                && next.phase == DataPhase::Stopped
                && next.final_snapshot.is_none()
            {
                let message =
                    "the cluster stops without a final Snapshot; check etcd and the condition BackupReady";
                plan.events
                    .push(Event::warning(api::reasons::cluster::ready_to_move::NO_FINAL_SNAPSHOT, message));
            }
        }
        DataStep::Annotate => {
            let all = record.iter().flat_map(|it| it.annotations(metadata)).collect();
            plan.effects.push(annotate_cluster(observed, &all));
        }
        DataStep::TakeFinal(name) => {
            let request =
                snapshot_client::request(&metadata.namespace, name, &metadata.name, api::snapshot::FINAL);
            plan.effects.push(Effect::create(request));
        }
        DataStep::DeleteClaims => {
            let Some(permit) = permit else { return };
            let released = claims::with_data(observed)
                .filter(|claim| !claim.deleting && record.is_some_and(|it| it.released.contains(&claim.uid)));
            plan.effects.extend(released.map(|it| disrupt::delete_claim(permit, observed, it)));
        }
        DataStep::RestoreKeys(snapshot) => {
            plan.effects.push(Effect::Act(Action::RestoreKeys(snapshot.clone())));
        }
        DataStep::CreateClaim(restore) => {
            plan.effects.push(Effect::create(new_volume::claim(observed, desired, restore)));
        }
        DataStep::Finish(next) => {
            // No member may start as `new`. The others join this one as learners.
            let replaced = Membership::of(observed, desired).replace;
            let only = MembersRecord {
                phase: Phase::Running,
                replaced,
                ..MembersRecord::of_new_cluster(&desired.names.etcd(), 1)
            };
            plan.effects.extend(desired.runs_etcd().then(|| Effect::apply(etcd::members(desired, &only))));
            let filled =
                claims::replaced_by_restore(observed, desired).filter(|claim| !metadata.has_labelled(claim));
            plan.effects.extend(filled.map(|claim| resources::plan::label(observed, claim)));
            plan.effects.extend(change(observed, next));
        }
        DataStep::Quorum(step) => quorum_recovery::plan::step(plan, situation, step, permit),
        DataStep::GenerateCas => plan.effects.push(Effect::Act(Action::ReplaceCas)),
        DataStep::TrustCas(digest) => {
            for set in observed.sets().filter(|set| set.annotation(TRUSTED_CAS) != Some(digest)) {
                let what = Kind::StatefulSet.id(&metadata.namespace, &set.name);
                plan.effects.push(annotate(what, &set.uid, &json!({TRUSTED_CAS: digest})));
            }
            let message = "the cluster has new CAs; wake it, and replace its workers or join them again";
            plan.events.push(Event::normal(event::CAS_REPLACED, message));
        }
    }
}

/// One write changes the record and what it means for a move, so that the two never disagree.
pub(crate) fn change(observed: &Observed, next: &DataRecord) -> Option<Effect<Action>> {
    let map = observed.data_map()?;
    let blocked = moving::blocker(observed, next).map(|_| BLOCKED);
    (observed.data_record() != Some(next) || map.fact.blocks_move != blocked.is_some()).then(|| Effect::Patch {
        what: Kind::ConfigMap.id(&observed.metadata.namespace, &map.name),
        guard: Guard::Version(map.version.clone()),
        patch: json!({"metadata": {"annotations": {ANNOTATION_BLOCK_MOVE: blocked}}, "data": next.data()}),
    })
}

/// Creates the record of the data, if the spec needs one and there is none.
pub(crate) fn first_record(observed: &Observed) -> Option<Effect<Action>> {
    if observed.data_record().is_some() || !inventory::needs_data_record(&observed.spec) {
        return None;
    }
    let (name, body) =
        (observed.names().data_record(), json!({"data": DataRecord::first(&observed.metadata).data()}));
    let mut map = observed.metadata.object(("v1", "ConfigMap"), &name, Component::ControlPlane, body);
    map.annotations_mut().insert(ANNOTATION_BLOCK_MOVE.to_owned(), BLOCKED.to_owned());
    if observed.lacks(&map) {
        reconcile::if_absent(&mut map);
    }
    Some(Effect::apply(map))
}

/// What goes along with other steps, so that a Job which is refused does not end the maintenance of the cluster.
pub(crate) fn accompany(
    plan: &mut ClusterPlan,
    Situation { observed, recovery, .. }: &Situation<'_>,
    step: &Step,
) {
    if !observed.former.is_empty()
        || !observed.foreign.is_empty()
        || observed.restore.is_paused
        || matches!(step, Step::Recover(_) | Step::TakeBack | Step::StartEmpty)
    {
        return;
    }
    let Some(record) = observed.data_record() else {
        // Until then the record may still come back with the other objects (H-75).
        plan.independent.extend(first_record(observed).filter(|_| owners::quiet_at(observed).is_none()));
        return;
    };
    plan.independent.extend(change(observed, record));
    if observed.restore.jobs_are_forbidden {
        // Roles in a hosting cluster are not watched.
        plan.requeue = plan.requeue.or_sooner(Requeue::In(Duration::from_secs(30)));
    }
    let jobs = &observed.restore.jobs;
    let others = jobs.iter().filter(|job| recovery.job.as_ref().is_none_or(|it| it.name != job.name));
    plan.independent
        .extend(others.map(|job| Effect::Act(Action::RemoveJob(job.name.clone(), job.uid.clone()))));
    let missing = recovery.job.clone().filter(|it| jobs.iter().all(|job| job.name != it.name));
    plan.independent.extend(missing.map(|job| Effect::Act(Action::StartJob(job))));
    if record.copied_at.is_some()
        && !request::keeps_down(observed)
        && observed.ready() > 0
        && !plan.disruptive
    {
        plan.independent.push(Effect::Act(Action::SeparateCopy));
        plan.requeue = plan.requeue.or_sooner(Requeue::In(Duration::from_secs(2)));
    }
    if record.has_old_tokens && record.phase == DataPhase::Serving && observed.ready() > 0 && !plan.disruptive
    {
        plan.independent.push(Effect::Act(Action::RevokeOldTokens));
        // The workload cluster may not answer.
        plan.requeue = plan.requeue.or_sooner(Requeue::In(Duration::from_secs(30)));
    }
}
