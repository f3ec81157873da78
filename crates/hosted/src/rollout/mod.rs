//! When pods get a new template and restart: upgrades, surges and rollbacks.

pub mod config_repair;
mod failure;
pub mod image_check;
pub mod images;
pub mod missing;
mod observe;
pub mod plan;
pub mod restart;
pub mod rollback;
pub mod status;
pub mod surge;
pub mod surplus;
#[cfg(test)]
mod tests;
pub mod upgrade;
pub mod window;
