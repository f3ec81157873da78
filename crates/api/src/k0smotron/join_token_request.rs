//! JoinTokenRequest: asks for a token with which nodes join the cluster of a hosted control plane.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::cel;

cluster_api::kind! {
    /// Requests a token with which nodes join the cluster of a hosted control plane. The token is stored in a Secret
    /// of the same name.
    JoinTokenRequest { group: "k0smotron.io", version: "v1beta2", kind: "JoinTokenRequest", plural: "jointokenrequests", spec: JoinTokenRequestSpec, status: JoinTokenRequestStatus }
}

/// Desired properties of the token. They cannot be changed once the token is issued.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(transform = cel::join_token_request_spec)]
pub struct JoinTokenRequestSpec {
    /// Name of the `k0smotron.io` Cluster, in the same namespace.
    #[schemars(length(min = 1, max = 63))]
    pub cluster_name: String,
    /// How long the token is valid, e.g. `1h30m`; with `0s` it never expires. Default `24h` for a worker, and `1h` for a
    /// controller.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expiry: Option<String>,
    /// What joins with the token: a `worker` (default) or a `controller`. A controller token gives access to the
    /// private key of the CA, and must be requested in the namespace of the Cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("default" = "worker"))]
    pub role: Option<JoinRole>,
}

/// What joins with a token.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum JoinRole {
    /// A worker node.
    #[default]
    #[serde(alias = "")]
    Worker,
    /// A controller.
    Controller,
}

/// Observed state of a JoinTokenRequest.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct JoinTokenRequestStatus {
    /// ID of the token: the part before the dot.
    #[serde(rename = "tokenID", default, skip_serializing_if = "Option::is_none")]
    pub token_id: Option<String>,
    /// When the token expires (RFC 3339), or `never`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expires_at: Option<String>,
    /// The `metadata.generation` of the spec that this status is based on.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub observed_generation: Option<i64>,
    /// Conditions of the JoinTokenRequest.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub conditions: Vec<Condition>,
    /// Fields that exist only for clients of older API versions.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub deprecated: Option<JoinTokenRequestDeprecated>,
}

/// Fields that exist only for clients of older API versions.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct JoinTokenRequestDeprecated {
    /// Fields of v1beta1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub v1beta1: Option<JoinTokenRequestDeprecatedV1Beta1>,
}

/// Fields of v1beta1.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct JoinTokenRequestDeprecatedV1Beta1 {
    /// The state in a sentence.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reconciliation_status: Option<String>,
    /// UID of the Cluster.
    #[serde(rename = "clusterUID", default, skip_serializing_if = "Option::is_none")]
    pub cluster_uid: Option<String>,
}
