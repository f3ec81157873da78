//! The test bed: a management cluster with Cluster API and our providers, installed by `clusterctl init`.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use release::install::Manager;
use testbed::cluster::{Cluster, ClusterOptions};
use testbed::cluster_api;

use crate::k0s::K0s;
use crate::progress::Progress;
use crate::{images, repo};

/// The namespace of our managers.
pub const NAMESPACE: &str = "k0smotron";

/// A running management cluster with Cluster API and our providers.
#[derive(Debug)]
pub struct Bed {
    /// The management cluster.
    pub cluster: Cluster,
    /// The k0s in its images.
    pub k0s: K0s,
}

/// Options of a test bed.
#[derive(Clone, Debug)]
pub struct BedOptions {
    /// The state folder.
    pub state: PathBuf,
    /// If set, the cluster continues to run after this process. Its agent is then started as `<program> agent --state
    /// <state>`.
    pub keep: Option<PathBuf>,
    /// The version of k0s.
    pub version: String,
}

impl Bed {
    /// Starts a test bed, or completes one that is already running.
    pub async fn up(options: BedOptions, progress: &Progress) -> Result<Self> {
        Self::up_after(options, progress, async |_| Ok(())).await
    }

    /// The same, with a step before the providers are installed. It is left out if they are there already.
    pub async fn up_after(
        options: BedOptions,
        progress: &Progress,
        before: impl AsyncFnOnce(&Cluster) -> Result<()>,
    ) -> Result<Self> {
        progress.log("building the manager");
        let manager = repo::manager()?;
        let k0s = K0s::find(&options.version)?;
        progress.log(&format!("using {}", k0s.describe()));
        let BedOptions { state, keep, version: _ } = options;
        let cluster = Cluster::attach_or_start(ClusterOptions { state, keep }).await?;
        progress.log("the management cluster is running");
        if !installed(&cluster)? {
            before(&cluster).await?;
        }
        install(&cluster, &manager, progress).await?;
        images::import_k0s(&cluster, &k0s)?;
        Ok(Self { cluster, k0s })
    }
}

/// Installs Cluster API and our providers with this manager, unless they are installed already.
pub async fn install(cluster: &Cluster, manager: &Path, progress: &Progress) -> Result<()> {
    for image in [images::manager(manager)?, images::etcd()?, testbed::image::busybox()?] {
        cluster.import(&image)?;
    }
    progress.log("the images have been imported");
    if !installed(cluster)? {
        let providers = cluster_api::our_providers(cluster, manager, release::TAG)?;
        cluster_api::install(cluster, &providers).await?;
    }
    cluster_api::available(cluster, NAMESPACE).await?;
    progress.log("Cluster API and the k0smotron providers are Available");
    Ok(())
}

/// Upgrades our providers with clusterctl, to the same manager under the next version number.
pub fn upgrade(cluster: &Cluster) -> Result<()> {
    switch_to(cluster, &repo::manager()?, 1)
}

/// The same with any manager whose image is imported, under a version that is so many patch releases ahead.
pub fn switch_to(cluster: &Cluster, manager: &Path, ahead: u32) -> Result<()> {
    let (series, patch) = release::TAG.rsplit_once('.').context("no version")?;
    let next = format!("{series}.{}", patch.parse::<u32>()? + ahead);
    cluster_api::upgrade(cluster, &cluster_api::our_providers(cluster, manager, &next)?)
}

/// Writes the installation file of this bundle, and imports its image.
pub fn installation_file(cluster: &Cluster, bundle: &str) -> Result<PathBuf> {
    let (manager, file) = (repo::manager()?, cluster.dir().join(format!("{bundle}.yaml")));
    cluster.import(&images::manager(&manager)?)?;
    fs::write(&file, Manager { program: &manager, image: images::MANAGER }.bundle(bundle)?)?;
    Ok(file)
}

fn installed(cluster: &Cluster) -> Result<bool> {
    let names =
        cluster.kubectl(&["get", "deployments", "-n", NAMESPACE, "-o", "name", "--ignore-not-found"])?;
    Ok(names.contains("infrastructure"))
}
