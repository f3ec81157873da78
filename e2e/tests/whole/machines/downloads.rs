//! A file server from which the hosts of a pool download k0s.

use std::net::Ipv4Addr;
use std::os::unix::fs::symlink;

use anyhow::{Result, ensure};
use e2e::k0s::K0s;
use e2e::pool::Pool;
use serde_json::{Value, json};
use testbed::tools::{architecture, pages};

use crate::support::TestRun;

/// The k0s in the default directory is a read-only mount.
pub const INSTALL_DIR: &str = "/usr/local/sbin";

pub struct Downloads {
    pub server: String,
    /// The version and the checksum of each k0s.
    offered: Vec<(String, String)>,
}

impl Downloads {
    pub async fn of(run: &TestRun, pool: &Pool, programs: &[&K0s]) -> Result<Self> {
        Self::at(run, pool.balancer.address(), programs).await
    }

    pub async fn at(run: &TestRun, address: Ipv4Addr, programs: &[&K0s]) -> Result<Self> {
        let folder = run.folder(&format!("{}/downloads", run.namespace))?;
        let mut offered = Vec::new();
        for k0s in programs {
            let file = folder.join(format!("k0s-{}-{}", k0s.version, architecture()));
            let _ = std::fs::remove_file(&file);
            symlink(k0s.binary.canonicalize()?, &file)?;
            // A development build would need ten times as long.
            let sum = tokio::process::Command::new("sha256sum").arg(file).output().await?;
            ensure!(sum.status.success(), "sha256sum: {}", String::from_utf8_lossy(&sum.stderr));
            offered.push((k0s.version.clone(), String::from_utf8(sum.stdout)?.chars().take(64).collect()));
        }
        let server = pages::serve_at(address, &folder, |_| pages::Behaviour::Answer)?;
        Ok(Self { server, offered })
    }

    /// Changes the spec of a worker, or `k0sConfigSpec`, so that hosts download the version of their Machine.
    pub fn instead_of_installed(&self, spec: &mut Value) {
        spec["preInstalledK0s"] = json!(false);
        spec["k0sInstallDir"] = json!(INSTALL_DIR);
        spec["downloadURL"] = json!(url(&self.server));
    }

    /// The same as the value of the variable `k0s` of the shipped classes.
    pub fn variable(&self) -> Value {
        variable_for(&self.server)
    }

    /// Changes the spec of a control plane, or a patch for it, so that it downloads and checks this k0s.
    pub fn choose(&self, k0s: &K0s, spec: &mut Value) {
        let sum = self.offered.iter().find_map(|(version, sum)| (*version == k0s.version).then_some(sum));
        spec["version"] = json!(k0s.version);
        self.instead_of_installed(&mut spec["k0sConfigSpec"]);
        spec["k0sConfigSpec"]["downloadSHA256"] = json!({architecture(): sum});
    }
}

/// The variable `k0s` for downloads from this server.
pub fn variable_for(server: &str) -> Value {
    json!({"downloadURL": url(server), "installDir": INSTALL_DIR})
}

fn url(server: &str) -> String {
    format!("{server}/k0s-{{version}}-{{arch}}")
}
