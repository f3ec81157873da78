//! The rules of a restore, in order.

use api::backup::REINITIALIZE;
use api::snapshot::Stored;
use kube::ResourceExt;
use membership::Members;
use snapshot_jobs::Outcome;
use workload::Reach;

use super::stored::{Phase, RECORD, Run};
use crate::observed::{Observed, OwnMachine};
use crate::preflight::{creation_blocker, spec_blocker};

#[derive(Clone, Debug, PartialEq)]
pub enum Step {
    /// No restore is asked for, or it is not confirmed.
    Idle,
    WaitForSnapshot,
    Refuse(String),
    Begin(Run),
    StartCopy,
    /// The Job says this.
    WaitForCopy(String),
    /// Record why the Job has failed, or cannot start.
    RecordFailure(String),
    /// Record the checksum of the copy.
    RecordCopy(String),
    RemoveCopyJob,
    RestoreKeys,
    RestoreKeyring,
    WaitForUser,
    /// Record the point of no return.
    Commit,
    Release,
    Enter(Phase),
    /// The rules for a new cluster create the first controller.
    Found,
    /// Delete what the database holds of former controllers, and record the success.
    Tidy,
    StartDiscard,
    WaitForDiscard,
    /// With the reason why the copy may be left in the bucket.
    End(Option<String>),
}

impl Step {
    /// Whether the rules for members must wait. A cluster that serves is repaired as usual until its Snapshot is checked.
    pub fn holds(&self, observed: &Observed) -> bool {
        match observed.restore.record.run.as_ref().map(|run| run.phase) {
            Some(Phase::Checked | Phase::Releasing | Phase::Founding) => *self != Self::Found,
            _ => is_new(observed) && observed.object.spec.snapshot_to_restore().is_some(),
        }
    }
}

/// The next step:
///
/// 1. A restore begins if it is confirmed, or if the cluster is new and would be no copy of another one.
/// 2. It is given up if that ends before the point of no return, and later if the user asks for another one.
/// 3. A Job checks the Snapshot and stores the copy. Missing keys come from the Snapshot only after that.
/// 4. The user has deleted all Machines, and a new one could be created: record the point of no return.
/// 5. The Machines are released without a leave. When they are gone, the keyring gets the keys of the Snapshot, and
///    the first controller is created.
/// 6. It has started: delete the objects of former controllers, before anybody joins.
/// 7. Delete the copy. A failure of that is only reported, but a session is waited for briefly.
pub fn decide(observed: &Observed, facts: &membership::Facts) -> Step {
    let own = &observed.restore;
    // Without the record it is unknown whether the point of no return has passed, so no step is safe.
    if let Some(why) = &own.unreadable {
        return Step::Refuse(format!(
            "the annotation {RECORD} cannot be read ({why}); remove it together with {REINITIALIZE}"
        ));
    }
    let Some(run) = &own.record.run else { return begin(observed) };
    let asked = request(observed);
    match run.phase {
        // The restore has replaced no data yet, so a withdrawn or changed request cancels it.
        Phase::Checking | Phase::Checked if asked.as_ref().is_none_or(|it| it.id != run.id) => {
            Step::Enter(Phase::Discarding)
        }
        // The former data may be gone, so a withdrawn request cancels nothing. Only another request replaces this one.
        Phase::Releasing | Phase::Founding
            if asked
                .as_ref()
                .is_some_and(|it| it.snapshot != run.snapshot || is_confirmed(observed, &it.id)) =>
        {
            Step::Enter(Phase::Discarding)
        }
        Phase::Checking => refusal(observed).unwrap_or_else(|| check(observed, run)),
        // The check is over or cancelled. Its Job goes first, so that it cannot store a copy after the discard.
        _ if own.copy.is_some() => Step::RemoveCopyJob,
        Phase::Checked => prepare(observed).unwrap_or_else(|| commit(observed, facts)),
        // The founder waits until all former Machines are gone, so that two databases never serve the same cluster.
        Phase::Releasing if observed.machines.is_empty() => Step::Enter(Phase::Founding),
        Phase::Releasing => Step::Release,
        Phase::Founding if observed.machines.is_empty() => {
            prepare(observed).unwrap_or_else(|| found(observed))
        }
        // The restored database lists the former controllers. Their objects can be deleted once the founder serves.
        Phase::Founding if !observed.awaits_founder() && Members::of(facts).is_some() => Step::Tidy,
        Phase::Founding => Step::Found,
        Phase::Discarding => match own.discard.as_ref().map(|job| &job.outcome) {
            // A missing session may pass, so record a deadline and wait until then before the copy is left behind.
            None if own.lacks_session && run.retry.is_none() => {
                Step::RecordFailure(own.inaccessible.clone().unwrap_or_default())
            }
            None if own.lacks_session && Some(observed.now) < run.retry => Step::WaitForDiscard,
            None if own.inaccessible.is_some() => Step::End(own.inaccessible.clone()),
            None => Step::StartDiscard,
            Some(Outcome::Running { .. }) => Step::WaitForDiscard,
            Some(Outcome::Done(_)) => Step::End(None),
            // A copy that stays in the bucket loses no data, so the failure does not hold up the end of the restore.
            Some(Outcome::Failed(failure)) => Step::End(Some(failure.to_string())),
        },
    }
}

/// The value of the annotation that confirms the next restore of this Snapshot.
pub fn confirmation(observed: &Observed, snapshot: &str) -> String {
    let uid = observed.object.uid().unwrap_or_default();
    api::restore::confirmation(&uid, snapshot, observed.restore.record.restores)
}

pub fn is_new(observed: &Observed) -> bool {
    !observed.is_initialized() && observed.machines.is_empty() && observed.others.is_empty()
}

fn is_confirmed(observed: &Observed, id: &str) -> bool {
    observed.object.annotations().get(REINITIALIZE).is_some_and(|given| given == id)
}

fn request(observed: &Observed) -> Option<Run> {
    let snapshot = observed.object.spec.snapshot_to_restore()?;
    let id = confirmation(observed, snapshot);
    // A new cluster has no data to lose. It needs a confirmation only if it would be a copy of a cluster that exists.
    (is_confirmed(observed, &id) || (is_new(observed) && !observed.restore.has_original)).then(|| Run {
        snapshot: snapshot.to_owned(),
        id,
        ..Run::default()
    })
}

/// Rule 1. The Snapshot of a past restore may be gone or outdated by now, which is no problem.
pub fn begin(observed: &Observed) -> Step {
    let (own, asked) = (&observed.restore, request(observed));
    let name = observed.object.spec.snapshot_to_restore();
    if name.is_none() || (asked.is_none() && own.record.restored.as_deref() == name) {
        return Step::Idle;
    }
    if !observed.errors.is_empty() {
        return Step::Refuse(cluster_api::ValidationError::join(&observed.errors));
    }
    if let Some((_, why)) = own.named.as_ref().and_then(api::Snapshot::failure) {
        return Step::Refuse(format!("it has failed ({why}); choose one that is Ready"));
    }
    match own.named.as_ref().and_then(|it| it.spec.stored.as_ref()) {
        None => Step::WaitForSnapshot,
        Some(stored) => {
            misfit(observed, stored).map(Step::Refuse).or(asked.map(Step::Begin)).unwrap_or(Step::Idle)
        }
    }
}

fn refusal(observed: &Observed) -> Option<Step> {
    let own = &observed.restore;
    let desired = observed.object.spec.key_generation();
    let keys =
        encryption::misfit(observed.cluster_name(), desired, observed.keyring.found(), own.sealed.as_ref());
    own.inaccessible.as_ref().or(own.misfit.as_ref()).cloned().or(keys).map(Step::Refuse)
}

/// Rule 3.
fn check(observed: &Observed, run: &Run) -> Step {
    let pauses = run.retry.is_some_and(|at| observed.now < at);
    match observed.restore.copy.as_ref().map(|job| &job.outcome) {
        Some(Outcome::Done(report)) => Step::RecordCopy(report.sha256.clone()),
        Some(Outcome::Running { message, .. }) => Step::WaitForCopy(message.clone()),
        // A failed Job is removed only after its failure is recorded, so that the cause and the delay are not lost.
        Some(Outcome::Failed(_)) if pauses => Step::RemoveCopyJob,
        Some(Outcome::Failed(failure)) => Step::RecordFailure(failure.to_string()),
        None if pauses => Step::Refuse(run.failure.clone().unwrap_or_default()),
        None => Step::StartCopy,
    }
}

fn prepare(observed: &Observed) -> Option<Step> {
    refusal(observed).or_else(|| observed.restore.lacks_keys.then_some(Step::RestoreKeys))
}

/// Rule 4. Without Machines there is nothing to lose.
fn commit(observed: &Observed, facts: &membership::Facts) -> Step {
    let blocker = spec_blocker(observed).or_else(|| creation_blocker(observed));
    // The former Machines hold the only live data, so they are not released while no successor could be created.
    match blocker.filter(|_| !observed.machines.is_empty()) {
        Some((_, why)) => Step::Refuse(why),
        // The controller never deletes a Machine for a restore: the user gives up the data by deleting all of them.
        None if facts.active().next().is_some() => Step::WaitForUser,
        None => Step::Commit,
    }
}

/// Rule 5. An invalid spec creates no Machine.
fn found(observed: &Observed) -> Step {
    let is_ready =
        observed.keyring.ring().is_some_and(|it| it.is_ready_for(observed.restore.sealed.as_ref()));
    // The founder cannot read the restored Secrets unless the keyring has the keys of the Snapshot.
    if is_ready || observed.key_generation().is_none() { Step::Found } else { Step::RestoreKeyring }
}

pub fn misfit(observed: &Observed, stored: &Stored) -> Option<String> {
    let spec = &observed.object.spec;
    let Some(database) = spec.database() else {
        return Some(
            "this cluster has a data source or an external etcd; restore that database with its own tools"
                .into(),
        );
    };
    if stored.etcd_prefix.is_some() {
        return Some(
            "it was taken from a hosted control plane's etcd, whose keys have a prefix; restore it into a \
             hosted cluster"
                .into(),
        );
    }
    stored.misfit(database, &spec.k0s_version()?, None).or_else(|| {
        let config = spec.k0s_config_spec.cluster_config().ok()?;
        let quota = config.get("storage.etcd.extraArgs.quota-backend-bytes").map(ToString::to_string);
        let quota = quota.as_deref().map(|it| it.trim_matches('"'));
        stored.exceeds_quota(quota, "spec.k0sConfigSpec.k0s.spec.storage.etcd.extraArgs")
    })
}

/// A former controller may still answer at the endpoint, and the restored objects may have the founder's address. So a
/// cluster counts as that of the founder only once it shows its name.
pub fn hide_strangers(observed: &mut Observed) {
    let Some(shown) = observed.controllers().filter(|_| observed.awaits_founder()) else { return };
    let is_shown = |machine: &OwnMachine| {
        match machine.k0s_config().and_then(|config| config.text("storage.etcd.extraArgs.name")) {
            Some(name) => shown.members.iter().flatten().any(|member| member.name == name),
            // Without autopilot there are no ControlNodes.
            None => shown.control_nodes.is_empty() || observed.control_node(machine.name()).is_some(),
        }
    };
    if !observed.machines.iter().any(is_shown) {
        let why = "the cluster that answers at the endpoint does not list the restored controller yet; if this \
             lasts, stop k0s on the former hosts";
        observed.workload = Reach::No(why.to_owned());
    }
}
