//! The next step of a restore, or of a hibernation with a final Snapshot. A move is such a hibernation, and a restore
//! where the cluster wakes up. Each phase is recorded before anything follows from it:
//!
//! 1. `Serving`: stop for a hibernation, or for a restore whose Snapshot has passed its check (H-90).
//! 2. `Stopping`: when the API servers are gone and etcd has a quorum, take the final Snapshot (H-92).
//! 3. `Stopped`: with nothing to restore, forget the final Snapshot before any pod starts (H-93). Otherwise wait until
//!    all pods are gone, and all PVCs that may be the last copy of something (H-91).
//! 4. `Replacing`: delete the other PVCs, and fill a new one.
//! 5. `Starting`: wait for an API server, and until a copy is separated from its original (H-170).

use api::backup::REINITIALIZE;
use api::reasons::cluster::restoring as reasons;
use api::restore::AwaitedDeletion;
use cluster_api::Reason;
use jiff::{SignedDuration, Timestamp};
use k0s::digest;
use serde_json::json;

use super::request;
use crate::desired::Desired;
use crate::hibernation;
use crate::observed::Observed;
use crate::observed::data_record::{DataPhase, DataRecord};
use crate::observed::etcd_readiness::EtcdReadiness;
use crate::observed::history::is_restored;
use crate::observed::names::short;
use crate::preflight::stopping::unless_gone;
use crate::resources::script;
use crate::storage::{claims, copies, deleted};

/// For so long a hibernation asks for a final Snapshot. One that is being taken by then is waited for.
const FINAL_TIMEOUT: SignedDuration = SignedDuration::from_mins(10);
/// The pause after a failure, and the time for which a restore waits for a quorum that it may be meant to bring back.
pub(crate) const RETRY: SignedDuration = SignedDuration::from_mins(1);

/// A write that is the only one of its reconcile.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DataStep {
    /// Change the record.
    Record(Box<DataRecord>),
    /// Repeat the record in the annotations of the Cluster.
    Annotate,
    /// Ask for the final Snapshot of this name.
    TakeFinal(String),
    /// Delete the PVCs that the record releases.
    DeleteClaims,
    /// Take the missing CAs and encryption keys from this Snapshot.
    RestoreKeys(String),
    /// Create the PVC for this restore.
    CreateClaim(String),
    /// Make the filled PVC the database, and then change the record.
    Finish(Box<DataRecord>),
}

/// A Job that should exist.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DesiredJob {
    pub name: String,
    /// The Snapshot that the Job reads.
    pub snapshot: String,
    /// Whether the Job fills the PVC. Otherwise it only checks the Snapshot.
    pub fills: bool,
}

/// What follows from the record.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Restore {
    /// The next write.
    pub step: Option<DataStep>,
    /// The Job that is needed. All others are deleted.
    pub job: Option<DesiredJob>,
    /// What is going on, with a reason of the condition `Restoring`.
    pub progress: Option<(Reason, String)>,
    /// The PVCs or pods that only the user may delete.
    pub in_the_way: Vec<AwaitedDeletion>,
    /// When time alone changes something.
    pub timer: Option<Timestamp>,
}

impl Restore {
    pub fn of(observed: &Observed, desired: &Desired<'_>) -> Self {
        let Some(record) = observed.data_record() else { return Self::default() };
        let rules = Rules { observed, desired, record, target: request::target(observed) };
        let is_repeated =
            |(key, value): &(&str, Option<String>)| observed.metadata.annotations.get(*key) == value.as_ref();
        let is_cancelled = record.snapshot.is_some() && record.snapshot.as_deref() != rules.target;
        let next = match record.phase {
            DataPhase::Serving | DataPhase::Starting => rules.serving(),
            DataPhase::Replacing => rules.replacing(),
            // The user has withdrawn the request or named another Snapshot. Nothing has been deleted before
            // `Replacing`, so the restore can still be cancelled.
            _ if is_cancelled => Self::record(DataRecord { snapshot: None, ..record.clone() }),
            DataPhase::Stopping => rules.stopping(),
            DataPhase::Stopped => rules.stopped(),
        };
        if record.annotations(&observed.metadata).iter().all(is_repeated) {
            next
        } else {
            next.with(DataStep::Annotate)
        }
    }

    pub(crate) fn record(record: DataRecord) -> Self {
        Self::default().with(DataStep::Record(Box::new(record)))
    }

    pub(crate) fn report(reason: Reason, message: impl Into<String>) -> Self {
        Self { progress: Some((reason, message.into())), ..Self::default() }
    }

    fn stopping((message, timer): (String, Option<Timestamp>)) -> Self {
        Self { timer, ..Self::report(reasons::STOPPING, message) }
    }

    pub(crate) fn with(self, step: DataStep) -> Self {
        Self { step: Some(step), ..self }
    }
}

/// What each phase looks at.
#[derive(Clone, Copy)]
pub(crate) struct Rules<'a> {
    pub observed: &'a Observed,
    pub desired: &'a Desired<'a>,
    pub record: &'a DataRecord,
    /// The Snapshot to restore.
    pub target: Option<&'a str>,
}

impl Rules<'_> {
    fn serving(self) -> Restore {
        let Self { observed, record, target, .. } = self;
        // A volume that is lost before the first start needs another restore.
        let is_lost = || !copies::are_here(observed) || observed.pods.iter().any(script::found_no_data);
        if record.phase == DataPhase::Starting
            && ((observed.ready() > 0 && record.copied_at.is_none()) || is_lost())
        {
            return Restore::record(record.serving());
        }
        // A Snapshot needs the version that has run. A Cluster that Velero has restored on empty volumes never reports one.
        let is_futile = target.is_some() && observed.status.version.is_none() && observed.ready() == 0;
        // etcd is saved over the network, so its deleted PVCs are readable for as long as it runs.
        let is_readable =
            copies::are_here(observed) || (self.desired.runs_etcd() && deleted::needed(observed).is_some());
        let saves = observed.spec.backup.is_some()
            && is_readable
            && !is_futile
            && !observed.restore.jobs_are_forbidden;
        let stop = || {
            Restore::record(DataRecord {
                phase: if saves { DataPhase::Stopping } else { DataPhase::Stopped },
                snapshot: target.map(str::to_owned),
                final_snapshot: saves.then(|| self.new_name()),
                since: Some(observed.now),
                stopped_by: Some(observed.metadata.uid.clone()),
                ..record.clone()
            })
        };
        match target {
            // A restore stops nothing until its Snapshot has passed the check, so that a bad Snapshot costs no
            // downtime. Without a final Snapshot it also waits while stopping the pods would end the only PVCs with the
            // data.
            Some(snapshot) => {
                let unsaved = || {
                    self.unless_given_up(reasons::STOPPING, "no final Snapshot can be taken")
                        .filter(|_| !saves)
                };
                self.unless_checked(snapshot)
                    .or_else(|| Some(Restore { job: self.finished_check(snapshot), ..unsaved()? }))
                    .unwrap_or_else(stop)
            }
            // A hibernation without a final Snapshot needs no record, because its data stays on the PVCs.
            None if saves && hibernation::is_desired(observed) => stop(),
            None => Restore::default(),
        }
    }

    fn stopping(self) -> Restore {
        let Self { observed, record, .. } = self;
        let restores = record.snapshot.is_some();
        if !restores && !hibernation::is_desired(observed) {
            return Restore::record(record.serving());
        }
        let go_on =
            |phase, final_snapshot| Restore::record(DataRecord { phase, final_snapshot, ..record.clone() });
        let Some(name) = &record.final_snapshot else { return go_on(DataPhase::Stopped, None) };
        let snapshot = observed.restore.snapshots.get(name);
        if snapshot.is_some() && !observed.pods.is_empty() {
            // Somebody has started an API server since, so the Snapshot may lack its writes. Take another.
            return go_on(DataPhase::Stopping, Some(self.new_name()));
        }
        // The Snapshot is taken only when no API server can write any more, or the last writes would be missing.
        if let Some(waiting) = unless_gone(observed.now, observed.control_plane.as_ref(), &observed.pods) {
            return Restore::stopping(waiting);
        }
        let later = |from: Timestamp, time| from.checked_add(time).ok().filter(|at| *at > observed.now);
        let timeout = if restores { RETRY } else { FINAL_TIMEOUT };
        let deadline = record.since.and_then(|since| later(since, timeout));
        let wait = |message: String, timer| Restore {
            timer,
            ..Restore::report(reasons::TAKING_FINAL_SNAPSHOT, message)
        };
        let taking = wait(format!("the data is being saved as Snapshot {name}"), None);
        match snapshot.map(|it| (it, it.failure())) {
            // A Snapshot that is being taken is awaited even past the deadline, because going on would stop etcd under it.
            Some((it, _)) if it.is_pending() => taking,
            // The Snapshot counts only if the quorum predates it: a member without a quorum may lack the last writes.
            Some((it, None)) if self.has_quorum_since(it.time()) => {
                go_on(DataPhase::Stopped, Some(name.clone()))
            }
            // An attempt was of no use, or the time is up, and the data is on deleted PVCs that end with their pods.
            // Giving up as below would lose the database, so retry without a limit until the user discards the data.
            _ if (snapshot.is_some() || deadline.is_none())
                && let Some(unsaved) = self.unless_given_up(
                    reasons::TAKING_FINAL_SNAPSHOT,
                    &format!("the final Snapshot {name} is not stored, and is retried"),
                ) =>
            {
                // The pause doubles, because retention does not delete failed Snapshots during a restore.
                let pause = |time: Timestamp| time.duration_since(record.since.unwrap_or(time)).max(RETRY);
                match snapshot.map(|it| later(it.time(), pause(it.time()))) {
                    // No Snapshot of this name exists yet, and a quorum is there to take it from.
                    None if self.has_quorum_since(Timestamp::MAX) => {
                        taking.with(DataStep::TakeFinal(name.clone()))
                    }
                    // The pause is over. The next attempt needs a name of its own.
                    Some(None) => go_on(DataPhase::Stopping, Some(self.new_name())),
                    again => Restore { timer: again.flatten(), ..unsaved },
                }
            }
            // Ask for the Snapshot once etcd has a quorum. The time limit ends the attempts if the Snapshot cannot even
            // be created.
            None if self.has_quorum_since(Timestamp::MAX)
                && record.since.and_then(|it| later(it, FINAL_TIMEOUT * 2)).is_some() =>
            {
                taking.with(DataStep::TakeFinal(name.clone()))
            }
            // Out of time: stop without a final Snapshot. The PVCs are then the only copy, and a restore leaves their
            // deletion to the user (H-91).
            _ if deadline.is_none() => go_on(DataPhase::Stopped, None),
            Some((it, failure)) => match (failure, later(it.time(), RETRY)) {
                // A restore does not retry, because the database that cannot be saved may be what it is meant to replace.
                (Some(_), _) if restores => go_on(DataPhase::Stopped, None),
                (Some((_, why)), again @ Some(_)) => {
                    wait(format!("Snapshot {name} failed, and another follows: {why}"), again)
                }
                // The pause after a failure is over, or the Snapshot was taken without a lasting quorum: take another.
                _ => go_on(DataPhase::Stopping, Some(self.new_name())),
            },
            None => wait("the final Snapshot waits for a quorum of etcd".to_owned(), deadline),
        }
    }

    fn stopped(self) -> Restore {
        let Self { observed, record, target, .. } = self;
        let is_outdated =
            record.final_snapshot.is_some() && !observed.pods.is_empty() && copies::are_here(observed);
        match target {
            // An API server has been started on the PVCs, so the final Snapshot may lack its writes. Forget it, or it
            // would justify deleting PVCs with newer data.
            _ if is_outdated => Restore::record(record.serving()),
            Some(snapshot) => self.before_replacing(snapshot),
            None if hibernation::is_desired(observed) => self.unless_down().unwrap_or_default(),
            // Only the record shows whose the restored PVCs are, until they have been taken back.
            None if claims::with_data(observed).any(|it| !it.deleting && is_restored(observed, it)) => {
                Restore::default()
            }
            // A cluster that returns to its volumes has no status, so only the Snapshot tells which version wrote them.
            None => Restore::record(DataRecord {
                moved_with: record.last_move(&observed.metadata).map(str::to_owned),
                ..record.serving()
            }),
        }
    }

    /// What to wait for while the pods must not stop without a final Snapshot (H-91).
    fn unless_given_up(self, reason: Reason, why: &str) -> Option<Restore> {
        let deleted = deleted::needed(self.observed)?;
        let place = if self.observed.metadata.root_owner.is_some() { " in the hosting cluster" } else { "" };
        let message = format!(
            "{why}; the current data is on deleted PVCs, and is lost when their pods stop. To keep the \
             data, remove the annotation {REINITIALIZE} from the control plane. To discard it, run{place}: \
             {}",
            deleted.command()
        );
        let pods = deleted
            .in_use
            .iter()
            .map(|(_, pod)| AwaitedDeletion { name: pod.name.clone(), uid: pod.uid.clone() });
        Some(Restore { in_the_way: pods.collect(), ..Restore::report(reason, message) })
    }

    /// The Job that has checked a Snapshot. It stays until the record says so, or the check would run again.
    fn finished_check(self, snapshot: &str) -> Option<DesiredJob> {
        let job = self.observed.restore.jobs.first()?;
        Some(DesiredJob { name: job.name.clone(), snapshot: snapshot.to_owned(), fills: false })
    }

    /// What to wait for while a pod exists or may be created.
    pub(crate) fn unless_down(self) -> Option<Restore> {
        let observed = self.observed;
        unless_gone(observed.now, observed.control_plane.as_ref(), &observed.pods)
            .or_else(|| unless_gone(observed.now, observed.etcd.as_ref(), &observed.etcd_pods))
            .map(Restore::stopping)
    }

    fn has_quorum_since(self, time: Timestamp) -> bool {
        !self.desired.runs_etcd()
            || EtcdReadiness::of(self.observed, self.observed.etcd_record().as_ref()).has_quorum_since(time)
    }

    /// A name that no Snapshot has had, because each is recorded first, which changes the version of the record.
    fn new_name(self) -> String {
        let unique = digest(&json!(self.observed.data_map().map(|map| [&map.uid, &map.version])));
        format!("{}-final-{}", short(&self.observed.metadata.name, 48), &unique[..8])
    }
}
