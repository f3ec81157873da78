//! While controllers join and leave, kubectl and clusterctl say which Machine is being handled.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::{Result, ensure};
use testbed::Cluster;
use testbed::cluster_api::clusterctl;

use super::state::{is_deleting, name};
use super::{NAME, OnMachines};
use crate::support::kubectl;

/// The time between samples, which is also the time that the status has to catch up with a change.
const INTERVAL: Duration = Duration::from_secs(5);

impl OnMachines<'_> {
    pub(super) async fn users_see_which_machine_is_handled(
        &self,
        change: impl Future<Output = Result<()>>,
    ) -> Result<()> {
        tokio::select! {
            result = change => result,
            failure = self.sample() => failure,
        }
    }

    /// Returns only if it fails.
    async fn sample(&self) -> Result<()> {
        loop {
            let handled = self.joining_or_leaving().await?;
            tokio::time::sleep(INTERVAL).await;
            if handled.is_empty() {
                continue;
            }
            let table = kubectl(&self.run.kubeconfig(), &["get", "k0scontrolplane", NAME]).await?;
            let tree = self.describe().await?;
            if handled != self.joining_or_leaving().await? {
                continue;
            }
            let names_one = |text: &str| handled.iter().any(|machine| text.contains(machine));
            ensure!(names_one(&table), "kubectl names none of {handled:?}:\n{table}");
            // The tree lists all Machines anyway, so only the conditions of the control plane count.
            let below = tree.lines().skip_while(|line| !line.contains("K0sControlPlane default/")).skip(1);
            let mut conditions = below.take_while(|line| !line.contains("─Machine "));
            ensure!(conditions.any(names_one), "clusterctl names none of {handled:?}:\n{tree}");
            self.samples.update(|count| count + 1);
        }
    }

    async fn joining_or_leaving(&self) -> Result<BTreeSet<String>> {
        let mut machines = self.controllers().await?;
        machines.retain(|one| {
            is_deleting(one) || one["metadata"]["annotations"]["k0smotron.io/joined-at"].is_null()
        });
        Ok(machines.iter().map(|machine| name(machine).to_owned()).collect())
    }

    async fn describe(&self) -> Result<String> {
        let state = self.run.bed.cluster.state().to_owned();
        let args =
            ["describe", "cluster", NAME, "-n", "default", "--show-conditions", "all", "--grouping=false"];
        tokio::task::spawn_blocking(move || clusterctl(&Cluster::attach(&state)?, &args)).await?
    }
}
