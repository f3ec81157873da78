//! Failures on the host of one controller, while the two others serve.

use anyhow::{Context, Result, ensure};
use serde_json::Value;

use super::{NAME, OnMachines};
use crate::support::{CONTROL_PLANE, MACHINE, eventually, name};

const ETCD_DATA: &str = "/var/lib/k0s/etcd/member";
const SAVED_DATA: &str = "/var/lib/k0s/saved-member";

impl OnMachines<'_> {
    pub(super) async fn a_stopped_kubelet_lowers_ready_replicas(&self) -> Result<()> {
        let machine = self.controllers().await?.pop().context("no controller")?;
        let host = self.host_of(&machine).await?;
        // k0s would restart a kubelet that has ended.
        host.exec("kill -STOP $(cat /run/k0s/kubelet.pid)").await?;
        let two_of_three = |observed: &Value| {
            observed["status"]["readyReplicas"] == 2 && observed["status"]["replicas"] == 3
        };
        self.run.until(CONTROL_PLANE, NAME, "two of three replicas are ready", two_of_three).await?;
        let phase = &self.run.get(MACHINE, name(&machine)).await?["status"]["phase"];
        ensure!(phase == "Running", "the phase of {} is {phase}", name(&machine));
        host.exec("kill -CONT $(cat /run/k0s/kubelet.pid)").await?;
        self.log("a stopped kubelet lowered readyReplicas, while its Machine was Running");
        self.until_controllers(3).await
    }

    /// It would otherwise found a second cluster with the same CA, behind the same load balancer.
    pub(super) async fn a_controller_without_its_etcd_data_does_not_start(
        &self,
        machine: &Value,
    ) -> Result<()> {
        let _fault = self.run.provokes(NAME, &["ControllerUnhealthy", "K0sFailing", "ConnectionDown"]);
        let host = self.host_of(machine).await?;
        host.exec(&format!("systemctl stop k0scontroller && mv {ETCD_DATA} {SAVED_DATA}")).await?;
        host.exec("systemctl start --no-block k0scontroller").await?;
        let has_data = async || anyhow::Ok(host.try_exec(&format!("test -e {ETCD_DATA}")).await?.code == 0);
        eventually("k0s fails", || async {
            let state = host.exec("systemctl show --value -p SubState k0scontroller").await?;
            Ok(matches!(state.trim(), "auto-restart" | "failed") || has_data().await?)
        })
        .await?;
        ensure!(!has_data().await?, "{} has started etcd without its data", name(machine));
        host.exec(&format!("systemctl stop k0scontroller && mv {SAVED_DATA} {ETCD_DATA}")).await?;
        host.exec("systemctl start k0scontroller").await?;
        eventually("the kubelet runs again", || async {
            host.exec("kill -0 $(cat /run/k0s/kubelet.pid)").await.map(|_| true)
        })
        .await?;
        self.until_controllers(3).await?;
        self.log(&format!("{} did not start without its etcd data, and came back with it", name(machine)));
        Ok(())
    }
}
