//! The controller that creates Snapshots by `spec.backup.schedule` (S-5), and sets the [`holds`] of each control plane.
//! At rest it reads only caches, and it writes no status.

use std::convert::Infallible;
use std::marker::PhantomData;
use std::sync::Arc;

use api::snapshot::{SCHEDULED, SETTINGS};
use api::{HostedCluster, K0sControlPlane, Schedule, Snapshot};
use jiff::{SignedDuration, Timestamp};
use kube::ResourceExt as _;
use reconcile::{Cache, Context, Controller, Effect, FieldManager, Plan, Reconcile, Requeue, Triggers};
use snapshot_client::{ControlPlane, Snapshots};

use crate::holds::{self, Holds};
use crate::indexes;
use crate::release::{self, HeldAccount, HeldSecret};
use crate::subject::Subject;

/// Clusters with the same schedule are spread over so many seconds.
const SPREAD: i64 = 300;
/// The minutes until another attempt after one, two, and more failures in a row.
const RETRIES: [i64; 3] = [1, 5, 30];
/// A reconcile sends few requests.
const CONCURRENCY: usize = 2;

pub trait Scheduled: ControlPlane {
    /// The name of the controller for this kind.
    const CONTROLLER: &'static str;
    /// The names of the controllers that release its Secrets and its ServiceAccount.
    const RELEASERS: [&'static str; 2];
    /// The finalizer and label of those objects. Each kind has its own, because a manager may not serve the other kind yet.
    const IN_USE: &'static str;
    /// The field manager of both.
    const HOLDER: FieldManager;
}

impl Scheduled for HostedCluster {
    const CONTROLLER: &'static str = "hosted-backup-schedule";
    const RELEASERS: [&'static str; 2] = ["hosted-backup-secret", "hosted-backup-account"];
    /// Label (`true`) and finalizer of the Secrets and the ServiceAccount that the backup of a hosted control plane needs.
    const IN_USE: &'static str = "k0smotron.io/hosted-backup";
    const HOLDER: FieldManager = FieldManager::new("k0smotron-hosted-backup");
}

impl Scheduled for K0sControlPlane {
    const CONTROLLER: &'static str = "k0scontrolplane-backup-schedule";
    const RELEASERS: [&'static str; 2] = ["k0scontrolplane-backup-secret", "k0scontrolplane-backup-account"];
    /// Label (`true`) and finalizer of the Secrets and the ServiceAccount that the backup of a K0sControlPlane needs.
    const IN_USE: &'static str = "k0smotron.io/machines-backup";
    const HOLDER: FieldManager = FieldManager::new("k0smotron-machines-backup");
}

pub struct Observed {
    pub subject: Subject,
    /// Oldest first.
    pub snapshots: Vec<Snapshot>,
    pub now: Timestamp,
}

/// When the next Snapshot is created. The first rule that applies decides:
///
/// 1. Never without a schedule, while the cluster does not serve, or while a scheduled Snapshot is under way.
/// 2. The first one at once, so that a mistake in `spec.backup` shows while its author is still there.
/// 3. At the first time after the last one, which makes up for any number of missed times with one Snapshot; after a
///    failure, sooner.
fn regular(Observed { subject, snapshots, now }: &Observed) -> Option<Timestamp> {
    let schedule = subject.active_backup()?.times()?;
    let own = || {
        snapshots
            .iter()
            .rev()
            .filter(|it| matches!(it.trigger(), Some(SCHEDULED | SETTINGS)) && it.time() >= subject.created)
    };
    if own().any(Snapshot::is_pending) {
        return None;
    }
    // The list is ordered by `takenAt`, which a wrong clock may have put into the future.
    let Some(last) = own()
        .filter(|it| it.trigger() == Some(SCHEDULED))
        .filter_map(Snapshot::creation_timestamp)
        .max_by_key(|time| time.0)
    else {
        return Some(*now);
    };
    // A failed trial of new settings asks for a retry too, but lengthens no pause.
    let failures = || own().take_while(|it| it.failure().is_some());
    let pause = failures().filter(|it| it.trigger() == Some(SCHEDULED)).zip(RETRIES).last();
    let retry = pause
        .or_else(|| failures().zip(RETRIES).next())
        .map(|(_, minutes)| last.0 + SignedDuration::from_mins(minutes));
    delayed(&schedule, subject, last.0).into_iter().chain(retry).min()
}

/// Like `regular`, but at once if the store or the key has changed since the last request.
pub fn due(observed: &Observed) -> Option<Timestamp> {
    let last = observed.snapshots.iter().filter_map(|it| Some(it.creation_timestamp()?.0)).max();
    regular(observed).map(|due| if last < observed.subject.untried_since { observed.now } else { due })
}

fn delayed(schedule: &Schedule, subject: &Subject, last: Timestamp) -> Option<Timestamp> {
    let next = schedule.next_after(last)?;
    let tenth = schedule.next_after(next).map_or(SPREAD, |later| later.duration_since(next).as_secs() / 10);
    let digest = workload::digest(format!("{}/{}", subject.namespace, subject.cluster).as_bytes());
    let number = i64::from_str_radix(digest.get(..8)?, 16).ok()?;
    Some(next + SignedDuration::from_secs(1 + number % tenth.clamp(1, SPREAD)))
}

pub fn plan(observed: &Observed) -> Plan<()> {
    let Observed { subject: Subject { namespace, cluster, .. }, now, .. } = observed;
    let settled = Plan::nothing("Settled", "");
    match due(observed) {
        None => settled,
        Some(due) if due > *now => {
            Plan { requeue: Requeue::In(due.duration_since(*now).unsigned_abs()), ..settled }
        }
        Some(_) => {
            let name = format!("{cluster}-{}", now.strftime("%Y%m%d-%H%M"));
            let trigger = if regular(observed) > Some(*now) { SETTINGS } else { SCHEDULED };
            let effects = vec![Effect::create(snapshot_client::request(namespace, &name, cluster, trigger))];
            // If the name is taken, the next minute has another one. That also limits what an outdated cache can create.
            let requeue = Requeue::In(std::time::Duration::from_secs(20));
            Plan { effects, requeue, ..Plan::nothing("CreateSnapshot", format!("Creating Snapshot {name}")) }
        }
    }
}

struct Scheduler<K> {
    context: Context,
    snapshots: Cache<Snapshot>,
    access: Snapshots,
    held: (Cache<HeldSecret>, Cache<HeldAccount>),
    kind: PhantomData<K>,
}

impl<K: Scheduled> Controller for Scheduler<K> {
    type Kind = K;
    type Observed = (Observed, Holds);
    type Status = ();
    type Action = Infallible;

    const NAME: &'static str = K::CONTROLLER;
    const FIELD_MANAGER: FieldManager = FieldManager::new("k0smotron-backup");
    const FINALIZER: Option<&'static str> = None;
    const IS_AWAITED: bool = false;
    const REPORTS_PAUSE: bool = false;

    async fn observe(&self, reconcile: &Reconcile<K>) -> anyhow::Result<Self::Observed> {
        let subject = Subject::of(&*reconcile.object);
        let all = if subject.backup.is_some() {
            reconcile.find_here(&self.snapshots, snapshot_client::by_cluster, &[&subject.cluster]).await?
        } else {
            Vec::new()
        };
        let snapshots = snapshot_client::of_cluster(&all, &subject.cluster);
        let is_busy = snapshots.iter().any(Snapshot::is_pending);
        let holds = holds::observe(&self.context, &self.access, &self.held, is_busy, reconcile).await?;
        Ok((Observed { subject, snapshots, now: reconcile.now }, holds))
    }

    fn plan(&self, (observed, holds): &Self::Observed) -> Plan<()> {
        let mut plan = plan(observed);
        holds.add_to::<K>(&mut plan);
        plan
    }

    async fn act(&self, _: &Reconcile<K>, _: &Self::Observed, action: &Infallible) -> anyhow::Result<bool> {
        match *action {}
    }
}

pub async fn run<K: Scheduled>(
    context: Context,
    control_planes: Cache<K>,
    snapshots: Cache<Snapshot>,
    access: Snapshots,
) {
    let (all, users) = (control_planes.clone(), control_planes.clone());
    let held = (release::held::<K, _>(&context), release::held::<K, _>(&context));
    let triggers = Triggers::new().by(&snapshots, move |change| {
        let cluster = change.entry().map(|it| &*it.fact.spec.cluster_name);
        let here = all.find_in(&change.key.namespace, indexes::control_plane, cluster.as_slice());
        here.iter().filter(|it| it.fact.cluster_name() == cluster).map(|it| it.key()).collect()
    });
    // A Secret that is replaced loses its finalizer.
    let triggers = triggers.by(&held.0, move |change| {
        let name = change.after.is_none().then_some(&*change.key.name);
        users
            .find_in(&change.key.namespace, release::by_held::<K, HeldSecret>, name.as_slice())
            .iter()
            .map(|it| it.key())
            .collect()
    });
    let scheduler = Scheduler { context: context.clone(), snapshots, access, held, kind: PhantomData };
    reconcile::run(context, Arc::new(scheduler), control_planes, triggers, CONCURRENCY).await;
}
