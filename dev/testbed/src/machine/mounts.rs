//! Mounts, and the removal of folders without deleting what is mounted in them.

use anyhow::{Context, Result, bail};
use std::path::{Path, PathBuf};

pub(super) use crate::mount::{isolate, overlay};

/// All mount points at `folder` and below it, deepest first.
pub(super) fn below(folder: &Path) -> Result<Vec<PathBuf>> {
    let table = std::fs::read_to_string("/proc/self/mountinfo").context("reading mountinfo")?;
    let mut found: Vec<PathBuf> = table
        .lines()
        .filter_map(|line| line.split(' ').nth(4))
        .map(|path| PathBuf::from(path.replace("\\040", " ")))
        .filter(|path| path.starts_with(folder))
        .collect();
    found.reverse();
    Ok(found)
}

/// Unmounts everything at `folder` and below it.
pub(super) fn unmount_below(folder: &Path) -> Result<()> {
    for path in below(folder)? {
        crate::mount::detach(&path)?;
    }
    Ok(())
}

/// Unmounts everything below `folder` and deletes it. Nothing is deleted if something is still mounted there.
pub(super) fn remove(folder: &Path) -> Result<()> {
    unmount_below(folder)?;
    if let Some(path) = below(folder)?.first() {
        bail!("not deleting {}: {} is still mounted", folder.display(), path.display());
    }
    match std::fs::remove_dir_all(folder) {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
            Err(error).with_context(|| format!("deleting {}", folder.display()))
        }
        _ => Ok(()),
    }
}
