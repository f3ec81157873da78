//! Controllers of a full pool are restarted over SSH, for a changed flag and for their certificates (I-30, I-47).

use std::time::Duration;

use anyhow::{Result, ensure};
use e2e::wait::answer_within;
use e2e::writer::Writer;
use jiff::SignedDuration;
use reconcile::clock::now;
use serde_json::{Value, json};

use crate::machines::certificates::{expiries, set_lifetime};
use crate::machines::{NAME, OnMachines, no_kubelets};
use crate::support::{CONTROL_PLANE, PlugIn, TestRun, name, workload_client};

const FLAG: &str = "max-requests-inflight";
/// The shortest that is renewed. k0s backdates by five minutes.
const LIFETIME: (&str, SignedDuration) = ("20m", SignedDuration::from_mins(15));

/// The hosts have their k0s already.
pub async fn controllers_are_restarted(run: &TestRun, count: usize, strategy: &str) -> Result<()> {
    let pool = OnMachines::pool(run, count, e2e::pool::JOIN_PORT).await?;
    let this = OnMachines::without_workers(run, pool, |spec| {
        (spec["replicas"], spec["updateStrategy"]) = (json!(count), json!(strategy));
        set_lifetime(spec, LIFETIME.0);
        no_kubelets(spec);
    })?;
    let steps = async {
        this.until_controllers(count).await?;
        let end = now() + LIFETIME.1 * 2;
        let writer = Writer::with_pause(workload_client(run, NAME).await?, Duration::from_millis(500));
        this.a_flag_comes_and_goes(count).await?;
        this.a_typo_is_taken_back(count).await?;
        while now() < end {
            for host in &this.pool.hosts {
                let all = expiries(host).await?;
                ensure!(
                    now() < all[0] && now() < all[1],
                    "{} has certificates until {all:?}",
                    host.address()
                );
            }
            tokio::time::sleep(Duration::from_secs(20)).await;
        }
        this.until_controllers(count).await?;
        let (written, gap) = writer.stop(workload_client(run, NAME).await?).await?;
        this.log(&format!("two lifetimes have passed; {written} writes, none lost; longest gap {gap:.1} s"));
        ensure!(this.created_machines()? == count, "a Machine was created");
        this.nothing_is_left(this.start_deletion().await?).await
    };
    this.explain_failure(Box::pin(steps)).await
}

impl OnMachines<'_> {
    async fn set_api_flags(&self, flags: Value) -> Result<()> {
        self.edit(json!({"k0sConfigSpec": {"k0s": {"spec": {"api": {"extraArgs": flags}}}}})).await
    }

    async fn until_flag(&self, count: usize, is_set: bool) -> Result<()> {
        answer_within(Duration::from_mins(8), &format!("--{FLAG} is set: {is_set}"), || async {
            for machine in self.controllers().await? {
                let runs = self
                    .host_of(&machine)
                    .await?
                    .exec("cat /proc/$(cat /run/k0s/kube-apiserver.pid)/cmdline")
                    .await?;
                ensure!(runs.contains(FLAG) == is_set, "{} has the former flags", name(&machine));
            }
            Ok(())
        })
        .await?;
        self.run.until_true(CONTROL_PLANE, NAME, "K0sConfigSynced").await?;
        self.until_controllers(count).await
    }

    pub(super) async fn a_flag_comes_and_goes(&self, count: usize) -> Result<()> {
        for value in [json!("401"), Value::Null] {
            self.set_api_flags(json!({FLAG: value})).await?;
            self.until_flag(count, value.is_string()).await?;
            self.log(&format!("--{FLAG}={value} has reached all controllers"));
        }
        ensure!(self.created_machines()? == count, "a Machine was created");
        Ok(())
    }

    async fn a_typo_is_taken_back(&self, count: usize) -> Result<()> {
        const TYPO: &str = "max-request-inflight";
        let _fault = self.run.provokes(NAME, crate::warnings::ANY);
        self.set_api_flags(json!({TYPO: "401"})).await?;
        let error = format!("unknown flag: --{TYPO}");
        self.run.until_condition(CONTROL_PLANE, NAME, "Reconciled", "ConfigTakenBack", &[&error]).await?;
        PlugIn::of_administrator(self.run).explains(NAME, &error, "").await?;
        self.until_controllers(count).await?;
        self.set_api_flags(json!({TYPO: null, FLAG: "401"})).await?;
        self.until_flag(count, true).await
    }
}
