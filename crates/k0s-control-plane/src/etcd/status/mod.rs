//! What users read about the members of etcd.

pub mod joins;
pub mod outage;
