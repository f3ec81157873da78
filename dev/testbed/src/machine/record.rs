//! The record of a machine: enough to start it again or to remove it from another process.

use super::paths;
use super::registry::NetworkRecord;
use anyhow::{Context, Result, bail};
use serde::{Deserialize, Serialize};
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};

/// A file or folder of this computer that is mounted in the machine.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Mount {
    /// Path on this computer.
    pub source: PathBuf,
    /// Path in the machine; created if it does not exist.
    pub target: PathBuf,
    /// Whether the machine cannot write to it.
    pub read_only: bool,
}

/// The content of the `machine.json` of a machine.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct MachineRecord {
    pub name: String,
    pub address: Ipv4Addr,
    pub rootfs: PathBuf,
    pub mounts: Vec<Mount>,
    pub pod_subnet: Option<String>,
}

impl MachineRecord {
    /// The name of its container and of its network namespace.
    pub fn id(&self, network: &NetworkRecord) -> String {
        format!("{}-{}", network.tag(), self.name)
    }

    /// The name of the interface on this computer that is connected to the machine.
    pub fn cable(&self, network: &NetworkRecord) -> String {
        format!("{}v{}", network.tag(), self.address.octets()[3])
    }

    pub fn folder(&self, network: &NetworkRecord) -> PathBuf {
        network.folder.join(&self.name)
    }

    pub fn save(&self, network: &NetworkRecord) -> Result<()> {
        let folder = self.folder(network);
        paths::create(&folder)?;
        paths::replace(&folder.join("machine.json"), &serde_json::to_vec_pretty(self)?)
    }
}

/// All machines of the network, sorted by name.
pub(super) fn all(network: &NetworkRecord) -> Result<Vec<MachineRecord>> {
    let mut found = Vec::new();
    let entries = match std::fs::read_dir(&network.folder) {
        Ok(entries) => entries,
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(found),
        Err(error) => return Err(error).with_context(|| format!("reading {}", network.folder.display())),
    };
    for entry in entries {
        let file = entry?.path().join("machine.json");
        if file.is_file() {
            found.push(read(&file)?);
        }
    }
    found.sort_by(|one: &MachineRecord, other| one.name.cmp(&other.name));
    Ok(found)
}

pub(super) fn find(network: &NetworkRecord, name: &str) -> Result<MachineRecord> {
    let file = network.folder.join(name).join("machine.json");
    if !file.is_file() {
        bail!("network {} has no machine {name:?}", network.name);
    }
    read(&file)
}

fn read(file: &Path) -> Result<MachineRecord> {
    let bytes = std::fs::read(file).with_context(|| format!("reading {}", file.display()))?;
    serde_json::from_slice(&bytes).with_context(|| format!("parsing {}", file.display()))
}

/// Checks a name. It is used for host names, files and containers.
pub(super) fn check_name(what: &str, name: &str) -> Result<()> {
    let legal = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
    if name.is_empty()
        || name.len() > 40
        || !name.bytes().all(legal)
        || name.starts_with('-')
        || name.ends_with('-')
    {
        bail!(
            "{what} name {name:?}: expected 1 to 40 lower-case letters, digits and dashes, without a dash at either end"
        );
    }
    Ok(())
}

/// Runs `runc` with the state folder of the test bed.
pub(super) fn runc(arguments: &[&str]) -> Result<String> {
    let all: Vec<&str> = ["--root", paths::RUNC].into_iter().chain(arguments.iter().copied()).collect();
    crate::run::run(crate::debian::private_binary("runc")?, &all)
}
