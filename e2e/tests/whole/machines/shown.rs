//! While controllers join, leave and are updated, kubectl and clusterctl say which Machine is being handled, and why.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Result, ensure};
use serde_json::Value;
use testbed::Cluster;
use testbed::cluster_api::clusterctl;

use super::state::{JOINED_AT, is_deleting};
use super::{NAME, OnMachines};
use crate::support::{CONTROL_PLANE, condition, kubectl, name};

/// The time between samples, which is also the time that the status has to catch up with a change.
const INTERVAL: Duration = Duration::from_secs(5);

/// What may be said about a Machine.
type Phrases = &'static [&'static str];

const JOINING: Phrases = &[
    "creating Machine {}",
    "Machine {} begins to join",
    "waiting for Machine {} to join",
    "Machine {} has not joined yet",
    "Machine {} has joined",
];
const DELETED: Phrases = &[
    "deleting Machine {}, because",
    "Machine {} leaves etcd after its Node is drained",
    "Machine {} is held",
    "{} to leave etcd",
    "Machine {} stays in etcd for now",
    "Machine {} has left",
    "releasing Machine {}",
    "waiting for the deletion of Machine {}",
    "Machine {} is being deleted",
];
/// Before its k0s restarts, the state of each controller in the Plan is shown.
const UPDATED: Phrases = &[
    "Machine {} is being updated",
    "Machine {} has recovered",
    "Machine {} was updated",
    "{}: Pending",
    "{}: Sent",
    "{}: Downloading",
];
const LOST: Phrases = &["Machine {} does not renew its lease", "Machine {} has failed"];

/// clusterctl wraps messages, and draws its tree between their lines.
fn explains(text: &str, handled: &BTreeMap<String, Phrases>) -> bool {
    let text = text.split_whitespace().filter(|word| word.is_ascii()).collect::<Vec<_>>().join(" ");
    handled
        .iter()
        .any(|(machine, phrases)| phrases.iter().any(|phrase| text.contains(&phrase.replace("{}", machine))))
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
        let samples = self.samples.take();
        ensure!(samples > 0, "no Machine was seen being handled");
        self.log(&format!(
            "kubectl and clusterctl said which Machine is handled and why in all {samples} samples"
        ));
        Ok(())
    }

    /// Returns only if it fails.
    async fn sample(&self) -> Result<()> {
        loop {
            let handled = self.handled().await?;
            tokio::time::sleep(INTERVAL).await;
            if handled.is_empty() {
                continue;
            }
            let table = kubectl(&self.run.kubeconfig(), &["get", "k0scontrolplane", NAME]).await?;
            let tree = self.describe().await?;
            if handled != self.handled().await? {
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

    /// The Machines that are being changed, by name.
    async fn handled(&self) -> Result<BTreeMap<String, Phrases>> {
        let spec = &self.run.get(CONTROL_PLANE, NAME).await?["spec"];
        let phrases = |machine: &Value| {
            if is_deleting(machine) {
                Some(DELETED)
            } else if machine["metadata"]["annotations"][JOINED_AT].is_null() {
                Some(JOINING)
            } else if self.is_lost(machine) {
                Some(LOST)
            } else {
                let in_place = spec["updateStrategy"].as_str().is_none_or(|strategy| strategy == "InPlace");
                // A Machine has the number of the build, which the spec may leave out.
                let is_current = machine["spec"]["version"].as_str()?.starts_with(spec["version"].as_str()?);
                (in_place && !is_current).then_some(UPDATED)
            }
        };
        let machines = self.controllers().await?;
        Ok(machines.iter().filter_map(|one| Some((name(one).to_owned(), phrases(one)?))).collect())
    }

    /// Its host is destroyed, and the manager has noticed that.
    fn is_lost(&self, machine: &Value) -> bool {
        let host = machine["spec"]["providerID"].as_str().unwrap_or_default();
        self.destroyed.get().is_some_and(|address| host.contains(&format!("/{address}:")))
            && condition(machine, "APIServerHealthy").is_some_and(|(status, _, _)| status == "False")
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
