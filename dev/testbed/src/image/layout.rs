//! Creates the parts of an OCI layout: files are copied, packed and named by their digests.

use std::collections::HashMap;
use std::fs;
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _, symlink};
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result};
use serde_json::{Value, json};

use super::Entry;
use crate::run::{output, run};

/// Creates an entry at its path. Hard links on this computer become hard links in the image; `created` contains the
/// files so far.
pub(super) fn create(
    path: &Path,
    entry: &Entry,
    created: &mut HashMap<(u64, u64, u32), PathBuf>,
) -> Result<()> {
    if let Some(parent) = path.parent() {
        fs::create_dir_all(parent)?;
    }
    match entry {
        Entry::File { host, mode } => {
            let found = fs::metadata(host).with_context(|| host.display().to_string())?;
            if let Some(same) = created.get(&(found.dev(), found.ino(), *mode)) {
                return Ok(fs::hard_link(same, path)?);
            }
            fs::copy(host, path).with_context(|| host.display().to_string())?;
            fs::set_permissions(path, fs::Permissions::from_mode(*mode))?;
            created.insert((found.dev(), found.ino(), *mode), path.to_owned());
        }
        Entry::Tree { host } => drop(output(Command::new("cp").arg("-aT").args([host, path]))?),
        Entry::Text { text, mode } => {
            fs::write(path, text)?;
            fs::set_permissions(path, fs::Permissions::from_mode(*mode))?;
        }
        Entry::Symlink { target } => symlink(target, path)?,
        Entry::Directory { mode } => {
            fs::create_dir_all(path)?;
            fs::set_permissions(path, fs::Permissions::from_mode(*mode))?;
        }
    }
    Ok(())
}

/// Packs a directory. The same content gives the same bytes: files are sorted, without times and owners.
pub(super) fn tar(root: &Path, path: &Path) -> Result<()> {
    let flags = ["--sort=name", "--mtime=@0", "--owner=0", "--group=0", "--numeric-owner", "--format=gnu"];
    output(Command::new("tar").args(flags).arg("-C").arg(root).arg("-cf").arg(path).arg(".")).map(drop)
}

pub(super) fn blob(layout: &Path, bytes: &[u8]) -> Result<Value> {
    let file = tempfile::NamedTempFile::new_in(layout)?;
    fs::write(file.path(), bytes)?;
    blob_file(layout, file.path())
}

/// Adds a file to the layout. `sha256sum` is used because layers are large and our own code is not optimised in
/// development builds.
pub(super) fn blob_file(layout: &Path, file: &Path) -> Result<Value> {
    let dir = layout.join("blobs/sha256");
    fs::create_dir_all(&dir)?;
    let sum = run("sha256sum", &[file])?;
    let digest = sum.split_whitespace().next().context("sha256sum printed nothing")?;
    fs::hard_link(file, dir.join(digest))?;
    Ok(json!({"digest": format!("sha256:{digest}"), "size": fs::metadata(file)?.len()}))
}

pub(super) fn described(blob: &Value, media_type: &str) -> Value {
    json!({"mediaType": media_type, "digest": blob["digest"], "size": blob["size"]})
}

/// The shared libraries of a program, according to `ldd`.
pub(super) fn shared_libraries(program: &Path) -> Result<Vec<PathBuf>> {
    let out = Command::new("ldd").arg(program).output().context("run ldd")?;
    let text = String::from_utf8_lossy(&out.stdout).into_owned() + &String::from_utf8_lossy(&out.stderr);
    if text.contains("not a dynamic executable") || text.contains("statically linked") {
        return Ok(Vec::new());
    }
    let paths = text.lines().filter_map(|line| {
        let line = line.trim();
        let path = line.split_once("=> ").map_or(line, |(_, path)| path);
        path.split_whitespace().next().filter(|path| path.starts_with('/'))
    });
    Ok(paths.map(PathBuf::from).collect())
}
