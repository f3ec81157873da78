//! Snapshots of a hosted cluster with sqlite in a tenant's namespace: bad input, schedule, retention, and silence.
//!
//! Scenario `backups`.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use api::snapshot::{SCHEDULED, TRIGGER};
use serde_json::{Value, json};
use testbed::s3;

use super::store::{BUCKET, SNAPSHOT, Store, apply_secret};
use super::{apply_standalone, ask, delete_namespace};
use crate::support::{CLUSTER, POD, TestRun, Traffic, condition, eventually, hosted_ready, name};

const LITE: &str = "lite";
const FOREIGN: &str = "neighbour/lite/misplaced-0123abcd.age";
const POLICY: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../install/tenant-policy.yaml");

pub async fn snapshots_are_taken_and_expire(run: &TestRun) -> Result<()> {
    ask(run, &["apply", "-f", POLICY]).await?;
    let labels = ["k0smotron.io/tenant=true", "pod-security.kubernetes.io/enforce=baseline"];
    ask(run, &[&["label", "namespace", &*run.namespace][..], &labels].concat()).await?;
    let claim =
        json!({"spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}});
    let persistence = json!({"type": "pvc", "persistentVolumeClaim": claim});
    apply_standalone(run, LITE, json!({"storage": {"type": "kine"}, "persistence": persistence})).await?;
    let store = Store::start(run).await?;
    fails(run, "too-early", "set spec.backup").await?;
    hosted_ready(run, LITE, 1, 0).await?;
    let pod = run.get(POD, "kmc-lite-0").await?["metadata"]["uid"].clone();

    bad_input_stores_nothing(run, &store).await?;
    configure(run, &store, json!({})).await?;
    let by_hand = take(run, "by-hand").await?;
    let manifest: Value =
        serde_saphyr::from_slice(&store.manifest("by-hand").context(by_hand["status"].clone())?)?;
    ensure!(manifest["spec"] == by_hand["spec"], "the manifest in the bucket differs from its Snapshot");
    run.until_condition(CLUSTER, LITE, "BackupReady", "BackedUp", &["by-hand"]).await?;
    only_old_scheduled_snapshots_expire(run, &store, manifest).await?;
    nothing_happens_at_rest(run).await?;
    ensure!(run.get(POD, "kmc-lite-0").await?["metadata"]["uid"] == pod, "spec.backup has restarted the pod");

    let mut files = BTreeSet::from([FOREIGN.to_owned()]);
    for snapshot in run.list(SNAPSHOT, "").await? {
        let path = snapshot["spec"]["stored"]["path"].as_str().filter(|path| *path != FOREIGN);
        files.extend(path.into_iter().flat_map(|path| [path.to_owned(), path.replace(".age", ".yaml")]));
    }
    delete_namespace(run).await?;
    let left = BTreeSet::from_iter(store.server.list(BUCKET)?);
    ensure!(left == files && files.len() == 5, "the bucket has {left:#?} instead of {files:#?}");
    ask(run, &["delete", "-f", POLICY]).await.map(drop)
}

async fn bad_input_stores_nothing(run: &TestRun, store: &Store) -> Result<()> {
    for (secret, id, key, ca) in [
        ("wrong", s3::ACCESS_KEY, "wrong", Some(store.server.ca())),
        ("reader", s3::READER_ACCESS_KEY, s3::READER_SECRET_KEY, Some(store.server.ca())),
        ("no-ca", s3::ACCESS_KEY, s3::SECRET_KEY, None),
    ] {
        let mut data =
            json!({"AWS_ACCESS_KEY_ID": id, "AWS_SECRET_ACCESS_KEY": key, "identity": "age1public"});
        if let Some(ca) = ca {
            data["ca.crt"] = json!(ca);
        }
        apply_secret(run, secret, data).await?;
    }
    for (case, change, remedy) in [
        ("no-key", json!({"encryptionSecretName": "absent"}), "absent (encryptionSecretName) does not exist"),
        ("public-key", json!({"encryptionSecretName": "wrong"}), "age-keygen"),
        ("no-secret", json!({"s3": {"secretName": "absent"}}), "absent (s3.secretName) does not exist"),
        ("wrong-credentials", json!({"s3": {"secretName": "wrong"}}), "correct AWS_ACCESS_KEY_ID"),
        ("read-only", json!({"s3": {"secretName": "reader"}}), "read-only"),
        ("untrusted", json!({"s3": {"secretName": "no-ca"}}), "ca.crt"),
        ("no-bucket", json!({"s3": {"bucket": "absent"}}), "the bucket"),
    ] {
        configure(run, store, change).await?;
        let reason = fails(run, case, remedy).await?;
        run.until_condition(CLUSTER, LITE, "BackupReady", &reason, &[case, remedy]).await?;
    }
    ensure!(store.server.list(BUCKET)?.is_empty(), "a failed Snapshot has left a file");
    Ok(())
}

async fn only_old_scheduled_snapshots_expire(run: &TestRun, store: &Store, mut edited: Value) -> Result<()> {
    store.server.put(BUCKET, FOREIGN, b"of another namespace")?;
    edited["metadata"] =
        json!({"namespace": run.namespace, "name": "misplaced", "labels": {TRIGGER: "final"}});
    edited["spec"]["stored"]["path"] = json!(FOREIGN);
    run.apply(&[edited]).await?;
    run.until_true(SNAPSHOT, "misplaced", "Ready").await?;

    let scheduled = async |stored: bool| {
        let all = run.list(SNAPSHOT, &format!("{TRIGGER}={SCHEDULED}")).await?;
        let status = if stored { "True" } else { "False" };
        let ended = all.iter().filter(|it| condition(it, "Ready").is_some_and(|ready| ready.0 == status));
        anyhow::Ok(ended.map(|it| name(it).to_owned()).collect::<Vec<_>>())
    };
    let has = async |stored| Ok(scheduled(stored).await?.len() == 1);
    configure(run, store, json!({"schedule": "@yearly", "keep": 1})).await?;
    eventually("the first scheduled Snapshot is Ready", || has(true)).await?;
    let first = scheduled(true).await?;
    configure(run, store, json!({"schedule": "* * * * *", "s3": {"secretName": "wrong"}})).await?;
    eventually("the second one has failed", || has(false)).await?;
    ensure!(scheduled(true).await? == first, "a failure has pushed out the last good Snapshot");
    run.patch(CLUSTER, LITE, json!({"spec": {"backup": {"schedule": "@yearly"}}})).await?;
    // Another spelling of the endpoint leads to the same files.
    let mut backup = store.with_defaults();
    backup["s3"]["endpoint"] =
        json!(format!("{}/", backup["s3"]["endpoint"].as_str().context("no endpoint")?));
    run.patch(CLUSTER, LITE, json!({"spec": {"backup": backup}})).await?;
    run.until_deleted(SNAPSHOT, &first[0]).await?;
    ensure!(has(true).await?, "the retry is not the only scheduled Snapshot");
    run.log("a retry has replaced the first scheduled Snapshot");
    Ok(())
}

async fn nothing_happens_at_rest(run: &TestRun) -> Result<()> {
    for label in ["k0smotron.io/snapshot-job", "k0smotron.io/snapshot-record"] {
        let left = ["get", "jobs,pods,secrets", "-o=name", "-l", label];
        eventually("Jobs and their Secrets are gone", || async { Ok(ask(run, &left).await?.is_empty()) })
            .await?;
    }
    let requests = async |seconds| {
        let mut traffic = Traffic::during(run, Duration::from_secs(seconds)).await?;
        traffic.requests.retain(|entry| entry.namespace == run.namespace);
        anyhow::Ok([traffic.reads(), traffic.writes()].concat())
    };
    eventually("the manager has settled", || async { Ok(requests(10).await?.is_empty()) }).await?;
    let at_rest = requests(70).await?;
    ensure!(at_rest.is_empty(), "requests at rest: {at_rest:#?}");
    run.log("70 s with a schedule and without a request");
    Ok(())
}

/// Sets the right bucket and key, and then merges `change`.
async fn configure(run: &TestRun, store: &Store, change: Value) -> Result<()> {
    for backup in [store.backup(), change] {
        run.patch(CLUSTER, LITE, json!({"spec": {"backup": backup}})).await?;
    }
    let is_observed = |it: &Value| it["status"]["observedGeneration"] == it["metadata"]["generation"];
    run.until(CLUSTER, LITE, "the manager has seen the spec", is_observed).await.map(drop)
}

/// Returns the Snapshot when it is Ready or has failed.
async fn take(run: &TestRun, name: &str) -> Result<Value> {
    let (metadata, spec) = (json!({"namespace": run.namespace, "name": name}), json!({"clusterName": LITE}));
    run.apply(&[
        json!({"apiVersion": "k0smotron.io/v1beta2", "kind": "Snapshot", "metadata": metadata, "spec": spec}),
    ])
    .await?;
    let has_ended = |it: &Value| condition(it, "Ready").is_some_and(|(status, ..)| status != "Unknown");
    let snapshot = run.until(SNAPSHOT, name, "it has ended", has_ended).await?;
    run.log(&format!("{name}: {:?}", condition(&snapshot, "Ready").unwrap_or_default()));
    // Snapshots are ordered by times in whole seconds.
    tokio::time::sleep(Duration::from_secs(1)).await;
    Ok(snapshot)
}

/// Returns the reason.
async fn fails(run: &TestRun, name: &str, remedy: &str) -> Result<String> {
    let snapshot = take(run, name).await?;
    let (status, reason, message) = condition(&snapshot, "Ready").unwrap_or_default();
    ensure!(status == "False" && message.contains(remedy) && !message.contains("X-Amz"), "{name}: {message}");
    Ok(reason.to_owned())
}
