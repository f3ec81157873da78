//! What the cluster shares with this computer: a lock, kernel settings, and folders that programs use without being
//! configured to.

use std::fs::{self, File, TryLockError};
use std::os::unix::fs::FileTypeExt as _;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use serde::{Deserialize, Serialize};

use crate::machine::sysctls;

/// The name under which the kernel settings are changed.
const HOLDER: &str = "management-cluster";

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
    if super::network::is_dual_stack() {
        // The network plugin would turn it on for good.
        sysctls::hold(HOLDER, &[("net.ipv6.conf.all.forwarding", "1")])?;
    }
    sysctls::hold_for_nodes(HOLDER)
}

/// Restores the kernel settings, and removes the folders that did not exist before, unless others use them now.
pub fn restore(dir: &Path) -> Result<()> {
    let before = fs::read(dir.join("before.json")).ok();
    let before: Option<Before> = before.and_then(|text| serde_json::from_slice(&text).ok());
    if let Some(before) = before {
        for folder in FOLDERS.iter().map(PathBuf::from).filter(|folder| !before.folders.contains(folder)) {
            if mounted_below(&folder).is_empty() && is_leftover(&folder, dir) {
                fs::remove_dir_all(&folder).with_context(|| folder.display().to_string())?;
            }
        }
    }
    sysctls::release(HOLDER)
}

/// Whether a path holds only what the cluster in `dir` has left. The user may have started Docker since the cluster.
fn is_leftover(path: &Path, dir: &Path) -> bool {
    const FILES: [&str; 3] = ["k0smotron-testbed-", "cni-loopback-", "kubelet_internal_checkpoint"];
    let Ok(kind) = fs::symlink_metadata(path).map(|it| it.file_type()) else { return false };
    if kind.is_dir() {
        fs::read_dir(path).is_ok_and(|mut all| all.all(|it| it.is_ok_and(|it| is_leftover(&it.path(), dir))))
    } else if kind.is_symlink() {
        fs::read_link(path).is_ok_and(|target| target.starts_with(dir))
    } else if kind.is_socket() {
        let open = fs::read_to_string("/proc/net/unix");
        open.is_ok_and(|open| !open.contains(&*path.to_string_lossy()))
    } else {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        FILES.iter().any(|prefix| name.starts_with(prefix))
    }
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

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;

    #[test]
    fn a_folder_with_a_foreign_file_or_a_live_socket_is_no_leftover() -> Result<()> {
        let (temporary, cluster) = (tempfile::tempdir()?, Path::new("/cluster"));
        let folder = temporary.path();
        fs::create_dir(folder.join("s"))?;
        std::os::unix::fs::symlink("/cluster/pod-logs/0.log", folder.join("0.log"))?;
        assert!(is_leftover(folder, cluster));
        fs::write(folder.join("s/admin.conf"), "")?;
        assert!(!is_leftover(folder, cluster));
        fs::remove_file(folder.join("s/admin.conf"))?;
        let _docker = std::os::unix::net::UnixListener::bind(folder.join("s/c.sock"))?;
        assert!(!is_leftover(folder, cluster));
        Ok(())
    }
}
