//! RemoteCluster and its template: the infrastructure of a Cluster whose hosts exist already.

use std::collections::BTreeMap;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

cluster_api::kind! {
    /// The infrastructure of a Cluster API Cluster whose hosts exist already.
    RemoteCluster { group: "infrastructure.cluster.x-k8s.io", version: "v1beta2", kind: "RemoteCluster", plural: "remoteclusters", spec: RemoteClusterSpec, status: RemoteClusterStatus }
}

cluster_api::kind! {
    /// Template for the RemoteClusters of a ClusterClass.
    RemoteClusterTemplate { group: "infrastructure.cluster.x-k8s.io", version: "v1beta2", kind: "RemoteClusterTemplate", plural: "remoteclustertemplates", spec: RemoteClusterTemplateSpec }
}

/// Desired state of a RemoteCluster.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct RemoteClusterSpec {
    /// Host and port of the API of the cluster. They are copied to the Cluster if that has no endpoint. Only control
    /// planes on machines need them, because hosted control planes have their own endpoint.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub control_plane_endpoint: Option<ControlPlaneEndpoint>,
}

/// Host and port of an API. Empty means not set.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(extend("minProperties" = 1))]
pub struct ControlPlaneEndpoint {
    /// Host name or IP address.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 512))]
    pub host: Option<String>,
    /// Port.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 65535))]
    pub port: Option<i32>,
}

/// Observed state of a RemoteCluster.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct RemoteClusterStatus {
    /// The `metadata.generation` of the spec that this status is based on.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub observed_generation: Option<i64>,
    /// Steps of the initial provisioning that are complete.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub initialization: Option<ClusterInitialization>,
    /// Failure domains of the PooledRemoteMachines in this namespace.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 100), extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"]))]
    pub failure_domains: Vec<FailureDomain>,
    /// Conditions of the RemoteCluster.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub conditions: Vec<Condition>,
}

/// Steps of the initial provisioning that are complete.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(extend("minProperties" = 1))]
pub struct ClusterInitialization {
    /// The infrastructure is ready, so that Cluster API can create Machines. Stays true from then on.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub provisioned: Option<bool>,
}

/// A failure domain.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct FailureDomain {
    /// Its name.
    #[schemars(length(min = 1, max = 256))]
    pub name: String,
    /// Whether control plane Machines can be placed in it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub control_plane: Option<bool>,
    /// Arbitrary attributes.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub attributes: BTreeMap<String, String>,
}

/// Spec of a template.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RemoteClusterTemplateSpec {
    /// Template for each RemoteCluster.
    pub template: RemoteClusterTemplateResource,
}

/// Metadata and spec of the RemoteClusters that are created from a template.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RemoteClusterTemplateResource {
    /// Labels and annotations of the RemoteClusters.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("minProperties" = 1))]
    pub metadata: Option<crate::shared::LabelsAndAnnotations>,
    /// Their spec.
    pub spec: RemoteClusterSpec,
}
