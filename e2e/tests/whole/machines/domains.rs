//! Three controllers on a pool with two hosts in each of three failure domains.
//!
//! Scenario `domains`: one controller per failure domain, also after a rollout that waits during two partitions, and a
//! repair when a domain is full. `partitions` is another name for it.

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use super::{OnMachines, no_kubelets, only_controllers};
use crate::support::{MACHINE, POOLED, REMOTE_MACHINE, TestRun, name};

/// Taking the hosts in their order would not spread the controllers.
const DOMAINS: [&str; 6] = ["c", "c", "b", "a", "a", "b"];
const TEMPLATE: (&str, &str, &str, &str) =
    ("infrastructure.cluster.x-k8s.io", "v1beta2", "RemoteMachineTemplate", "remotemachinetemplates");

pub async fn controllers_stay_spread_and_a_full_domain_blocks_no_repair(run: &TestRun) -> Result<()> {
    let pool = OnMachines::pool(run, DOMAINS.len(), e2e::pool::JOIN_PORT).await?;
    let capacity = json!({"cpu": "2", "memory": "4Gi"});
    let this = OnMachines::apply(run, pool, |mut objects| {
        for (host, domain) in objects.iter_mut().filter(|it| it["kind"] == POOLED.2).zip(DOMAINS) {
            host["spec"]["failureDomain"] = domain.into();
            host["spec"]["capacity"] = capacity.clone();
        }
        only_controllers(objects, no_kubelets)
    })?;
    let steps = async {
        run.apply(&this.spare).await?;
        this.settles(3).await?;
        this.controllers_are_in(&[["a", "b", "c"]]).await?;
        let template = run.list(TEMPLATE, "").await?.pop().context("no template")?;
        ensure!(template["status"]["capacity"] == capacity, "the template is {template}");

        this.keeps_its_data(Box::pin(this.a_rollout_waits_during_partitions())).await?;
        this.controllers_are_in(&[["a", "b", "c"]]).await?;

        this.the_controller_of_a_full_domain_is_replaced().await?;
        this.nothing_is_left(this.start_deletion().await?).await
    };
    this.explain_failure(Box::pin(steps)).await
}

impl OnMachines<'_> {
    /// The hosts must be in one of these sets of domains, and each Machine must show that of its host.
    async fn controllers_are_in(&self, allowed: &[[&str; 3]]) -> Result<()> {
        let mut found = Vec::new();
        for machine in self.controllers().await? {
            let domain = self.pooled(self.host_of(&machine).await?).await?["spec"]["failureDomain"].take();
            ensure!(machine["status"]["failureDomain"] == domain, "the host is in {domain}: {machine}");
            found.push(domain.as_str().context("no domain")?.to_owned());
        }
        found.sort();
        ensure!(allowed.iter().any(|it| found == *it), "the controllers are in {found:?}");
        self.log(&format!("the controllers are in the failure domains {found:?}"));
        Ok(())
    }

    async fn the_controller_of_a_full_domain_is_replaced(&self) -> Result<()> {
        let is_in_a = |it: &Value| it["spec"]["failureDomain"] == "a";
        let hosts: Vec<_> = self.run.list(POOLED, "").await?.into_iter().filter(is_in_a).collect();
        for host in &hosts {
            self.run.annotate(POOLED, name(host), "k0smotron.io/not-clean", "its disk is broken").await?;
        }
        let old = self.controllers().await?;
        self.run.delete(MACHINE, name(old.iter().find(|it| is_in_a(it)).context("none in a")?)).await?;
        let new = self.next_machine(&mut old.iter().map(|it| name(it).to_owned()).collect()).await?;
        self.run.until_event(REMOTE_MACHINE, &new, "OtherFailureDomain", &["no usable free host"]).await?;
        self.settles(3).await?;
        self.controllers_are_in(&[["b", "b", "c"], ["b", "c", "c"]]).await?;
        for host in &hosts {
            self.run.annotate(POOLED, name(host), "k0smotron.io/mark-clean", "true").await?;
        }
        Ok(())
    }
}
