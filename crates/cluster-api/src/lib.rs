//! The part of Cluster API (contract and objects of `v1beta2`) that the providers use.
//!
//! Every object of Cluster API can be decoded, whichever optional part is missing. The names of labels, annotations,
//! finalizers and conditions are defined here, and what the reason of a condition consists of. So are the answers to questions that all controllers have
//! (which Cluster, which Machine, paused, provisioned), and the form of validation errors. This crate has no client and
//! no clock, and does not know the kinds of k0smotron.
//!
//! Unknown fields are lost when an object is decoded, so these types must not be used for updates. Controllers change
//! objects of Cluster API by server-side apply of single fields.

pub mod cluster;
pub mod conditions;
pub mod contract;
pub mod kstatus;
pub mod machine;
pub mod names;
mod object;
mod ownership;
pub mod reason;
pub mod reference;
mod sets;
mod text;
pub mod tracking;
mod validation;

pub use cluster::{ApiEndpoint, Cluster, ClusterNetwork};
pub use machine::{Bootstrap, Machine, MachineAddress, MachineDeprecated, MachineSpec, MachineStatus};
pub use ownership::{
    cluster_name, cluster_name_label, cluster_owner, is_paused, machine_owner, machine_pool_owner,
};
pub use reason::Reason;
pub use reference::ContractVersionedObjectReference;
pub use sets::{MachineDeployment, MachinePool, MachineSet};
pub use text::shortened;
pub use validation::{Validate, ValidationError, WithoutRules};

/// The API group of Cluster API.
pub const GROUP: &str = "cluster.x-k8s.io";

/// The version of the API of Cluster API that we use, and of the contract that we fulfil.
pub const VERSION: &str = "v1beta2";
