//! The watches in one hosting cluster, and whether it answers.
//!
//! While it does not, there are no watches, and one probe asks for all its clusters. Afterwards everything is listed again,
//! so that no decision is based on what was true before the outage.

use std::collections::HashSet;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use reconcile::{Context, Key, Triggered, clock};
use tokio::sync::mpsc::{self, UnboundedSender};
use tokio::sync::{Notify, Semaphore};
use tokio_util::sync::CancellationToken;
use tokio_util::task::AbortOnDropHandle;
use workload::{HostingAccess, ProbeFailure};

use super::clusters::lock;
use crate::clients::Management;
use crate::clients::hosted::Hosted;
use crate::hosting_cluster::facts::Problem;

/// The time between two probes. It doubles from the first to the second.
const RETRY: (Duration, Duration) = (Duration::from_secs(1), Duration::from_secs(15));
/// The longest time if the user only lacks the right for all namespaces, which may well be intended.
const RETRY_ALL_NAMESPACES: Duration = Duration::from_mins(5);
/// Each attempt lists as much as the limit allows.
const RETRY_TOO_LARGE: Duration = Duration::from_mins(5);
/// Even the objects of a thousand clusters are listed within this time.
const FIRST_LISTS: Duration = Duration::from_mins(1);

#[derive(Clone)]
pub(crate) enum State {
    Connecting,
    /// The user of the kubeconfig may not watch all namespaces.
    OnlyNamespaces,
    Failed(Problem, String),
    Ready(Arc<Hosted>),
}

/// The connection ends when this value is dropped.
pub(crate) struct Connection {
    pub access: HostingAccess,
    /// Permits for the reconciles of the clusters hosted there, so that a slow hosting cluster delays no other.
    pub permits: Arc<Semaphore>,
    shared: Arc<Shared>,
    _task: AbortOnDropHandle<Option<()>>,
}

struct Shared {
    management: Arc<Management>,
    namespace: Option<String>,
    state: Mutex<State>,
    clusters: Mutex<HashSet<Key>>,
    wake: UnboundedSender<Triggered>,
}

impl Connection {
    pub fn open(
        management: &Arc<Management>,
        access: &HostingAccess,
        namespace: Option<String>,
        wake: UnboundedSender<Triggered>,
        concurrency: usize,
    ) -> Self {
        let state = Mutex::new(State::Connecting);
        let shared = Arc::new(Shared {
            management: management.clone(),
            namespace,
            state,
            clusters: Mutex::default(),
            wake,
        });
        let keep =
            management.context.stop().clone().run_until_cancelled_owned(shared.clone().keep(access.clone()));
        let permits = Arc::new(Semaphore::new(concurrency.max(1)));
        Self { access: access.clone(), permits, shared, _task: AbortOnDropHandle::new(tokio::spawn(keep)) }
    }

    pub fn state(&self) -> State {
        lock(&self.shared.state).clone()
    }
}

/// While a subscription exists, a cluster is reconciled when the state of the connection or one of its objects there
/// changes.
pub(crate) struct Subscription {
    pub connection: Arc<Connection>,
    cluster: Key,
}

impl Subscription {
    pub fn new(connection: Arc<Connection>, cluster: &Key) -> Self {
        lock(&connection.shared.clusters).insert(cluster.clone());
        Self { connection, cluster: cluster.clone() }
    }
}

impl Drop for Subscription {
    fn drop(&mut self) {
        lock(&self.connection.shared.clusters).remove(&self.cluster);
        if let State::Ready(hosted) = self.connection.state() {
            hosted.references.forget(&self.cluster);
        }
    }
}

impl Shared {
    async fn keep(self: Arc<Self>, access: HostingAccess) {
        let mut pause = RETRY.0;
        loop {
            let mut failure = access.probe(self.namespace.as_deref()).await.err();
            if failure.is_none() {
                failure = self.watch(&access).await;
                if failure.is_some() {
                    pause = RETRY.0;
                }
            }
            let only_namespaces = || matches!(*lock(&self.state), State::OnlyNamespaces);
            match failure {
                // The connections for single namespaces notice an outage by themselves.
                Some(_) if only_namespaces() => {}
                Some(ProbeFailure::Forbidden(_)) if self.namespace.is_none() => {
                    self.publish(State::OnlyNamespaces);
                    pause = RETRY.0;
                }
                Some(ProbeFailure::Forbidden(why)) => self.forbidden(&why),
                Some(ProbeFailure::Unreachable(why)) => self.unreachable(&why),
                None if matches!(*lock(&self.state), State::Failed(Problem::TooLarge, _)) => {
                    clock::sleep(RETRY_TOO_LARGE).await;
                }
                None => {}
            }
            // The right for all namespaces may be granted later, and an API server that has just started may not know its
            // roles yet.
            let longest = if only_namespaces() { RETRY_ALL_NAMESPACES } else { RETRY.1 };
            clock::sleep(pause.min(longest)).await;
            pause = longest.min(pause * 2);
        }
    }

    /// Watches until a request has failed and a probe confirms that. `None` if only the right to watch a kind is missing
    /// or there are too many objects, which has been published then.
    async fn watch(&self, access: &HostingAccess) -> Option<ProbeFailure> {
        let (failed, lost) = (Arc::new(Notify::new()), CancellationToken::new());
        let client = access.client(failed.clone(), lost.clone());
        let context =
            self.management.context.of_another_cluster(client, Vec::from_iter(self.namespace.clone()));
        let _watches = context.stop().clone().drop_guard();
        let (wake, mut woken) = mpsc::unbounded_channel();
        let hosted = Arc::new(Hosted::elsewhere(&self.management, &context, access.clone(), wake));
        let mut listed = std::pin::pin!(self.until_listed(&context));
        let mut outage = std::pin::pin!(async {
            loop {
                failed.notified().await;
                if let Err(failure) = access.probe(self.namespace.as_deref()).await {
                    return Some(failure);
                }
                clock::sleep(RETRY.0).await;
                if let Some(refused) = context.refused_watch() {
                    self.forbidden(&refused.to_string());
                    return None;
                }
            }
        });
        let mut is_ready = false;
        loop {
            tokio::select! {
                () = &mut listed, if !is_ready => {
                    is_ready = true;
                    self.publish(State::Ready(hosted.clone()));
                }
                Some(triggered) = woken.recv() => if is_ready { self.wake(triggered) },
                why = context.overflowed() => {
                    lost.cancel();
                    self.publish(State::Failed(Problem::TooLarge, why));
                    return None;
                }
                failure = &mut outage => {
                    lost.cancel();
                    return failure;
                }
            }
        }
    }

    async fn until_listed(&self, context: &Context) {
        loop {
            let answered = tokio::time::timeout(FIRST_LISTS, context.synced_or_refused()).await.is_ok();
            match context.missing().first() {
                None => break,
                Some(missing) if answered => self.forbidden(&missing.to_string()),
                Some(missing) => self.unreachable(&missing.to_string()),
            }
            clock::sleep(RETRY.0).await;
        }
        // A role may allow lists but no watches, which shows only now.
        if matches!(*lock(&self.state), State::Failed(Problem::Forbidden, _)) {
            clock::sleep(RETRY.0).await;
            if context.refused_watch().is_some() {
                std::future::pending::<()>().await;
            }
        }
    }

    fn forbidden(&self, why: &str) {
        self.publish(State::Failed(Problem::Forbidden, format!("{why}; allow that in the hosting cluster")));
    }

    fn unreachable(&self, why: &str) {
        self.publish(State::Failed(
            Problem::Unreachable,
            format!("the hosting cluster cannot be reached: {why}"),
        ));
    }

    /// Another message alone wakes nobody, because errors may alternate, and each would be written to all clusters.
    fn publish(&self, state: State) {
        let former = std::mem::replace(&mut *lock(&self.state), state.clone());
        if !matches!((former, state), (State::Failed(before, _), State::Failed(now, _)) if before == now) {
            self.wake(Triggered::All);
        }
    }

    /// The hosting cluster may also have the control planes of others.
    fn wake(&self, triggered: Triggered) {
        let clusters = lock(&self.clusters);
        let keys = match triggered {
            Triggered::These(keys) => keys.into_iter().filter(|key| clusters.contains(key)).collect(),
            Triggered::All => clusters.iter().cloned().collect(),
        };
        // An error means that the controller has ended.
        let _ = self.wake.send(Triggered::These(keys));
    }
}
