//! What is checked before any operation disrupts a cluster.

mod blockers;
pub mod disrupt;
pub mod extent;
pub mod keys;
pub mod mode;
pub mod permits;
pub mod stopping;
#[cfg(test)]
mod tests;
