//! The smallest control plane: one controller on sqlite, without arguments. It comes from the shipped ClusterClass.

use anyhow::{Result, ensure};
use e2e::topology::{ON_MACHINES, set_variable, variable};
use serde_json::json;

use super::{NAME, OnMachines};
use crate::support::{CAPI_CLUSTER, TestRun};

pub async fn defaults_that_are_written_out_replace_nothing(run: &TestRun) -> Result<OnMachines<'_>> {
    let pool = OnMachines::pool(run, 1, e2e::pool::JOIN_PORT).await?;
    let this = OnMachines::of_class(run, pool, ON_MACHINES, 0, |cluster| {
        set_variable(cluster, "controllerArgs", json!([]));
        variable(cluster, "k0sConfig")["spec"]["storage"] = json!({"type": "kine"});
    })?;
    let steps = async {
        this.settles(1).await?;
        run.until_true(CAPI_CLUSTER, NAME, "TopologyReconciled").await?;
        this.a_variable_of_the_wrong_type_is_refused().await?;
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
