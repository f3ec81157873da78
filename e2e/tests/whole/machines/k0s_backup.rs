//! The way by `k0s backup`, with the commands of the manual.
//!
//! Scenario `k0s-backup`.

use anyhow::{Result, ensure};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use serde_json::json;
use testbed::tools::{self, Tool, pages};

use super::deletion::remove_objects;
use super::{NAME, OnMachines, no_kubelets};
use crate::support::{CAPI_CLUSTER, CONTROL_PLANE, TestRun, manual};

const FILE: &str = "k0s-backup.tar.gz";

fn commands(heading: &str) -> Result<String> {
    Ok(format!("set -e\n{}", manual::blocks("docs/recover/restore.md", heading, "sh run")?))
}

pub async fn the_commands_of_the_manual_restore_a_cluster_without_kubelets(run: &TestRun) -> Result<()> {
    let this = OnMachines::without_kubelets(run, 2).await?;
    let steps = async {
        this.until_controllers(1).await?;
        this.keeps_its_data(Box::pin(this.is_restored_by_hand())).await?;
        this.log("the data is back on another host, and a second controller has joined");
        remove_objects(run).await
    };
    this.explain_failure(Box::pin(steps)).await
}

impl OnMachines<'_> {
    async fn is_restored_by_hand(&self) -> Result<()> {
        let (run, folder) = (self.run, tempfile::tempdir()?);
        let former = self.host_of(&self.controllers().await?[0]).await?;
        former.exec(&commands("Take a backup")?).await?;
        let backup = former.exec(&format!("base64 -w0 {FILE}")).await?;
        std::fs::write(folder.path().join(FILE), BASE64_STANDARD.decode(backup.trim())?)?;
        run.delete(CAPI_CLUSTER, NAME).await?;
        remove_objects(run).await?;

        let script = format!("kubectl() {{ \"$KUBECTL\" \"$@\"; }}\n{}", commands("Bring back the keys")?);
        let mut shell = tokio::process::Command::new("sh");
        shell.args(["-c", &script]).current_dir(&folder).env("CLUSTER", NAME);
        shell.env("KUBECONFIG", run.kubeconfig()).env("KUBECTL", tools::path(Tool::Kubectl)?);
        let output = shell.output().await?;
        ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        let mut objects = self.manifests(|spec| {
            spec["replicas"] = json!(1);
            no_kubelets(spec);
        })?;
        // The peer address must change, so the former host returns to the pool later.
        let later: Vec<_> = objects
            .extract_if(.., |it| it["spec"]["machine"]["address"] == former.address().to_string())
            .collect();
        self.demo.apply_objects(&run.bed, &objects)?;
        self.until_controllers(1).await?;

        let host = self.host_of(&self.controllers().await?[0]).await?;
        ensure!(host.address() != former.address(), "the former host was chosen");
        let server =
            pages::serve_at(self.pool.balancer.address(), folder.path(), |_| pages::Behaviour::Answer)?;
        host.exec(&format!("curl -fsSO {server}/{FILE}")).await?;
        host.exec(&commands("Replace the data")?).await?;
        self.until_controllers(1).await?;
        run.until_true(CONTROL_PLANE, NAME, "Reconciled").await?;
        run.apply(&later).await?;
        self.scale(2).await
    }
}
