//! Hosted clusters are backed up, restored and moved, with the plugin and clusterctl. Each scenario is a chain of steps on
//! few clusters, and each step leaves them running.

mod aftercare;
pub mod before;
pub mod census;
pub mod copies;
pub mod hosting;
mod hosting_cluster;
mod losses;
mod moves;
mod new_cas;
mod restores;
pub mod secrecy;
mod shop;
pub mod survivor;
pub mod web_identity;

use std::time::Instant;

use anyhow::{Context, Result, ensure};

pub use losses::{LOST_MANAGEMENT, a_bucket_and_a_key_are_enough};
pub use restores::clusters_without_workers_are_restored;
pub use shop::a_worker_outlives_restores_and_moves;

use super::witness::Witness;
use super::{ask, explained};
use crate::support::{PlugIn, TestRun};

/// Runs the steps in `K0SMOTRON_ONLY`, or else the usual ones. With `-` their names are read from standard input, and the
/// clusters stay after a failure, so that a step can be repeated with a corrected manager.
pub async fn steps(run: &TestRun, usual: &str, step: impl AsyncFn(&str) -> Result<()>) -> Result<()> {
    let logged = async |name: &str| {
        explained(run, Box::pin(step(name)).await)
            .await
            .with_context(|| format!("step {name} has failed"))?;
        run.log(&format!("step {name} has passed"));
        anyhow::Ok(())
    };
    let only = std::env::var("K0SMOTRON_ONLY").ok().filter(|it| !it.is_empty());
    if only.as_deref() != Some("-") {
        for name in only.as_deref().unwrap_or(usual).split_terminator(',') {
            logged(name).await?;
        }
        return Ok(());
    }
    let mut failed = std::collections::BTreeSet::new();
    while let Some(name) =
        tokio::task::spawn_blocking(|| std::io::stdin().lines().next()).await?.transpose()?
    {
        failed.remove(&name);
        if let Err(error) = logged(&name).await {
            run.log(&format!("{error:#}"));
            failed.insert(name);
        }
    }
    ensure!(failed.is_empty(), "these steps have failed: {failed:?}");
    Ok(())
}

/// Runs the plugin, logs its progress, and returns its result.
pub async fn shown(run: &TestRun, user: &PlugIn<'_>, args: &[&str]) -> Result<String> {
    let began = Instant::now();
    let (result, progress) = user.ends_with(0, &[args, &["--timeout=290s"]].concat()).await?;
    run.log(&format!("{} took {:.0?}:\n{}", args.join(" "), began.elapsed(), progress.trim_end()));
    Ok(result.trim().to_owned())
}

async fn back_up(run: &TestRun, cluster: &str) -> Result<String> {
    shown(run, &PlugIn::of_administrator(run), &["backup", cluster]).await
}

/// Restores a running cluster in place. Whoever has seen the later state must be made to list again.
async fn roll_back(run: &TestRun, user: &PlugIn<'_>, witness: &Witness, snapshot: &str) -> Result<()> {
    let create = ["create", "configmap", "after-the-snapshot", "-o=jsonpath={.metadata.resourceVersion}"];
    let delete = ["delete", "configmap", "after-the-snapshot", "--ignore-not-found"];
    witness.ask(&delete).await?;
    let observed: u64 = witness.ask(&create).await?.parse()?;
    shown(run, user, &["restore", witness.cluster, "--from", snapshot, "--yes"]).await?;
    witness.finds_the_data().await?;
    let next: u64 = witness.ask(&create).await.context("a later write has survived")?.parse()?;
    ensure!(next > observed, "the resource version has gone back from {observed} to {next}");
    let watch = format!("--raw=/api/v1/configmaps?watch=1&timeoutSeconds=10&resourceVersion={observed}");
    let events = witness.ask(&["get", &watch]).await?;
    ensure!(events.contains(r#""code":410"#), "a watch from before continues: {events}");
    witness.ask(&delete).await.map(drop)
}

/// The names and UIDs of a cluster's objects of these kinds.
pub async fn uids(run: &TestRun, kinds: &str, cluster: &str) -> Result<String> {
    let each = r#"-o=jsonpath={range .items[*]}{.metadata.name}={.metadata.uid}{" "}{end}"#;
    let found = ask(run, &["get", kinds, "-l", &format!("app=k0smotron,cluster={cluster}"), each]).await?;
    ensure!(!found.is_empty(), "{cluster} has no {kinds}");
    Ok(found)
}
