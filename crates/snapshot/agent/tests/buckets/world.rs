//! A bucket, and a directory that stands for the mounts of a Job.

use std::collections::BTreeMap;
use std::fs;
use std::net::Ipv4Addr;
use std::path::PathBuf;
use std::process::Command;
use std::sync::LazyLock;

use anyhow::{Context, Result, anyhow, bail, ensure};
use jiff::Timestamp;
use snapshot_format::{Bucket, Cause, Failure, FileKey, Identities, Report, Storage, Store, read_message};
use snapshot_jobs::{File, Placement, Request, Source, Volume, Work};
use testbed::s3::{self, S3};
use testbed::tools::{self, Tool};

pub const PATH: &str = "team/shop/first.age";
pub const STATE: &str = "db/state.db";

pub type Reported = Result<Report, Failure>;

pub struct World {
    pub s3: &'static S3,
    pub bucket: &'static str,
    pub endpoint: String,
    pub secret: BTreeMap<&'static str, String>,
    pub identities: Identities,
    pub key: FileKey,
    pub job: &'static str,
    pub signed_at: Option<Timestamp>,
    /// A mount that has only 1 MiB.
    pub tiny: Option<&'static str>,
    recipient: String,
    dir: tempfile::TempDir,
}

impl World {
    pub fn new(bucket: &'static str) -> Result<Self> {
        static SERVER: LazyLock<Result<S3>> = LazyLock::new(|| S3::start(Ipv4Addr::LOCALHOST.into()));
        Self::on(SERVER.as_ref().map_err(|error| anyhow!("{error:#}"))?, bucket)
    }

    /// With a self-signed certificate and a session token.
    pub fn on_minio(bucket: &'static str) -> Result<Self> {
        static SERVER: LazyLock<Result<S3>> = LazyLock::new(|| S3::minio(Ipv4Addr::LOCALHOST.into()));
        let s3 = SERVER.as_ref().map_err(|error| anyhow!("{error:#}"))?;
        Ok(Self { secret: s3.session()?, ..Self::on(s3, bucket)? })
    }

    fn on(s3: &'static S3, bucket: &'static str) -> Result<Self> {
        s3.create_bucket(bucket)?;
        let (dir, identity) = (tempfile::tempdir()?, s3::age_identity()?);
        fs::write(dir.path().join("identity.txt"), &identity)?;
        for mount in ["data", "certificates", "scratch", "tools"] {
            fs::create_dir(dir.path().join(mount))?;
        }
        for tool in [Tool::HostedEtcdctl, Tool::HostedEtcdutl] {
            std::os::unix::fs::symlink(tools::path(tool)?, dir.path().join("tools").join(tool.name()))?;
        }
        let identities = Identities::parse(identity.as_bytes())?;
        let secret = [
            ("AWS_ACCESS_KEY_ID", s3::ACCESS_KEY),
            ("AWS_SECRET_ACCESS_KEY", s3::SECRET_KEY),
            ("ca.crt", s3.ca()),
        ];
        Ok(Self {
            s3,
            bucket,
            endpoint: s3.tls_endpoint(),
            secret: secret.map(|(key, value)| (key, value.to_owned())).into(),
            key: identities.file_key(bucket)?,
            recipient: identities.recipient(),
            identities,
            job: "first",
            signed_at: None,
            tiny: None,
            dir,
        })
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.dir.path().join(name)
    }

    pub fn empty(&self, mount: &str) -> Result<()> {
        fs::remove_dir_all(self.path(mount))?;
        Ok(fs::create_dir(self.path(mount))?)
    }

    pub fn shell(&self, script: &str) -> Result<String> {
        testbed::run::output(
            Command::new("bash").args(["-eo", "pipefail", "-c", script]).current_dir(&self.dir),
        )
    }

    pub fn file<'a>(&'a self, report: &'a Report, storage: Storage) -> File<'a> {
        File { path: PATH, sha256: &report.sha256, size: report.size, storage, key: &self.key }
    }

    pub fn take(&self, source: Source) -> Work<'_> {
        Work::Take { source, path: PATH, key: &self.key, recipient: &self.recipient }
    }

    pub fn take_sqlite(&self) -> Work<'_> {
        self.take(Source::HostedSqlite {
            volume: Volume::Claim("data".into()),
            path: STATE.into(),
            node: None,
        })
    }

    pub fn take_etcd(&self, endpoints: &[&str]) -> Work<'_> {
        let endpoints = endpoints.iter().map(ToString::to_string).collect();
        self.take(Source::HostedEtcd { endpoints, ca_secret: "ca".into(), client_secret: "client".into() })
    }

    #[allow(clippy::disallowed_methods)] // the store compares signatures with its clock
    pub fn command(&self, work: &Work<'_>) -> Result<Command> {
        let bucket = Bucket { name: self.bucket, endpoint: Some(&self.endpoint), region: None };
        let request = Request {
            name: self.job,
            namespace: "team",
            owner: None,
            image: "manager",
            etcd_image: "etcd",
            placement: &Placement::default(),
            store: &Store::new(bucket, |key| self.secret.get(key).map(String::as_bytes))?,
            signed_at: self.signed_at.unwrap_or_else(Timestamp::now),
        };
        let task = serde_json::to_string(&request.task(work))?.replace("/job/task", "/job/certificates");
        fs::write(self.path("task"), task.replace("\"/job/", &format!("\"{}/", self.dir.path().display())))?;
        fs::write(self.path("report"), "")?;
        self.empty("scratch")?;
        let mount = self.tiny.map_or_default(|it| format!("/bin/mount -t tmpfs -o size=1m tmpfs {it};"));
        let mut command = Command::new("/usr/bin/unshare");
        command.args(["--mount", "/bin/sh", "-ec", &format!("{mount} exec \"$0\" task report")]);
        command
            .arg(env!("CARGO_BIN_EXE_snapshot"))
            .current_dir(&self.dir)
            .env_clear()
            .env("PATH", self.path("tools"));
        Ok(command)
    }

    /// Also checks what holds for every run: the exit code, the memory, and that nothing secret is printed.
    pub fn run(&self, work: &Work<'_>) -> Result<Reported> {
        let output = self.command(work)?.output()?;
        let message = fs::read_to_string(self.path("report"))?;
        let log = String::from_utf8([output.stdout, output.stderr].concat())?;
        for secret in
            ["X-Amz", "sesame", "AGE-SECRET", s3::ACCESS_KEY, s3::SECRET_KEY, crate::databases::PLANTED]
        {
            ensure!(!log.contains(secret) && !message.contains(secret), "{secret} is in {log} {message}");
        }
        ensure!(!log.contains("failed: timeout"), "it has waited in vain: {log}");
        let result = read_message(&message).with_context(|| log.clone())?;
        assert_eq!(result.is_ok(), output.status.success(), "{log}");
        if result.is_ok() {
            let kibibytes: u32 = log.split_whitespace().nth_back(1).context("no log")?.parse()?;
            assert!(kibibytes < 64 << 10, "{log}");
        }
        Ok(result)
    }

    /// Expects a failure that leaves the volume and the bucket as they were.
    pub fn refuses(&self, work: &Work<'_>, cause: Cause) -> Result<Failure> {
        let state = || {
            anyhow::Ok((self.shell("find data -printf '%p %s\\n' | sort")?, self.s3.list(self.bucket).ok()))
        };
        let before = state()?;
        let Err(failure) = self.run(work)? else { bail!("it succeeded, instead of {cause:?}") };
        assert_eq!(failure.cause, cause, "{failure}");
        assert_eq!(state()?, before);
        println!("{failure}");
        Ok(failure)
    }
}

pub fn fill_sqlite(file: File<'_>) -> Work<'_> {
    Work::FillSqlite { file, claim: "data", path: STATE }
}
