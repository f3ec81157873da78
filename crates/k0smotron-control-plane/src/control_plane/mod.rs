//! The K0smotronControlPlane controller: a hosted control plane for a Cluster of Cluster API.
//!
//! It creates one `k0smotron.io` Cluster with the name of the Cluster (H-44). The controller of that kind runs the
//! pods; this one reports to Cluster API what is observed there, and writes the endpoint to the Cluster and to its
//! infrastructure object (K-25).
//!
//! It watches K0smotronControlPlanes and what triggers them: their Cluster, its infrastructure object and the CRD of
//! that, their `k0smotron.io` Cluster, and Machines and MachinePools, because the deletion and the move of a control plane
//! depend on its workers.

mod decide;
mod infrastructure;
mod objects;
mod observe;
mod plan;
mod ranges;
mod restore;
mod snapshot_gate;
mod status;
mod take_over;

#[cfg(test)]
mod tests;

use std::convert::Infallible;
use std::sync::Arc;

use api::K0smotronControlPlane;
use api::hosted::{HostedCluster, K0smotronControlPlaneStatus};
use cluster_api::contract::InfrastructureCluster;
use cluster_api::names::LABEL_CLUSTER_NAME;
use cluster_api::{Cluster, Machine, MachinePool};
use kube::api::ApiResource;
use reconcile::{
    Cache, Change, Condition, Context, Controller, Effect, Entry, FieldManager, Key, Plan, Reconcile,
    Referred, Triggers,
};

pub(crate) use observe::Observed;

const GROUP: &str = "controlplane.cluster.x-k8s.io";
const KIND: &str = "K0smotronControlPlane";

pub(crate) struct ControlPlanes {
    client: kube::Client,
    clusters: Cache<Cluster>,
    hosted: Cache<HostedCluster>,
    machines: Cache<restore::MachineFact>,
    machine_pools: Cache<()>,
    infrastructure: Referred<InfrastructureCluster>,
}

/// Runs the controller until the context stops.
pub async fn run(context: Context, concurrency: usize) {
    let primary = context.primary::<K0smotronControlPlane>();
    let controller = Arc::new(ControlPlanes {
        client: context.client().clone(),
        clusters: context.typed(""),
        hosted: context.typed(""),
        machines: context.cache(ApiResource::erase::<Machine>(&()), "", restore::machine),
        machine_pools: context.cache(ApiResource::erase::<MachinePool>(&()), "", reconcile::nothing),
        infrastructure: Referred::new(&context, |object| Ok(InfrastructureCluster::of(&object.data))),
    });
    let of_cluster = {
        let primary = primary.clone();
        move |namespace: &str, cluster: &str| -> Vec<Key> {
            let owner = |entry: &Entry<K0smotronControlPlane>| {
                Vec::from_iter(cluster_api::cluster_owner(&entry.fact.metadata).map(|it| it.name.to_owned()))
            };
            primary.find_in(namespace, owner, &[cluster]).iter().map(|entry| entry.key()).collect()
        }
    };
    let (by_cluster, by_machine, by_pool) = (of_cluster.clone(), of_cluster.clone(), of_cluster.clone());
    let by_name = of_cluster.clone();
    let triggers = Triggers::new()
        .by(&controller.clusters, move |change| by_cluster(&change.key.namespace, &change.key.name))
        .by(&controller.hosted, move |change| {
            // Besides the owners: a control plane waits until a Cluster of somebody else, which has its name, is gone.
            owners(change).into_iter().chain(by_name(&change.key.namespace, &change.key.name)).collect()
        })
        .referred(&controller.infrastructure, move |change| {
            let cluster = change.entry().and_then(|entry| entry.label(LABEL_CLUSTER_NAME));
            cluster.map_or_else(Vec::new, |cluster| of_cluster(&change.key.namespace, cluster))
        })
        .by(&controller.machines, move |change| of_worker(change, &by_machine))
        .by(&controller.machine_pools, move |change| of_worker(change, &by_pool));
    reconcile::run(context, controller, primary, triggers, concurrency).await;
}

impl Controller for ControlPlanes {
    type Kind = K0smotronControlPlane;
    type Observed = Observed;
    type Status = K0smotronControlPlaneStatus;
    type Action = Infallible;

    const NAME: &'static str = "k0smotroncontrolplane";
    const FIELD_MANAGER: FieldManager = FieldManager::OPERATOR;
    const SUMMARY: api::kstatus::Summary = api::kstatus::HOSTED_CONTROL_PLANE;
    const FINALIZER: Option<&'static str> = Some("k0smotron.controlplane.cluster.x-k8s.io");

    async fn observe(&self, reconcile: &Reconcile<K0smotronControlPlane>) -> anyhow::Result<Observed> {
        observe::observe(self, reconcile).await
    }

    fn plan(&self, observed: &Observed) -> Plan<K0smotronControlPlaneStatus> {
        plan::plan(observed)
    }

    async fn refused(&self, observed: &Observed, effect: &Effect, error: &kube::Error) -> Option<Condition> {
        infrastructure::endpoint_refused(observed, effect, error)
    }

    /// There are no actions besides Kubernetes writes.
    async fn act(
        &self,
        _: &Reconcile<K0smotronControlPlane>,
        _: &Observed,
        action: &Infallible,
    ) -> anyhow::Result<bool> {
        match *action {}
    }
}

/// The control planes that own a `k0smotron.io` Cluster. They are plain owners, not its controller.
fn owners(change: &Change<HostedCluster>) -> Vec<Key> {
    let Some(entry) = change.entry() else { return Vec::new() };
    let ours = entry.owners().iter().filter(|owner| owner.kind == KIND);
    ours.map(|owner| Key::new(&*change.key.namespace, &*owner.name)).collect()
}

/// The control planes of a Machine or MachinePool that is new or gone, or whose Node is.
fn of_worker<F: Clone + PartialEq>(
    change: &Change<F>,
    of_cluster: &impl Fn(&str, &str) -> Vec<Key>,
) -> Vec<Key> {
    let changed = change.entry().filter(|_| change.differs(|it| it.fact.clone()));
    let cluster = changed.and_then(|it| it.label(LABEL_CLUSTER_NAME));
    cluster.map_or_else(Vec::new, |cluster| of_cluster(&change.key.namespace, cluster))
}
