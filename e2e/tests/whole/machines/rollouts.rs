//! Each cause and each strategy of a rollout, while a client writes.
//!
//! Scenario `rollouts`.

use anyhow::{Result, ensure};
use serde_json::json;

use super::downloads::Downloads;
use super::{NAME, OnMachines, no_kubelets};
use crate::support::TestRun;

pub async fn each_strategy_replaces_all_controllers_and_keeps_the_data(run: &TestRun) -> Result<()> {
    let (first, next) = (&run.bed.k0s, &run.next_version()?);
    let pool = OnMachines::pool(run, 4, e2e::pool::JOIN_PORT).await?;
    let downloads = Downloads::of(run, &pool, &[first, next]).await?;
    let this = OnMachines::without_workers(run, pool, |spec| {
        no_kubelets(spec);
        downloads.choose(first, spec);
    })?;
    let changes = async {
        this.replaces_all_and_keeps_voters("another template", 3, this.use_another_template()).await?;
        for (strategy, voters, k0s) in [("Recreate", 3, next), ("RecreateDeleteFirst", 2, first)] {
            let edit = this.set_version(&downloads, k0s, json!({ "updateStrategy": strategy }));
            this.replaces_all_and_keeps_voters(&format!("{} with {strategy}", k0s.version), voters, edit)
                .await?;
            this.until_all_run(k0s).await?;
        }
        this.observed("one edit left one new controller", Box::pin(this.shrinks_and_changes_in_one_edit()))
            .await
    };
    let steps = async {
        this.settles(3).await?;
        this.keeps_its_data(Box::pin(changes)).await?;
        this.nothing_is_left(this.start_deletion().await?).await
    };
    this.explain_failure(Box::pin(steps)).await
}

impl OnMachines<'_> {
    /// The edit must replace three controllers. So many always vote, and there is at most one Machine more.
    pub(super) async fn replaces_all_and_keeps_voters(
        &self,
        cause: &str,
        voters: usize,
        edit: impl Future<Output = Result<()>>,
    ) -> Result<()> {
        let (old, before) = (self.controllers().await?, self.created_machines()?);
        let rollout = async {
            edit.await?;
            tokio::select! {
                done = self.until_replaced(&old, 3) => done,
                failure = self.always_vote(voters) => failure,
                failure = self.never_more_machines_than(voters + 1) => failure,
            }
        };
        self.observed(&format!("all were replaced for {cause}"), Box::pin(rollout)).await?;
        let created = self.created_machines()? - before;
        ensure!(created == 3, "{created} Machines were created");
        Ok(())
    }

    async fn use_another_template(&self) -> Result<()> {
        let template = json!({
            "apiVersion": "infrastructure.cluster.x-k8s.io/v1beta2", "kind": "RemoteMachineTemplate",
            "metadata": {"name": format!("{NAME}-second"), "namespace": self.run.namespace},
            "spec": {"template": {"spec": {"pool": "default"}}},
        });
        let reference = json!({"name": template["metadata"]["name"]});
        self.run.apply(&[template]).await?;
        self.edit(json!({"machineTemplate": {"spec": {"infrastructureRef": reference}}})).await
    }

    async fn shrinks_and_changes_in_one_edit(&self) -> Result<()> {
        let old = self.controllers().await?;
        self.edit_with_argument(json!({"replicas": 1}), "--verbose").await?;
        self.until_replaced(&old, 1).await?;
        let unit =
            self.host_of(&self.controllers().await?[0]).await?.exec("systemctl cat k0scontroller").await?;
        ensure!(unit.contains("--verbose"), "the controller lacks the new argument: {unit}");
        Ok(())
    }
}
