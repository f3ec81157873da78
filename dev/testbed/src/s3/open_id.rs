//! MinIO with an STS that trusts the ServiceAccount tokens of a cluster.

use std::fs;
use std::net::IpAddr;
use std::process::Command;

use anyhow::Result;
use serde_json::{Value, json};

use super::S3;
use crate::process::{Guard, Lifetime, Program};
use crate::run::output;
use crate::run_dir::RunDir;
use crate::{Port, debian};

/// The client ID, which tokens must have as an audience.
pub const AUDIENCE: &str = "sts.amazonaws.com";
/// MinIO derives it from the client ID.
pub const ROLE: &str = "arn:minio:iam:::role/oxnUw3DAuQF1uggjXGxI2AmW8IA";
const POLICY: &str = "backups";

/// Copies of an issuer's two public documents, served on loopback.
pub struct Issuer {
    _server: Guard,
    _dir: RunDir,
    port: Port,
}

impl Issuer {
    /// Takes what the API server has at `/.well-known/openid-configuration` and `/openid/v1/jwks`.
    pub async fn publish(mut configuration: Value, keys: &str) -> Result<Self> {
        let (dir, port) = (RunDir::new("issuer")?, Port::reserve()?);
        let address = format!("127.0.0.1:{}", port.number());
        configuration["jwks_uri"] = json!(format!("http://{address}/jwks"));
        fs::write(dir.path().join("openid-configuration"), configuration.to_string())?;
        fs::write(dir.path().join("jwks"), keys)?;
        let server = Program::new("issuer", &debian::private_binary("busybox")?, Lifetime::ThisProcess)
            .args(["httpd", "-f", "-p", &address, "-h", &dir.path().to_string_lossy()])
            .start(dir.path())?;
        server.until_listening(&address).await?;
        Ok(Self { _server: Guard(server), _dir: dir, port })
    }

    /// Starts MinIO, which gives [`ROLE`] to any token of this issuer with [`AUDIENCE`].
    pub fn minio(&self, address: IpAddr) -> Result<S3> {
        let url = format!("http://127.0.0.1:{}/openid-configuration", self.port.number());
        S3::minio_with(
            address,
            &[
                ("MINIO_IDENTITY_OPENID_CONFIG_URL", &url),
                ("MINIO_IDENTITY_OPENID_CLIENT_ID", AUDIENCE),
                ("MINIO_IDENTITY_OPENID_ROLE_POLICY", POLICY),
            ],
        )
    }
}

impl S3 {
    /// Sets what [`ROLE`] may do.
    pub fn set_role_policy(&self, policy: &str) -> Result<()> {
        let path = format!("minio/admin/v3/add-canned-policy?name={POLICY}");
        self.request(&path, &["--request", "PUT", "--data-binary", policy]).map(drop)
    }

    /// The answer to a signed URL, also if that is an error.
    pub fn follow(&self, url: &str) -> Result<String> {
        let mut curl = Command::new("curl");
        curl.args([
            "--silent",
            "--show-error",
            "--noproxy",
            "*",
            "--max-time",
            "60",
            "--cacert",
            "tls.crt",
            url,
        ]);
        output(curl.current_dir(self.dir.path()))
    }

    /// The server's process, for signals.
    pub fn pid(&self) -> i32 {
        self.process.pid()
    }
}
