//! Changes of a running control plane, and shortcuts past its waits.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use e2e::k0s::K0s;
use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

use super::downloads::Downloads;
use super::state::JOINED_AT;
use super::{NAME, OnMachines};
use crate::support::{CONTROL_PLANE, MACHINE, answer, kubectl, name, workload_client};

const LONG_AGO: &str = "2020-01-01T00:00:00Z";
const NOTE: &str = "survives";

impl OnMachines<'_> {
    pub(super) async fn edit(&self, spec: Value) -> Result<()> {
        self.run.patch(CONTROL_PLANE, NAME, json!({ "spec": spec })).await
    }

    /// Makes this change and adds an argument in one edit.
    pub(super) async fn edit_with_argument(&self, mut spec: Value, argument: &str) -> Result<()> {
        let mut args = self.run.get(CONTROL_PLANE, NAME).await?["spec"]["k0sConfigSpec"]["args"].take();
        args.as_array_mut().context("no arguments")?.push(argument.into());
        spec["k0sConfigSpec"]["args"] = args;
        self.edit(spec).await
    }

    /// The tests have only two builds of k0s, so every other change is a downgrade.
    pub(super) async fn set_version(&self, downloads: &Downloads, k0s: &K0s, mut spec: Value) -> Result<()> {
        self.run.annotate(CONTROL_PLANE, NAME, "k0smotron.io/allow-downgrade", &k0s.version).await?;
        downloads.choose(k0s, &mut spec);
        self.edit(spec).await
    }

    /// Moves a time that the manager records on a Machine into the past, so that the test need not wait.
    pub(super) async fn backdate(&self, machine: &str, key: &str) -> Result<()> {
        let recorded =
            |observed: &Value| observed["metadata"]["annotations"][key].as_str()?.parse::<Timestamp>().ok();
        let observed = self.run.until(MACHINE, machine, key, |observed| recorded(observed).is_some()).await?;
        let earlier = recorded(&observed).context("no time")? - SignedDuration::from_hours(1);
        self.run.annotate(MACHINE, machine, key, &earlier.to_string()).await
    }

    /// Ends the 20 minutes in which a Machine may still join.
    pub(super) async fn make_overdue(&self, machine: &str) -> Result<()> {
        self.backdate(machine, "k0smotron.io/joining-since").await?;
        let run = json!({"status": {"run": {"finishTime": LONG_AGO}}}).to_string();
        let patch = ["patch", "remotemachine", machine, "--subresource=status", "--type=merge", "-p", &run];
        kubectl(&self.run.kubeconfig(), &patch).await.map(drop)
    }

    /// Waits until so many new Machines have taken the place of these, and no other was created. The minute after each
    /// join in which no Machine is deleted is skipped.
    pub(super) async fn until_replaced(&self, old: &[Value], count: usize) -> Result<()> {
        let mut known: Vec<_> = old.iter().map(|one| name(one).to_owned()).collect();
        for _ in 0..count {
            self.backdate(&self.next_machine(&mut known).await?, JOINED_AT).await?;
        }
        for machine in old {
            self.run.until_deleted(MACHINE, name(machine)).await?;
        }
        self.until_controllers(count).await?;
        let now = self.controllers().await?;
        ensure!(now.iter().map(name).eq(&known[old.len()..]), "there are other Machines than {known:?}");
        Ok(())
    }

    /// Waits for a Machine that has none of these names, and adds its name to them.
    pub(super) async fn next_machine(&self, known: &mut Vec<String>) -> Result<String> {
        let new = answer("the next Machine is created", || async {
            let mut all = self.controllers().await?.into_iter().map(|one| name(&one).to_owned());
            all.find(|one| !known.contains(one)).context("there is none")
        })
        .await?;
        known.push(new.clone());
        Ok(new)
    }

    pub(super) async fn until_joined(&self, machine: &str) -> Result<()> {
        let has_joined = |it: &Value| it["metadata"]["annotations"][JOINED_AT].is_string();
        self.run.until(MACHINE, machine, "it has joined", has_joined).await.map(drop)
    }

    /// Returns only if there are more Machines.
    pub(super) async fn never_more_machines_than(&self, count: usize) -> Result<()> {
        loop {
            let found = self.controllers().await?.len();
            ensure!(found <= count, "there are {found} Machines instead of at most {count}");
            tokio::time::sleep(Duration::from_millis(500)).await;
        }
    }

    /// Checks that the data of the cluster survives these steps.
    pub(super) async fn keeps_its_data(&self, steps: impl Future<Output = Result<()>>) -> Result<()> {
        let note = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": NOTE, "namespace": "default"}});
        testbed::control_plane::apply(&workload_client(self.run, NAME).await?, &[note]).await?;
        steps.await?;
        let notes = self.items("/api/v1/namespaces/default/configmaps").await?;
        ensure!(notes.iter().any(|one| name(one) == NOTE), "the data is lost");
        Ok(())
    }

    pub(super) async fn ensure_runs(&self, machine: &Value, k0s: &K0s) -> Result<()> {
        let runs = self.host_of(machine).await?.exec("timeout 20 k0s status").await?;
        ensure!(runs.contains(&k0s.version), "{} runs {runs}", name(machine));
        Ok(())
    }

    /// Waits until each Machine has this version, and checks that its host runs it.
    pub(super) async fn until_all_run(&self, k0s: &K0s) -> Result<()> {
        for machine in self.controllers().await? {
            let has_it = |it: &Value| it["spec"]["version"] == k0s.version;
            self.run.until(MACHINE, name(&machine), "it has the new version", has_it).await?;
            self.ensure_runs(&machine, k0s).await?;
        }
        self.run.until_true(CONTROL_PLANE, NAME, "Reconciled").await.map(drop)
    }
}
