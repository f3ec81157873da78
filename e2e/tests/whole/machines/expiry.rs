//! Certificates that the manager cannot renew: a user does what the condition says, before and after they expire.
//!
//! Scenario `expiry`. It needs real k0s.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use jiff::Timestamp;
use reconcile::clock::now;
use serde_json::{Value, json};

use super::certificates::{EXPIRY, annotated, expiries, set_lifetime};
use super::{NAME, OnMachines, no_kubelets};
use crate::support::manual::shell;
use crate::support::{CONTROL_PLANE, TestRun};

const RENEWED: &str = "CertificatesRenewed";
/// k0s backdates by five minutes, so these certificates end nine minutes after a start. The manager renews none that
/// are so brief.
const BRIEF_LIFETIME: &str = "14m";

pub async fn the_remedies_renew_certificates_and_keep_the_data(run: &TestRun) -> Result<()> {
    ensure!(run.bed.k0s.genuine(), "expiry needs real k0s; set K0S_BINARY");
    let pool = OnMachines::pool(run, 1, e2e::pool::JOIN_PORT).await?;
    let this = OnMachines::without_workers(run, pool, |spec| {
        spec["replicas"] = json!(1);
        no_kubelets(spec);
        set_lifetime(spec, BRIEF_LIFETIME);
    })?;
    let remedies = async {
        // The times in certificates are whole minutes, so an earlier restart would not show in them.
        tokio::time::sleep(Duration::from_mins(1)).await;
        this.restarts_as_told("below 20m").await?;
        this.lets_the_certificates_expire().await?;
        this.restarts_as_told("below 20m").await
    };
    let steps = async {
        this.settles(1).await?;
        this.keeps_its_data(Box::pin(remedies)).await?;
        this.nothing_is_left(this.start_deletion().await?).await
    };
    this.explain_failure(Box::pin(steps)).await
}

impl OnMachines<'_> {
    async fn only_controller(&self) -> Result<Value> {
        self.controllers().await?.pop().context("there is no controller")
    }

    /// Waits for the condition, which `describe` must show too, and returns its message.
    async fn is_told(&self, reason: &str, why: &str) -> Result<String> {
        let message = self.run.until_condition(CONTROL_PLANE, NAME, RENEWED, reason, &[why]).await?;
        self.types(&format!(
            "(kubectl k0smotron describe {NAME} || true) | tee shown; grep -q {reason} shown"
        ))
        .await?;
        Ok(message)
    }

    async fn types(&self, commands: &str) -> Result<()> {
        shell(self.run, &self.run.folder(&format!("{}/home", self.run.namespace))?, &[], commands).await
    }

    async fn restarts_as_told(&self, why: &str) -> Result<()> {
        let message = self.is_told("RestartNeeded", why).await?;
        let machine = self.only_controller().await?;
        let host = self.host_of(&machine).await?;
        let before = expiries(host).await?;
        host.exec("systemctl restart k0scontroller").await?;
        let after = crate::support::answer("k0s serves with new certificates", || async {
            let after = expiries(host).await?;
            ensure!(before.iter().zip(&after).all(|(old, new)| old < new), "{before:?} became {after:?}");
            host.exec("timeout 20 k0s kubectl get --raw /readyz").await?;
            Ok(after)
        })
        .await?;
        self.types(message.split('`').nth(1).context("the message has no command")?).await?;
        let recorded = annotated(&self.only_controller().await?, EXPIRY).context("no expiry is recorded")?;
        ensure!(after.iter().all(|it| recorded <= *it), "{recorded} is later than {after:?}");
        self.until_controllers(1).await?;
        self.log(&format!(
            "a restart has moved the expiry from {} to {}; {recorded} is recorded",
            before[0], after[0]
        ));
        Ok(())
    }

    async fn lets_the_certificates_expire(&self) -> Result<()> {
        let host = self.host_of(&self.only_controller().await?).await?;
        let end: Timestamp = expiries(host).await?[0];
        tokio::time::sleep(
            end.duration_since(now()).try_into().unwrap_or(Duration::ZERO) + Duration::from_secs(2),
        )
        .await;
        let answer = host.exec("! timeout 20 k0s kubectl get --raw /readyz 2>&1").await?;
        ensure!(answer.contains("expired"), "the API answers {answer}");
        self.log(&format!("the certificates have expired at {end}"));
        Ok(())
    }
}
