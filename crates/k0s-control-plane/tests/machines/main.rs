//! K0sControlPlane on a real API server, where an actor plays Cluster API, the other providers and k0s.
//!
//! An API server takes longer to start than most scenarios take. So each test runs several of them, and its server is
//! also the workload cluster, which the manager reaches as another user and through another port.

#![allow(clippy::unwrap_used)] // clippy allows it in test functions only; these helpers are theirs

mod actor;
mod autopilot;
mod changes;
mod content;
mod failures;
mod leaving;
mod lifecycle;
mod objects;
mod of_go;
mod providers;
mod repairs;
mod restore;
mod restored;
mod take_over;
mod world;
