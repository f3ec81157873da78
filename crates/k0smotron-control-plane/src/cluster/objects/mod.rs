//! Layer 2: the generated objects, each built by a pure function. They have the form in which the API server stores them, so
//! that an object that is as it should be is recognised without a request.

mod audit;
pub(crate) mod config;
pub(crate) mod container;
pub(crate) mod control_plane;
pub mod customise;
pub(crate) mod etcd;
pub(super) mod etcd_quota;
mod eviction;
mod hurry;
pub(super) mod image_check;
pub(crate) mod inputs;
pub(super) mod inventory;
pub(super) mod keyring;
pub(crate) mod konnectivity;
pub(crate) mod manifests;
pub(crate) mod monitoring;
pub mod nats;
pub(super) mod owner_check;
pub(crate) mod policies;
pub(crate) mod probes;
mod readable_config;
pub(super) mod restricted;
pub(crate) mod routes;
pub(super) mod sample;
pub(crate) mod script;
pub(crate) mod secrets;
pub mod service;
mod storage;
pub(super) mod survivor;
pub(crate) mod template;
mod tuning;
pub(crate) mod worker_proxy;
