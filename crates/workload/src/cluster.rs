//! One workload cluster: its client, with limits for the time of requests.

use std::fmt;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use k8s_openapi::api::core::v1::{Namespace, Node};
use kube::api::{ListParams, Patch, PatchParams};
use kube::{Api, Client};
use reconcile::{FieldManager, Key, clock, without_slot};
use serde_json::{Value, json};

use crate::connect::TIMEOUT;
use crate::messages::{chain, refusal};
use crate::node_set::NodeSet;
use crate::nodes::NodeFact;
use crate::reach::Reach;
use crate::tokens::KUBE_SYSTEM;

/// Time limit for a request if it is not known whether the workload cluster answers. Other reconciles go on meanwhile,
/// but further changes of the same object have to wait.
const FIRST_TIMEOUT: Duration = Duration::from_secs(2);

/// How long a workload cluster is not asked after a failure. The first time is doubled after each further failure, up
/// to the second.
const PAUSE: (Duration, Duration) = (Duration::from_secs(2), Duration::from_mins(1));

/// At most so many pages of 500 Nodes each are read. Kubernetes does not support more than 5,000 Nodes.
const MOST_PAGES: usize = 20;

/// A workload cluster. Its clones share one client, which no other workload cluster uses (H-62).
#[derive(Clone)]
pub struct WorkloadCluster(Arc<Inner>);

struct Inner {
    cluster: Key,
    client: Client,
    state: Mutex<State>,
}

struct State {
    used: Instant,
    health: Health,
    /// The cluster has failed, and since then nobody has looked whether its address has changed.
    lost: bool,
    /// A request to it has once failed slowly.
    was_slow: bool,
}

/// Whether a workload cluster answers.
enum Health {
    /// The cluster was not asked yet.
    Unknown,
    /// The cluster has answered the last request.
    Answers,
    /// The cluster has not answered the last request.
    Fails(Failing),
}

struct Failing {
    times: u32,
    why: String,
    paused_until: Instant,
    /// The failure took so long that it held up a reconcile. Such a workload cluster is asked again in the background,
    /// so that each object is held up only once (H-62).
    slow: bool,
    /// A request in the background is about to find out whether it answers again.
    probed: bool,
}

impl fmt::Debug for WorkloadCluster {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "WorkloadCluster({})", self.0.cluster)
    }
}

impl WorkloadCluster {
    pub(crate) fn new(cluster: Key, client: Client) -> Self {
        let state = State { used: clock::instant(), health: Health::Unknown, lost: false, was_slow: false };
        Self(Arc::new(Inner { cluster, client, state: Mutex::new(state) }))
    }

    /// The Cluster it belongs to.
    pub fn cluster(&self) -> &Key {
        &self.0.cluster
    }

    /// Whether `other` is the same connection.
    pub(crate) fn is(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }

    /// The client itself, for a watch. Requests go through [`WorkloadCluster::ask`].
    pub(crate) fn client(&self) -> Client {
        self.0.client.clone()
    }

    /// The time since the last request.
    pub(crate) fn unused_for(&self) -> Duration {
        self.state().used.elapsed()
    }

    /// Whether there is no other clone, and nothing has to be remembered: neither a failure, nor that it answers although
    /// it is slow. A new client would give it only [`FIRST_TIMEOUT`] again.
    pub(crate) fn is_idle(&self) -> bool {
        let state = self.state();
        Arc::strong_count(&self.0) == 1 && !state.was_slow && !matches!(state.health, Health::Fails(_))
    }

    /// Whether the cluster does not answer, and takes long to fail.
    pub(crate) fn is_slow(&self) -> bool {
        matches!(&self.state().health, Health::Fails(failing) if failing.slow)
    }

    /// Records that a watch has heard from it, which ends the pause after a failure.
    pub(crate) fn answered(&self) {
        self.state().health = Health::Answers;
    }

    /// Records that a watch could not reach it.
    pub(crate) fn lose(&self) {
        self.state().lost = true;
    }

    /// Whether the cluster has failed since the last call of this function. Then its address may have changed.
    pub(crate) fn was_lost(&self) -> bool {
        std::mem::take(&mut self.state().lost)
    }

    /// Sends one request, or a few that belong together. `what` completes the message "cannot ... of cluster c".
    ///
    /// This ends within ten seconds, and within two if the workload cluster has not answered before. If it has failed a
    /// moment ago, nothing is sent, and the result is the former one.
    pub async fn ask<T, A>(&self, what: &str, request: impl FnOnce(Client) -> A) -> Reach<T>
    where
        A: Future<Output = kube::Result<T>>,
    {
        match self.timeout() {
            Ok(timeout) => self.ask_for(timeout, what, request(self.client())).await,
            Err(why) => Reach::No(why),
        }
    }

    async fn ask_for<T>(
        &self,
        timeout: Duration,
        what: &str,
        request: impl Future<Output = kube::Result<T>>,
    ) -> Reach<T> {
        let cluster = &self.0.cluster;
        let began = clock::instant();
        let answer = Box::pin(async {
            tokio::select! {
                answer = request => Some(answer),
                () = clock::sleep(timeout) => None,
            }
        });
        match without_slot(answer).await {
            Some(Ok(answer)) => {
                self.state().health = Health::Answers;
                Reach::Yes(answer)
            }
            Some(Err(kube::Error::Api(status))) => {
                self.state().health = Health::Answers;
                Reach::No(format!("cannot {what} of cluster {cluster}: {}", refusal(&status)))
            }
            Some(Err(error)) => {
                let why = format!("cannot {what} of cluster {cluster}: {}", chain(&error));
                self.failed(why, began.elapsed() >= FIRST_TIMEOUT)
            }
            None => {
                let seconds = timeout.as_secs();
                self.failed(format!("cannot {what} of cluster {cluster}: no answer within {seconds} s"), true)
            }
        }
    }

    /// The time limit for a request, or why none is sent now. This counts as a use of the connection.
    fn timeout(&self) -> Result<Duration, String> {
        let mut state = self.state();
        state.used = clock::instant();
        match &mut state.health {
            Health::Answers => Ok(TIMEOUT),
            Health::Fails(failing) if failing.paused_until > clock::instant() => Err(failing.why.clone()),
            Health::Fails(failing) if failing.slow => {
                if !std::mem::replace(&mut failing.probed, true) {
                    tokio::spawn(self.clone().probe());
                }
                Err(failing.why.clone())
            }
            Health::Unknown | Health::Fails(_) => Ok(FIRST_TIMEOUT),
        }
    }

    /// Finds out whether it answers.
    async fn probe(self) {
        let namespaces = Api::<Namespace>::all(self.client());
        self.ask_for(TIMEOUT, "read namespace kube-system", namespaces.get_metadata(KUBE_SYSTEM)).await;
    }

    fn failed<T>(&self, why: String, slow: bool) -> Reach<T> {
        let mut state = self.state();
        let times = match &state.health {
            // Nothing is sent during a pause, so this request has failed together with the one that began it.
            Health::Fails(failing) if failing.paused_until > clock::instant() => failing.times - 1,
            Health::Fails(failing) => failing.times,
            Health::Unknown | Health::Answers => 0,
        };
        state.lost = true;
        state.was_slow |= slow;
        let pause = PAUSE.0.saturating_mul(1 << times.min(5)).min(PAUSE.1);
        state.health = Health::Fails(Failing {
            times: times.saturating_add(1),
            why: why.clone(),
            paused_until: clock::instant() + pause,
            slow,
            probed: false,
        });
        Reach::No(why)
    }

    /// The uid of namespace `kube-system`, which identifies a cluster.
    pub async fn uid(&self) -> Reach<String> {
        let found = self.ask("read namespace kube-system", |client| async move {
            Api::<Namespace>::all(client).get_metadata(KUBE_SYSTEM).await
        });
        found.await.map(|namespace| namespace.metadata.uid.unwrap_or_default())
    }

    /// The version that an API server reports.
    pub async fn version(&self) -> Reach<String> {
        let found = self.ask("read the version", |client| async move { client.apiserver_version().await });
        found.await.map(|it| it.git_version)
    }

    /// The cluster's Nodes, read now. To wait for a change, use [`crate::WorkloadClusters::follow_nodes`].
    pub async fn nodes(&self) -> Reach<Vec<NodeFact>> {
        let found = self.ask("list the nodes", |client| async move {
            let api = Api::<Node>::all(client);
            let mut page = ListParams::default().limit(500);
            let mut nodes = NodeSet::default();
            for _ in 0..MOST_PAGES {
                let list = api.list(&page).await?;
                if let Err(why) = list.items.iter().try_for_each(|node| nodes.insert(node)) {
                    return Ok(Reach::No(format!(
                        "cannot list the nodes of cluster {}: {why}",
                        self.cluster()
                    )));
                }
                match list.metadata.continue_.filter(|token| !token.is_empty()) {
                    Some(token) => page = page.continue_token(&token),
                    None => break,
                }
            }
            Ok(Reach::Yes(nodes.to_vec()))
        });
        match found.await {
            Reach::Yes(nodes) => nodes,
            Reach::No(why) => Reach::No(why),
        }
    }

    /// Sets `spec.providerID` (unless it is `None`) and labels of a Node, if the Node still has the same uid.
    pub async fn link_node(
        &self,
        node: &NodeFact,
        provider_id: Option<&str>,
        labels: &[(&str, &str)],
    ) -> Reach<()> {
        let labels: serde_json::Map<String, Value> =
            labels.iter().map(|(key, value)| ((*key).to_owned(), Value::from(*value))).collect();
        let mut patch = json!({ "metadata": { "uid": node.uid, "labels": labels } });
        if let Some(id) = provider_id {
            patch["spec"] = json!({ "providerID": id });
        }
        let done = self.ask("label a node", |client| async move {
            let parameters = PatchParams {
                field_manager: Some(FieldManager::OPERATOR.name().to_owned()),
                ..PatchParams::default()
            };
            Api::<Node>::all(client).patch(&node.name, &parameters, &Patch::Merge(patch)).await
        });
        done.await.map(|_| ())
    }

    fn state(&self) -> std::sync::MutexGuard<'_, State> {
        self.0.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
