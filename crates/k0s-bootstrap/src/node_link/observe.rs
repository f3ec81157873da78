//! Everything that a decision looks at, and the reads that find it out.

use std::collections::BTreeMap;
use std::sync::Arc;

use api::reasons::machine::node_linked;
use api::records::WORKER_ENABLED;
use cluster_api::{Cluster, Machine, MachinePool, machine_pool_owner};
use jiff::Timestamp;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use reconcile::{Key, Reads, Reconcile};
use serde::{Deserialize, Serialize};
use workload::{NodeFact, Reach};

use super::NodeLink;
use super::decide::{Step, before_reads, strength};

/// The facts of a reconcile.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Observed {
    /// The time of the reconcile.
    pub now: Timestamp,
    pub machine: MachineFacts,
    /// The Nodes of its workload cluster that may be the Node of the Machine. Read only while that is open.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub nodes: Option<Reach<Vec<NodeFact>>>,
}

/// What matters of a Machine.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct MachineFacts {
    pub name: String,
    pub namespace: String,
    pub uid: String,
    /// The Machine's `resourceVersion`.
    pub version: String,
    /// The Machine's Cluster.
    pub cluster: String,
    /// The control plane of that Cluster runs in pods of this management cluster.
    pub hosted: bool,
    /// The Machine's bootstrap config or its infrastructure is one of k0smotron's kinds.
    pub ours: bool,
    /// The Machine is a k0s controller without a kubelet, so it has no Node.
    pub nodeless: bool,
    pub deleting: bool,
    /// The Machine or its Cluster is paused.
    pub paused: bool,
    /// `spec.providerID`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub provider_id: Option<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub addresses: Vec<String>,
    /// The Node that Cluster API found for it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub node: Option<String>,
    /// Cluster API reports that this Node has been deleted.
    pub node_deleted: bool,
    /// Cluster API reports that the kubelet of this Node has stopped posting its status.
    pub node_silent: bool,
    /// Since when that is so while Cluster API reaches the cluster. During an outage it knows nothing of any Node.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub silent_since: Option<Timestamp>,
    /// The Machine has the annotation with which Cluster API skips the drain.
    pub skips_drain: bool,
    /// Our condition, if it exists.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub condition: Option<Condition>,
}

/// The kinds of bootstrap configs whose Machines we link. All RemoteMachines are linked too.
const CONFIG_KINDS: [&str; 2] = ["K0sControllerConfig", "K0sWorkerConfig"];
const CONFIG_GROUP: &str = "bootstrap.cluster.x-k8s.io";

impl MachineFacts {
    pub(super) fn new(machine: &Machine, cluster: Option<&Cluster>, pool: Option<&MachinePool>) -> Self {
        let meta = &machine.metadata;
        let spec = &machine.spec;
        // The Machines of a pool have no bootstrap config of their own.
        let config = pool.map_or(spec, |pool| &pool.spec.template.spec).bootstrap.config_ref.as_ref();
        let status = machine.status.as_ref();
        // A Node's provider ID cannot be changed again, so a host that is yet to be adopted keeps its Node as it is.
        let provisioned = status.and_then(|it| it.initialization.as_ref()?.infrastructure_provisioned);
        let awaits_adoption = config.is_none() && provisioned != Some(true);
        let condition = |kind| cluster_api::conditions::find(&status?.conditions, kind);
        let silent = condition("NodeReady").filter(|it| it.reason == "NodeReadyUnknown");
        let probe = cluster.and_then(|it| {
            cluster_api::conditions::find(&it.status.as_ref()?.conditions, "RemoteConnectionProbe")
        });
        let labels = meta.labels.clone().unwrap_or_default();
        Self {
            name: meta.name.clone().unwrap_or_default(),
            namespace: meta.namespace.clone().unwrap_or_default(),
            uid: meta.uid.clone().unwrap_or_default(),
            version: meta.resource_version.clone().unwrap_or_default(),
            cluster: spec.cluster_name.clone(),
            hosted: cluster.is_some_and(crate::is_hosted),
            ours: config
                .is_some_and(|config| CONFIG_KINDS.iter().any(|kind| config.is_a(CONFIG_GROUP, kind)))
                || crate::is_remote(machine),
            nodeless: machine.is_control_plane()
                && labels.get(WORKER_ENABLED).is_none_or(|value| value != "true"),
            deleting: machine.is_deleting(),
            paused: cluster_api::is_paused(cluster, meta),
            provider_id: spec.provider_id.clone().filter(|id| !id.is_empty() && !awaits_adoption),
            addresses: status.map_or_default(addresses),
            node: machine.node_name().map(str::to_owned),
            node_deleted: condition("NodeHealthy").is_some_and(|it| it.reason == "NodeDeleted"),
            node_silent: silent.is_some(),
            silent_since: silent
                .zip(probe.filter(|it| it.status == "True"))
                .map(|(silent, probe)| silent.last_transition_time.0.max(probe.last_transition_time.0)),
            skips_drain: meta
                .annotations
                .as_ref()
                .is_some_and(|it| it.contains_key(super::drain::SKIP_DRAIN)),
            condition: condition(node_linked::TYPE).cloned(),
        }
    }

    pub(super) fn has_node(&self) -> bool {
        self.node.is_some() && !self.node_deleted
    }

    pub(super) fn cluster_key(&self) -> Key {
        Key::new(&*self.namespace, &*self.cluster)
    }
}

fn addresses(status: &cluster_api::MachineStatus) -> Vec<String> {
    status.addresses.iter().map(|one| one.address.clone()).collect()
}

/// Every read of a reconcile.
pub(super) async fn observe(
    controller: &NodeLink,
    reconcile: &Reconcile<Machine>,
) -> anyhow::Result<Observed> {
    // Not every provider that runs this controller may get these objects one by one.
    let mut cached = reconcile.clone();
    cached.reads = Reads::Cached;
    let cluster = cached.get_here(&controller.clusters, &reconcile.object.spec.cluster_name).await?;
    let pool = match (&controller.pools, machine_pool_owner(&reconcile.object.metadata)) {
        (Some(pools), Some(owner)) => cached.get_here(pools, owner.name).await?,
        _ => None,
    };
    let machine = MachineFacts::new(
        &reconcile.object,
        cluster.as_ref().map(|entry| &entry.fact),
        pool.as_ref().map(|entry| &entry.fact),
    );
    let mut observed = Observed { now: reconcile.now, machine, nodes: None };
    if before_reads(&observed).is_some_and(|step| step != Step::EndDrain || !super::drain::is_due(&observed))
    {
        controller.workloads.forget(&reconcile.key, &controller.trigger);
        controller.recent_links.forget(&reconcile.key);
        return Ok(observed);
    }
    let machine = &observed.machine;
    let workload = controller.workloads.of(&machine.cluster_key(), machine.hosted).await?;
    let nodes = match (workload, reconcile.reads) {
        (Reach::No(why), _) => Reach::No(why),
        (Reach::Yes(workload), Reads::Cached) => {
            controller.workloads.follow_nodes(&workload, &reconcile.key, &controller.trigger)
        }
        (Reach::Yes(workload), Reads::Live) => workload.nodes().await.map(Arc::new),
    };
    let linked = controller.recent_links.node_uid(&reconcile.key);
    observed.nodes = Some(nodes.map(|nodes| candidates(machine, &nodes, linked.as_deref())));
    Ok(observed)
}

/// The Nodes that may be the Node of a Machine, because a big cluster has many others. The one that we have just linked
/// counts as linked, although the watch may not show it yet.
fn candidates(machine: &MachineFacts, nodes: &[NodeFact], linked: Option<&str>) -> Vec<NodeFact> {
    let fits = |node: &&NodeFact| strength(machine, node).is_some();
    let mut found: Vec<NodeFact> = nodes.iter().filter(fits).cloned().collect();
    for node in &mut found {
        node.labels.retain(|label, _| label == crate::MACHINE_NAME_LABEL);
        if linked == Some(&*node.uid) {
            node.provider_id.clone_from(&machine.provider_id);
            node.labels = BTreeMap::from([(crate::MACHINE_NAME_LABEL.to_owned(), machine.name.clone())]);
        }
    }
    found
}
