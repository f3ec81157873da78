//! The kinds of k0smotron: their Rust types, effective defaults and validation, and the CRDs that are generated from
//! them.
//!
//! Every object that the schema of a kind accepts can be decoded, and loses nothing when it is encoded again.
//! Defaults are never written into a decoded object (see [`defaults`]). Text that may be secret is not printed by
//! `Debug`. The table in [`kinds`] contains everything about a kind that is not in its type, and [`reasons`] what
//! its conditions and events can say. The types are those of v1beta2; [`conversion`] derives v1beta1 from them.
//! This crate has no client, no clock and no controllers.

// The doc comments of fields are the descriptions that `kubectl explain` shows.
#![deny(missing_docs)]

pub mod admission;
mod bootstrap;
mod cel;
mod common;
pub mod control_plane;
pub mod conversion;
pub mod crd;
pub mod defaults;
mod helpers;
mod infrastructure;
mod k0smotron;
pub mod kinds;
pub mod kstatus;
pub mod reasons;
mod schema;
mod validation;

use helpers::{decode, duration, free_form, image, schedule, sensitive, size, size_rule};

pub use bootstrap::{controller_config, legacy_jinja, worker_config};
pub use common::{backup, health, records, restore, security, shared, time_to_live};
pub use helpers::{auxiliary_pod, quantity};
pub use infrastructure::{first_answer, pool_grant, pooled_remote_machine, remote_cluster, remote_machine};
pub use k0smotron::{hosted, join_token_request, quorum, snapshot};

pub use control_plane::{
    K0sControlPlane, K0sControlPlaneSpec, K0sControlPlaneStatus, K0sControlPlaneTemplate,
    K0smotronControlPlane, K0smotronControlPlaneTemplate,
};
pub use controller_config::{K0sConfigSpec, K0sControllerConfig, K0sControllerConfigSpec};
pub use free_form::FreeForm;
pub use hosted::{HostedCluster, HostedClusterStatus, HostedControlPlaneSpec};
pub use image::Image;
pub use join_token_request::{JoinTokenRequest, JoinTokenRequestSpec, JoinTokenRequestStatus};
pub use pool_grant::PoolGrant;
pub use pooled_remote_machine::{PooledRemoteMachine, PooledRemoteMachineStatus};
pub use remote_cluster::{RemoteCluster, RemoteClusterSpec, RemoteClusterTemplate};
pub use remote_machine::{RemoteMachine, RemoteMachineSpec, RemoteMachineTemplate};
pub use schedule::Schedule;
pub use sensitive::Sensitive;
pub use size::{check_size, is_too_large_to_decode};
pub use size_rule::DatabaseSize;
pub use snapshot::{Snapshot, SnapshotSpec, SnapshotStatus};
pub use validation::k0s_config::{ConfigFindings, ConfigStage};
pub use validation::patches::read_yaml;
pub use validation::routing::is_host_name;
pub use worker_config::{ConfigStatus, K0sWorkerConfig, K0sWorkerConfigSpec, K0sWorkerConfigTemplate};

/// Whether the control plane of a Cluster is a K0sControlPlane or a K0smotronControlPlane.
pub fn has_our_control_plane(cluster: &cluster_api::Cluster) -> bool {
    ["K0sControlPlane", "K0smotronControlPlane"]
        .iter()
        .any(|kind| cluster.control_plane_of_kind(kind).is_some())
}
