//! The `k0smotron.io` Cluster: a hosted control plane, which runs in pods.

mod customise;
mod exposure;
mod former_service;
mod persistence;
mod pod_security;
mod spec;
mod status;
mod storage;

pub use customise::*;
pub use exposure::*;
pub use former_service::*;
pub use persistence::*;
pub use pod_security::*;
pub use spec::*;
pub use status::*;
pub use storage::*;

cluster_api::kind! {
    /// A hosted control plane: a k0s control plane that runs in pods. Its kind is `Cluster` of `k0smotron.io`, short
    /// name `kmc`.
    HostedCluster { group: "k0smotron.io", version: "v1beta2", kind: "Cluster", plural: "clusters", spec: HostedControlPlaneSpec, status: HostedClusterStatus }
}
