//! Tests of the manager as a process: the program that is shipped, on a real API server, with the rights of its
//! bundle.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, reason = "a test")]

mod alerts;
mod argo_cd;
mod bed;
mod before_deletion;
mod dashboard;
mod data_size;
mod diagnostics;
mod empty_dir;
mod example_files;
mod examples;
mod extension;
mod features;
mod forbidden;
mod helm;
mod infrastructure;
mod late_core;
mod late_snapshots;
mod leadership;
mod managed_infrastructure;
mod manual;
mod oldest;
mod oversized;
mod protection;
mod shutdown;
mod standalone;
mod time_to_live;
mod uninstall;
mod versions;
