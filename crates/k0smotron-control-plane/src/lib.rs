//! Hosted control planes: k0s control planes that run in pods of the management cluster.
//!
//! `cluster` runs the pods, `control_plane` connects them to Cluster API, `join_token_request` issues tokens for
//! hosts that join by hand, and `time_to_live` deletes clusters whose time is over.
//!
//! Starting, upgrading or replacing the manager restarts no pod, deletes no volume, and changes no CA and no address
//! (H-28). The specs of users are never written. Objects are created only in the namespace of the object that they
//! belong to, and in its workload cluster.
//!
//! This crate does not know machines, bootstrap data, or how the manager is packaged.

pub mod cluster;
pub mod control_plane;
pub mod join_token_request;
pub mod time_to_live;
