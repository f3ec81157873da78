//! A control plane whose manager sees no Machine in its cache for more than a minute.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use testbed::faults::{Fault, Rule};

use super::state::{MEMBERS, is_deleting};
use super::{NAME, OnMachines};
use crate::support::{CONTROL_PLANE, FaultyManager, TestRun, answer, eventually};

pub async fn a_cache_that_is_behind_causes_no_duplicate_and_keeps_the_finalizer(run: &TestRun) -> Result<()> {
    let this = OnMachines::without_kubelets(run, 1).await?;
    // The cache keeps its first list, which is empty. All others follow, so nothing else holds the manager back.
    let silence = Rule::every(Fault::Timeout(Duration::from_hours(1))).verb("watch").resource("machines");
    let behind = FaultyManager::start(run, move |faults| faults.fail(silence.clone())).await?;
    let steps = async {
        answer("a Machine is created", || async { this.controllers().await?.pop().context("there is none") })
            .await?;
        tokio::time::sleep(Duration::from_mins(1)).await;
        eventually("its controller runs", || async { Ok(this.items(MEMBERS).await?.len() == 1) }).await?;
        let status = &run.get(CONTROL_PLANE, NAME).await?["status"];
        ensure!(status["readyReplicas"] != 1, "the cache has caught up: {status}");

        let began = this.start_deletion().await?;
        run.until(CONTROL_PLANE, NAME, "it is being deleted", is_deleting).await?;
        // Longer than the manager waits for its caches.
        tokio::time::sleep(Duration::from_secs(15)).await;
        ensure!(!run.get(CONTROL_PLANE, NAME).await?.is_null(), "the finalizer was removed");
        behind.stop().await?;
        let _caught_up = FaultyManager::start(run, |_| ()).await?;
        run.until_deleted(CONTROL_PLANE, NAME).await?;
        ensure!(this.controllers().await?.is_empty(), "a Machine has outlived the control plane");
        let created = this.created_machines()?;
        ensure!(created == 1, "{created} Machines were created");
        this.log("with a cache that was behind, one Machine was created, and the finalizer stayed until it was gone");
        this.nothing_is_left(began).await
    };
    this.explain_failure(Box::pin(steps)).await
}
