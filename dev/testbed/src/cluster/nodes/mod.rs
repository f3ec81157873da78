//! Nodes that are machines, so that they can die. Once a cluster has one, this computer gets no new pods.
//!
//! Their pods reach each other through this computer and without NAT, because etcd checks the addresses of its peers.
//! Load balancers stay on this computer, and so outlive every node.

mod setup;

use std::fs;
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use futures::future::try_join_all;

use super::{Cluster, NODE, start};
use crate::machine::{Machine, Network, NetworkOptions};

/// The label with a node's zone.
pub const ZONE_LABEL: &str = "topology.kubernetes.io/zone";
/// The zones over which nodes are spread.
pub const ZONES: [&str; 3] = ["a", "b", "c"];
const NETWORK: &str = "management-nodes";

/// A node, named `node-<number>-<zone>`. No number or address is used twice.
#[derive(Debug)]
pub struct Node {
    /// The node's host, which can also be unplugged.
    pub machine: Machine,
}

impl Node {
    pub fn name(&self) -> &str {
        self.machine.name()
    }

    pub fn zone(&self) -> &str {
        self.name().rsplit('-').next().unwrap_or_default()
    }

    /// Ends all its processes. The cable goes first, or the kernel would tell their peers.
    pub async fn cut_power(&self) -> Result<()> {
        self.machine.unplug().await?;
        self.machine.kill().await
    }

    /// Boots it after a power cut, or plugs it in again.
    pub async fn bring_back(&self) -> Result<()> {
        if !self.machine.is_running()? {
            self.machine.start_again().await?;
        }
        self.machine.plug().await
    }
}

impl Cluster {
    /// The nodes beside this computer.
    pub fn nodes(&self) -> Result<Vec<Node>> {
        let Some(network) = network(&self.dir()) else { return Ok(Vec::new()) };
        network.machines()?.iter().map(|name| Ok(Node { machine: Machine::attach(NETWORK, name)? })).collect()
    }

    /// The node with this name.
    pub fn node(&self, name: &str) -> Result<Node> {
        let found = self.nodes()?.into_iter().find(|node| node.name() == name);
        found.with_context(|| format!("there is no node {name:?}; see `testbed nodes list`"))
    }

    /// Adds a node for each of these zones, and waits until they are Ready. They get the images that were imported since
    /// the first call.
    pub async fn add_nodes(&self, zones: &[&str]) -> Result<Vec<Node>> {
        let dir = self.dir();
        let network = match network(&dir) {
            Some(network) => network,
            None => self.prepare_for_nodes().await?,
        };
        let (client, earlier) = (self.client().await?, fs::read_dir(settings(&dir))?.count());
        try_join_all(zones.iter().zip(u32::try_from(earlier)? + 1..).map(async |(zone, number)| {
            let name = format!("node-{number}-{zone}");
            let address = Ipv4Addr::from_bits(network.gateway().to_bits() + 9 + number);
            let options = setup::options(self, &name, zone, address)?;
            let mut machine = Machine::start(&network, options).await?;
            machine.detach();
            machine.wait_for_ssh().await?;
            machine.exec("systemctl enable --now kubelet kube-proxy").await?;
            start::node_ready(&client, &name, || Ok(())).await.context(name)?;
            Ok(Node { machine })
        }))
        .await
    }

    /// Adds a node in the zone of this one, which is then removed with its Node and its volumes; their PVs stay, as with any
    /// local disk. With `drain`, its pods are evicted first, and it is an error if that takes longer.
    pub async fn replace_node(&self, old: Node, drain: Option<Duration>) -> Result<()> {
        self.add_nodes(&[old.zone()]).await?;
        let name = old.name().to_owned();
        if let Some(timeout) = drain {
            let timeout = format!("--timeout={}s", timeout.as_secs());
            self.kubectl(&["drain", &name, "--ignore-daemonsets", "--delete-emptydir-data", &timeout])?;
        }
        old.cut_power().await?;
        old.machine.remove().await?;
        fs::remove_dir_all(self.dir().join("volumes").join(&name))?;
        self.kubectl(&["delete", "node", &name, "--ignore-not-found"]).map(drop)
    }

    async fn prepare_for_nodes(&self) -> Result<Network> {
        ensure!(!super::network::is_dual_stack(), "further nodes have no IPv6; unset K0SMOTRON_DUAL_STACK");
        let dir = self.dir();
        for folder in [settings(&dir), images(&dir), super::node::registries(&dir)] {
            fs::create_dir_all(folder)?;
        }
        let options =
            NetworkOptions { name: NETWORK.into(), folder: Some(dir.join("nodes")), ..Default::default() };
        let mut network = Network::create(options).await?;
        // It goes with the cluster.
        network.detach()?;
        self.kubectl(&["taint", "node", NODE, "testbed/host:NoSchedule"])?;
        for image in [crate::image::pause()?, crate::image::busybox()?] {
            self.import(&image)?;
        }
        Ok(network)
    }

    /// If there are nodes, lets `write` store an archive for them. Those that do not run import it when they boot.
    pub(super) fn share_image(&self, name: &str, write: impl FnOnce(&Path) -> Result<()>) -> Result<()> {
        let folder = images(&self.dir());
        if !folder.exists() {
            return Ok(());
        }
        // The script skips this file, whose name begins with a dot.
        let partial = tempfile::NamedTempFile::new_in(&folder)?;
        write(partial.path())?;
        partial.persist(folder.join(name.replace(|it: char| !it.is_ascii_alphanumeric(), "_")))?;
        for node in self.nodes()? {
            if node.machine.is_running()? {
                node.machine.run(setup::IMPORT)?;
            }
        }
        Ok(())
    }
}

/// Removes all nodes of the cluster in this folder.
pub(super) fn remove(dir: &Path) -> Result<()> {
    network(dir).map_or(Ok(()), |network| network.remove_blocking())
}

fn network(dir: &Path) -> Option<Network> {
    Network::attach(NETWORK).ok().filter(|network| network.folder().starts_with(dir))
}

/// The folder of the settings, which has a subfolder for each node that has ever existed.
fn settings(dir: &Path) -> PathBuf {
    dir.join("node-settings")
}

fn images(dir: &Path) -> PathBuf {
    dir.join("node-images")
}
