//! Terminated instances, mistyped images and lost zones.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use e2e::demo::condition;
use serde_json::Value;

use super::state::{CONTROLLERS, WORKERS, within};
use super::{Cloud, InCloud, NAME};
use crate::support::{CONTROL_PLANE, name};
use crate::warnings::ANY;

/// From a correction to the next Machine.
const LONGEST_REACTION: Duration = Duration::from_mins(1);
const SPREAD: &str = "ControllersSpread";

impl InCloud<'_> {
    pub(super) async fn a_terminated_instance_is_replaced(&self, is_controller: bool) -> Result<()> {
        let _fault = self.run.provokes(NAME, ANY);
        let (controllers, workers) = (self.machines(CONTROLLERS).await?, self.machines(WORKERS).await?);
        let victim = if is_controller { &controllers } else { &workers }.first().context("no Machine")?;
        self.simulator()?.terminate(&self.instance_of(victim)?).await?;
        within(10, "its Machine is gone", async || {
            ensure!(self.run.get(crate::support::MACHINE, name(victim)).await?.is_null(), "it exists");
            Ok(())
        })
        .await?;
        self.until_it_works(&self.run.bed.k0s, 3, workers.len()).await?;
        self.gap(&format!("the termination of {}", name(victim)));
        self.ensure_spread().await
    }

    fn image_variable(&self) -> &'static str {
        if self.cloud == Cloud::Aws { "AWS_AMI_ID" } else { "VSPHERE_TEMPLATE" }
    }

    pub(super) async fn a_cluster_with_a_mistyped_image_comes_up_when_it_is_corrected(&self) -> Result<()> {
        let fault = self.run.provokes(NAME, ANY);
        let image = self.state().await?.image;
        self.set(self.image_variable(), "ami-0000000000000dead");
        self.apply(&self.run.bed.k0s, 3, 1, |_| ()).await?;
        self.set(self.image_variable(), image);
        self.a_machine_follows(0, self.follow_guide("Correct an image")).await?;
        drop(fault);
        self.until_it_is_created(&self.run.bed.k0s, 3, 1).await
    }

    /// The guide's commands make each copy of the controllers' template.
    pub(super) async fn a_rollout_with_a_typo_goes_on_when_it_is_corrected(&self) -> Result<()> {
        let commands = self.for_controllers("Correct an image")?;
        let copy = |suffix: &str| commands.replace("-2}", &format!("-{suffix}}}"));
        let (with_typo, corrected) = if self.cloud == Cloud::Aws {
            let both = "value: '$AWS_AMI_ID'}, {op: replace, path: /spec/template/spec/instanceType, value: t3.lage}";
            (copy("typo").replace("value: '$AWS_AMI_ID'}", both), copy("3"))
        } else {
            (format!("VSPHERE_TEMPLATE=linus\n{}", copy("typo")), copy("3"))
        };
        let (fault, before) = (self.run.provokes(NAME, ANY), self.machines(CONTROLLERS).await?);
        self.shell(&with_typo).await?;
        self.a_machine_follows(3, self.shell(&corrected)).await?;
        drop(fault);
        self.gap("the typo");
        within(20, "all controllers are replaced", async || {
            let now = self.machines(CONTROLLERS).await?;
            ensure!(
                now.iter().all(|it| before.iter().all(|old| name(old) != name(it))),
                "an old one is left"
            );
            Ok(())
        })
        .await?;
        self.until_it_works(&self.run.bed.k0s, 3, 1).await?;
        self.ensure_no_interruption("the rollout")?;
        self.ensure_spread().await
    }

    /// Waits until the controller after so many others has failed to get an instance, and then corrects the mistake.
    async fn a_machine_follows(
        &self,
        others: usize,
        correction: impl Future<Output = Result<()>>,
    ) -> Result<()> {
        let failed = within(5, "a Machine has its bootstrap data", async || {
            let machine = self.machines(CONTROLLERS).await?.get(others).cloned().context("there is none")?;
            ensure!(machine["spec"]["bootstrap"]["dataSecretName"].is_string(), "it has no data");
            Ok(machine)
        })
        .await?;
        self.log(
            &self
                .run
                .until_condition(CONTROL_PLANE, NAME, "Reconciled", "HostNotCreated", &[name(&failed)])
                .await?,
        );
        let began = Instant::now();
        correction.await?;
        within(5, "a new Machine follows", async || {
            let next = self.machines(CONTROLLERS).await?.get(others).cloned().context("there is none")?;
            ensure!(name(&next) != name(&failed), "the failed one is still there");
            Ok(())
        })
        .await?;
        let text = format!("a new Machine followed the correction after {:.0?}", began.elapsed());
        ensure!(began.elapsed() < LONGEST_REACTION, "{text}");
        self.log(&text);
        Ok(())
    }

    pub(super) async fn a_lost_zone_costs_no_member_for_long(&self) -> Result<()> {
        let _fault = self.run.provokes(NAME, ANY);
        let of_worker = self.instance_of(self.machines(WORKERS).await?.first().context("no worker")?)?.zone;
        let zone = self.zones().await?.into_iter().find(|it| *it != of_worker).context("no other zone")?;
        let began = Instant::now();
        self.simulator()?.fail(&zone).await?;
        within(20, "three members run in the other zones", async || {
            let (controllers, members) =
                (self.machines(CONTROLLERS).await?, self.items("etcdmembers").await?);
            let zones = self.zones().await?;
            ensure!(zones.len() == 3 && !zones.contains(&zone), "the controllers are in {zones:?}");
            ensure!(controllers.iter().all(|it| condition(it, "Ready")), "one is not Ready");
            let names = |all: &[Value]| all.iter().map(|it| name(it).to_owned()).collect::<BTreeSet<_>>();
            ensure!(names(&members) == names(&controllers), "the members are {:?}", names(&members));
            Ok(())
        })
        .await?;
        self.log(&format!(
            "without {zone}, the cluster had three members again after {:.0?}",
            began.elapsed()
        ));
        self.gap("the outage");

        self.simulator()?.recover(&zone).await?;
        self.until_it_works(&self.run.bed.k0s, 3, 1).await?;
        let report = self
            .run
            .until_condition(CONTROL_PLANE, NAME, SPREAD, "UnevenlySpread", &[&zone, "kubectl "])
            .await?;
        self.log(&report);
        self.shell(report.split('`').nth(1).context("it has no command")?).await?;
        within(10, "the controllers are in three zones", async || self.ensure_spread().await).await?;
        self.until_it_works(&self.run.bed.k0s, 3, 1).await?;
        self.run.until_true(CONTROL_PLANE, NAME, SPREAD).await?;
        self.gap("the remedy");
        self.ensure_spread().await
    }
}
