//! Three controllers with kubelets get new versions in place, after a first attempt with a wrong URL.
//!
//! Scenario `updates`.

use anyhow::{Result, ensure};
use e2e::k0s::K0s;
use serde_json::json;

use super::downloads::Downloads;
use super::{NAME, OnMachines};
use crate::support::{CONTROL_PLANE, TestRun, kubectl};

/// The longest acceptable time without an acknowledged write while controllers restart, in seconds.
pub const LONGEST_GAP: f64 = 30.0;

pub async fn a_control_plane_is_updated_in_place_twice_while_a_client_writes(run: &TestRun) -> Result<()> {
    let (first, next) = (&run.bed.k0s, &run.next_version()?);
    let pool = OnMachines::pool_with_images(run, 3, &[first, next]).await?;
    let downloads = Downloads::of(run, &pool, &[first, next]).await?;
    let this = OnMachines::without_workers(run, pool, |spec| downloads.choose(first, spec))?;
    let steps = async {
        this.until_controllers(3).await?;
        this.log("three controllers run a k0s that they have downloaded and checked");
        this.a_wrong_url_is_reported(next, &downloads.server).await?;
        for k0s in [next, first] {
            let (update, what) =
                (this.updates_in_place(&downloads, k0s), format!("all were updated to {}", k0s.version));
            this.observed_with_gaps_of(LONGEST_GAP, &what, update).await?;
        }
        this.samples_were_taken()?;
        this.nothing_is_left(this.start_deletion().await?).await
    };
    this.explain_failure(Box::pin(steps)).await
}

impl OnMachines<'_> {
    async fn a_wrong_url_is_reported(&self, next: &K0s, server: &str) -> Result<()> {
        self.edit(
            json!({"version": next.version, "k0sConfigSpec": {"downloadURL": format!("{server}/typo")}}),
        )
        .await?;
        let message = self
            .run
            .until_condition(CONTROL_PLANE, NAME, "InPlaceUpdate", "Failed", &["FailedDownload"])
            .await?;
        self.log(&format!("a wrong URL is reported: {message}"));
        Ok(())
    }

    pub(super) async fn updates_in_place(&self, downloads: &Downloads, k0s: &K0s) -> Result<()> {
        let (replicas, before) = (self.controllers().await?.len(), self.created_machines()?);
        self.set_version(downloads, k0s, json!({})).await?;
        self.until_all_run(k0s).await?;
        self.until_controllers(replicas).await?;
        ensure!(self.created_machines()? == before, "a Machine was created");
        let events =
            kubectl(&self.run.kubeconfig(), &["get", "events", "--field-selector=reason=WaitingForUpdate"])
                .await?;
        ensure!(events.contains("update"), "nothing has told users about the update");
        Ok(())
    }
}
