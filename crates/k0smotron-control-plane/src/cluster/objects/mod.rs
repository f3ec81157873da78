//! Layer 2: the generated objects, each built by a pure function. They have the form in which the API server stores them, so
//! that an object that is as it should be is recognised without a request.

mod audit;
pub mod config;
pub mod container;
pub mod control_plane;
pub mod customise;
pub mod etcd;
pub(super) mod etcd_quota;
mod eviction;
mod hurry;
pub(super) mod image_check;
pub mod inputs;
pub(super) mod inventory;
pub(super) mod keyring;
pub mod konnectivity;
pub mod manifests;
pub mod monitoring;
pub mod nats;
pub(super) mod owner_check;
pub mod policies;
pub mod probes;
mod readable_config;
pub(super) mod restricted;
pub mod routes;
pub(super) mod sample;
pub mod script;
pub mod secrets;
pub mod service;
mod storage;
pub(super) mod survivor;
pub mod template;
mod tuning;
pub mod worker_proxy;
