//! The Snapshot controller: runs the Jobs that take a Snapshot, and those that delete its files.

mod act;
pub mod decide;
mod hosting;
pub mod keyring;
mod node_job;
pub mod observe;
pub mod plan;
pub mod record;
pub mod remote_etcd;
pub mod slots;
pub mod source;

use std::sync::Arc;

use api::{Snapshot, SnapshotStatus};
use cluster_api::Reason;
use k8s_openapi::api::core::v1::Secret;
use kube::api::ApiResource;
use reconcile::{Cache, Context, Controller, FieldManager, Key, Plan, Reconcile, Triggered, Triggers};
use tokio::sync::mpsc::UnboundedReceiver;

use crate::Backups;
use decide::Action;
use observe::Observed;
use record::AttemptRecord;
use slots::Slots;

/// Why a Snapshot fails for good, with cause and remedy.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Refusal(pub Reason, pub String);

impl std::fmt::Display for Refusal {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}: {}", self.0.name, self.1)
    }
}

impl std::error::Error for Refusal {}

struct Taker {
    context: Context,
    backups: Backups,
    all: Cache<Snapshot>,
    records: Cache<AttemptRecord>,
    slots: Slots,
}

pub async fn run(
    context: Context,
    backups: Backups,
    all: Cache<Snapshot>,
    woken: UnboundedReceiver<Triggered>,
) {
    let records = context.cache(ApiResource::erase::<Secret>(&()), record::LABEL, record::read);
    let siblings = all.clone();
    let triggers = Triggers::new().signal(woken).owned(&records).by(&all, move |change| {
        let ended = change.entry().filter(|_| change.differs(|it| it.fact.is_pending()));
        ended.map_or_default(|it| keys_of(&siblings, it.namespace(), &it.fact.spec.cluster_name))
    });
    let triggers = backups.snapshots.trigger_owners::<Snapshot>(triggers);
    let concurrency = backups.options.concurrency;
    let taker = Taker {
        context: context.clone(),
        backups,
        all: all.clone(),
        records,
        slots: Slots::new(concurrency),
    };
    reconcile::run(context, Arc::new(taker), all, triggers, concurrency).await;
}

/// The Snapshots of a cluster.
pub fn keys_of(all: &Cache<Snapshot>, namespace: &str, cluster: &str) -> Vec<Key> {
    all.find_in(namespace, snapshot_client::by_cluster, &[cluster]).iter().map(|it| it.key()).collect()
}

impl Controller for Taker {
    type Kind = Snapshot;
    type Observed = Observed;
    type Status = SnapshotStatus;
    type Action = Action;

    const NAME: &'static str = "snapshot";
    const FIELD_MANAGER: FieldManager = FieldManager::new("k0smotron-backup");
    const SUMMARY: api::kstatus::Summary = api::kstatus::SNAPSHOT;
    const FINALIZER: Option<&'static str> = None;
    const IS_AWAITED: bool = false;

    async fn observe(&self, reconcile: &Reconcile<Snapshot>) -> anyhow::Result<Observed> {
        Box::pin(observe::observe(self, reconcile)).await
    }

    fn plan(&self, observed: &Observed) -> Plan<SnapshotStatus, Action> {
        plan::plan(observed)
    }

    async fn act(
        &self,
        reconcile: &Reconcile<Snapshot>,
        observed: &Observed,
        action: &Action,
    ) -> anyhow::Result<bool> {
        Box::pin(act::act(self, reconcile, observed, action)).await
    }

    fn forget(&self, key: &Key) {
        self.slots.release(key);
    }

    fn cluster_of(&self, snapshot: &Snapshot) -> Option<String> {
        Some(snapshot.spec.cluster_name.clone())
    }
}
