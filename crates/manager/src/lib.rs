//! The manager: flags, modes, startup, health, diagnostics, and the bundles that install it.
//!
//! The flags of the Go implementation work as they did there. Each provider bundle has its own mode, and uses the
//! Lease that the Go implementation uses for that mode. Controllers that need Cluster API start when it is installed.
//!
//! This crate does not know how any kind is reconciled.

mod about;
pub mod bundle;
mod connection;
mod core_api;
mod diagnostics;
pub mod extension;
mod extension_config;
pub mod features;
pub mod flags;
mod gates;
mod go_manager;
mod in_use;
mod log;
mod mode;
pub mod operator_flags;
mod proxy_flags;
mod run;
mod sts_flags;
mod versions;
mod webhook_flags;

pub use run::run;
