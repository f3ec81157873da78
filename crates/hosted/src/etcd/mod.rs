//! The members of etcd, and their defragmentation.

mod act;
pub mod client;
mod defragment;
pub mod facts;
pub mod membership;
mod observe;
pub mod plan;
pub mod questions;
pub mod status;
#[cfg(test)]
mod tests;
