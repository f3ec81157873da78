//! A network whose hosts are created for Machines and get their data at their first boot, as in a cloud.

use std::net::{Ipv4Addr, SocketAddrV4};

use anyhow::{Result, bail};
use testbed::dev_provider::{self, DevProvider};
use testbed::machine::{Balancer, Machine, Network, NetworkOptions};

use crate::bed::Bed;
use crate::demo::Demo;
use crate::host_images::HostImages;
use crate::pool::{API_PORT, JOIN_PORT, KONNECTIVITY_PORT};
use crate::{images, machines};

/// The last numbers of the addresses behind the load balancer. A new host gets the lowest one that is free.
const BALANCED: std::ops::Range<u8> = 10..16;

/// The hosts of one Cluster, behind a load balancer. All of it is removed when this value is dropped.
#[derive(Debug)]
pub struct Site {
    /// The Cluster.
    pub demo: Demo,
    balancer: Balancer,
    network: Network,
}

impl Site {
    /// Creates the network and the load balancer, and installs the kinds DevCluster and DevMachine.
    pub async fn start(bed: &Bed, demo: Demo) -> Result<Self> {
        dev_provider::install(&bed.cluster.client().await?).await?;
        let name = format!("site-{}-{}", demo.namespace, demo.name);
        let dir = bed.cluster.dir().join(&name);
        std::fs::create_dir_all(&dir)?;
        let internet = HostImages::of(&bed.k0s)? == HostImages::Registry;
        let network = Network::create(NetworkOptions { name, internet, ..NetworkOptions::default() }).await?;
        let [a, b, c, _] = network.gateway().octets();
        let hosts: Vec<_> = BALANCED.map(|last| Ipv4Addr::new(a, b, c, last)).collect();
        let balancer =
            Balancer::start(&dir, &network, &[API_PORT, KONNECTIVITY_PORT, JOIN_PORT], &hosts).await?;
        Ok(Self { demo, balancer, network })
    }

    /// From now on hosts can connect to the management cluster, but its pods reach neither them nor the load balancer.
    pub fn put_behind_nat(&self) -> Result<()> {
        self.network.drop_connections_from(testbed::cluster::network::POD_SUBNET)
    }

    /// The endpoint of a control plane on the hosts.
    pub fn endpoint(&self) -> SocketAddrV4 {
        SocketAddrV4::new(self.balancer.address(), API_PORT)
    }

    /// The host of a DevMachine.
    pub fn host(&self, name: &str) -> Result<Machine> {
        Machine::attach(self.network.name(), name)
    }

    /// All hosts.
    pub fn hosts(&self) -> Result<Vec<Machine>> {
        self.network.machines()?.iter().map(|name| self.host(name)).collect()
    }

    /// Creates and removes hosts while these steps run.
    pub async fn serve<T>(&self, bed: &Bed, steps: impl Future<Output = Result<T>>) -> Result<T> {
        let provider = DevProvider {
            client: bed.cluster.client().await?,
            namespace: &self.demo.namespace,
            cluster: &self.demo.name,
            network: &self.network,
            endpoint: self.endpoint(),
            options: &machines::options(&bed.k0s, &HostImages::of(&bed.k0s)?),
        };
        // They would be a part of the image of the host in a cloud. Here they arrive while k0s starts.
        let import_images = async |host: &Machine| {
            host.exec("timeout 60 sh -c 'until [ -S /run/containerd/containerd.sock ]; do sleep 0.2; done'")
                .await?;
            host.import_image(&images::tunnel_client()?).await?;
            machines::import_images(host, &bed.k0s).await
        };
        tokio::select! {
            result = Box::pin(steps) => result,
            failure = Box::pin(provider.run(import_images)) => bail!("the provider has ended: {failure:?}"),
        }
    }
}
