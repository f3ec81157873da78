//! The reads about the members of etcd.

pub mod joins;
pub mod outage;
