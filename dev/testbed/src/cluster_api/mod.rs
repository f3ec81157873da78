//! Cluster API: its CRDs for tests without a manager, and a complete installation for a [`Cluster`](crate::Cluster).

mod crds;
mod install;

pub use crds::{crds, crds_of};
pub use install::{
    MANAGER_IMAGE, Provider, ProviderKind, available, clusterctl, clusterctl_with_variables, core_image,
    core_provider, install, install_cert_manager_crds, install_ours, manager_image, our_providers, publish,
    test_namespace_is_gone, upgrade,
};
