//! The last release takes over clusters that have got this one's defaults, and gives them back.

use std::path::PathBuf;

use anyhow::{Result, ensure};
use e2e::bed::{self, NAMESPACE};
use e2e::{images, repo};
use serde_json::json;
use testbed::{Cluster, cluster_api};

use super::manifest;
use crate::recovery::ask;
use crate::support::lived_in::Census;
use crate::support::{CLUSTER, TestRun, hosted_ready, settle};
use crate::{from_base, warnings};

/// That release does not know the policy for autopilot.
const POLICY: [&str; 2] = [
    "ValidatingAdmissionPolicy//k0smotron-hosted-controllers",
    "ValidatingAdmissionPolicyBinding//k0smotron-hosted-controllers",
];

pub async fn loses_nothing(run: &TestRun) -> Result<()> {
    let _paused = run.provokes("", warnings::ANY);
    let sqlite = json!({"type": "kine"});
    run.apply(&[
        manifest(run, "etcd", json!({})).await?,
        manifest(run, "claim", json!({"storage": sqlite})).await?,
        manifest(run, "pod", json!({"storage": sqlite, "persistence": {"type": "emptyDir"}})).await?,
    ])
    .await?;
    let lived_in = async |name, members| {
        hosted_ready(run, name, 1, members).await?;
        Census::after_moving_in(run, name).await
    };
    let censuses =
        <[_; 3]>::from(tokio::try_join!(lived_in("etcd", 1), lived_in("claim", 0), lived_in("pod", 0))?);
    let before = pods_and_volumes(run).await?;

    for (manager, ahead, is_paused) in [(from_base::manager()?, 2, true), (repo::manager()?, 3, false)] {
        switch_to(run, manager, ahead).await?;
        let (reason, after) =
            if is_paused { ("UnknownFeature", "the rollback") } else { ("NotPaused", "the return") };
        for name in ["claim", "pod"] {
            run.until_condition(CLUSTER, name, "Paused", reason, &[]).await?;
        }
        settle(run, &[]).await?;
        ensure!(pods_and_volumes(run).await? == before, "after {after}, these have changed:\n{before}");
        for census in &censuses {
            census.is_unchanged(&POLICY, after).await?;
        }
    }
    Ok(())
}

async fn switch_to(run: &TestRun, manager: PathBuf, ahead: u32) -> Result<()> {
    run.bed.cluster.import(&images::manager(&manager)?)?;
    let state = run.bed.cluster.state().to_owned();
    tokio::task::spawn_blocking(move || bed::switch_to(&Cluster::attach(&state)?, &manager, ahead)).await??;
    cluster_api::available(&run.bed.cluster, NAMESPACE).await
}

async fn pods_and_volumes(run: &TestRun) -> Result<String> {
    let columns = "-o=custom-columns=:metadata.name,:metadata.uid,:status.containerStatuses[*].restartCount";
    ask(run, &["get", "pods,pvc,poddisruptionbudgets", columns]).await
}
