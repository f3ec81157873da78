//! Metrics of the driver. Those of controller-runtime and client-go have the same names, types and labels as there,
//! because dashboards for the Go implementation use them (P-26). Those that begin with `k0smotron_` are new.

pub(crate) mod computed;
mod described;
#[cfg(target_os = "linux")]
mod process;
mod prometheus;
mod reconciles;

use std::sync::Arc;
use std::sync::atomic::{AtomicI64, AtomicU64};
use std::time::Instant;

use prometheus_client::collector::Collector;
use prometheus_client::encoding::{EncodeLabelSet, text};
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::{Family, MetricConstructor};
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::metrics::histogram::Histogram;
use prometheus_client::registry::{Metric, Registry};

use crate::clock;
use crate::entry::Key;
use crate::queue::Queue;
use computed::{Computed, Series};
use described::Described;
pub use reconciles::ActiveReconcile;
use reconciles::Reconciles;

/// The label of most families.
#[derive(Clone, Debug, Hash, PartialEq, Eq, EncodeLabelSet)]
pub struct OfController {
    controller: String,
}

#[derive(Clone, Debug, Hash, PartialEq, Eq, EncodeLabelSet)]
pub(crate) struct OfQueue {
    name: String,
    controller: String,
}

#[derive(Clone, Debug, Hash, PartialEq, Eq, EncodeLabelSet)]
pub(crate) struct OfResult {
    controller: String,
    result: &'static str,
}

#[derive(Clone, Debug, Hash, PartialEq, Eq, EncodeLabelSet)]
pub(crate) struct OfStep {
    controller: String,
    step: String,
}

#[derive(Clone, Debug, Hash, PartialEq, Eq, EncodeLabelSet)]
pub(crate) struct OfWrite {
    controller: String,
    verb: &'static str,
    kind: String,
}

#[derive(Clone, Debug, Hash, PartialEq, Eq, EncodeLabelSet)]
pub(crate) struct OfWait {
    kind: String,
    reason: String,
}

#[derive(Clone, Debug, Hash, PartialEq, Eq, EncodeLabelSet)]
pub(crate) struct OfWatch {
    controller: String,
    resource: String,
}

#[derive(Clone, Debug, Hash, PartialEq, Eq, EncodeLabelSet)]
pub(crate) struct OfRequest {
    code: String,
    method: String,
    host: String,
}

#[derive(Clone, Debug, Hash, PartialEq, Eq, EncodeLabelSet)]
pub(crate) struct OfLease {
    name: String,
}

#[derive(Clone)]
pub(crate) struct Seconds;

impl MetricConstructor<Histogram> for Seconds {
    fn new_metric(&self) -> Histogram {
        // From a reconcile that only reads caches to one that waits for a slow server.
        Histogram::new([0.001, 0.005, 0.025, 0.1, 0.5, 1.0, 5.0, 10.0, 30.0, 60.0])
    }
}

type Counters<L> = Family<L, Counter>;
type Gauges<L> = Family<L, Gauge<i64, AtomicI64>>;
type Queues = std::sync::Mutex<Vec<(&'static str, Arc<Queue>)>>;
type Histograms<L> = Family<L, Histogram, Seconds>;

/// How a reconcile ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Outcome {
    Success,
    Requeue,
    RequeueAfter,
    Error,
}

impl Outcome {
    fn as_str(self) -> &'static str {
        match self {
            Self::Success => "success",
            Self::Requeue => "requeue",
            Self::RequeueAfter => "requeue_after",
            Self::Error => "error",
        }
    }
}

/// The metrics of this process. Clones share them.
#[derive(Clone)]
pub struct Metrics(Arc<Families>);

struct Families {
    registry: std::sync::Mutex<Registry>,
    running: Arc<Reconciles>,
    computed: Arc<Computed>,
    reconciles: Counters<OfResult>,
    errors: Counters<OfController>,
    terminal: Counters<OfController>,
    panics: Counters<OfController>,
    seconds: Histograms<OfController>,
    active: Gauges<OfController>,
    most: Gauges<OfController>,
    depth: Gauges<OfQueue>,
    queues: Queues,
    adds: Counters<OfQueue>,
    waited: Histograms<OfQueue>,
    worked: Histograms<OfQueue>,
    retries: Counters<OfQueue>,
    requests: Counters<OfRequest>,
    leader: Gauges<OfLease>,
    steps: Counters<OfStep>,
    writes: Counters<OfWrite>,
    waits: Gauges<OfWait>,
    missing: Gauges<OfWatch>,
}

impl std::fmt::Debug for Metrics {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Metrics")
    }
}

impl Default for Metrics {
    fn default() -> Self {
        Self::new()
    }
}

impl Metrics {
    /// Registers all metrics.
    pub fn new() -> Self {
        let families = Families {
            registry: std::sync::Mutex::default(),
            running: Arc::default(),
            computed: Arc::default(),
            reconciles: Family::default(),
            errors: Family::default(),
            terminal: Family::default(),
            panics: Family::default(),
            seconds: Family::new_with_constructor(Seconds),
            active: Family::default(),
            most: Family::default(),
            depth: Family::default(),
            queues: std::sync::Mutex::default(),
            adds: Family::default(),
            waited: Family::new_with_constructor(Seconds),
            worked: Family::new_with_constructor(Seconds),
            retries: Family::default(),
            requests: Family::default(),
            leader: Family::default(),
            steps: Family::default(),
            writes: Family::default(),
            waits: Family::default(),
            missing: Family::default(),
        };
        let all = Self(Arc::new(families));
        let families = &all.0;
        all.register("controller_runtime_reconcile", "Reconciles by result", families.reconciles.clone());
        all.register(
            "controller_runtime_reconcile_errors",
            "Reconciles that failed",
            families.errors.clone(),
        );
        // This stays 0, because every failed reconcile is repeated.
        all.register(
            "controller_runtime_terminal_reconcile_errors",
            "Reconciles that failed and are not repeated",
            families.terminal.clone(),
        );
        all.register(
            "controller_runtime_reconcile_panics",
            "Reconciles that panicked",
            families.panics.clone(),
        );
        all.register(
            "controller_runtime_reconcile_time_seconds",
            "Duration of a reconcile",
            families.seconds.clone(),
        );
        all.register("controller_runtime_active_workers", "Reconciles under way", families.active.clone());
        all.register(
            "controller_runtime_max_concurrent_reconciles",
            "Limit of reconciles at the same time",
            families.most.clone(),
        );
        all.register("workqueue_depth", "Objects that wait for a reconcile", families.depth.clone());
        all.register("workqueue_adds", "Objects added to the queue", families.adds.clone());
        all.register(
            "workqueue_queue_duration_seconds",
            "Time that an object waits for its reconcile",
            families.waited.clone(),
        );
        all.register("workqueue_work_duration_seconds", "Duration of a reconcile", families.worked.clone());
        all.register("workqueue_retries", "Reconciles repeated after a failure", families.retries.clone());
        all.collect(families.running.clone());
        all.collect(families.computed.clone());
        #[cfg(target_os = "linux")]
        all.collect(process::Process);
        all.register("rest_client_requests", "Requests to the API server", families.requests.clone());
        all.register("leader_election_master_status", "1 while this process leads", families.leader.clone());
        all.register("k0smotron_step", "Decisions, by step", families.steps.clone());
        all.register("k0smotron_api_writes", "Writes to the API server", families.writes.clone());
        all.register("k0smotron_waiting_objects", "Objects that wait, by reason", families.waits.clone());
        all.register(
            "k0smotron_missing_watches",
            "Kinds that a controller cannot watch, so that it does not begin",
            families.missing.clone(),
        );
        all
    }

    pub fn register(&self, name: &str, help: &str, metric: impl Metric) {
        self.registry().register(name, help, Described(metric));
    }

    /// Registers metrics whose values are determined at each scrape.
    pub fn collect(&self, collector: impl Collector) {
        self.registry().register_collector(Box::new(collector));
    }

    /// Adds series to a gauge at each scrape.
    pub fn compute(&self, gauge: computed::Gauge, source: impl Fn(&mut Series) + Send + 'static) {
        self.0.computed.add(gauge, Box::new(source));
    }

    fn registry(&self) -> std::sync::MutexGuard<'_, Registry> {
        self.0.registry.lock().unwrap_or_else(std::sync::PoisonError::into_inner)
    }

    /// All metrics in the text format of Prometheus, 0.0.4.
    pub fn text(&self) -> String {
        prometheus::from_open_metrics(&self.open_metrics())
    }

    /// All metrics in the format OpenMetrics.
    pub fn open_metrics(&self) -> String {
        for (name, objects) in &*self.0.queues.lock().unwrap_or_else(std::sync::PoisonError::into_inner) {
            let waiting = i64::try_from(objects.waiting()).unwrap_or(i64::MAX);
            self.0.depth.get_or_create(&queue(name)).set(waiting);
        }
        let mut out = String::new();
        if let Err(error) = text::encode(&mut out, &self.registry()) {
            tracing::error!(%error, "cannot encode metrics");
        }
        out
    }

    /// The reconciles under way.
    pub fn active_reconciles(&self) -> Vec<ActiveReconcile> {
        self.0.running.list(clock::instant())
    }

    /// A controller reconciles from now on. Its counters begin at 0, because a rate would not show a first failure that
    /// creates the counter.
    pub(crate) fn controller_runs(&self, name: &'static str, most: usize, objects: Arc<Queue>) {
        self.0.queues.lock().unwrap_or_else(std::sync::PoisonError::into_inner).push((name, objects));
        self.0.running.add_controller(name);
        self.0.most.get_or_create(&controller(name)).set(i64::try_from(most).unwrap_or(i64::MAX));
        self.0.active.get_or_create(&controller(name)).inc_by(0);
        for counter in [&self.0.errors, &self.0.terminal, &self.0.panics] {
            counter.get_or_create(&controller(name)).inc_by(0);
        }
        for counter in [&self.0.adds, &self.0.retries] {
            counter.get_or_create(&queue(name)).inc_by(0);
        }
    }

    pub(crate) fn reconcile_started(&self, name: &'static str, key: &Key, due: Instant) -> Started {
        let now = clock::instant();
        self.0.active.get_or_create(&controller(name)).inc();
        self.0.waited.get_or_create(&queue(name)).observe(now.saturating_duration_since(due).as_secs_f64());
        Started { name, number: self.0.running.began(name, key, now), at: now }
    }

    pub(crate) fn reconcile_ended(&self, started: &Started, outcome: Outcome) {
        let Started { name, number, at } = *started;
        let took = clock::instant().saturating_duration_since(at).as_secs_f64();
        self.0.running.ended(name, number);
        self.0.active.get_or_create(&controller(name)).dec();
        self.0.seconds.get_or_create(&controller(name)).observe(took);
        self.0.worked.get_or_create(&queue(name)).observe(took);
        self.0
            .reconciles
            .get_or_create(&OfResult { controller: name.to_owned(), result: outcome.as_str() })
            .inc();
        if outcome == Outcome::Error {
            self.0.errors.get_or_create(&controller(name)).inc();
            self.0.retries.get_or_create(&queue(name)).inc();
        }
    }

    pub(crate) fn panicked(&self, name: &str) {
        self.0.panics.get_or_create(&controller(name)).inc();
    }

    pub(crate) fn enqueued(&self, name: &str) {
        self.0.adds.get_or_create(&queue(name)).inc();
    }

    pub(crate) fn step(&self, name: &str, step: &str) {
        self.0.steps.get_or_create(&OfStep { controller: name.to_owned(), step: step.to_owned() }).inc();
    }

    pub(crate) fn wrote(&self, name: &str, verb: &'static str, kind: &str) {
        self.0
            .writes
            .get_or_create(&OfWrite { controller: name.to_owned(), verb, kind: kind.to_owned() })
            .inc();
    }

    /// One more object (+1) or one less (-1) waits for this reason.
    pub(crate) fn waiting(&self, kind: &str, reason: &str, by: i64) {
        self.0.waits.get_or_create(&OfWait { kind: kind.to_owned(), reason: reason.to_owned() }).inc_by(by);
    }

    /// `number` is 1 while a controller cannot begin because this kind cannot be watched.
    pub(crate) fn missing_watch(&self, name: &str, resource: &str, number: i64) {
        let watch = OfWatch { controller: name.to_owned(), resource: resource.to_owned() };
        self.0.missing.get_or_create(&watch).set(number);
    }

    pub(crate) fn request(&self, code: String, method: String, host: String) {
        self.0.requests.get_or_create(&OfRequest { code, method, host }).inc();
    }

    pub(crate) fn leading(&self, lease: &str, leads: bool) {
        self.0.leader.get_or_create(&OfLease { name: lease.to_owned() }).set(i64::from(leads));
    }
}

/// A reconcile under way.
pub(crate) struct Started {
    name: &'static str,
    number: u64,
    at: Instant,
}

fn controller(name: &str) -> OfController {
    OfController { controller: name.to_owned() }
}

fn queue(name: &str) -> OfQueue {
    OfQueue { name: name.to_owned(), controller: name.to_owned() }
}

// Does not compile on platforms where counters have less than 64 bits.
const _: fn() -> Counter<u64, AtomicU64> = Counter::default;
