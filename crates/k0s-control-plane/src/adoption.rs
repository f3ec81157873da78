//! The adoption of controllers that somebody else has installed (C-80 to C-83). The rules are in [`decide`].
//!
//! Their Machines have no bootstrap config. Until they are adopted they also lack our hook, and their RemoteMachines are
//! not provisioned, so deleting the objects leaves the cluster as it is.

mod decide;
mod machine;
mod observe;
mod plan;
mod report;

pub use decide::{Step, decide, keeps_config, would_lose_config};
pub use machine::{ADOPTED, name_control_nodes};
pub use observe::{Facts, needed_keys, observe};
pub use plan::effects;
pub use report::{events, message};

#[cfg(test)]
pub use observe::UsersSecret;

/// On the control plane, by users: only report what an adoption would do.
pub const REPORT: &str = "k0smotron.io/adoption-report";
