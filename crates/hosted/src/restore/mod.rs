//! Restores from Snapshots, and the final Snapshot of a hibernation or a move.

mod act;
pub mod facts;
mod moving;
pub mod new_volume;
pub mod observe;
pub mod phases;
pub mod plan;
mod replacing;
pub mod request;
pub mod status;
#[cfg(test)]
mod tests;
