//! K0sControlPlane: a control plane whose controllers are Machines.

mod hosted;
mod machines;
mod template;

pub use hosted::*;
pub use machines::*;
pub use template::*;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, Time};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    backup::Backup,
    cel,
    controller_config::K0sConfigSpec,
    hosted::{ControlPlaneInitialization, DynamicConfigStatus},
    security::{Audit, SecretsEncryption},
    shared::{LabelsAndAnnotations, VersionCount},
};

cluster_api::kind! {
    /// The control plane of a Cluster API Cluster: k0s controllers that run on Machines.
    K0sControlPlane { group: "controlplane.cluster.x-k8s.io", version: "v1beta2", kind: "K0sControlPlane", plural: "k0scontrolplanes", spec: K0sControlPlaneSpec, status: K0sControlPlaneStatus }
}

/// Desired state of a control plane on Machines.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(transform = cel::control_plane_spec)]
pub struct K0sControlPlaneSpec {
    /// Number of controllers. Default 1. With etcd, use an odd number: an even one survives no more failures than the
    /// odd one below it.
    #[schemars(extend("default" = 1))]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replicas: Option<i32>,
    /// Version of k0s, e.g. `v1.36.3+k0s.0`. Without a suffix, `+k0s.0` is used. If it is not set, the controller
    /// writes the version of the existing Machines here, or for a new cluster the default of its release.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version: Option<String>,
    /// How k0s is installed and configured on each host.
    pub k0s_config_spec: K0sConfigSpec,
    /// What the Machines are created from.
    pub machine_template: MachineTemplate,
    /// How the Machines are named.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub machine_naming: Option<MachineNaming>,
    /// How existing controllers are updated. Default `InPlace`, which changes only the version on the same hosts and
    /// otherwise acts like `Recreate`. So does `RecreateDeleteFirst` with fewer than three replicas.
    #[schemars(extend("default" = "InPlace"))]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub update_strategy: Option<UpdateStrategy>,
    /// Labels and annotations of the Secret with the kubeconfig.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kubeconfig_secret_metadata: Option<LabelsAndAnnotations>,
    /// Limits for the replacement of unhealthy Machines.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub remediation: Option<Remediation>,
    /// Further causes for replacing Machines.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rollout: Option<MachineRollout>,
    /// Encrypted snapshots of the database in S3. A change restarts nothing.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backup: Option<Backup>,
    /// The Snapshot from which a new cluster starts. A cluster that has served is restored only after the annotation
    /// `k0smotron.io/reinitialize` is set to the value that the condition `Restoring` shows.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restore: Option<Restore>,
    /// Audit log in `/var/log/k0s-audit` on each host. A change replaces the Machines.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub audit: Option<Audit>,
    /// Encrypts the cluster's Secrets at rest, with keys in the Secret `<cluster>-encryption`. It cannot be removed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub secrets_encryption: Option<SecretsEncryption>,
}

/// How existing controllers are updated.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum UpdateStrategy {
    /// k0s is updated on the same hosts.
    #[default]
    #[serde(alias = "")]
    InPlace,
    /// A new Machine joins, and then an old one is deleted.
    Recreate,
    /// An old Machine is deleted, and then a new one joins.
    RecreateDeleteFirst,
}

/// Limits for the replacement of unhealthy Machines.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Remediation {
    /// How often a replacement that fails is replaced in turn. Default: no limit.
    #[schemars(range(min = 0))]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max_retry: Option<i32>,
    /// Seconds between such retries. Default 0.
    #[schemars(range(min = 0))]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub retry_period_seconds: Option<i32>,
    /// Seconds after which the failure of a replacement no longer counts as a retry. Default 3600.
    #[schemars(range(min = 0))]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub min_healthy_period_seconds: Option<i32>,
    /// Seconds after which a controller whose lease has expired is replaced without a MachineHealthCheck. If it is set,
    /// so is one that has not joined a running cluster within `joinTimeoutSeconds`. Default: never.
    #[schemars(range(min = 30))]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lost_node_timeout_seconds: Option<i32>,
    /// Seconds that a controller may take to join once it has bootstrap data, including the time in which its host is
    /// installed and boots. Be generous: a join that is interrupted can block etcd. Default 1200.
    #[schemars(range(min = 60))]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub join_timeout_seconds: Option<i32>,
}

/// Further causes for replacing Machines.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct MachineRollout {
    /// Machines that are older than this time are replaced once it has passed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub after: Option<Time>,
    /// Machines are replaced before something expires.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub before: Option<RolloutBefore>,
    /// What follows a change of the part of the k0s configuration that k0s reads only at its start. By default it reaches
    /// all controllers, by a restart of k0s where possible, and otherwise by new Machines. With true, every difference
    /// replaces Machines. With false, only new Machines get the change.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub include_node_local_config: Option<bool>,
    /// Whether changed content behind `contentFrom` or `customUserDataRef` replaces Machines. The Secret or ConfigMap
    /// needs the label `cluster.x-k8s.io/cluster-name`. Default false.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub include_referenced_content: Option<bool>,
    /// Whether the Machine that initializes or restores the cluster is replaced once, and the others get no key of a CA
    /// in their bootstrap data. Set it where the infrastructure keeps user data readable, as clouds do. It has no effect
    /// on Machines that exist. Default false.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replace_first_machine: Option<bool>,
}

/// When Machines are replaced before something expires.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct RolloutBefore {
    /// So many days before their certificates expire. That is their lifetime after the creation of the Machine, unless
    /// it has the annotation `machine.cluster.x-k8s.io/certificates-expiry`.
    #[schemars(range(min = 7))]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub certificates_expiry_days: Option<i32>,
}

/// The data from which a control plane starts.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Restore {
    /// Name of a Snapshot in this namespace.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub snapshot: Option<String>,
}

/// Observed state of a K0sControlPlane.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct K0sControlPlaneStatus {
    /// The `metadata.generation` of the spec that this status is based on.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub observed_generation: Option<i64>,
    /// Steps of the initial provisioning that are complete.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub initialization: Option<ControlPlaneInitialization>,
    /// Whether the controllers run without a kubelet, so that their Machines have no Nodes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub external_managed_control_plane: Option<bool>,
    /// Lowest version of the Machines, in the notation of `spec.version`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version: Option<String>,
    /// Versions of the Machines, oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub versions: Vec<VersionCount>,
    /// Label selector of the Machines, as a string.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub selector: Option<String>,
    /// Number of Machines, including those that are being deleted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replicas: Option<i32>,
    /// Number of Machines that are Ready.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ready_replicas: Option<i32>,
    /// Number of Machines that match the spec.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub up_to_date_replicas: Option<i32>,
    /// Number of Machines that are Available.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub available_replicas: Option<i32>,
    /// The part of the k0s configuration that was applied in the running cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub dynamic_config: Option<DynamicConfigStatus>,
    /// What the health checks remember.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub health: Option<crate::health::HealthStatus>,
    /// The latest replacement of an unhealthy Machine, as long as its successor exists.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_remediation: Option<LastRemediation>,
    /// What a restore asks of the user. It is present with the condition `Restoring`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restore: Option<crate::restore::RestoreStatus>,
    /// Conditions of the control plane.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub conditions: Vec<Condition>,
}

/// A replacement of an unhealthy Machine.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct LastRemediation {
    /// The name of the unhealthy Machine.
    pub machine: String,
    /// When it was deleted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub time: Option<Time>,
    /// How many replacements had failed in a row by then.
    pub retry_count: i32,
}
