//! Status of the `k0smotron.io` Cluster and of K0smotronControlPlane.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, Time};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::shared::VersionCount;

/// Observed state of a hosted control plane.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct HostedClusterStatus {
    /// The `metadata.generation` of the spec that this status is based on.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub observed_generation: Option<i64>,
    /// Number of control plane pods.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replicas: Option<i32>,
    /// Number of control plane pods that are Ready.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ready_replicas: Option<i32>,
    /// Number of control plane pods that run the latest revision.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub updated_replicas: Option<i32>,
    /// Label selector of the control plane pods, as a string.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub selector: Option<String>,
    /// Version of k0s that runs. During an upgrade, the lowest one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version: Option<String>,
    /// A higher version that has served during an upgrade which has not ended.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub highest_version: Option<String>,
    /// Address at which workers and users reach the API.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub external_address: Option<String>,
    /// Up to three former external addresses, newest first. Certificates stay valid for them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub former_external_addresses: Vec<String>,
    /// Host and port of the API.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub endpoint: Option<HostedEndpoint>,
    /// The routes of `ingress` or `gateway`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub routing: Option<RoutingStatus>,
    /// The etcd cluster, for storage `etcd`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub etcd: Option<EtcdStatus>,
    /// Size in bytes of the database, to within a tenth. It is present for etcd in pods and for sqlite on a PVC, from 32 MiB on.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub database_size: Option<i64>,
    /// Certificates and when they expire.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub certificates: Vec<CertificateStatus>,
    /// The part of the k0s configuration that was applied in the running cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub dynamic_config: Option<DynamicConfigStatus>,
    /// What the health checks remember.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub health: Option<crate::health::HealthStatus>,
    /// A change of the size of volumes that is in progress.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub volume_resize: Option<VolumeResizeStatus>,
    /// The pod template in use.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub template: Option<TemplateStatus>,
    /// What a restore asks of the user. It is present with the condition `Restoring`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restore: Option<Box<crate::restore::RestoreStatus>>,
    /// Why a new version is not followed: `OldKubelets`, `WakingUp` or `Other`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub upgrade_blocked_by: Option<String>,
    /// Conditions of the control plane.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub conditions: Vec<Condition>,
    /// Fields that exist only for clients of older API versions.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub deprecated: Option<HostedDeprecated>,
}

/// The routes of a cluster behind an Ingress or a Gateway.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct RoutingStatus {
    /// The host names that belong to this cluster. No other cluster can have them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub host_names: Vec<String>,
    /// A digest of the settings with which the manager has last tried a TLS handshake through the routes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub checked: Option<String>,
    /// Whether that handshake has reached this cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub verified: Option<bool>,
    /// Since when no pod has needed the routes or host names that the spec no longer has. They are removed ten minutes later.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub former_unused_since: Option<Time>,
}

/// Fields that exist only for clients of older API versions.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct HostedDeprecated {
    /// Fields of v1beta1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub v1beta1: Option<HostedDeprecatedV1Beta1>,
}

/// Fields of v1beta1.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct HostedDeprecatedV1Beta1 {
    /// Whether all replicas are Ready.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ready: Option<bool>,
    /// The state in a sentence.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reconciliation_status: Option<String>,
}

/// Host and port of the API of a hosted control plane.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct HostedEndpoint {
    /// Host name or IP address.
    pub host: String,
    /// Port.
    pub port: i32,
    /// The node that has this address, for Service type `NodePort`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node: Option<String>,
}

/// The etcd cluster of a hosted control plane.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct EtcdStatus {
    /// Number of members.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replicas: Option<i32>,
    /// The members.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub members: Vec<EtcdMemberStatus>,
    /// Since when fewer members than these are wanted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shrinking_since: Option<Time>,
    /// When the members were last checked by the rule of `defragJob`, and defragmented if necessary.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_defragmentation: Option<Time>,
    /// While the quorum is lost: how far each member has got, and from which one etcd can restart.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub recovery: Option<crate::quorum::RecoveryOffer>,
}

/// A member of the etcd cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct EtcdMemberStatus {
    /// Its name, which is also the name of its pod.
    pub name: String,
    /// Its ID in hexadecimal digits.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub id: Option<String>,
    /// Whether it is a learner, which receives the data but has no vote yet.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub learner: Option<bool>,
    /// Whether its pod is Ready.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ready: Option<bool>,
}

/// A certificate and when it expires.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct CertificateStatus {
    /// The Secret that holds it.
    pub secret: String,
    /// When it expires.
    pub not_after: Time,
    /// Whether it is a CA.
    #[serde(rename = "authority", default, skip_serializing_if = "Option::is_none")]
    pub is_ca: Option<bool>,
}

/// The part of the k0s configuration that was applied in the running cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct DynamicConfigStatus {
    /// Digest of the configuration that was applied.
    pub digest: String,
    /// UID of the namespace `kube-system` of the cluster in which it was applied.
    #[serde(rename = "childUID", default, skip_serializing_if = "Option::is_none")]
    pub workload_uid: Option<String>,
    /// The node port that the konnectivity agents were given. Only hosted clusters with `portAllocation: Auto` have it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub agent_port: Option<i32>,
}

/// A change of the size of volumes that is in progress.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct VolumeResizeStatus {
    /// The PVC template whose size changes.
    pub claim: String,
    /// The current step: `Requesting`, `GrowingVolumes`, `GrowingFileSystems` or `ReplacingStatefulSet`.
    pub step: String,
    /// Digest of the Secret from which the StatefulSet is created again.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub record_digest: Option<String>,
}

/// The pod template in use.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TemplateStatus {
    /// The version of its layout: `go`, or a number.
    pub layout: String,
    /// Digest of the settings from which it was made.
    pub inputs: String,
}

/// Observed state of a K0smotronControlPlane.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct K0smotronControlPlaneStatus {
    /// The `metadata.generation` of the spec that this status is based on.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub observed_generation: Option<i64>,
    /// Steps of the initial provisioning that are complete.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub initialization: Option<ControlPlaneInitialization>,
    /// Always true: this control plane has no Machines.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub external_managed_control_plane: Option<bool>,
    /// Lowest version that runs, in the notation of `spec.version`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version: Option<String>,
    /// Versions that run, oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub versions: Vec<VersionCount>,
    /// Label selector of the control plane pods, as a string.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub selector: Option<String>,
    /// Number of control plane pods.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replicas: Option<i32>,
    /// Number of control plane pods that are Ready.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ready_replicas: Option<i32>,
    /// Number of control plane pods that run the latest revision.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub up_to_date_replicas: Option<i32>,
    /// Number of control plane pods that serve requests.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub available_replicas: Option<i32>,
    /// What a restore asks of the user. It is present with the condition `Restoring`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restore: Option<crate::restore::RestoreStatus>,
    /// Conditions of the control plane.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub conditions: Vec<Condition>,
}

/// Steps of the initial provisioning of a control plane that are complete.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("minProperties" = 1))]
pub struct ControlPlaneInitialization {
    /// The API has answered and its endpoint is known. Stays true from then on.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub control_plane_initialized: Option<bool>,
}
