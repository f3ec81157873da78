//! The cache: one folder for each group of programs and each version of what they are built from.

use std::collections::HashMap;
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::PathBuf;
use std::process::Command;
use std::sync::{Mutex, OnceLock, PoisonError};

use anyhow::{Context, Result, bail};
use sha2::{Digest, Sha256};

use crate::build::FLAGS;
use crate::group::Group;

/// The cache folder: `$K0SMOTRON_CACHE`, or `k0smotron-rs` in the cache folder of the user.
pub fn cache_dir() -> Result<PathBuf> {
    if let Some(dir) = std::env::var_os("K0SMOTRON_CACHE").filter(|dir| !dir.is_empty()) {
        return Ok(dir.into());
    }
    let base = std::env::var_os("XDG_CACHE_HOME")
        .map(PathBuf::from)
        .or_else(|| Some(PathBuf::from(std::env::var_os("HOME")?).join(".cache")))
        .context("neither K0SMOTRON_CACHE nor HOME is set; set one of them")?;
    Ok(base.join("k0smotron-rs"))
}

/// The cache folder for files that only this user needs (images, root file systems, disks). It is a separate one if
/// this process runs as root and the cache folder belongs to another user, because that user could not delete files
/// of root.
pub fn own_cache_dir() -> Result<PathBuf> {
    let folder = cache_dir()?;
    let owner =
        folder.ancestors().find_map(|folder| fs::metadata(folder).ok()).map_or(0, |found| found.uid());
    let of_another = nix::unistd::geteuid().is_root() && owner != 0;
    Ok(if of_another { "/var/cache/k0smotron-rs".into() } else { folder })
}

/// The folder of a group. Its name contains a hash of everything that affects the result of the build.
pub fn group_dir(group: Group) -> Result<PathBuf> {
    static KNOWN: OnceLock<Mutex<HashMap<Group, PathBuf>>> = OnceLock::new();
    let known = KNOWN.get_or_init(Mutex::default);
    let mut known = known.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some(dir) = known.get(&group) {
        return Ok(dir.clone());
    }
    let mut hash = Sha256::new();
    let own = [
        "coredns/main.go",
        "kubernetes/main.go",
        "compare/main.go",
        "cert-manager/main.go",
        "vcenter/inventory.go",
        "vcenter/machines.go",
        "vcenter/main.go",
    ];
    for file in ["go.mod", "go.sum"].into_iter().chain(own) {
        let path = group.dir().join(file);
        match fs::read(&path) {
            Ok(bytes) => hash.update(bytes),
            // Each of these programs belongs to one group.
            Err(_) if own.contains(&file) => {}
            Err(error) => return Err(error).context(path.display().to_string()),
        }
    }
    hash.update(FLAGS.join(" "));
    group.compile_flags().for_each(|flag| hash.update(flag));
    hash.update(group.link_flags()?);
    hash.update(go_version()?);
    let hash = hex::encode(hash.finalize());
    let dir = cache_dir()?.join(format!("{}-{}", group.name(), &hash[..16]));
    known.insert(group, dir.clone());
    Ok(dir)
}

fn go_version() -> Result<String> {
    static VERSION: OnceLock<String> = OnceLock::new();
    if let Some(version) = VERSION.get() {
        return Ok(version.clone());
    }
    let out =
        Command::new("go").args(["env", "GOVERSION", "GOOS", "GOARCH"]).env("GOTOOLCHAIN", "local").output();
    let out = out.context("cannot run go; install Go 1.27 or newer and add it to PATH")?;
    if !out.status.success() {
        bail!("go env: {}", String::from_utf8_lossy(&out.stderr));
    }
    let version = String::from_utf8(out.stdout)?;
    Ok(VERSION.get_or_init(|| version).clone())
}
