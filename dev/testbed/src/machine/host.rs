//! The type [`Machine`], which tests and the quickstart use.

use super::network::{self, Network};
use super::options::MachineOptions;
use super::record::{self, MachineRecord};
use super::registry::{self, NetworkRecord};
use super::{container, disk, ignition, paths, rootfs};
use anyhow::{Context, Result, bail};
use std::net::Ipv4Addr;
use std::path::PathBuf;
use std::time::Duration;

/// A host with systemd, sshd and cloud-init. It is removed when this value is dropped, unless it was attached or
/// detached.
#[derive(Debug)]
pub struct Machine {
    record: MachineRecord,
    network: NetworkRecord,
    owned: bool,
}

impl Machine {
    /// Creates and boots a machine. Use [`wait_for_ssh`](Self::wait_for_ssh) to wait until it answers.
    pub async fn start(network: &Network, options: MachineOptions) -> Result<Self> {
        let network = network.record.clone();
        tokio::task::spawn_blocking(move || start(network, &options)).await?
    }

    /// Finds a machine that another process has created. It is not removed when this value is dropped.
    pub fn attach(network: &str, name: &str) -> Result<Self> {
        let network =
            registry::find(network)?.with_context(|| format!("there is no machine network {network:?}"))?;
        let record = record::find(&network, name)?;
        Ok(Self { record, network, owned: false })
    }

    /// Keeps the machine until its network is removed.
    pub fn detach(&mut self) {
        self.owned = false;
    }

    /// The machine's host name.
    pub fn name(&self) -> &str {
        &self.record.name
    }

    /// The machine's address, which never changes.
    pub fn address(&self) -> Ipv4Addr {
        self.record.address
    }

    /// The subnet of its pods, if it was started with a pod network.
    pub fn pod_subnet(&self) -> Option<&str> {
        self.record.pod_subnet.as_deref()
    }

    /// The machine's public host keys, for example `ssh-ed25519 AAAA... root@name`.
    pub fn host_keys(&self) -> Result<Vec<String>> {
        disk::host_keys(&self.folder())
    }

    /// Replaces the host keys of a running machine, as if the host had been reinstalled or impersonated, and returns
    /// the new ones.
    pub async fn rotate_host_keys(&self) -> Result<Vec<String>> {
        let (folder, name) = (self.folder(), self.record.name.clone());
        let files = tokio::task::spawn_blocking(move || disk::new_host_keys(&folder, &name)).await??;
        for (path, content) in files {
            self.write_file(&path, &content).await?;
        }
        self.exec("systemctl restart ssh").await?;
        self.host_keys()
    }

    /// Kills all processes, as a loss of power would. The disk stays.
    pub async fn kill(&self) -> Result<()> {
        let id = self.id();
        tokio::task::spawn_blocking(move || container::kill(&id)).await?
    }

    /// Shuts the machine down properly, as `poweroff` would. The disk stays.
    pub async fn power_off(&self) -> Result<()> {
        let id = self.id();
        tokio::task::spawn_blocking(move || {
            // 38 is SIGRTMIN+4, with which systemd starts poweroff.target.
            record::runc(&["kill", &id, "38"])?;
            // Without quorum, k0s waits for each of its components in turn. systemd gives a service 90 s.
            container::await_end(&id, Duration::from_mins(2))?;
            container::kill(&id)
        })
        .await?
    }

    /// Boots a stopped machine from its disk.
    pub async fn start_again(&self) -> Result<()> {
        let (record, network) = (self.record.clone(), self.network.clone());
        tokio::task::spawn_blocking(move || container::boot(&record, &network)).await?
    }

    /// Whether the machine is running or paused.
    pub fn is_running(&self) -> Result<bool> {
        Ok(container::state(&self.id())?.is_some_and(|state| state.status != "stopped"))
    }

    /// Disconnects the network cable.
    pub async fn unplug(&self) -> Result<()> {
        let (record, network) = (self.record.clone(), self.network.clone());
        tokio::task::spawn_blocking(move || container::unplug(&record, &network)).await?
    }

    /// Connects the network cable again. Packets pass when this returns.
    pub async fn plug(&self) -> Result<()> {
        let (record, network) = (self.record.clone(), self.network.clone());
        tokio::task::spawn_blocking(move || container::plug(&record, &network)).await?
    }

    /// Suspends all processes: connections stay open, but nothing answers.
    pub async fn pause(&self) -> Result<()> {
        let id = self.id();
        tokio::task::spawn_blocking(move || record::runc(&["pause", &id]).map(drop)).await?
    }

    /// Resumes the processes after [`pause`](Self::pause).
    pub async fn resume(&self) -> Result<()> {
        let id = self.id();
        tokio::task::spawn_blocking(move || record::runc(&["resume", &id]).map(drop)).await?
    }

    /// Removes the machine and its disk.
    pub async fn remove(mut self) -> Result<()> {
        self.owned = false;
        let (record, network) = (self.record.clone(), self.network.clone());
        tokio::task::spawn_blocking(move || container::remove(&record, &network)).await?
    }

    pub(super) fn id(&self) -> String {
        self.record.id(&self.network)
    }

    pub(super) fn folder(&self) -> PathBuf {
        self.record.folder(&self.network)
    }
}

impl Drop for Machine {
    fn drop(&mut self) {
        // The machine may already have been removed together with its network.
        if self.owned
            && self.folder().exists()
            && let Err(error) = container::remove(&self.record, &self.network)
        {
            eprintln!("testbed: removing machine {}: {error:#}", self.name());
        }
    }
}

fn start(network: NetworkRecord, options: &MachineOptions) -> Result<Machine> {
    record::check_name("machine", &options.name)?;
    for mount in &options.mounts {
        if !mount.source.exists() {
            bail!(
                "mount of machine {}: {} does not exist on this computer",
                options.name,
                mount.source.display()
            );
        }
    }
    let rootfs = rootfs::ensure_blocking()?;
    let record = {
        let _lock = paths::registry_lock()?;
        let others = record::all(&network)?;
        if others.iter().any(|other| other.name == options.name) {
            bail!("network {} already has a machine {:?}", network.name, options.name);
        }
        let address = network::choose_address(&network, options.ip, &others)?;
        let record = MachineRecord {
            name: options.name.clone(),
            address,
            rootfs,
            mounts: options.mounts.clone(),
            pod_subnet: options.pod_network.then(|| network::pod_subnet(address)),
        };
        record.save(&network)?;
        record
    };
    // From here on the machine is removed if anything fails, because this value is dropped.
    let machine = Machine { record, network, owned: true };
    let folder = machine.folder();
    disk::mount(&machine.record, &folder)?;
    disk::write_files(&machine.record, &machine.network, &folder, options)?;
    if let Some(config) = &options.ignition {
        ignition::run(&folder, config)?;
    }
    container::boot(&machine.record, &machine.network)?;
    Ok(machine)
}
