//! A rollout in which first the manager and then a controller is cut off.

use std::time::Duration;

use anyhow::{Result, ensure};
use serde_json::json;

use super::state::is_deleting;
use super::{NAME, OnMachines};
use crate::support::{CONTROL_PLANE, name};

const PARTITION: Duration = Duration::from_mins(2);

impl OnMachines<'_> {
    pub(super) async fn a_rollout_waits_during_partitions(&self) -> Result<()> {
        let old = self.controllers().await?;
        self.edit_with_argument(json!({}), "--verbose").await?;
        let mut known = old.iter().map(|one| name(one).to_owned()).collect();
        self.until_joined(&self.next_machine(&mut known).await?).await?;
        // The next step is the deletion of an old Machine, which is due in a minute.
        self.pool.balancer.cut_off()?;
        self.changes_no_machine_and_says("ConnectionDown", "no Machine is created").await?;

        let isolated = self.host_of(&old[2]).await?;
        isolated.unplug().await?;
        self.pool.balancer.resume()?;
        self.changes_no_machine_and_says("ControllerUnhealthy", name(&old[2])).await?;

        isolated.plug().await?;
        self.until_replaced(&old, 3).await?;
        self.log("the rollout has ended after both partitions");
        Ok(())
    }

    async fn changes_no_machine_and_says(&self, reason: &str, text: &str) -> Result<()> {
        let parts = [text];
        let said = self.run.until_condition(CONTROL_PLANE, NAME, "Reconciled", reason, &parts);
        let (said, ()) = tokio::join!(said, tokio::time::sleep(PARTITION));
        let (message, machines) = (said?, self.controllers().await?);
        let unchanged =
            machines.len() == 4 && !machines.iter().any(is_deleting) && self.created_machines()? == 4;
        ensure!(unchanged, "a Machine was created or deleted during the partition");
        self.log(&format!("no Machine was created or deleted for {PARTITION:?}: {message}"));
        Ok(())
    }
}
