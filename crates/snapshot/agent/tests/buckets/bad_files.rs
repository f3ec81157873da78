//! Files, keys, databases and volumes that do not fit.

use std::fs;
use std::os::unix::fs::FileExt as _;

use anyhow::Result;
use snapshot_format::{Cause, FileKey, Report, Storage};
use snapshot_jobs::{File, Work};

use crate::databases::{Database, sqlite_file};
use crate::world::{PATH, STATE, World, fill_sqlite};

/// A snapshot, and an empty volume.
fn lost(bucket: &'static str) -> Result<(World, Report)> {
    let world = World::new(bucket)?;
    sqlite_file(&world, 2)?;
    let report = world.run(&world.take_sqlite())??;
    world.empty("data")?;
    Ok((world, report))
}

/// Stores the output of a command as a well-formed file.
fn store_output(world: &World, command: &str, key: &FileKey) -> Result<Report> {
    let sum = world.shell(&format!("{command} | age -r {} >file; sha256sum file", key.recipient()))?;
    let bytes = fs::read(world.path("file"))?;
    world.s3.put(world.bucket, PATH, &bytes)?;
    Ok(Report { sha256: sum[..64].to_owned(), size: bytes.len() as u64, etcd_version: None })
}

#[test]
fn a_missing_damaged_or_foreign_file_or_a_wrong_key_fills_nothing() -> Result<()> {
    let (world, report) = lost("damaged")?;
    let (file, other_key) = (world.file(&report, Storage::Sqlite), FileKey::generate());
    world.refuses(&fill_sqlite(File { path: "missing.age", ..file }), Cause::FileMissing)?;
    world.refuses(&fill_sqlite(File { key: &other_key, ..file }), Cause::WrongKey)?;
    world.refuses(&fill_sqlite(File { sha256: "00", ..file }), Cause::Damaged)?;
    world.refuses(&Work::ReadBack { file: File { storage: Storage::Etcd, ..file } }, Cause::Foreign)?;

    let good = world.s3.get(world.bucket, PATH)?;
    let flipped = |at: usize| [&good[..at], &[!good[at]], &good[at + 1..]].concat();
    for bytes in
        [flipped(3), flipped(1 << 20), good[..1 << 20].to_vec(), [&good[..], b"\n"].concat(), Vec::new()]
    {
        world.s3.put(world.bucket, PATH, &bytes)?;
        world.refuses(&fill_sqlite(file), Cause::Damaged)?;
    }
    store_output(&world, "echo other", &other_key)?;
    world.refuses(&fill_sqlite(file), Cause::Foreign).map(drop)
}

#[test]
fn a_database_that_was_damaged_before_its_encryption_does_not_count() -> Result<()> {
    let world = World::new("rotten")?;
    let database = Database::start(&world, Storage::Etcd)?;
    database.create("key", "before")?;
    database.etcdctl("snapshot save etcd.db")?;
    drop(database);
    sqlite_file(&world, 1)?;
    for (storage, damage) in
        [(Storage::Etcd, "sed s/before/BEFORE/ etcd.db"), (Storage::Sqlite, "head -c 65536 data/db/state.db")]
    {
        let report = store_output(&world, damage, &world.key)?;
        let file = world.file(&report, storage);
        world.refuses(&Work::ReadBack { file }, Cause::Damaged)?;
        world.refuses(&Work::Check { file, capacity: None }, Cause::Damaged)?;
    }
    Ok(())
}

#[test]
fn a_small_volume_is_told_from_a_full_node() -> Result<()> {
    let (mut world, report) = lost("small")?;
    let check = Work::Check { file: world.file(&report, Storage::Sqlite), capacity: Some(10 << 20) };
    assert!(
        world.refuses(&check, Cause::VolumeTooSmall)?.detail.contains("19 MiB, and the volume has 10 MiB")
    );
    for (mount, cause) in [("data", Cause::VolumeTooSmall), ("scratch", Cause::ScratchFull)] {
        world.tiny = Some(mount);
        world.refuses(&fill_sqlite(world.file(&report, Storage::Sqlite)), cause)?;
    }
    sqlite_file(&world, 2)?;
    world.refuses(&world.take_sqlite(), Cause::ScratchFull).map(drop)
}

#[test]
fn a_fill_can_be_repeated_after_a_crash_but_overwrites_nothing() -> Result<()> {
    let (mut world, report) = lost("repeat")?;
    let fill = fill_sqlite(world.file(&report, Storage::Sqlite));
    world.shell("mkdir -p data/{db,lost+found,.k0smotron-restoring/half}; touch data/db/state.db-wal")?;
    world.refuses(&fill, Cause::VolumeNotEmpty)?;
    world.shell("rm data/db/state.db-wal")?;
    world.run(&fill)??;
    world.shell("test ! -e data/.k0smotron-restoring; echo written since >data/db/state.db")?;
    world.run(&fill)??;
    world.job = "second";
    world.refuses(&fill_sqlite(world.file(&report, Storage::Sqlite)), Cause::VolumeNotEmpty)?;
    assert_eq!(fs::read_to_string(world.path("data").join(STATE))?, "written since\n");
    Ok(())
}

#[test]
fn a_database_that_is_missing_or_above_the_limit_is_not_copied() -> Result<()> {
    let world = World::new("limit")?;
    world.refuses(&world.take_sqlite(), Cause::DatabaseUnavailable)?;
    sqlite_file(&world, 1)?;
    // A sparse file, whose header has the number of its pages.
    let file = fs::File::options().write(true).open(world.path("data").join(STATE))?;
    file.set_len(6 << 30)?;
    file.write_all_at(&(6_u32 << 18).to_be_bytes(), 28)?;
    assert!(world.refuses(&world.take_sqlite(), Cause::TooLarge)?.detail.contains("6144 MiB"));
    Ok(())
}
