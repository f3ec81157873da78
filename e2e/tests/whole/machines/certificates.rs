//! Controllers with short-lived certificates restart in turn.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use jiff::Timestamp;
use serde_json::{Value, json};
use testbed::machine::Machine;

use super::{NAME, OnMachines};
use crate::support::{CONTROL_PLANE, MACHINE, name, workload_client};

pub const EXPIRY: &str = "machine.cluster.x-k8s.io/certificates-expiry";
/// With this lifetime, a restart is due so long after the join.
pub const SHORT_LIFETIME: &str = "30m";
const DUE_AFTER: Duration = Duration::from_mins(12);

/// Changes the spec of a control plane, or a patch for it.
pub fn set_lifetime(spec: &mut Value, lifetime: &str) {
    let ca = json!({"expiresAfter": "87600h", "certificatesExpireAfter": lifetime});
    spec["k0sConfigSpec"]["k0s"]["spec"]["api"]["ca"] = ca;
}

/// When the certificates of the API server, the front proxy and etcd expire.
pub async fn expiries(host: &Machine) -> Result<Vec<Timestamp>> {
    let script = "for file in server front-proxy-client etcd/peer; do \
                  openssl x509 -noout -enddate -dateopt iso_8601 -in /var/lib/k0s/pki/$file.crt; done";
    host.exec(script).await?.lines().map(|line| Ok(line.trim_start_matches("notAfter=").parse()?)).collect()
}

pub fn annotated(machine: &Value, key: &str) -> Option<Timestamp> {
    machine["metadata"]["annotations"][key].as_str()?.parse().ok()
}

impl OnMachines<'_> {
    /// Restarts are held until all are due, so that only the rules keep them apart.
    pub(super) async fn pause_restarts(&self, paused: bool) -> Result<()> {
        self.run.annotate(CONTROL_PLANE, NAME, "k0smotron.io/pause-rollout", &paused.to_string()).await
    }

    pub(super) async fn controllers_restart_in_turn(&self) -> Result<()> {
        let (mut machines, created) = (self.controllers().await?, self.created_machines()?);
        let joined = |machine: &Value| annotated(machine, super::state::JOINED_AT);
        machines.sort_by_key(joined);
        let due = machines.last().and_then(joined).context("nobody has joined")? + DUE_AFTER;
        tokio::time::sleep(due.duration_since(reconcile::clock::now()).try_into().unwrap_or_default()).await;
        let (names, type_) = (machines.iter().map(name).collect::<Vec<_>>(), "CertificatesAvailable");
        self.log(&self.run.until_condition(CONTROL_PLANE, NAME, type_, type_, &names).await?);
        let mut before = Vec::new();
        for machine in &machines {
            before.push(expiries(self.host_of(machine).await?).await?);
        }

        let writer = e2e::writer::Writer::start(workload_client(self.run, NAME).await?);
        self.pause_restarts(false).await?;
        let mut last_back = Timestamp::MIN;
        for (machine, before) in names.iter().zip(before) {
            let observed = self
                .run
                .until(MACHINE, machine, "it has restarted", |it| annotated(it, EXPIRY).is_some())
                .await?;
            let host = self.host_of(&observed).await?;
            let after = expiries(host).await?;
            ensure!(before.iter().zip(&after).all(|(old, new)| old < new), "{before:?} became {after:?}");
            ensure!(
                annotated(&observed, EXPIRY) <= Some(after[0]),
                "the estimate is later than {}",
                after[0]
            );
            let stop = "systemctl show k0scontroller --timestamp=unix --value -p ActiveExitTimestamp";
            let stopped =
                Timestamp::from_second(host.exec(stop).await?.trim().trim_start_matches('@').parse()?)?;
            ensure!(
                last_back <= stopped,
                "{machine} stopped at {stopped}, before another was back at {last_back}"
            );
            last_back = self.restart_completed(machine).await?;
            self.log(&format!(
                "{machine} restarted from {stopped} to {last_back}, and is valid until {}",
                after[0]
            ));
        }
        self.pause_restarts(true).await?;
        self.until_controllers(3).await?;
        let (written, gap) = writer.stop(workload_client(self.run, NAME).await?).await?;
        self.log(&format!("{written} acknowledged writes, none lost; longest gap {gap:.1} s"));
        ensure!(self.created_machines()? == created, "a Machine was created");
        Ok(())
    }

    async fn restart_completed(&self, machine: &str) -> Result<Timestamp> {
        let nodes = self.items(super::state::CONTROL_NODES).await?;
        let node = nodes.iter().find(|node| name(node) == machine).context("no ControlNode")?;
        let signal = node["metadata"]["annotations"]["k0sproject.io/autopilot-signal-data"].as_str();
        let signal: Value = serde_json::from_str(signal.context("no signal")?)?;
        Ok(signal["status"]["timestamp"].as_str().context("no time")?.parse()?)
    }
}
