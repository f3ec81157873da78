//! MinIO, for what SeaweedFS is not set up for: session tokens, and buckets in host names.

use std::collections::BTreeMap;
use std::fs;
use std::net::{IpAddr, SocketAddr};
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};

use super::{ADMIN, DOMAIN, REGION, S3};
use crate::Port;
use crate::certificates::self_signed;
use crate::process::{Lifetime, Program};
use crate::run::output;
use crate::run_dir::RunDir;

impl S3 {
    /// Starts MinIO with a self-signed certificate. It serves only TLS, and its only users are [`Self::session`]s.
    pub fn minio(address: IpAddr) -> Result<Self> {
        Self::minio_with(address, &[])
    }

    pub(super) fn minio_with(address: IpAddr, variables: &[(&str, &str)]) -> Result<Self> {
        let (dir, ports) = (RunDir::new("minio")?, vec![Port::reserve()?, Port::reserve()?]);
        let pair = self_signed(dir.path(), &format!("IP:{address},DNS:{DOMAIN},DNS:*.{DOMAIN}"))?;
        fs::write(dir.path().join("public.crt"), &pair.certificate)?;
        fs::write(dir.path().join("private.key"), &pair.key)?;
        let listen = SocketAddr::new(address, ports[1].number());
        let program = Program::new("minio", &tools::minio()?, Lifetime::ThisProcess);
        let process = (variables.iter().fold(program, |program, (name, value)| program.env(name, value)))
            .args(["server", "--quiet", "--certs-dir=.", &format!("--address={listen}"), "data"])
            .env("HOME", dir.path())
            .env("MINIO_ROOT_USER", ADMIN)
            .env("MINIO_ROOT_PASSWORD", ADMIN)
            .env("MINIO_DOMAIN", DOMAIN)
            .env("MINIO_BROWSER", "off")
            .env("MINIO_UPDATE", "off")
            .current_dir(dir.path())
            .start(dir.path())?;
        let server =
            Self { process, dir, address, ports, ca: pair.certificate, own_url: format!("https://{listen}") };
        let began = Instant::now();
        while let Err(error) = server.session().and_then(|_| server.create_bucket("testbed-ready")) {
            server.process.check()?;
            ensure!(began.elapsed() < Duration::from_mins(1), "MinIO does not become ready: {error}");
            std::thread::sleep(Duration::from_millis(300));
        }
        Ok(server)
    }

    /// The keys of an S3 Secret with new temporary credentials.
    pub fn session(&self) -> Result<BTreeMap<&'static str, String>> {
        let xml = output(
            Command::new("curl")
                .args([
                    "--silent",
                    "--show-error",
                    "--noproxy",
                    "*",
                    "--max-time",
                    "60",
                    "--cacert",
                    "tls.crt",
                ])
                .args([
                    "--aws-sigv4",
                    &format!("aws:amz:{REGION}:sts"),
                    "--user",
                    &format!("{ADMIN}:{ADMIN}"),
                ])
                .args([
                    "--data",
                    "Action=AssumeRole&Version=2011-06-15&DurationSeconds=14400",
                    &format!("{}/", self.own_url),
                ])
                .current_dir(self.dir.path()),
        )?;
        let mut secret = BTreeMap::from([("ca.crt", self.ca.clone())]);
        for (key, tag) in [
            ("AWS_ACCESS_KEY_ID", "<AccessKeyId>"),
            ("AWS_SECRET_ACCESS_KEY", "<SecretAccessKey>"),
            ("AWS_SESSION_TOKEN", "<SessionToken>"),
        ] {
            let value = xml.split_once(tag).and_then(|(_, rest)| rest.split('<').next());
            secret.insert(key, value.with_context(|| xml.clone())?.to_owned());
        }
        Ok(secret)
    }

    /// One of its endpoints, with [`DOMAIN`] in place of the address.
    pub fn by_name(&self, endpoint: &str) -> String {
        endpoint.replace(&self.address.to_string(), DOMAIN)
    }
}
