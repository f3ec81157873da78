//! The smallest control plane: one controller on sqlite, without arguments.

use anyhow::{Result, ensure};
use serde_json::json;

use super::OnMachines;
use crate::support::TestRun;

pub async fn defaults_that_are_written_out_replace_nothing(run: &TestRun) -> Result<OnMachines<'_>> {
    let pool = OnMachines::pool(run, 1, e2e::pool::JOIN_PORT).await?;
    let this = OnMachines::without_workers(run, pool, |spec| {
        spec["replicas"] = json!(1);
        spec["k0sConfigSpec"].as_object_mut().unwrap().remove("args");
        spec["k0sConfigSpec"]["k0s"]["spec"]["storage"] = json!({"type": "kine"});
    })?;
    let steps = async {
        this.settles(1).await?;
        let defaults =
            json!({"args": [], "files": [], "preK0sCommands": [], "k0sInstallDir": "/usr/local/bin"});
        this.edit(json!({"updateStrategy": "InPlace", "k0sConfigSpec": defaults})).await?;
        this.until_controllers(1).await?;
        ensure!(this.created_machines()? == 1, "a Machine was created");
        this.log("defaults that are written out have replaced nothing");
        Ok(())
    };
    this.explain_failure(Box::pin(steps)).await?;
    Ok(this)
}
