//! `clusterctl move` takes the data along, while a client writes whenever the API answers.

use std::time::Duration;

use anyhow::{Result, ensure};
use e2e::writer::Writer;
use serde_json::json;

use super::shop::Shop;
use super::uids;
use crate::recovery::backup::{Backup, remove, restore};
use crate::recovery::way_station::WayStation;
use crate::recovery::{SHOP, WORKER, ask, delete_namespace};
use crate::support::{
    CAPI_CLUSTER, HOSTED_CONTROL_PLANE, MACHINE, TestRun, condition, hosted_ready, manual, pods,
    workload_client,
};

/// The shortest time that a MachineHealthCheck can give a Machine to get its Node.
const NODE_STARTUP: Duration = Duration::from_secs(30);

impl Shop {
    pub async fn stays_after_all(&self, run: &TestRun) -> Result<()> {
        let volumes = uids(run, "pvc", SHOP).await?;
        self.while_hibernated(run, hibernate(run, false)).await?;
        ensure!(uids(run, "pvc", SHOP).await? == volumes, "a cancelled move has replaced volumes");
        Ok(())
    }

    /// The test bed plays both management clusters in turn. The volumes of the first are put aside in between.
    pub async fn moves_there_and_back(&self, run: &TestRun) -> Result<()> {
        let station = WayStation::start(run).await?;
        apply_health_check(run).await?;
        let left_behind = self.while_hibernated(run, Box::pin(move_there(run, &station))).await?;
        self.while_hibernated(run, Box::pin(move_back(run, station, &left_behind))).await
    }

    /// `meanwhile` has to wake the cluster.
    async fn while_hibernated<T>(
        &self,
        run: &TestRun,
        meanwhile: impl Future<Output = Result<T>>,
    ) -> Result<T> {
        let client = workload_client(run, SHOP).await?;
        let writer = Writer::start(client.clone());
        run.until_condition(HOSTED_CONTROL_PLANE, SHOP, "ReadyToMove", "NotHibernated", &[]).await?;
        ensure!(is_blocked(run).await?, "a running cluster can be moved");
        follow_the_manual(run, "Moving a hosted cluster with its data").await?;
        run.until_true(HOSTED_CONTROL_PLANE, SHOP, "ReadyToMove").await?;
        ensure!(!is_blocked(run).await?, "the move is still blocked");
        let result = meanwhile.await?;
        self.witness.finds_the_data().await?;
        ensure!(is_blocked(run).await?, "the cluster serves again, and can still be moved");
        hosted_ready(run, SHOP, 1, 3).await?;
        let (count, gap) = writer.stop(client).await?;
        run.log(&format!("all {count} acknowledged writes are there; the API was away for {gap:.0} s"));
        run.until(MACHINE, WORKER, "it has its Node", |it| it["status"]["nodeRef"].is_object()).await?;
        run.until_true(CAPI_CLUSTER, SHOP, "Available").await?;
        Ok(result)
    }
}

/// Returns the volumes that stay behind.
async fn move_there(run: &TestRun, station: &WayStation) -> Result<Backup> {
    let volumes = uids(run, "pvc", SHOP).await?;
    station.take(run).await?;
    ensure!(uids(run, "pvc", SHOP).await? == volumes, "the move has deleted volumes");
    let left_behind = Backup::take(run, "pvc").await?;
    delete_namespace(run).await?;
    arrive(run, station).await?;
    tokio::time::sleep(NODE_STARTUP).await;
    ensure!(pods(run, SHOP).await?.is_empty(), "the cluster has woken up by itself");
    follow_the_manual(run, "In the target").await?;
    let worker = run.until_true(MACHINE, WORKER, "HealthCheckSucceeded").await?;
    ensure!(condition(&worker, "OwnerRemediated").is_none(), "the worker was marked for replacement");
    Ok(left_behind)
}

/// The volumes that were left behind lack the writes since then, so they must not serve.
async fn move_back(run: &TestRun, station: WayStation, left_behind: &Backup) -> Result<()> {
    station.take(run).await?;
    ask(run, &["delete", "pvc", "--all"]).await?;
    left_behind.restore_volumes(run).await?;
    for mut pvc in left_behind.objects.clone() {
        remove(&mut pvc, "/metadata", &["annotations"]);
        restore(run, pvc).await?;
    }
    arrive(run, &station).await?;
    drop(station);
    hibernate(run, false).await?;
    let (reason, named) = ("WaitingForVolumeDeletion", ["kmc-shop-etcd-2"]);
    run.log(&run.until_condition(HOSTED_CONTROL_PLANE, SHOP, "Restoring", reason, &named).await?);
    ensure!(pods(run, SHOP).await?.is_empty(), "pods have started on the old volumes");
    ask(run, &["delete", "pvc", "--all", "--wait=false"]).await.map(drop)
}

pub(super) async fn arrive(run: &TestRun, station: &WayStation) -> Result<()> {
    station.give_back(run).await?;
    run.until_condition(HOSTED_CONTROL_PLANE, SHOP, "Available", "Hibernated", &[]).await.map(drop)
}

pub(super) async fn hibernate(run: &TestRun, yes: bool) -> Result<()> {
    run.patch(HOSTED_CONTROL_PLANE, SHOP, json!({"spec": {"hibernate": yes}})).await
}

async fn follow_the_manual(run: &TestRun, heading: &str) -> Result<()> {
    let commands = manual::blocks("docs/operate/move.md", heading, "sh run")?;
    manual::shell(run, &run.folder("home")?, &[], &commands).await
}

async fn is_blocked(run: &TestRun) -> Result<bool> {
    let get =
        ["get", "k0smotroncontrolplanes,kmc,configmaps", "-o=jsonpath={.items[*].metadata.annotations}"];
    Ok(ask(run, &get).await?.contains("clusterctl.cluster.x-k8s.io/block-move"))
}

async fn apply_health_check(run: &TestRun) -> Result<()> {
    let check = json!({
        "apiVersion": "cluster.x-k8s.io/v1beta2", "kind": "MachineHealthCheck",
        "metadata": {"name": SHOP, "namespace": run.namespace},
        "spec": {
            "clusterName": SHOP, "selector": {"matchLabels": {"cluster.x-k8s.io/cluster-name": SHOP}},
            "checks": {"nodeStartupTimeoutSeconds": NODE_STARTUP.as_secs()},
        },
    });
    run.apply(&[check]).await?;
    run.until_true(MACHINE, WORKER, "HealthCheckSucceeded").await.map(drop)
}
