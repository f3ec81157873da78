//! Machines that continue to run after the command that started them: `testbed machines up|down|list`.

use super::{Machine, MachineOptions, Network, NetworkOptions, keys, paths, registry};
use anyhow::{Context, Result};
use serde::Serialize;
use sha2::{Digest, Sha256};
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};

/// A machine of the fleet.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct FleetMachine {
    /// Host name.
    pub name: String,
    /// The name of its network, for [`Machine::attach`].
    pub network: String,
    /// The machine's address, which can be reached from this computer.
    pub address: Ipv4Addr,
    pub running: bool,
    /// Public host keys.
    pub host_keys: Vec<String>,
}

/// The private SSH key for all machines of the fleet in `state`.
pub fn ssh_key(state: &Path) -> PathBuf {
    state.join("machines-key")
}

/// The name of the network of the fleet. Each state folder has one.
pub fn network_name(state: &Path) -> Result<String> {
    let full = std::path::absolute(state).with_context(|| format!("resolving {}", state.display()))?;
    Ok(format!("fleet-{}", &hex::encode(Sha256::digest(full.as_os_str().as_encoded_bytes()))[..8]))
}

/// Starts the machines `machine-1`, `machine-2` ... up to `count`, with the options in `template`, and waits until
/// they answer SSH. Existing machines stay, and are started if they are stopped.
pub async fn up(
    count: usize,
    state: &Path,
    internet: bool,
    template: &MachineOptions,
) -> Result<Vec<FleetMachine>> {
    paths::create(state)?;
    let key = keys::ensure_pair(&ssh_key(state))?;
    let name = network_name(state)?;
    let known = registry::find(&name)?.is_some_and(|record| record.detached);
    let network = if known {
        Network::attach(&name)?
    } else {
        let folder = Some(std::path::absolute(state)?.join("machines"));
        let mut network = Network::create(NetworkOptions { name, folder, internet, subnet: None }).await?;
        network.detach()?;
        network
    };
    let existing = network.machines()?;
    let starts = (1..=count).map(|number| {
        let mut options = template.clone();
        options.name = format!("machine-{number}");
        options.authorized_keys.push(key.clone());
        let (network, existing) = (&network, &existing);
        async move {
            let mut machine = if existing.contains(&options.name) {
                let machine = Machine::attach(network.name(), &options.name)?;
                if !machine.is_running()? {
                    machine.start_again().await?;
                }
                machine
            } else {
                Machine::start(network, options).await?
            };
            machine.wait_for_ssh().await?;
            machine.detach();
            anyhow::Ok(())
        }
    });
    futures::future::try_join_all(starts).await?;
    list(state)
}

/// Removes the fleet in `state`, if there is one, and the machines of processes that were killed.
pub async fn down(state: &Path) -> Result<()> {
    super::sweep().await?;
    let name = network_name(state)?;
    if registry::find(&name)?.is_some() {
        Network::attach(&name)?.remove().await?;
    }
    for file in [ssh_key(state), ssh_key(state).with_extension("pub")] {
        match std::fs::remove_file(&file) {
            Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
                return Err(error).with_context(|| format!("removing {}", file.display()));
            }
            _ => {}
        }
    }
    Ok(())
}

/// The machines of the fleet in `state`; none if there is no fleet.
pub fn list(state: &Path) -> Result<Vec<FleetMachine>> {
    let name = network_name(state)?;
    if registry::find(&name)?.is_none() {
        return Ok(Vec::new());
    }
    let network = Network::attach(&name)?;
    network
        .machines()?
        .iter()
        .map(|machine| {
            let machine = Machine::attach(&name, machine)?;
            Ok(FleetMachine {
                name: machine.name().to_owned(),
                network: name.clone(),
                address: machine.address(),
                running: machine.is_running()?,
                host_keys: machine.host_keys()?,
            })
        })
        .collect()
}
