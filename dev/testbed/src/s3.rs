//! An S3 server for a test: SeaweedFS or MinIO, which check every signature.

mod minio;
pub mod open_id;

use std::fs;
use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use serde_json::json;

use crate::certificates::Ca;
use crate::process::{Lifetime, Process, Program};
use crate::run::output;
use crate::run_dir::RunDir;
use crate::{Port, cluster, debian};

/// A user who may read and write objects.
pub const ACCESS_KEY: &str = "TESTBEDWRITER";
/// The secret key of the user who may write.
pub const SECRET_KEY: &str = "secret/of+the-test-bed-writer";
/// A user who may only read them.
pub const READER_ACCESS_KEY: &str = "TESTBEDREADER";
/// The secret key of the user who may only read.
pub const READER_SECRET_KEY: &str = "secret/of+the-test-bed-reader";
/// The region of all buckets.
pub const REGION: &str = "us-east-1";
/// The host name of MinIO. Only a [`crate::squid::Squid`] resolves it.
pub const DOMAIN: &str = "objects.test";
/// Tests do not get this user, whose uploads would create a missing bucket.
const ADMIN: &str = "TESTBEDADMIN";

/// The flags that take a port.
const PORTS: [&str; 9] = [
    "s3.port",
    "s3.port.https",
    "master.port",
    "master.port.grpc",
    "s3.port.grpc",
    "volume.port",
    "volume.port.grpc",
    "filer.port",
    "filer.port.grpc",
];

/// A running server. It is stopped and its data is deleted when this value is dropped.
#[derive(Debug)]
pub struct S3 {
    process: Process,
    dir: RunDir,
    address: IpAddr,
    ports: Vec<Port>,
    ca: String,
    /// The URL for requests of the test itself.
    own_url: String,
}

impl S3 {
    /// Starts a server for the pods and hosts of the running management cluster. The next management cluster has the same
    /// address, and so reaches it too.
    pub fn for_bed() -> Result<Self> {
        Self::start(cluster::network::NODE_IP.parse()?)
    }

    /// Starts a server at an address of this computer. Its inner services, which check nothing, stay on loopback.
    pub fn start(address: IpAddr) -> Result<Self> {
        let dir = RunDir::new("s3")?;
        let ports = PORTS.iter().map(|_| Port::reserve()).collect::<Result<Vec<_>>>()?;
        let user = |key: &str, secret: &str, actions: &[&str]| json!({"name": key, "credentials": [{"accessKey": key, "secretKey": secret}], "actions": actions});
        let users = [
            user(ADMIN, ADMIN, &["Admin"]),
            user(ACCESS_KEY, SECRET_KEY, &["Read", "Write", "List"]),
            user(READER_ACCESS_KEY, READER_SECRET_KEY, &["Read", "List"]),
        ];
        fs::write(dir.path().join("users.json"), json!({"identities": users}).to_string())?;
        let ca = Ca::new("store-ca")?;
        ca.server("store", &[&address.to_string()])?.write(dir.path(), "tls")?;
        let files = [
            ("dir", ""),
            ("s3.config", "users.json"),
            ("s3.cert.file", "tls.crt"),
            ("s3.key.file", "tls.key"),
            ("s3.localSocket", "s3.sock"),
            ("filer.localSocket", "filer.sock"),
        ];
        let process = Program::new("seaweedfs", &tools::seaweedfs()?, Lifetime::ThisProcess)
            .args([
                "-logtostderr",
                "server",
                "-ip=127.0.0.1",
                "-ip.bind=127.0.0.1",
                "-master.telemetry=false",
            ])
            .args(["-master.peers=none", "-master.volumeSizeLimitMB=1024", "-volume.max=500"])
            .args(["-s3", "-s3.port.iceberg=0", &format!("-s3.ip.bind={address}")])
            .args(PORTS.iter().zip(&ports).map(|(flag, port)| format!("-{flag}={}", port.number())))
            .args(files.map(|(flag, file)| format!("-{flag}={}", dir.path().join(file).display())))
            .start(dir.path())?;
        // SeaweedFS always listens on loopback too, which also works between two management clusters.
        let own_url = format!("http://127.0.0.1:{}", ports[0].number());
        let server = Self { process, dir, address, ports, ca: ca.certificate(), own_url };
        let began = Instant::now();
        while let Err(error) = server.put("testbed-ready", "ready", b"ready") {
            server.process.check()?;
            ensure!(began.elapsed() < Duration::from_mins(3), "SeaweedFS does not become ready: {error}");
            std::thread::sleep(Duration::from_millis(300));
        }
        Ok(server)
    }

    /// The store's URL without TLS.
    pub fn endpoint(&self) -> String {
        format!("http://{}", SocketAddr::new(self.address, self.ports[0].number()))
    }

    /// The store's URL with TLS.
    pub fn tls_endpoint(&self) -> String {
        format!("https://{}", SocketAddr::new(self.address, self.ports[1].number()))
    }

    /// The CA of its certificate, as PEM.
    pub fn ca(&self) -> &str {
        &self.ca
    }

    pub fn create_bucket(&self, bucket: &str) -> Result<()> {
        self.request(bucket, &["--request", "PUT"]).map(drop)
    }

    /// The keys of the first thousand objects in a bucket.
    pub fn list(&self, bucket: &str) -> Result<Vec<String>> {
        let xml = String::from_utf8(self.request(bucket, &[])?)?;
        Ok(xml.split("<Key>").filter_map(|rest| Some(rest.split_once("</Key>")?.0.to_owned())).collect())
    }

    pub fn get(&self, bucket: &str, key: &str) -> Result<Vec<u8>> {
        self.request(&format!("{bucket}/{key}"), &[])
    }

    pub fn put(&self, bucket: &str, key: &str, content: &[u8]) -> Result<()> {
        let file = tempfile::NamedTempFile::new_in(self.dir.path())?;
        fs::write(&file, content)?;
        self.request(&format!("{bucket}/{key}"), &["--upload-file", &file.path().to_string_lossy()]).map(drop)
    }

    /// Runs commands of `weed shell`, one per line, and returns their output.
    pub fn shell(&self, commands: &str) -> Result<String> {
        let file = tempfile::NamedTempFile::new_in(self.dir.path())?;
        fs::write(&file, commands)?;
        let master = format!("-master=127.0.0.1:{}.{}", self.ports[2].number(), self.ports[3].number());
        let mut shell = Command::new(tools::seaweedfs()?);
        output(shell.args(["shell", &master]).env("TMPDIR", self.dir.path()).stdin(file.reopen()?))
    }

    fn request(&self, path: &str, arguments: &[&str]) -> Result<Vec<u8>> {
        let out = Command::new("curl")
            .args(["--silent", "--show-error", "--fail", "--noproxy", "*", "--max-time", "120"])
            .args(["--aws-sigv4", &format!("aws:amz:{REGION}:s3"), "--user", &format!("{ADMIN}:{ADMIN}")])
            .args(["--header", "x-amz-content-sha256: UNSIGNED-PAYLOAD"])
            .arg("--cacert")
            .arg(self.dir.path().join("tls.crt"))
            .args(arguments)
            .arg(format!("{}/{path}", self.own_url))
            .output()?;
        ensure!(out.status.success(), "{path}: {}", String::from_utf8_lossy(&out.stderr));
        Ok(out.stdout)
    }
}

impl Drop for S3 {
    fn drop(&mut self) {
        self.process.stop(Duration::ZERO);
    }
}

/// The path of Debian's `age`.
pub fn age() -> Result<PathBuf> {
    debian::ensure(&["age"])?;
    Ok("/usr/bin/age".into())
}

/// A new identity file from `age-keygen`.
pub fn age_identity() -> Result<String> {
    output(&mut Command::new(age()?.with_file_name("age-keygen")))
}
