//! The kinds of the API group `bootstrap.cluster.x-k8s.io`.

pub mod controller_config;
pub mod legacy_jinja;
pub mod worker_config;
