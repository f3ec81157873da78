//! The writes of restores and final Snapshots.

use std::time::Duration;

use cluster_api::names::ANNOTATION_BLOCK_MOVE;
use kube::ResourceExt as _;
use reconcile::{Effect, Event, Guard, Requeue};
use serde_json::json;

use super::phases::{DataStep, Restore};
use super::{moving, new_volume, request};
use crate::action::Action;
use crate::etcd::membership::Membership;
use crate::observed::Observed;
use crate::observed::data_record::{DataPhase, DataRecord};
use crate::observed::labels::Component;
use crate::observed::members_record::{MembersRecord, Phase};
use crate::ownership::owners;
use crate::plan::{ClusterPlan, annotate_cluster};
use crate::preflight::disrupt;
use crate::preflight::permits::{Disruption, Permit};
use crate::proposal::{self, Progress, Proposal, Step, Writes};
use crate::resources::inventory::{self, Kind};
use crate::resources::{self, etcd};
use crate::situation::Situation;
use crate::storage::claims;

const BLOCKED: &str = "a move would lose data; see the condition ReadyToMove of the control plane";

/// The Cluster of Cluster API is paused, although the cache does not show that yet.
pub(crate) fn refuse_while_paused<'a>(situation: &Situation<'_>) -> Proposal<'a> {
    let step = situation
        .observed
        .restore
        .is_paused
        .then(|| Step::refuse(cluster_api::reason::PAUSED, "its Cluster is paused"));
    Proposal { step, ..Proposal::default() }
}

pub(crate) fn propose<'a>(situation: &'a Situation<'a>) -> Proposal<'a> {
    let Restore { step, progress, in_the_way, .. } = &situation.restore;
    Proposal {
        step: step.as_ref().map(|step| {
            Step::offline(format!("{step:?}"), |plan, permit| write(plan, situation, step, permit))
        }),
        disruption: (*step == Some(DataStep::DeleteClaims)).then_some(Disruption::DiscardData),
        progress: (progress.as_ref()).map(|(reason, message)| Progress {
            in_the_way: in_the_way.clone(),
            ..Progress::new(reason.name, message)
        }),
        ..Proposal::default()
    }
    .again_at(situation.observed, situation.restore.timer)
}

fn write(
    plan: &mut ClusterPlan,
    Situation { observed, desired, .. }: &Situation<'_>,
    step: &DataStep,
    permit: Option<Permit>,
) {
    let (metadata, record) = (&observed.metadata, observed.data_record());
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
            plan.effects.extend(released.filter_map(|it| disrupt::delete_claim(permit, observed, it)));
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

/// The Jobs and the record go along with other steps, so that a Job which is refused does not end the maintenance of the
/// cluster. A restore that `is_suspended` has no Job.
pub(crate) fn upkeep<'a>(
    Situation { observed, restore, .. }: &Situation<'_>,
    is_suspended: bool,
) -> Proposal<'a> {
    if !observed.former.is_empty() || !observed.foreign.is_empty() || observed.restore.is_paused {
        return Proposal::default();
    }
    let keeps_records = |step: &proposal::Kind, _| *step != proposal::Kind::Records;
    let Some(record) = observed.data_record() else {
        // Until then the record may still come back with the other objects (H-75).
        let first = first_record(observed).filter(|_| owners::quiet_at(observed).is_none());
        return Proposal::default().along(keeps_records, Writes::independent(first));
    };
    let (jobs, needed) = (&observed.restore.jobs, restore.job.as_ref().filter(|_| !is_suspended));
    let others = jobs.iter().filter(|job| needed.is_none_or(|it| it.name != job.name));
    let removals = others.map(|job| Action::RemoveJob(job.name.clone(), job.uid.clone()));
    let missing =
        needed.filter(|it| jobs.iter().all(|job| job.name != it.name)).cloned().map(Action::StartJob);
    let mut of_jobs = Writes::independent(
        change(observed, record).into_iter().chain(removals.chain(missing).map(Effect::Act)),
    );
    if observed.restore.jobs_are_forbidden {
        // Roles in a hosting cluster are not watched.
        of_jobs.requeue = Requeue::In(Duration::from_secs(30));
    }
    Proposal::default()
        .along(keeps_records, of_jobs)
        .along(|_, is_disruptive| !is_disruptive, aftercare(observed, record))
}

/// What a restore leaves to do in the workload cluster, which may not answer at once.
fn aftercare(observed: &Observed, record: &DataRecord) -> Writes {
    let mut writes = Writes::default();
    if record.copied_at.is_some() && !request::keeps_down(observed) && observed.ready() > 0 {
        writes.independent.push(Effect::Act(Action::SeparateCopy));
        writes.requeue = Requeue::In(Duration::from_secs(2));
    }
    if record.has_old_tokens && record.phase == DataPhase::Serving && observed.ready() > 0 {
        writes.independent.push(Effect::Act(Action::RevokeOldTokens));
        writes.requeue = writes.requeue.or_sooner(Requeue::In(Duration::from_secs(30)));
    }
    writes
}
