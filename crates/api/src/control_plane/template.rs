//! K0sControlPlaneTemplate. Cluster API copies its spec into a K0sControlPlane, so each field is a field of that too.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{DeletionTimeouts, MachineNaming, MachineRollout, MachineSettings, Remediation, UpdateStrategy};
use crate::backup::{Backup, Restore};
use crate::controller_config::K0sConfigSpec;
use crate::security::{Audit, SecretsEncryption};
use crate::shared::{LabelsAndAnnotations, TemplateMetadata};

cluster_api::kind! {
    /// Template for the K0sControlPlanes of a ClusterClass.
    K0sControlPlaneTemplate { group: "controlplane.cluster.x-k8s.io", version: "v1beta2", kind: "K0sControlPlaneTemplate", plural: "k0scontrolplanetemplates", spec: K0sControlPlaneTemplateSpec }
}

/// Spec of a template.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct K0sControlPlaneTemplateSpec {
    /// Template for each K0sControlPlane.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub template: Option<K0sControlPlaneTemplateResource>,
}

/// Metadata and spec of the K0sControlPlanes that are created from a template.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct K0sControlPlaneTemplateResource {
    /// Labels and annotations of the K0sControlPlanes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub metadata: Option<TemplateMetadata>,
    /// Their spec.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub spec: Option<ControlPlaneOfClass>,
}

/// The spec of a K0sControlPlane without the replicas and the infrastructure, which Cluster and ClusterClass decide.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ControlPlaneOfClass {
    /// Has no effect: `spec.topology.version` of the Cluster replaces it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version: Option<String>,
    /// How k0s is installed and configured on each host.
    pub k0s_config_spec: K0sConfigSpec,
    /// Metadata and settings of the Machines.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub machine_template: Option<MachinesOfClass>,
    /// How the Machines are named.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub machine_naming: Option<MachineNaming>,
    /// How existing controllers are updated. Default `InPlace`, which changes only the version on the same hosts and
    /// otherwise acts like `Recreate`. So does `RecreateDeleteFirst` with fewer than three replicas.
    #[schemars(extend("default" = "InPlace"))]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub update_strategy: Option<UpdateStrategy>,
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

/// Metadata and settings of the Machines of a control plane.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct MachinesOfClass {
    /// Labels and annotations of the Machines, their infrastructure machines and their K0sControllerConfigs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub metadata: Option<LabelsAndAnnotations>,
    /// The spec of the Machines.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub spec: Option<MachineSettings>,
    /// Time limits in their older format.
    #[serde(flatten)]
    pub timeouts: DeletionTimeouts,
}
