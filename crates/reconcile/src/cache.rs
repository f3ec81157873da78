//! Watch caches. There is one watch for each kind, which all controllers share, and it keeps only what they need.

pub(crate) mod budget;
mod entries;
mod fill;
pub(crate) mod index;
#[cfg(test)]
mod tests;

use std::any::TypeId;
use std::collections::BTreeMap;
use std::fmt;
use std::sync::{Arc, Mutex, OnceLock, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard};
use std::time::{Duration, Instant};

use anyhow::{Context as _, anyhow};
use kube::api::{Api, ApiResource, DynamicObject, ListParams};
use kube::{Client, Resource};
use serde_json::Value;
use tokio::sync::{broadcast, watch};
use tokio_util::sync::CancellationToken;

use crate::entry::{Change, Entry, Key, Unreadable};
use crate::field_manager::FieldManager;
use crate::owned::{Digest, Part};
use crate::pairs::Pairs;
use crate::stored::Stored;
use crate::{Missing, clock, without_slot};
use budget::{Budget, Share};
use entries::Entries;
use index::Index;

/// Which objects a cache contains.
#[derive(Clone, Debug)]
pub struct Select {
    pub resource: ApiResource,
    /// The namespaces. If the list is empty, these are all, or the kind is cluster-scoped.
    pub namespaces: Vec<String>,
    /// A label selector, or empty.
    pub labels: String,
}

/// Whether a cache has been filled once.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Listed {
    /// Not yet, and why the last attempt has failed.
    No(Option<String>),
    /// Not yet, because the API server refuses it.
    Refused(String),
    /// The objects have been listed.
    Yes,
}

type Reduce<F> = dyn Fn(DynamicObject) -> anyhow::Result<F> + Send + Sync;

struct Inner<F> {
    client: Client,
    select: Select,
    budget: OnceLock<Arc<Budget>>,
    reduce: Box<Reduce<F>>,
    entries: RwLock<Entries<F>>,
    unreadable: RwLock<BTreeMap<Key, Arc<Unreadable>>>,
    /// When the watch sent its last request.
    asked: Mutex<Instant>,
    changes: broadcast::Sender<Change<F>>,
    /// The newest `resourceVersion` that each watch has delivered: one for each namespace, or a single one for all.
    observed: Vec<watch::Sender<u64>>,
    listed: watch::Sender<Listed>,
    /// Why a watch was refused after the first list.
    refused_watch: OnceLock<String>,
    /// Is cancelled when the cache is not needed any more.
    ended: CancellationToken,
}

/// A watch cache of one kind. Clones share the entries.
pub struct Cache<F>(Arc<Inner<F>>);

impl<F> Clone for Cache<F> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

impl<F> fmt::Debug for Cache<F> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Cache({})", self.0.select.resource.kind)
    }
}

/// A subscriber that is further behind than this has missed changes and must look at all objects. Subscribers only pass
/// keys on, so this rarely happens; and each cache has memory for all these changes (88 bytes each).
const CHANGES_KEPT: usize = 512;
/// kubectl's copy of what its user applied. Nobody reads it here, and it is as large as the rest of the object.
const LAST_APPLIED: &str = "kubectl.kubernetes.io/last-applied-configuration";

impl<F: Clone + Send + Sync + 'static> Cache<F> {
    /// An empty cache. [`Cache::keep`] fills it.
    pub fn new(
        client: Client,
        select: Select,
        reduce: impl Fn(DynamicObject) -> anyhow::Result<F> + Send + Sync + 'static,
    ) -> Self {
        let watches = select.namespaces.len().max(1);
        Self(Arc::new(Inner {
            client,
            select,
            budget: OnceLock::new(),
            reduce: Box::new(reduce),
            entries: RwLock::default(),
            unreadable: RwLock::default(),
            asked: Mutex::new(clock::instant()),
            changes: broadcast::channel(CHANGES_KEPT).0,
            observed: (0..watches).map(|_| watch::channel(0).0).collect(),
            listed: watch::channel(Listed::No(None)).0,
            refused_watch: OnceLock::new(),
            ended: CancellationToken::new(),
        }))
    }

    /// The cache ends with the first object that does not fit into this budget.
    pub(crate) fn limit(&self, budget: &Arc<Budget>) {
        self.0.budget.get_or_init(|| budget.clone());
    }

    /// Ends the watches. What the cache contains is outdated from now on.
    pub(crate) fn end(&self) {
        self.0.ended.cancel();
    }

    pub fn resource(&self) -> &ApiResource {
        &self.0.select.resource
    }

    pub fn get(&self, key: &Key) -> Option<Arc<Entry<F>>> {
        self.read().by_key().get(key).cloned()
    }

    /// The objects of a namespace that have these labels, sorted by name.
    pub fn list(&self, namespace: &str, labels: &[(&str, &str)]) -> Vec<Arc<Entry<F>>> {
        self.read().list(namespace, labels)
    }

    /// The objects for which `index` returns one of these terms, sorted by namespace and name.
    pub fn find(&self, index: impl Index<F>, terms: &[&str]) -> Vec<Arc<Entry<F>>> {
        self.look_up(None, index, terms)
    }

    /// Like `find`, in one namespace.
    pub fn find_in(&self, namespace: &str, index: impl Index<F>, terms: &[&str]) -> Vec<Arc<Entry<F>>> {
        self.look_up(Some(namespace), index, terms)
    }

    /// Like `find_in`, but read from the API server, which has to send the whole namespace.
    pub(crate) async fn find_live(
        &self,
        namespace: &str,
        index: impl Index<F>,
        terms: &[&str],
    ) -> anyhow::Result<Vec<Arc<Entry<F>>>> {
        let mut found = self.list_live(namespace, &[]).await?;
        found.retain(|entry| index::has_any(entry, &index, terms));
        Ok(found)
    }

    fn look_up<I: Index<F>>(&self, namespace: Option<&str>, index: I, terms: &[&str]) -> Vec<Arc<Entry<F>>> {
        const { assert!(size_of::<I>() == 0, "an index must be a function that captures nothing") };
        let id = TypeId::of::<I>();
        let found = self.read().table(id).map(|table| table.find(namespace, terms));
        found.unwrap_or_else(|| self.write().add_table(id, Box::new(index)).find(namespace, terms))
    }

    /// All objects, sorted by namespace and name. Work that is done for each cluster uses [`Cache::find`] instead.
    pub fn all(&self) -> Vec<Arc<Entry<F>>> {
        self.read().by_key().values().cloned().collect()
    }

    /// One object that exists but cannot be decoded.
    pub(crate) fn unreadable(&self, key: &Key) -> Option<Arc<Unreadable>> {
        self.0.unreadable.read().unwrap_or_else(PoisonError::into_inner).get(key).cloned()
    }

    /// The object with this uid, if it cannot be decoded. Its fact says why.
    pub fn unreadable_with_uid(&self, uid: &str) -> Option<Arc<Entry<String>>> {
        let all = self.0.unreadable.read().unwrap_or_else(PoisonError::into_inner);
        all.values().find(|entry| entry.uid() == uid).cloned()
    }

    /// One object. One that cannot be decoded is an error, as in a live read.
    pub(crate) fn get_readable(&self, key: &Key) -> anyhow::Result<Option<Arc<Entry<F>>>> {
        match self.get(key) {
            // It may have been corrected between the two reads.
            None => {
                self.unreadable(key).map_or_else(|| Ok(self.get(key)), |entry| Err(self.cannot_read(&entry)))
            }
            found => Ok(found),
        }
    }

    /// The keys of all objects, including those that cannot be decoded.
    pub(crate) fn keys(&self) -> Vec<Key> {
        let unreadable = self.0.unreadable.read().unwrap_or_else(PoisonError::into_inner);
        self.read().by_key().keys().chain(unreadable.keys()).cloned().collect()
    }

    /// Waits at most so long for the first list, for a cache that its controller has not waited for.
    pub async fn filled(&self, timeout: Duration) -> Result<(), Missing> {
        let mut listed = self.listed();
        if *listed.borrow() != Listed::Yes {
            let filled = async { listed.wait_for(|listed| *listed == Listed::Yes).await.is_ok() };
            let _ = without_slot(tokio::time::timeout(timeout, filled)).await;
        }
        Missing::unless_listed(self).map_or(Ok(()), Err)
    }

    /// Every change from now on.
    pub fn subscribe(&self) -> broadcast::Receiver<Change<F>> {
        self.0.changes.subscribe()
    }

    /// One object, read from the API server.
    pub async fn get_live(&self, key: &Key) -> anyhow::Result<Option<Arc<Entry<F>>>> {
        if !crate::is_object_name(&key.name) {
            return Ok(None);
        }
        let api = self.api(self.0.client.clone(), &key.namespace);
        let found =
            api.get_opt(&key.name).await.with_context(|| format!("cannot read {} {key}", self.kind()))?;
        found.map(|object| self.entry_or_error(object).map(Arc::new)).transpose()
    }

    /// The status of one object, read from the API server, even if the object cannot be decoded.
    pub(crate) async fn status_live(&self, key: &Key) -> anyhow::Result<Option<Value>> {
        let api = self.api(self.0.client.clone(), &key.namespace);
        let found = api.get_opt(&key.name).await;
        let found = found.with_context(|| format!("cannot read {} {key}", self.kind()))?;
        let empty = || Value::Object(serde_json::Map::new());
        Ok(found.map(|object| object.object().data.get("status").cloned().unwrap_or_else(empty)))
    }

    /// The objects of a namespace that have these labels, read from the API server, sorted by name.
    pub(crate) async fn list_live(
        &self,
        namespace: &str,
        labels: &[(&str, &str)],
    ) -> anyhow::Result<Vec<Arc<Entry<F>>>> {
        let mut selector: Vec<String> = labels.iter().map(|(key, value)| format!("{key}={value}")).collect();
        if !self.0.select.labels.is_empty() {
            selector.push(self.0.select.labels.clone());
        }
        let list = ListParams::default().labels(&selector.join(","));
        let found = self.api(self.0.client.clone(), namespace).list(&list).await;
        let found = found.with_context(|| format!("cannot list {} in {namespace}", self.kind()))?;
        let mut entries = Vec::with_capacity(found.items.len());
        for object in found.items {
            entries.push(Arc::new(self.entry_or_error(object)?));
        }
        entries.sort_by(|a, b| a.name().cmp(b.name()));
        Ok(entries)
    }

    fn entry_or_error(&self, stored: Stored) -> anyhow::Result<Entry<F>> {
        self.entry(stored, None).map_err(|entry| self.cannot_read(&entry))
    }

    fn cannot_read(&self, entry: &Unreadable) -> anyhow::Error {
        anyhow!("cannot read {} {}: {}", self.kind(), entry.key(), entry.fact)
    }

    /// What is kept of an object.
    fn entry(&self, mut stored: Stored, share: Option<Share>) -> Result<Entry<F>, Arc<Unreadable>> {
        if let Some(annotations) = &mut stored.meta_mut().annotations {
            annotations.remove(LAST_APPLIED);
        }
        let mut entry = Entry::new(stored.meta(), stored.owned().clone(), ());
        entry.share = share.map(Arc::new);
        match stored.whole().and_then(|object| (self.0.reduce)(object)) {
            Ok(fact) => Ok(entry.with_fact(fact)),
            Err(why) => Err(Arc::new(entry.with_fact(format!("{why:#}")))),
        }
    }

    fn api(&self, client: Client, namespace: &str) -> Api<Stored> {
        if namespace.is_empty() {
            Api::all_with(client, &self.0.select.resource)
        } else {
            Api::namespaced_with(client, namespace, &self.0.select.resource)
        }
    }

    fn kind(&self) -> &str {
        &self.0.select.resource.kind
    }

    fn read(&self) -> RwLockReadGuard<'_, Entries<F>> {
        self.0.entries.read().unwrap_or_else(PoisonError::into_inner)
    }

    fn write(&self) -> RwLockWriteGuard<'_, Entries<F>> {
        self.0.entries.write().unwrap_or_else(PoisonError::into_inner)
    }

    fn write_unreadable(&self) -> RwLockWriteGuard<'_, BTreeMap<Key, Arc<Unreadable>>> {
        self.0.unreadable.write().unwrap_or_else(PoisonError::into_inner)
    }
}

/// For [`Cache::new`], if nothing but the metadata is needed.
#[allow(clippy::unnecessary_wraps)] // the signature that a cache expects
pub fn nothing(_: DynamicObject) -> anyhow::Result<()> {
    Ok(())
}

/// What the driver needs of any cache, whatever it keeps.
pub(crate) trait AnyCache: Send + Sync {
    /// The version of an object, and the digest of what this field manager owns in it.
    fn known(&self, key: &Key, manager: FieldManager, part: Part) -> Option<(String, Option<Digest>)>;
    fn uid(&self, key: &Key) -> Option<String>;
    /// The annotations of an object, even if it cannot be decoded.
    fn annotations(&self, key: &Key) -> Option<Pairs>;
    /// The newest version that the watch of this namespace has delivered; `None` if the namespace is not watched.
    fn observed(&self, namespace: &str) -> Option<watch::Receiver<u64>>;
    fn listed(&self) -> watch::Receiver<Listed>;
    fn refused_watch(&self) -> Option<Missing>;
    /// Whether [`Cache::end`] was called.
    fn has_ended(&self) -> bool;
    fn resource(&self) -> &ApiResource;
    /// Whether the watch delivers objects with these labels. Waiting for others would be in vain.
    fn selects(&self, labels: Option<&BTreeMap<String, String>>) -> bool;
    /// The kind, and the time since the watch sent its last request.
    fn idle(&self) -> (&str, Duration);
}

impl<F: Clone + Send + Sync + 'static> AnyCache for Cache<F> {
    fn known(&self, key: &Key, manager: FieldManager, part: Part) -> Option<(String, Option<Digest>)> {
        let Some(entry) = self.get(key) else {
            // An object that cannot be decoded is not as desired, so there is no digest that could be equal.
            return self.unreadable(key).map(|entry| (entry.version().to_owned(), None));
        };
        Some((entry.version().to_owned(), entry.owned.digest(manager, part).cloned()))
    }

    fn uid(&self, key: &Key) -> Option<String> {
        let unreadable = || self.unreadable(key).map(|entry| entry.uid().to_owned());
        self.get(key).map(|entry| entry.uid().to_owned()).or_else(unreadable)
    }

    fn annotations(&self, key: &Key) -> Option<Pairs> {
        let unreadable = || self.unreadable(key).map(|entry| entry.annotations().clone());
        self.get(key).map(|entry| entry.annotations().clone()).or_else(unreadable)
    }

    fn observed(&self, namespace: &str) -> Option<watch::Receiver<u64>> {
        let namespaces = &self.0.select.namespaces;
        let watch =
            if namespaces.is_empty() { 0 } else { namespaces.iter().position(|one| one == namespace)? };
        self.0.observed.get(watch).map(watch::Sender::subscribe)
    }

    fn listed(&self) -> watch::Receiver<Listed> {
        self.0.listed.subscribe()
    }

    fn refused_watch(&self) -> Option<Missing> {
        Some(Missing::of(self.resource(), Some(self.0.refused_watch.get()?.clone())))
    }

    fn has_ended(&self) -> bool {
        self.0.ended.is_cancelled()
    }

    fn resource(&self) -> &ApiResource {
        &self.0.select.resource
    }

    fn selects(&self, labels: Option<&BTreeMap<String, String>>) -> bool {
        crate::selector::matches(&self.0.select.labels, labels)
    }

    fn idle(&self) -> (&str, Duration) {
        (self.kind(), self.0.asked.lock().unwrap_or_else(PoisonError::into_inner).elapsed())
    }
}
