//! Connections to hosting clusters.

mod clusters;
mod connection;
mod kubeconfig;

pub(crate) use clusters::HostingClusters;
