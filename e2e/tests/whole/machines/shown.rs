//! While controllers join and leave, kubectl and clusterctl say which Machine is being handled, and why.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Result, ensure};
use testbed::Cluster;
use testbed::cluster_api::clusterctl;

use super::state::{JOINED_AT, is_deleting, name};
use super::{NAME, OnMachines};
use crate::support::kubectl;

/// The time between samples, which is also the time that the status has to catch up with a change.
const INTERVAL: Duration = Duration::from_secs(5);

/// What may be said about a Machine that joins, and about one that is deleted.
const JOINING: [&str; 4] = [
    "creating Machine {}",
    "Machine {} begins to join",
    "waiting for Machine {} to join",
    "Machine {} has not joined yet",
];
const DELETED: [&str; 8] = [
    "Machine {} leaves after its drain",
    "Machine {} is held",
    "{} to leave etcd",
    "Machine {} stays in etcd for now",
    "Machine {} has left",
    "releasing Machine {}",
    "waiting for the deletion of Machine {}",
    "Machine {} is being deleted",
];

/// clusterctl wraps messages, and draws its tree between their lines.
fn explains(text: &str, handled: &BTreeMap<String, bool>) -> bool {
    let text = text.split_whitespace().filter(|word| word.is_ascii()).collect::<Vec<_>>().join(" ");
    handled.iter().any(|(machine, deleted)| {
        let phrases = if *deleted { &DELETED[..] } else { &JOINING[..] };
        phrases.iter().any(|phrase| text.contains(&phrase.replace("{}", machine)))
    })
}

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

    pub(super) fn samples_were_taken(&self) -> Result<()> {
        let samples = self.samples.get();
        ensure!(samples > 0, "no Machine was seen joining or leaving");
        self.log(&format!(
            "kubectl and clusterctl said which Machine is handled and why in all {samples} samples"
        ));
        Ok(())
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
            ensure!(explains(&table, &handled), "kubectl explains none of {handled:?}:\n{table}");
            // The tree lists all Machines anyway, so only the conditions of the control plane count.
            let heading = format!("K0sControlPlane {}/", self.run.namespace);
            let below = tree.lines().skip_while(|line| !line.contains(&heading)).skip(1);
            let conditions: Vec<_> = below.take_while(|line| !line.contains("─Machine ")).collect();
            ensure!(
                explains(&conditions.join(" "), &handled),
                "clusterctl explains none of {handled:?}:\n{tree}"
            );
            self.samples.update(|count| count + 1);
        }
    }

    /// Their names, and whether they are deleted.
    async fn joining_or_leaving(&self) -> Result<BTreeMap<String, bool>> {
        let mut machines = self.controllers().await?;
        machines.retain(|one| is_deleting(one) || one["metadata"]["annotations"][JOINED_AT].is_null());
        Ok(machines.iter().map(|machine| (name(machine).to_owned(), is_deleting(machine))).collect())
    }

    async fn describe(&self) -> Result<String> {
        let (state, namespace) = (self.run.bed.cluster.state().to_owned(), self.run.namespace.clone());
        tokio::task::spawn_blocking(move || {
            let args =
                ["describe", "cluster", NAME, "-n", &namespace, "--show-conditions=all", "--grouping=false"];
            clusterctl(&Cluster::attach(&state)?, &args)
        })
        .await?
    }
}
