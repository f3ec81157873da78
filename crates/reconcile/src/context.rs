//! What the controllers of a process share: the client, caches, metrics, and the end of the process.

use std::any::{Any, TypeId};
use std::collections::HashMap;
use std::fmt;
use std::sync::{Arc, Mutex, OnceLock, PoisonError};
use std::time::{Duration, Instant};

use kube::Client;
use kube::api::{ApiResource, DynamicObject};
use kube::runtime::events::{Recorder, Reporter};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use crate::cache::budget::{Budget, MIB_PER_CLUSTER};
use crate::cache::{AnyCache, Cache, Listed, Select};
use crate::clock;
use crate::controller::Primary;
use crate::fence::Fence;
use crate::metrics::Metrics;
use crate::stored::typed;

/// Which objects this process handles.
#[derive(Clone, Debug, Default)]
pub struct Scope {
    /// Only those in these namespaces. An empty list means all.
    pub namespaces: Vec<String>,
    /// The value of `--watch-filter`. Of the kinds that have a controller, only objects with the label
    /// `cluster.x-k8s.io/watch-filter: <value>` are handled (H-66).
    pub watch_filter: Option<String>,
}

/// The label of `--watch-filter`.
pub const WATCH_FILTER_LABEL: &str = "cluster.x-k8s.io/watch-filter";

/// API version, kind, label selector, and the type of what is kept. Controllers that ask for the same share a cache.
type CacheName = (String, String, String, TypeId);
/// Group, kind and cache.
type Registered = (String, String, Arc<dyn AnyCache>);

struct Inner {
    client: Client,
    fence: Fence,
    scope: Scope,
    metrics: Metrics,
    reporter: Reporter,
    recorders: Mutex<HashMap<String, UsedRecorder>>,
    stop: CancellationToken,
    tasks: TaskTracker,
    shutdown_grace: Duration,
    sync_period: OnceLock<Duration>,
    features: OnceLock<&'static [&'static str]>,
    job_image: OnceLock<String>,
    job_pull_secrets: OnceLock<Vec<String>>,
    take_over_blocker: Mutex<Option<String>>,
    /// The management cluster has none.
    budget: OnceLock<Arc<Budget>>,
    clusters: watch::Sender<Option<Cache<bool>>>,
    /// The number of controllers that have begun.
    running: watch::Sender<usize>,
    caches: Mutex<Vec<Registered>>,
    /// The caches with their types.
    typed: Mutex<HashMap<CacheName, Box<dyn Any + Send>>>,
    /// The controllers that have not begun.
    controllers: Mutex<Vec<(&'static str, Needs)>>,
}

/// The caches that a controller needs.
type Needs = Arc<Mutex<Vec<Arc<dyn AnyCache>>>>;

/// What the controllers of a process share. Clones are the same context.
#[derive(Clone)]
pub struct Context(Arc<Inner>, Needs);

impl fmt::Debug for Context {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Context({:?})", self.0.scope)
    }
}

/// How long a process that stops may go on with the reconciles under way (P-32), if `--shutdown-grace` does not say
/// otherwise. The termination grace period of the manager's pod, 10 s, leaves time to release the Lease, too.
pub const SHUTDOWN_GRACE: Duration = Duration::from_secs(3);

/// A recorder, with the time of its last event and the number of all.
struct UsedRecorder {
    recorder: Recorder,
    last: Instant,
    events: usize,
}

/// If an event is published again within this time, kube's recorder increases the count of the first one.
const EVENT_SERIES: Duration = Duration::from_mins(6);
/// A recorder keeps 3 KiB for each object until its next event, and a thousand new clusters all get the same message.
const EVENTS_PER_RECORDER: usize = 100;
/// A watch sends a request at least once a minute, even if the API server does not answer. One that has sent none for
/// this time has died.
const WATCH_DIED: Duration = Duration::from_mins(3);

impl Context {
    /// The context of a process without leader election. `stop` ends everything that runs in it.
    pub fn new(
        client: Client,
        scope: Scope,
        metrics: Metrics,
        stop: CancellationToken,
        shutdown_grace: Duration,
    ) -> Self {
        Self::fenced(client, scope, metrics, stop, shutdown_grace, Fence::default())
    }

    /// The context of a process that may stop being the leader. `fence` is the one of `client`; it then stops all
    /// writes.
    pub fn fenced(
        client: Client,
        scope: Scope,
        metrics: Metrics,
        stop: CancellationToken,
        shutdown_grace: Duration,
        fence: Fence,
    ) -> Self {
        let reporter = Reporter { controller: "k0smotron".into(), instance: std::env::var("POD_NAME").ok() };
        let inner = Arc::new(Inner {
            reporter,
            recorders: Mutex::default(),
            client,
            fence,
            scope,
            metrics,
            stop,
            tasks: TaskTracker::new(),
            shutdown_grace,
            sync_period: OnceLock::new(),
            features: OnceLock::new(),
            job_image: OnceLock::new(),
            job_pull_secrets: OnceLock::new(),
            take_over_blocker: Mutex::default(),
            budget: OnceLock::new(),
            clusters: watch::Sender::new(None),
            running: watch::Sender::new(0),
            caches: Mutex::default(),
            typed: Mutex::default(),
            controllers: Mutex::default(),
        });
        Self(inner, Needs::default())
    }

    /// The context of one controller. The controller waits for the caches that it asks for and for those that `self`
    /// has asked for before, but not for those of other controllers. So a watch that fails stops only those that need
    /// it.
    #[must_use]
    pub fn of_one_controller(&self) -> Self {
        let needs = lock(&self.1).clone();
        Self(self.0.clone(), Arc::new(Mutex::new(needs)))
    }

    /// A context with caches of its own for these namespaces of another cluster. It stops with this one, or earlier.
    #[must_use]
    pub fn of_another_cluster(&self, client: Client, namespaces: Vec<String>) -> Self {
        let Inner { metrics, stop, shutdown_grace, fence, .. } = &*self.0;
        let scope = Scope { namespaces, watch_filter: None };
        let context =
            Self::fenced(client, scope, metrics.clone(), stop.child_token(), *shutdown_grace, fence.clone());
        context.0.budget.get_or_init(|| Budget::new(MIB_PER_CLUSTER));
        context
    }

    /// Waits until the objects of another cluster exceed their limit, and returns the message for users. The caches are
    /// outdated from then on, so the context must be given up.
    pub async fn overflowed(&self) -> String {
        match self.0.budget.get() {
            Some(budget) => budget.exceeded().await,
            None => std::future::pending().await,
        }
    }

    /// The client of the cluster.
    pub fn client(&self) -> &Client {
        &self.0.client
    }

    /// A layer for every client that writes, also to workload clusters and to etcd.
    pub fn fence(&self) -> &Fence {
        &self.0.fence
    }

    /// Which objects this process handles.
    pub fn scope(&self) -> &Scope {
        &self.0.scope
    }

    pub fn metrics(&self) -> &Metrics {
        &self.0.metrics
    }

    /// Is cancelled when the process must stop.
    pub fn stop(&self) -> &CancellationToken {
        &self.0.stop
    }

    /// The recorder for events with this message. A recorder would count events with the same reason as one, and show
    /// only the first message. So each message has a recorder of its own.
    pub(crate) fn recorder(&self, note: &str) -> Recorder {
        let now = clock::instant();
        let mut recorders = self.0.recorders.lock().unwrap_or_else(PoisonError::into_inner);
        recorders.retain(|_, used| {
            now.saturating_duration_since(used.last) < EVENT_SERIES && used.events < EVENTS_PER_RECORDER
        });
        let used = recorders.entry(note.to_owned()).or_insert_with(|| UsedRecorder {
            recorder: Recorder::new(self.0.client.clone(), self.0.reporter.clone()),
            last: now,
            events: 0,
        });
        used.last = now;
        used.events += 1;
        used.recorder.clone()
    }

    /// Has every object reconciled about this often, even if nothing changes. Only the first call counts.
    pub fn sync_every(&self, period: Duration) {
        self.0.sync_period.get_or_init(|| period);
    }

    /// Names the features that this manager has and older ones lack. Only the first call counts.
    pub fn set_features(&self, known: &'static [&'static str]) {
        self.0.features.get_or_init(|| known);
    }

    /// The features from [`Context::set_features`].
    pub fn features(&self) -> &'static [&'static str] {
        self.0.features.get().copied().unwrap_or_default()
    }

    /// Has Jobs run this image instead of that of the manager. Only the first call counts.
    pub fn set_job_image(&self, image: &str) {
        self.0.job_image.get_or_init(|| image.to_owned());
    }

    /// The image from [`Context::set_job_image`].
    pub fn job_image(&self) -> Option<&str> {
        self.0.job_image.get().map(String::as_str)
    }

    /// Has Jobs use these pull secrets of their namespace. Only the first call counts.
    pub fn set_job_pull_secrets(&self, names: &[String]) {
        self.0.job_pull_secrets.get_or_init(|| names.to_vec());
    }

    /// The names from [`Context::set_job_pull_secrets`].
    pub fn job_pull_secrets(&self) -> &[String] {
        self.0.job_pull_secrets.get().map_or(&[], Vec::as_slice)
    }

    /// Sets or clears [`Self::take_over_blocker`].
    pub fn set_take_over_blocker(&self, why: Option<String>) {
        *lock(&self.0.take_over_blocker) = why;
    }

    /// Why no object of another manager may be taken over now. A change triggers no reconcile.
    pub fn take_over_blocker(&self) -> Option<String> {
        lock(&self.0.take_over_blocker).clone()
    }

    pub(crate) fn sync_period(&self) -> Option<Duration> {
        self.0.sync_period.get().copied()
    }

    pub(crate) fn shutdown_grace(&self) -> Duration {
        self.0.shutdown_grace
    }

    /// Runs a task. It must return soon after [`Context::stop`] is cancelled, because the end of the process waits for
    /// it.
    pub fn spawn(&self, task: impl Future<Output = ()> + Send + 'static) {
        self.0.tasks.spawn(task);
    }

    /// Waits until every task has ended, after [`Context::stop`] was cancelled.
    pub async fn ended(&self) {
        self.0.tasks.close();
        self.0.tasks.wait().await;
    }

    /// The cache of a kind. `reduce` returns what is kept of an object besides its metadata. Those who ask for the same
    /// kind, labels and type share one watch.
    pub fn cache<F: Clone + Send + Sync + 'static>(
        &self,
        resource: ApiResource,
        labels: &str,
        reduce: fn(DynamicObject) -> anyhow::Result<F>,
    ) -> Cache<F> {
        self.cache_in(self.0.scope.namespaces.clone(), resource, labels, reduce)
    }

    /// Like `cache`, for a cluster-scoped kind, or for all namespaces whatever the scope of this process is.
    pub fn cluster_cache<F: Clone + Send + Sync + 'static>(
        &self,
        resource: ApiResource,
        labels: &str,
        reduce: fn(DynamicObject) -> anyhow::Result<F>,
    ) -> Cache<F> {
        self.cache_in(Vec::new(), resource, labels, reduce)
    }

    fn cache_in<F: Clone + Send + Sync + 'static>(
        &self,
        namespaces: Vec<String>,
        resource: ApiResource,
        labels: &str,
        reduce: fn(DynamicObject) -> anyhow::Result<F>,
    ) -> Cache<F> {
        let name =
            (resource.api_version.clone(), resource.kind.clone(), labels.to_owned(), TypeId::of::<F>());
        let mut typed = self.0.typed.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(known) = typed.get(&name).and_then(|known| known.downcast_ref::<Cache<F>>()) {
            lock(&self.1).push(Arc::new(known.clone()));
            return known.clone();
        }
        let select = Select { resource: resource.clone(), namespaces, labels: labels.to_owned() };
        let cache = Cache::new(self.0.client.clone(), select, reduce);
        if let Some(budget) = self.0.budget.get() {
            cache.limit(budget);
        }
        typed.insert(name, Box::new(cache.clone()));
        lock(&self.1).push(Arc::new(cache.clone()));
        self.lock().push((resource.group, resource.kind, Arc::new(cache.clone())));
        self.spawn(cache.clone().keep(self.0.stop.clone()));
        cache
    }

    /// Ends a cache that nobody needs any more, for example because its API version is not served.
    pub(crate) fn end_cache<F: Clone + Send + Sync + 'static>(&self, cache: &Cache<F>) {
        cache.end();
        lock(&self.0.typed)
            .retain(|_, known| known.downcast_ref::<Cache<F>>().is_none_or(|known| !known.has_ended()));
        self.lock().retain(|(.., known)| !known.has_ended());
        lock(&self.1).retain(|known| !known.has_ended());
    }

    /// A cache that keeps whole objects.
    pub fn typed<K>(&self, labels: &str) -> Cache<K>
    where
        K: kube::Resource<DynamicType = ()> + serde::de::DeserializeOwned + Clone + Send + Sync + 'static,
    {
        self.cache(ApiResource::erase::<K>(&()), labels, typed::<K>)
    }

    /// The cache for the kind that a controller reconciles. It contains only what the watch filter selects.
    pub fn primary<K: Primary>(&self) -> Cache<K> {
        let labels = self.0.scope.watch_filter.as_ref().map(|value| format!("{WATCH_FILTER_LABEL}={value}"));
        self.typed(&labels.unwrap_or_default())
    }

    /// Watches which Clusters of Cluster API are paused. This is called when Cluster API is installed, which may be
    /// long after the start of the controllers.
    pub fn watch_clusters(&self) -> Cache<bool> {
        let gvk = kube::core::GroupVersionKind::gvk("cluster.x-k8s.io", "v1beta2", "Cluster");
        let paused = |object: DynamicObject| Ok(object.data["spec"]["paused"].as_bool().unwrap_or(false));
        let cache = self.cache(ApiResource::from_gvk_with_plural(&gvk, "clusters"), "", paused);
        self.0.clusters.send_if_modified(|known| {
            let first = known.is_none();
            known.get_or_insert_with(|| cache.clone());
            first
        });
        cache
    }

    /// The Clusters of Cluster API, and whether each is paused; `None` before [`Context::watch_clusters`].
    pub fn clusters(&self) -> Option<Cache<bool>> {
        self.0.clusters.borrow().clone()
    }

    /// Like `clusters`, for waiting until they are watched.
    pub(crate) fn clusters_when_watched(&self) -> watch::Receiver<Option<Cache<bool>>> {
        self.0.clusters.subscribe()
    }

    /// Records that a controller waits for its caches.
    pub(crate) fn begins(&self, controller: &'static str) {
        lock(&self.0.controllers).push((controller, self.1.clone()));
    }

    /// Records that the caches of a controller are filled, and that it reconciles from now on.
    pub(crate) fn runs(&self, controller: &'static str, is_awaited: bool) {
        lock(&self.0.controllers).retain(|(waiting, _)| *waiting != controller);
        self.0.running.send_modify(|running| *running += usize::from(is_awaited));
    }

    /// The controllers that have not begun, and the kinds that they wait for.
    pub(crate) fn waiting(&self) -> Vec<(&'static str, Vec<Missing>)> {
        let controllers = lock(&self.0.controllers);
        let missing = controllers.iter().map(|(name, needs)| (*name, missing(needs)));
        missing.filter(|(_, missing)| !missing.is_empty()).collect()
    }

    /// Waits until this number of controllers has begun.
    pub async fn running(&self, controllers: usize) {
        // The sender lives as long as this context, so there is no error.
        let _ = self.0.running.subscribe().wait_for(|running| *running >= controllers).await;
    }

    /// All caches of a kind.
    pub(crate) fn caches_of(&self, group: &str, kind: &str) -> Vec<Arc<dyn AnyCache>> {
        self.lock()
            .iter()
            .filter(|(g, k, _)| g == group && k == kind)
            .map(|(_, _, cache)| cache.clone())
            .collect()
    }

    /// Waits until all caches that were asked for in this context are filled.
    pub async fn synced(&self) {
        let caches: Vec<_> = lock(&self.1).iter().map(|cache| cache.listed()).collect();
        for mut listed in caches {
            // An error means that the cache is gone, and that happens only when the process stops.
            let _ = listed.wait_for(|listed| *listed == Listed::Yes).await;
        }
    }

    /// Like `synced`, but does not wait for caches that the API server refuses to fill.
    pub async fn synced_or_refused(&self) {
        let caches: Vec<_> = lock(&self.1).iter().map(|cache| cache.listed()).collect();
        for mut listed in caches {
            let _ = listed.wait_for(|listed| !matches!(listed, Listed::No(_))).await;
        }
    }

    /// The kinds that were asked for in this context and could not be listed yet.
    pub fn missing(&self) -> Vec<Missing> {
        missing(&self.1)
    }

    /// A kind that was asked for in this context and has been listed, but whose watch was refused later.
    pub fn refused_watch(&self) -> Option<Missing> {
        lock(&self.1).iter().find_map(|cache| cache.refused_watch())
    }

    /// The kinds whose watches have died.
    pub(crate) fn dead_watches(&self) -> Vec<String> {
        let caches = self.lock();
        let idle = caches.iter().map(|(_, _, cache)| cache.idle());
        idle.filter(|(_, idle)| *idle > WATCH_DIED).map(|(kind, _)| kind.to_owned()).collect()
    }

    fn lock(&self) -> std::sync::MutexGuard<'_, Vec<Registered>> {
        self.0.caches.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// A kind that could not be listed yet.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Missing {
    /// The kind's plural and group, as in `kubectl get`.
    pub resource: String,
    /// Why the last attempt has failed.
    pub why: Option<String>,
}

impl Missing {
    pub(crate) fn unless_listed(cache: &dyn AnyCache) -> Option<Self> {
        match &*cache.listed().borrow() {
            Listed::Yes => None,
            Listed::No(why) => Some(Self::of(cache.resource(), why.clone())),
            Listed::Refused(why) => Some(Self::of(cache.resource(), Some(why.clone()))),
        }
    }

    pub(crate) fn of(resource: &ApiResource, why: Option<String>) -> Self {
        let ApiResource { group, plural, .. } = resource;
        let resource = if group.is_empty() { plural.clone() } else { format!("{plural}.{group}") };
        Self { resource, why }
    }
}

impl fmt::Display for Missing {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let why = self.why.as_deref().unwrap_or("the API server has not answered yet");
        write!(f, "{} cannot be watched: {why}", self.resource)
    }
}

fn missing(needs: &Needs) -> Vec<Missing> {
    let caches = lock(needs);
    let mut missing: Vec<_> = caches.iter().filter_map(|cache| Missing::unless_listed(&**cache)).collect();
    missing.sort();
    missing.dedup();
    missing
}

fn lock<T>(what: &Mutex<T>) -> std::sync::MutexGuard<'_, T> {
    what.lock().unwrap_or_else(PoisonError::into_inner)
}
