//! The API server of the oldest supported Kubernetes. It is never built, because it shares no package with the other
//! tools and would double their build time.

use std::path::PathBuf;

use anyhow::{Context, Result};

use crate::download::{Downloader, Outcome};
use crate::{Tool, build, conda, releases};

/// A release of the oldest Kubernetes that a management cluster may run. conda-forge has this one too.
pub const OLDEST_KUBERNETES: &str = "v1.30.3";

/// The path of kube-apiserver [`OLDEST_KUBERNETES`]: the official binary, or else the one of conda-forge.
pub fn oldest_apiserver() -> Result<PathBuf> {
    let folder = releases::folder(OLDEST_KUBERNETES)?;
    let path = folder.join(Tool::KubeApiserver.name());
    let _lock = build::lock(&folder)?;
    if path.exists() {
        return Ok(path);
    }
    let release =
        releases::release(Tool::KubeApiserver, OLDEST_KUBERNETES).context("kube-apiserver has no release")?;
    if let Outcome::Unavailable(why) = Downloader::new().get(&release.file, &path)? {
        conda::install("kubernetes-server", OLDEST_KUBERNETES.trim_start_matches('v'), &path).with_context(|| {
            format!(
                "kube-apiserver {OLDEST_KUBERNETES} is available neither as a download ({why}) nor from conda-forge; \
                 install micromamba, or save {} as the executable {}",
                release.file.url,
                path.display()
            )
        })?;
    }
    Ok(path)
}
