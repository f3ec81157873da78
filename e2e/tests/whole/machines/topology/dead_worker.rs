//! An upgrade while one worker is dead and one host is free.
//!
//! Scenario `dead-worker`.

use std::time::Duration;

use anyhow::{Result, ensure};
use e2e::k0s::K0s;
use e2e::topology::{self, set_variable};
use serde_json::json;

use crate::machines::OnMachines;
use crate::machines::downloads::Downloads;
use crate::machines::state::is_deleting;
use crate::support::{MACHINE, TestRun, name};

/// `run` has the minor version before `next`.
pub async fn a_dead_worker_holds_up_no_upgrade(run: &TestRun, next: &K0s) -> Result<()> {
    let programs = [&run.bed.k0s, next];
    ensure!(run.version() != next.version, "this scenario needs K0S_BINARY_PREVIOUS");
    e2e::images::import_k0s(&run.bed.cluster, &run.bed.k0s)?;
    let pool = OnMachines::pool_with_images(run, 3, &programs).await?;
    let downloads = Downloads::of(run, &pool, &programs).await?;
    let this = OnMachines::of_class(run, pool, "hcp-topology", 2, |cluster| {
        set_variable(cluster, "k0s", downloads.variable());
    })?;
    let steps = async {
        // Cluster API would otherwise take the first by name.
        let mut workers = this.until_available(2).await?;
        workers.sort_by_key(|it| name(it).to_owned());
        let (alive, dead) = (workers.remove(0), workers.remove(0));
        let host = this.host_of(&dead).await?;
        host.kill().await?;
        this.destroyed.set(Some(host.address()));
        run.until_condition(MACHINE, name(&dead), "HealthCheckSucceeded", "UnhealthyNode", &[]).await?;
        tokio::time::sleep(Duration::from_secs(20)).await;
        ensure!(!is_deleting(&run.get(MACHINE, name(&dead)).await?), "it is replaced without a rollout");
        this.edit_topology(json!({"version": topology::version(next)})).await?;
        run.until(MACHINE, name(&dead), "it is being deleted", is_deleting).await?;
        ensure!(
            !is_deleting(&run.get(MACHINE, name(&alive)).await?),
            "the rollout has stopped the other worker"
        );
        run.until_deleted(MACHINE, name(&dead)).await?;
        this.log("the Machine of the dead worker has gone first");
        run.until_deleted(MACHINE, name(&alive)).await?;
        this.until_available(2).await?;
        this.log(&format!("two workers run {}", next.version));
        this.nothing_is_left(this.start_deletion().await?).await
    };
    this.explain_failure(Box::pin(steps)).await
}
