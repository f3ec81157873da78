//! Binaries from conda-forge, which would take too long to build.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, bail};

use crate::download::{Downloader, Outcome, Published};
use crate::{build, releases};

const SEAWEEDFS: &str = "4.18";
const MINIO: &str = "2025.01.20.14.49.07";
const POWERSHELL: &str = "7.6.6";
const MICROMAMBA: &str = "2.3.2-0";

/// The path of `weed`, the binary of SeaweedFS.
pub fn seaweedfs() -> Result<PathBuf> {
    program("seaweedfs", SEAWEEDFS, "weed")
}

/// The path of MinIO's server.
pub fn minio() -> Result<PathBuf> {
    program("minio-server", MINIO, "minio")
}

fn program(package: &str, version: &str, name: &str) -> Result<PathBuf> {
    let folder = releases::folder(&format!("{package}-{version}"))?;
    let path = folder.join(name);
    let _lock = build::lock(&folder)?;
    if !path.exists() {
        install(package, version, &path).with_context(|| {
            format!("install micromamba, or save {package} {version} as the executable {}", path.display())
        })?;
    }
    Ok(path)
}

/// The folder with `pwsh` and its libraries. It has no ICU, so set `DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=1`.
pub fn powershell() -> Result<PathBuf> {
    let folder = releases::folder(&format!("powershell-{POWERSHELL}"))?;
    let path = folder.join("powershell");
    let _lock = build::lock(&folder)?;
    if !path.exists() {
        extract("powershell", POWERSHELL, "", &path).with_context(|| {
            format!("install micromamba, or unpack PowerShell {POWERSHELL} into {}", path.display())
        })?;
    }
    Ok(path)
}

/// Puts the package's binary of the same name at `path`.
pub fn install(package: &str, version: &str, path: &Path) -> Result<()> {
    extract(package, version, "bin", path)
}

/// Like `install`, for any entry of a folder in the package.
fn extract(package: &str, version: &str, folder: &str, path: &Path) -> Result<()> {
    let prefix = path.with_extension("unfinished");
    if prefix.exists() {
        fs::remove_dir_all(&prefix)?;
    }
    let mut command = Command::new(micromamba(path.with_file_name("micromamba"))?);
    command.args(["create", "--yes", "--no-deps", "--always-copy"]);
    command.args(["--override-channels", "--channel", "conda-forge", "--prefix"]).arg(&prefix);
    build::run(command.arg(format!("{package}=={version}")))?;
    fs::rename(prefix.join(folder).join(path.file_name().context("the path has no file name")?), path)?;
    Ok(fs::remove_dir_all(prefix)?)
}

/// The installed micromamba, or else its release, because Debian 12 has no package.
fn micromamba(download: PathBuf) -> Result<PathBuf> {
    if build::run(Command::new("micromamba").arg("--version")).is_ok() {
        return Ok("micromamba".into());
    }
    let platform = if cfg!(target_arch = "aarch64") { "aarch64" } else { "64" };
    let url = format!(
        "https://github.com/mamba-org/micromamba-releases/releases/download/{MICROMAMBA}/micromamba-linux-{platform}"
    );
    match Downloader::new().get(&Published { sums: Some(format!("{url}.sha256")), url }, &download)? {
        Outcome::Done => Ok(download),
        Outcome::Unavailable(why) => bail!("micromamba is missing and cannot be downloaded: {why}"),
    }
}
