//! Boots a test bed host for each instance of a cloud, and follows its load balancer and its firewall rules.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use e2e::k0s::K0s;
use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use testbed::machine::{Balancer, Machine, MachineFile, MachineOptions, Mount, Network, NetworkOptions};

use super::simulator::{Ingress, Instance, State};
use crate::machines::keepalived_binary;
use crate::support::TestRun;

const INTERVAL: Duration = Duration::from_millis(500);
/// The API, konnectivity and the join API.
const BALANCED: [u16; 3] = [6443, 8132, 9443];

pub struct Hosts {
    balancer: Option<Balancer>,
    pub network: Network,
    /// What the image has. It has no k0s.
    options: MachineOptions,
    /// The versions of k0s for whose pods a host needs images.
    versions: Vec<K0s>,
    /// Further images for the hosts that boot from now on.
    pub images: RefCell<Vec<PathBuf>>,
    /// By the ID of the instance.
    running: RefCell<BTreeMap<String, Instance>>,
    registered: RefCell<BTreeSet<(u16, Ipv4Addr)>>,
}

impl Hosts {
    /// Creates a network without a route out.
    pub async fn new(run: &TestRun, versions: Vec<K0s>, with_balancer: bool) -> Result<Self> {
        let (name, dir) = (run.namespace.clone(), run.folder(&run.namespace)?);
        let network =
            Network::create(NetworkOptions { name, internet: false, ..NetworkOptions::default() }).await?;
        let balancer =
            if with_balancer { Some(Balancer::of_a_cloud(&dir, &network, &BALANCED).await?) } else { None };
        let content =
            "#!/bin/sh\nLD_LIBRARY_PATH=/opt/keepalived exec /opt/keepalived/keepalived \"$@\"\n".into();
        let options = MachineOptions {
            worker: true,
            pod_network: true,
            mounts: vec![Mount {
                source: keepalived(&dir)?,
                target: "/opt/keepalived".into(),
                read_only: true,
            }],
            files: vec![MachineFile { path: "/usr/sbin/keepalived".into(), content, mode: 0o755 }],
            ..MachineOptions::default()
        };
        Ok(Self {
            balancer,
            network,
            options,
            versions,
            images: RefCell::default(),
            running: RefCell::default(),
            registered: RefCell::default(),
        })
    }

    /// The address of the network with this last number.
    pub fn address(&self, number: u32) -> Ipv4Addr {
        Ipv4Addr::from(self.network.gateway().to_bits() - 1 + number)
    }

    pub fn subnet(&self) -> String {
        format!("{}/24", self.address(0))
    }

    /// The instances whose hosts run.
    pub fn instances(&self) -> Vec<Instance> {
        self.running.borrow().values().cloned().collect()
    }

    pub fn of(&self, instance: &Instance) -> Result<Machine> {
        Machine::attach(self.network.name(), &instance.name)
    }

    /// Returns only if it fails.
    pub async fn follow(&self, state: impl AsyncFn() -> Result<State>) -> Result<()> {
        let imports = RefCell::new(Vec::new());
        let follow = async {
            loop {
                let state = state().await?;
                self.balance(&state)?;
                let booted = self.start_and_remove(&state.instances).await?;
                imports.borrow_mut().extend(booted);
                tokio::time::sleep(INTERVAL).await;
            }
        };
        // An import takes seconds, during which the load balancer must still follow.
        let import = async {
            loop {
                let mut all: FuturesUnordered<_> =
                    imports.take().into_iter().map(|it| self.import(it)).collect();
                while all.next().await.transpose()?.is_some() {}
                tokio::time::sleep(INTERVAL).await;
            }
        };
        tokio::select! { failure = follow => failure, failure = import => failure }
    }

    fn balance(&self, state: &State) -> Result<()> {
        let Some(balancer) = &self.balancer else { return Ok(()) };
        let mut desired = BTreeSet::new();
        for (listener, targets) in &state.targets {
            for target in targets {
                ensure!(*listener == target.port.to_string(), "listener {listener} leads to another port");
                desired.insert((target.port, target.address));
            }
        }
        let former = self.registered.replace(desired.clone());
        let mut changed = desired.symmetric_difference(&former);
        changed.try_for_each(|target| balancer.register(target.0, target.1, desired.contains(target)))
    }

    /// Returns the instances that have booted.
    async fn start_and_remove(&self, instances: &[Instance]) -> Result<Vec<Instance>> {
        for gone in self.instances().iter().filter(|it| instances.iter().all(|other| other.id != it.id)) {
            self.running.borrow_mut().remove(&gone.id);
            self.of(gone)?.remove().await?;
        }
        let mut booted = Vec::new();
        for instance in instances {
            let former = self.running.borrow().get(&instance.id).cloned();
            if former.is_none() {
                let options = MachineOptions {
                    name: instance.name.clone(),
                    ip: Some(instance.address),
                    user_data: Some(instance.user_data.clone()),
                    ..self.options.clone()
                };
                Machine::start(&self.network, options).await?.detach();
                booted.push(instance.clone());
            }
            if let Some(ingress) = &instance.ingress
                && former.is_none_or(|it| it.ingress != instance.ingress)
            {
                let output = self.of(instance)?.exec_with_input("nft -f -", &firewall(ingress)).await?;
                ensure!(output.code == 0, "nft on {}: {}", instance.name, output.stderr);
            }
            self.running.borrow_mut().insert(instance.id.clone(), instance.clone());
        }
        Ok(booted)
    }

    async fn import(&self, instance: Instance) -> Result<()> {
        let images = self.images.borrow().clone();
        let import = async {
            for image in images {
                self.of(&instance)?.import_image(&image).await?;
            }
            for k0s in &self.versions {
                e2e::machines::import_images(&self.of(&instance)?, k0s).await?;
            }
            Ok(())
        };
        // The instance may have been terminated meanwhile.
        import.await.or_else(|error| {
            if self.running.borrow().contains_key(&instance.id) { Err(error) } else { Ok(()) }
        })
    }
}

/// Security groups, as rules for nftables.
fn firewall(ingress: &[Ingress]) -> String {
    let rules = ingress.iter().filter(|rule| !rule.sources.is_empty()).map(|rule| {
        let what = match (rule.protocol.as_str(), rule.from.zip(rule.to)) {
            ("-1", _) => String::new(),
            (protocol @ ("tcp" | "udp"), Some((from, to))) => format!("{protocol} dport {from}-{to}"),
            (protocol, _) => format!("ip protocol {protocol}"),
        };
        format!("ip saddr {{ {} }} {what} accept", rule.sources.join(", "))
    });
    let rules = rules.collect::<Vec<_>>().join("\n");
    format!(
        "add table ip cloud\ndelete table ip cloud\ntable ip cloud {{ chain ingress {{\n\
         type filter hook prerouting priority mangle\niifname != eth0 accept\nct state != new accept\n{rules}\ndrop\n}}\n}}\n"
    )
}

/// A folder with keepalived and its libraries.
fn keepalived(dir: &Path) -> Result<PathBuf> {
    const COPY: &str = r#"mkdir -p "$1" && cp "$0" "$1/keepalived" && cp -L $(ldd "$0" | grep -o '/[^ ]*' | grep -vE '/(ld-|libc\.|libm\.)') "$1""#;
    let (program, folder) = (keepalived_binary()?, dir.join("keepalived"));
    let mut copy = std::process::Command::new("sh");
    testbed::run::output(copy.args(["-c", COPY]).arg(program).arg(&folder))
        .context("cannot copy keepalived")?;
    Ok(folder)
}
