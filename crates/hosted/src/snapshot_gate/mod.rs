//! The Snapshots that an upgrade, a deletion or giving up data waits for (H-121, H-122).

mod decide;
pub mod plan;
#[cfg(test)]
mod tests;

pub use decide::*;
