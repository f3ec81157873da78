//! The members of etcd: joins, and outages in which they cannot be listed. The crate `membership` decides about them.

pub mod facts;
mod members;
pub mod observe;
pub mod outage;
pub mod status;
#[cfg(test)]
mod tests;
