//! Which objects belong to a cluster: those of a deleted namesake, of somebody else, and from a backup.

pub mod former;
pub mod observe;
pub mod owners;
pub mod plan;
#[cfg(test)]
mod tests;
