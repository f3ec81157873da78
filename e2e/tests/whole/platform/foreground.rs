//! Foreground deletion, with which Argo CD prunes: the garbage collector deletes all that an object owns at once.
//!
//! Scenario `foreground-hosted`. Steps: `standalone`, `worker`, `parts`, `cluster`, `files`.
//!
//! Scenario `foreground-machines`. Steps: `controller`, `parts`, `cluster`.

use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use e2e::pool::{JOIN_PORT, Pool};
use futures::future::try_join_all;
use serde_json::{Value, json};

use super::{METAL, SHOP, WORKER, ask, demo, metal, nothing_is_left, shop};
use crate::machines::ensure_clean;
use crate::recovery::snapshots::before::stored;
use crate::recovery::snapshots::steps;
use crate::recovery::store::{SNAPSHOT, Store};
use crate::support::{
    CLUSTER, CONTROL_PLANE, MACHINE, REMOTE_MACHINE, SECRET, TestRun, WITHOUT_NODES, answer, eventually,
    hosted_ready, kubectl, name,
};

const HOOK: &str = "pre-terminate.delete.hook.machine.cluster.x-k8s.io/test";
const CLUSTERS: &str = "clusters.cluster.x-k8s.io";
const CONTROLLERS: &str = "cluster.x-k8s.io/control-plane";

pub async fn of_hosted_clusters(run: &TestRun) -> Result<()> {
    let pool = &hosts(run, 1).await?;
    let objects = &shop(run, pool)?;
    let step = async |step: &str| {
        if step == "standalone" {
            return standalone(run).await;
        }
        come_up(run, objects, 1).await?;
        match step {
            "worker" => return a_hook_keeps_its_host(run, pool).await,
            "parts" => {
                for kind in ["k0sworkerconfigs", "remoteclusters", "k0smotroncontrolplanes", "remotemachines"]
                {
                    delete(run, &[kind, "--all"]).await?;
                }
                ensure!(run.get(CLUSTER, SHOP).await?.is_null(), "the control plane has left its pods");
                ensure_clean(&pool.hosts[0]).await?;
            }
            "cluster" => delete_the_cluster(run, pool).await?,
            "files" => {}
            _ => bail!("there is no such step"),
        }
        prune(run, objects).await?;
        nothing_is_left(run, &pool.hosts, 1).await
    };
    steps(run, "standalone,worker,parts,cluster,files", step).await
}

pub async fn of_clusters_on_machines(run: &TestRun) -> Result<()> {
    let pool = &hosts(run, 2).await?;
    let step = async |step: &str| {
        let workers = usize::from(step != "controller");
        let objects = &metal(run, pool, 2 - workers, workers)?;
        come_up(run, objects, 2).await?;
        run.until_true(CONTROL_PLANE, METAL, "Available").await?;
        match step {
            "controller" => a_controller_leaves_etcd_first(run).await?,
            "parts" => controllers_outlive_their_workers(run, pool).await?,
            "cluster" => delete_the_cluster(run, pool).await?,
            _ => bail!("there is no such step"),
        }
        prune(run, objects).await?;
        nothing_is_left(run, &pool.hosts, 0).await
    };
    steps(run, "controller,parts,cluster", step).await
}

async fn hosts(run: &TestRun, count: usize) -> Result<Pool> {
    let pool = Pool::start(&run.bed, &run.namespace, count, JOIN_PORT).await?;
    pool.import_images(&run.bed.k0s).await.map(|()| pool)
}

async fn come_up(run: &TestRun, objects: &[Value], nodes: usize) -> Result<()> {
    // Cluster API would take the Nodes from its cache of a cluster that had this name a moment ago.
    tokio::time::sleep(Duration::from_secs(10)).await;
    run.apply(objects).await?;
    until_nodes(run, nodes).await
}

async fn until_nodes(run: &TestRun, nodes: usize) -> Result<()> {
    eventually("all Machines have Nodes", || async {
        Ok(run
            .list(MACHINE, "")
            .await?
            .iter()
            .filter(|it| it["status"]["nodeRef"]["name"] == name(it))
            .count()
            == nodes)
    })
    .await
}

async fn delete(run: &TestRun, what: &[&str]) -> Result<()> {
    run.log(
        ask(run, &[&["delete", "--cascade=foreground", "--timeout=4m"], what].concat()).await?.trim_end(),
    );
    Ok(())
}

/// Deletes the user's objects together, with the SSH key and the pool before the Cluster.
async fn prune(run: &TestRun, objects: &[Value]) -> Result<()> {
    let (file, items) = (tempfile::NamedTempFile::new()?, objects.iter().rev().collect::<Vec<_>>());
    std::fs::write(&file, json!({"apiVersion": "v1", "kind": "List", "items": items}).to_string())?;
    delete(run, &["--ignore-not-found", "-f", &file.path().to_string_lossy()]).await
}

async fn delete_the_cluster(run: &TestRun, pool: &Pool) -> Result<()> {
    delete(run, &[CLUSTERS, "--all"]).await?;
    try_join_all(pool.hosts.iter().map(ensure_clean)).await.map(drop)
}

async fn in_workload(run: &TestRun, cluster: &str, args: &[&str]) -> Result<String> {
    kubectl(&demo(run, cluster).kubeconfig(&run.bed.cluster)?, args).await
}

async fn standalone(run: &TestRun) -> Result<()> {
    const NAME: &str = "alone";
    let store = Store::start(run).await?;
    let object = |kind: &str, name: &str, spec: Value| json!({"apiVersion": "k0smotron.io/v1beta2", "kind": kind, "metadata": {"name": name, "namespace": run.namespace}, "spec": spec});
    let spec = json!({
        "version": run.version(), "controlPlaneFlags": [WITHOUT_NODES], "backup": store.with_defaults(),
        "storage": {"type": "etcd"}, "service": {"type": "NodePort", "portAllocation": "Auto"},
    });
    run.apply(&[object("Cluster", NAME, spec)]).await?;
    hosted_ready(run, NAME, 1, 1).await?;
    for name in ["first", "second"] {
        run.apply(&[object("JoinTokenRequest", name, json!({"clusterName": NAME}))]).await?;
        run.until(SECRET, name, "it exists", |it| !it.is_null()).await?;
    }
    delete(run, &["jointokenrequest", "first"]).await?;
    let tokens = in_workload(run, NAME, &["get", "secrets", "-n", "kube-system", "-o", "name"]).await?;
    ensure!(tokens.matches("bootstrap-token-").count() == 1, "the token was not revoked: {tokens}");

    run.apply(&[object("Snapshot", "stored", json!({"clusterName": NAME}))]).await?;
    run.until_true(SNAPSHOT, "stored", "Ready").await?;
    run.apply(&[object("Snapshot", "begun", json!({"clusterName": NAME}))]).await?;
    run.until_condition(SNAPSHOT, "begun", "Ready", "Taking", &[]).await?;
    delete(run, &["snapshots.k0smotron.io", "stored", "begun"]).await?;
    delete(run, &["secret/store", "secret/backup-key", "kmc/alone"]).await?;
    nothing_is_left(run, &[], 1).await?;
    ensure!(stored(run, &store, "deletion", &run.bed.k0s).await?.len() == 1, "the deletion has no Snapshot");
    store.file("stored").map(drop)
}

///
async fn a_hook_keeps_its_host(run: &TestRun, pool: &Pool) -> Result<()> {
    run.annotate(MACHINE, WORKER, HOOK, "").await?;
    delete(run, &["machine", WORKER, "--wait=false"]).await?;
    run.until_condition(REMOTE_MACHINE, WORKER, "Deleting", "CleaningUp", &[HOOK]).await?;
    pool.hosts[0].exec("sleep 5 && systemctl is-active k0sworker").await?;
    run.patch(MACHINE, WORKER, json!({"metadata": {"annotations": {HOOK: null}}})).await?;
    run.until_deleted(MACHINE, WORKER).await?;
    ensure!(in_workload(run, SHOP, &["get", "nodes", "-o", "name"]).await?.is_empty(), "the Node is left");
    ensure_clean(&pool.hosts[0]).await
}

/// Otherwise the other one of two would have no quorum. The successor needs the same host, and needs it clean. That one
/// is deleted while it joins (C-35).
async fn a_controller_leaves_etcd_first(run: &TestRun) -> Result<()> {
    let both_are_ready = || {
        run.until(CONTROL_PLANE, METAL, "both controllers are ready", |it| it["status"]["readyReplicas"] == 2)
    };
    both_are_ready().await?;
    let first = run.list(MACHINE, CONTROLLERS).await?;
    delete(run, &["machine", name(&first[0])]).await?;
    let successor = answer("k0s starts on the successor", || async {
        let mut all = run.list(REMOTE_MACHINE, "").await?.into_iter();
        all.find(|it| name(it) != name(&first[1]) && it["spec"]["providerID"].is_string())
            .context("there is none")
    })
    .await?;
    delete(run, &["machine", name(&successor)]).await?;
    both_are_ready().await.map(drop)
}

async fn controllers_outlive_their_workers(run: &TestRun, pool: &Pool) -> Result<()> {
    delete(run, &["k0scontrolplane", METAL, "--wait=false"]).await?;
    run.until_deleted(SECRET, "metal-ca").await?;
    tokio::time::sleep(Duration::from_secs(10)).await;
    in_workload(run, METAL, &["get", "--raw=/readyz"]).await?;
    delete(run, &["machinedeployments", "--all"]).await?;
    run.until_deleted(CONTROL_PLANE, METAL).await?;
    try_join_all(pool.hosts.iter().map(ensure_clean)).await.map(drop)
}
