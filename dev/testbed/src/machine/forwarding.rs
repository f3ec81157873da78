//! What turning on IPv4 forwarding entails on a computer that had it off.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::Result;
use serde::{Deserialize, Serialize};

use super::{paths, shell};

const TABLE: &str = "ip k0smotron-forwarding";

/// The state to return to.
#[derive(Serialize, Deserialize)]
pub(super) struct Before {
    /// The sysctls that the kernel overwrites whenever `ip_forward` changes.
    files: BTreeMap<PathBuf, String>,
    bridges: BTreeSet<String>,
}

impl Before {
    /// Records it, and keeps the computer from becoming a router for its neighbours.
    pub(super) fn turning_on() -> Result<Self> {
        let (devices, bridges) = (Path::new("/proc/sys/net/ipv4/conf"), bridges_of_the_user()?);
        let mut files = BTreeMap::new();
        let mut rules = vec![
            format!("add table {TABLE}"),
            format!("add chain {TABLE} forward {{ type filter hook forward priority filter; }}"),
            format!("add rule {TABLE} forward ct state established,related accept"),
            // The published ports of a Docker that starts later.
            format!("add rule {TABLE} forward ct status dnat accept"),
        ];
        for name in paths::names(devices)? {
            let file =
                devices.join(&name).join(if name == "all" { "accept_redirects" } else { "forwarding" });
            let Ok(value) = fs::read_to_string(&file) else { continue };
            let is_inside =
                ["all", "default", "lo"].contains(&&*name) || is_ours(&name) || bridges.contains(&name);
            if value.trim() == "0" && !is_inside {
                rules.push(format!("add rule {TABLE} forward iifname {name:?} drop"));
            }
            files.insert(file, value);
        }
        shell::run("nft", &[&rules.join("\n")])?;
        Ok(Self { files, bridges })
    }

    /// Turns forwarding off again, unless Docker or libvirt has started since and relies on it.
    pub(super) fn restore(self) -> Result<()> {
        if let Some(bridge) = bridges_of_the_user()?.difference(&self.bridges).next() {
            eprintln!("testbed: net.ipv4.ip_forward stays on, because the new bridge {bridge} may need it");
        } else {
            fs::write("/proc/sys/net/ipv4/ip_forward", "0")?;
            for (file, value) in self.files {
                // The device may be gone.
                let _ = fs::write(file, value);
            }
        }
        super::firewall::remove_table(TABLE)
    }
}

fn is_ours(device: &str) -> bool {
    device.starts_with("k0s")
}

fn bridges_of_the_user() -> Result<BTreeSet<String>> {
    let devices = Path::new("/sys/class/net");
    let is_theirs = |name: &String| !is_ours(name) && devices.join(name).join("bridge").exists();
    Ok(paths::names(devices)?.into_iter().filter(is_theirs).collect())
}
