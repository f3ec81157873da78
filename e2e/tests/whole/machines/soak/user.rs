//! What the user of a cluster does in one round of the soak, and what must have come of it.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use e2e::k0s::K0s;
use serde_json::{Value, json};
use testbed::machine::Machine;
use tokio::time::{sleep, timeout};

use super::rounds::{Component, Operation};
use crate::machines::downloads::Downloads;
use crate::machines::state::{JOINED_AT, is_deleting};
use crate::machines::{NAME, OnMachines};
use crate::support::{CONTROL_PLANE, MACHINE, PlugIn, answer, name};

/// A rollout changes this file on the hosts.
const ROUND_FILE: &str = "/etc/round";
/// How long the deletion of a Machine waits for the other operations to create a second one.
const LONGEST_WAIT: Duration = Duration::from_mins(1);

pub struct User<'a> {
    pub cluster: &'a OnMachines<'a>,
    pub downloads: &'a Downloads,
    /// The version of k0s that the cluster does not have at the start of the round.
    pub other_version: &'a K0s,
    pub id: &'a str,
}

impl User<'_> {
    pub async fn perform(&self, operation: Operation) -> Result<()> {
        let cluster = self.cluster;
        match operation {
            Operation::Scale(replicas) => cluster.set_replicas("k0scontrolplane", NAME, replicas).await,
            Operation::Rollout => {
                cluster
                    .edit(json!({"k0sConfigSpec": {"files": [{"path": ROUND_FILE, "content": self.id}]}}))
                    .await
            }
            Operation::UpdateInPlace => {
                cluster.set_version(self.downloads, self.other_version, json!({})).await
            }
            Operation::RotateKey => {
                let spec = &cluster.run.get(CONTROL_PLANE, NAME).await?["spec"];
                let generation = spec["secretsEncryption"]["keyGeneration"].as_u64().context("no key")?;
                cluster.edit(json!({"secretsEncryption": {"keyGeneration": generation + 1}})).await
            }
            // Any other operation can take its etcd member away, so it may fail. The next one must not.
            Operation::Snapshot => {
                if let Err(failure) = self.back_up().await {
                    cluster.log(&format!("the Snapshot has failed: {failure:#}"));
                }
                Ok(())
            }
            Operation::DeleteMachine(number) => self.delete_machine(number).await,
            Operation::Reboot(number) => {
                let host = self.host(number, "rebooting").await?;
                host.power_off().await?;
                host.start_again().await
            }
            Operation::CutPower { number, seconds } => {
                let host = self.host(number, "cutting the power of").await?;
                host.kill().await?;
                sleep(Duration::from_secs(seconds)).await;
                cluster.log(&format!("starting {}", host.address()));
                host.start_again().await
            }
            Operation::Mistype { component, seconds, cancels } => {
                let mut wrong = mistyped(component, &json!("1"));
                let mut right = mistyped(component, &Value::Null);
                if component.needs_a_rollout() {
                    wrong["rollout"] = json!({"after": format!("{:.0}", reconcile::clock::now())});
                }
                if cancels {
                    right["rollout"] = Value::Null;
                }
                cluster.edit(wrong).await?;
                sleep(Duration::from_secs(seconds)).await;
                cluster.log("taking the typo back");
                cluster.edit(right).await
            }
        }
    }

    /// Checks on a settled cluster what its status does not show.
    pub async fn sees_the_effect(&self, operation: Operation) -> Result<()> {
        if operation == Operation::Snapshot {
            return self.back_up().await;
        }
        for machine in self.cluster.controllers().await? {
            if operation == Operation::UpdateInPlace {
                self.cluster.ensure_runs(&machine, self.other_version).await?;
            } else if operation == Operation::Rollout {
                let found = self.cluster.host_of(&machine).await?.read_file(ROUND_FILE).await?;
                ensure!(found == self.id, "{} is from {found}", name(&machine));
            }
        }
        Ok(())
    }

    async fn back_up(&self) -> Result<()> {
        PlugIn::of_administrator(self.cluster.run).output(&["backup", NAME]).await.map(drop)
    }

    async fn host(&self, number: usize, doing: &str) -> Result<&Machine> {
        answer("a controller has a host", || async {
            let machines = self.cluster.controllers().await?;
            let machine = machines.iter().cycle().nth(number).context("there is no Machine")?;
            let host = self.cluster.host_of(machine).await?;
            self.cluster.log(&format!("{doing} {}, the host of {}", host.address(), name(machine)));
            Ok(host)
        })
        .await
    }

    /// The manual forbids deleting the only controller that has the data.
    async fn delete_machine(&self, number: usize) -> Result<()> {
        let choice = answer("a Machine may be deleted", || async {
            let mut all = self.cluster.controllers().await?;
            all.retain(|it| !is_deleting(it));
            let has_joined = |it: &Value| it["metadata"]["annotations"][JOINED_AT].is_string();
            let spare = all
                .iter()
                .map(name)
                .filter(|it| all.iter().any(|other| name(other) != *it && has_joined(other)));
            spare.cycle().nth(number).map(str::to_owned).context("there is only one")
        });
        let Ok(machine) = timeout(LONGEST_WAIT, choice).await else {
            self.cluster.log("no Machine is deleted, because there is only one");
            return Ok(());
        };
        let machine = machine?;
        self.cluster.log(&format!("deleting {machine}"));
        self.cluster.run.start_deletion(MACHINE, &machine).await
    }
}

/// A change of the spec that sets or removes a flag which the component does not know.
fn mistyped(component: Component, value: &Value) -> Value {
    let spec = match component {
        Component::ApiServer => json!({"api": {"extraArgs": {"max-request-inflight": value}}}),
        Component::Etcd => json!({"storage": {"etcd": {"extraArgs": {"auto-compaction-retenton": value}}}}),
        Component::Scheduler => json!({"scheduler": {"extraArgs": {"kube-api-brust": value}}}),
        Component::ControllerManager => {
            json!({"controllerManager": {"extraArgs": {"concurent-gc-syncs": value}}})
        }
    };
    json!({"k0sConfigSpec": {"k0s": {"spec": spec}}})
}
