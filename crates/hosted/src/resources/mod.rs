//! The generated objects, each built by a pure function. They have the form in which the API server stores them, so
//! that an object that is as it should be is recognised without a request.

mod audit;
pub mod config;
mod container;
pub mod control_plane;
pub mod customise;
pub mod etcd;
pub mod etcd_quota;
mod eviction;
pub mod image_check;
pub mod inputs;
pub mod inventory;
pub mod keyring;
mod konnectivity;
pub mod manifests;
mod monitoring;
pub mod nats;
mod observe;
pub mod owner_check;
pub mod plan;
pub mod policies;
mod probes;
mod quick_stop;
mod readable_config;
pub mod restricted;
pub mod routes;
pub mod sample;
pub mod script;
pub mod secrets;
pub mod service;
mod storage;
pub mod template;
#[cfg(test)]
mod tests;
mod tuning;
pub mod worker_proxy;
