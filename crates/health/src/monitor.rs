//! One task for each control plane, which asks its cluster and wakes its controller when the findings change.

mod add_ons;
mod konnectivity;
mod metrics_api;
mod questions;
mod round;

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use jiff::{SignedDuration, Timestamp};
use kube::Client;
use reconcile::{Context, Key, clock};
use tokio::sync::mpsc::UnboundedSender;
use tokio::sync::{Notify, Semaphore};
use tokio::task::AbortHandle;
use workload::{Way, WorkloadClusters};

use crate::history::SELDOM;
use crate::{Component, Findings, History};
use round::Checker;

/// What is checked of a control plane.
#[derive(Clone)]
pub struct Subject {
    /// The Cluster whose kubeconfig is used.
    pub cluster: Key,
    /// The way to any replica, for when none answers directly.
    pub way: Way,
    /// The replicas that should work.
    pub replicas: Vec<Replica>,
    /// The components that they run.
    pub components: Vec<Component>,
    /// The digest of the dynamic configuration in the workload cluster; empty if it has none.
    pub config: String,
    /// Whether konnectivity is enabled.
    pub has_konnectivity: bool,
    /// The metrics API of k0s is withheld while nothing can serve it.
    pub guards_metrics_api: bool,
    /// Somebody may be adding Nodes.
    pub expects_nodes: bool,
    /// Host and port of the published address, unless the user does not want it checked.
    pub endpoint: Option<(String, u16)>,
    /// The controller's own connection to that address fails.
    pub is_cut_off: bool,
    /// The cluster in which the replicas are pods.
    pub pods: Option<Client>,
    /// The status says that all this works, and no rollout waits for a verdict.
    pub is_proven: bool,
}

/// A pod or a controller.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Replica {
    pub name: String,
    /// A value that changes when it restarts.
    pub id: String,
    /// The ways that may lead to its own API server.
    pub ways: Vec<Way>,
}

/// The checks for the control planes of one controller.
pub struct Monitors {
    context: Context,
    workloads: WorkloadClusters,
    wake: UnboundedSender<Key>,
    all: Mutex<HashMap<Key, (Arc<Monitor>, AbortHandle)>>,
    /// A restarted manager reads all kubeconfigs, which must not crowd out its other requests.
    first_reads: Arc<Semaphore>,
}

/// What a task shares with its controller.
struct Monitor {
    state: Mutex<State>,
    changed: Notify,
}

struct State {
    subject: Arc<Subject>,
    history: History,
    /// The findings besides those of the history.
    others: Findings,
    /// When the configuration, a replica or the address was last new, or the connection was lost.
    changed: Timestamp,
}

impl Monitors {
    /// A control plane is sent to `wake` whenever its findings change.
    pub fn new(context: &Context, workloads: &WorkloadClusters, wake: UnboundedSender<Key>) -> Self {
        let first_reads = Arc::new(Semaphore::new(4));
        Self {
            context: context.clone(),
            workloads: workloads.clone(),
            wake,
            all: Mutex::default(),
            first_reads,
        }
    }

    /// Whether anything is checked in this process.
    pub fn are_on(&self) -> bool {
        self.workloads.checks() != workload::Checks::default()
    }

    /// The findings so far. From now on this subject is checked; `None` ends the checks.
    pub fn follow(&self, who: &Key, subject: Option<Subject>, now: Timestamp) -> Option<Findings> {
        let Some(mut subject) = subject.filter(|it| self.are_on() && !it.replicas.is_empty()) else {
            self.forget(who);
            return None;
        };
        let checks = self.workloads.checks();
        subject.components.retain(|_| checks.components);
        subject.has_konnectivity &= checks.components;
        subject.guards_metrics_api &= checks.components;
        subject.endpoint.take_if(|_| !checks.endpoints);
        subject.replicas.shrink_to_fit();
        let subject = Arc::new(subject);
        let monitor =
            lock(&self.all).entry(who.clone()).or_insert_with(|| self.start(who, &subject, now)).0.clone();
        let mut state = lock(&monitor.state);
        if state.follow(subject, now) {
            monitor.changed.notify_one();
        }
        Some(state.findings(now))
    }

    /// The control plane is gone.
    pub fn forget(&self, who: &Key) {
        if let Some((_, task)) = lock(&self.all).remove(who) {
            task.abort();
        }
    }

    fn start(&self, who: &Key, subject: &Arc<Subject>, now: Timestamp) -> (Arc<Monitor>, AbortHandle) {
        let mut state = State {
            subject: subject.clone(),
            history: History::default(),
            others: Findings::default(),
            changed: now,
        };
        state.follow(subject.clone(), now);
        let mut pause = Duration::ZERO;
        if subject.is_proven {
            state.history.trust();
            // A restarted manager spreads its first questions.
            pause = SELDOM.unsigned_abs() / 256 * u32::from(clock::seed().to_le_bytes()[0]);
        }
        let monitor = Arc::new(Monitor { state: Mutex::new(state), changed: Notify::new() });
        let (who, wake, shared) = (who.clone(), self.wake.clone(), monitor.clone());
        let mut checker = Checker::new(self.workloads.clone());
        let (first_reads, cluster) = (self.first_reads.clone(), subject.cluster.clone());
        let check = async move {
            if let Ok(_turn) = first_reads.acquire().await {
                Box::pin(checker.read_credentials(&cluster)).await;
            }
            loop {
                tokio::select! {
                    () = clock::sleep(to_whole_second(pause, clock::now())) => {}
                    () = shared.changed.notified() => {}
                    never = Box::pin(checker.metrics_api.between_rounds()) => match never {},
                }
                let has_changed;
                (pause, has_changed) = Box::pin(checker.round(&shared.state)).await;
                if has_changed && wake.send(who.clone()).is_err() {
                    return;
                }
            }
        };
        // Without the box, the task would hold two copies of the future.
        let task = tokio::spawn(self.context.stop().clone().run_until_cancelled_owned(Box::pin(check)));
        (monitor, task.abort_handle())
    }
}

impl State {
    /// Returns whether something is new, and must be checked at once.
    fn follow(&mut self, subject: Arc<Subject>, now: Timestamp) -> bool {
        let replicas: Vec<_> = subject.replicas.iter().map(|it| (it.name.clone(), it.id.clone())).collect();
        let mut is_new = self.history.follow(now, &subject.config, &replicas, &subject.components);
        // Another version of k0s may judge the same configuration differently.
        if is_new {
            self.others.acceptance = None;
        }
        let address = subject.endpoint.as_ref().map(|(host, port)| address(host, *port));
        if address.as_ref() != self.others.endpoint.as_ref().map(|(known, _)| known) {
            (self.others.endpoint, is_new) = (address.map(|address| (address, None)), true);
        }
        // Only the address check tells a dead load balancer from dead replicas, so it must not wait for its turn.
        is_new |= subject.is_cut_off && !self.subject.is_cut_off;
        self.others.blames_endpoint &= subject.is_cut_off;
        // k0s restarts konnectivity whenever the number of replicas changes.
        if is_new || subject.replicas.len() != self.subject.replicas.len() {
            // A round may have begun since the reconcile did, and its answers must count as older.
            self.changed = clock::now();
        }
        self.subject = subject;
        is_new
    }

    fn findings(&self, now: Timestamp) -> Findings {
        let Findings { states, is_silent, config, trial, .. } = self.history.findings(now);
        let has_konnectivity = self.subject.has_konnectivity;
        Findings { states, is_silent, config, trial, has_konnectivity, ..self.others.clone() }
    }
}

/// A check whose failure counts only if it lasts, because agents and load balancers need time to find a new replica.
#[derive(Default)]
struct Lapse {
    asked: Option<Timestamp>,
    failing_since: Option<Timestamp>,
}

impl Lapse {
    const LIMIT: SignedDuration = SignedDuration::from_secs(40);
    const RETRY: SignedDuration = SignedDuration::from_secs(10);

    /// Whether the check has failed, but not for long enough since the last change.
    fn is_open(&self, changed: Timestamp) -> bool {
        self.failing_since
            .zip(self.asked)
            .is_some_and(|(since, asked)| asked.duration_since(since.max(changed)) < Self::LIMIT)
    }

    fn is_due(&self, now: Timestamp, changed: Timestamp, usual: SignedDuration) -> bool {
        let pause = if self.is_open(changed) { Self::RETRY } else { usual };
        self.asked.is_none_or(|asked| asked < changed || now.duration_since(asked) >= pause)
    }

    /// Notes a result, and returns whether it counts.
    fn counts(&mut self, works: bool, now: Timestamp, changed: Timestamp) -> bool {
        (self.asked, self.failing_since) = (Some(now), self.failing_since.or(Some(now)).filter(|_| !works));
        !self.is_open(changed)
    }
}

/// Lets a long pause end at a whole second. Clusters that are checked together share the processor's wake-up and caches.
fn to_whole_second(pause: Duration, now: Timestamp) -> Duration {
    let Ok(end) = now.checked_add(pause) else { return pause };
    let rest = Duration::from_nanos(1_000_000_000 - u64::from(end.subsec_nanosecond().unsigned_abs()));
    if pause > Lapse::RETRY.unsigned_abs() { pause + rest } else { pause }
}

fn address(host: &str, port: u16) -> String {
    if host.contains(':') { format!("[{host}]:{port}") } else { format!("{host}:{port}") }
}

fn lock<T>(what: &Mutex<T>) -> MutexGuard<'_, T> {
    what.lock().unwrap_or_else(PoisonError::into_inner)
}

#[test]
fn h_107_a_check_from_the_time_of_a_reconcile_is_repeated_for_what_that_has_changed() {
    let subject = |config: &str| {
        Arc::new(Subject {
            cluster: Key::new("ns", "one"),
            way: Way::AsWritten,
            replicas: Vec::new(),
            components: Vec::new(),
            config: config.to_owned(),
            has_konnectivity: true,
            guards_metrics_api: false,
            expects_nodes: false,
            endpoint: None,
            is_cut_off: false,
            pods: None,
            is_proven: false,
        })
    };
    let [reconcile, round] = [2, 1].map(|ago| clock::now() - SignedDuration::from_secs(ago));
    let (history, others) = Default::default();
    let mut state = State { subject: subject(""), history, others, changed: reconcile };
    let mut check = Lapse::default();
    check.counts(true, round, state.changed);
    assert!(!check.is_due(clock::now(), state.changed, SELDOM));
    assert!(state.follow(subject("new"), reconcile));
    assert!(check.is_due(clock::now(), state.changed, SELDOM));
}
