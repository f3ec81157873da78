//! Somebody deletes too much.
//!
//! Scenario `empty-restart`: deleted StatefulSets and volumes.
//!
//! Scenario `namespace-deletion`: the hosts of a deleted namespace are cleaned.

use std::time::Duration;

use anyhow::{Result, ensure};
use e2e::pool::{JOIN_PORT, Pool};
use serde_json::json;

use super::witness::Witness;
use super::{PVC, WORKER, apply_shop, ask, delete_namespace, start_empty};
use crate::machines::ensure_clean;
use crate::support::{
    CLUSTER, MACHINE, PlugIn, REMOTE_MACHINE, SECRET, TestRun, eventually, hosted_ready, pods,
};

pub async fn a_cluster_starts_empty_only_on_request(run: &TestRun) -> Result<()> {
    PlugIn::of_administrator(run).output(&["up", "a", "--expose=NodePort", "--timeout=4m"]).await?;
    let witness = Witness::writes(run, "a").await?;
    let volumes = async || {
        anyhow::Ok(
            run.list(PVC, "").await?.iter().map(|it| it["metadata"]["uid"].clone()).collect::<Vec<_>>(),
        )
    };
    let before = volumes().await?;

    delete_during_a_pause(run, "statefulsets").await?;
    witness.finds_the_data().await?;
    hosted_ready(run, "a", 1, 1).await?;
    ensure!(before.len() == 1 && volumes().await? == before, "the volume was replaced");
    run.log("a cluster without its StatefulSets and its member record has come back with its data");

    delete_during_a_pause(run, "statefulsets,pvc").await?;
    start_empty(run, &witness, 1).await?;
    run.delete(CLUSTER, "a").await?;
    eventually("the volume goes with its Cluster", || async { Ok(volumes().await?.is_empty()) }).await?;
    delete_namespace(run).await
}

/// Deletes all objects of these kinds, and the member record.
async fn delete_during_a_pause(run: &TestRun, kinds: &str) -> Result<()> {
    run.annotate(CLUSTER, "a", reconcile::PAUSED_ANNOTATION, "true").await?;
    run.until_true(CLUSTER, "a", "Paused").await?;
    ask(run, &["delete", kinds, "--all", "--timeout=5m"]).await?;
    ask(run, &["delete", "configmap", "kmc-a-etcd-members"]).await?;
    eventually("the pods are gone", || async { Ok(pods(run, "a").await?.is_empty()) }).await?;
    run.patch(CLUSTER, "a", json!({"metadata": {"annotations": {reconcile::PAUSED_ANNOTATION: null}}})).await
}

pub async fn a_deleted_namespace_cleans_its_host(run: &TestRun) -> Result<()> {
    let pool = Pool::start(&run.bed, &run.namespace, 1, JOIN_PORT).await?;
    let host = &pool.hosts[0];
    apply_shop(run, &pool, |_| ())?;
    run.until(MACHINE, WORKER, "it has a Node", |it| it["status"]["nodeRef"].is_object()).await?;
    host.exec("systemctl stop ssh").await?;
    let host_returns = async {
        run.until(SECRET, "shop-ssh-key", "it is held", |it| it["metadata"]["deletionTimestamp"].is_string())
            .await?;
        run.until_condition(REMOTE_MACHINE, WORKER, "Deleting", "CleanUpFailed", &["ConnectFailed"]).await?;
        // Longer than a key stays that is deleted alone.
        tokio::time::sleep(Duration::from_secs(15)).await;
        host.exec("systemctl start ssh").await
    };
    tokio::try_join!(delete_namespace(run), host_returns)?;
    ensure_clean(host).await?;
    run.log("a namespace was deleted while its host was away; it is gone, and the host is clean");
    Ok(())
}
