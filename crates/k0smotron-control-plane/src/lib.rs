//! K0smotronControlPlane, which connects a hosted control plane to Cluster API, and the deletion of clusters whose time to
//! live is over.
//!
//! The specs of users are never written. This crate does not know pods: the crate `hosted` runs them.

pub mod control_plane;
pub mod time_to_live;
