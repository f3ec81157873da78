//! Debian's Docker engine. It runs on a test bed host, so the ports that it publishes stay in that host's network
//! namespace, and its containers are removed with the host.

use std::fs::DirBuilder;
use std::net::Ipv4Addr;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};

use anyhow::Result;
use testbed::machine::{Machine, MachineFile, MachineOptions, Mount, Network, NetworkOptions};
use testbed::process::{Lifetime, Process, Program};
use testbed::run::run;
use testbed::{cluster, debian};

use crate::bed::Bed;
use crate::host_images::HostImages;

/// The name of the host and of its network.
const NAME: &str = "docker";
/// Containers get addresses from the end of the range for hosts, to which no packet leaves this computer.
const CONTAINERS: &str = "10.213.255";

/// A running engine. It lives as long as this value, or as a test bed that stays between runs.
#[derive(Debug)]
pub struct Engine {
    pub(super) host: Machine,
    /// The folder that is `/shared` on the host.
    pub(super) shared: PathBuf,
    client: PathBuf,
    network: Network,
}

impl Engine {
    pub(super) async fn attach_or_start(bed: &Bed) -> Result<Self> {
        let package = debian::unpacked("docker.io", "usr")?;
        let (client, shared) = (package.join("bin/docker"), bed.cluster.dir().join(NAME));
        if shared.exists()
            && let Ok(host) = Machine::attach(NAME, NAME)
        {
            return Ok(Self { host, shared, client, network: Network::attach(NAME)? });
        }
        Self::remove().await?;
        // Whoever reaches the socket is root.
        DirBuilder::new().recursive(true).mode(0o700).create(&shared)?;
        let internet = HostImages::of(&bed.k0s)? == HostImages::Registry;
        let options = NetworkOptions { name: NAME.into(), internet, ..NetworkOptions::default() };
        let mut network = Network::create(options).await?;
        // The data folder must not be on the host's overlay.
        let host = start(&network, host_options(package, &shared), "/var/lib/containerd/docker").await?;
        run("ip", &["route", "replace", &format!("{CONTAINERS}.0/24"), "via", &host.address().to_string()])?;
        if cluster::is_kept(bed.cluster.state()) {
            network.detach()?;
        }
        Ok(Self { host, shared, client, network })
    }

    /// An engine without a test bed and without a network, which keeps its images in `data`.
    pub async fn for_builds(shared: &Path, data: &Path) -> Result<Self> {
        let package = debian::unpacked("docker.io", "usr")?;
        DirBuilder::new().mode(0o700).create(shared)?;
        let (client, network) = (package.join("bin/docker"), Network::scratch().await?);
        let mut options = host_options(package, shared);
        options.mounts.push(Mount { source: data.into(), target: "/data".into(), read_only: false });
        Ok(Self { host: start(&network, options, "/data").await?, shared: shared.into(), client, network })
    }

    /// Connects a port on the engine's loopback interface to an address of this computer, while the result lives.
    pub async fn forward(&self, port: u16, address: &str) -> Result<Process> {
        let inner = format!("systemd-run socat TCP-LISTEN:{port},bind=127.0.0.1,fork UNIX:/shared/{port}");
        self.host.exec(&inner).await?;
        let outer = [format!("UNIX-LISTEN:{}/{port},fork", self.shared.display()), format!("TCP:{address}")];
        Program::new("forward", Path::new("socat"), Lifetime::ThisProcess).args(outer).start(&self.shared)
    }

    /// Removes an engine that an earlier run has left.
    pub async fn remove() -> Result<()> {
        match Network::attach(NAME) {
            Ok(network) => network.remove().await,
            Err(_) => Ok(()),
        }
    }

    /// The address at which containers reach this computer.
    pub fn gateway(&self) -> Ipv4Addr {
        self.network.gateway()
    }

    /// The `docker` binary.
    pub fn client(&self) -> &Path {
        &self.client
    }

    /// The socket of its API.
    pub fn socket(&self) -> PathBuf {
        self.shared.join("docker.sock")
    }

    pub(super) fn url(&self) -> String {
        format!("unix://{}", self.socket().display())
    }

    /// Runs `docker` and returns its output.
    pub async fn docker(&self, args: &[&str]) -> Result<String> {
        let args: Vec<String> = ["--host", &self.url()].iter().chain(args).map(ToString::to_string).collect();
        let client = self.client.clone();
        tokio::task::spawn_blocking(move || run(client, &args)).await?
    }
}

async fn start(network: &Network, options: MachineOptions, data: &str) -> Result<Machine> {
    let mut host = Machine::start(network, options).await?;
    host.wait_for_cloud_init().await?;
    host.exec(&format!("start-engine {CONTAINERS} {data}")).await?;
    host.detach();
    Ok(host)
}

fn host_options(package: PathBuf, shared: &Path) -> MachineOptions {
    let script = |name: &str, content: &str| MachineFile {
        path: format!("/usr/local/sbin/{name}"),
        content: content.into(),
        mode: 0o755,
    };
    MachineOptions {
        name: NAME.into(),
        worker: true,
        mounts: vec![
            Mount { source: package, target: "/opt/docker".into(), read_only: true },
            Mount { source: shared.into(), target: "/shared".into(), read_only: false },
        ],
        files: vec![
            script("start-engine", include_str!("start-engine.sh")),
            script("runc", include_str!("runc.sh")),
        ],
        ..MachineOptions::default()
    }
}
