//! How users customise the generated objects, and how changes reach running pods.

use k8s_openapi::api::networking::v1::NetworkPolicyPeer;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{FreeForm, shared::LabelsAndAnnotations};

/// Collects metrics of the control plane in a sidecar.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Monitoring {
    /// Whether the sidecars run.
    pub enabled: bool,
    /// Image of Prometheus. Default `quay.io/k0sproject/prometheus:v2.44.0`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("default" = "quay.io/k0sproject/prometheus:v2.44.0"))]
    pub prometheus_image: Option<String>,
    /// Image of the proxy in front of it. Default `nginx:1.19.10`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("default" = "nginx:1.19.10"))]
    pub proxy_image: Option<String>,
}

/// A patch for generated objects.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Patch {
    /// The objects to patch.
    pub target: PatchTarget,
    /// The patch.
    pub patch: PatchContent,
}

/// Selects the objects to patch.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PatchTarget {
    /// Kind of the object, e.g. `StatefulSet`.
    pub kind: String,
    /// Value of its label `app.kubernetes.io/component`, e.g. `control-plane` or `etcd`.
    pub component: String,
}

/// Type and content of a patch.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PatchContent {
    /// `json` (RFC 6902), `merge` (RFC 7386) or `strategic`.
    #[serde(rename = "type")]
    pub type_: PatchType,
    /// The patch, in YAML or JSON.
    pub content: String,
}

/// Type of a patch.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum PatchType {
    /// RFC 6902.
    #[default]
    Json,
    /// A strategic merge patch of Kubernetes.
    Strategic,
    /// RFC 7386.
    Merge,
}

/// Part of a pod template.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct PodTemplate {
    /// Labels and annotations of the pods.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub metadata: Option<LabelsAndAnnotations>,
    /// A partial PodSpec. It is merged as a strategic merge patch: containers and volumes are matched by name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub spec: Option<FreeForm>,
}

impl PodTemplate {
    /// `spec.imagePullSecrets`.
    pub fn pull_secrets(&self) -> Option<&serde_json::Value> {
        self.spec.as_ref()?.get("imagePullSecrets").filter(|secrets| !secrets.is_null())
    }
}

/// PodDisruptionBudgets of control plane and etcd pods.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PodDisruptionBudget {
    /// Whether they are created. Default: for each StatefulSet with more than one replica, and for the only copy of
    /// the data if that cannot leave its node.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub enabled: Option<bool>,
}

/// NetworkPolicies of control plane and etcd pods.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct NetworkPolicy {
    /// Whether they are created. Default false.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub enabled: Option<bool>,
    /// Peers that may connect to the API and to konnectivity, besides the managers of k0smotron and Cluster API. Workers and an
    /// ingress controller must be among them. Node ports and many load balancers hide the address of the client, unless
    /// `service.externalTrafficPolicy` is `Local`; Cluster API then needs the addresses of its nodes here. Default: all.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub api_from: Option<Vec<NetworkPolicyPeer>>,
}

/// How changes reach the pods.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Rollout {
    /// Control plane pods that are older than this time are restarted once it has passed, one at a time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub after: Option<Time>,
    /// Whether a control plane with a single replica gets a second one while the first is restarted. By default it
    /// does for a changed pod template, if there is room. Not possible with sqlite, NATS in the pods or a hostPath.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub surge: Option<bool>,
    /// Seconds that a pod of a new revision has to become Ready. After that the rollout stops. Default 600.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1))]
    pub progress_deadline_seconds: Option<i32>,
    /// When pods may be restarted for other reasons than a repair, a new address, or certificates that expire within
    /// 15 days. Default: always.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub window: Option<RolloutWindow>,
}

/// A recurring time window in which pods may be restarted.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct RolloutWindow {
    /// When the window opens, as for a CronJob.
    #[schemars(length(min = 1))]
    pub schedule: String,
    /// The time zone of `schedule`, such as `Europe/Oslo`. Default UTC.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub time_zone: Option<String>,
    /// Minutes for which the window stays open.
    #[schemars(range(min = 1))]
    pub duration_minutes: i32,
}

impl RolloutWindow {
    /// When it opens.
    pub fn openings(&self) -> Result<crate::Schedule, cluster_api::ValidationError> {
        crate::Schedule::read("spec.rollout.window", &self.schedule, self.time_zone.as_deref())
    }
}
