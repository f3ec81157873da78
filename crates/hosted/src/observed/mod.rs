//! What is known of a cluster in one reconcile.

pub mod data_record;
pub mod etcd_readiness;
pub mod facts;
pub mod go_template;
pub mod history;
pub mod labels;
pub mod members_record;
pub mod names;
pub mod ownership;
pub mod placement;
pub mod quota;
pub mod served;
pub mod space;
pub mod storage;
pub mod survivor;

use std::collections::BTreeMap;

use api::HostedControlPlaneSpec;
use api::hosted::{DynamicConfigStatus, HostedClusterStatus};
use cluster_api::ValidationError;
use hosted_storage::{Source, Storage};
use jiff::Timestamp;
use kube::api::DynamicObject;
use serde::{Deserialize, Serialize};
use workload::{PushFailure, Reach};

use crate::desired::Operator;
use crate::endpoint::facts::routes::Routes;
use crate::etcd::facts::{MemberList, QuorumFacts};
use crate::hosting_cluster::facts::Hosting;
use crate::restore::facts::RestoreFacts;
use facts::{
    BudgetFact, ConfigMapFact, NodeFact, Object, PodFact, PvcFact, SecretFact, ServiceFact, StatefulSetFact,
};
use labels::ClusterMetadata;
use members_record::MembersRecord;
use names::Names;
use placement::Placement;
use space::{Database, Space};
use storage::VolumeChoice;

/// Every fact of a reconcile.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Observed {
    pub now: Timestamp,
    /// Settings of the manager.
    pub operator: Operator,
    pub metadata: ClusterMetadata,
    pub generation: Option<i64>,
    pub created: Option<Timestamp>,
    pub deleting: bool,
    /// When the deletion was requested.
    pub deleted: Option<Timestamp>,
    /// The cluster has a time to live, so no safeguard for its data may slow or block it.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_disposable: bool,
    /// What the manager has chosen about its volumes.
    #[serde(skip)]
    pub choice: VolumeChoice,
    /// The cluster in which its pods run.
    pub hosting: Hosting,
    pub has_finalizer: bool,
    pub other_finalizers: Vec<String>,
    /// The spec to follow: that of the user, or the last valid one.
    pub spec: HostedControlPlaneSpec,
    /// The errors of the user's spec by itself.
    pub errors: Vec<ValidationError>,
    /// Whether `spec` is the user's or the last valid one.
    pub followed: FollowedSpec,
    /// When to look whether one of `errors` is gone, if that is not watched.
    pub retry: Option<Timestamp>,
    /// Why this manager takes nothing over now.
    pub take_over_blocker: Option<String>,
    /// The status that was written last.
    pub status: HostedClusterStatus,
    /// The cluster's Services, including those of a former type.
    pub services: Vec<Object<ServiceFact>>,
    /// The cluster's Ingress or TLSRoutes.
    pub routes: Routes,
    /// The cluster's Secrets, and those that the spec refers to.
    pub secrets: Vec<Object<SecretFact>>,
    pub config_maps: Vec<Object<ConfigMapFact>>,
    /// The StatefulSet of the control plane.
    pub control_plane: Option<Object<StatefulSetFact>>,
    /// The StatefulSet of etcd.
    pub etcd: Option<Object<StatefulSetFact>>,
    /// Pods of the control plane.
    pub pods: Vec<Object<PodFact>>,
    /// Pods of etcd.
    pub etcd_pods: Vec<Object<PodFact>>,
    /// The pods that either StatefulSet should have created.
    pub missing_pods: Option<MissingPods>,
    /// The restarts that are due and whose new pods the API server would refuse, at most one for each StatefulSet.
    pub refused_successors: Vec<RefusedSuccessor>,
    /// The PVCs of both StatefulSets.
    pub claims: Vec<Object<PvcFact>>,
    /// The cluster's PodDisruptionBudgets, and those of users in its namespace.
    pub budgets: Vec<Object<BudgetFact>>,
    pub policies: Vec<Object<()>>,
    /// The nodes, if the endpoint is the address of one of them.
    pub nodes: Vec<Object<NodeFact>>,
    /// The nodes of its pods.
    pub placement: Placement,
    /// How full its database is.
    pub space: Space,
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
    /// Snapshots and their Jobs.
    #[serde(skip)]
    pub restore: RestoreFacts,
    /// What is known of an etcd without a quorum.
    #[serde(skip)]
    pub quorum: QuorumFacts,
    /// `spec` has the recorded address in place of the user's, because pods get no new template.
    pub holds_address: bool,
    /// During the take-over of a control plane in a hosting cluster: its CA, if the kubeconfig here has the same one.
    pub shared_ca: Option<k8s_openapi::ByteString>,
    /// During a take-over: the annotations that the StatefulSets have from an earlier one, by their names.
    pub forgotten: BTreeMap<String, BTreeMap<String, String>>,
    /// During a take-over: why our pods would not find the data of Go's.
    pub other_database: Option<String>,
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
    /// What the health checks have found, while they run.
    #[serde(skip)]
    pub health: Option<health::Findings>,
    /// How far this process has rewritten the Secrets of the workload cluster.
    #[serde(skip)]
    pub rewrite: encryption::Progress,
}

/// The spec that a cluster follows (H-3).
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub enum FollowedSpec {
    /// The user's spec.
    #[default]
    Current,
    /// The recorded last valid spec.
    LastValid {
        /// All errors of the user's spec.
        errors: Vec<ValidationError>,
        /// When to try that again, although it has not changed.
        retry: Option<Timestamp>,
        /// The user's spec names another data source.
        has_other_source: bool,
    },
}

impl FollowedSpec {
    /// Whether the user's spec is followed.
    pub fn is_current(&self) -> bool {
        matches!(self, Self::Current)
    }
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
    /// The kind and name of the object.
    pub object: String,
    /// Kind and name of its controlling owner.
    pub owner: Option<String>,
}

/// Pods that their StatefulSets have not created.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct MissingPods {
    pub names: Vec<String>,
    /// Cause and remedy for those that are refused.
    pub refusals: Vec<String>,
    /// The API server's own words, by the name of the StatefulSet.
    pub answers: BTreeMap<String, String>,
    /// The templates and the number of pods for which the answers count.
    pub subject: (Vec<String>, usize),
    /// When the API server is asked next.
    pub again: Timestamp,
}

/// A restart that would cost the pod for good.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct RefusedSuccessor {
    /// The revision that the successor would have.
    pub revision: String,
    /// Cause and remedy.
    pub message: String,
    /// When the restart is tried again.
    pub again: Timestamp,
}

impl RefusedSuccessor {
    pub(crate) fn still_counts(&self, observed: &Observed) -> bool {
        self.again > observed.now && observed.sets().any(|set| set.fact.update_revision == self.revision)
    }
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
    pub namespace: String,
    pub name: String,
    pub uid: String,
}

impl Observed {
    pub fn storage(&self) -> Storage<'_> {
        Storage::of(&self.spec, &self.source)
    }

    /// When to judge the user's spec again, although it has not changed.
    pub(crate) fn spec_retry(&self) -> Option<Timestamp> {
        if let FollowedSpec::LastValid { retry, .. } = self.followed { retry } else { self.retry }
    }

    /// The names of the generated objects.
    pub fn names(&self) -> Names {
        Names::new(&self.metadata.name)
    }

    /// The StatefulSets, that of etcd first.
    pub fn sets(&self) -> impl Iterator<Item = &Object<StatefulSetFact>> {
        self.etcd.iter().chain(&self.control_plane)
    }

    pub fn secret(&self, name: &str) -> Option<&Object<SecretFact>> {
        self.secrets.iter().find(|secret| secret.name == name)
    }

    /// The Secret with the encryption keys.
    pub(crate) fn key_secret(&self) -> Option<&Object<SecretFact>> {
        self.secret(&encryption::secret_name(&self.metadata.name))
    }

    /// The encryption keys.
    pub(crate) fn keyring(&self) -> Option<&pki::KeyringFact> {
        self.key_secret()?.fact.keyring.as_deref()
    }

    pub fn service(&self, name: &str) -> Option<&Object<ServiceFact>> {
        self.services.iter().find(|service| service.name == name)
    }

    pub fn config_map(&self, name: &str) -> Option<&Object<ConfigMapFact>> {
        self.config_maps.iter().find(|map| map.name == name)
    }

    /// The record of etcd's members, if there is one that can be read.
    pub(crate) fn etcd_record(&self) -> Option<MembersRecord> {
        MembersRecord::parse(self.config_map(&self.names().etcd_members())?.fact.members.as_ref()?)
    }

    /// The PVC of this etcd pod.
    pub(crate) fn etcd_claim(&self, pod: &str) -> Option<&Object<PvcFact>> {
        self.claims.iter().find(|claim| claim.name.strip_prefix("etcd-data-") == Some(pod))
    }

    /// Whether this object is among those that were not found.
    pub fn lacks(&self, object: &DynamicObject) -> bool {
        let kind = object.types.as_ref().map_or("", |types| &types.kind);
        self.absent.iter().any(|absent| absent.0 == kind && Some(&absent.1) == object.metadata.name.as_ref())
    }

    /// Why pods cannot be created.
    pub(crate) fn pod_refusal(&self) -> Option<String> {
        Some(self.missing_pods.as_ref()?.refusals.join("; ")).filter(|why| !why.is_empty())
    }

    /// What the API server has against the next pod of a StatefulSet.
    pub(crate) fn refusal_in(&self, set: &Object<StatefulSetFact>) -> Option<&str> {
        self.missing_pods.as_ref()?.answers.get(&set.name).map(String::as_str)
    }

    /// How many control plane pods are Ready.
    pub fn ready(&self) -> i32 {
        count(self.pods.iter().filter(|pod| pod.fact.ready_since.is_some() && !pod.deleting).count())
    }

    /// Why the configuration with this digest could not be applied. Failures of other configurations do not matter.
    pub(crate) fn push_failure(&self, digest: &str) -> Option<&PushFailure> {
        self.push_failed.as_ref().filter(|failure| failure.digest == digest)
    }

    /// Whether the push of the configuration with this digest has failed and the next attempt is not due yet.
    pub(crate) fn push_waits(&self, digest: &str) -> bool {
        self.push_failure(digest).is_some_and(|failure| failure.again > self.now)
    }

    /// What was applied last in the workload cluster, as far as this process or the status knows.
    pub(crate) fn known_config(&self) -> Option<DynamicConfigStatus> {
        self.pushed.clone().or_else(|| self.status.dynamic_config.clone())
    }
}

/// A count in the type that the API uses.
pub fn count(number: usize) -> i32 {
    i32::try_from(number).unwrap_or(i32::MAX)
}
