//! Hosts behind a load balancer, and a cluster from the shipped template whose controllers and workers run on them.

use std::path::Path;

use anyhow::{Context, Result};
use serde_json::{Value, json};
use testbed::machine::fleet::{self, FleetMachine};
use testbed::machine::{Balancer, Machine, Network};

use crate::bed::Bed;
use crate::demo::Demo;

/// The default port of the API through which controllers join.
pub const JOIN_PORT: u16 = 9443;
const API_PORT: u16 = 6443;
const KONNECTIVITY_PORT: u16 = 8132;

/// Hosts behind a load balancer.
#[derive(Debug)]
pub struct Pool {
    /// The hosts.
    pub hosts: Vec<Machine>,
    /// The endpoint of a control plane on them.
    pub balancer: Balancer,
}

impl Pool {
    /// Starts a load balancer for these hosts, with its files in `dir`.
    pub async fn start(dir: &Path, hosts: &[FleetMachine], join_port: u16) -> Result<Self> {
        let network = Network::attach(&hosts.first().context("a pool needs a host")?.network)?;
        let addresses: Vec<_> = hosts.iter().map(|host| host.address).collect();
        let ports = [API_PORT, KONNECTIVITY_PORT, join_port];
        Ok(Self {
            balancer: Balancer::start(dir, &network, &ports, &addresses).await?,
            hosts: hosts
                .iter()
                .map(|host| Machine::attach(&host.network, &host.name))
                .collect::<Result<_>>()?,
        })
    }

    /// The objects of a cluster with three controllers and a worker. They end with a PooledRemoteMachine for each host.
    pub fn cluster(&self, bed: &Bed, demo: &Demo) -> Result<Vec<Value>> {
        let first = self.hosts.first().context("a pool needs a host")?;
        let variables = [
            ("CONTROL_PLANE_MACHINE_COUNT", "3".to_owned()),
            ("WORKER_MACHINE_COUNT", "1".to_owned()),
            ("CONTROL_PLANE_ENDPOINT_HOST", self.balancer.address().to_string()),
            ("POOLED_REMOTE_MACHINE_ADDRESS", first.address().to_string()),
        ];
        let key = fleet::ssh_key(bed.cluster.state());
        let mut objects = demo.generate(bed, "cluster-template.yaml", &key, &variables)?;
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
