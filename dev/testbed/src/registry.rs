//! A registry for images on this computer, without TLS.

use std::net::Ipv4Addr;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result};
use serde_json::{Value, json};

use crate::process::{Lifetime, Process, Program};
use crate::run::output;
use crate::{Port, debian};

/// The user of a registry with a password.
pub const USER: &str = "tester";
pub const PASSWORD: &str = "open-sesame";
/// The password as bcrypt has hashed it, which is the only form that the registry reads.
const HASHED: &str = "$2b$04$LfiUaEip7HN6n88t2G5MzewnrQmc7v5owXDiwNTD4ckjo2ul80uyG";

/// The registry is stopped when this value is dropped.
#[derive(Debug)]
pub struct Registry {
    process: Process,
    host: Ipv4Addr,
    port: Port,
}

impl Registry {
    /// Listens on the loopback interface. Its data, log and pid file are in `dir`.
    pub async fn start(dir: &Path) -> Result<Self> {
        Self::at(Ipv4Addr::LOCALHOST, dir).await
    }

    /// Like `start`, but only for [`USER`].
    pub async fn with_password(dir: &Path) -> Result<Self> {
        Self::with_password_at(Ipv4Addr::LOCALHOST, dir).await
    }

    /// Like `with_password`, at another address of this computer.
    pub async fn with_password_at(host: Ipv4Addr, dir: &Path) -> Result<Self> {
        let users = dir.join("htpasswd");
        std::fs::write(&users, format!("{USER}:{HASHED}\n"))?;
        Self::with(host, dir, &json!({"htpasswd": {"realm": "testbed", "path": users}})).await
    }

    /// Listens at another address of this computer, such as the gateway of hosts.
    pub async fn at(host: Ipv4Addr, dir: &Path) -> Result<Self> {
        Self::with(host, dir, &json!({})).await
    }

    async fn with(host: Ipv4Addr, dir: &Path, auth: &Value) -> Result<Self> {
        let (port, file) = (Port::reserve()?, dir.join("registry.yaml"));
        let config = json!({
            "version": "0.1", "auth": auth, "http": {"addr": format!("{host}:{}", port.number())},
            "storage": {"filesystem": {"rootdirectory": dir.join("registry")}},
        });
        std::fs::write(&file, config.to_string())?;
        let program = Program::new(
            "registry",
            &debian::unpacked("docker-registry", "usr/bin/docker-registry")?,
            Lifetime::ThisProcess,
        );
        let this = Self { process: program.args([Path::new("serve"), &file]).start(dir)?, host, port };
        this.process.until_listening(&this.address()).await?;
        Ok(this)
    }

    /// Host and port.
    pub fn address(&self) -> String {
        format!("{}:{}", self.host, self.port.number())
    }

    /// Stores an archive of [`ImageBuilder`](crate::image::ImageBuilder) where a mirror has it: under its name without
    /// the registry.
    pub fn mirror(&self, archive: &Path) -> Result<()> {
        let layout = tempfile::tempdir()?;
        output(Command::new("tar").arg("-xf").arg(archive).arg("-C").arg(layout.path()))?;
        let index: Value = serde_json::from_slice(&std::fs::read(layout.path().join("index.json"))?)?;
        let field =
            |path: &str| index["manifests"][0].pointer(path).and_then(Value::as_str).unwrap_or_default();
        let name = field("/annotations/io.containerd.image.name").split_once('/');
        let (repository, tag) =
            name.and_then(|(_, rest)| rest.split_once(':')).context("the image has no name")?;
        let url = format!("http://{}/v2/{repository}", self.address());
        let curl = |args: &[&str]| {
            output(Command::new("curl").args(["-sSf", "--noproxy", "*"]).args(args).current_dir(&layout))
        };
        for blob in std::fs::read_dir(layout.path().join("blobs/sha256"))? {
            let sum = blob?.file_name().display().to_string();
            let upload = curl(&["-XPOST", "-w", "%header{location}", &format!("{url}/blobs/uploads/")])?;
            curl(&["-T", &format!("blobs/sha256/{sum}"), &format!("{upload}&digest=sha256:{sum}")])?;
        }
        let manifest = format!("blobs/{}", field("/digest").replace(':', "/"));
        let header = format!("Content-Type: {}", field("/mediaType"));
        curl(&["-T", &manifest, "-H", &header, &format!("{url}/manifests/{tag}")]).map(drop)
    }
}

impl Drop for Registry {
    fn drop(&mut self) {
        self.process.stop(Duration::from_secs(5));
    }
}
