//! Cluster API: its CRDs for tests without a manager, and a complete installation for a [`Cluster`](crate::Cluster).

mod crds;
mod install;

pub use crds::crds;
pub use install::{
    Provider, ProviderKind, available, clusterctl, clusterctl_with_variables, install,
    install_cert_manager_crds, install_ours, our_providers, upgrade,
};
