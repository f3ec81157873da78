//! A lived-in hosted cluster keeps every object, however its k0s comes to start on empty folders (K0S-30).
//!
//! Scenarios `census-sqlite`, `census-etcd`. They need real k0s. Steps: `restore`, `settings`, `discard`, `restart`,
//! `hibernation`, `move`, `new`, `forgotten-cni`.
//!
//! Scenario `census-sql`: a new cluster on a kept database.

use std::time::Duration;

use anyhow::{Result, bail, ensure};
use api::snapshot::{KEEP, SCHEDULED, TRIGGER};
use serde_json::{Value, json};
use testbed::cluster::network::{NODE_IP, POD_SUBNET};
use testbed::postgres::Postgres;

use super::moves::{arrive, hibernate};
use super::{back_up, shown, steps};
use crate::recovery::store::{SNAPSHOT, Store, apply_secret};
use crate::recovery::way_station::WayStation;
use crate::recovery::{PVC, SHOP, ask, delete_namespace, demo};
use crate::support::lived_in::{Census, furnish_pods};
use crate::support::{
    CAPI_CLUSTER, HOSTED_CONTROL_PLANE, PlugIn, SECRET, TestRun, hosted_ready, kubectl, name,
};

pub async fn with_sqlite(run: &TestRun) -> Result<()> {
    let pvc =
        json!({"spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}});
    let spec = json!({
        "storage": {"type": "kine"}, "service": {"apiPort": 30060, "konnectivityPort": 30061},
        "persistence": {"type": "pvc", "autoDeletePVCs": true, "persistentVolumeClaim": pvc},
    });
    with_snapshots(run, spec, 0).await
}

pub async fn with_etcd(run: &TestRun) -> Result<()> {
    let spec = json!({"storage": {"etcd": {"autoDeletePVCs": true}}, "service": {"apiPort": 30062, "konnectivityPort": 30063}});
    with_snapshots(run, spec, 1).await
}

pub async fn with_a_kept_database(run: &TestRun) -> Result<()> {
    let postgres = Postgres::start(&run.folder(&run.namespace)?, NODE_IP, 15_434, &[POD_SUBNET]).await?;
    apply_secret(run, "database", json!({"K0SMOTRON_KINE_DATASOURCE_URL": postgres.data_source("kine")}))
        .await?;
    let spec = json!({
        "storage": {"type": "kine", "kine": {"dataSourceSecretName": "database"}},
        "service": {"apiPort": 30064, "konnectivityPort": 30065},
    });
    create(run, &spec, 0).await?;
    let census = Census::after_moving_in(run, SHOP).await?;
    for key in ["shop-ca", "shop-proxy", "shop-sa"] {
        run.patch(SECRET, key, json!({"metadata": {"ownerReferences": []}})).await?;
    }
    run.delete(CAPI_CLUSTER, SHOP).await?;
    create(run, &spec, 0).await?;
    census.is_the_same("a new cluster on the kept database").await?;
    delete_namespace(run).await
}

async fn with_snapshots(run: &TestRun, mut spec: Value, members: usize) -> Result<()> {
    let store = Store::start(run).await?;
    spec["backup"] = store.backup();
    create(run, &spec, members).await?;
    let census = Census::after_moving_in(run, SHOP).await?;
    let step = async |name: &str| {
        match name {
            "restore" => {
                let restore = ["restore", SHOP, "--from", &back_up(run, SHOP).await?, "--yes"];
                shown(run, &PlugIn::of_administrator(run), &restore).await?;
            }
            "restart" => drop(ask(run, &["delete", "pod", "kmc-shop-0"]).await?),
            "hibernation" | "move" => hibernate_and_wake(run, name == "move").await?,
            "new" => from_an_older_snapshot(run, spec.clone(), members).await?,
            "discard" => only_its_own_volumes_are_discarded(run, &store).await?,
            "forgotten-cni" => return policies_outlive_another_provider(run, spec.clone(), members).await,
            "settings" => return mistakes_show_at_once(run, &store).await,
            _ => bail!("there is no such step"),
        }
        hosted_ready(run, SHOP, 1, members).await?;
        census.is_the_same(name).await
    };
    steps(run, "restore,settings,discard,restart,hibernation,move,new,forgotten-cni", step).await?;
    delete_namespace(run).await
}

pub async fn hibernate_and_wake(run: &TestRun, moves: bool) -> Result<()> {
    hibernate(run, true).await?;
    run.until_true(HOSTED_CONTROL_PLANE, SHOP, "ReadyToMove").await?;
    if moves {
        let station = WayStation::start(run).await?;
        station.take(run).await?;
        delete_namespace(run).await?;
        arrive(run, &station).await?;
    }
    hibernate(run, false).await
}

async fn create(run: &TestRun, spec: &Value, members: usize) -> Result<String> {
    create_with_replicas(run, spec, 1, members).await
}

/// Applies the shipped template without its worker, and returns what kubectl has warned about.
pub async fn create_with_replicas(
    run: &TestRun,
    spec: &Value,
    replicas: i64,
    members: usize,
) -> Result<String> {
    let variables = [("REMOTE_MACHINE_ADDRESS", "none".to_owned()), ("SSH_PRIVATE_KEY", "none".to_owned())];
    let mut objects =
        demo(run, SHOP).generate(&run.bed, "cluster-template-hcp.yaml", "/dev/null".as_ref(), &variables)?;
    objects.retain(|it| name(it) == SHOP);
    let own = &mut objects.iter_mut().find(|it| it["kind"] == HOSTED_CONTROL_PLANE.2).unwrap()["spec"];
    own["replicas"] = json!(replicas);
    own["externalAddress"] = json!(NODE_IP);
    run.apply(&[furnish_pods(run, own)]).await?;
    k0s::merge(own, spec.clone());
    let file = run.folder(&run.namespace)?.join("shop.json");
    std::fs::write(&file, json!({"apiVersion": "v1", "kind": "List", "items": objects}).to_string())?;
    let mut kubectl = tokio::process::Command::new(testbed::tools::path(testbed::tools::Tool::Kubectl)?);
    let out = kubectl.env("KUBECONFIG", run.kubeconfig()).args(["apply", "-f"]).arg(file).output().await?;
    let warnings = String::from_utf8(out.stderr)?;
    ensure!(out.status.success(), "{warnings}");
    hosted_ready(run, SHOP, replicas, members).await.map(|()| warnings)
}

async fn from_an_older_snapshot(run: &TestRun, mut spec: Value, members: usize) -> Result<()> {
    spec["restore"] = json!({"snapshot": back_up(run, SHOP).await?});
    let second = back_up(run, SHOP).await?;
    run.patch(SNAPSHOT, &second, json!({"metadata": {"labels": {TRIGGER: SCHEDULED}}})).await?;
    let newer = format!("Snapshot {second} has newer data");
    // A user's copy of a volume has the labels of the cluster.
    let original = run.list(PVC, &format!("cluster={SHOP}")).await?.swap_remove(0);
    let metadata =
        json!({"name": "copy", "namespace": run.namespace, "labels": original["metadata"]["labels"]});
    let mut copy = json!({"apiVersion": "v1", "kind": PVC.2, "metadata": metadata, "spec": original["spec"]});
    copy["spec"]["volumeName"] = json!("copy");
    run.apply(&[copy]).await?;
    run.delete(CAPI_CLUSTER, SHOP).await?;
    let warnings = create(run, &spec, members).await?;
    ensure!(!warnings.contains(&second), "the webhook, which anybody can ask, names a Snapshot: {warnings}");
    run.until_condition(HOSTED_CONTROL_PLANE, SHOP, "Restoring", "Restored", &[&newer]).await?;
    let is_kept = |it: &Value| it["metadata"]["annotations"][KEEP].is_string();
    run.until(SNAPSHOT, &second, "retention spares it", is_kept).await.map(drop)
}

/// The message about the volumes also names the namespace.
async fn only_its_own_volumes_are_discarded(run: &TestRun, store: &Store) -> Result<()> {
    let metadata = json!({"name": run.namespace, "namespace": run.namespace});
    let spec = json!({"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}});
    run.apply(&[json!({"apiVersion": "v1", "kind": PVC.2, "metadata": metadata, "spec": spec})]).await?;
    let restore = ["restore", SHOP, "--from", &back_up(run, SHOP).await?, "--yes", "--discard-unsaved"];
    run.patch(HOSTED_CONTROL_PLANE, SHOP, json!({"spec": {"backup": null}})).await?;
    shown(run, &PlugIn::of_administrator(run), &restore).await?;
    let other = run.get(PVC, &run.namespace).await?;
    ensure!(
        other.is_object() && other["metadata"]["deletionTimestamp"].is_null(),
        "an unrelated PVC is deleted"
    );
    run.patch(HOSTED_CONTROL_PLANE, SHOP, json!({"spec": {"backup": store.backup()}})).await
}

/// It must be the last step, because k0s replaces the pods of Calico.
async fn policies_outlive_another_provider(run: &TestRun, mut spec: Value, members: usize) -> Result<()> {
    let snapshot = back_up(run, SHOP).await?;
    spec["restore"] = json!({"snapshot": snapshot});
    spec["k0sConfig"] = json!({"spec": {"network": {"provider": "kuberouter"}}});
    run.delete(CAPI_CLUSTER, SHOP).await?;
    // Only a Snapshot of an earlier release, which names no network, can be restored with another one.
    let mut former = run.get(SNAPSHOT, &snapshot).await?;
    let network = former["spec"]["stored"].as_object_mut().and_then(|it| it.remove("network"));
    ensure!(network.is_some_and(|it| it["provider"] == "calico"), "the Snapshot does not name its network");
    (former["metadata"], former["status"]) =
        (json!({"name": snapshot, "namespace": run.namespace}), json!({}));
    run.delete(SNAPSHOT, &snapshot).await?;
    run.apply(&[former]).await?;
    create(run, &spec, members).await?;
    let kubeconfig = demo(run, SHOP).kubeconfig(&run.bed.cluster)?;
    kubectl(&kubeconfig, &["wait", "--for=delete", "configmap/canary-coredns", "--timeout=200s"]).await?;
    // The start script looks for the CRDs every 20 seconds.
    tokio::time::sleep(Duration::from_secs(30)).await;
    kubectl(&kubeconfig, &["get", "globalnetworkpolicy/deny-all", "ippool/second"]).await.map(drop)
}

/// It needs a Snapshot of an earlier step.
async fn mistakes_show_at_once(run: &TestRun, store: &Store) -> Result<()> {
    let says = async |reason, parts: &[&str]| {
        run.until_condition(HOSTED_CONTROL_PLANE, SHOP, "BackupReady", reason, parts).await
    };
    says("BackedUp", &[]).await?;
    apply_secret(run, "backup-key", json!({"identity": testbed::s3::age_identity()?})).await?;
    says("NotRestorable", &["backup-key"]).await?;
    run.delete(SECRET, "store").await?;
    says("SecretUnusable", &["s3.secretName"]).await?;
    store.apply_secrets(run).await?;
    run.patch(SECRET, "store", json!({"stringData": {"AWS_SECRET_ACCESS_KEY": "mistyped"}})).await?;
    says("SettingsChanged", &[]).await?;
    store.apply_secrets(run).await?;
    says("BackedUp", &[]).await.map(drop)
}
