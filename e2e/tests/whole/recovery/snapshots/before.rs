//! `spec.backup.before` on a lived-in hosted cluster with a worker (H-121 to H-123). The scenario on machines shares the
//! functions about the store.
//!
//! Scenario `before-hosted`: from `K0S_BINARY_PREVIOUS` to `K0S_BINARY`, with a census. Steps: `broken-store`, `undo`,
//! `deletion`. It ends by deleting its namespace while the store is broken.

use std::time::Instant;

use anyhow::{Context, Result, bail, ensure};
use api::snapshot::{FAILED, TRIGGER};
use e2e::k0s::K0s;
use e2e::pool::{JOIN_PORT, Pool};
use serde_json::{Value, json};
use testbed::cluster::network::NODE_IP;

use super::census::create_with_replicas;
use super::{shown, steps};
use crate::platform::tenant::Tenant;
use crate::recovery::store::{SNAPSHOT, Store};
use crate::recovery::witness::Witness;
use crate::recovery::{SHOP, WORKER, apply_shop, ask, delete_namespace};
use crate::support::lived_in::furnish_pods;
use crate::support::{
    CAPI_CLUSTER, HOSTED_CONTROL_PLANE, PlugIn, SECRET, TestRun, answer, hosted_ready, name,
};

/// When a pod of k0s 1.35 starts, it may delete its own CRD of EtcdMembers and create it again.
const MADE_AGAIN: &[&str] =
    &["CustomResourceDefinition//etcdmembers.etcd.k0sproject.io", "APIService//v1beta1.etcd.k0sproject.io"];

/// The value of `spec.backup`.
pub fn backup(store: &Store) -> Value {
    let mut backup = store.backup();
    backup["before"] = json!(["MinorUpgrade", "Deletion"]);
    backup
}

/// The name of the upgrade to this k0s, as in `v1.36`.
pub fn occasion(k0s: &K0s) -> Result<String> {
    Ok(format!("v{}", k0s.version.parse::<k0s::Version>()?.minor_text()))
}

pub async fn break_store(run: &TestRun) -> Result<()> {
    run.patch(SECRET, "store", json!({"stringData": {"AWS_SECRET_ACCESS_KEY": "mistyped"}})).await
}

/// Deleting the failed Snapshots ends the pause before the next attempt.
pub async fn mend_store(run: &TestRun, store: &Store) -> Result<()> {
    store.apply_secrets(run).await?;
    for snapshot in run.list(SNAPSHOT, TRIGGER).await? {
        if snapshot["metadata"]["annotations"][FAILED].is_string() {
            run.delete(SNAPSHOT, name(&snapshot)).await?;
        }
    }
    Ok(())
}

/// The names of the Snapshots before this occasion that are in the bucket, oldest first. All must have this version.
pub async fn stored(run: &TestRun, store: &Store, occasion: &str, k0s: &K0s) -> Result<Vec<String>> {
    let mut all = run.list(SNAPSHOT, &format!("{TRIGGER}=before-{occasion}")).await?;
    all.retain(|it| it["spec"]["stored"].is_object());
    for snapshot in &all {
        let version = &snapshot["spec"]["stored"]["version"];
        ensure!(*version == k0s.version, "Snapshot {} has the version {version}", name(snapshot));
        ensure!(!store.file(name(snapshot))?.is_empty(), "Snapshot {} has no file", name(snapshot));
    }
    Ok(all.iter().map(|it| name(it).to_owned()).collect())
}

pub async fn the_namespace_ends_with_a_broken_store(run: &TestRun) -> Result<()> {
    break_store(run).await?;
    let began = Instant::now();
    delete_namespace(run).await?;
    run.log(&format!(
        "{} is gone after {:.0?}, although its store is broken",
        run.namespace,
        began.elapsed()
    ));
    Ok(())
}

/// `run` has the previous minor version.
pub async fn an_upgrade_and_a_deletion_are_undone(run: &TestRun, next: &K0s) -> Result<()> {
    let (store, pool) =
        tokio::try_join!(Store::start(run), Pool::start(&run.bed, &run.namespace, 1, JOIN_PORT))?;
    let spec = json!({
        "externalAddress": NODE_IP, "service": {"apiPort": 30092, "konnectivityPort": 30093},
        "storage": {"etcd": {"autoDeletePVCs": true}}, "backup": backup(&store),
    });
    run.apply(&[furnish_pods(run, &mut json!({}))]).await?;
    apply_shop(run, &pool, |object| {
        if object["kind"] == HOSTED_CONTROL_PLANE.2 {
            furnish_pods(run, &mut object["spec"]);
            k0s::merge(&mut object["spec"], spec.clone());
        }
    })?;
    pool.import_images(&run.bed.k0s).await?;
    pool.import_images(next).await?;
    hosted_ready(run, SHOP, 1, 1).await?;
    let tenant = Tenant::moves_in(run, &pool.hosts[0], WORKER).await?;
    let step = async |name: &str| match name {
        "broken-store" => the_upgrade_waits(run, &store, &tenant, next).await,
        "undo" => the_upgrade_is_undone(run, &store, &tenant, next).await,
        "deletion" => the_deletion_is_undone(run, &store, spec.clone()).await,
        _ => bail!("there is no such step"),
    };
    steps(run, "broken-store,undo,deletion", step).await?;
    the_namespace_ends_with_a_broken_store(run).await
}

pub async fn set_version(run: &TestRun, k0s: &K0s) -> Result<()> {
    run.patch(HOSTED_CONTROL_PLANE, SHOP, json!({"spec": {"version": k0s.version}})).await
}

pub async fn until_it_runs(run: &TestRun, k0s: &K0s) -> Result<()> {
    answer(&format!("the pod runs {}", k0s.version), || async {
        let runs = ask(run, &["exec", "kmc-shop-0", "--", "k0s", "version"]).await?;
        ensure!(runs.contains(&k0s.version), "it runs {runs}");
        Ok(())
    })
    .await?;
    hosted_ready(run, SHOP, 1, 1).await
}

/// The upgrade is taken back in the end.
async fn the_upgrade_waits(run: &TestRun, store: &Store, tenant: &Tenant<'_>, next: &K0s) -> Result<()> {
    let _fault = run.provokes(SHOP, &["SnapshotFailed", "JobFailed"]);
    let skip = format!("skip-snapshot={}", occasion(next)?);
    break_store(run).await?;
    set_version(run, next).await?;
    run.until_condition(HOSTED_CONTROL_PLANE, SHOP, "RollingOut", "RollingOut", &["has failed", &skip])
        .await?;
    PlugIn::of_administrator(run).explains(SHOP, "waits for another Snapshot", "Fix the backup").await?;
    ask(run, &["delete", "pod", "kmc-shop-0"]).await?;
    tenant.finds_all_again_except(MADE_AGAIN, "the loss of a pod while the upgrade waits").await?;
    until_it_runs(run, &run.bed.k0s).await?;
    set_version(run, &run.bed.k0s).await?;
    run.until_condition(HOSTED_CONTROL_PLANE, SHOP, "RollingOut", "NotRollingOut", &[]).await?;
    mend_store(run, store).await
}

async fn the_upgrade_is_undone(run: &TestRun, store: &Store, tenant: &Tenant<'_>, next: &K0s) -> Result<()> {
    let began = Instant::now();
    set_version(run, next).await?;
    until_it_runs(run, next).await?;
    let snapshot = stored(run, store, &occasion(next)?, &run.bed.k0s).await?.pop().context("no Snapshot")?;
    run.log(&format!("the upgrade took {:.0?} with Snapshot {snapshot}", began.elapsed()));
    tenant.can_use(WORKER).await?;
    tenant.ask(&["create", "configmap", "after-the-upgrade"]).await?;
    // The agent of konnectivity may be slow to return after the outage. The tenant reads a log through it in the end.
    let _outage = run.provokes(SHOP, &["UpgradeBlocked", "KonnectivityUnhealthy"]);
    set_version(run, &run.bed.k0s).await?;
    shown(run, &PlugIn::of_administrator(run), &["restore", SHOP, "--from", &snapshot, "--yes"]).await?;
    until_it_runs(run, &run.bed.k0s).await?;
    ensure!(
        !tenant.ask(&["get", "configmaps"]).await?.contains("after-the-upgrade"),
        "a later write is left"
    );
    tenant.finds_all_again_except(MADE_AGAIN, "the upgrade was undone").await
}

/// The new cluster has no worker.
async fn the_deletion_is_undone(run: &TestRun, store: &Store, mut spec: Value) -> Result<()> {
    let fault = run.provokes(SHOP, &["SnapshotFailed", "JobFailed"]);
    let mistyped = json!({"spec": {"backup": {"s3": {"bucket": "mistyped"}}}});
    run.patch(HOSTED_CONTROL_PLANE, SHOP, mistyped).await?;
    run.start_deletion(CAPI_CLUSTER, SHOP).await?;
    let (reason, parts) = ("WaitingForHostedClusterDeletion", ["has failed", "skip-snapshot=deletion"]);
    run.log(&run.until_condition(HOSTED_CONTROL_PLANE, SHOP, "Deleting", reason, &parts).await?);
    let witness = Witness::writes(run, SHOP).await?;
    run.patch(HOSTED_CONTROL_PLANE, SHOP, json!({"spec": {"backup": backup(store)}})).await?;
    run.until_deleted(CAPI_CLUSTER, SHOP).await?;
    drop(fault);
    let snapshot = stored(run, store, "deletion", &run.bed.k0s).await?.pop().context("no Snapshot")?;
    spec["restore"] = json!({"snapshot": snapshot});
    create_with_replicas(run, &spec, 1, 1).await?;
    witness.finds_the_data().await?;
    run.log(&format!("the deleted cluster is back from Snapshot {snapshot}, with its last write"));
    Ok(())
}
