//! The cluster in which the pods run.

use api::reasons::cluster::hosting_cluster_reachable as reachable;
use cluster_api::Reason;
use serde::{Deserialize, Serialize};

/// What is known of the cluster in which the pods run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Hosting {
    /// The pods run in the management cluster.
    #[default]
    Here,
    /// The objects in the hosting cluster are being listed for the first time.
    Connecting,
    /// The hosting cluster cannot be used. The text has cause and remedy.
    Unusable(Problem, String),
    /// The hosting cluster answers, but lacks the namespace.
    WithoutNamespace,
    /// The hosting cluster answers.
    Reached,
}

/// Why a hosting cluster cannot be used.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Problem {
    /// The Secret with its kubeconfig does not exist.
    Missing,
    /// The Secret with the kubeconfig may not be used from this namespace.
    NotGranted,
    /// The kubeconfig is not acceptable.
    Refused,
    Unreachable,
    /// The objects in the hosting cluster exceed the memory limit (H-62).
    TooLarge,
    /// A right is missing there.
    Forbidden,
}

impl Problem {
    /// The reason of condition `HostingClusterReachable`.
    pub fn reason(self) -> Reason {
        match self {
            Self::Missing => reachable::KUBECONFIG_MISSING,
            Self::NotGranted => reachable::KUBECONFIG_NOT_GRANTED,
            Self::Refused => reachable::KUBECONFIG_REFUSED,
            Self::Unreachable => reachable::UNREACHABLE,
            Self::TooLarge => reachable::TOO_MANY_OBJECTS,
            Self::Forbidden => reachable::FORBIDDEN,
        }
    }
}
