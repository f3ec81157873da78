//! K0smotronControlPlane and its template, which share their spec with the `k0smotron.io` Cluster.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::hosted::{HostedControlPlaneSpec, K0smotronControlPlaneStatus};
use crate::shared::TemplateMetadata;

cluster_api::kind! {
    /// The hosted control plane of a Cluster API Cluster.
    K0smotronControlPlane { group: "controlplane.cluster.x-k8s.io", version: "v1beta2", kind: "K0smotronControlPlane", plural: "k0smotroncontrolplanes", spec: HostedControlPlaneSpec, status: K0smotronControlPlaneStatus }
}

cluster_api::kind! {
    /// Template for the K0smotronControlPlanes of a ClusterClass.
    K0smotronControlPlaneTemplate { group: "controlplane.cluster.x-k8s.io", version: "v1beta2", kind: "K0smotronControlPlaneTemplate", plural: "k0smotroncontrolplanetemplates", spec: K0smotronControlPlaneTemplateSpec }
}

/// Spec of a template.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct K0smotronControlPlaneTemplateSpec {
    /// Template for each K0smotronControlPlane.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub template: Option<K0smotronControlPlaneTemplateResource>,
}

/// Metadata and spec of the K0smotronControlPlanes that are created from a template.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct K0smotronControlPlaneTemplateResource {
    /// Labels and annotations of the K0smotronControlPlanes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub metadata: Option<TemplateMetadata>,
    /// Their spec.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub spec: Option<HostedControlPlaneSpec>,
}
