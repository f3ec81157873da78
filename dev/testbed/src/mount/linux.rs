//! The system calls for mounts.

use std::path::Path;

use anyhow::{Context, Result};
use nix::mount::{MntFlags, MsFlags, mount, umount2};

/// Mounts an overlay of `upper` over `lower` at `target`.
pub fn overlay(lower: &Path, upper: &Path, work: &Path, target: &Path) -> Result<()> {
    let options =
        format!("lowerdir={},upperdir={},workdir={}", lower.display(), upper.display(), work.display());
    mount(Some("overlay"), target, Some("overlay"), MsFlags::empty(), Some(options.as_str()))
        .with_context(|| format!("mounting an overlay at {}", target.display()))
}

/// Makes `folder` a private mount point.
///
/// On computers whose `/` is a shared mount (all with systemd), mounts in a machine would otherwise appear outside of
/// it.
pub fn isolate(folder: &Path) -> Result<()> {
    let none = None::<&str>;
    mount(Some(folder), folder, none, MsFlags::MS_BIND, none)
        .and_then(|()| mount(none, folder, none, MsFlags::MS_PRIVATE, none))
        .with_context(|| format!("making {} a private mount", folder.display()))
}

/// Unmounts a file system, even if it is busy.
pub fn detach(point: &Path) -> Result<()> {
    umount2(point, MntFlags::MNT_DETACH).with_context(|| format!("unmounting {}", point.display()))
}
