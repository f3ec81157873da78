//! The health checks of the workload cluster, and the dynamic configuration that they can roll back.

mod act;
pub mod dynamic_config;
mod observe;
pub mod plan;
pub mod status;
