//! The steps that only a restore has: its check, its point of no return, and the new volume.

use api::backup::REINITIALIZE;
use api::reasons::cluster::restoring as reasons;
use api::restore::AwaitedDeletion;
use cluster_api::Reason;
use k0s::digest;
use serde_json::json;
use snapshot_jobs::{Outcome, job_name};

use super::new_volume;
use super::phases::{DataStep, DesiredJob, RETRY, Restore, Rules};
use super::request;
use crate::observed::data_record::{CREATED_FOR, DataPhase, DataRecord};
use crate::observed::facts::{Object, PvcFact};
use crate::preflight::keys;
use crate::storage::{claims, copies};

impl Rules<'_> {
    /// What is still to do before a Snapshot is known to be usable.
    pub(crate) fn unless_checked(self, snapshot: &str) -> Option<Restore> {
        let Self { observed, desired, record, .. } = self;
        let Some(stored) = observed.stored(snapshot) else {
            let why = match observed.restore.snapshots.get(snapshot).map(api::Snapshot::failure) {
                Some(Some(_)) => {
                    return Some(self.failure(snapshot, "it has failed; choose one that is Ready"));
                }
                Some(None) => "is still being taken",
                None => {
                    "does not exist in this namespace; correct the name, or apply its manifest from the bucket"
                }
            };
            return Some(Restore::report(
                reasons::WAITING_FOR_SNAPSHOT,
                format!("Snapshot {snapshot} {why}"),
            ));
        };
        if let Err(why) = request::fit(observed, desired, stored, request::is_copy(observed, snapshot)) {
            return Some(self.failure(snapshot, &why));
        }
        // The record names a Snapshot only after its check has passed. In `Starting` it names that of the last restore.
        if record.phase != DataPhase::Starting && record.snapshot.as_deref() == Some(snapshot) {
            return None;
        }
        let inputs = json!([
            request::confirmation(observed, snapshot),
            stored.sha256,
            new_volume::capacity(observed, desired)
        ]);
        self.unless_done(snapshot, reasons::CHECKING, &digest(&inputs))
    }

    /// The last steps that a user can cancel.
    pub(crate) fn before_replacing(self, snapshot: &str) -> Restore {
        let Self { observed, desired, record, .. } = self;
        if let Some(waiting) = self.unless_checked(snapshot) {
            return waiting;
        }
        if record.snapshot.is_none() {
            return Restore::record(DataRecord { snapshot: Some(snapshot.to_owned()), ..record.clone() });
        }
        // The manager deletes only PVCs whose data is in the final Snapshot, or that have none. Any other may be the
        // last copy of something, so the user must delete it (H-91).
        let (expendable, others): (Vec<_>, Vec<_>) = claims::replaced_by_restore(observed, desired)
            .partition(|claim| copies::is_expendable(observed, claim));
        let waiting = self.unless_down().or_else(|| self.unless_deleted_by_user(&others));
        waiting.unwrap_or_else(|| self.commit(snapshot, &expendable))
    }

    fn commit(self, snapshot: &str, released: &[&Object<PvcFact>]) -> Restore {
        let mut record = self.record.clone();
        (record.phase, record.snapshot) = (DataPhase::Replacing, Some(snapshot.to_owned()));
        // Releasing by uid ensures that a PVC which takes the same name later is never deleted.
        record.released.extend(released.iter().map(|claim| claim.uid.clone()));
        if let Some(stored) = self.observed.stored(snapshot) {
            record.prefix = stored.etcd_prefix.clone().unwrap_or(record.prefix);
            // A copy keeps an id of its own, or its retention would delete the Snapshots of the original.
            if request::is_copy(self.observed, snapshot) {
                record.copy_of = Some(stored.data_id.clone());
            } else if !self.observed.restore.has_twin {
                record.id.clone_from(&stored.data_id);
            }
        }
        Restore::record(record)
    }

    pub(crate) fn replacing(self) -> Restore {
        let Self { observed, desired, record, target } = self;
        let Some(snapshot) = target else {
            let message =
                format!("ConfigMap {} names no Snapshot; restore one again", desired.names.data_record());
            return Restore::report(reasons::RESTORE_FAILED, message);
        };
        // Nothing is deleted or filled while the Snapshot is unusable, or while a pod could still use the volumes.
        if let Some(waiting) = self.unless_checked(snapshot).or_else(|| self.unless_down()) {
            return waiting;
        }
        let restore = request::confirmation(observed, record.snapshot.as_deref().unwrap_or_default());
        let is_released = |claim: &Object<PvcFact>| claim.deleting || record.released.contains(&claim.uid);
        let (new, old): (Vec<_>, Vec<_>) = claims::replaced_by_restore(observed, desired)
            .partition(|claim| claim.annotation(CREATED_FOR) == Some(&restore) && !is_released(claim));
        // The user has chosen another Snapshot. A PVC of the abandoned restore has only data from a Snapshot, so it is
        // released too.
        if record.snapshot.as_deref() != Some(snapshot) {
            return self.commit(snapshot, &new);
        }
        if let Some(claim) = old.iter().filter(|claim| is_released(claim)).min_by_key(|claim| claim.deleting)
        {
            let waiting = Restore::report(
                reasons::DELETING_VOLUMES,
                format!("waiting for PVC {} to be deleted", claim.name),
            );
            return if claim.deleting { waiting } else { waiting.with(DataStep::DeleteClaims) };
        }
        // An old PVC that is not released may have data that no Snapshot has, and a pod would start on it.
        if let Some(waiting) = self.unless_deleted_by_user(&old) {
            return waiting;
        }
        let filling =
            Restore::report(reasons::FILLING_VOLUME, format!("preparing a PVC for Snapshot {snapshot}"));
        // The keys come before the data, which no API server could use without its CAs and encryption keys.
        if !request::missing_keys(observed, desired).is_empty() || keys::lacks_restored_keys(observed) {
            return filling.with(DataStep::RestoreKeys(snapshot.to_owned()));
        }
        let Some(claim) = new.first() else { return filling.with(DataStep::CreateClaim(restore)) };
        self.unless_done(snapshot, reasons::FILLING_VOLUME, &digest(&json!(claim.uid))).unwrap_or_else(|| {
            let mut next = DataRecord {
                phase: DataPhase::Starting,
                snapshot: record.snapshot.clone(),
                ..record.serving()
            };
            // Waking up from its own final Snapshot, as after a move, is not counted as a restore: the cluster goes on
            // where it stopped, and its tokens stay valid.
            if record.final_snapshot != record.snapshot || observed.spec.snapshot_to_restore() == target {
                (next.restores, next.restored) = (record.restores.saturating_add(1), record.snapshot.clone());
                (next.has_old_tokens, next.moved_with) = (true, None);
                next.copied_at =
                    request::is_copy(observed, snapshot).then_some(observed.now).or(record.copied_at);
            } else {
                next.moved_with.clone_from(&record.snapshot);
            }
            filling.with(DataStep::Finish(Box::new(next)))
        })
    }

    fn unless_deleted_by_user(self, claims: &[&Object<PvcFact>]) -> Option<Restore> {
        claims.first()?;
        let why = if copies::are_in_bucket(self.observed) {
            "PVCs from before this restore still exist, and cannot be reused; to continue,".to_owned()
        } else {
            format!(
                "there is no final Snapshot of the present data in these PVCs; to keep the data, remove the \
                 annotation {REINITIALIZE} from the control plane. To discard it,"
            )
        };
        let names: Vec<_> = claims.iter().map(|claim| &*claim.name).collect();
        let (namespace, names) = (&self.observed.metadata.namespace, names.join(" "));
        let place = if self.observed.metadata.root_owner.is_some() { " in the hosting cluster" } else { "" };
        let message =
            format!("{why} save what you need and run{place}: kubectl delete pvc -n {namespace} {names}");
        // A PVC of a user may lack the labels by which PVCs are watched.
        let timer = self.observed.now.checked_add(RETRY).ok();
        let in_the_way =
            claims.iter().map(|it| AwaitedDeletion { name: it.name.clone(), uid: it.uid.clone() }).collect();
        Some(Restore { in_the_way, timer, ..Restore::report(reasons::WAITING_FOR_VOLUME_DELETION, message) })
    }

    /// What to wait for until a Job has succeeded. One that has failed stays for a while, so that users see why.
    fn unless_done(self, snapshot: &str, reason: Reason, inputs: &str) -> Option<Restore> {
        let fills = reason == reasons::FILLING_VOLUME;
        let suffix = format!("{}-{}", if fills { "restore" } else { "check" }, &inputs[..8]);
        let name = job_name(&self.desired.names.control_plane(), &suffix);
        let running = |what: &str| Restore::report(reason, format!("Snapshot {snapshot}: {what}"));
        let job = self.observed.restore.jobs.iter().find(|job| job.name == name);
        let state = match job.map(|job| (&job.outcome, job.failed_since)) {
            None => running(&format!("Job {name} is being created")),
            Some((Outcome::Done(_), _)) => return None,
            Some((Outcome::Running { message, requeue }, _)) => {
                Restore { timer: *requeue, ..running(message) }
            }
            Some((Outcome::Failed(failure), since)) => {
                let failed = self.failure(snapshot, &failure.to_string());
                let again = since.unwrap_or(self.observed.now).checked_add(RETRY * 2).ok();
                if again <= Some(self.observed.now) {
                    return Some(failed);
                }
                Restore { timer: again, ..failed }
            }
        };
        Some(Restore { job: Some(DesiredJob { name, snapshot: snapshot.to_owned(), fills }), ..state })
    }

    fn failure(self, snapshot: &str, why: &str) -> Restore {
        let reason = if self.record.phase == DataPhase::Replacing {
            reasons::RESTORE_FAILED
        } else {
            reasons::REFUSED
        };
        // The Secrets of a Snapshot are not watched.
        let timer = self.observed.now.checked_add(RETRY / 4).ok();
        Restore { timer, ..Restore::report(reason, format!("Snapshot {snapshot} cannot be restored: {why}")) }
    }
}
