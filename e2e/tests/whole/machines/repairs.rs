//! One of three hosts is destroyed, and later two at once.
//!
//! Scenario `repairs`.

use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use serde_json::{Value, json};

use super::deletion::remove_objects;
use super::state::is_deleting;
use super::{NAME, OnMachines};
use crate::support::{CONTROL_PLANE, MACHINE, POOLED, TestRun, answer, manual, name};

/// k0s removes a dead member after five minutes, and the replacement may take two more.
const LONGEST_REPAIR: Duration = Duration::from_mins(7);
/// The target is two minutes.
const LONGEST_DIAGNOSIS: Duration = Duration::from_mins(4);
const CONFIG: &str = "/etc/k0s.yaml";

pub async fn lost_hosts_are_replaced_and_a_lost_quorum_is_recovered(run: &TestRun) -> Result<()> {
    let pool = OnMachines::pool_with_images(run, 6, &[&run.bed.k0s]).await?;
    let this = OnMachines::without_workers(run, pool, |spec| {
        spec["remediation"] = json!({"lostNodeTimeoutSeconds": 60});
    })?;
    let steps = async {
        run.apply(&this.spare).await?;
        this.until_controllers(3).await?;
        this.keeps_its_data(Box::pin(async {
            let oldest = this.controllers().await?.swap_remove(0);
            this.users_see_which_machine_is_handled(Box::pin(this.a_destroyed_host_is_replaced())).await?;
            this.samples_were_taken()?;
            run.until_event(
                CONTROL_PLANE,
                NAME,
                "MachineDeleted",
                &[name(&oldest), "lostNodeTimeoutSeconds"],
            )
            .await?;
            this.the_steps_in_the_condition_bring_back_a_lost_quorum().await
        }))
        .await?;
        remove_objects(run).await
    };
    this.explain_failure(Box::pin(steps)).await
}

impl OnMachines<'_> {
    pub(super) async fn a_destroyed_host_is_replaced(&self) -> Result<()> {
        let lost = self.controllers().await?.swap_remove(0);
        let host = self.host_of(&lost).await?;
        host.kill().await?;
        self.destroyed.set(Some(host.address()));
        let began = Instant::now();
        self.log(&format!("the host of {} is destroyed", name(&lost)));
        self.run
            .until(MACHINE, name(&lost), "it is being deleted", |it| it.is_null() || is_deleting(it))
            .await?;
        self.run.until_deleted(MACHINE, name(&lost)).await?;
        self.until_ready(3, 3).await?;
        let took = began.elapsed();
        self.settles(3).await?;
        let is_dirty = |it: &Value| it["metadata"]["annotations"]["k0smotron.io/not-clean"].is_string();
        self.run.until(POOLED, name(&self.pooled(host).await?), "it is not clean", is_dirty).await?;
        self.log(&format!(
            "three controllers are Ready {took:.0?} later (target: {LONGEST_REPAIR:?}); the host is not clean"
        ));
        ensure!(took < 2 * LONGEST_REPAIR, "the repair took {took:.0?}");
        Ok(())
    }

    async fn the_steps_in_the_condition_bring_back_a_lost_quorum(&self) -> Result<()> {
        let machines = self.controllers().await?;
        let (survivor, lost) = machines.split_first().context("no controllers")?;
        for machine in lost {
            self.host_of(machine).await?.kill().await?;
        }
        let (began, created) = (Instant::now(), self.created_machines()?);
        let parts = [&format!("surviving: {})", name(survivor)), name(&lost[0]), name(&lost[1]), CONFIG];
        let message =
            self.run.until_condition(CONTROL_PLANE, NAME, "EtcdClusterHealthy", "QuorumLost", &parts).await?;
        let took = began.elapsed();
        self.log(&format!("two hosts are destroyed, and {took:.0?} later the condition says: {message}"));
        ensure!(took < LONGEST_DIAGNOSIS, "that took {took:.0?}");
        ensure!(
            created == self.created_machines()? && !self.controllers().await?.iter().any(is_deleting),
            "Machines have changed"
        );

        let [has_quorum, stop_and_copy, force, force_no_longer, release] = steps_of_the_manual()?;
        let (host, has_quorum) = (self.host_of(survivor).await?, format!("timeout 20 {has_quorum}"));
        ensure!(host.try_exec(&has_quorum).await?.code != 0, "the manual's check finds a quorum");
        host.exec(&format!("set -e\n{stop_and_copy}{force}")).await?;
        answer("etcd has a quorum", || host.exec(&has_quorum)).await?;
        host.exec(&format!("set -e\n{force_no_longer}")).await?;
        let home = tempfile::tempdir()?;
        for machine in lost {
            manual::shell(self.run, home.path(), &[], &release.replace("MACHINE", name(machine))).await?;
        }
        let began = Instant::now();
        for machine in lost {
            self.run.until_deleted(MACHINE, name(machine)).await?;
        }
        self.until_controllers(3).await?;
        self.log(&format!("{:.0?} after these steps there are three controllers again", began.elapsed()));
        Ok(())
    }
}

/// The commands for a lost quorum, step by step.
fn steps_of_the_manual() -> Result<[String; 5]> {
    let steps = manual::steps("docs/recover/controllers.md", "Lost quorum", "sh run")?;
    steps.try_into().ok().context("the manual does not have five blocks of commands for a lost quorum")
}
