//! Hosts with a misleading first interface are shut down in turn. Later one is lost, and returns after its replacement.
//!
//! Scenario `site`: with `nodeAddress`, and behind the manual's HAProxy.

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};
use testbed::control_plane::apply;
use tokio::time::sleep;

use super::state::is_deleting;
use super::{NAME, OnMachines, ensure_clean, no_kubelets};
use crate::support::{MACHINE, POOLED, TestRun, answer, kubectl, name, workload_client};

const LOST_AFTER: Duration = Duration::from_mins(3);
const MANUAL: &str = include_str!("../../../../docs/machines/README.md");

pub async fn a_site_outlives_a_shutdown_and_the_return_of_a_lost_controller(run: &TestRun) -> Result<()> {
    let mut pool = OnMachines::pool(run, 4, e2e::pool::JOIN_PORT).await?;
    let defaults = MANUAL.split_once("```text\n").and_then(|(_, it)| it.split_once("\nlisten "));
    pool.balancer.set_defaults(defaults.context("the manual has no HAProxy configuration")?.0)?;
    for host in &pool.hosts {
        // k0s would choose this one, like the NAT interface of a VM.
        host.exec("ip addr add 198.51.100.15/32 dev lo").await?;
    }
    let choices = json!(["eth7", pool.hosts[0].address(), format!("{}/32", pool.hosts[1].address()), "eth0"]);
    let this = OnMachines::without_workers(run, pool, |spec| {
        no_kubelets(spec);
        spec["remediation"] = json!({"lostNodeTimeoutSeconds": LOST_AFTER.as_secs()});
        spec["k0sConfigSpec"]["nodeAddress"] = json!({"ipv4": choices});
        spec["k0sConfigSpec"]["k0s"]["spec"]["api"]["extraArgs"]["anonymous-auth"] = json!("true");
    })?;
    let steps = async {
        this.settles(3).await?;
        this.keeps_its_data(Box::pin(this.a_lost_controller_is_removed_by_hand_and_returns())).await?;
        this.keeps_its_data(Box::pin(this.is_shut_down_in_turn())).await?;
        this.nothing_is_left(this.start_deletion().await?).await
    };
    this.explain_failure(Box::pin(steps)).await
}

impl OnMachines<'_> {
    /// I-12.
    async fn is_shut_down_in_turn(&self) -> Result<()> {
        let (machines, created) = (self.controllers().await?, self.created_machines()?);
        let hosts = futures::future::try_join_all(machines.iter().map(|it| self.host_of(it))).await?;
        hosts[0].power_off().await?;
        let is_recorded =
            |it: &Value| it["metadata"]["annotations"]["k0smotron.io/unhealthy-since"].is_string();
        self.run.until(MACHINE, name(&machines[0]), "its failure is recorded", is_recorded).await?;
        let (second, third, ()) = tokio::join!(hosts[1].power_off(), hosts[2].power_off(), sleep(LOST_AFTER));
        second.and(third)?;
        tokio::try_join!(hosts[1].start_again(), hosts[2].start_again())?;
        sleep(Duration::from_secs(90)).await;
        self.run.until(MACHINE, name(&machines[0]), "it is missed again", is_recorded).await?;
        hosts[0].start_again().await?;
        self.settles(3).await?;
        let is_unchanged =
            created == self.created_machines()? && !self.controllers().await?.iter().any(is_deleting);
        ensure!(is_unchanged, "a controller that was only booting has been replaced");
        self.log("the site is back with the same Machines");
        Ok(())
    }

    /// The removal is that of the Go implementation's manual. R-55.
    async fn a_lost_controller_is_removed_by_hand_and_returns(&self) -> Result<()> {
        let machines = self.controllers().await?;
        let (lost, host, other) =
            (name(&machines[2]), self.host_of(&machines[2]).await?, self.host_of(&machines[0]).await?);
        host.unplug().await?;
        let leave = format!("timeout 20 k0s etcd leave --peer-address {}", host.address());
        answer("its member is removed", || other.exec(&leave)).await?;
        let delete = [
            "delete",
            "machine,k0scontrollerconfig,remotemachine",
            lost,
            "--wait=false",
            "--ignore-not-found",
        ];
        kubectl(&self.run.kubeconfig(), &delete).await?;
        self.run.until_deleted(MACHINE, lost).await?;
        self.settles(3).await?;

        let pooled = self.pooled(host).await?;
        self.run
            .until_condition(POOLED, name(&pooled), "Clean", "CleanUpFailed", &["when it answers"])
            .await?;
        host.exec("systemctl stop ssh").await?;
        host.plug().await?;
        // The load balancer needs two checks to change its mind.
        sleep(Duration::from_secs(5)).await;
        tokio::net::TcpStream::connect((host.address(), 6443))
            .await
            .context("it would not pass a TCP check")?;
        for number in 0..100 {
            let metadata = json!({"name": format!("write-{number}"), "namespace": "default"});
            let client = workload_client(self.run, NAME).await?;
            let map = [json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata})];
            tokio::time::timeout(Duration::from_secs(20), apply(&client, &map)).await??;
        }
        host.exec("systemctl start ssh").await?;
        self.run.until_true(POOLED, name(&pooled), "Clean").await?;
        self.log("the controller that returned got none of 100 writes, and its host is free again");
        ensure_clean(host).await
    }
}
