//! Hosted control planes: k0s control planes that run in pods, with one folder for each operation.
//!
//! Starting, upgrading or replacing the manager restarts no pod, deletes no volume, and changes no CA and no address
//! (H-28). The specs of users are never written. Objects are created only in the namespace of the object that they
//! belong to, and in its workload cluster.
//!
//! This crate does not know machines, bootstrap data, or how the manager is packaged.

mod act;
pub mod action;
mod ca_replacement;
pub mod certificates;
mod clients;
mod controller;
mod data_loss;
mod deletion;
pub mod desired;
mod encryption;
pub mod endpoint;
mod etcd;
mod health;
mod hibernation;
mod hosting_cluster;
mod inquiry;
pub mod join_token_request;
mod nodes;
mod observe;
pub mod observed;
mod ownership;
pub mod plan;
mod preflight;
pub mod proposal;
mod quorum_recovery;
pub mod reconcile;
pub mod resources;
mod restore;
mod rollout;
pub mod situation;
mod snapshot_gate;
mod status;
mod storage;
mod takeover;
#[cfg(test)]
mod tests;

pub use controller::{Options, run};
pub use desired::Operator;
