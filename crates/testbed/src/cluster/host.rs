//! What the cluster shares with this computer: a lock, kernel settings, and folders that programs use without being
//! configured to.

use std::fs::{self, File, TryLockError};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use serde::{Deserialize, Serialize};

use crate::machine::sysctls;

/// The name under which the kernel settings are changed.
const HOLDER: &str = "management-cluster";

/// Kernel settings that the kubelet would change and not restore, and others that the network of pods and programs
/// with many watches need.
const SETTINGS: [(&str, &str); 11] = [
    ("kernel.panic", "10"),
    ("kernel.panic_on_oops", "1"),
    ("vm.overcommit_memory", "1"),
    ("kernel.keys.root_maxkeys", "1000000"),
    ("kernel.keys.root_maxbytes", "25000000"),
    ("net.ipv4.ip_forward", "1"),
    // If a pod calls a Service whose pod is on the same bridge, the answer must pass the same rules.
    ("net.bridge.bridge-nf-call-iptables", "1"),
    ("net.ipv4.conf.all.accept_redirects", "0"),
    ("fs.inotify.max_user_instances", "8192"),
    ("fs.inotify.max_user_watches", "524288"),
    ("net.ipv4.conf.all.rp_filter", "0"),
];

/// Folders that containerd, its network plugins and the kubelet create outside of the cluster folder.
const FOLDERS: [&str; 6] = [
    "/run/containerd",
    "/var/lib/cni",
    "/var/lib/kubelet",
    "/var/log/pods",
    "/var/log/containers",
    "/etc/kubernetes",
];

#[derive(Debug, Default, Deserialize, Serialize)]
struct Before {
    folders: Vec<PathBuf>,
}

/// Acquires the lock for the only cluster on this computer.
pub fn lock(state: &Path) -> Result<File> {
    let path = Path::new("/run/k0smotron-testbed");
    fs::create_dir_all(path)?;
    let lock = File::options()
        .create(true)
        .truncate(false)
        .write(true)
        .read(true)
        .open(path.join("cluster.lock"))?;
    match lock.try_lock() {
        Ok(()) => {}
        Err(TryLockError::WouldBlock) => {
            eprintln!(
                "cluster: waiting for a cluster of another process to end (only one can run on a computer)"
            );
            lock.lock()?;
        }
        Err(TryLockError::Error(error)) => return Err(error).context("lock the cluster"),
    }
    // Records where the cluster is, so that the next run can remove it if this one is interrupted.
    let record = path.join("cluster");
    let last = fs::read_to_string(&record).unwrap_or_default();
    if !last.is_empty() && last != state.to_string_lossy() && Path::new(&last).join("cluster").exists() {
        if super::is_kept(Path::new(&last))
            && super::Cluster::attach(Path::new(&last)).is_ok_and(|it| it.is_running())
        {
            anyhow::bail!(
                "a cluster is running in {last}, and only one can run on a computer; remove it with `testbed down --state {last}`"
            );
        }
        super::clean::clean(Path::new(&last))?;
    }
    fs::write(record, state.to_string_lossy().as_bytes())?;
    Ok(lock)
}

/// Records which folders exist, and changes the kernel settings.
pub fn prepare(dir: &Path) -> Result<()> {
    let folders = FOLDERS.iter().map(PathBuf::from).filter(|folder| folder.exists()).collect();
    fs::write(dir.join("before.json"), serde_json::to_vec(&Before { folders })?)?;
    let _ = crate::run::run("modprobe", &["br_netfilter"]);
    let known = |name: &str| Path::new("/proc/sys").join(name.replace('.', "/")).exists();
    // The network plugin would turn it on for good.
    let ipv6 = super::network::is_dual_stack().then_some(("net.ipv6.conf.all.forwarding", "1"));
    let settings: Vec<_> = SETTINGS.into_iter().chain(ipv6).filter(|(name, _)| known(name)).collect();
    sysctls::hold(HOLDER, &settings)
}

/// Restores the kernel settings, and removes the folders that did not exist before.
pub fn restore(dir: &Path) -> Result<()> {
    let before = fs::read(dir.join("before.json")).ok();
    let before: Option<Before> = before.and_then(|text| serde_json::from_slice(&text).ok());
    if let Some(before) = before {
        for folder in FOLDERS.iter().map(PathBuf::from).filter(|folder| !before.folders.contains(folder)) {
            unmount_below(&folder)?;
            if let Err(error) = fs::remove_dir_all(&folder)
                && error.kind() != std::io::ErrorKind::NotFound
            {
                return Err(error).context(folder.display().to_string());
            }
        }
    }
    sysctls::release(HOLDER)
}

/// All mount points at a folder or below it, deepest first.
pub fn mounted_below(folder: &Path) -> Vec<PathBuf> {
    let table = fs::read_to_string("/proc/self/mountinfo").unwrap_or_default();
    let mut points: Vec<PathBuf> = table
        .lines()
        .filter_map(|line| line.split(' ').nth(4))
        .map(|point| PathBuf::from(point.replace("\\040", " ")))
        .filter(|point| point.starts_with(folder))
        .collect();
    points.reverse();
    points
}

/// Unmounts everything at a folder and below it.
pub fn unmount_below(folder: &Path) -> Result<()> {
    for point in mounted_below(folder) {
        crate::mount::detach(&point)?;
    }
    Ok(())
}
