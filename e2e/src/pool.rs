//! Hosts behind a load balancer, and a cluster from the shipped template whose controllers and workers run on them.

use std::path::PathBuf;

use anyhow::{Context, Result};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use futures::future::try_join_all;
use serde_json::{Value, json};
use testbed::machine::{Balancer, Machine, MachineOptions, Network, NetworkOptions, keys};

use crate::bed::Bed;
use crate::demo::Demo;
use crate::host_images::HostImages;
use crate::k0s::K0s;
use crate::{machines, topology};

/// The default port of the API through which controllers join.
pub const JOIN_PORT: u16 = 9443;
pub(crate) const API_PORT: u16 = 6443;
pub(crate) const KONNECTIVITY_PORT: u16 = 8132;

/// Hosts behind a load balancer, in a network of their own. All of it is removed when this value is dropped.
#[derive(Debug)]
pub struct Pool {
    /// The endpoint of a control plane on the hosts.
    pub balancer: Balancer,
    /// The hosts.
    pub hosts: Vec<Machine>,
    /// The file with the private SSH key for all hosts.
    pub key: PathBuf,
    _network: Network,
}

impl Pool {
    /// Starts so many hosts with the k0s of the test bed.
    pub async fn start(bed: &Bed, name: &str, count: usize, join_port: u16) -> Result<Self> {
        let name = format!("pool-{name}");
        let dir = bed.cluster.dir().join(&name);
        std::fs::create_dir_all(&dir)?;
        let (key, images) = (dir.join("ssh-key"), HostImages::of(&bed.k0s)?);
        let mut options = machines::options(&bed.k0s, &images);
        options.authorized_keys.push(keys::ensure_pair(&key)?);
        let internet = images == HostImages::Registry;
        let network = Network::create(NetworkOptions { name, internet, ..NetworkOptions::default() }).await?;
        let hosts = try_join_all((1..=count).map(async |number| {
            let options = MachineOptions { name: format!("machine-{number}"), ..options.clone() };
            let host = Machine::start(&network, options).await?;
            host.wait_for_ssh().await?;
            anyhow::Ok(host)
        }))
        .await?;
        let addresses: Vec<_> = hosts.iter().map(Machine::address).collect();
        let ports = [API_PORT, KONNECTIVITY_PORT, join_port];
        let balancer = Balancer::start(&dir, &network, &ports, &addresses).await?;
        Ok(Self { balancer, hosts, key, _network: network })
    }

    /// Imports what the hosts need to run pods with this k0s.
    pub async fn import_images(&self, k0s: &K0s) -> Result<()> {
        try_join_all(self.hosts.iter().map(|host| machines::import_images(host, k0s))).await.map(drop)
    }

    /// The objects of a cluster with three controllers and a worker. They end with a PooledRemoteMachine for each host.
    pub fn cluster(&self, bed: &Bed, demo: &Demo) -> Result<Vec<Value>> {
        self.cluster_from(bed, demo, "cluster-template.yaml", &[])
    }

    /// The same from another file in `templates/`, or with other variables.
    pub fn cluster_from(
        &self,
        bed: &Bed,
        demo: &Demo,
        template: &str,
        variables: &[(&str, String)],
    ) -> Result<Vec<Value>> {
        let variables = [&self.variables(3, 1)?, variables].concat();
        self.with_all_hosts(demo, demo.generate(bed, template, &self.key, &variables)?)
    }

    /// The same from the flavor `topology` or `hcp-topology`; see [`topology::generate`].
    pub fn cluster_of_class(
        &self,
        bed: &Bed,
        demo: &Demo,
        flavor: &str,
        controllers: usize,
        workers: usize,
    ) -> Result<Vec<Value>> {
        let key = std::fs::read(&self.key).with_context(|| format!("cannot read {}", self.key.display()))?;
        let mut variables = self.variables(controllers, workers)?;
        variables.push(("SSH_PRIVATE_KEY", STANDARD.encode(key)));
        self.with_all_hosts(demo, topology::generate(bed, demo, flavor, &variables)?)
    }

    fn variables(&self, controllers: usize, workers: usize) -> Result<Vec<(&'static str, String)>> {
        let first = self.hosts.first().context("a pool needs a host")?;
        Ok(vec![
            ("CONTROL_PLANE_MACHINE_COUNT", controllers.to_string()),
            ("WORKER_MACHINE_COUNT", workers.to_string()),
            ("CONTROL_PLANE_ENDPOINT_HOST", self.balancer.address().to_string()),
            ("POOLED_REMOTE_MACHINE_ADDRESS", first.address().to_string()),
        ])
    }

    /// A template has a PooledRemoteMachine for the first host only.
    fn with_all_hosts(&self, demo: &Demo, mut objects: Vec<Value>) -> Result<Vec<Value>> {
        objects.sort_by_key(|object| object["kind"] == "PooledRemoteMachine");
        let mut pooled = objects.last().context("the template is empty")?.clone();
        for (number, host) in self.hosts.iter().enumerate().skip(1) {
            pooled["metadata"]["name"] = json!(format!("{}-host-{number}", demo.name));
            pooled["spec"]["machine"]["address"] = json!(host.address());
            objects.push(pooled.clone());
        }
        Ok(objects)
    }
}
