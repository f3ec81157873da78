//! What happens to a control plane over the years: it loses a host, gets a new version in place, is replaced for a new
//! argument, and is deleted in the middle of the next rollout.
//!
//! Scenario `operation`.
//!
//! Scenario `killed-operation`: repairs, an update and a rollout, with a manager that is killed midway.

use anyhow::{Result, ensure};
use e2e::k0s::K0s;
use e2e::pool::Pool;
use serde_json::json;

use super::downloads::Downloads;
use super::state::is_deleting;
use super::updates::LONGEST_GAP;
use super::{OnMachines, no_kubelets};
use crate::support::{FaultyManager, TestRun, answer};

/// Three controllers without kubelets, which download k0s.
pub struct Operation<'a> {
    cluster: OnMachines<'a>,
    downloads: Downloads,
    next: K0s,
}

impl<'a> Operation<'a> {
    /// One host is lost, and a rollout needs a spare one.
    pub async fn hosts(run: &TestRun) -> Result<Pool> {
        OnMachines::pool(run, 5, e2e::pool::JOIN_PORT).await
    }

    /// Ends when they are settled.
    pub async fn comes_up(run: &'a TestRun, pool: Pool, next: K0s) -> Result<Self> {
        let downloads = Downloads::of(run, &pool, &[&run.bed.k0s, &next]).await?;
        let cluster = OnMachines::without_workers(run, pool, |spec| {
            no_kubelets(spec);
            downloads.choose(&run.bed.k0s, spec);
            spec["remediation"] = json!({"lostNodeTimeoutSeconds": 30});
        })?;
        run.apply(&cluster.spare).await?;
        cluster.explain_failure(Box::pin(cluster.settles(3))).await?;
        Ok(Self { cluster, downloads, next })
    }

    pub async fn goes_on_while_a_client_writes_and_a_user_watches(self) -> Result<()> {
        let Self { cluster: this, downloads, next } = &self;
        let steps = async {
            this.users_see_which_machine_is_handled(Box::pin(this.a_destroyed_host_is_replaced())).await?;
            this.samples_were_taken()?;
            let what = format!("all were updated in place to {}", next.version);
            this.observed_with_gaps_of(LONGEST_GAP, &what, Box::pin(this.updates_in_place(downloads, next)))
                .await?;
            this.samples_were_taken()?;
            let argument = this.edit_with_argument(json!({}), "--verbose");
            this.replaces_all_and_keeps_voters("a new argument", 3, argument).await?;
            this.samples_were_taken()?;
            this.is_deleted_during_a_rollout_without_its_api().await
        };
        this.explain_failure(Box::pin(steps)).await
    }

    /// The same changes. The status of a manager that is killed all the time lags behind, so nobody watches.
    async fn goes_on_without_duplicates(self) -> Result<()> {
        let Self { cluster: this, downloads, next } = &self;
        let changes = async {
            this.a_destroyed_host_is_replaced().await?;
            this.set_version(downloads, next, json!({})).await?;
            this.until_all_run(next).await?;
            let old = this.controllers().await?;
            this.edit_with_argument(json!({}), "--verbose").await?;
            this.until_replaced(&old, 3).await
        };
        let steps = async {
            this.keeps_its_data(Box::pin(changes)).await?;
            let created = this.created_machines()?;
            ensure!(created == 3 + 1 + 3, "{created} Machines were created");
            this.is_deleted_during_a_rollout_without_its_api().await
        };
        this.explain_failure(Box::pin(steps)).await
    }
}

pub async fn a_killed_manager_repairs_updates_and_replaces_a_control_plane(run: &TestRun) -> Result<()> {
    let (_, next) = e2e::machines::versions_for_repairs()?;
    let manager = FaultyManager::start(run, |faults| {
        faults.events_do_not_count();
        faults.cut_after_write(2);
    })
    .await?;
    let pool = Operation::hosts(run).await?;
    Box::pin(Operation::comes_up(run, pool, next).await?.goes_on_without_duplicates()).await?;
    let kills = manager.stop().await?;
    ensure!(kills > 40, "the manager was killed only {kills} times");
    run.log(&format!("{}: the manager was killed {kills} times", run.namespace));
    Ok(())
}

impl OnMachines<'_> {
    async fn is_deleted_during_a_rollout_without_its_api(&self) -> Result<()> {
        self.edit_with_argument(json!({}), "--debug").await?;
        answer("a new Machine is created", || async {
            let all = self.controllers().await?;
            ensure!(all.len() == 4 && !all.iter().any(is_deleting), "there are {} Machines", all.len());
            self.host_of(&all[3]).await.map(drop)
        })
        .await?;
        self.pool.balancer.cut_off()?;
        self.nothing_is_left(self.start_deletion().await?).await
    }
}
