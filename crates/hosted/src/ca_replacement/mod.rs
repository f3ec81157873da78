//! New CAs for a hibernated cluster (H-94).

mod act;
mod decide;
pub mod plan;
pub mod status;

pub use decide::*;
