//! Secrets that specs refer to and that lack our label, so that the cache does not have them.
//!
//! One watch of metadata covers them all. It starts with the first reference, and keeps nothing but the clusters that
//! must be reconciled when a Secret changes.

use std::collections::{BTreeSet, HashMap};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};

use futures::StreamExt as _;
use k8s_openapi::api::core::v1::Secret;
use kube::core::PartialObjectMeta;
use kube::runtime::{WatchStreamExt as _, watcher};
use kube::{Api, ResourceExt as _};
use reconcile::{Context, Key};
use tokio::sync::mpsc;

/// Which cluster refers to which Secrets.
#[derive(Clone, Debug)]
pub struct References(Arc<Inner>);

#[derive(Debug)]
struct Inner {
    context: Context,
    index: Mutex<Index>,
    changed: mpsc::UnboundedSender<Key>,
    watching: AtomicBool,
}

#[derive(Debug, Default)]
struct Index {
    /// The Secrets that a cluster refers to.
    secrets: HashMap<Key, Vec<Key>>,
    /// The references as pairs of Secret and cluster.
    pairs: BTreeSet<(Key, Key)>,
}

impl References {
    /// Without references. The receiver gets the clusters whose Secrets have changed.
    pub fn new(context: &Context) -> (Self, mpsc::UnboundedReceiver<Key>) {
        let (changed, receiver) = mpsc::unbounded_channel();
        let inner = Inner {
            context: context.clone(),
            index: Mutex::default(),
            changed,
            watching: AtomicBool::new(false),
        };
        (Self(Arc::new(inner)), receiver)
    }

    /// Sets all Secrets that a cluster refers to.
    pub fn follow(&self, cluster: &Key, secrets: Vec<String>) {
        self.follow_anywhere(
            cluster,
            secrets.into_iter().map(|name| Key::new(&*cluster.namespace, name)).collect(),
        );
    }

    /// Like `follow`, for Secrets in any namespace.
    pub fn follow_anywhere(&self, cluster: &Key, secrets: Vec<Key>) {
        let mut index = self.0.index.lock().unwrap_or_else(PoisonError::into_inner);
        for secret in index.secrets.remove(cluster).unwrap_or_default() {
            index.pairs.remove(&(secret, cluster.clone()));
        }
        if secrets.is_empty() {
            return;
        }
        index.pairs.extend(secrets.iter().map(|secret| (secret.clone(), cluster.clone())));
        index.secrets.insert(cluster.clone(), secrets);
        if !self.0.watching.swap(true, Ordering::SeqCst) {
            self.0.context.spawn(self.clone().watch());
        }
    }

    /// A cluster is gone.
    pub fn forget(&self, cluster: &Key) {
        self.follow(cluster, Vec::new());
    }

    async fn watch(self) {
        let client = self.0.context.client().clone();
        let namespaces = &self.0.context.scope().namespaces;
        let apis: Vec<Api<PartialObjectMeta<Secret>>> = if namespaces.is_empty() {
            vec![Api::all(client)]
        } else {
            namespaces.iter().map(|namespace| Api::namespaced(client.clone(), namespace)).collect()
        };
        let streams =
            apis.into_iter().map(|api| watcher(api, reconcile::watch_config()).default_backoff().boxed());
        let mut events = futures::stream::select_all(streams);
        let stop = self.0.context.stop().clone();
        while let Some(Some(event)) = stop.run_until_cancelled(events.next()).await {
            match event {
                Ok(watcher::Event::Apply(secret) | watcher::Event::Delete(secret)) => {
                    self.changed(&Key::new(secret.namespace().unwrap_or_default(), secret.name_any()));
                }
                // A list does not tell what has changed, so all clusters with references are reconciled at its end.
                Ok(watcher::Event::InitApply(_) | watcher::Event::Init) => {}
                Ok(watcher::Event::InitDone) => self.all_changed(),
                Err(error) => tracing::warn!(%error, "the watch of referenced Secrets failed; retrying"),
            }
        }
    }

    fn changed(&self, secret: &Key) {
        let index = self.0.index.lock().unwrap_or_else(PoisonError::into_inner);
        let pairs = index.pairs.range((secret.clone(), Key::new("", ""))..);
        for (_, cluster) in pairs.take_while(|(one, _)| one == secret) {
            // The receiver lives as long as the controller.
            let _ = self.0.changed.send(cluster.clone());
        }
    }

    fn all_changed(&self) {
        let index = self.0.index.lock().unwrap_or_else(PoisonError::into_inner);
        for cluster in index.secrets.keys() {
            let _ = self.0.changed.send(cluster.clone());
        }
    }
}
