//! The Nodes of workload clusters. There is one watch for each cluster, and only while a controller waits for a change
//! there.

use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use futures::StreamExt;
use k8s_openapi::api::core::v1::Node;
use kube::runtime::watcher::Event;
use kube::runtime::{WatchStreamExt, watcher};
use kube::{Api, ResourceExt};
use reconcile::{Context, Key, clock};
use serde::{Deserialize, Serialize};
use tokio::sync::mpsc::UnboundedSender;
use tokio::task::AbortHandle;

use crate::cluster::WorkloadCluster;
use crate::messages::chain;
use crate::node_set::NodeSet;
use crate::reach::Reach;

/// What is kept of a Node. The regular status updates of a kubelet do not change it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct NodeFact {
    /// Its name.
    pub name: String,
    /// Its uid.
    pub uid: String,
    /// `spec.providerID`, if set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub provider_id: Option<String>,
    /// Its labels.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub labels: BTreeMap<String, String>,
    /// Its addresses.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub addresses: Vec<NodeAddress>,
    /// The version of its kubelet.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub kubelet_version: String,
    /// Its condition `Ready` is `True`.
    pub ready: bool,
    /// It is being deleted.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub deleting: bool,
}

/// An address of a Node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct NodeAddress {
    /// `InternalIP`, `ExternalIP`, `Hostname` ...
    #[serde(rename = "type")]
    pub type_: String,
    /// The address.
    pub address: String,
}

impl From<&Node> for NodeFact {
    fn from(node: &Node) -> Self {
        let spec = node.spec.as_ref();
        let status = node.status.as_ref();
        let conditions = status.and_then(|status| status.conditions.as_ref());
        let addresses = status.and_then(|status| status.addresses.as_ref());
        let info = status.and_then(|status| status.node_info.as_ref());
        Self {
            name: node.name_any(),
            uid: node.uid().unwrap_or_default(),
            provider_id: spec.and_then(|spec| spec.provider_id.clone()).filter(|id| !id.is_empty()),
            labels: node.labels().clone(),
            addresses: addresses
                .into_iter()
                .flatten()
                .map(|one| NodeAddress { type_: one.type_.clone(), address: one.address.clone() })
                .collect(),
            kubelet_version: info.map(|info| info.kubelet_version.clone()).unwrap_or_default(),
            ready: conditions.into_iter().flatten().any(|one| one.type_ == "Ready" && one.status == "True"),
            deleting: node.metadata.deletion_timestamp.is_some(),
        }
    }
}

/// The Nodes of a cluster as last seen, sorted by name.
pub type Nodes = Arc<Vec<NodeFact>>;

/// An object to be reconciled when the Nodes change, and the queue of its controller.
type Interest = (Key, UnboundedSender<Key>);

struct Following {
    workload: WorkloadCluster,
    seen: Reach<Nodes>,
    interested: Vec<Interest>,
    task: AbortHandle,
}

/// All watches of Nodes of this process.
#[derive(Clone, Default)]
pub(crate) struct Watches(Arc<Mutex<HashMap<Key, Following>>>);

/// The pause before the next watch of a cluster that does not answer. It is multiplied by the number of failures.
const PAUSE: Duration = Duration::from_secs(1);
const LONGEST_PAUSE: Duration = Duration::from_secs(30);

impl Watches {
    /// The Nodes as last seen. `who` is sent to `wake` whenever they change, until [`Watches::leave`].
    pub(crate) fn follow(
        &self,
        context: &Context,
        workload: &WorkloadCluster,
        who: &Key,
        wake: &UnboundedSender<Key>,
    ) -> Reach<Nodes> {
        let cluster = workload.cluster();
        let mut all = self.all();
        let following = match all.get_mut(cluster) {
            Some(following) if following.workload.is(workload) => following,
            stale => {
                let interested = stale.map(|old| {
                    old.task.abort();
                    std::mem::take(&mut old.interested)
                });
                let following = Following {
                    workload: workload.clone(),
                    seen: Reach::No(format!("the nodes of cluster {cluster} have not been listed yet")),
                    interested: interested.unwrap_or_default(),
                    task: self.clone().start(context, workload.clone()),
                };
                all.insert(cluster.clone(), following);
                let Some(following) = all.get_mut(cluster) else {
                    return Reach::No(format!("the nodes of cluster {cluster} are not followed"));
                };
                following
            }
        };
        if !following.interested.iter().any(|(key, sender)| key == who && sender.same_channel(wake)) {
            following.interested.push((who.clone(), wake.clone()));
        }
        following.seen.clone()
    }

    /// `who` waits no longer. If nobody else does, the watch ends.
    pub(crate) fn leave(&self, cluster: &Key, who: &Key, wake: &UnboundedSender<Key>) {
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

    /// Whether the Nodes of that cluster are watched.
    pub(crate) fn is_watched(&self, cluster: &Key) -> bool {
        self.all().contains_key(cluster)
    }

    /// How many clusters are watched.
    pub(crate) fn count(&self) -> usize {
        self.all().len()
    }

    fn start(self, context: &Context, workload: WorkloadCluster) -> AbortHandle {
        let stop = context.stop().clone();
        let task = tokio::spawn(async move {
            stop.run_until_cancelled(self.watch(workload)).await;
        });
        task.abort_handle()
    }

    /// Each new watch begins with a list, so everybody learns at once when the cluster answers again.
    async fn watch(self, workload: WorkloadCluster) {
        let mut failures = 0;
        while let Err(why) = self.list_and_watch(&workload, &mut failures).await {
            failures += 1;
            workload.lose();
            let cluster = workload.cluster();
            self.saw(&workload, Reach::No(format!("cannot watch the nodes of cluster {cluster}: {why}")));
            clock::sleep(PAUSE.saturating_mul(failures).min(LONGEST_PAUSE)).await;
        }
    }

    /// Follows the Nodes until there is a failure to report. `failures` counts those in a row.
    async fn list_and_watch(&self, workload: &WorkloadCluster, failures: &mut u32) -> Result<(), String> {
        let api: Api<Node> = Api::all(workload.client());
        let mut events = watcher(api, reconcile::watch_config()).default_backoff().boxed();
        let mut nodes = NodeSet::default();
        while let Some(event) = events.next().await {
            let complete = matches!(event, Ok(Event::InitDone | Event::Apply(_) | Event::Delete(_)));
            match event {
                Ok(Event::Init) => nodes = NodeSet::default(),
                Ok(Event::InitApply(node) | Event::Apply(node)) => nodes.insert(&node)?,
                Ok(Event::Delete(node)) => nodes.remove(&node.name_any()),
                Ok(Event::InitDone) => {}
                // A single failure is normal, for example when an API server restarts.
                Err(_) if *failures == 0 => *failures = 1,
                Err(error) => return Err(chain(&error)),
            }
            if complete {
                *failures = 0;
                self.saw(workload, Reach::Yes(Arc::new(nodes.to_vec())));
            }
        }
        Ok(())
    }

    /// Stores what was seen, and triggers everybody who waits if it has changed.
    fn saw(&self, workload: &WorkloadCluster, seen: Reach<Nodes>) {
        let mut all = self.all();
        let Some(following) = all.get_mut(workload.cluster()).filter(|one| one.workload.is(workload)) else {
            return;
        };
        if following.seen == seen {
            return;
        }
        following.seen = seen;
        // If nobody reads the queue any more, its controller has ended.
        following.interested.retain(|(key, sender)| sender.send(key.clone()).is_ok());
    }

    fn all(&self) -> std::sync::MutexGuard<'_, HashMap<Key, Following>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
