//! What was stored comes back.

use std::collections::BTreeMap;
use std::fs;

use anyhow::{Context, Result};
use snapshot_format::{
    Cause, Identities, Keys, OPENSSL_ARGUMENTS, Storage, copy_path, file_path, manifest_path,
};
use snapshot_jobs::{File, Work};
use testbed::Port;
use testbed::manual::Page;
use testbed::tools::{self, Tool};

use crate::databases::{Database, PLANTED, sqlite_file};
use crate::world::{PATH, STATE, World, fill_sqlite};

fn fill(file: File<'_>) -> Work<'_> {
    match file.storage {
        Storage::Etcd => Work::FillEtcd {
            file,
            claim: "data",
            member: "etcd-0",
            peer_url: "https://etcd-0.invalid:2380",
            token: "uid",
        },
        Storage::Sqlite => fill_sqlite(file),
    }
}

fn shows_secret(bytes: &[u8]) -> bool {
    String::from_utf8_lossy(bytes).contains(PLANTED)
}

#[test]
fn a_database_returns_with_newer_revisions_each_time_and_can_be_backed_up_again() -> Result<()> {
    for (bucket, storage) in [("etcd", Storage::Etcd), ("sqlite", Storage::Sqlite)] {
        let world = World::new(bucket)?;
        let mut database = Database::start(&world, storage)?;
        database.create("secret", PLANTED)?;
        let report = world.run(&database.take())??;
        assert_eq!(report.etcd_version.is_some(), storage == Storage::Etcd);
        let mut lost = database.create("later", "lost")?;
        let file = world.file(&report, storage);
        world.run(&Work::Check { file, capacity: Some(1 << 30) })??;
        opens_only_with_age(&world)?;
        for _ in 0..2 {
            drop(database);
            world.shell("rm -f data/.k0smotron-restored")?;
            world.refuses(&fill(file), Cause::VolumeNotEmpty)?;
            world.empty("data")?;
            world.run(&fill(file))??;
            database = Database::start(&world, storage)?;
            lost = database.is_restored(lost)?;
        }
        world.run(&Work::Delete { paths: &[PATH.into()] })??;
        let report = world.run(&database.take())??;
        world.run(&Work::Check { file: world.file(&report, storage), capacity: None })??;
    }
    Ok(())
}

#[test]
fn an_etcd_that_had_reached_its_quota_returns_as_one_that_accepts_writes() -> Result<()> {
    let world = World::new("quota")?;
    let database = Database::start_with(&world, Tool::HostedEtcd, &["--quota-backend-bytes=2000000"])?;
    let lost = database.create("secret", PLANTED)?;
    fs::write(world.path("filler"), "x".repeat(500_000))?;
    assert!((0..100).any(|_| database.etcdctl("put filler <filler").is_err()));
    assert!(database.etcdctl("alarm list")?.contains("NOSPACE"));
    let report = world.run(&database.take())??;
    assert!(report.etcd_version.as_ref().is_some_and(|it| it.ends_with("+NOSPACE")));
    drop(database);
    world.empty("data")?;
    world.run(&fill(world.file(&report, Storage::Etcd)))??;
    let database = Database::start(&world, Storage::Etcd)?;
    database.is_restored(lost)?;
    database.etcdctl("endpoint health")?;
    world.run(&Work::Delete { paths: &[PATH.into()] })??;
    // Its check also walks the pages of the edited file.
    world.run(&database.take())??;
    Ok(())
}

/// Runs the commands of the manual.
fn opens_only_with_age(world: &World) -> Result<()> {
    let keys = Keys { file: world.key.clone(), cluster: BTreeMap::new() };
    let manifest = format!(
        "spec:\n  stored:\n    sealedKeys: {}\n",
        world.identities.seal(&keys, None, &"a".repeat(64))?
    );
    world.run(&Work::StoreManifest { path: PATH, manifest: &manifest })??;
    assert_eq!(world.s3.list(world.bucket)?, [PATH, &manifest_path(PATH)]);
    for (path, name) in [(PATH, "snapshot.age"), (&manifest_path(PATH), "snapshot.yaml")] {
        let bytes = world.s3.get(world.bucket, path)?;
        assert!(!shows_secret(&bytes));
        fs::write(world.path(name), bytes)?;
    }
    let page = Page::read("docs/reference/snapshot-format.md")?;
    world.shell(&page.blocks.iter().find(|block| block.kind == "sh").context("no commands")?.text)?;
    assert!(shows_secret(&fs::read(world.path("database"))?));
    assert_eq!(serde_json::from_slice::<Keys>(&fs::read(world.path("keys.json"))?)?, keys);
    Ok(())
}

/// The etcd of k0s is older than the tools of the Job.
#[test]
fn a_host_opens_its_copy_with_openssl_and_needs_to_raise_no_revision() -> Result<()> {
    let etcdutl = tools::path(Tool::Etcdutl)?;
    for (bucket, storage, tool, restore) in [
        (
            "copy-etcd",
            Storage::Etcd,
            Tool::Etcd,
            format!("{} snapshot restore plain --data-dir data", etcdutl.display()),
        ),
        ("copy-sqlite", Storage::Sqlite, Tool::Kine, format!("install -D plain data/{STATE}")),
    ] {
        let world = World::new(bucket)?;
        let database = Database::start_as(&world, tool)?;
        database.create("secret", PLANTED)?;
        let report = world.run(&database.take())??;
        let lost = database.create("later", "lost")?;
        drop(database);
        world.empty("data")?;

        let (path, key) = (copy_path(PATH, "1"), world.key.copy_key("1"));
        let copy =
            world.run(&Work::Copy { file: world.file(&report, storage), path: &path, key: &key })??;
        let bytes = world.s3.get(bucket, &path)?;
        assert!(!shows_secret(&bytes));
        fs::write(world.path("copy"), bytes)?;
        assert_eq!(world.shell("sha256sum copy")?.trim(), format!("{}  copy", copy.sha256));
        world.shell(&format!(
            "openssl {OPENSSL_ARGUMENTS} -pass pass:{} <copy >plain; {restore}",
            key.expose()
        ))?;
        Database::start_as(&world, tool)?.is_restored(lost)?;

        world.run(&Work::Delete { paths: &[path.clone(), path] })??;
        assert_eq!(world.s3.list(bucket)?, [PATH]);
    }
    Ok(())
}

#[test]
fn a_lone_member_without_a_quorum_gives_a_snapshot() -> Result<()> {
    let (world, dead) = (World::new("survivor")?, Port::reserve()?);
    let dead = format!("https://127.0.0.1:{}", dead.number());
    let database = Database::start(&world, Storage::Etcd)?;
    let lost = database.create("secret", PLANTED)?;
    database.etcdctl(&format!("member add etcd-1 --peer-urls={dead}"))?;
    assert!(database.etcdctl("get any --command-timeout=1s").is_err());
    let report = world.run(&world.take_etcd(&[&dead, &database.endpoint]))??;
    drop(database);
    world.empty("data")?;
    world.run(&fill(world.file(&report, Storage::Etcd)))??;
    let database = Database::start(&world, Storage::Etcd)?;
    database.is_restored(lost)?;
    let members = database.etcdctl("member list")?;
    assert!(members.lines().count() == 1 && members.contains("https://etcd-0.invalid:2380"), "{members}");
    Ok(())
}

#[test]
fn a_database_may_be_larger_than_the_memory_and_a_prefix_may_be_any_text() -> Result<()> {
    let world = World::new("large")?;
    sqlite_file(&world, 70)?;
    let path = file_path("/Büro 1+2//a&b=c?#%41/", "team", "shop", "first", "uid");
    let Work::Take { source, key, recipient, .. } = world.take_sqlite() else { unreachable!() };
    assert!(world.run(&Work::Take { source, path: &path, key, recipient })??.size > 70 << 20);
    assert_eq!(world.s3.list("large")?, ["Büro 1+2/a&amp;b=c?#%41/team/shop/first-uid.age"]);
    Ok(())
}

/// Never change the files in `format-1`: users have such files.
#[test]
fn a_stored_snapshot_of_format_1_is_restored() -> Result<()> {
    let world = World::new("format-1")?;
    let keys = Identities::parse(include_bytes!("format-1/identity.txt"))?.open(
        include_str!("format-1/sealed-keys.txt"),
        "f93ffbc71bd73738c205127c63c7a129f3a629eb2552f7d0595926e50cc82d05",
    )?;
    assert_eq!(
        (keys.cluster["ca"].public.as_str(), keys.cluster["ca"].private.expose()),
        ("certificate", "key")
    );
    let bytes = include_bytes!("format-1/sqlite.age");
    world.s3.put(world.bucket, PATH, bytes)?;
    let sha256 = "f93ffbc71bd73738c205127c63c7a129f3a629eb2552f7d0595926e50cc82d05";
    world.run(&fill(File {
        path: PATH,
        sha256,
        size: bytes.len() as u64,
        storage: Storage::Sqlite,
        key: &keys.file,
    }))??;
    Database::start(&world, Storage::Sqlite)?.is_restored(2).map(drop)
}

#[test]
fn the_snapshots_that_5146e430_stored_are_restored() -> Result<()> {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/buckets/format-1/5146e430");
    let identities = Identities::parse(&fs::read(format!("{folder}/identity.txt"))?)?;
    for (bucket, name, storage) in
        [("released-etcd", "etcd", Storage::Etcd), ("released-sqlite", "sqlite", Storage::Sqlite)]
    {
        let world = World::new(bucket)?;
        let manifest = testbed::yaml::objects(&fs::read_to_string(format!("{folder}/{name}.yaml"))?)?;
        let stored = &manifest[0]["spec"]["stored"];
        let [path, sha256, sealed] = ["path", "sha256", "sealedKeys"].map(|it| stored[it].as_str().unwrap());
        let (size, keys) = (stored["size"].as_u64().unwrap(), identities.open(sealed, sha256)?);
        world.s3.put(bucket, path, &fs::read(format!("{folder}/{name}.age"))?)?;
        world.run(&fill(File { path, sha256, size, storage, key: &keys.file }))??;
        Database::start(&world, storage)?.is_restored(3)?;
    }
    Ok(())
}
