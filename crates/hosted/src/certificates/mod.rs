//! CAs, the certificates of etcd, and the kubeconfig.

pub mod act;
mod decide;
pub mod facts;
pub mod kept_cas;
pub mod of_go;
pub mod plan;
pub mod status;
#[cfg(test)]
pub mod tests;

pub use decide::*;
