//! Fills a volume with one rename, so that it has either a whole database or none.

use std::fs::{self, File, Permissions};
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;

use snapshot_format::task::{Stored, Target};
use snapshot_format::{Cause, Failure, Storage};

use crate::Result;
use crate::disk::At as _;

const UNFINISHED: &str = ".k0smotron-restoring";
/// Names the Job that has filled the volume, whose report may have been lost.
const MARKER: &str = ".k0smotron-restored";

/// Refuses a volume on which the database could not start.
pub fn check_room(file: &Stored, room: u64) -> Result<()> {
    let logs = match file.storage {
        // etcd allocates two files of its log in advance.
        Storage::Etcd => 128 << 20,
        Storage::Sqlite => 16 << 20,
    };
    let needed = file.size.saturating_add(logs);
    if needed <= room {
        return Ok(());
    }
    let (needed, room) = (needed.div_ceil(1 << 20), room >> 20);
    Err(Failure::new(
        Cause::VolumeTooSmall,
        format!("the database and its log need {needed} MiB, and the volume has {room} MiB"),
    ))
}

/// A volume without a database.
pub struct Empty<'a> {
    root: &'a Path,
    database: &'a Path,
    id: &'a str,
    _lock: File,
}

impl<'a> Empty<'a> {
    /// Returns `None` if the Job `id` has filled the volume already.
    pub fn claim(root: &'a Path, target: &'a Target, id: &'a str, file: &Stored) -> Result<Option<Self>> {
        let lock = File::open(root).at(root)?;
        // The pod of a deleted Job may still be running. Not every file system can lock a directory.
        let _ = lock.lock();
        let database = match target {
            Target::Etcd { .. } => Path::new("member"),
            Target::Sqlite(path) => path,
        };
        if root.join(database).exists() && fs::read_to_string(root.join(MARKER)).is_ok_and(|it| it == id) {
            return Ok(None);
        }
        // SQLite would apply an old log to the new database.
        for name in ["", "-wal", "-journal"].map(|suffix| format!("{}{suffix}", database.display())) {
            if root.join(&name).try_exists().at(root)? {
                return Err(Failure::new(
                    Cause::VolumeNotEmpty,
                    format!("the volume already has a database, in {name}"),
                ));
            }
        }
        remove_unfinished(root)?;
        check_room(file, crate::disk::free(root)?)?;
        Ok(Some(Self { root, database, id, _lock: lock }))
    }

    /// `write` gets an empty directory that stands for the volume.
    pub fn fill(self, write: impl FnOnce(&Path) -> Result<()>) -> Result<()> {
        let result = self.write_and_rename(write);
        result.and(remove_unfinished(self.root)).map_err(|failure| match failure.cause {
            Cause::ScratchFull => Failure { cause: Cause::VolumeTooSmall, ..failure },
            _ => failure,
        })
    }

    fn write_and_rename(&self, write: impl FnOnce(&Path) -> Result<()>) -> Result<()> {
        let (unfinished, marker) = (self.root.join(UNFINISHED), self.root.join(MARKER));
        let (from, to) = (unfinished.join(self.database), self.root.join(self.database));
        create_parent(&from)?;
        write(&unfinished)?;
        share_and_sync(&from)?;
        fs::write(&marker, self.id).at(&marker)?;
        sync(&marker)?;
        create_parent(&to)?;
        fs::rename(&from, &to).at(&to)?;
        to.ancestors().take_while(|it| it.starts_with(self.root)).try_for_each(sync)
    }
}

fn remove_unfinished(root: &Path) -> Result<()> {
    let path = root.join(UNFINISHED);
    if path.exists() { fs::remove_dir_all(&path).at(&path) } else { Ok(()) }
}

fn create_parent(path: &Path) -> Result<()> {
    path.parent().map_or(Ok(()), fs::create_dir_all).at(path)
}

/// The database's image may have another user than the Job, and not every type of volume applies `fsGroup`.
fn share_and_sync(path: &Path) -> Result<()> {
    if path.is_dir() {
        for entry in fs::read_dir(path).at(path)? {
            share_and_sync(&entry.at(path)?.path())?;
        }
    }
    fs::set_permissions(path, Permissions::from_mode(if path.is_dir() { 0o770 } else { 0o660 })).at(path)?;
    sync(path)
}

fn sync(path: &Path) -> Result<()> {
    File::open(path).and_then(|file| file.sync_all()).at(path)
}
