//! Builds the k0s stand-in, once for each source and version, into the cache.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result};
use sha2::{Digest, Sha256};
use testbed::tools::{self, Tool};

use crate::progress::Progress;
use crate::{repo, run};

/// Its folder in the repository.
const SOURCE: &str = "e2e/k0s-stand-in";
/// The programs that it contains.
const PARTS: [Tool; 12] = [
    Tool::KubeApiserver,
    Tool::KubeControllerManager,
    Tool::KubeScheduler,
    Tool::Kubectl,
    Tool::Kubelet,
    Tool::KubeProxy,
    Tool::Pause,
    Tool::Etcd,
    Tool::Kine,
    Tool::KonnectivityServer,
    Tool::KonnectivityAgent,
    Tool::Coredns,
];
/// The programs that only `k0s backup` and `k0s restore` run.
const BACKUP_TOOLS: [Tool; 2] = [Tool::Etcdctl, Tool::Etcdutl];
/// The environment variable with which the quickstart leaves them out.
const NO_BACKUP_TOOLS: &str = "K0SMOTRON_NO_BACKUP_TOOLS";
/// The Debian packages whose programs it contains.
const PACKAGES: [&str; 9] = [
    "containerd",
    "runc",
    "containernetworking-plugins",
    "nftables",
    "iptables",
    "conntrack",
    "ipset",
    "busybox-static",
    "curl",
];

/// A command of Go in the folder of the stand-in. It has the same arguments as for the tools, so that the packages that
/// they share are not compiled again.
pub fn go(verb: &str) -> Command {
    let mut go = Command::new("go");
    go.current_dir(repo::root().join(SOURCE)).arg(verb).args(tools::GO_FLAGS);
    go.env("CGO_ENABLED", "0").env(tools::GO_COLLECTOR.0, tools::GO_COLLECTOR.1);
    go
}

/// The folder with the stand-in for `version`. It is built if it does not exist.
pub fn bundle(version: &str) -> Result<PathBuf> {
    testbed::debian::ensure(&PACKAGES)?;
    let source = repo::root().join(SOURCE);
    let mut parts = PARTS.to_vec();
    if std::env::var_os(NO_BACKUP_TOOLS).is_none() {
        parts.extend(BACKUP_TOOLS);
    }
    let paths = tools::ensure(&parts)?;
    let mut folders = BTreeSet::new();
    for part in parts {
        folders.insert(paths.get(part)?.parent().context("the tool has no folder")?.display().to_string());
    }
    let folders: Vec<String> = folders.into_iter().collect();
    let name = format!("k0s-stand-in-{version}-{}", &digest(&source, &folders)?[..16]);
    let folder = tools::cache_dir()?.join(name);
    if folder.is_dir() {
        return Ok(folder);
    }
    // Stages of the tests that run side by side may both need it.
    let lock = fs::File::create(folder.with_file_name("k0s-stand-in.lock"))?;
    lock.lock().context("cannot wait for another build of the k0s stand-in")?;
    if folder.is_dir() {
        return Ok(folder);
    }
    let progress = Progress::start();
    let work = folder.with_extension("partial");
    let _ = fs::remove_dir_all(&work);
    fs::create_dir_all(&work).with_context(|| format!("cannot create {}", work.display()))?;
    let programs = work.join("build");
    fs::create_dir_all(&programs)?;
    let flags = ["-ldflags", "-s -w", "-o", &programs.to_string_lossy()];
    tools::progress::go_build("the k0s stand-in", go, &flags, &[".", "./network-agent"])
        .context("cannot build the k0s stand-in")?;
    let (program, out) = (programs.join("k0s-stand-in").display().to_string(), work.display().to_string());
    let bins = format!("{},{}", folders.join(","), testbed::debian::private_binaries()?.display());
    run::output(&program, &["make-bundle", "--bin", &bins, "--out", &out, "--play", version])?;
    // The list of files contains absolute paths, which change with the name of the folder.
    rewrite_paths(&work, &folder)?;
    fs::rename(&work, &folder)?;
    progress.log(&format!("the k0s stand-in {version} has been built"));
    Ok(folder)
}

/// An archive with the images that hosts with the stand-in need.
pub fn host_images(version: &str) -> Result<PathBuf> {
    Ok(bundle(version)?.join("k0s-parts/images/k0s-stand-in.tar"))
}

/// Source and target of each file in the image for pods.
pub fn pod_files(bundle: &Path) -> Result<Vec<(PathBuf, String)>> {
    let list = bundle.join("pod-files.txt");
    let text = fs::read_to_string(&list).with_context(|| format!("cannot read {}", list.display()))?;
    let pairs = text.lines().filter(|line| !line.starts_with('#')).filter_map(|line| line.split_once(' '));
    Ok(pairs.map(|(source, target)| (PathBuf::from(source), target.trim().to_owned())).collect())
}

fn rewrite_paths(folder: &Path, after: &Path) -> Result<()> {
    let list = folder.join("pod-files.txt");
    let text = fs::read_to_string(&list).with_context(|| format!("cannot read {}", list.display()))?;
    fs::write(&list, text.replace(&folder.display().to_string(), &after.display().to_string()))?;
    Ok(())
}

/// A digest of the source code and of the tools. The folders of the tools are named after what they were built from.
fn digest(source: &Path, folders: &[String]) -> Result<String> {
    let mut hasher = Sha256::new();
    for folder in folders {
        hasher.update(folder);
    }
    let mut pending = vec![source.to_owned()];
    let mut files = Vec::new();
    while let Some(folder) = pending.pop() {
        for entry in fs::read_dir(&folder).with_context(|| format!("cannot read {}", folder.display()))? {
            let path = entry?.path();
            if path.is_dir() { pending.push(path) } else { files.push(path) }
        }
    }
    files.sort();
    for file in files {
        hasher.update(file.strip_prefix(source).unwrap_or(&file).display().to_string());
        hasher.update(fs::read(&file).with_context(|| format!("cannot read {}", file.display()))?);
    }
    Ok(hex::encode(hasher.finalize()))
}
