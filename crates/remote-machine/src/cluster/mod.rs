//! The RemoteCluster controller: the infrastructure of a Cluster whose hosts exist already.
//!
//! There is nothing to create. So a RemoteCluster is provisioned as soon as a Cluster owns it, and its deletion needs
//! no clean-up. In particular it does not wait for an endpoint, because the control plane waits for the infrastructure
//! . A hosted one does not, and is given a moment to answer first (K-39).
//!
//! It watches RemoteClusters and Clusters. A Cluster triggers the RemoteCluster that it refers to. For the failure
//! domains it also watches PooledRemoteMachines, K0sControlPlanes and their templates, which trigger their namespace.
//! RemoteMachines are watched for their addresses.
//!
//! This is the smallest controller, with the same files as all others: `observe.rs` reads everything, `decide.rs`
//! chooses one step, `plan.rs` says what follows from it, and `status.rs` has the conditions and the status that users
//! read.

mod decide;
mod domains;
mod observe;
mod plan;
mod ranges;
mod status;

#[cfg(test)]
mod tests;

use std::convert::Infallible;
use std::sync::Arc;

use api::remote_cluster::{RemoteCluster, RemoteClusterStatus};
use api::{PooledRemoteMachine, RemoteMachine, RemoteMachineTemplate};
use cluster_api::Cluster;
use cluster_api::names::LABEL_CLUSTER_NAME;
use reconcile::{
    Cache, Context, Controller, Entry, FieldManager, Key, OptionalKind, Plan, Reconcile, Triggers,
};

pub(crate) use observe::Observed;

use crate::pool::grants::Grants;
use crate::pool::in_namespace;
use observe::TemplateName;

/// Settings of this controller.
#[derive(Clone, Copy, Debug)]
pub struct Options {
    /// Reconciles at the same time.
    pub concurrency: usize,
}

impl Default for Options {
    fn default() -> Self {
        Self { concurrency: 2 }
    }
}

/// Runs the controller until the context stops.
pub async fn run(context: Context, options: Options) {
    let primary = context.primary::<RemoteCluster>();
    let kind = ("controlplane.cluster.x-k8s.io", "K0sControlPlane", "k0scontrolplanes");
    let controller = Arc::new(RemoteClusters {
        client: context.client().clone(),
        clusters: context.typed(""),
        hosts: context.primary(),
        grants: Grants::watch(&context),
        remotes: context.typed(""),
        templates: context.typed(""),
        control_planes: OptionalKind::watch(&context, kind, "", |it| Ok(TemplateName::of(&it))),
    });
    let pool = |it: &RemoteMachineTemplate| {
        it.spec.template.spec.as_ref().map(|spec| (spec.pool.clone(), spec.pool_namespace.clone()))
    };
    let pooled = |it: &Entry<PooledRemoteMachine>| Some((it.fact.spec.machine.address.clone(), None));
    let own = |it: &Entry<RemoteMachine>| {
        Some((it.fact.spec.address.clone()?, Some(it.label(LABEL_CLUSTER_NAME)?.to_owned())))
    };
    let all = primary.clone();
    let triggers = Triggers::new()
        .by(&controller.clusters, |change| Vec::from_iter(change.entry().and_then(of_cluster)))
        .by(&controller.hosts, ranges::concerned(controller.clusters.clone(), pooled))
        .by(&controller.remotes, ranges::concerned(controller.clusters.clone(), own))
        .by(&controller.templates, in_namespace(primary.clone(), pool))
        .optional(
            &controller.control_planes,
            in_namespace(primary.clone(), TemplateName::clone),
            move || all.all().iter().map(|entry| entry.key()).collect(),
        );
    let triggers = controller.grants.trigger(triggers, &controller.hosts, &primary);
    reconcile::run(context, controller, primary, triggers, options.concurrency).await;
}

/// The RemoteCluster that a Cluster refers to.
fn of_cluster(entry: &Entry<Cluster>) -> Option<Key> {
    let reference = entry.fact.spec.infrastructure_ref.as_ref();
    let ours = reference.filter(|one| one.is_a("infrastructure.cluster.x-k8s.io", "RemoteCluster"));
    ours.map(|one| Key::new(entry.namespace(), &*one.name))
}

struct RemoteClusters {
    client: kube::Client,
    clusters: Cache<Cluster>,
    hosts: Cache<PooledRemoteMachine>,
    grants: Grants,
    remotes: Cache<RemoteMachine>,
    templates: Cache<RemoteMachineTemplate>,
    /// The control planes belong to another provider, which need not be installed.
    control_planes: OptionalKind<TemplateName>,
}

impl Controller for RemoteClusters {
    type Kind = RemoteCluster;
    type Observed = Observed;
    type Status = RemoteClusterStatus;
    type Action = Infallible;

    const NAME: &'static str = "remotecluster";
    const FIELD_MANAGER: FieldManager = FieldManager::OPERATOR;
    const SUMMARY: api::kstatus::Summary = api::kstatus::BY_READY;
    const FINALIZER: Option<&'static str> = None;

    async fn observe(&self, reconcile: &Reconcile<RemoteCluster>) -> anyhow::Result<Observed> {
        observe::observe(self, reconcile).await
    }

    fn plan(&self, observed: &Observed) -> Plan<RemoteClusterStatus> {
        plan::plan(observed)
    }

    /// There are no actions besides Kubernetes writes.
    async fn act(
        &self,
        _: &Reconcile<RemoteCluster>,
        _: &Observed,
        action: &Infallible,
    ) -> anyhow::Result<bool> {
        match *action {}
    }
}
