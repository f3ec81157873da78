//! The baseline for the start: `k0s controller --single` on a host that has booted and has the binary.

use anyhow::Result;
use e2e::k0s::K0s;
use serde_json::json;
use tempfile::TempDir;
use testbed::certificates::write_private;
use testbed::machine::{Machine, MachineOptions, Mount, Network};
use testbed::registry::Registry;

use super::timeline::{Figures, Timeline};
use super::{job, reported};

/// Hosts lack CAP_SYS_RESOURCE, so they cannot lower a container's OOM score.
const CONTAINERD: &str = r#"version = 3
[plugins."io.containerd.cri.v1.images".registry]
config_path = "/etc/k0s/certs.d"
[plugins."io.containerd.cri.v1.runtime"]
restrict_oom_score_adj = true
"#;
const KUBECONFIG: &str = "/var/lib/k0s/pki/admin.conf";

/// A network with a registry mirror.
pub struct Site {
    registry: Registry,
    network: Network,
    folder: TempDir,
}

impl Site {
    pub async fn start(k0s: &K0s) -> Result<Self> {
        let (network, folder) = (Network::scratch().await?, tempfile::tempdir()?);
        let registry = Registry::at(network.gateway(), folder.path()).await?;
        for image in e2e::mirrored::of_k0s(k0s)?.into_iter().chain([testbed::image::busybox()?]) {
            registry.mirror(&image)?;
        }
        Ok(Self { registry, network, folder })
    }

    /// Runs the job on a new host.
    pub async fn job(&self, k0s: &K0s, name: &str) -> Result<Figures> {
        let host = self.host(k0s, name).await?;
        let timeline = Timeline::start();
        host.exec("systemctl start k0scontroller").await?;
        let written = format!("timeout 60 sh -c 'until [ -s {KUBECONFIG} ]; do sleep 0.1; done'");
        host.exec(&format!("{written} || ! journalctl -u k0scontroller -n 20")).await?;
        let text =
            host.read_file(KUBECONFIG).await?.replace("//localhost:", &format!("//{}:", host.address()));
        let kubeconfig = self.folder.path().join(name);
        write_private(&kubeconfig, &text)?;
        reported(name, job::run(&kubeconfig, &timeline).await);
        Ok(timeline.finish())
    }

    async fn host(&self, k0s: &K0s, name: &str) -> Result<Machine> {
        let binary = Mount {
            source: k0s.binary.canonicalize()?,
            target: "/usr/local/bin/k0s".into(),
            read_only: true,
        };
        let options = MachineOptions { name: name.into(), mounts: vec![binary], ..MachineOptions::default() };
        let host = Machine::start(&self.network, options).await?;
        host.wait_for_ssh().await?;
        // k0s must bring its own, as it does in a pod.
        host.exec("rm -rf /opt/cni /etc/cni /usr/bin/containerd* /usr/*bin/runc").await?;
        host.exec("mkdir -p /etc/k0s/containerd.d /etc/k0s/certs.d/_default").await?;
        // This computer may have cgroup v1 and a nearly full disk.
        let kubelet = json!({
            "failCgroupV1": false, "imageGCHighThresholdPercent": 100,
            "evictionHard": {"nodefs.available": "0%", "imagefs.available": "0%"},
        });
        let config = json!({
            "apiVersion": "k0s.k0sproject.io/v1beta1", "kind": "ClusterConfig", "metadata": {"name": "k0s"},
            "spec": {"workerProfiles": [{"name": "default", "values": kubelet}]},
        });
        for (file, text) in [
            ("k0s.yaml", config.to_string()),
            ("containerd.d/bench.toml", CONTAINERD.to_owned()),
            ("certs.d/_default/hosts.toml", format!("server = \"http://{}\"\n", self.registry.address())),
        ] {
            host.write_file(&format!("/etc/k0s/{file}"), &text).await?;
        }
        // The test bed's hosts have another GOGC than Go's default.
        let flags = "--single --config /etc/k0s/k0s.yaml --ignore-pre-flight-checks --env GOGC=100";
        host.exec(&format!("/usr/local/bin/k0s install controller {flags}")).await?;
        Ok(host)
    }
}
