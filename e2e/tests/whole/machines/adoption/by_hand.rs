//! A cluster that is installed with a shell, and what must stay as it is.

use anyhow::{Result, ensure};
use e2e::demo::WORKER_ARGS;
use serde_json::{Value, json};

use super::super::downloads::INSTALL_DIR;
use super::{OnMachines, WORKER, machine};
use crate::support::answer;

/// Hosts may have no image for it.
pub const FLAG: &str = "--disable-components=metrics-server";

impl OnMachines<'_> {
    pub(super) fn hand_made_config(&self) -> Result<Value> {
        let mut config = e2e::demo::config(&self.run.bed.k0s)?;
        config["spec"]["api"] = json!({"externalAddress": self.pool.balancer.address()});
        Ok(config)
    }

    /// Only the first controller is prepared as the Go implementation requires. The ControlNodes of the others have the
    /// names of their hosts.
    pub(super) async fn install_by_hand(&self) -> Result<()> {
        let hosts = &self.pool.hosts[..=WORKER];
        e2e::machines::import_images(&hosts[WORKER], &self.run.bed.k0s).await?;
        for (at, host) in hosts.iter().enumerate() {
            let role = if at == WORKER { "worker" } else { "controller" };
            if host.try_exec(&format!("systemctl is-active k0s{role}")).await?.code != 0 {
                self.install(at, role).await?;
            }
            let (object, condition) = if at == WORKER { ("node", "Ready") } else { ("etcdmember", "Joined") };
            let name = host.exec("hostname").await?;
            let wait =
                format!("timeout 60 k0s kubectl wait {object}/{} --for=condition={condition}", name.trim());
            answer(&wait, || hosts[0].exec(&wait)).await?;
            self.log(&format!("{role} {} is installed", name.trim()));
        }
        Ok(())
    }

    async fn install(&self, at: usize, role: &str) -> Result<()> {
        let (first, host) = (&self.pool.hosts[0], &self.pool.hosts[at]);
        host.exec("mkdir -p /etc/k0s").await?;
        let own = if at == 0 {
            format!("--env AUTOPILOT_HOSTNAME={}", machine(at))
        } else {
            let create = format!("timeout 60 k0s token create --role={role}");
            host.write_file("/etc/k0s/token", &answer(&create, || first.exec(&create)).await?).await?;
            "--token-file /etc/k0s/token".to_owned()
        };
        let install = if at == WORKER {
            format!("k0s install worker {}", WORKER_ARGS.join(" "))
        } else {
            host.write_file("/etc/k0s/k0s.yaml", &serde_saphyr::to_string(&self.hand_made_config()?)?)
                .await?;
            host.exec(&format!("cp -r {}* {INSTALL_DIR}", e2e::machines::K0S)).await?;
            format!(
                "{INSTALL_DIR}/k0s install controller -c /etc/k0s/k0s.yaml --enable-dynamic-config {FLAG}"
            )
        };
        host.exec(&format!("{install} {own} && k0s start")).await.map(drop)
    }

    /// Process ids, files of k0s and of ours, and the cluster's configuration.
    pub(super) async fn fingerprint(&self) -> Result<String> {
        const LOOK: &str = "systemctl show -p MainPID k0scontroller k0sworker; \
            grep -xE 'etcd|kube-apiserver|kubelet' /proc/[0-9]*/comm; \
            sha256sum /etc/k0s/* /etc/systemd/system/k0s*; ls -d /etc/k0smotron /var/lib/k0smotron /run/k0smotron";
        let mut all = self.ask_first("get clusterconfig k0s -n kube-system -o jsonpath={.spec}").await?;
        for host in &self.pool.hosts[..=WORKER] {
            let found = host.try_exec(LOOK).await?.stdout;
            ensure!(found.contains("comm:kube"), "nothing runs on {}: {found}", host.address());
            all += &found;
        }
        Ok(all)
    }

    pub(super) async fn ask_first(&self, arguments: &str) -> Result<String> {
        let command = format!("timeout 60 k0s kubectl {arguments}");
        answer(&command, || self.pool.hosts[0].exec(&command)).await
    }
}
