//! Starts and stops the container of a machine, and its network connection: a veth pair, called the cable.

use super::record::{MachineRecord, runc};
use super::registry::NetworkRecord;
use super::{disk, mounts, network, oci, paths, shell};
use crate::cluster::cgroups::{self, Weight};
use anyhow::{Context, Result, bail};
use serde::Deserialize;
use std::fmt::Write;
use std::fs::File;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

/// How long the processes of a machine may take to end after they were killed. If they need longer, one hangs in the
/// kernel.
const KILL_TIMEOUT: Duration = Duration::from_secs(30);

/// The state of a container according to runc.
#[derive(Debug, Deserialize)]
pub(super) struct State {
    pub status: String,
    pub pid: u32,
}

/// The state of a container; `None` if it does not exist.
pub(super) fn state(id: &str) -> Result<Option<State>> {
    match runc(&["state", id]) {
        Ok(text) => Ok(Some(serde_json::from_str(&text).context("parsing runc's state")?)),
        Err(error) if format!("{error:#}").contains("does not exist") => Ok(None),
        Err(error) => Err(error),
    }
}

/// Boots the machine from its disk, with a new network namespace.
pub(super) fn boot(machine: &MachineRecord, network: &NetworkRecord) -> Result<()> {
    let id = machine.id(network);
    match state(&id)? {
        Some(state) if state.status == "stopped" => drop(runc(&["delete", &id])?),
        Some(state) => {
            bail!("machine {} is {}; kill it before you start it again", machine.name, state.status)
        }
        None => {}
    }
    let folder = machine.folder(network);
    disk::mount(machine, &folder)?;
    oci::write(machine, network, &folder)?;
    disconnect(&id, &machine.cable(network))?;
    connect(machine, network)?;
    let console =
        File::create(folder.join("bundle/console.log")).context("creating the machine's console.log")?;
    let status = Command::new(crate::debian::private_binary("runc")?)
        .args(["--root", paths::RUNC, "run", "--detach", "--bundle"])
        .arg(folder.join("bundle"))
        .arg(&id)
        .stdin(Stdio::null())
        .stdout(console.try_clone()?)
        .stderr(console)
        .status()
        .context("starting runc")?;
    if !status.success() {
        let output = std::fs::read_to_string(folder.join("bundle/console.log")).unwrap_or_default();
        bail!("runc could not start machine {}: {}", machine.name, output.trim());
    }
    // Controllers lose their leases if tests that run beside them take the processors.
    cgroups::weigh(&network.tag(), Weight { v1: 8, v2: 1 })
}

fn connect(machine: &MachineRecord, network: &NetworkRecord) -> Result<()> {
    let (id, cable, bridge) = (machine.id(network), machine.cable(network), network.bridge());
    let (address, prefix, gateway) = (machine.address, network.prefix, network.gateway);
    let mac = network::mac(address);
    shell::run("ip", &["netns", "add", &id])?;
    // The interface is called eth0, because k0s ignores veth* when it determines its address.
    let mut outside = format!(
        "link add {cable} type veth peer name eth0 address {mac} netns {id}\n\
         link set {cable} master {bridge} up\n"
    );
    if let Some(subnet) = &machine.pod_subnet {
        // Pods of different machines reach each other through this computer.
        let _ = writeln!(outside, "route replace {subnet} via {address} dev {bridge}");
    }
    shell::feed("ip", &["-batch", "-"], &outside)?;
    let inside = format!(
        "link set lo up\naddr add {address}/{prefix} dev eth0\nlink set eth0 up\nroute add default via {gateway}\n"
    );
    shell::feed("ip", &["-netns", &id, "-batch", "-"], &inside).map(drop)
}

/// Removes the cable and the network namespace, if they exist.
pub(super) fn disconnect(id: &str, cable: &str) -> Result<()> {
    if Path::new("/sys/class/net").join(cable).exists() {
        shell::run("ip", &["link", "delete", cable])?;
    }
    if Path::new("/run/netns").join(id).exists() {
        shell::run("ip", &["netns", "delete", id])?;
    }
    Ok(())
}

/// Disconnects the cable of the machine.
pub(super) fn unplug(machine: &MachineRecord, network: &NetworkRecord) -> Result<()> {
    shell::run("ip", &["link", "set", &machine.cable(network), "down"]).map(drop)
}

/// Connects the cable again. Packets pass when this returns.
pub(super) fn plug(machine: &MachineRecord, network: &NetworkRecord) -> Result<()> {
    let (cable, bridge, address) = (machine.cable(network), network.bridge(), machine.address.to_string());
    shell::run("ip", &["link", "set", &cable, "up"])?;
    let state = Path::new("/sys/class/net").join(&cable).join("operstate");
    let start = Instant::now();
    while std::fs::read_to_string(&state).context("reading the cable's state")?.trim() != "up" {
        // The kernel detects the connection within a second.
        if start.elapsed() > Duration::from_secs(10) {
            bail!("the network connection of machine {} does not come up", machine.name);
        }
        std::thread::sleep(Duration::from_millis(20));
    }
    // Failed connections have left an entry in the neighbour table, which would block new ones for some seconds.
    shell::run("ip", &["neigh", "flush", "to", &address, "dev", &bridge])?;
    if let Some(subnet) = &machine.pod_subnet {
        shell::run("ip", &["route", "replace", subnet, "via", &address, "dev", &bridge])?;
    }
    Ok(())
}

/// Kills all processes, as a loss of power would. They have ended when this returns.
pub(super) fn kill(id: &str) -> Result<()> {
    let start = Instant::now();
    while let Some(now) = state(id)? {
        if now.status == "stopped" {
            return runc(&["delete", id]).map(drop);
        }
        // The container may end before the signal is sent, so an error matters only if it keeps running.
        let mut outcome = runc(&["kill", id, "KILL"]);
        if now.status == "paused" {
            // A paused process ends only when it is resumed.
            outcome = outcome.and(runc(&["resume", id]));
        }
        if start.elapsed() > KILL_TIMEOUT * crate::timeout::factor() {
            outcome?;
            bail!("container {id} is still running {} s after it was killed", start.elapsed().as_secs());
        }
        std::thread::sleep(Duration::from_millis(20));
    }
    Ok(())
}

/// Waits until the first process of the container has ended.
pub(super) fn await_end(id: &str, timeout: Duration) -> Result<()> {
    let start = Instant::now();
    while state(id)?.is_some_and(|state| state.status != "stopped") {
        if start.elapsed() > timeout {
            bail!("container {id} is still running {} s after it was told to shut down", timeout.as_secs());
        }
        std::thread::sleep(Duration::from_millis(50));
    }
    Ok(())
}

/// Removes the machine and its disk.
pub(super) fn remove(machine: &MachineRecord, network: &NetworkRecord) -> Result<()> {
    let id = machine.id(network);
    kill(&id)?;
    disconnect(&id, &machine.cable(network))?;
    mounts::remove(&machine.folder(network))
}

/// Names of the containers of the test bed. They are read from the folder of runc, because `runc list` fails if one
/// disappears at the same time.
pub(super) fn all() -> Result<Vec<String>> {
    paths::names(Path::new(paths::RUNC))
}
