//! The controller that links each Machine to its Node: it sets `spec.providerID` and the label
//! `k0smotron.io/machine-name` of the Node (C-51).
//!
//! Cluster API finds the Node of a Machine by the provider ID. Where no cloud provider sets it, we do.
//!
//! The controller watches Machines and what triggers them: their Cluster, the Secret with its kubeconfig, and the Nodes
//! of the workload cluster. These are watched only while the Node of a Machine is missing or in doubt, so a settled cluster
//! gets no requests (H-22). Both the bootstrap and the infrastructure provider run this controller. That does no harm,
//! because the same patch twice changes nothing.

mod act;
mod decide;
mod drain;
mod observe;
mod plan;
mod recent_links;
mod status;
#[cfg(test)]
mod tests;

use std::sync::Arc;

use api::reasons::machine::node_linked;
use cluster_api::{Cluster, Machine, MachinePool};
use reconcile::{Cache, Change, Context, Controller, FieldManager, Key, Plan, Reconcile, Triggers};
use tokio::sync::mpsc::{UnboundedSender, unbounded_channel};
use workload::{SecretFact, WorkloadClusters};

pub(crate) use act::Action;
pub(crate) use observe::Observed;

/// Settings of this controller.
#[derive(Clone, Debug)]
pub struct Options {
    /// The workload clusters of this process.
    pub workloads: WorkloadClusters,
    /// Reconciles at the same time.
    pub concurrency: usize,
    /// The Machines of MachinePools are linked too. Only the bootstrap provider may watch those.
    pub links_pools: bool,
}

pub(crate) struct NodeLink {
    clusters: Cache<Cluster>,
    pools: Option<Cache<MachinePool>>,
    workloads: WorkloadClusters,
    /// Triggers a Machine when the Nodes change that are watched for it.
    trigger: UnboundedSender<Key>,
    recent_links: recent_links::RecentLinks,
}

impl Controller for NodeLink {
    type Kind = Machine;
    type Observed = Observed;
    type Status = ();
    type Action = Action;

    const NAME: &'static str = "machine";
    const FIELD_MANAGER: FieldManager = FieldManager::new("k0smotron-node-link");
    const FINALIZER: Option<&'static str> = None;
    const FAILURE_CONDITION: Option<&'static str> = Some(node_linked::TYPE);
    // The status of a Machine belongs to Cluster API, which reports the pause there.
    const REPORTS_PAUSE: bool = false;

    async fn observe(&self, reconcile: &Reconcile<Machine>) -> anyhow::Result<Observed> {
        observe::observe(self, reconcile).await
    }

    fn plan(&self, observed: &Observed) -> Plan<(), Action> {
        plan::plan(observed)
    }

    async fn act(
        &self,
        reconcile: &Reconcile<Machine>,
        observed: &Observed,
        action: &Action,
    ) -> anyhow::Result<bool> {
        act::act(self, reconcile, observed, action).await
    }

    fn forget(&self, key: &Key) {
        self.workloads.forget(key, &self.trigger);
        self.recent_links.forget(key);
    }

    /// None, so that the driver does not handle the pause: `decide` does.
    fn cluster_of(&self, _: &Machine) -> Option<String> {
        None
    }
}

/// Runs the controller until the context stops.
pub async fn run(context: Context, options: Options) {
    let Options { workloads, concurrency, links_pools } = options;
    let pools: Option<Cache<MachinePool>> = links_pools.then(|| context.typed(""));
    let machines: Cache<Machine> = context.typed("");
    let clusters: Cache<Cluster> = context.typed("");
    let secrets = workload::secrets(&context);
    let (trigger, triggered) = unbounded_channel();
    let mut triggers = Triggers::new()
        .signal(triggered)
        .by(&clusters, of_cluster(machines.clone()))
        .by(&secrets, of_kubeconfig(machines.clone()));
    if let Some(pools) = &pools {
        triggers = triggers.by(pools, of_pool(machines.clone()));
    }
    let recent_links = recent_links::RecentLinks::default();
    let controller = NodeLink { clusters, pools, workloads, trigger, recent_links };
    reconcile::run(context, Arc::new(controller), machines, triggers, concurrency).await;
}

/// The Machines without a Node of a Cluster that was paused or resumed, or got its control plane.
fn of_cluster(machines: Cache<Machine>) -> impl Fn(&Change<Cluster>) -> Vec<Key> {
    move |change| {
        if !change.differs(|cluster| (cluster.fact.paused(), crate::is_hosted(&cluster.fact))) {
            return Vec::new();
        }
        without_node(&machines, &change.key.namespace, &change.key.name)
    }
}

/// The Machines without a Node of a Cluster whose kubeconfig changed.
fn of_kubeconfig(machines: Cache<Machine>) -> impl Fn(&Change<SecretFact>) -> Vec<Key> {
    move |change| match change.key.name.strip_suffix("-kubeconfig") {
        Some(cluster) => without_node(&machines, &change.key.namespace, cluster),
        None => Vec::new(),
    }
}

/// The Machines without a Node of a Cluster in which a MachinePool appeared or got another bootstrap config.
fn of_pool(machines: Cache<Machine>) -> impl Fn(&Change<MachinePool>) -> Vec<Key> {
    move |change| match change.entry() {
        Some(pool) if change.differs(|pool| pool.fact.spec.template.spec.bootstrap.clone()) => {
            without_node(&machines, &change.key.namespace, &pool.fact.spec.cluster_name)
        }
        _ => Vec::new(),
    }
}

fn without_node(machines: &Cache<Machine>, namespace: &str, cluster: &str) -> Vec<Key> {
    let of_cluster = machines.list(namespace, &[(cluster_api::names::LABEL_CLUSTER_NAME, cluster)]);
    of_cluster.iter().filter(|entry| entry.fact.node_name().is_none()).map(|entry| entry.key()).collect()
}
