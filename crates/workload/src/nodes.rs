//! The Nodes of a workload cluster, and their watch.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use k8s_openapi::api::core::v1::Node;
use kube::runtime::watcher::Event;
use kube::runtime::{WatchStreamExt, watcher};
use kube::{Api, ResourceExt};
use reconcile::clock;
use serde::{Deserialize, Serialize};

use crate::follow::{Followed, Reporter};
use crate::messages::chain;
use crate::node_set::NodeSet;
use crate::reach::Reach;

/// What is kept of a Node. The regular status updates of a kubelet do not change it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct NodeFact {
    pub name: String,
    pub uid: String,
    /// `spec.providerID`, if set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub provider_id: Option<String>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub labels: BTreeMap<String, String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub addresses: Vec<NodeAddress>,
    /// The version of its kubelet.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub kubelet_version: String,
    /// The Node's condition `Ready` is `True`.
    pub ready: bool,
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
            kubelet_version: info.map_or_default(|info| info.kubelet_version.clone()),
            ready: conditions.into_iter().flatten().any(|one| one.type_ == "Ready" && one.status == "True"),
            deleting: node.metadata.deletion_timestamp.is_some(),
        }
    }
}

/// The Nodes of a cluster as last seen, sorted by name.
pub type Nodes = Arc<Vec<NodeFact>>;

/// The pause before the next watch of a cluster that does not answer. It is multiplied by the number of failures.
const PAUSE: Duration = Duration::from_secs(1);
const LONGEST_PAUSE: Duration = Duration::from_secs(30);

impl Followed for Nodes {
    /// Each new watch begins with a list, so everybody learns at once when the cluster answers again.
    async fn watch(reporter: Reporter<Self>) {
        let mut failures = 0;
        while let Err(why) = list_and_watch(&reporter, &mut failures).await {
            failures += 1;
            reporter.workload.lose();
            let cluster = reporter.workload.cluster();
            reporter.saw(Reach::No(format!("cannot watch the nodes of cluster {cluster}: {why}")));
            clock::sleep(PAUSE.saturating_mul(failures).min(LONGEST_PAUSE)).await;
        }
    }

    fn differs(&self, before: &Self) -> bool {
        self != before
    }
}

/// Follows the Nodes until there is a failure to report. `failures` counts those in a row.
async fn list_and_watch(reporter: &Reporter<Nodes>, failures: &mut u32) -> Result<(), String> {
    let api: Api<Node> = Api::all(reporter.workload.client());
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
            reporter.saw(Reach::Yes(Arc::new(nodes.to_vec())));
        }
    }
    Ok(())
}
