//! Complete clusters on one computer, for the quickstart and the whole-system test: a management cluster with Cluster
//! API and our providers, hosts, and clusters that use them.
//!
//! All programs are the real ones, except that a stand-in replaces k0s if it cannot be downloaded. Our providers are
//! installed as users install them, with `clusterctl init`. What was started is found again and removed.
//!
//! This crate does not know how any controller works.

pub mod bed;
pub mod demo;
pub mod docker;
pub mod host_images;
pub mod images;
pub mod k0s;
pub mod kubeconfigs;
pub mod lived_in;
pub mod machines;
pub mod mirrored;
pub mod objects;
pub mod pod_workers;
pub mod pool;
pub mod progress;
pub mod repo;
pub mod run;
pub mod site;
pub mod stand_in;
pub mod table;
pub mod topology;
pub mod unpacked;
pub mod wait;
pub mod writer;
