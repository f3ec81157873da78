//! Changes kernel settings of this computer, and restores them when nobody needs them any more.
//!
//! Several networks, processes and a management cluster may need the same setting at the same time. So the original
//! values are recorded together with the names of those who need the change.

use super::forwarding;
use super::paths::{self, RUNTIME};
use crate::run::run;
use anyhow::{Context, Result};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

#[derive(Default, Serialize, Deserialize)]
struct Ledger {
    original: BTreeMap<String, String>,
    holders: BTreeMap<String, BTreeSet<String>>,
    /// Whether the test bed has loaded the module br_netfilter.
    #[serde(default)]
    loaded_bridge_filter: bool,
    /// Set if the test bed has turned forwarding on.
    before_forwarding: Option<forwarding::Before>,
}

const FORWARDING: &str = "net.ipv4.ip_forward";
const BRIDGE_FILTERS: [&str; 3] = [
    "net.bridge.bridge-nf-call-iptables",
    "net.bridge.bridge-nf-call-ip6tables",
    "net.bridge.bridge-nf-call-arptables",
];
/// A kubelet sets these for the whole computer, even from within a container.
const SET_BY_KUBELETS: [&str; 6] = [
    "kernel.panic",
    "kernel.panic_on_oops",
    "kernel.keys.root_maxbytes",
    "kernel.keys.root_maxkeys",
    "vm.overcommit_memory",
    "vm.panic_on_oom",
];

/// Prepares the kernel for kubelets and their pods, on this computer or in machines.
pub(crate) fn hold_for_nodes(holder: &str) -> Result<()> {
    remember(holder, &SET_BY_KUBELETS)?;
    // Each node needs a dozen inotify instances, and the default limit is 128.
    hold(
        holder,
        &[
            (FORWARDING, "1"),
            ("fs.inotify.max_user_instances", "8192"),
            ("fs.inotify.max_user_watches", "524288"),
        ],
    )?;
    load_bridge_filter()
}

/// The module would send the traffic of all bridges through the firewall, where Docker's policy drops that of the user's
/// VMs. So it is turned off, and our bridges opt in.
fn load_bridge_filter() -> Result<()> {
    let _lock = paths::registry_lock()?;
    if file(BRIDGE_FILTERS[0]).exists() {
        return Ok(());
    }
    write(&Ledger { loaded_bridge_filter: true, ..read()? })?;
    run("modprobe", &["br_netfilter"]).context("pods need the kernel module br_netfilter")?;
    BRIDGE_FILTERS.iter().try_for_each(|name| set(name, "0"))
}

/// Changes settings until `holder` releases them. A number that is already higher stays.
pub fn hold(holder: &str, settings: &[(&str, &str)]) -> Result<()> {
    let _lock = paths::registry_lock()?;
    let mut ledger = read()?;
    for (name, value) in settings {
        let current = get(name)?;
        if *name == FORWARDING && current == "0" {
            ledger.before_forwarding = Some(forwarding::Before::turning_on()?);
        }
        ledger.original.entry((*name).to_owned()).or_insert_with(|| current.clone());
        ledger.holders.entry(holder.to_owned()).or_default().insert((*name).to_owned());
        write(&ledger)?;
        let higher =
            matches!((current.parse::<i64>(), value.parse::<i64>()), (Ok(is), Ok(want)) if is >= want);
        if !higher && current != *value {
            set(name, value)?;
        }
    }
    Ok(())
}

/// Records the current values of settings that a program of `holder` (such as a kubelet) will change itself, so that
/// [`release`] restores them.
pub fn remember(holder: &str, names: &[&str]) -> Result<()> {
    let _lock = paths::registry_lock()?;
    let mut ledger = read()?;
    for name in names {
        if !file(name).exists() {
            continue;
        }
        let current = get(name)?;
        ledger.original.entry((*name).to_owned()).or_insert(current);
        ledger.holders.entry(holder.to_owned()).or_default().insert((*name).to_owned());
    }
    write(&ledger)
}

/// Releases all settings of `holder`. Those that nobody else holds get their original values back.
pub fn release(holder: &str) -> Result<()> {
    let _lock = paths::registry_lock()?;
    let mut ledger = read()?;
    for name in ledger.holders.remove(holder).unwrap_or_default() {
        if ledger.holders.values().any(|held| held.contains(&name)) {
            continue;
        }
        let original = ledger.original.remove(&name);
        if let Some(before) = ledger.before_forwarding.take_if(|_| name == FORWARDING) {
            before.restore()?;
        } else if let Some(value) = original {
            set(&name, &value)?;
        }
    }
    // Whoever has turned a filter on since needs the module.
    let is_off = |name: &&str| get(name).is_ok_and(|value| value == "0");
    if ledger.holders.is_empty() && ledger.loaded_bridge_filter && BRIDGE_FILTERS.iter().all(is_off) {
        let _ = run("rmmod", &["br_netfilter"]);
    }
    write(&ledger)
}

fn ledger_file() -> PathBuf {
    Path::new(RUNTIME).join("sysctls.json")
}

fn read() -> Result<Ledger> {
    match std::fs::read(ledger_file()) {
        Ok(bytes) => serde_json::from_slice(&bytes).context("parsing sysctls.json"),
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(Ledger::default()),
        Err(error) => Err(error).context("reading sysctls.json"),
    }
}

fn write(ledger: &Ledger) -> Result<()> {
    if ledger.holders.is_empty() && ledger.original.is_empty() {
        let _ = std::fs::remove_file(ledger_file());
        return Ok(());
    }
    paths::replace(&ledger_file(), &serde_json::to_vec_pretty(ledger)?)
}

fn file(name: &str) -> PathBuf {
    Path::new("/proc/sys").join(name.replace('.', "/"))
}

fn get(name: &str) -> Result<String> {
    let value = std::fs::read_to_string(file(name)).with_context(|| format!("reading sysctl {name}"))?;
    Ok(value.trim().to_owned())
}

fn set(name: &str, value: &str) -> Result<()> {
    std::fs::write(file(name), value).with_context(|| format!("setting sysctl {name} to {value}"))
}
