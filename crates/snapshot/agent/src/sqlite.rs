//! The sqlite database of kine.

use std::io::Read as _;
use std::path::Path;
use std::time::Duration;

use rusqlite::{Connection, ErrorCode, OpenFlags};
use snapshot_format::{Cause, Failure};

use crate::Result;
use crate::disk::{self, At as _};

const MAGIC: &[u8] = b"SQLite format 3\0";
/// kine locks the whole database while it starts.
const LONGEST_LOCK: Duration = Duration::from_mins(1);

pub fn is_database(file: &Path) -> Result<bool> {
    let mut start = Vec::new();
    disk::open(file)?.take(MAGIC.len() as u64).read_to_end(&mut start).at(file)?;
    Ok(start == MAGIC)
}

/// Copies the database in one read transaction, while kine goes on writing.
pub fn save(database: &Path, to: &Path) -> Result<()> {
    // The index of the log is shared memory, which a second mount of a network file system may not share.
    #[cfg(target_os = "linux")]
    if nix::sys::statfs::statfs(database)
        .is_ok_and(|it| it.filesystem_type() == nix::sys::statfs::NFS_SUPER_MAGIC)
    {
        return Err(Failure::new(
            Cause::UnsupportedVolume,
            "sqlite is on NFS, where a second reader could damage it",
        ));
    }
    let failed = failure(Cause::DatabaseUnavailable);
    let connection =
        Connection::open_with_flags(database, OpenFlags::SQLITE_OPEN_READ_ONLY).map_err(failed)?;
    connection.busy_timeout(LONGEST_LOCK).map_err(failed)?;
    let used = "SELECT (page_count - freelist_count) * page_size FROM pragma_page_count, pragma_freelist_count, pragma_page_size";
    disk::check_room(number(&connection, used).map_err(failed)?.unsigned_abs(), to)?;
    // The copy is only scratch.
    connection.pragma_update(None, "synchronous", "OFF").map_err(failed)?;
    connection.execute("VACUUM INTO ?1", [to.to_string_lossy()]).map(drop).map_err(failed)
}

pub fn check(database: &Path) -> Result<()> {
    let failed = failure(Cause::Damaged);
    let connection = Connection::open(database).map_err(failed)?;
    let verdict: String =
        connection.query_row("PRAGMA integrity_check(1)", [], |row| row.get(0)).map_err(failed)?;
    if verdict != "ok" {
        return Err(Failure::new(Cause::Damaged, format!("the database is damaged: {verdict}")));
    }
    let revision = number(&connection, "SELECT max(id) FROM kine");
    revision.map(drop).map_err(|_| Failure::new(Cause::Foreign, "the database has no data of kine"))
}

/// Continues at `next_revision`, with the kind of row by which kine fills gaps. Earlier revisions count as compacted, so
/// every client lists again.
pub fn raise_revision(database: &Path, next_revision: i64) -> Result<()> {
    let statements = format!(
        "INSERT INTO kine (id, name, created, deleted, create_revision, prev_revision, lease)
           SELECT next, 'gap-' || next, 0, 1, 0, 0, 0 FROM (SELECT max(max(id) + 1, {next_revision}) AS next FROM kine);
         UPDATE kine SET prev_revision = (SELECT max(id) FROM kine)
           WHERE id = (SELECT max(id) FROM kine WHERE name = 'compact_rev_key');"
    );
    Connection::open(database).and_then(|it| it.execute_batch(&statements)).map_err(failure(Cause::Damaged))
}

fn number(connection: &Connection, query: &str) -> rusqlite::Result<i64> {
    connection.query_row(query, [], |row| row.get(0))
}

fn failure(cause: Cause) -> impl Fn(rusqlite::Error) -> Failure + Copy {
    move |error| {
        let is_full = error.sqlite_error_code() == Some(ErrorCode::DiskFull);
        Failure::new(if is_full { Cause::ScratchFull } else { cause }, format!("sqlite: {error}"))
    }
}
