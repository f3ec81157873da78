//! etcd and kine on the volume of a [`World`].

use std::fs;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use snapshot_format::Storage;
use snapshot_jobs::Work;
use testbed::Port;
use testbed::certificates::Ca;
use testbed::process::{Lifetime, Process, Program};
use testbed::tools::{self, Tool};

use crate::world::{STATE, World};

pub const PLANTED: &str = "a-planted-password";

/// The database is killed when it is dropped, and so leaves its log behind.
pub struct Database<'a> {
    pub endpoint: String,
    world: &'a World,
    storage: Storage,
    process: Process,
    _ports: [Port; 2],
}

impl<'a> Database<'a> {
    pub fn start(world: &'a World, storage: Storage) -> Result<Self> {
        Self::start_as(world, if storage == Storage::Etcd { Tool::HostedEtcd } else { Tool::Kine })
    }

    pub fn start_as(world: &'a World, tool: Tool) -> Result<Self> {
        Self::start_with(world, tool, &[])
    }

    pub fn start_with(world: &'a World, tool: Tool, more: &[&str]) -> Result<Self> {
        let (ports, ca) = ([Port::reserve()?, Port::reserve()?], Ca::new("etcd")?);
        ca.pair().write(&world.path("certificates"), "ca")?;
        ca.server("etcd", &["127.0.0.1"])?.write(&world.path("certificates"), "tls")?;
        let [client, peer] = ports.each_ref().map(|port| format!("127.0.0.1:{}", port.number()));
        let (data, tls) = (world.path("data"), world.path("certificates"));
        let (data, tls) = (data.display(), tls.display());
        let (storage, scheme, flags) = if tool == Tool::Kine {
            fs::create_dir_all(world.path("data/db"))?;
            let flags = format!(
                "--endpoint=sqlite://{data}/{STATE}?mode=rwc&_journal=WAL --listen-address={client} \
                 --metrics-bind-address=0 --compact-interval=0"
            );
            (Storage::Sqlite, "http", flags)
        } else {
            let flags = format!(
                "--name=etcd-0 --data-dir={data} --listen-client-urls=https://{client} --advertise-client-urls=https://{client} \
                 --listen-peer-urls=http://{peer} --initial-advertise-peer-urls=http://{peer} --initial-cluster=etcd-0=http://{peer} \
                 --client-cert-auth --trusted-ca-file={tls}/ca.crt --cert-file={tls}/tls.crt --key-file={tls}/tls.key"
            );
            (Storage::Etcd, "https", flags)
        };
        let program = Program::new(tool.name(), &tools::path(tool)?, Lifetime::ThisProcess);
        let process = program.args(flags.split(' ').chain(more.iter().copied())).start(&world.path(""))?;
        let database =
            Self { endpoint: format!("{scheme}://{client}"), world, storage, process, _ports: ports };
        let began = Instant::now();
        while let Err(error) = database.get("any") {
            database.process.check()?;
            ensure!(began.elapsed() < Duration::from_mins(2), error);
        }
        Ok(database)
    }

    pub fn take(&self) -> Work<'a> {
        match self.storage {
            Storage::Etcd => self.world.take_etcd(&[&self.endpoint]),
            Storage::Sqlite => self.world.take_sqlite(),
        }
    }

    pub fn etcdctl(&self, arguments: &str) -> Result<String> {
        let tls = "--cacert=certificates/ca.crt --cert=certificates/tls.crt --key=certificates/tls.key";
        let endpoint = &self.endpoint;
        self.world.shell(&format!(
            "timeout 60 tools/etcdctl --command-timeout=30s --endpoints={endpoint} {tls} {arguments}"
        ))
    }

    /// Creates a key the way an API server does, and returns its revision.
    pub fn create(&self, name: &str, value: &str) -> Result<i64> {
        let transaction = format!("mod(\"/registry/{name}\") = \"0\"\n\nput /registry/{name} {value}\n\n");
        let answer: serde_json::Value =
            serde_json::from_str(&self.etcdctl(&format!("txn -w json <<<'{transaction}'"))?)?;
        ensure!(answer["succeeded"] == true, "{answer}");
        answer["header"]["revision"].as_i64().context("no revision")
    }

    pub fn get(&self, name: &str) -> Result<String> {
        Ok(self.etcdctl(&format!("get --print-value-only /registry/{name}"))?.trim().to_owned())
    }

    /// The planted value is back, and a client that has seen `lost` must list again. Returns a new revision.
    pub fn is_restored(&self, lost: i64) -> Result<i64> {
        assert_eq!([self.get("secret")?, self.get("later")?], [PLANTED, ""]);
        let watch = self.etcdctl(&format!("watch --rev={} --prefix /registry/ 2>&1 || true", lost + 1))?;
        assert!(watch.contains("compacted"), "{watch}");
        let revision = self.create("later", "lost")?;
        assert!(revision > lost);
        Ok(revision)
    }
}

impl Drop for Database<'_> {
    fn drop(&mut self) {
        self.process.stop(Duration::ZERO);
    }
}

/// A database with kine's columns, for tests that need no server.
pub fn sqlite_file(world: &World, mebibytes: u32) -> Result<()> {
    fs::create_dir_all(world.path("data/db"))?;
    Ok(rusqlite::Connection::open(world.path("data").join(STATE))?.execute_batch(&format!(
        "CREATE TABLE kine (id INTEGER PRIMARY KEY, name, created, deleted, create_revision, prev_revision, lease, value);
         WITH RECURSIVE ids(id) AS (SELECT 1 UNION SELECT id + 1 FROM ids LIMIT {mebibytes})
         INSERT INTO kine (id, value) SELECT id, zeroblob(1 << 20) FROM ids;"
    ))?)
}
