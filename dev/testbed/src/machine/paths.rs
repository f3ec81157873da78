//! The files of machines: disks are in the cache folder, and what must not outlive a reboot of this computer is in
//! `/run`.

use anyhow::{Context, Result};
use std::fs::{File, OpenOptions};
use std::path::Path;

/// The folder for records, locks and the state of runc. A reboot removes it together with what it describes.
pub(super) const RUNTIME: &str = "/run/k0smotron-testbed";

/// The state folder of runc. It contains only the containers of the test bed.
pub(super) const RUNC: &str = "/run/k0smotron-testbed/runc";

/// Opens or creates a lock file. The caller locks it. It is unlocked when it is closed, even after a SIGKILL.
pub(super) fn lock_file(path: &Path) -> Result<File> {
    if let Some(folder) = path.parent() {
        create(folder)?;
    }
    OpenOptions::new()
        .create(true)
        .truncate(false)
        .write(true)
        .open(path)
        .with_context(|| format!("opening lock {}", path.display()))
}

/// The lock for changes of the records: networks, addresses and kernel settings. It is held for milliseconds only.
pub(super) fn registry_lock() -> Result<File> {
    let file = lock_file(&Path::new(RUNTIME).join("lock"))?;
    file.lock().context("locking the test bed's registry")?;
    Ok(file)
}

/// `create_dir_all`, with the path in the error.
pub(super) fn create(folder: &Path) -> Result<()> {
    std::fs::create_dir_all(folder).with_context(|| format!("creating {}", folder.display()))
}

/// Writes a new file and renames it, so that nobody reads an incomplete one.
pub(super) fn replace(path: &Path, content: &[u8]) -> Result<()> {
    let next = path.with_extension(format!("{}.new", std::process::id()));
    std::fs::write(&next, content).with_context(|| format!("writing {}", next.display()))?;
    std::fs::rename(&next, path).with_context(|| format!("renaming to {}", path.display()))
}

/// The names in a folder; none if it does not exist.
pub(super) fn names(folder: &Path) -> Result<Vec<String>> {
    let entries = match std::fs::read_dir(folder) {
        Ok(entries) => entries,
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(Vec::new()),
        Err(error) => return Err(error).with_context(|| format!("reading {}", folder.display())),
    };
    entries.map(|entry| Ok(entry?.file_name().to_string_lossy().into_owned())).collect()
}
