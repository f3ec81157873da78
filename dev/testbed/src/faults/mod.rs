//! A client whose requests can be counted, and made to fail.
//!
//! With a [`FaultHandle`] a test controls any number of clients: it can make requests fail, lose their answers, delay
//! the events of watches, and cut off everything after the n-th write, as if the process had been killed.

mod body;
mod layer;
mod relay;
mod request;

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use anyhow::Result;
use kube::client::ClientBuilder;
use tokio::sync::watch;

use crate::access::config_from_file;
pub use layer::FaultLayer;
pub use relay::Relay;
pub use request::ApiRequest;

/// A client for a kubeconfig file, controlled by this handle.
pub async fn client(kubeconfig: &Path, handle: &FaultHandle) -> Result<kube::Client> {
    client_with(config_from_file(kubeconfig).await?, handle)
}

/// A client with this configuration, controlled by this handle.
pub fn client_with(config: kube::Config, handle: &FaultHandle) -> Result<kube::Client> {
    Ok(ClientBuilder::try_from(config)?.with_layer(&FaultLayer::new(handle.clone())).build())
}

/// How a request fails.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    /// The request is not sent. The answer has this HTTP status and a matching `Status` object.
    Status(u16),
    /// The request is not sent. It times out after this duration.
    Timeout(Duration),
    /// The request is sent and executed, but the connection breaks before the answer.
    LostAnswer,
}

/// Which requests fail, how, and how often.
#[derive(Clone, Debug)]
pub struct Rule {
    verb: Option<String>,
    resource: Option<String>,
    name: Option<String>,
    fault: Fault,
    left: Option<u32>,
}

impl Rule {
    /// Lets all requests fail until the rule is removed.
    pub fn every(fault: Fault) -> Self {
        Self { verb: None, resource: None, name: None, fault, left: None }
    }

    /// Only requests with this verb: `get`, `list`, `watch`, `create`, `update`, `patch`, `delete`.
    #[must_use]
    pub fn verb(mut self, verb: &str) -> Self {
        self.verb = Some(verb.to_owned());
        self
    }

    /// Only requests for this resource: the plural, followed by a slash and the subresource if there is one.
    #[must_use]
    pub fn resource(mut self, resource: &str) -> Self {
        self.resource = Some(resource.to_owned());
        self
    }

    /// Only requests for the object with this name.
    #[must_use]
    pub fn name(mut self, name: &str) -> Self {
        self.name = Some(name.to_owned());
        self
    }

    /// Only the next `times` requests.
    #[must_use]
    pub fn times(mut self, times: u32) -> Self {
        self.left = Some(times);
        self
    }

    fn matches(&self, request: &ApiRequest) -> bool {
        let same = |expected: &Option<String>, actual: &str| {
            expected.as_deref().is_none_or(|expected| expected == actual)
        };
        self.left != Some(0)
            && same(&self.verb, &request.verb)
            && same(&self.resource, &request.full_resource())
            && same(&self.name, &request.name)
    }
}

/// Controls the faults of clients. Clones control the same clients.
#[derive(Clone, Debug)]
pub struct FaultHandle {
    shared: Arc<Shared>,
}

#[derive(Debug)]
struct Shared {
    plan: Mutex<Plan>,
    cut: watch::Sender<bool>,
    held: watch::Sender<bool>,
}

#[derive(Debug, Default)]
struct Plan {
    rules: Vec<Rule>,
    cut: Option<Cut>,
    events_do_not_count: bool,
    delay: Duration,
    counts: BTreeMap<(String, String), u64>,
    writes: Vec<ApiRequest>,
}

/// When all requests are cut off.
#[derive(Clone, Copy, Debug)]
enum Cut {
    /// After this many writes; the answer to the last one is lost.
    After(usize),
    /// After this many writes, which are answered; the next one is not sent.
    Before(usize),
}

/// What to do with a request.
enum Verdict {
    Send,
    SendAndCut,
    Fail(Fault),
    Cut,
}

impl Default for FaultHandle {
    fn default() -> Self {
        Self::new()
    }
}

impl FaultHandle {
    /// A handle without faults.
    pub fn new() -> Self {
        let shared = Shared {
            plan: Mutex::default(),
            cut: watch::Sender::new(false),
            held: watch::Sender::new(false),
        };
        Self { shared: Arc::new(shared) }
    }

    fn plan(&self) -> MutexGuard<'_, Plan> {
        self.shared.plan.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Adds a rule. For each request the first rule that matches is used.
    pub fn fail(&self, rule: Rule) {
        self.plan().rules.push(rule);
    }

    /// Removes all rules.
    pub fn heal(&self) {
        self.plan().rules.clear();
    }

    /// Simulates a process that is killed after its n-th write from now on (see [`ApiRequest::is_write`]): the n-th
    /// write is executed but its answer is lost, all later requests fail, and watches end. With 0 this happens at
    /// once.
    pub fn cut_after_write(&self, n: usize) {
        self.cut(Cut::After(n));
        self.shared.cut.send_replace(n == 0);
    }

    /// Simulates a process that is killed just before its n-th write from now on. The former writes are answered, so
    /// the process has also done what it does between writes, such as adding a member to etcd.
    pub fn cut_before_write(&self, n: usize) {
        self.cut(Cut::Before(n.saturating_sub(1)));
        self.shared.cut.send_replace(false);
    }

    fn cut(&self, cut: Cut) {
        let mut plan = self.plan();
        plan.writes.clear();
        plan.cut = Some(cut);
    }

    /// Lets events pass without counting them as writes. Otherwise a process that is killed after one or two writes
    /// might never do more than publish the same event again: an event about a change of the status is published
    /// before the status is written, so that a crash cannot suppress it.
    pub fn events_do_not_count(&self) {
        self.plan().events_do_not_count = true;
    }

    /// Whether the requests are cut off.
    pub fn is_cut(&self) -> bool {
        *self.shared.cut.borrow()
    }

    /// Waits until the requests are cut off.
    pub async fn until_cut(&self) {
        // This fails only if the sender was dropped, but `self` owns it.
        let _ = self.shared.cut.subscribe().wait_for(|cut| *cut).await;
    }

    /// Lets requests pass again, and plans no further cut-off. The counters stay.
    pub fn mend(&self) {
        self.plan().cut = None;
        self.shared.cut.send_replace(false);
    }

    /// Holds back the events of watches until [`Self::release_watches`]. Caches become stale, while other reads and
    /// writes continue.
    pub fn hold_watches(&self) {
        self.shared.held.send_replace(true);
    }

    /// Delivers the events of watches that were held back.
    pub fn release_watches(&self) {
        self.shared.held.send_replace(false);
    }

    /// Delays the events of watches.
    pub fn delay_watches(&self, delay: Duration) {
        self.plan().delay = delay;
    }

    /// The number of requests so far by verb and resource (`secrets`, `secrets/status`), including failed ones.
    pub fn requests(&self) -> BTreeMap<(String, String), u64> {
        self.plan().counts.clone()
    }

    /// The number of requests with this verb for this resource.
    pub fn count(&self, verb: &str, resource: &str) -> u64 {
        self.plan().counts.get(&(verb.to_owned(), resource.to_owned())).copied().unwrap_or_default()
    }

    /// The writes that were sent, in order.
    pub fn writes(&self) -> Vec<ApiRequest> {
        self.plan().writes.clone()
    }

    /// Resets the counters and the list of writes.
    pub fn reset_counts(&self) {
        let mut plan = self.plan();
        plan.counts.clear();
        plan.writes.clear();
    }

    fn judge(&self, request: &ApiRequest) -> Verdict {
        if self.is_cut() {
            return Verdict::Cut;
        }
        let mut plan = self.plan();
        *plan.counts.entry((request.verb.clone(), request.full_resource())).or_default() += 1;
        if let Some(rule) = plan.rules.iter_mut().find(|rule| rule.matches(request)) {
            rule.left = rule.left.map(|left| left - 1);
            // This request is sent, so it counts as a write although its answer is lost.
            if rule.fault != Fault::LostAnswer {
                return Verdict::Fail(rule.fault);
            }
            if request.is_write() {
                plan.writes.push(request.clone());
            }
            return Verdict::Fail(Fault::LostAnswer);
        }
        if !request.is_write() || (plan.events_do_not_count && request.resource == "events") {
            return Verdict::Send;
        }
        let done = plan.writes.len();
        match plan.cut {
            // The n-th write is being executed, and the process is killed with it.
            Some(Cut::After(n)) if done >= n => Verdict::Cut,
            Some(Cut::Before(n)) if done >= n => {
                self.cut_now();
                Verdict::Cut
            }
            Some(Cut::After(n)) if done + 1 == n => {
                plan.writes.push(request.clone());
                Verdict::SendAndCut
            }
            _ => {
                plan.writes.push(request.clone());
                Verdict::Send
            }
        }
    }

    fn cut_now(&self) {
        self.shared.cut.send_replace(true);
    }

    fn watch_delay(&self) -> Duration {
        self.plan().delay
    }

    async fn until_released(&self) {
        let _ = self.shared.held.subscribe().wait_for(|held| !*held).await;
    }
}
