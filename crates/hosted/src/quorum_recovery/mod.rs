//! Restarts an etcd that has lost its quorum from one surviving member (H-124 to H-126).

mod observe;
pub mod plan;
mod resources;
mod stages;
pub mod status;
mod survivor;
#[cfg(test)]
mod tests;
