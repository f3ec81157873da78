//! What a reconcile looks at: everything is read once, into plain data.

use std::collections::BTreeMap;
use std::time::Duration;

use api::K0sControlPlaneSpec;
use api::remote_cluster::{FailureDomain, RemoteCluster};
use cluster_api::names::LABEL_CLUSTER_NAME;
use cluster_api::{ApiEndpoint, Cluster, cluster_owner};
use kube::api::DynamicObject;
use reconcile::{Entry, Key, Reconcile, Served};
use serde::{Deserialize, Serialize};

use super::{RemoteClusters, ranges};

/// Everything that a decision looks at.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Observed {
    pub remote: RemoteCluster,
    /// The Cluster that owns it.
    #[serde(default)]
    pub cluster: Option<ClusterFacts>,
    /// The failure domains of the namespace and of the granted pools that its templates name, each with the pools of its hosts.
    #[serde(default)]
    pub domains: BTreeMap<String, Vec<String>>,
    /// If there are none: those that others have written into the status.
    #[serde(default)]
    pub patched_domains: Vec<FailureDomain>,
    /// The pool of its K0sControlPlane. Only looked for if there are failure domains.
    #[serde(default)]
    pub control_plane_pool: Option<String>,
    /// How much longer to wait for the first answer of a hosted control plane.
    #[serde(default)]
    pub awaits_api: Option<Duration>,
    /// The endpoint of the Cluster.
    #[serde(default)]
    pub endpoint: Option<ApiEndpoint>,
    /// Warnings about hosts inside the ranges of the Cluster.
    #[serde(default)]
    pub overlaps: Vec<String>,
}

/// What is used of a Cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct ClusterFacts {
    /// The kind of its control plane.
    pub control_plane_kind: Option<String>,
    /// The Cluster has an endpoint.
    pub has_endpoint: bool,
}

pub(super) async fn observe(
    controller: &RemoteClusters,
    reconcile: &Reconcile<RemoteCluster>,
) -> anyhow::Result<Observed> {
    let cluster = match cluster_owner(&reconcile.object.metadata) {
        Some(owner) => reconcile.get_here(&controller.clusters, owner.name).await?,
        None => None,
    };
    let namespace = &reconcile.key.namespace;
    let mut domains = BTreeMap::<_, Vec<_>>::new();
    let mut hosts = controller.hosts.list(namespace, &[]);
    for template in controller.templates.list(namespace, &[]) {
        if template.fact.spec.template.spec.as_ref().is_some_and(|it| it.pool_namespace.is_some()) {
            hosts.extend(controller.grants.hosts_of(&template.fact, &controller.hosts).await);
        }
    }
    for host in hosts {
        if let Some(domain) = host.fact.spec.failure_domain.clone() {
            domains.entry(domain).or_default().push(host.fact.spec.pool.clone());
        }
    }
    let stored = reconcile.object.status.as_ref().filter(|_| domains.is_empty());
    let mut patched_domains = stored.map_or_default(|it| it.failure_domains.clone());
    if !patched_domains.is_empty() {
        let ours = crate::own_status::fields::<RemoteCluster>(&controller.client, &reconcile.key).await?;
        let key = |name: &str| format!("k:{}", serde_json::json!({ "name": name }));
        patched_domains.retain(|it| ours["f:failureDomains"][key(&it.name)].is_null());
    }
    let control_plane_pool = match &cluster {
        Some(cluster) if !domains.is_empty() => {
            control_plane_pool(controller, namespace, &cluster.fact).await
        }
        _ => None,
    };
    let awaits_api = cluster.as_ref().and_then(|it| api::first_answer::awaited(&it.fact, reconcile.now));
    let endpoint = cluster.as_ref().and_then(|it| it.fact.endpoint().cloned());
    let overlaps = cluster.as_ref().map_or_default(|it| overlaps(controller, it));
    let cluster = cluster.map(|entry| ClusterFacts {
        control_plane_kind: entry.fact.spec.control_plane_ref.as_ref().map(|one| one.kind.clone()),
        has_endpoint: entry.fact.endpoint().is_some(),
    });
    Ok(Observed {
        remote: reconcile.object.as_ref().clone(),
        cluster,
        domains,
        patched_domains,
        control_plane_pool,
        awaits_api,
        endpoint,
        overlaps,
    })
}

/// A RemoteCluster names no pool, so each free host of the namespace may become one of its own.
fn overlaps(controller: &RemoteClusters, cluster: &Entry<Cluster>) -> Vec<String> {
    let own = controller.remotes.list(cluster.namespace(), &[(LABEL_CLUSTER_NAME, cluster.name())]);
    let own =
        own.iter().filter_map(|it| Some(["RemoteMachine", it.name(), it.fact.spec.address.as_deref()?]));
    let pooled = controller.hosts.list(cluster.namespace(), &[]);
    let free = pooled.iter().filter(|it| !crate::pool::inventory::is_reserved(&it.fact));
    let free = free.map(|it| ["PooledRemoteMachine", it.name(), &it.fact.spec.machine.address]);
    ranges::overlaps(&cluster.fact, own.chain(free))
}

async fn control_plane_pool(
    controller: &RemoteClusters,
    namespace: &str,
    cluster: &Cluster,
) -> Option<String> {
    let reference = cluster.spec.control_plane_ref.as_ref().filter(|it| it.kind == "K0sControlPlane")?;
    let Served::Yes(control_planes) = controller.control_planes.listed().await else { return None };
    let template = control_planes.get(&Key::new(namespace, &*reference.name))?.fact.0.clone()?;
    Some(
        controller
            .templates
            .get(&Key::new(namespace, template))?
            .fact
            .spec
            .template
            .spec
            .as_ref()?
            .pool
            .clone(),
    )
}

/// What is kept of a K0sControlPlane: the name of its RemoteMachineTemplate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct TemplateName(Option<String>);

impl TemplateName {
    pub(super) fn of(control_plane: &DynamicObject) -> Self {
        let machine_template =
            Deserialize::deserialize(&control_plane.data["spec"]["machineTemplate"]).unwrap_or_default();
        let reference =
            K0sControlPlaneSpec { machine_template, ..K0sControlPlaneSpec::default() }.infrastructure_ref();
        Self(reference.filter(|(it, _)| it.kind == "RemoteMachineTemplate").map(|(it, _)| it.name))
    }
}
