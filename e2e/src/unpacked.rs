//! The k0s image with shared binaries and the launcher, made by the script that `images/k0s/Dockerfile` runs.

use std::fs;
use std::os::unix::fs::{PermissionsExt as _, symlink};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use sha2::{Digest as _, Sha256};
use testbed::image::ImageBuilder;
use testbed::tools;

use crate::k0s::K0s;
use crate::{images, repo, run};

/// The repository of the k0s image with shared binaries. Its tags are those of the official image.
pub const K0S_UNPACKED: &str = "testbed.local/k0s-unpacked";

const K0S: &str = "usr/local/bin/k0s";
const LAUNCHER: &str = "k0s-launcher";

/// Whether the managers of the test bed give that image to new clusters. clusterctl passes the variable on to them.
pub fn is_selected() -> bool {
    std::env::var_os("K0SMOTRON_UNPACKED_K0S_IMAGE").is_some_and(|name| name == K0S_UNPACKED)
}

/// The name of that image with this version of k0s.
pub fn name(version: &str) -> String {
    format!("{K0S_UNPACKED}:{}", version.replace("+k0s", "-k0s"))
}

/// Builds the image of hosted control planes with shared binaries and the launcher.
pub fn k0s_unpacked(k0s: &K0s) -> Result<PathBuf> {
    with_k0s_unpacked(k0s, &name(&k0s.version))?.build_cached()
}

/// Begins that image under this name and tag.
pub fn with_k0s_unpacked(k0s: &K0s, name: &str) -> Result<ImageBuilder> {
    add_to(images::with_k0s_as(k0s, name)?, k0s)
}

/// Adds to an image with this k0s what `images/k0s/Dockerfile` adds.
pub(crate) fn add_to(image: ImageBuilder, k0s: &K0s) -> Result<ImageBuilder> {
    Ok(with_shared_binaries(image, k0s)?.program(&launcher()?, &format!("/usr/local/bin/{LAUNCHER}")))
}

/// The launcher that was built with this program, which is in a subfolder if it is a test, or else with the manager.
fn launcher() -> Result<PathBuf> {
    let program = std::env::current_exe()?;
    let mut nearby = program.ancestors().skip(1).take(5).map(|folder| folder.join(LAUNCHER));
    let path = match nearby.find(|path| path.is_file()) {
        Some(path) => path,
        None => repo::manager()?.with_file_name(LAUNCHER),
    };
    ensure!(path.is_file(), "{} does not exist; run cargo build --workspace --bins", path.display());
    Ok(path)
}

fn with_shared_binaries(mut image: ImageBuilder, k0s: &K0s) -> Result<ImageBuilder> {
    ensure!(
        k0s.genuine(),
        "the k0s stand-in has no binaries to unpack; set K0S_BINARY to a release of k0s 1.36 or later"
    );
    let root = unpack(&k0s.binary).with_context(|| format!("K0S_BINARY={}", k0s.binary.display()))?;
    // The link to k0s is not listed.
    for file in run::output("find", &[&root.to_string_lossy(), "-type", "f"])?.lines().map(Path::new) {
        let mode = fs::metadata(file)?.permissions().mode() & 0o7777;
        image = image.file(file, &file.strip_prefix(&root)?.to_string_lossy(), mode);
    }
    Ok(image)
}

/// The files that the script adds to an image with this k0s. They stay in the cache until k0s or the script changes.
fn unpack(binary: &Path) -> Result<PathBuf> {
    let script = repo::root().join("images/k0s/unpack.sh");
    let (binary, found) = (binary.canonicalize()?, fs::metadata(binary)?);
    let inputs = format!("{} {:?} {}", found.len(), found.modified()?, fs::read_to_string(&script)?);
    let digest = |bytes: &[u8]| hex::encode(&Sha256::digest(bytes)[..8]);
    let cache = tools::own_cache_dir()?.join("unpacked").join(digest(binary.as_os_str().as_encoded_bytes()));
    let root = cache.join(digest(inputs.as_bytes()));
    if root.exists() {
        return Ok(root);
    }
    if cache.exists() {
        fs::remove_dir_all(&cache)?;
    }
    let unfinished = cache.join("unfinished");
    fs::create_dir_all(unfinished.join("usr/local/bin"))?;
    symlink(&binary, unfinished.join(K0S))?;
    // The official image has the shell and the commands of BusyBox too.
    run::output(
        &testbed::debian::private_binary("busybox")?.to_string_lossy(),
        &["sh", &script.to_string_lossy(), &unfinished.to_string_lossy()],
    )?;
    fs::rename(unfinished, &root)?;
    Ok(root)
}
