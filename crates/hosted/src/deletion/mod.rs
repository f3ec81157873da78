//! The deletion of a cluster (H-56).

mod decide;
pub mod plan;

pub use decide::*;
