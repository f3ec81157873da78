//! A MachineHealthCheck of Cluster API marks controllers whose bootstrap fails.
//!
//! Scenario `health`.

use anyhow::{Result, ensure};
use serde_json::json;

use super::{NAME, OnMachines};
use crate::support::{CONTROL_PLANE, MACHINE, REMOTE_MACHINE, TestRun};

/// Only Machines with this label are checked, so that the time limit need not allow for a slow start of the others.
const CHECKED: &str = "example.com/checked";
/// The bootstrap fails on hosts without this file.
const WORKS: &str = "/run/works";

pub async fn broken_controllers_are_replaced_until_the_retries_are_used_up(run: &TestRun) -> Result<()> {
    let pool = OnMachines::pool_with_images(run, 3, &[&run.bed.k0s]).await?;
    let this = OnMachines::without_workers(run, pool, |spec| {
        spec["k0sConfigSpec"]["preK0sCommands"] = json!([format!("test -e {WORKS}")]);
        spec["remediation"] = json!({"maxRetry": 2});
    })?;
    let check = json!({
        "apiVersion": "cluster.x-k8s.io/v1beta2", "kind": "MachineHealthCheck",
        "metadata": {"name": NAME, "namespace": run.namespace},
        "spec": {"clusterName": NAME, "selector": {"matchLabels": {CHECKED: ""}}, "checks": {"nodeStartupTimeoutSeconds": 30}},
    });
    let steps = async {
        run.apply(&[check]).await?;
        let mut known = Vec::new();
        for (controller, failures) in [("first", 1), ("second", 1), ("third", 3)] {
            for _ in 0..failures {
                let broken = this.next_machine_fails(&mut known).await?;
                run.until_deleted(MACHINE, &broken).await?;
                this.log(&format!("the broken {controller} controller {broken} was deleted"));
            }
            if failures == 1 {
                this.is_repaired(&this.next_machine(&mut known).await?).await?;
            }
        }
        let last = this.next_machine_fails(&mut known).await?;
        let message = run
            .until_condition(CONTROL_PLANE, NAME, "Remediating", "CannotBeRemediated", &[&last, "maxRetry"])
            .await?;
        this.log(&format!("the third replacement that fails ends the attempts: {message}"));
        this.is_repaired(&last).await?;
        this.until_controllers(3).await?;
        ensure!(this.created_machines()? == known.len(), "there were other Machines than {known:?}");
        this.nothing_is_left(this.start_deletion().await?).await
    };
    this.explain_failure(Box::pin(steps)).await
}

impl OnMachines<'_> {
    /// Returns its name when its bootstrap has failed for too long.
    async fn next_machine_fails(&self, known: &mut Vec<String>) -> Result<String> {
        let machine = self.next_machine(known).await?;
        self.run
            .until(REMOTE_MACHINE, &machine, "it fails", |it| it["status"]["run"]["phase"] == "Failed")
            .await?;
        self.make_overdue(&machine).await?;
        self.run.patch(MACHINE, &machine, json!({"metadata": {"labels": {CHECKED: ""}}})).await?;
        Ok(machine)
    }

    async fn is_repaired(&self, machine: &str) -> Result<()> {
        self.run
            .until(REMOTE_MACHINE, machine, "it has a host", |it| it["spec"]["address"].is_string())
            .await?;
        self.host_of(&self.run.get(MACHINE, machine).await?).await?.exec(&format!("touch {WORKS}")).await?;
        self.until_joined(machine).await
    }
}
