//! RemoteMachines on a real API server, with hosts that run a real sshd: from the first apply to the deletion.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::needless_pass_by_value,
    reason = "a test ends at the first surprise, and passes what it makes"
)]

mod competition;
mod deletion;
mod failures;
mod grants;
mod jump_host;
mod keys;
mod lifecycle;
mod pool;
mod published;
mod remote_cluster;
mod restore;
#[path = "../support/mod.rs"]
mod support;
mod world;
