//! The API server of the oldest supported Kubernetes. It is never built, because it shares no package with the other
//! tools and would double their build time.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result};

use crate::download::{Downloader, Outcome};
use crate::{Tool, build, releases};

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
        from_conda_forge(&path).with_context(|| {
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

fn from_conda_forge(path: &Path) -> Result<()> {
    let prefix = path.with_extension("unfinished");
    if prefix.exists() {
        fs::remove_dir_all(&prefix)?;
    }
    let mut command = Command::new("micromamba");
    command.args(["create", "--yes", "--no-deps", "--always-copy"]);
    command.args(["--override-channels", "--channel", "conda-forge", "--prefix"]).arg(&prefix);
    build::run(command.arg(format!("kubernetes-server=={}", OLDEST_KUBERNETES.trim_start_matches('v'))))?;
    fs::rename(prefix.join("bin").join(Tool::KubeApiserver.name()), path)?;
    Ok(fs::remove_dir_all(prefix)?)
}
