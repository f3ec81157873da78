//! What the Machines of a K0sControlPlane are created from, and how they are named.

use cluster_api::machine::{MachineDeletionSpec, MachineTaint, ReadinessGate};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{cel, shared::LabelsAndAnnotations};

/// What the Machines of a control plane are created from.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(transform = cel::machine_template)]
pub struct MachineTemplate {
    /// Labels and annotations of the Machines, their infrastructure machines and their K0sControllerConfigs. The label
    /// `cluster.x-k8s.io/control-plane` may be empty or `"true"`. By default it stays as it is on the existing Machines;
    /// in a new cluster it is empty with a ClusterClass, and otherwise `"true"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub metadata: Option<LabelsAndAnnotations>,
    /// The template of the infrastructure machines, unless `spec.infrastructureRef` is set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub infrastructure_ref: Option<ObjectReference>,
    /// The spec of the Machines.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub spec: Option<MachineTemplateSpec>,
    /// Time limits in their older format.
    #[serde(flatten)]
    pub timeouts: DeletionTimeouts,
}

/// Time limits for the deletion of a Machine, in the format of older releases of Cluster API.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(transform = cel::deletion_timeouts)]
pub struct DeletionTimeouts {
    /// How long the Node is drained, e.g. `10m`, unless `spec.deletion.nodeDrainTimeoutSeconds` is set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node_drain_timeout: Option<String>,
    /// How long its volumes may take to detach, unless `spec.deletion.nodeVolumeDetachTimeoutSeconds` is set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node_volume_detach_timeout: Option<String>,
    /// How long the deletion of the Node object is tried, unless `spec.deletion.nodeDeletionTimeoutSeconds` is set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node_deletion_timeout: Option<String>,
}

/// The spec of the Machines of a control plane.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct MachineTemplateSpec {
    /// The template of the infrastructure machines.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub infrastructure_ref: Option<TemplateReference>,
    /// What existing Machines get too.
    #[serde(flatten)]
    pub settings: MachineSettings,
}

/// The part of the spec of a Machine that changes without a rollout.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct MachineSettings {
    /// Time limits for the deletion of a Machine, in seconds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub deletion: Option<MachineDeletionSpec>,
    /// Further conditions that count for the condition `Ready` of a Machine.
    #[schemars(length(max = 32))]
    #[schemars(extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["conditionType"]))]
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub readiness_gates: Vec<ReadinessGate>,
    /// Taints of the Nodes. They require the feature gate `MachineTaintPropagation` of Cluster API.
    #[schemars(length(max = 64))]
    #[schemars(extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["key", "effect"]))]
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub taints: Vec<MachineTaint>,
}

/// A template in the namespace of the control plane.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct TemplateReference {
    /// Its API group, e.g. `infrastructure.cluster.x-k8s.io`.
    pub api_group: String,
    /// Its kind, e.g. `RemoteMachineTemplate`.
    pub kind: String,
    /// Its name.
    pub name: String,
}

/// A template in the namespace of the control plane, in the format of older releases of Cluster API.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-map-type" = "atomic"))]
pub struct ObjectReference {
    /// Its API group. Default: the group in `apiVersion`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub api_group: Option<String>,
    /// Its API group and a version. The version that is used is the one that fulfils the contract of Cluster API.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub api_version: Option<String>,
    /// Its kind, e.g. `RemoteMachineTemplate`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kind: Option<String>,
    /// Its name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// Has no effect: the template is in the namespace of the control plane.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub namespace: Option<String>,
    /// Has no effect.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub uid: Option<String>,
    /// Has no effect.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resource_version: Option<String>,
    /// Has no effect.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub field_path: Option<String>,
}

/// How the Machines of a control plane are named.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(transform = cel::machine_naming)]
pub struct MachineNaming {
    /// Template of the names of new Machines. It must contain `{{ .random }}`, which becomes five characters, and may
    /// contain `{{ .cluster.name }}` and `{{ .k0sControlPlane.name }}`. A name of more than 63 characters is cut and ends
    /// with the random ones. Default `{{ .k0sControlPlane.name }}-{{ .random }}`.
    #[schemars(length(max = 256))]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub template: Option<String>,
}
