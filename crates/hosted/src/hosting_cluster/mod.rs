//! Control planes whose pods run in another cluster (H-48 to H-50).

pub mod client;
pub mod facts;
pub mod handover;
mod observe;
pub mod plan;
pub mod root_owner;
#[cfg(test)]
mod tests;
