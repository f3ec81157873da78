//! Certificates that the manager cannot renew: a user does what the condition says, before and after they expire.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use jiff::{SignedDuration, Timestamp};
use reconcile::clock::now;
use serde_json::{Value, json};

use super::certificates::{EXPIRY, annotated, expiries, set_lifetime};
use super::{NAME, OnMachines, no_kubelets};
use crate::support::manual::shell;
use crate::support::{CONTROL_PLANE, MACHINE, TestRun, name};

const RENEWED: &str = "CertificatesRenewed";
/// k0s backdates by five minutes, so these certificates end nine minutes after a start.
const BRIEF_LIFETIME: &str = "14m";

pub async fn the_remedies_renew_certificates_and_keep_the_data(run: &TestRun) -> Result<()> {
    ensure!(run.bed.k0s.genuine(), "expiry needs real k0s; set K0S_BINARY");
    let pool = OnMachines::pool(run, 2, e2e::pool::JOIN_PORT).await?;
    let this = OnMachines::without_workers(run, pool, |spec| {
        spec["replicas"] = json!(1);
        no_kubelets(spec);
    })?;
    let remedies = async {
        // The times in certificates are whole minutes, so an earlier restart would not show in them.
        tokio::time::sleep(Duration::from_mins(1)).await;
        this.pretend_old_certificates().await?;
        this.restarts_as_told("k0s is pre-installed").await?;
        this.is_replaced_as_told().await?;
        this.lets_the_certificates_expire().await?;
        this.restarts_as_told("spec.updateStrategy is not InPlace").await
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

    async fn pretend_old_certificates(&self) -> Result<()> {
        let soon = format!("{:.0}", now() + SignedDuration::from_hours(60 * 24));
        self.run.annotate(MACHINE, name(&self.only_controller().await?), EXPIRY, &soon).await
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

    async fn until_nothing_is_asked(&self) -> Result<()> {
        let is_absent = |it: &Value| crate::support::condition(it, RENEWED).is_none();
        self.run.until(CONTROL_PLANE, NAME, "it asks for no renewal", is_absent).await.map(drop)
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
        self.until_nothing_is_asked().await?;
        self.until_controllers(1).await?;
        self.log(&format!(
            "a restart has moved the expiry from {} to {}; {recorded} is recorded",
            before[0], after[0]
        ));
        Ok(())
    }

    /// The same edit shortens the certificates of the new controller.
    async fn is_replaced_as_told(&self) -> Result<()> {
        let old = self.only_controller().await?;
        self.edit(json!({"updateStrategy": "Recreate"})).await?;
        self.pretend_old_certificates().await?;
        self.is_told("ReplacementNeeded", "set spec.rollout.after to the current time").await?;
        let mut change = json!({"rollout": {"after": format!("{:.0}", now())}});
        set_lifetime(&mut change, BRIEF_LIFETIME);
        self.edit(change).await?;
        self.until_nothing_is_asked().await?;
        // `until_replaced` would backdate the join, from which the manager counts the lifetime.
        self.run.until_deleted(MACHINE, name(&old)).await?;
        self.until_controllers(1).await?;
        self.log("rollout.after has replaced the controller");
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
