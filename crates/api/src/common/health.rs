//! What the health checks of both kinds of control planes keep in the status.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Annotation of a control plane: `false` turns off the check of its published address.
pub const CHECK_ENDPOINT: &str = "k0smotron.io/check-endpoint";

/// What the health checks remember.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct HealthStatus {
    /// The sections `scheduler`, `controllerManager` and `featureGates` of the k0s configuration with which the components
    /// last worked, as JSON.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_good_settings: Option<String>,
    /// Since when the scheduler or the controller manager has been failing.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub failing_since: Option<Time>,
    /// Settings that were taken back because they broke a component.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rolled_back: Option<RolledBackSettings>,
    /// A configuration that k0s rejects.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ignored: Option<IgnoredConfig>,
    /// The published address at which the manager last reached this cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reached_endpoint: Option<String>,
}

/// Settings that were taken back because they broke a component.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct RolledBackSettings {
    /// Digest of these settings.
    pub digest: String,
    /// The revisions of the replicas on which they failed.
    pub revisions: Vec<String>,
    /// Whether the components have worked since.
    pub has_helped: bool,
    /// How the component failed.
    pub cause: String,
    /// The settings that are applied in their place, as JSON.
    pub replacement: String,
}

/// A configuration that k0s rejects.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct IgnoredConfig {
    /// Its digest.
    pub digest: String,
    /// The error that k0s reported.
    pub cause: String,
}
