//! Join tokens on real API servers: the management cluster and each workload cluster are a `ControlPlaneOnly`.

#![allow(clippy::unwrap_used)] // clippy allows it in test functions only; these helpers are theirs

mod attempts;
mod requests;
mod tenants;
mod world;
