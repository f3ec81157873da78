//! The network of machines: a bridge that connects them with each other and with this computer.

use super::record::{self, MachineRecord};
use super::registry::{self, NetworkRecord};
use super::{firewall, mounts, packages, paths, shell, sweep, sysctls};
use anyhow::{Context, Result, bail};
use std::fs::File;
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};

/// Options of a network.
#[derive(Clone, Debug, Default)]
pub struct NetworkOptions {
    /// The network's name, unique on this computer: letters, digits and dashes.
    pub name: String,
    /// The network's subnet, for example `10.213.7.0/24`. Default: a free /24 of 10.213.0.0/16.
    pub subnet: Option<String>,
    /// The folder for the disks of machines, which is deleted together with the network. Default: `machines/<name>`
    /// in the cache folder.
    pub folder: Option<PathBuf>,
    /// Whether machines can reach other computers, with the address of this one. Otherwise such connections fail at
    /// once.
    pub internet: bool,
}

/// A network of machines. Unless it was [detached](Network::detach), it is removed together with its machines when
/// this value is dropped.
#[derive(Debug)]
pub struct Network {
    pub(super) record: NetworkRecord,
    /// The lock, which is held while this process owns the network.
    owner: Option<File>,
}

impl Network {
    /// Creates the network, after removing what ended processes have left.
    pub async fn create(options: NetworkOptions) -> Result<Self> {
        tokio::task::spawn_blocking(move || create(options)).await?
    }

    /// Creates a network with a unique name and a free subnet, for one test.
    pub async fn scratch() -> Result<Self> {
        use std::sync::atomic::{AtomicU32, Ordering};
        static COUNT: AtomicU32 = AtomicU32::new(0);
        let name = format!("scratch-{}-{}", std::process::id(), COUNT.fetch_add(1, Ordering::Relaxed));
        Self::create(NetworkOptions { name, ..NetworkOptions::default() }).await
    }

    /// Finds a detached network by name. It is not removed when this value is dropped.
    pub fn attach(name: &str) -> Result<Self> {
        let record = registry::find(name)?.with_context(|| {
            format!("there is no machine network {name:?}; `testbed machines up` creates one")
        })?;
        Ok(Self { record, owner: None })
    }

    /// Keeps the network and its machines after the end of this process.
    pub fn detach(&mut self) -> Result<()> {
        let _lock = paths::registry_lock()?;
        self.record.detached = true;
        registry::save(&self.record)?;
        self.owner = None;
        Ok(())
    }

    /// Removes all machines and then the network; an error names what could not be removed.
    pub async fn remove(mut self) -> Result<()> {
        let owner = self.owner.take();
        let record = self.record.clone();
        tokio::task::spawn_blocking(move || {
            let result = sweep::remove_network(&record);
            drop(owner);
            result
        })
        .await?
    }

    /// Like `remove`, for a detached network, without a runtime.
    pub(crate) fn remove_blocking(&self) -> Result<()> {
        sweep::remove_network(&self.record)
    }

    pub fn name(&self) -> &str {
        &self.record.name
    }

    /// The address of this computer in the network. Machines reach servers there that listen on all addresses.
    pub fn gateway(&self) -> Ipv4Addr {
        self.record.gateway
    }

    /// From now on no connection can be opened from this subnet into the network. The other way stays open.
    pub fn drop_connections_from(&self, subnet: &str) -> Result<()> {
        firewall::drop_connections_from(&self.record, subnet)
    }

    /// From now on these addresses reach the machines, but not the load balancer on the gateway.
    pub fn hide_gateway_from(&self, subnet: &str) -> Result<()> {
        firewall::hide_gateway_from(&self.record, subnet)
    }

    /// The name of the bridge interface.
    pub fn bridge(&self) -> String {
        self.record.bridge()
    }

    /// Nine characters with which the names of all kernel objects of this network begin.
    pub fn tag(&self) -> String {
        self.record.tag()
    }

    /// The folder with the disks of the machines.
    pub fn folder(&self) -> &std::path::Path {
        &self.record.folder
    }

    /// Names of the machines in this network, sorted.
    pub fn machines(&self) -> Result<Vec<String>> {
        Ok(record::all(&self.record)?.into_iter().map(|machine| machine.name).collect())
    }
}

impl Drop for Network {
    fn drop(&mut self) {
        let Some(_owner) = self.owner.take() else { return };
        if let Err(error) = sweep::remove_network(&self.record) {
            eprintln!("testbed: removing network {}: {error:#}", self.record.name);
        }
    }
}

fn create(options: NetworkOptions) -> Result<Network> {
    packages::ensure()?;
    record::check_name("network", &options.name)?;
    sweep::sweep_blocking()?;
    let folder = match options.folder {
        Some(folder) => folder,
        None => tools::own_cache_dir()?.join("machines").join(&options.name),
    };
    let network = {
        let _lock = paths::registry_lock()?;
        let known = registry::all()?;
        let used = known.iter().find(|record| record.folder == folder);
        if let Some(record) = used.filter(|record| record.name != options.name) {
            bail!("folder {} is used by machine network {:?}; choose another", folder.display(), record.name);
        }
        if known.iter().any(|record| record.name == options.name) {
            bail!("machine network {:?} already exists; attach to it, or remove it first", options.name);
        }
        let (gateway, prefix) = match &options.subnet {
            Some(text) => parse(text)?,
            None => free(&known)?,
        };
        empty(&folder)?;
        let record = NetworkRecord {
            name: options.name,
            folder,
            gateway,
            prefix,
            internet: options.internet,
            detached: false,
        };
        let owner =
            registry::own(&record.name)?.context("the lock of a network exists without its record")?;
        registry::save(&record)?;
        Network { record, owner: Some(owner) }
    };
    // From here on the network is removed if anything fails, because this value is dropped.
    sysctls::hold_for_nodes(&network.record.tag())?;
    bridge(&network.record)?;
    firewall::open(&network.record)?;
    Ok(network)
}

/// Creates the folder, or removes the disks of machines that ended with a reboot of this computer. The folder is
/// deleted together with the network, so it must not contain anything else.
fn empty(folder: &Path) -> Result<()> {
    for name in paths::names(folder)? {
        let disk = folder.join(&name);
        if !disk.join("machine.json").is_file() {
            bail!(
                "folder {} contains {name:?}, which is not a machine; choose an empty folder",
                folder.display()
            );
        }
        mounts::remove(&disk)?;
    }
    paths::create(folder)
}

fn parse(text: &str) -> Result<(Ipv4Addr, u8)> {
    let wrong =
        || format!("subnet {text:?}: expected a prefix length from 24 to 28, for example 10.213.7.0/24");
    let (address, prefix) = text.split_once('/').with_context(wrong)?;
    let address: Ipv4Addr = address.parse().with_context(wrong)?;
    let prefix: u8 = prefix.parse().with_context(wrong)?;
    if !(24..=28).contains(&prefix) {
        bail!(wrong());
    }
    Ok((Ipv4Addr::from((u32::from(address) & registry::mask(prefix)) + 1), prefix))
}

/// The first /24 of 10.213.0.0/16 that is used neither by another machine network nor by a route of this computer.
fn free(known: &[NetworkRecord]) -> Result<(Ipv4Addr, u8)> {
    let routes = shell::run("ip", &["-4", "route", "show", "table", "all"])?;
    let taken = |third: u8| {
        let base = u32::from(Ipv4Addr::new(10, 213, third, 0));
        known.iter().any(|record| record.overlaps(base, 24)) || routes.contains(&format!("10.213.{third}."))
    };
    let third = (0..=255).find(|third| !taken(*third)).context("no free /24 left in 10.213.0.0/16")?;
    Ok((Ipv4Addr::new(10, 213, third, 1), 24))
}

/// The subnet for the pods of a machine, with 62 addresses. This computer has a route to each of them, so they must
/// be different. They are taken from 100.64.0.0/10, which is neither public nor used in private networks, and which
/// has room for one subnet for each address of a machine.
pub(crate) fn pod_subnet(machine: Ipv4Addr) -> String {
    let [_, _, network, host] = machine.octets();
    let base = Ipv4Addr::from(
        u32::from(Ipv4Addr::new(100, 64, 0, 0)) | u32::from(network) << 14 | u32::from(host) << 6,
    );
    format!("{base}/26")
}

/// A MAC address that is derived from the IP address. If a machine got a new one each time it is started, it could
/// not be reached until the neighbour tables of the others expire.
pub(super) fn mac(address: Ipv4Addr) -> String {
    let [a, b, c, d] = address.octets();
    format!("02:6b:{a:02x}:{b:02x}:{c:02x}:{d:02x}")
}

fn bridge(record: &NetworkRecord) -> Result<()> {
    let (name, gateway, prefix) = (record.bridge(), record.gateway, record.prefix);
    // With an explicit MAC address, because the bridge would otherwise change its address when machines come and go.
    let script = format!(
        "link add {name} address {mac} type bridge nf_call_iptables 1\naddr add {gateway}/{prefix} dev {name}\nlink set {name} up\n",
        mac = mac(gateway)
    );
    shell::feed("ip", &["-batch", "-"], &script).map(drop)
}

/// Chooses the address of a machine: the desired one, or the lowest free one from `.10` on.
pub(super) fn choose_address(
    network: &NetworkRecord,
    desired: Option<Ipv4Addr>,
    others: &[MachineRecord],
) -> Result<Ipv4Addr> {
    let taken =
        |address: Ipv4Addr| address == network.gateway || others.iter().any(|other| other.address == address);
    match desired {
        Some(address) if !network.contains(address) => {
            bail!(
                "address {address} is outside of network {} ({}/{})",
                network.name,
                network.gateway,
                network.prefix
            )
        }
        Some(address) if taken(address) => {
            bail!("address {address} is already used in network {}", network.name)
        }
        Some(address) => Ok(address),
        None => {
            let last = network.base() | !registry::mask(network.prefix);
            (network.base() + 10..last)
                .map(Ipv4Addr::from)
                .find(|address| !taken(*address))
                .with_context(|| format!("network {} has no free address", network.name))
        }
    }
}
