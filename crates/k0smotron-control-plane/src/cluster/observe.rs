//! What is known of a cluster in one reconcile.
//!
//! Nearly everything comes from the caches. Requests are made only for objects that the caches lack, and, while
//! something changes there, to etcd and to the workload cluster. The objects of a new cluster are not looked for: they
//! are written so that they can only be created, and are read if that fails.

mod database;
mod defragmentation;
mod expansion;
mod foreign_objects;
pub(super) mod former;
mod members;
mod routes;
mod secrets;
mod workload_cluster;

use std::sync::Arc;
use std::time::Duration;

use api::hosted::{DynamicConfigStatus, HostedClusterStatus, HostedControlPlaneSpec};
use api::{HostedCluster, JoinTokenRequest};
use cluster_api::ValidationError;
use cluster_api::names::{FINALIZER_ORPHAN, LABEL_CLUSTER_NAME};
use jiff::Timestamp;
use kube::api::DynamicObject;
use kube::{Resource as _, ResourceExt as _};
use reconcile::{Controller, Entry, Reconcile};
use serde::{Deserialize, Serialize};
use workload::{PushFailure, Reach};

use super::budgets::{self, BudgetFact};
use super::etcd::{Database, MemberList};
use super::facts::{ClaimFact, ConfigMapFact, NodeFact, PodFact, SecretFact, Seen, ServiceFact, SetFact};
use super::hosting::{Hosting, Problem};
use super::labels::{CLUSTER_UID, Origin};
use super::names::Names;
use super::routing::Routes;
use super::wanted::Operator;
use super::{Clusters, Hosted, accepted, claims, exposure, not_taken_over, replacement, validation};

pub(super) use members::targets;

/// How long a reconcile waits for the nodes of a hosting cluster when they are first needed.
const FIRST_LIST: Duration = Duration::from_secs(10);

/// Every fact of a reconcile.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Observed {
    /// The time.
    pub now: Timestamp,
    /// Settings of the manager.
    pub operator: Operator,
    /// The metadata of the cluster.
    pub origin: Origin,
    /// Its generation.
    pub generation: Option<i64>,
    /// When it was created.
    pub created: Option<Timestamp>,
    /// It is being deleted.
    pub deleting: bool,
    /// Since when.
    pub deleted: Option<Timestamp>,
    /// The cluster in which its pods run.
    pub hosting: Hosting,
    /// It has our finalizer.
    pub has_finalizer: bool,
    /// Its other finalizers.
    pub other_finalizers: Vec<String>,
    /// The spec to follow: that of the user, or the last valid one.
    pub spec: HostedControlPlaneSpec,
    /// The errors of the user's spec by itself.
    pub errors: Vec<ValidationError>,
    /// All errors of the user's spec, if `spec` is the last valid one.
    pub refused: Vec<ValidationError>,
    /// The user's spec names another data source than the last valid one, which is followed.
    pub refused_has_other_source: bool,
    /// When to try the user's spec again, although it has not changed.
    pub retry: Option<Timestamp>,
    /// The status that was written last.
    pub status: HostedClusterStatus,
    /// Its Services, including those of a former type.
    pub services: Vec<Seen<ServiceFact>>,
    /// Its Ingress or TLSRoutes.
    pub routes: Routes,
    /// Its Secrets, and those that the spec refers to.
    pub secrets: Vec<Seen<SecretFact>>,
    /// Its ConfigMaps.
    pub config_maps: Vec<Seen<ConfigMapFact>>,
    /// The StatefulSet of the control plane.
    pub control_plane: Option<Seen<SetFact>>,
    /// The StatefulSet of etcd.
    pub etcd: Option<Seen<SetFact>>,
    /// Pods of the control plane.
    pub pods: Vec<Seen<PodFact>>,
    /// Pods of etcd.
    pub etcd_pods: Vec<Seen<PodFact>>,
    /// PVCs of both.
    pub claims: Vec<Seen<ClaimFact>>,
    /// Its PodDisruptionBudgets, and those of users in its namespace.
    pub budgets: Vec<Seen<BudgetFact>>,
    /// Its NetworkPolicies.
    pub policies: Vec<Seen<()>>,
    /// The nodes, if the endpoint is the address of one of them.
    pub nodes: Vec<Seen<NodeFact>>,
    /// Join token requests for this cluster, if it is being deleted.
    pub requests: Vec<Request>,
    /// The credentials for a database of the user.
    pub source: Source,
    /// Objects of a deleted cluster of this name that still exist.
    pub former: Vec<String>,
    /// Objects of others under names that this cluster needs (H-7).
    pub foreign: Vec<ForeignObject>,
    /// Kind and name of the objects that it needs and that were not found, without Secrets.
    pub absent: Vec<(String, String)>,
    /// Why PVCs may not grow.
    pub refused_expansions: Vec<RefusedExpansion>,
    /// The answer of etcd, if it was asked.
    pub members: Option<Reach<MemberList>>,
    /// The databases of all members, if a defragmentation is due.
    pub databases: Option<Reach<Vec<Database>>>,
    /// The pods whose turn has come in that defragmentation.
    pub defragmented: Vec<String>,
    /// How often etcd has been asked without an answer since the last one.
    pub etcd_tries: u32,
    /// The answer of the workload cluster, if it was asked.
    pub workload: Option<Reach<WorkloadFacts>>,
    /// How often the workload cluster has been asked without an answer since the number of Ready replicas changed.
    pub workload_tries: u32,
    /// Since when the nodes of the workload cluster have been unknown while an upgrade needs them.
    pub nodes_unknown_since: Option<Timestamp>,
    /// The dynamic configuration that this process applied last in the workload cluster.
    pub pushed: Option<DynamicConfigStatus>,
    /// The last attempt to apply it, if that failed.
    pub push_failed: Option<PushFailure>,
}

/// The credentials for a database of the user, of which only a digest is kept.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Source {
    /// None is needed.
    #[default]
    None,
    /// Their digest.
    Known(String),
    /// The same for a data source that names no server, so that the data is somewhere in the pod.
    InPod(String),
    /// Why it is not known.
    Missing(String),
}

/// What the workload cluster answered.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct WorkloadFacts {
    /// The uid of its namespace `kube-system`, which identifies it.
    pub uid: String,
    /// Name and kubelet version of its nodes, if they were asked for.
    pub kubelets: Vec<(String, String)>,
}

/// An object of somebody else under a name that this cluster needs.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ForeignObject {
    /// Its kind and name.
    pub object: String,
    /// Kind and name of its controlling owner.
    pub owner: Option<String>,
}

/// Something keeps the volumes of a StatefulSet from growing.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RefusedExpansion {
    /// The name of the StatefulSet.
    pub set: String,
    /// The field with the size of the volumes.
    pub field: String,
    /// Cause and remedy.
    pub message: String,
}

/// A join token request for this cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Request {
    /// Its namespace.
    pub namespace: String,
    /// Its name.
    pub name: String,
    /// Its uid.
    pub uid: String,
}

impl Observed {
    /// The Secret of this name.
    pub fn secret(&self, name: &str) -> Option<&Seen<SecretFact>> {
        self.secrets.iter().find(|secret| secret.name == name)
    }

    /// The Service of this name.
    pub fn service(&self, name: &str) -> Option<&Seen<ServiceFact>> {
        self.services.iter().find(|service| service.name == name)
    }

    /// The ConfigMap of this name.
    pub fn config_map(&self, name: &str) -> Option<&Seen<ConfigMapFact>> {
        self.config_maps.iter().find(|map| map.name == name)
    }

    /// Whether the objects of the cluster stay when it is deleted (`--cascade=orphan`). Garbage collection does not
    /// wait for the manager, so it may have removed the owner references and then its finalizer.
    pub fn orphans(&self) -> bool {
        self.other_finalizers.iter().any(|one| one == FINALIZER_ORPHAN)
            || self.control_plane.iter().chain(&self.etcd).any(|set| is_orphaned(set, &self.origin.uid))
            || replacement::confirmed_record(self).is_some_and(|record| is_orphaned(record, &self.origin.uid))
            || self.orphans_elsewhere()
    }

    /// Garbage collection does not reach into a hosting cluster, so only the Secrets in the management cluster show it.
    /// After a move their label has the former uid.
    fn orphans_elsewhere(&self) -> bool {
        self.hosting != Hosting::Here
            && match accepted::record_of(self) {
                Some(record) => record.controller.is_none(),
                None => self
                    .secret(&Names::new(&self.origin.name).secret("kubeconfig"))
                    .is_some_and(|it| is_orphaned(it, &self.origin.uid)),
            }
    }

    /// Whether pods may have run. None can have before there was a StatefulSet. That may be missing too, for example
    /// after a restore of only the custom resources, so the other traces count as well.
    pub fn has_run(&self) -> bool {
        self.has_served() || claims::any_used(self) || self.control_plane.is_some()
    }

    /// Whether a pod is or has been Ready.
    pub fn has_served(&self) -> bool {
        self.ready() > 0
            || self.status.version.is_some()
            || self.secret(&Names::new(&self.origin.name).secret("kubeconfig")).is_some()
    }

    /// Whether nothing shows that a cluster of this name has run. Only then are objects created without looking for
    /// them first.
    fn is_new(&self) -> bool {
        !self.has_run() && self.claims.is_empty()
    }

    /// Whether this object is among those that were not found.
    pub fn lacks(&self, object: &DynamicObject) -> bool {
        let kind = object.types.as_ref().map_or("", |types| &types.kind);
        self.absent.iter().any(|absent| absent.0 == kind && Some(&absent.1) == object.metadata.name.as_ref())
    }

    /// How many control plane pods are Ready.
    pub fn ready(&self) -> i32 {
        count(self.pods.iter().filter(|pod| pod.fact.ready_since.is_some() && !pod.deleting).count())
    }
}

/// Whether an object was created for the cluster with this uid and has no owner any more.
fn is_orphaned<F>(object: &Seen<F>, uid: &str) -> bool {
    object.controller.is_none() && object.labels.get(CLUSTER_UID).is_some_and(|label| label == uid)
}

/// A count in the type that the API uses.
pub fn count(number: usize) -> i32 {
    i32::try_from(number).unwrap_or(i32::MAX)
}

/// Every read of a reconcile.
pub(super) async fn observe(
    hosted: &Hosted,
    reconcile: &Reconcile<HostedCluster>,
    mut seen: Observed,
) -> anyhow::Result<Observed> {
    read_objects(hosted, reconcile, &mut seen).await?;
    if hosted.remote.is_some() {
        hosted.read_hosting(reconcile, &mut seen).await?;
    }
    if not_taken_over::unknown_set(&seen).is_some() {
        return Ok(seen);
    }
    former::set_aside(&mut seen);
    if seen.deleting {
        // A StatefulSet of somebody else must not be deleted.
        let uid = &seen.origin.uid;
        let ours = |set: &Seen<_>| seen.origin.controls(set) || is_orphaned(set, uid);
        seen.control_plane = seen.control_plane.take().filter(|set| ours(set));
        seen.etcd = seen.etcd.take().filter(|set| ours(set));
        return Ok(seen);
    }
    if !seen.former.is_empty() || (hosted.remote.is_some() && seen.origin.root_owner.is_none()) {
        return Ok(seen);
    }
    let names = Names::new(&seen.origin.name);
    hosted.read_replaced_sets(&mut seen, &names).await?;
    hosted.read_routes(reconcile, &mut seen).await?;
    hosted.check_prefix(&reconcile.object, &mut seen);
    hosted.replace_invalid_spec(&mut seen, reconcile).await?;
    read_nodes(hosted, &mut seen).await;
    let cached = seen.secrets.len();
    hosted.read_secrets(reconcile, &mut seen, &names).await?;
    if seen.refused.is_empty()
        && matches!(seen.source, Source::InPod(_))
        && !validation::errors(&seen).is_empty()
    {
        // Only now is it known that another data volume would lose the database.
        hosted.replace_invalid_spec(&mut seen, reconcile).await?;
        // Only those that it reads itself are watched afterwards.
        seen.secrets.truncate(cached);
        hosted.read_secrets(reconcile, &mut seen, &names).await?;
    }
    hosted.read_foreign_objects(reconcile, &mut seen, &names).await?;
    hosted.try_growths(&mut seen, reconcile).await?;
    hosted.read_members(&mut seen, &reconcile.key).await?;
    hosted.read_databases(&mut seen, &reconcile.key).await?;
    seen.budgets = budgets::read(&hosted.budgets, &seen);
    hosted.read_workload_cluster(&mut seen, &reconcile.key).await?;
    hosted.keep_address_of_held_back_pods(&mut seen, reconcile).await?;
    hosted.try_routes(reconcile, &mut seen).await?;
    hosted.find_forbidden_hosts(&reconcile.object, &mut seen);
    // The type of the Service may be another one now.
    read_nodes(hosted, &mut seen).await;
    Ok(seen)
}

/// What is known of a cluster without a look at its generated objects.
pub(super) fn itself(hosted: &Hosted, reconcile: &Reconcile<HostedCluster>) -> Observed {
    let object = &reconcile.object;
    let origin = Origin {
        name: object.name_any(),
        namespace: object.namespace().unwrap_or_default(),
        uid: object.uid().unwrap_or_default(),
        labels: object.labels().clone(),
        annotations: object.annotations().clone(),
        root_owner: None,
    };
    let finalizer = Clusters::FINALIZER.unwrap_or_default();
    let (our_finalizer, other_finalizers): (Vec<_>, Vec<_>) =
        object.finalizers().iter().cloned().partition(|one| one == finalizer);
    let deleted = object.meta().deletion_timestamp.as_ref().map(|time| time.0);
    let mut spec = object.spec.clone();
    // Its errors are among those of the reconcile.
    spec.add_former_service(&origin.annotations);
    let (pushed, push_failed) =
        hosted.remember(&reconcile.key, |memory| (memory.pushed.clone(), memory.push_failed.clone()));
    Observed {
        now: reconcile.now,
        operator: hosted.management.operator.clone(),
        generation: object.meta().generation,
        created: object.creation_timestamp().map(|time| time.0),
        deleting: deleted.is_some(),
        deleted,
        has_finalizer: !our_finalizer.is_empty(),
        other_finalizers,
        spec,
        errors: reconcile.errors.clone(),
        status: object.status.clone().unwrap_or_default(),
        requests: deleted.map(|_| requests_for(hosted, &origin.uid)).unwrap_or_default(),
        pushed,
        push_failed,
        origin,
        ..Observed::default()
    }
}

/// The objects that the caches know as its own.
async fn read_objects(
    hosted: &Hosted,
    reconcile: &Reconcile<HostedCluster>,
    seen: &mut Observed,
) -> anyhow::Result<()> {
    let (name, names) = (&*reconcile.key.name, Names::new(&reconcile.key.name));
    let (ours, of_secrets) = ([("app", "k0smotron"), ("cluster", name)], [(LABEL_CLUSTER_NAME, name)]);
    seen.services = all(reconcile.list_here(&hosted.services, &ours).await?);
    seen.secrets = all(reconcile.list_here(&hosted.secrets, &of_secrets).await?);
    if hosted.remote.is_some() {
        let here = all(reconcile.list_here(&hosted.management.secrets, &of_secrets).await?);
        seen.secrets.retain(|secret| !names.is_in_management_cluster(&secret.name));
        seen.secrets.extend(here.into_iter().filter(|secret| names.is_in_management_cluster(&secret.name)));
    }
    seen.config_maps = all(reconcile.list_here(&hosted.config_maps, &ours).await?);
    seen.claims = all(reconcile.list_here(&hosted.claims, &ours).await?);
    // No disruptive step depends on them.
    seen.policies = all(hosted.policies.list(&reconcile.key.namespace, &ours));
    let pods = all(reconcile.list_here(&hosted.pods, &ours).await?);
    let is_etcd = |pod: &Seen<_>| pod.labels.get("component").is_some_and(|component| component == "etcd");
    (seen.etcd_pods, seen.pods) = pods.into_iter().partition(is_etcd);
    let set = |name: String| async move { reconcile.get_here(&hosted.sets, &name).await };
    seen.control_plane = set(names.control_plane()).await?.map(|entry| Seen::of(&entry));
    seen.etcd = set(names.etcd()).await?.map(|entry| Seen::of(&entry));
    Ok(())
}

/// With a part of the nodes, the one whose address is in use could seem to be gone.
async fn read_nodes(hosted: &Hosted, seen: &mut Observed) {
    if !seen.nodes.is_empty()
        || !exposure::needs_nodes(&seen.spec)
        || matches!(seen.hosting, Hosting::Unusable(..))
    {
        return;
    }
    match hosted.nodes().filled(FIRST_LIST).await {
        Ok(()) => seen.nodes = all(hosted.nodes().all()),
        Err(missing) => {
            let message =
                format!("{missing}; allow that in the hosting cluster, or set spec.externalAddress");
            seen.hosting = Hosting::Unusable(Problem::Forbidden, message);
        }
    }
}

/// Join token requests for the cluster with this uid, in all namespaces.
fn requests_for(hosted: &Hosted, uid: &str) -> Vec<Request> {
    let belongs = |entry: &&Arc<Entry<JoinTokenRequest>>| {
        let mut owners = entry.owners().iter();
        !entry.deleting() && (entry.label(CLUSTER_UID) == Some(uid) || owners.any(|owner| owner.uid == uid))
    };
    let request = |entry: &Arc<Entry<JoinTokenRequest>>| Request {
        namespace: entry.key().namespace,
        name: entry.name().to_owned(),
        uid: entry.uid().to_owned(),
    };
    hosted.management.requests.all().iter().filter(belongs).map(request).collect()
}

fn all<F: Clone>(entries: Vec<Arc<Entry<F>>>) -> Vec<Seen<F>> {
    entries.into_iter().map(|entry| Seen::of(&entry)).collect()
}
