//! The firewall of kube-router, which enforces the NetworkPolicies of the management cluster. It runs on this computer.

use std::path::Path;

use anyhow::Result;

use crate::Cluster;
use crate::cluster::NODE;
use crate::cluster::network::SERVICE_SUBNET;
use crate::process::{Guard, Lifetime, Program};
use crate::run::run;
use crate::tools::{self, Tool};

/// The firewall ends, and its rules are removed, when this value is dropped.
#[derive(Debug)]
pub struct Firewall(Option<Guard>);

impl Firewall {
    pub fn start(cluster: &Cluster, dir: &Path) -> Result<Self> {
        let program = Program::new("kube-router", &tools::path(Tool::KubeRouter)?, Lifetime::ThisProcess)
            .args([
                "--run-firewall",
                "--run-router=false",
                "--run-service-proxy=false",
                "--enable-cni=false",
                "--health-port=0",
            ])
            .args([
                format!("--kubeconfig={}", cluster.kubeconfig().display()),
                format!("--hostname-override={NODE}"),
                format!("--service-cluster-ip-range={SERVICE_SUBNET}"),
            ]);
        Ok(Self(Some(Guard(program.start(dir)?))))
    }
}

impl Drop for Firewall {
    fn drop(&mut self) {
        self.0 = None;
        remove_rules();
    }
}

/// Removes its chains and sets, if there are any. Its own `--cleanup-config` would also flush those of other programs.
pub(crate) fn remove_rules() {
    const REMOVE: &str =
        "iptables-save -t filter | grep -vE 'KUBE-(ROUTER|NWPLCY|POD-FW)-|0x20000/0x20000' | iptables-restore
        for set in $(ipset list -n | grep -E '^KUBE-(SRC|DST)-'); do ipset destroy $set; done";
    if run("nft", &["list", "chain", "ip", "filter", "KUBE-ROUTER-INPUT"]).is_ok() {
        let _ = run("sh", &["-c", REMOVE]);
    }
}
