//! Everything that a decision looks at, and the reads that find it out.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::Context as _;
use api::K0smotronControlPlane;
use api::backup::{Backup, REINITIALIZE, REPLACE_CAS, SKIP_SNAPSHOT};
use api::hosted::former_service_annotations;
use api::hosted::{HostedClusterStatus, HostedControlPlaneSpec, K0smotronControlPlaneStatus};
use cluster_api::cluster::{ApiEndpoint, ClusterNetwork};
use cluster_api::contract::{Contract, InfrastructureCluster};
use cluster_api::names::{ANNOTATION_MANAGED_BY, FINALIZER_ORPHAN, LABEL_CLUSTER_NAME, LABEL_WATCH_FILTER};
use cluster_api::reference::ContractVersionedObjectReference;
use hosted_storage::{Source, Storage, read_source};
use kube::ResourceExt;
use reconcile::{Controller, Key, Lookup, Reconcile};
use serde::{Deserialize, Serialize};

use super::restore::MachineFact;
use super::take_over::{self, GoFacts};
use super::{ControlPlanes, KIND};

/// Annotation of a Cluster, by users: the host name or IP address of its API.
const EXTERNAL_ADDRESS: &str = "k0smotron.io/external-address";

/// Annotation of a K0smotronControlPlane, by users: with `true`, delete it although its Cluster still has workers (H-57).
const DELETE_WITHOUT_WORKERS: &str = "k0smotron.io/delete-without-workers";

/// The facts of a reconcile.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Observed {
    /// The namespace of the K0smotronControlPlane.
    pub namespace: String,
    pub name: String,
    pub uid: String,
    pub generation: Option<i64>,
    /// The value of its watch-filter label.
    pub watch_filter: Option<String>,
    /// The control plane has our finalizer.
    pub has_finalizer: bool,
    pub deleting: bool,
    /// What it owns stays when it is deleted (`--cascade=orphan`).
    pub orphans: bool,
    /// The control plane has the annotation that deletes it although there are workers.
    pub delete_without_workers: bool,
    pub spec: HostedControlPlaneSpec,
    /// The cluster's data source, which decides whether it can be moved.
    pub source: Source,
    /// The control plane's annotations with settings of the Service.
    pub former_service: BTreeMap<String, String>,
    /// The control plane's annotations that confirm a restore or new CAs, or skip a Snapshot or the endpoint check.
    pub confirmations: BTreeMap<String, String>,
    /// The control plane's status as written before: once initialized, it stays so.
    pub status: K0smotronControlPlaneStatus,
    /// The Cluster that owns it.
    pub cluster: Option<ClusterFacts>,
    /// The number of worker Machines and MachinePools of the Cluster.
    pub workers: usize,
    /// The worker Machines that have no Node yet.
    pub without_node: Vec<String>,
    /// The Machines whose Node has disappeared.
    pub node_gone: Vec<String>,
    /// The `k0smotron.io` Cluster with the name of the Cluster.
    pub hosted: Option<HostedFacts>,
}

impl Observed {
    /// The address that the user has chosen, here or on the Cluster.
    pub(super) fn pinned_address(&self) -> Option<&str> {
        self.spec.pinned_address().or_else(|| self.cluster.as_ref()?.external_address.as_deref())
    }

    /// The address of the API, once it has one.
    pub(super) fn endpoint(&self) -> Option<ApiEndpoint> {
        let endpoint = self.hosted.as_ref()?.status.endpoint.as_ref()?;
        // Go may have chosen another name of the same Service.
        let of_go =
            self.cluster.as_ref().filter(|_| take_over::is_kept(self)).and_then(|it| it.endpoint.clone());
        of_go.or_else(|| Some(ApiEndpoint { host: endpoint.host.clone(), port: endpoint.port }))
    }
}

/// What matters of the Cluster.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct ClusterFacts {
    pub name: String,
    pub uid: String,
    /// The id of its workload cluster, once that has answered.
    pub id: Option<String>,
    /// How much longer its infrastructure waits for that answer (K-39).
    pub awaits_api: Option<Duration>,
    /// The Cluster exists. An owner reference may name an object that is gone.
    pub exists: bool,
    pub deleting: bool,
    pub network: Option<ClusterNetwork>,
    /// The Cluster has a time to live.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_disposable: bool,
    /// The Cluster comes from a ClusterClass.
    pub in_topology: bool,
    /// The Cluster says whether a shell reads the `args` of its workers, as under the Go implementation.
    pub has_shell_arguments: bool,
    /// The default for `spec.externalAddress`. Unlike a field, a template can leave it empty without removing the user's.
    pub external_address: Option<String>,
    /// The Cluster's endpoint, if set.
    pub endpoint: Option<ApiEndpoint>,
    /// The Cluster's infrastructure object.
    pub infrastructure: Option<InfrastructureFacts>,
    /// Why that object cannot be read.
    pub infrastructure_unknown: Option<String>,
}

/// What matters of the infrastructure object of the Cluster.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct InfrastructureFacts {
    /// The infrastructure object's group, kind and name.
    pub reference: ContractVersionedObjectReference,
    /// The version of its kind that fulfils the contract of Cluster API.
    pub version: String,
    /// The version of that contract.
    #[serde(default)]
    pub contract: Contract,
    pub uid: String,
    /// The infrastructure object is annotated as managed by k0smotron, so nobody else reports that it is provisioned.
    pub managed_by_us: bool,
    /// The infrastructure object's content.
    pub facts: InfrastructureCluster,
}

impl InfrastructureFacts {
    /// Whether k0smotron still has to mark it as provisioned.
    pub(super) fn waits_for_us(&self) -> bool {
        self.managed_by_us && !self.facts.is_provisioned(self.contract)
    }
}

/// What matters of the `k0smotron.io` Cluster.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct HostedFacts {
    pub uid: String,
    pub deleting: bool,
    /// This K0smotronControlPlane is one of its owners.
    pub ours: bool,
    /// The hosted Cluster's owner is a deleted K0smotronControlPlane of the same name, so garbage collection will
    /// delete it.
    pub former: bool,
    /// The hosted Cluster has the label of the Cluster, and neither a control plane nor a controller among its owners.
    pub ownerless: bool,
    /// More of one that the Go implementation has created.
    pub go: Option<Box<GoFacts>>,
    /// Whether the hosted Cluster deletes the PVC with its data, and the PVCs of its etcd, when it is deleted.
    pub auto_delete: (bool, bool),
    /// The hosted Cluster's `spec.backup`.
    pub backup: Option<Backup>,
    /// The hosted Cluster's annotation that skips a Snapshot.
    pub skipped_snapshot: Option<String>,
    /// `spec.replicas`, if it is not that of this control plane.
    pub other_replicas: Option<i32>,
    /// The hosted Cluster's status does not answer the hibernation or restore that this control plane asks for yet.
    pub is_behind: bool,
    /// The ranges with which it runs.
    pub ranges: Option<k0s::Ranges>,
    pub status: HostedClusterStatus,
}

/// Every read of a reconcile.
pub(super) async fn observe(
    controller: &ControlPlanes,
    reconcile: &Reconcile<K0smotronControlPlane>,
) -> anyhow::Result<Observed> {
    let object = &*reconcile.object;
    let cluster = cluster(controller, reconcile).await?;
    let (mut workers, mut without_node, mut node_gone) = (0, Vec::new(), Vec::new());
    let mut hosted = None;
    if let Some(cluster) = &cluster {
        let labels = [(LABEL_CLUSTER_NAME, cluster.name.as_str())];
        let machines = reconcile.list_here(&controller.machines, &labels).await?;
        workers += machines.iter().filter(|machine| machine.fact != MachineFact::Controller).count();
        let named =
            |fact| machines.iter().filter(|it| it.fact == fact).map(|it| it.name().to_owned()).collect();
        (without_node, node_gone) = (named(MachineFact::WithoutNode), named(MachineFact::NodeGone));
        workers += reconcile.list_here(&controller.machine_pools, &labels).await?.len();
        let found = reconcile.get_here(&controller.hosted, &cluster.name).await;
        let mut found = found.context("waiting until its k0smotron.io Cluster can be read")?;
        if found.is_none() && object.metadata.deletion_timestamp.is_none() {
            // A user may have created one a moment ago, which our apply would take over.
            found = controller.hosted.get_live(&Key::new(&*reconcile.key.namespace, &*cluster.name)).await?;
        }
        hosted = found.map(|entry| {
            let owners = entry.owners().iter();
            let mut owners = owners.filter(|owner| owner.kind == KIND && owner.name == object.name_any());
            let ours = owners.clone().any(|owner| Some(&owner.uid) == object.metadata.uid.as_ref());
            HostedFacts {
                uid: entry.uid().to_owned(),
                deleting: entry.deleting(),
                ours,
                former: !ours && owners.next().is_some(),
                ownerless: entry.label(LABEL_CLUSTER_NAME) == Some(&cluster.name)
                    && entry.owners().iter().all(|it| it.kind != KIND && it.controller != Some(true)),
                go: GoFacts::of(&entry.fact, object),
                auto_delete: auto_delete(&entry.fact.spec),
                backup: entry.fact.spec.backup.clone(),
                skipped_snapshot: entry.annotation(SKIP_SNAPSHOT).map(str::to_owned),
                other_replicas: Some(entry.fact.spec.effective_replicas())
                    .filter(|it| *it != object.spec.effective_replicas()),
                is_behind: entry.fact.status.as_ref().and_then(|it| it.observed_generation)
                    != entry.generation()
                    || entry.fact.spec.hibernates() != object.spec.hibernates()
                    || entry.fact.spec.restore != object.spec.restore,
                ranges: super::ranges::running(&entry.fact),
                status: entry.fact.status.clone().unwrap_or_default(),
            }
        });
    }
    // A change of its Secret reaches this controller through the status of the `k0smotron.io` Cluster.
    let source = if !Storage::of(&object.spec, &Source::None).has_data_source() {
        Source::None
    } else if reconcile.errors.is_empty() && object.metadata.deletion_timestamp.is_none() {
        read_source(&controller.client, &reconcile.key.namespace, &object.spec).await?
    } else {
        Source::Missing("it has not been read".to_owned())
    };
    let finalizer = <ControlPlanes as Controller>::FINALIZER.unwrap_or_default();
    Ok(Observed {
        namespace: reconcile.key.namespace.clone(),
        name: reconcile.key.name.clone(),
        uid: object.uid().unwrap_or_default(),
        generation: object.metadata.generation,
        watch_filter: object.labels().get(LABEL_WATCH_FILTER).cloned(),
        has_finalizer: object.finalizers().iter().any(|one| one == finalizer),
        deleting: object.metadata.deletion_timestamp.is_some(),
        orphans: object.finalizers().iter().any(|one| one == FINALIZER_ORPHAN),
        delete_without_workers: object
            .annotations()
            .get(DELETE_WITHOUT_WORKERS)
            .is_some_and(|value| value == "true"),
        spec: object.spec.clone(),
        source,
        former_service: former_service_annotations(object.annotations()),
        status: object.status.clone().unwrap_or_default(),
        cluster,
        confirmations: [REINITIALIZE, REPLACE_CAS, SKIP_SNAPSHOT, api::health::CHECK_ENDPOINT]
            .into_iter()
            .filter_map(|key| Some((key.to_owned(), object.annotations().get(key)?.clone())))
            .collect(),
        workers,
        without_node,
        node_gone,
        hosted,
    })
}

/// Whether the PVC with the data, and the PVCs of etcd, are deleted with a hosted control plane.
pub fn auto_delete(spec: &HostedControlPlaneSpec) -> (bool, bool) {
    (spec.auto_delete_claims(), spec.auto_delete_etcd_claims())
}

async fn cluster(
    controller: &ControlPlanes,
    reconcile: &Reconcile<K0smotronControlPlane>,
) -> anyhow::Result<Option<ClusterFacts>> {
    let Some(owner) = cluster_api::cluster_owner(&reconcile.object.metadata) else { return Ok(None) };
    let Some(entry) = reconcile.get_here(&controller.clusters, owner.name).await? else {
        let facts = ClusterFacts {
            name: owner.name.to_owned(),
            uid: owner.uid.to_owned(),
            ..ClusterFacts::default()
        };
        return Ok(Some(facts));
    };
    let spec = &entry.fact.spec;
    let infrastructure = match &spec.infrastructure_ref {
        // A deletion must not depend on the infrastructure provider, whose webhook may be gone.
        Some(reference) if reconcile.object.metadata.deletion_timestamp.is_none() => {
            infrastructure(controller, reconcile, reference).await
        }
        _ => Ok(None),
    };
    Ok(Some(ClusterFacts {
        name: entry.name().to_owned(),
        uid: entry.uid().to_owned(),
        id: entry.annotation(api::records::CLUSTER_ID).map(str::to_owned),
        external_address: entry.annotation(EXTERNAL_ADDRESS).filter(|it| !it.is_empty()).map(str::to_owned),
        awaits_api: api::first_answer::awaited(&entry.fact, reconcile.now),
        exists: true,
        deleting: entry.deleting(),
        network: spec.cluster_network.clone(),
        has_shell_arguments: entry.fact.annotations().contains_key(takeover::args::MARK),
        is_disposable: api::time_to_live::TimeToLive::of_cluster(&entry.fact).is_limited()
            && !api::time_to_live::is_protected(&reconcile.object.metadata),
        in_topology: entry.fact.topology_version().is_some(),
        endpoint: entry.fact.endpoint().cloned(),
        infrastructure_unknown: infrastructure.as_ref().err().cloned(),
        infrastructure: infrastructure.ok().flatten(),
    }))
}

async fn infrastructure(
    controller: &ControlPlanes,
    reconcile: &Reconcile<K0smotronControlPlane>,
    reference: &ContractVersionedObjectReference,
) -> Result<Option<InfrastructureFacts>, String> {
    let (resource, entry) = match controller.infrastructure.get(reconcile, reference).await {
        Lookup::Found(resource, entry) => (resource, entry),
        // Cluster API reports that itself.
        Lookup::Absent => return Ok(None),
        Lookup::NoCrd(why) | Lookup::Unknown(why) => return Err(why),
    };
    Ok(controller.infrastructure.contract(reference).map(|contract| InfrastructureFacts {
        reference: reference.clone(),
        version: resource.version,
        contract,
        uid: entry.uid().to_owned(),
        managed_by_us: entry.annotation(ANNOTATION_MANAGED_BY) == Some("k0smotron"),
        facts: entry.fact.clone(),
    }))
}
