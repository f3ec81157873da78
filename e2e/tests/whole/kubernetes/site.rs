//! Plain hosts with what an air-gapped site provides: a registry mirror, a file server and a load balancer.

use std::path::PathBuf;

use anyhow::Result;
use e2e::k0s::K0s;
use futures::future::try_join_all;
use testbed::machine::{Balancer, Machine, MachineOptions, Network, NetworkOptions, keys};
use testbed::registry::Registry;
use tools::pages;

use crate::support::TestRun;

/// All of it is removed when this value is dropped.
pub struct Site {
    pub hosts: Vec<Machine>,
    pub key: PathBuf,
    pub balancer: Balancer,
    pub registry: Registry,
    /// The URL below which each k0s is `k0s-VERSION`.
    pub downloads: String,
    _network: Network,
}

impl Site {
    pub async fn start(run: &TestRun, hosts: usize, versions: &[&K0s]) -> Result<Self> {
        Self::in_subnet(run, None, hosts, versions).await
    }

    pub async fn in_subnet(
        run: &TestRun,
        subnet: Option<String>,
        hosts: usize,
        versions: &[&K0s],
    ) -> Result<Self> {
        let name = run.namespace.clone();
        let (dir, files) = (run.folder(&name)?, run.folder(&format!("{name}/files"))?);
        let network = Network::create(NetworkOptions { name, subnet, ..NetworkOptions::default() }).await?;
        let registry = Registry::at(network.gateway(), &dir).await?;
        for k0s in versions {
            e2e::mirrored::of_k0s(k0s)?.iter().try_for_each(|image| registry.mirror(image))?;
            let file = files.join(format!("k0s-{}", k0s.version));
            let _ = std::fs::remove_file(&file);
            std::os::unix::fs::symlink(k0s.binary.canonicalize()?, file)?;
        }
        let downloads = pages::serve_at(network.gateway(), &files, |_| pages::Behaviour::Answer)?;
        let key = dir.join("ssh-key");
        let options =
            MachineOptions { authorized_keys: vec![keys::ensure_pair(&key)?], ..MachineOptions::default() };
        let hosts = try_join_all((0..hosts).map(async |number| {
            let options = MachineOptions { name: format!("host-{number}"), ..options.clone() };
            let host = Machine::start(&network, options).await?;
            host.wait_for_ssh().await?;
            // k0s must bring its own.
            host.exec("rm -r /opt/cni /etc/cni /usr/bin/containerd* /usr/*bin/runc").await?;
            anyhow::Ok(host)
        }))
        .await?;
        let addresses: Vec<_> = hosts.iter().map(Machine::address).collect();
        let balancer = Balancer::start(&dir, &network, &[6443, 8132, 9443], &addresses).await?;
        Ok(Self { hosts, key, balancer, registry, downloads, _network: network })
    }
}
