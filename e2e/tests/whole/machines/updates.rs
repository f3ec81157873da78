//! Three controllers that download k0s get a new version in place, and are then replaced for a new argument.

use std::os::unix::fs::symlink;
use std::path::Path;

use anyhow::{Context, Result, ensure};
use e2e::k0s::K0s;
use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use testbed::tools::{architecture, pages};

use super::state::{JOINED_AT, is_deleting, name};
use super::{NAME, OnMachines};
use crate::support::{CONTROL_PLANE, MACHINE, TestRun, answer, kubectl};

/// The longest acceptable time without an acknowledged write while controllers restart, in seconds.
const LONGEST_GAP: f64 = 30.0;
/// The k0s in the default directory is a read-only mount.
const INSTALL_DIR: &str = "/usr/local/sbin";

pub async fn a_control_plane_is_updated_in_place_and_replaced_while_a_client_writes(
    run: &TestRun,
) -> Result<()> {
    let first = &run.bed.k0s;
    let next = e2e::machines::next_version(first)?.context("this scenario needs K0S_BINARY_NEXT")?;
    let pool = OnMachines::pool(run, 4, e2e::pool::JOIN_PORT).await?;
    pool.import_images(first).await?;
    pool.import_images(&next).await?;
    let folder = run.folder("downloads")?;
    let server = pages::serve_at(pool.balancer.address(), &folder, |_| pages::Behaviour::Answer)?;
    let (from_first, from_next) = (offer(&folder, &server, first)?, offer(&folder, &server, &next)?);
    let this = OnMachines::without_workers(run, pool, |spec| {
        spec["k0sConfigSpec"]["preInstalledK0s"] = json!(false);
        spec["k0sConfigSpec"]["k0sInstallDir"] = json!(INSTALL_DIR);
        for field in ["downloadURL", "downloadSHA256"] {
            spec["k0sConfigSpec"][field] = from_first[field].clone();
        }
    })?;
    let steps = async {
        this.until_controllers(3).await?;
        this.log("three controllers run a k0s that they have downloaded and checked");
        this.a_wrong_url_is_reported(&next, &server).await?;
        let update = this.updates_in_place(&next, from_next);
        this.observed_with_gaps_of(LONGEST_GAP, &format!("all were updated to {}", next.version), update)
            .await?;
        this.observed("all were replaced for a new argument", Box::pin(this.a_new_argument_replaces_all()))
            .await?;
        this.samples_were_taken()?;
        this.is_deleted_during_a_rollout_without_its_api().await
    };
    this.explain_failure(Box::pin(steps)).await
}

/// Puts a k0s on the file server, and returns the fields of `k0sConfigSpec` with which hosts get it.
fn offer(folder: &Path, server: &str, k0s: &K0s) -> Result<Value> {
    let file = folder.join(format!("k0s-{}-{}", k0s.version, architecture()));
    let _ = std::fs::remove_file(&file);
    symlink(k0s.binary.canonicalize()?, &file)?;
    let sum = hex::encode(Sha256::digest(std::fs::read(&file)?));
    Ok(
        json!({"downloadURL": format!("{server}/k0s-{{version}}-{{arch}}"), "downloadSHA256": {architecture(): sum}}),
    )
}

impl OnMachines<'_> {
    async fn edit(&self, spec: Value) -> Result<()> {
        self.run.patch(CONTROL_PLANE, NAME, json!({ "spec": spec })).await.map(drop)
    }

    async fn add_argument(&self, argument: &str) -> Result<()> {
        let mut args = self.run.get(CONTROL_PLANE, NAME).await?["spec"]["k0sConfigSpec"]["args"].take();
        args.as_array_mut().context("no arguments")?.push(argument.into());
        self.edit(json!({"k0sConfigSpec": {"args": args}})).await
    }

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

    async fn updates_in_place(&self, next: &K0s, download: Value) -> Result<()> {
        self.edit(json!({"k0sConfigSpec": download})).await?;
        for machine in self.controllers().await? {
            self.run
                .until(MACHINE, name(&machine), "it has the new version", |it| {
                    it["spec"]["version"] == next.version
                })
                .await?;
            let runs = self.host_of(&machine).await?.exec("timeout 20 k0s status").await?;
            ensure!(runs.contains(&next.version), "{} runs {runs}", name(&machine));
        }
        self.run.until_true(CONTROL_PLANE, NAME, "Reconciled").await?;
        self.until_controllers(3).await?;
        let created = self.created_machines()?;
        ensure!(created == 3, "{created} Machines were created");
        let events =
            kubectl(&self.run.kubeconfig(), &["get", "events", "--field-selector=reason=WaitingForUpdate"])
                .await?;
        ensure!(events.contains("update"), "nothing has told users about the update");
        Ok(())
    }

    async fn a_new_argument_replaces_all(&self) -> Result<()> {
        let old = self.controllers().await?;
        self.add_argument("--labels=generation=2").await?;
        let replaced = async {
            for count in 1..=3 {
                // This skips the minute after each join in which no Machine is deleted.
                let new = answer("the next Machine is created", || async {
                    let mut all = self.controllers().await?;
                    all.retain(|one| old.iter().all(|it| name(it) != name(one)));
                    all.get(count - 1).cloned().context("there is none")
                });
                self.backdate(name(&new.await?), JOINED_AT).await?;
            }
            self.until_controllers(3).await
        };
        tokio::select! {
            done = replaced => done?,
            failure = self.always_vote(3) => return failure,
        }
        let created = self.created_machines()?;
        ensure!(created == 6, "{created} Machines were created");
        Ok(())
    }

    async fn is_deleted_during_a_rollout_without_its_api(&self) -> Result<()> {
        self.edit(json!({"updateStrategy": "RecreateDeleteFirst"})).await?;
        self.add_argument("--verbose").await?;
        answer("a Machine is deleted first", || async {
            let all = self.controllers().await?;
            ensure!(all.len() == 3 && all.iter().any(is_deleting), "there are {} Machines", all.len());
            Ok(())
        })
        .await?;
        self.pool.balancer.cut_off()?;
        self.nothing_is_left(self.start_deletion().await?).await
    }
}
