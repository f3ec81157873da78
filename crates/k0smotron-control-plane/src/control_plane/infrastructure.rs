//! The infrastructure objects that Clusters refer to, of whatever provider.

use cluster_api::cluster::ApiEndpoint;
use kube::api::DynamicObject;
use serde::{Deserialize, Serialize};

/// What matters of an infrastructure object.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Infrastructure {
    /// Its endpoint, if it has one.
    pub endpoint: Option<ApiEndpoint>,
    /// Its `status.initialization.provisioned`.
    pub provisioned: bool,
}

/// Reads an infrastructure object.
#[allow(clippy::unnecessary_wraps, clippy::needless_pass_by_value)] // the signature that a cache needs
pub fn infrastructure(object: DynamicObject) -> anyhow::Result<Infrastructure> {
    let endpoint =
        serde_json::from_value::<ApiEndpoint>(object.data["spec"]["controlPlaneEndpoint"].clone()).ok();
    Ok(Infrastructure {
        endpoint: endpoint.filter(ApiEndpoint::is_set),
        provisioned: object.data["status"]["initialization"]["provisioned"] == true,
    })
}
