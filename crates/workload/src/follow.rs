//! What is followed in workload clusters, and who waits for it. There is one task for each cluster and subject, and only
//! while a controller waits for a change there.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use reconcile::{Context, Key};
use tokio::sync::mpsc::UnboundedSender;
use tokio::task::AbortHandle;

use crate::cluster::WorkloadCluster;
use crate::reach::Reach;

/// What is kept of some objects of a workload cluster.
pub(crate) trait Followed: Clone + Send + 'static {
    /// Watches the objects and reports what it sees, until the future is dropped.
    fn watch(reporter: Reporter<Self>) -> impl Future<Output = ()> + Send;

    /// Whether the difference is a reason to reconcile.
    fn differs(&self, before: &Self) -> bool;
}

/// An object to be reconciled after a change, and the queue of its controller.
type Interest = (Key, UnboundedSender<Key>);

struct Following<T> {
    workload: WorkloadCluster,
    observed: Reach<Option<T>>,
    interested: Vec<Interest>,
    task: AbortHandle,
}

/// All watches of this process for one subject.
#[derive(Clone)]
pub(crate) struct Watches<T>(Arc<Mutex<HashMap<Key, Following<T>>>>);

impl<T> Default for Watches<T> {
    fn default() -> Self {
        Self(Arc::default())
    }
}

impl<T: Followed> Watches<T> {
    /// What was last seen; `None` before the first report. `who` is sent to `wake` whenever that changes, until
    /// [`Watches::leave`].
    pub(crate) fn follow(
        &self,
        context: &Context,
        workload: &WorkloadCluster,
        who: &Key,
        wake: &UnboundedSender<Key>,
    ) -> Reach<Option<T>> {
        let mut all = self.all();
        let following = all
            .entry(workload.cluster().clone())
            .or_insert_with(|| self.start(context, workload, Vec::new()));
        if !following.workload.is(workload) {
            following.task.abort();
            *following = self.start(context, workload, std::mem::take(&mut following.interested));
        }
        if !following.interested.iter().any(|(key, sender)| key == who && sender.same_channel(wake)) {
            following.interested.push((who.clone(), wake.clone()));
        }
        following.observed.clone()
    }

    /// What was last seen, if the cluster is followed and answers.
    pub(crate) fn observed(&self, workload: &WorkloadCluster) -> Option<T> {
        self.all().get(workload.cluster()).filter(|one| one.workload.is(workload))?.observed.yes()?.clone()
    }

    /// `who` waits no longer. If nobody else does, the watch ends.
    fn leave(&self, cluster: &Key, who: &Key, wake: &UnboundedSender<Key>) {
        let mut all = self.all();
        let Some(following) = all.get_mut(cluster) else { return };
        following.interested.retain(|(key, sender)| !(key == who && sender.same_channel(wake)));
        if following.interested.is_empty() {
            following.task.abort();
            all.remove(cluster);
        }
    }

    /// Calls [`Watches::leave`] for all clusters, because `who` was deleted.
    pub(crate) fn forget(&self, who: &Key, wake: &UnboundedSender<Key>) {
        let clusters: Vec<Key> = self.all().keys().cloned().collect();
        for cluster in clusters {
            self.leave(&cluster, who, wake);
        }
    }

    /// Whether the given cluster is watched.
    pub(crate) fn is_watched(&self, cluster: &Key) -> bool {
        self.all().contains_key(cluster)
    }

    /// How many clusters are watched.
    pub(crate) fn count(&self) -> usize {
        self.all().len()
    }

    fn start(
        &self,
        context: &Context,
        workload: &WorkloadCluster,
        interested: Vec<Interest>,
    ) -> Following<T> {
        let watch = Box::pin(T::watch(Reporter { watches: self.clone(), workload: workload.clone() }));
        let task = tokio::spawn(context.stop().clone().run_until_cancelled_owned(watch)).abort_handle();
        Following { workload: workload.clone(), observed: Reach::Yes(None), interested, task }
    }

    fn all(&self) -> MutexGuard<'_, HashMap<Key, Following<T>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Where the watch of one cluster reports.
pub(crate) struct Reporter<T> {
    watches: Watches<T>,
    pub(crate) workload: WorkloadCluster,
}

impl<T: Followed> Reporter<T> {
    /// Stores what was seen, and triggers everybody who waits if it has changed.
    pub(crate) fn saw(&self, observed: Reach<T>) {
        let mut all = self.watches.all();
        let following = all.get_mut(self.workload.cluster());
        let Some(following) = following.filter(|one| one.workload.is(&self.workload)) else { return };
        let changed = match (&following.observed, &observed) {
            (Reach::Yes(Some(before)), Reach::Yes(now)) => now.differs(before),
            (Reach::No(before), Reach::No(now)) => now != before,
            _ => true,
        };
        following.observed = observed.map(Some);
        if changed {
            // If nobody reads the queue any more, its controller has ended.
            following.interested.retain(|(key, sender)| sender.send(key.clone()).is_ok());
        }
    }
}
