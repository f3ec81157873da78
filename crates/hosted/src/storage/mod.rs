//! Volumes and the data on them: which belong to the cluster, when they grow, and which stay.

pub mod claims;
pub mod copies;
pub mod data_volume;
pub mod database_in_pod;
pub mod deleted;
pub mod growth;
pub mod lists;
pub mod marks;
mod observe;
pub mod plan;
mod prefixes;
pub mod replacement;
pub mod retention;
pub mod self_growth;
pub mod space;
pub mod status;
#[cfg(test)]
mod tests;
mod unbound;
pub mod volumes;
