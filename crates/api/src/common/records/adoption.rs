//! What a RemoteMachine finds on a host that runs k0s already. The control plane checks it before either adopts the host.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::Value;

/// Annotation of a RemoteMachine or a K0sControlPlane: `true` if k0s runs already, so nothing is installed and no
/// cluster is founded.
pub const ADOPT: &str = "k0smotron.io/adopt";
/// Annotation on a RemoteMachine: an [`Installation`] as JSON, or `null` if there is no way to log in.
pub const INSTALLATION: &str = "k0smotron.io/found-installation";

/// The k0s on a host. It holds no secret.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Installation {
    /// The version of the binary.
    pub version: String,
    /// The names of the service's flags, without those that are set to false.
    pub flags: Vec<String>,
    /// The digests of the CA certificates and the public service account key, by the suffix of their Secret.
    pub keys: BTreeMap<String, String>,
    /// The path of a controller's configuration, if it has one.
    pub config_file: Option<String>,
    /// A controller's [`k0s::fixed`] settings.
    pub fixed: Option<Value>,
    /// The user's own folders among a controller's manifests.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub stacks: Vec<String>,
    /// When the first of the certificates expires that k0s has issued to a controller.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub certificates_expiry: Option<jiff::Timestamp>,
}

impl Installation {
    /// Whether the service has this flag.
    pub fn has(&self, flag: &str) -> bool {
        self.flags.iter().any(|it| it == flag)
    }
}
