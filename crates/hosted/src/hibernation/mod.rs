//! Hibernation (H-69).

mod decide;
pub mod plan;

pub use decide::*;
