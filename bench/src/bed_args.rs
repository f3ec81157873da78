//! The options of the benchmarks that need a management cluster with a node.

use std::path::{Path, PathBuf};

use anyhow::Result;
use e2e::bed::{self, Bed};
use e2e::k0s::K0s;
use e2e::progress::Progress;
use testbed::{Cluster, ClusterOptions};

use crate::manager;

/// What runs in that cluster, and where its files are.
#[derive(clap::Args)]
pub struct BedArgs {
    /// Version of k0s
    #[arg(long, default_value = e2e::k0s::VERSION)]
    version: String,
    /// Path of the manager [default: it is built with the profile $K0SMOTRON_PROFILE, or release]
    #[arg(long)]
    manager: Option<PathBuf>,
    /// State folder of the cluster, which is created for this benchmark and removed at the end
    #[arg(long, default_value = "/var/lib/k0smotron-bench")]
    state: PathBuf,
}

impl BedArgs {
    /// The manager and k0s. Without root this fails before either is built.
    pub fn programs(&self) -> Result<(PathBuf, K0s)> {
        let k0s = self.k0s()?;
        Ok((self.manager()?, k0s))
    }

    /// k0s alone, which fails without root too.
    pub fn k0s(&self) -> Result<K0s> {
        testbed::debian::require_root()?;
        K0s::find(&self.version)
    }

    /// The manager alone.
    pub fn manager(&self) -> Result<PathBuf> {
        manager::program(self.manager.as_deref())
    }

    /// The cluster that `testbed up` has started in the state folder.
    pub fn kept(&self) -> Result<Option<Cluster>> {
        testbed::cluster::is_kept(&self.state).then(|| Cluster::attach(&self.state)).transpose()
    }

    /// Starts an empty cluster.
    pub async fn cluster(&self) -> Result<Cluster> {
        Cluster::start(ClusterOptions { state: self.state.clone(), keep: None }).await
    }

    /// Starts a cluster with Cluster API and our providers.
    pub async fn with_providers(&self, manager: &Path, k0s: K0s) -> Result<Bed> {
        let cluster = self.cluster().await?;
        bed::install(&cluster, manager, &Progress::start()).await?;
        Ok(Bed { cluster, k0s })
    }
}
