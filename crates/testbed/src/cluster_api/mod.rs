//! Cluster API: its CRDs for tests without a manager, and a complete installation for a [`Cluster`](crate::Cluster).

mod crds;
mod install;

pub use crds::crds;
pub use install::{
    Provider, ProviderKind, available, clusterctl, install, install_ours, our_providers, upgrade,
};
