//! Running clusters whose records name a feature of a later release, as they do after a rollback (P-44).
//!
//! Scenario `unknown-feature`: they get no write, and go on afterwards. Steps: `hosted`, `machines`.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use api::snapshot::{SCHEDULED, TRIGGER};
use serde_json::{Value, json};

use super::deletion::remove_objects;
use super::{NAME, OnMachines, restores};
use crate::recovery::snapshots::steps;
use crate::recovery::store::{SNAPSHOT, Store};
use crate::recovery::{apply_standalone, ask, delete_namespace};
use crate::support::{
    CAPI_CLUSTER, CLUSTER, CONTROL_PLANE, Kind, MACHINE, POD, PlugIn, TestRun, Traffic, differences,
    eventually, hosted_ready, objects_of, workload_client,
};

const RECORD: &str = "k0smotron.io/features";
const COPY: &str = "k0smotron.io/features.k0scontrolplane";
const KNOWN: &str = "spec.backup.before";
const LITE: &str = "lite";
const KINDS: &str = "kmc,k0scontrolplanes,k0scontrollerconfigs,remotemachines,snapshots.k0smotron.io,statefulsets,secrets,jobs";

pub async fn clusters_are_left_alone_until_their_features_are_known(run: &TestRun) -> Result<()> {
    run.apply(&[json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": run.namespace}})])
        .await?;
    let store = Store::start(run).await?;
    let mut backup = store.backup();
    backup["before"] = json!(["MinorUpgrade"]);
    let _held = run.provokes("", &["UnknownFeature"]);
    steps(run, "hosted,machines", async |step| match step {
        "hosted" => Box::pin(hosted(run, &backup)).await,
        _ => Box::pin(on_machines(run, &backup)).await,
    })
    .await?;
    delete_namespace(run).await
}

async fn hosted(run: &TestRun, backup: &Value) -> Result<()> {
    let claim =
        json!({"spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}});
    let persistence = json!({"type": "pvc", "persistentVolumeClaim": claim});
    apply_standalone(
        run,
        LITE,
        json!({"storage": {"type": "kine"}, "persistence": persistence, "backup": backup}),
    )
    .await?;
    hosted_ready(run, LITE, 1, 0).await?;
    let pod = run.get(POD, "kmc-lite-0").await?["metadata"]["uid"].clone();
    let change = json!({"podTemplate": null});
    let message = is_left_alone(run, LITE, &[(CLUSTER, RECORD)], change).await?;

    let command = message.split_once("kubectl ").context("no command")?.1.replace('\'', "");
    ask(run, &command.split(' ').collect::<Vec<_>>()).await?;
    run.until(POD, "kmc-lite-0", "it is replaced", |it| !it.is_null() && it["metadata"]["uid"] != pod)
        .await?;
    hosted_ready(run, LITE, 1, 0).await?;
    run.until_deleted(SNAPSHOT, "lite-old").await?;
    run.log("lite has followed its spec after the feature was given up");

    run.patch(CLUSTER, LITE, json!({"spec": {"backup": {"before": []}}})).await?;
    run.until(CLUSTER, LITE, "the record is gone", |it| it["metadata"]["annotations"][RECORD].is_null())
        .await?;
    run.delete(CLUSTER, LITE).await
}

async fn on_machines(run: &TestRun, backup: &Value) -> Result<()> {
    let this = OnMachines::without_workers(run, restores::pool_for_jobs(run, 1).await?, |spec| {
        spec["replicas"] = json!(1);
        spec["backup"] = backup.clone();
    })?;
    this.until_controllers(1).await?;
    let records = [(CONTROL_PLANE, RECORD), (CAPI_CLUSTER, COPY)];
    let change = json!({"machineTemplate": {"metadata": {"labels": {"changed": "yes"}}}});
    is_left_alone(run, NAME, &records, change).await?;

    // To a manager of that release, the records would look like this.
    for (kind, key) in records {
        run.annotate(kind, NAME, key, KNOWN).await?;
    }
    let has_label = || async { Ok(run.list(MACHINE, "changed=yes").await?.len() == 1) };
    eventually("the Machine has the new label", has_label).await?;
    run.until_deleted(SNAPSHOT, "metal-old").await?;
    this.log("it has followed its spec since all its features are known");
    remove_objects(run).await
}

/// The first of the `records` is that of the control plane. Returns the message of its condition.
async fn is_left_alone(
    run: &TestRun,
    name: &str,
    records: &[(Kind, &str)],
    mut change: Value,
) -> Result<String> {
    for age in ["old", "new"] {
        let snapshot = format!("{name}-{age}");
        let metadata = json!({"namespace": run.namespace, "name": snapshot, "labels": {TRIGGER: SCHEDULED}});
        let spec = json!({"clusterName": name});
        run.apply(&[json!({"apiVersion": "k0smotron.io/v1beta2", "kind": "Snapshot", "metadata": metadata, "spec": spec})]).await?;
        run.until_true(SNAPSHOT, &snapshot, "Ready").await?;
    }
    let jobs = ["get", "jobs,secrets", "-o=name", "-l=k0smotron.io/snapshot-job"];
    eventually("their Jobs are gone", || async { Ok(ask(run, &jobs).await?.is_empty()) }).await?;
    for (kind, key) in records {
        let recorded = &run.get(*kind, name).await?["metadata"]["annotations"][key];
        ensure!(recorded == KNOWN, "{} {name} has recorded {recorded}", kind.2);
        run.annotate(*kind, name, key, &format!("{KNOWN},spec.future")).await?;
    }
    let control_plane = records[0].0;
    let message =
        run.until_condition(control_plane, name, "Paused", "UnknownFeature", &["spec.future"]).await?;
    run.until_event(control_plane, name, "UnknownFeature", &["spec.future"]).await?;
    // Reconciles that began before the record changed would not meet a real rollback.
    tokio::time::sleep(Duration::from_secs(5)).await;

    change["backup"] = json!({"keep": 1});
    let mut traffic = Traffic::of(run, async {
        run.patch(control_plane, name, json!({ "spec": change })).await?;
        let before = without_pause(run).await?;
        PlugIn::of_administrator(run).explains(name, "uses spec.future", "Upgrade k0smotron again").await?;
        tokio::time::sleep(Duration::from_secs(45)).await;
        let changed = differences(&before, &without_pause(run).await?);
        ensure!(changed.is_empty(), "objects have changed: {changed:#?}");
        Ok(())
    })
    .await?;
    traffic.requests.retain(|it| it.namespace == run.namespace && it.subresource != "status");
    ensure!(traffic.writes().is_empty(), "the managers have written: {:#?}", traffic.writes());
    let api = workload_client(run, name).await?.apiserver_version().await?;
    run.log(&format!(
        "{name} serves {}, and got no write for 45 s with a changed spec and an expired Snapshot",
        api.git_version
    ));
    Ok(message)
}

async fn without_pause(run: &TestRun) -> Result<std::collections::BTreeMap<String, Value>> {
    let mut all = objects_of(run, KINDS).await?;
    for object in all.values_mut() {
        object["metadata"]["resourceVersion"].take();
        if let Some(Value::Array(conditions)) = object.pointer_mut("/status/conditions") {
            conditions.retain(|it| it["type"] != "Paused");
        }
    }
    Ok(all)
}
