//! Connections to hosting clusters.

mod clusters;
mod connection;
mod kubeconfig;

pub(in crate::cluster) use clusters::HostingClusters;
