//! The adoption of controllers that somebody else has installed (C-80 to C-83). The rules are in [`decide`].
//!
//! Their Machines have no bootstrap config. Until they are adopted they also lack our hook, and their RemoteMachines are
//! not provisioned, so deleting the objects leaves the cluster as it is.

mod decide;
pub mod facts;
pub mod observe;
mod plan;
mod report;
#[cfg(test)]
mod tests;

pub use decide::{Step, decide, keeps_config, needed_keys, would_lose_config};
pub use plan::effects;
pub use report::{events, message};
