//! The next step of a Snapshot. The first rule that applies decides.
//!
//! 1. Nothing is done for the cluster of another manager. A purge needs no cluster, so every manager carries it out.
//!
//! While it is being taken:
//!
//! 2. A Job that is due and exists is waited for. Its failure is that of the Snapshot, and its success leads to the next
//!    stage: upload, read back, store the manifest. Only then is `spec.stored` written (S-1). If the store refuses
//!    an upload, the Job is repeated once without its condition (S-7). A hosting cluster that does not answer is waited for.
//! 3. The upload needs a cluster with a valid `spec.backup`, a slot, and a database that runs. What may come by itself
//!    is waited for, but not for ever. The record is written before the Job starts.
//!
//! Once it is stored or has failed:
//!
//! 4. Its Jobs and its record are deleted. If it has writes that a restore has undone, it is marked to be kept.
//! 5. If a user asks for a purge, a Job deletes the files, and then the Snapshot is deleted. A failure ends that request.
//! 6. If retention wants it gone, a Job deletes the files, and then the Snapshot is deleted. That Job is stopped if the
//!    Snapshot is needed again. After a failure it is repeated when a newer Snapshot is Ready.

use api::reasons::snapshot::events::NOT_DELETED;
use api::reasons::snapshot::ready::{CLUSTER_NOT_FOUND, DATABASE_UNAVAILABLE, JOB_FAILED, NOT_CONFIGURED};
use api::snapshot::{BEFORE_DELETION, Database, FINAL, FORMAT, Stored};
use api::time_to_live::{DELETION_PROTECTION, is_protected};
use cluster_api::ValidationError;
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use kube::ResourceExt as _;
use snapshot_client::JobState;
use snapshot_format::{Cause, Failure, Report};
use snapshot_jobs::{Outcome, Source};
use workload::Reach;

use super::Refusal;
use super::observe::Observed;
use super::record::{AttemptRecord, Stage};
use super::source::Blocker;
use crate::retention;
use crate::subject::{State, Subject};

/// A Snapshot may be applied together with the change of its cluster, which passes through other controllers first.
pub const FOR_SPEC: SignedDuration = SignedDuration::from_secs(15);
/// Long enough for a cluster to start.
const FOR_DATABASE: SignedDuration = SignedDuration::from_mins(10);
/// Longer than a Job may run. One in another cluster is not ours alone, and could be kept from ending or from being seen.
const FOR_DISTANT_JOB: SignedDuration = SignedDuration::from_mins(70);

#[derive(Clone, Debug, PartialEq)]
pub enum Step {
    Settled,
    /// The Snapshot needs a slot to read this database.
    Queue(Database),
    Wait(String),
    /// A Job runs: what it says, and when to look again.
    Follow(Stage, String, Option<Timestamp>),
    /// Why retention could not delete the files.
    NotDeleted(String),
    Delete,
    Act(Action),
}

#[derive(Clone, Debug, PartialEq)]
pub enum Action {
    /// Seals the keys, and creates this record.
    Begin(Box<AttemptRecord>),
    StartJob(Stage),
    /// Replaces the record.
    Advance(Box<AttemptRecord>),
    /// Writes `spec.stored`.
    Complete,
    /// Ends the Snapshot for good, or the request for its purge.
    Fail(Refusal),
    RemoveJob(Stage),
    RemoveRecord,
    /// Exempts it from retention.
    Keep,
}

pub fn decide(observed: &Observed) -> Step {
    let is_purged = observed.snapshot.is_to_be_purged() && !observed.snapshot.is_pending();
    if (observed.is_filtered && observed.subject.is_none() && !is_purged)
        || observed.snapshot.metadata.deletion_timestamp.is_some()
    {
        return Step::Settled;
    }
    if !observed.snapshot.is_pending() {
        return finished(observed);
    }
    let record = match &observed.record {
        Some((record, _)) => record,
        None if observed.jobs.is_empty() => return upload(observed),
        // A new record could have another key than the file of that Job.
        None => {
            return fail(Refusal(
                JOB_FAILED,
                "The Secret with its keys was deleted; create a new Snapshot".to_owned(),
            ));
        }
    };
    let began = record.draft.taken_at.as_ref().map_or(observed.now, |time| time.0);
    match observed.hosting_blocker() {
        Some(Blocker::NotYet(why)) => return unavailable(observed, began + FOR_DISTANT_JOB, why),
        Some(Blocker::Never(refusal)) => return fail(refusal.clone()),
        None => {}
    }
    let outcome = match &observed.node_job {
        Some(Reach::Yes(Outcome::Running { .. })) if observed.now >= began + FOR_DISTANT_JOB => {
            let why = "The Job in the workload cluster has not ended; check the controllers of that cluster";
            return fail(Refusal(JOB_FAILED, why.to_owned()));
        }
        Some(Reach::Yes(outcome)) => Some(outcome),
        Some(Reach::No(why)) => return unavailable(observed, began + FOR_DATABASE, why),
        None => observed.job(record.stage).map(|job| &job.outcome),
    };
    match outcome {
        Some(Outcome::Running { message, requeue }) => Step::Follow(record.stage, message.clone(), *requeue),
        Some(Outcome::Failed(failure)) => after_failure(observed, record, failure),
        Some(Outcome::Done(report)) => advance(record, report),
        None if matches!(record.stage, Stage::Take | Stage::TakeOnNode) => upload(observed),
        None => Step::Act(Action::StartJob(record.stage)),
    }
}

/// A gateway that drops the condition spoils the signature, and so does the program in an older `--snapshot-image`. Stores
/// report that in several ways.
fn after_failure(observed: &Observed, record: &AttemptRecord, failure: &Failure) -> Step {
    let job = observed.job(record.stage).map(|job| job.uid.clone());
    let may_be_the_condition = record.stage != Stage::ReadBack
        && matches!(failure.cause, Cause::WrongCredentials | Cause::InvalidStore | Cause::AccessDenied);
    match &record.refused_job {
        // This also removes a Job in the workload cluster.
        None if may_be_the_condition => Step::Act(Action::Advance(Box::new(AttemptRecord {
            refused_job: Some(job.unwrap_or_default()),
            ..record.clone()
        }))),
        Some(_) if record.refused_job == job => Step::Act(Action::RemoveJob(record.stage)),
        _ => fail(Refusal(JOB_FAILED, failure.to_string())),
    }
}

fn advance(record: &AttemptRecord, report: &Report) -> Step {
    let stage = match record.stage {
        Stage::TakeOnNode => Stage::ReadBack,
        Stage::Take | Stage::ReadBack => Stage::StoreManifest,
        Stage::StoreManifest | Stage::DeleteFiles => return Step::Act(Action::Complete),
    };
    let draft = Stored {
        sha256: report.sha256.clone(),
        size: i64::try_from(report.size).unwrap_or(i64::MAX),
        etcd_version: report.etcd_version.clone().or_else(|| record.draft.etcd_version.clone()),
        ..record.draft.clone()
    };
    Step::Act(Action::Advance(Box::new(AttemptRecord {
        stage,
        draft,
        refused_job: record.refused_job.clone(),
    })))
}

fn upload(observed: &Observed) -> Step {
    let (snapshot, requested) = (&observed.snapshot, observed.snapshot.time());
    let cluster = &snapshot.spec.cluster_name;
    let refuse = |reason, why| {
        if observed.now < requested + FOR_SPEC { Step::Wait(why) } else { fail(Refusal(reason, why)) }
    };
    let Some(subject) = &observed.subject else {
        let why = format!(
            "This namespace has no cluster {cluster} with a k0smotron control plane; check spec.clusterName"
        );
        return refuse(CLUSTER_NOT_FOUND, why);
    };
    let storage = match subject.source {
        Ok(storage) => storage,
        Err((reason, why)) => return fail(Refusal(reason, why.to_owned())),
    };
    let backup = match subject.backup.as_ref().map(|backup| (backup, backup.errors())) {
        Some((backup, errors)) if errors.is_empty() => backup,
        Some((_, errors)) => return refuse(NOT_CONFIGURED, ValidationError::join(&errors)),
        None => {
            return refuse(
                NOT_CONFIGURED,
                format!("Cluster {cluster} has no bucket; set spec.backup of its control plane"),
            );
        }
    };
    match subject.state {
        _ if matches!(snapshot.trigger(), Some(FINAL | BEFORE_DELETION)) => {}
        State::Hibernated => {
            return refuse(DATABASE_UNAVAILABLE, format!("Cluster {cluster} is hibernated; wake it first"));
        }
        State::Restoring => {
            return unavailable(observed, requested + FOR_DATABASE, "the cluster is being restored");
        }
        State::Serving | State::Other => {}
    }
    let database = observed.hosting_blocker().map(Err).or(observed.database.as_ref().map(Result::as_ref));
    let found = match (database, &observed.record) {
        (None, _) => return Step::Queue(storage),
        (Some(Err(Blocker::NotYet(why))), _) => return unavailable(observed, requested + FOR_DATABASE, why),
        (Some(Err(Blocker::Never(refusal))), _) => return fail(refusal.clone()),
        (Some(Ok(found)), Some((record, _))) if found.data_id != record.draft.data_id => {
            let why = format!("Cluster {cluster} has been replaced; create a new Snapshot");
            return fail(Refusal(DATABASE_UNAVAILABLE, why));
        }
        // The Job would run in the wrong cluster.
        (Some(Ok(found)), Some((record, _))) if first_stage(&found.source) != record.stage => {
            let why = format!(
                "The controllers of {cluster} have gained or lost their kubelets; create a new Snapshot"
            );
            return fail(Refusal(DATABASE_UNAVAILABLE, why));
        }
        (Some(Ok(_)), Some((record, _))) => return Step::Act(Action::StartJob(record.stage)),
        (Some(Ok(found)), None) => found.clone(),
    };
    let (prefix, uid) = (backup.s3.prefix.as_deref().unwrap_or_default(), snapshot.uid().unwrap_or_default());
    let draft = Stored {
        format: FORMAT,
        s3: backup.s3.spelled_out(),
        encryption_secret_name: backup.encryption_secret_name.clone(),
        path: snapshot_format::file_path(prefix, &subject.namespace, cluster, &snapshot.name_any(), &uid),
        taken_at: Some(Time(observed.now)),
        storage,
        version: found.version,
        etcd_prefix: found.etcd_prefix,
        endpoint: found.endpoint,
        network: found.network,
        data_id: found.data_id,
        ..Stored::default()
    };
    let stage = first_stage(&found.source);
    Step::Act(Action::Begin(Box::new(AttemptRecord { stage, draft, refused_job: None })))
}

fn first_stage(source: &Source) -> Stage {
    match source {
        Source::HostedEtcd { .. } | Source::HostedSqlite { .. } | Source::RemoteEtcd { .. } => Stage::Take,
        Source::NodeEtcd { .. } | Source::NodeSqlite { .. } => Stage::TakeOnNode,
    }
}

fn unavailable(observed: &Observed, deadline: Timestamp, why: &str) -> Step {
    let cluster = &observed.snapshot.spec.cluster_name;
    let why = format!("Cannot read the database: {why}; see kubectl k0smotron describe {cluster}");
    if observed.now < deadline { Step::Wait(why) } else { fail(Refusal(DATABASE_UNAVAILABLE, why)) }
}

fn fail(refusal: Refusal) -> Step {
    Step::Act(Action::Fail(refusal))
}

fn finished(observed: &Observed) -> Step {
    if let Some((stage, _)) = observed.jobs.iter().find(|(stage, _)| *stage != Stage::DeleteFiles) {
        return Step::Act(Action::RemoveJob(*stage));
    }
    if observed.record.is_some() {
        return Step::Act(Action::RemoveRecord);
    }
    if observed.snapshot.is_to_be_purged() {
        return purge(observed);
    }
    let (name, subject, all) = (observed.snapshot.name_any(), observed.subject.as_ref(), &observed.siblings);
    let next = subject.and_then(|subject| retention::next_to_expire(subject, &observed.neighbours, all));
    let has_expired = next.is_some_and(|next| next.name_any() == name);
    let last_success = subject.and_then(|subject| subject.last_success(all)).map(api::Snapshot::time);
    match observed.job(Stage::DeleteFiles).map(|job| (&job.outcome, job.created)) {
        None if subject.is_some_and(|it| retention::must_be_marked(it, &observed.snapshot)) => {
            Step::Act(Action::Keep)
        }
        None if has_expired => match observed.hosting_blocker() {
            Some(Blocker::NotYet(why)) => Step::Wait((*why).to_owned()),
            Some(Blocker::Never(Refusal(_, why))) => Step::NotDeleted(why.clone()),
            None => Step::Act(Action::StartJob(Stage::DeleteFiles)),
        },
        None if subject.is_some_and(|subject| retention::is_old_failure(subject, all, &name)) => Step::Delete,
        None => Step::Settled,
        Some((Outcome::Done(_), _)) => Step::Delete,
        // A Job that is stopped may have deleted the file already, so only a restore is worth that doubt.
        Some((Outcome::Running { message, requeue }, _))
            if observed.neighbours.iter().all(|it| it.restore.as_ref() != Some(&name)) =>
        {
            Step::Follow(Stage::DeleteFiles, message.clone(), *requeue)
        }
        Some((Outcome::Failed(why), started)) if has_expired && last_success <= Some(started) => {
            Step::NotDeleted(why.to_string())
        }
        Some(_) => Step::Act(Action::RemoveJob(Stage::DeleteFiles)),
    }
}

fn purge(observed: &Observed) -> Step {
    let (snapshot, refuse) = (&observed.snapshot, |why: String| fail(Refusal(NOT_DELETED, why)));
    let needs_it = |it: &&Subject| it.state == State::Restoring && it.restore == snapshot.metadata.name;
    match observed.job(Stage::DeleteFiles).map(|job| &job.outcome) {
        Some(Outcome::Done(_)) => Step::Delete,
        Some(Outcome::Failed(why)) => refuse(why.to_string()),
        Some(Outcome::Running { message, requeue }) => {
            Step::Follow(Stage::DeleteFiles, message.clone(), *requeue)
        }
        None if is_protected(&snapshot.metadata) => {
            refuse(format!("The Snapshot is protected; remove its label {DELETION_PROTECTION}"))
        }
        None if snapshot.spec.stored.is_none() => Step::Delete,
        None if snapshot.own_file().is_none() => refuse(
            "Its file was not stored by this Snapshot; delete the Snapshot, and the file with the store's tools".to_owned(),
        ),
        None if let Some(Subject { cluster, .. }) = observed.neighbours.iter().find(needs_it) => {
            refuse(format!("Cluster {cluster} is being restored from it; try again afterwards"))
        }
        None => match observed.hosting_blocker() {
            Some(Blocker::NotYet(why)) => Step::Wait((*why).to_owned()),
            Some(Blocker::Never(refusal)) => fail(refusal.clone()),
            None => Step::Act(Action::StartJob(Stage::DeleteFiles)),
        },
    }
}

impl Observed {
    pub fn job(&self, stage: Stage) -> Option<&JobState> {
        self.jobs.iter().find(|(of, _)| *of == stage).map(|(_, job)| job)
    }
}
