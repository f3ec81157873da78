//! Workers and controllers on real API servers: the management cluster and the workload cluster are each a
//! `ControlPlaneOnly`.

#![allow(clippy::unwrap_used)] // clippy allows it in test functions only; these helpers are theirs

mod control_plane;
mod controller_host;
mod controllers;
mod failures;
mod from_go;
mod lifecycle;
mod pools;
mod repeated;
mod taint;
mod world;
