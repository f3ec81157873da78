//! Pools of hosts, and the PooledRemoteMachine controller.
//!
//! A RemoteMachine reserves and returns its host itself (`machine/pooled.rs`). This controller reports what each host
//! is doing, repairs reservations, and lets a host back into its pool when the user says that it is clean. It contacts a
//! host only for a cleanup that was given up (`late`). It needs no finalizer, because a RemoteMachine has a copy of all
//! fields of its host. One in another namespace has none, and is not trusted (`machine/guest.rs`).
//!
//! It watches PooledRemoteMachines and RemoteMachines. Each of them triggers the hosts with the same address, and a
//! RemoteMachine also those that are reserved for it.

mod decide;
mod gauges;
pub(crate) mod grants;
pub(crate) mod inventory;
pub(crate) mod late;
mod observe;
mod plan;
mod status;
pub(crate) mod writes;

use std::sync::Arc;

use api::{PooledRemoteMachine, PooledRemoteMachineStatus, RemoteMachine};
use reconcile::{Cache, Change, Context, Controller, Entry, FieldManager, Key, Plan, Reconcile, Triggers};
use tokio::sync::{Semaphore, mpsc};

use crate::tasks::Tasks;
pub(crate) use decide::Step;
pub(crate) use decide::decide;
pub use grants::Denial;
pub(crate) use inventory::HostState;
use inventory::{Endpoint, borrowing_machine, is_bound, is_reserved_for, is_same_host};
pub use observe::Observed;
pub use plan::plan;

/// Runs the controller until the context stops.
pub async fn run(context: Context, concurrency: usize) {
    let hosts = context.primary::<PooledRemoteMachine>();
    gauges::register(context.metrics(), hosts.clone());
    let remotes = context.typed::<RemoteMachine>("");
    let (wake, woken) = mpsc::unbounded_channel();
    // A host that never returns must not keep its turn, so `late::Turns` limits connections instead of tasks.
    let tasks = Tasks::new(Semaphore::MAX_PERMITS, wake, context.stop().clone());
    let controller = Arc::new(Pools {
        client: context.client().clone(),
        namespaces: context.scope().namespaces.clone(),
        hosts: hosts.clone(),
        remotes: remotes.clone(),
        tasks,
        turns: late::Turns::default(),
    });
    let (for_remotes, for_hosts) = (controller.clone(), controller.clone());
    let triggers = Triggers::new()
        .by(&remotes, move |change| for_remotes.of_remote(change))
        .by(&hosts, move |change| for_hosts.duplicates(change))
        .signal(woken);
    reconcile::run(context, controller, hosts, triggers, concurrency).await;
}

/// The objects in the entries of a cache.
pub(crate) fn facts<K>(entries: &[Arc<Entry<K>>]) -> Vec<&K> {
    entries.iter().map(|entry| &entry.fact).collect()
}

/// An object before and after a change.
pub(crate) fn versions<K>(change: &Change<K>) -> impl Iterator<Item = &K> {
    change.before.iter().chain(&change.after).map(|entry| &entry.fact)
}

/// A trigger: all objects of this cache in the namespace in which this fact of another object has changed.
pub(crate) fn in_namespace<P: Clone + Send + Sync + 'static, K, T: PartialEq>(
    primary: Cache<P>,
    fact: fn(&K) -> T,
) -> impl Fn(&Change<K>) -> Vec<Key> {
    move |change| {
        if !change.differs(|entry| fact(&entry.fact)) {
            return Vec::new();
        }
        primary.list(&change.key.namespace, &[]).iter().map(|entry| entry.key()).collect()
    }
}

struct Pools {
    client: kube::Client,
    /// Those of `--namespace`; empty for all.
    namespaces: Vec<String>,
    tasks: Arc<Tasks>,
    turns: late::Turns,
    hosts: Cache<PooledRemoteMachine>,
    /// All of them, because one that the watch filter leaves to another manager occupies its host all the same.
    remotes: Cache<RemoteMachine>,
}

impl Pools {
    fn of_remote(&self, change: &Change<RemoteMachine>) -> Vec<Key> {
        if !change.differs(|one| (one.uid().to_owned(), Endpoint::of(&one.fact.spec), is_bound(&one.fact))) {
            return Vec::new();
        }
        let mut keys = self.hosts_that(&change.key, |host| {
            versions(change).any(|one| is_reserved_for(host, one) || is_same_host(host, one))
        });
        // The RemoteMachine may no longer say where its host is from.
        let by_borrower = |host: &Entry<PooledRemoteMachine>| {
            Vec::from_iter(borrowing_machine(&host.fact).map(|it| it.to_string()))
        };
        keys.extend(self.hosts.find(by_borrower, &[&change.key.to_string()]).iter().map(|host| host.key()));
        keys
    }

    fn duplicates(&self, change: &Change<PooledRemoteMachine>) -> Vec<Key> {
        if !change.differs(|host| Endpoint::of_host(&host.fact)) {
            return Vec::new();
        }
        let endpoints: Vec<_> = versions(change).map(Endpoint::of_host).collect();
        self.hosts_that(&change.key, |host| endpoints.contains(&Endpoint::of_host(host)))
    }

    fn hosts_that(&self, changed: &Key, matches: impl Fn(&PooledRemoteMachine) -> bool) -> Vec<Key> {
        self.hosts
            .list(&changed.namespace, &[])
            .iter()
            .filter(|host| matches(&host.fact))
            .map(|host| host.key())
            .collect()
    }
}

impl Controller for Pools {
    type Kind = PooledRemoteMachine;
    type Observed = late::ObservedHost;
    type Status = PooledRemoteMachineStatus;
    type Action = late::Action;

    const NAME: &'static str = "pooledremotemachine";
    const FIELD_MANAGER: FieldManager = FieldManager::OPERATOR;
    const SUMMARY: api::kstatus::Summary = api::kstatus::BY_READY;
    const FINALIZER: Option<&'static str> = None;

    async fn observe(
        &self,
        reconcile: &Reconcile<PooledRemoteMachine>,
    ) -> anyhow::Result<late::ObservedHost> {
        observe::observe(self, reconcile).await
    }

    fn plan(&self, observed: &late::ObservedHost) -> Plan<PooledRemoteMachineStatus, late::Action> {
        late::plan(observed)
    }

    async fn act(
        &self,
        reconcile: &Reconcile<PooledRemoteMachine>,
        observed: &late::ObservedHost,
        action: &late::Action,
    ) -> anyhow::Result<bool> {
        late::act(self, &reconcile.key, &observed.pool.host, *action).await
    }

    fn forget(&self, key: &Key) {
        self.tasks.cancel(key);
    }

    /// A pool belongs to no Cluster, whatever labels its hosts have.
    fn cluster_of(&self, _: &PooledRemoteMachine) -> Option<String> {
        None
    }
}
