//! What the hosted controller and the plugin tell each other about the recovery of a lost quorum.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Annotation of a `k0smotron.io` Cluster, by users: restart etcd from one member. The value is
/// [`RecoveryOffer::confirmation`].
pub const RECOVER_ETCD: &str = "k0smotron.io/recover-etcd";

/// What is left of an etcd without a quorum, and how it can restart from one member.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct RecoveryOffer {
    /// The voting members.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub members: Vec<MemberFinding>,
    /// The member from which etcd would restart: the most advanced one that answers.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub survivor: Option<String>,
    /// The value of the annotation `k0smotron.io/recover-etcd` that starts the recovery. It changes with the survivor's data.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub confirmation: Option<String>,
    /// Why there is no recovery now, and what to do.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refusal: Option<String>,
}

/// How far a member of etcd has got.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct MemberFinding {
    /// The name of its pod.
    pub name: String,
    /// The revision of its last write.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub revision: Option<i64>,
    /// When its pod stopped being Ready, which is up to a minute after its last contact with a quorum.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ready_until: Option<Time>,
    /// Why etcd cannot restart from it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub problem: Option<String>,
}
