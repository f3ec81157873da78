//! Stores that refuse, and uploads that break off.

use std::io::{self, Read as _};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::time::Duration;

use anyhow::{Context, Result};
use snapshot_format::{Cause, Storage};
use snapshot_jobs::{Source, Work};
use testbed::certificates::Ca;
use testbed::s3;

use crate::databases::sqlite_file;
use crate::world::{PATH, World};

/// The database does not fit into the buffers of a connection.
fn with_database(bucket: &'static str) -> Result<World> {
    let world = World::new(bucket)?;
    sqlite_file(&world, 12)?;
    Ok(world)
}

#[test]
fn each_mistake_in_the_secret_has_its_cause() -> Result<()> {
    let mut world = with_database("secrets")?;
    let (good, other_ca) = (world.secret.clone(), Ca::new("other")?.certificate());
    for (key, value, cause) in [
        ("AWS_ACCESS_KEY_ID", "UNKNOWN", Cause::WrongCredentials),
        ("AWS_SECRET_ACCESS_KEY", "wrong", Cause::WrongCredentials),
        ("ca.crt", "", Cause::UntrustedCertificate),
        ("ca.crt", "/etc/ca.crt", Cause::UntrustedCertificate),
        ("ca.crt", &other_ca, Cause::UntrustedCertificate),
    ] {
        world.secret.clone_from(&good);
        world.secret.insert(key, value.into());
        world.refuses(&world.take_sqlite(), cause)?;
    }
    world.secret =
        good.into_iter().map(|(key, it)| (key, format!("\u{feff}{it}\n").replace('\n', "\r\n"))).collect();
    world.run(&world.take_sqlite())??;

    world.secret.insert("AWS_ACCESS_KEY_ID", s3::READER_ACCESS_KEY.into());
    world.secret.insert("AWS_SECRET_ACCESS_KEY", s3::READER_SECRET_KEY.into());
    assert!(world.refuses(&world.take_sqlite(), Cause::AccessDenied)?.detail.contains("read-only"));
    world.refuses(&Work::Delete { paths: &[PATH.into()] }, Cause::AccessDenied).map(drop)
}

#[test]
fn a_wrong_bucket_clock_or_endpoint_is_named() -> Result<()> {
    let mut world = with_database("addresses")?;
    world.bucket = "missing";
    world.refuses(&world.take_sqlite(), Cause::BucketMissing)?;
    world.bucket = "addresses";
    world.signed_at = Some("2020-01-01T00:00:00Z".parse()?);
    world.refuses(&world.take_sqlite(), Cause::Expired)?;
    world.endpoint = world.s3.endpoint().replace("http:", "https:");
    world.refuses(&world.take_sqlite(), Cause::InvalidStore)?;
    let closed = testbed::Port::reserve()?;
    world.endpoint = format!("http://127.0.0.1:{}", closed.number());
    world.refuses(&world.take_sqlite(), Cause::StoreUnavailable).map(drop)
}

#[test]
fn a_full_bucket_is_named() -> Result<()> {
    let world = with_database("full")?;
    world.s3.put("full", "ballast", &(0..3 << 20).map(|_| fastrand::u8(..)).collect::<Vec<_>>())?;
    // SeaweedFS learns the size of a bucket from heartbeats.
    for _ in 0..60 {
        world.s3.shell("s3.bucket.quota -name=full -op=set -sizeMB=1\ns3.bucket.quota.enforce -apply\n")?;
        if world.s3.put("full", "probe", b"probe").is_err() {
            break;
        }
        std::thread::sleep(Duration::from_secs(1));
    }
    world.refuses(&world.take_sqlite(), Cause::BucketFull).map(drop)
}

#[test]
fn a_job_that_a_restore_brings_back_does_not_overwrite_its_snapshot() -> Result<()> {
    let world = with_database("again")?;
    world.shell("mv data/db/state.db data")?;
    let take =
        world.take(Source::NodeSqlite { node: "node".into(), path: "/var/lib/k0s/db/state.db".into() });
    let report = world.run(&take)??;
    world.refuses(&take, Cause::FileExists)?;
    assert_eq!(world.run(&Work::ReadBack { file: world.file(&report, Storage::Sqlite) })??, report);
    Ok(())
}

/// Passes the answers and the first `limit` bytes of the next connection on. Then it calls `end`, and hangs up.
fn relay(
    listener: &TcpListener,
    world: &World,
    limit: u64,
    end: impl FnOnce() -> io::Result<()>,
) -> Result<u64> {
    listener.set_nonblocking(true)?;
    let accept = |_| listener.accept().inspect_err(|_| std::thread::sleep(Duration::from_millis(100))).ok();
    let client = (0..1200).find_map(accept).context("the program does not connect")?.0;
    let server = TcpStream::connect(world.s3.endpoint().trim_start_matches("http://"))?;
    std::thread::scope(|scope| {
        scope.spawn(|| io::copy(&mut &server, &mut &client));
        let sent = io::copy(&mut (&client).take(limit), &mut &server);
        let ended = end();
        server.shutdown(Shutdown::Write)?;
        Ok(ended.and(sent)?)
    })
}

#[test]
fn an_upload_that_breaks_off_is_repeated_and_one_that_is_killed_leaves_nothing() -> Result<()> {
    let (mut world, listener) = (with_database("killed")?, TcpListener::bind("127.0.0.1:0")?);
    world.endpoint = format!("http://{}", listener.local_addr()?);
    let mut job = world.command(&world.take_sqlite())?.spawn()?;
    assert_eq!(relay(&listener, &world, 1 << 20, || Ok(()))?, 1 << 20);
    assert_eq!(relay(&listener, &world, 9 << 20, || job.kill())?, 9 << 20);
    assert!(!job.wait()?.success());
    assert_eq!(world.s3.list("killed")?, [""; 0]);
    world.endpoint = world.s3.endpoint();
    world.run(&world.take_sqlite())??;
    Ok(())
}
