//! The bootstrap provider: makes the data with which a host becomes a controller or a worker node, and links Nodes to
//! their Machines.
//!
//! Bootstrap data is created once, when everything that it needs exists, and only that of a MachinePool changes
//! afterwards (C-30). Each host has a join token of its own, which is valid only while it may be needed (C-34). The
//! provider ID of a Node is set once and never changed (C-51). Only one controller ever initializes a cluster (C-4).
//! Conditions tell what is missing.
//!
//! This crate does not know how a host is reached, nor when it is safe to add a controller.

pub mod controller;
mod from_go;
mod host;
pub mod node_link;
pub mod worker;

pub use host::Options;

/// Label on a Node: the name of its Machine.
pub(crate) const MACHINE_NAME_LABEL: &str = "k0smotron.io/machine-name";

/// Whether the infrastructure of a Machine is a RemoteMachine.
fn is_remote(machine: &cluster_api::Machine) -> bool {
    machine.spec.infrastructure_ref.is_a("infrastructure.cluster.x-k8s.io", "RemoteMachine")
}

/// Whether the control plane of a Cluster runs in pods of this management cluster.
fn is_hosted(cluster: &cluster_api::Cluster) -> bool {
    let control_plane = cluster.spec.control_plane_ref.as_ref();
    control_plane.is_some_and(|named| named.is_a("controlplane.cluster.x-k8s.io", "K0smotronControlPlane"))
}
