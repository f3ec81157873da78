//! A registry for images on the loopback interface, without TLS.

use std::path::Path;
use std::time::Duration;

use anyhow::Result;
use serde_json::{Value, json};

use crate::process::{Lifetime, Process, Program};
use crate::{Port, debian};

/// The user of a registry with a password.
pub const USER: &str = "tester";
/// The password.
pub const PASSWORD: &str = "open-sesame";
/// The same as bcrypt has hashed it, which is the only form that the registry reads.
const HASHED: &str = "$2b$04$LfiUaEip7HN6n88t2G5MzewnrQmc7v5owXDiwNTD4ckjo2ul80uyG";

/// It is stopped when this value is dropped.
#[derive(Debug)]
pub struct Registry {
    process: Process,
    port: Port,
}

impl Registry {
    /// Its data, log and pid file are in `dir`.
    pub async fn start(dir: &Path) -> Result<Self> {
        Self::with(dir, &json!({})).await
    }

    /// The same, but only for [`USER`].
    pub async fn with_password(dir: &Path) -> Result<Self> {
        let users = dir.join("htpasswd");
        std::fs::write(&users, format!("{USER}:{HASHED}\n"))?;
        Self::with(dir, &json!({"htpasswd": {"realm": "testbed", "path": users}})).await
    }

    async fn with(dir: &Path, auth: &Value) -> Result<Self> {
        let (port, file) = (Port::reserve()?, dir.join("registry.yaml"));
        let config = json!({
            "version": "0.1", "auth": auth, "http": {"addr": format!("127.0.0.1:{}", port.number())},
            "storage": {"filesystem": {"rootdirectory": dir.join("registry")}},
        });
        std::fs::write(&file, config.to_string())?;
        let program = Program::new(
            "registry",
            &debian::unpacked("docker-registry", "usr/bin/docker-registry")?,
            Lifetime::ThisProcess,
        );
        let this = Self { process: program.args([Path::new("serve"), &file]).start(dir)?, port };
        this.process.until_listening(&this.address()).await?;
        Ok(this)
    }

    /// Host and port.
    pub fn address(&self) -> String {
        format!("127.0.0.1:{}", self.port.number())
    }
}

impl Drop for Registry {
    fn drop(&mut self) {
        self.process.stop(Duration::from_secs(5));
    }
}
