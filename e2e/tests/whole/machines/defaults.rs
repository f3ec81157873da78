//! Clusters on machines that set nothing. CI has the smallest one: a controller on sqlite, from the shipped ClusterClass.
//!
//! Scenario `defaults`: that smallest cluster gains and loses an API server flag.
//!
//! Scenario `defaults-machines`. It needs real k0s. `K0SMOTRON_ONLY` selects among parts that run at the same time:
//! `one`, `three` (controllers in a full pool get a flag, lose it, take back a typo and outlive two certificate
//! lifetimes); `workers` (a budget, hosts with an older k0s, a dead worker and the cleanup; needs
//! `K0S_BINARY_PREVIOUS`); `view` (that role finds no planted secret).

mod flags;
mod view;
mod workers;

use anyhow::{Context, Result, ensure};
use e2e::topology::{ON_MACHINES, set_variable, variable};
use futures::future::join_all;
use serde_json::json;

use super::{NAME, OnMachines};
use crate::operations::{all_passed, selected};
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
        this.a_flag_comes_and_goes(1).await
    };
    this.explain_failure(Box::pin(steps)).await?;
    Ok(this)
}

/// The parts that need real k0s. They run at the same time, each in its own namespace.
pub async fn safeguards_act_without_a_setting(shared: &TestRun) -> Result<()> {
    ensure!(shared.bed.k0s.genuine(), "this scenario needs real k0s");
    let each = selected(&["one", "three", "workers", "view"])?.into_iter().map(async |part| {
        let run = &shared.within(&format!("defaults-machines-{part}"), shared.bed.k0s.clone())?;
        let result = match part {
            "one" => Box::pin(flags::controllers_are_restarted(run, 1, "Recreate")).await,
            "three" => Box::pin(flags::controllers_are_restarted(run, 3, "InPlace")).await,
            "workers" => Box::pin(workers::are_neither_forced_nor_wiped_for_nothing(run)).await,
            _ => Box::pin(view::finds_no_secret(run)).await,
        };
        shared.log(&format!(
            "{}: {:#}",
            run.namespace,
            result.as_ref().map_or_else(|error| format!("{error:#}"), |()| "passed".into())
        ));
        result.with_context(|| run.namespace.clone())
    });
    all_passed(join_all(each).await)
}
