//! The stores that companies have, and the ways to them.

use std::net::Ipv4Addr;

use anyhow::{Result, bail};
use snapshot_format::task::{Action, Task};
use snapshot_format::{Cause, Storage, copy_path, manifest_path};
use snapshot_jobs::{Source, Work};
use testbed::certificates::{Ca, self_signed};
use testbed::s3::DOMAIN;
use testbed::squid::{NO_CONDITIONS, NO_TUNNELS, PASSWORD, Squid};

use crate::databases::{Database, sqlite_file};
use crate::world::{PATH, World};

/// From now on, only the proxy can resolve the store.
fn behind_proxy(world: &mut World, host: &str, rules: &str) -> Result<Squid> {
    let squid = Squid::start(Ipv4Addr::LOCALHOST.into(), host, rules)?;
    world.endpoint = world.s3.by_name(&world.endpoint);
    world.secret.insert("proxy", squid.url());
    Ok(squid)
}

fn each_request_works(world: &World, take: &Work<'_>, storage: Storage) -> Result<()> {
    let report = world.run(take)??;
    let paths = [copy_path(PATH, "1"), PATH.into(), manifest_path(PATH)];
    world.run(&Work::StoreManifest { path: PATH, manifest: "text" })??;
    world.run(&Work::Copy {
        file: world.file(&report, storage),
        path: &paths[0],
        key: &world.key.copy_key("1"),
    })??;
    assert_eq!(world.s3.list(world.bucket)?, paths);
    world.run(&Work::Delete { paths: &paths })??;
    assert_eq!(world.s3.list(world.bucket)?, [""; 0]);
    Ok(())
}

fn nothing_is_overwritten(world: &World) -> Result<()> {
    let manifest = |manifest| Work::StoreManifest { path: PATH, manifest };
    for (work, path) in [(world.take_sqlite(), PATH), (manifest("first"), &manifest_path(PATH))] {
        world.run(&work)??;
        let stored = world.s3.get(world.bucket, path)?;
        let task: Task = serde_json::from_slice(&std::fs::read(world.path("task"))?)?;
        let (Action::Take { put, .. } | Action::Store { put, .. }) = task.action else { bail!("no upload") };
        std::fs::write(world.path("ca.crt"), world.s3.ca())?;
        for header in ["If-None-Match: *", "If-None-Match:"] {
            let curl = "curl -s --noproxy '*' --cacert ca.crt -o /dev/null -w '%{http_code}' -T ca.crt";
            let status = world.shell(&format!("{curl} -H '{header}' '{}'", put.expose()))?;
            assert!(status.starts_with('4'), "{header}: {status}");
        }
        assert!(world.s3.get(world.bucket, path)? == stored);
    }
    world.refuses(&world.take_sqlite(), Cause::FileExists)?;
    world.run(&manifest("second"))??;
    assert_eq!(world.s3.get(world.bucket, &manifest_path(PATH))?, b"first");
    Ok(())
}

#[test]
fn s_7_an_upload_url_writes_only_once() -> Result<()> {
    let world = World::new("once")?;
    sqlite_file(&world, 1)?;
    nothing_is_overwritten(&world)
}

#[test]
fn the_reported_place_is_the_real_one_if_the_endpoint_names_the_bucket() -> Result<()> {
    let mut world = World::new("books")?;
    sqlite_file(&world, 1)?;
    for (ending, folder) in [("/books", "books"), ("/books/old/", "old/books")] {
        world.endpoint = world.s3.endpoint() + ending;
        world.run(&world.take_sqlite())??;
        let s3 = api::backup::S3 {
            bucket: "books".into(),
            endpoint: Some(world.endpoint.clone()),
            ..Default::default()
        };
        assert_eq!(s3.place(PATH), format!("s3://books/{folder}/{PATH}"));
        world.s3.get("books", &s3.key(PATH))?;
    }
    Ok(())
}

#[test]
fn s_8_etcd_on_another_host_is_read_where_it_answers() -> Result<()> {
    let (world, closed) = (World::new("remote")?, testbed::Port::reserve()?);
    let (database, closed) =
        (Database::start(&world, Storage::Etcd)?, format!("127.0.0.1:{}", closed.number()));
    // Its certificate does not have this name.
    let open = database.endpoint.replace("https://127.0.0.1", "localhost");
    let take = |addresses| world.take(Source::RemoteEtcd { addresses });
    assert!(world.refuses(&take(vec![closed.clone()]), Cause::EtcdUnreachable)?.detail.contains(&closed));
    world.run(&take(vec![closed, open.clone()]))??;
    if testbed::is_long_run() {
        Ca::new("another cluster")?.pair().write(&world.path("certificates"), "ca")?;
        assert!(world.refuses(&take(vec![open.clone()]), Cause::DatabaseUnavailable)?.detail.contains(&open));
    }
    Ok(())
}

#[test]
#[ignore = "needs MinIO"]
fn long_run_a_self_signed_store_accepts_a_session_token() -> Result<()> {
    let mut world = World::on_minio("session")?;
    sqlite_file(&world, 12)?;
    each_request_works(&world, &world.take_sqlite(), Storage::Sqlite)?;
    let (good, twin) =
        (world.secret.clone(), self_signed(&world.path("certificates"), "IP:127.0.0.1")?.certificate);
    for (key, value, cause, words) in [
        ("ca.crt", &*twin, Cause::UntrustedCertificate, "self-signed"),
        ("AWS_SESSION_TOKEN", "", Cause::SessionEnded, "missing"),
        ("AWS_SESSION_TOKEN", &world.s3.session()?["AWS_SESSION_TOKEN"], Cause::SessionEnded, "wrong"),
    ] {
        world.secret.insert(key, value.into());
        assert!(world.refuses(&world.take_sqlite(), cause)?.detail.contains(words));
        world.secret.clone_from(&good);
    }
    world.secret.insert("ca.crt", twin + world.s3.ca());
    nothing_is_overwritten(&world)?;
    world.endpoint = world.endpoint.replace("127.0.0.1", "localhost");
    assert!(
        world
            .refuses(&world.take_sqlite(), Cause::UntrustedCertificate)?
            .detail
            .contains("not valid for name")
    );
    Ok(())
}

#[test]
#[ignore = "needs MinIO and Squid"]
fn long_run_the_bucket_goes_into_the_host_name_and_no_file_moves() -> Result<()> {
    let mut world = World::on_minio("named")?;
    sqlite_file(&world, 12)?;
    let (report, host) = (world.run(&world.take_sqlite())??, format!("named.{DOMAIN}"));
    let _squid = behind_proxy(&mut world, &host, "")?;
    world.refuses(&world.take_sqlite(), Cause::ProxyRefused)?;
    world.secret.insert("addressing", "virtual".into());
    world.run(&Work::ReadBack { file: world.file(&report, Storage::Sqlite) })??;
    world.run(&Work::Delete { paths: &[PATH.into()] })??;
    each_request_works(&world, &world.take_sqlite(), Storage::Sqlite)?;

    world.endpoint = world.endpoint.replace(DOMAIN, &host);
    let report = world.run(&world.take_sqlite())??;
    assert_eq!(world.s3.list("named")?, [format!("named/{PATH}")]);
    world.secret.remove("addressing");
    world.run(&Work::ReadBack { file: world.file(&report, Storage::Sqlite) })??;
    Ok(())
}

#[test]
#[ignore = "needs Squid"]
fn long_run_plain_http_passes_a_proxy_without_tunnels_and_etcd_is_read_directly() -> Result<()> {
    let mut world = World::new("proxied")?;
    world.endpoint = world.s3.endpoint();
    let squid = behind_proxy(&mut world, DOMAIN, NO_TUNNELS)?;
    each_request_works(&world, &Database::start(&world, Storage::Etcd)?.take(), Storage::Etcd)?;
    world.secret.insert("proxy", squid.url().replace(PASSWORD, "sesame"));
    let delete = Work::Delete { paths: &[PATH.into()] };
    assert!(world.refuses(&delete, Cause::ProxyRefused)?.detail.contains("password"));
    world.secret.remove("proxy");
    assert!(world.command(&delete)?.env("HTTP_PROXY", squid.url()).status()?.success());
    Ok(())
}

#[test]
#[ignore = "needs Squid"]
fn long_run_s_7_a_store_without_conditional_writes_accepts_a_plain_upload() -> Result<()> {
    const REFUSES: &str = "acl conditional req_header If-None-Match .\nhttp_access deny conditional\ndeny_info 501:ERR_UNSUP_REQ conditional";
    for (bucket, rules, cause) in
        [("drops", NO_CONDITIONS, Cause::WrongCredentials), ("refuses", REFUSES, Cause::InvalidStore)]
    {
        let mut world = World::new(bucket)?;
        sqlite_file(&world, 12)?;
        world.endpoint = world.s3.endpoint();
        let _squid = behind_proxy(&mut world, DOMAIN, rules)?;
        world.refuses(&world.take_sqlite(), cause)?;
        world.secret.insert("conditionalWrites", "false".into());
        each_request_works(&world, &world.take_sqlite(), Storage::Sqlite)?;
    }
    Ok(())
}
