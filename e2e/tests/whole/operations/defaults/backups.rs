//! A backup that has only a bucket and a key covers the dangerous moments.

use anyhow::{Context as _, Result, ensure};
use api::snapshot::{SCHEDULED, TRIGGER};
use e2e::lived_in::Belongings;
use serde_json::{Value, json};

use crate::recovery::snapshots::before::{occasion, set_version, stored, until_it_runs};
use crate::recovery::snapshots::census::create_with_replicas;
use crate::recovery::store::{SNAPSHOT, Store};
use crate::recovery::witness::Witness;
use crate::recovery::{PVC, SHOP, ask};
use crate::support::lived_in::{Census, WRITES};
use crate::support::{CAPI_CLUSTER, HOSTED_CONTROL_PLANE, SECRET, TestRun, answer, workload_client};

/// The test's writes, and a CRD that only the earlier k0s ships. The next one may not have pruned it yet at the census.
const CHANGED: [&str; 3] = [
    WRITES,
    "APIService//v1alpha1.policy.networking.k8s.io",
    "CustomResourceDefinition//adminnetworkpolicies.policy.networking.k8s.io",
];

pub async fn need_only_a_bucket_and_a_key(run: &TestRun) -> Result<()> {
    let earlier = &run.within(&run.namespace, e2e::machines::previous_minor_version()?)?;
    e2e::images::import_k0s(&run.bed.cluster, &earlier.bed.k0s)?;
    let (store, k0s) = (Store::start(run).await?, &run.bed.k0s);
    let mut spec = json!({"backup": store.with_defaults()});
    create_with_replicas(earlier, &spec, 1, 1).await?;
    run.until_condition(HOSTED_CONTROL_PLANE, SHOP, "BackupReady", "BackedUp", &[]).await?;
    ensure!(
        !run.list(SNAPSHOT, &format!("{TRIGGER}={SCHEDULED}")).await?.is_empty(),
        "no Snapshot is scheduled"
    );
    let witness = Witness::of(run, SHOP)?;
    answer("Helm has installed the chart", async || witness.ask(&["get", "pvc", "books"]).await).await?;
    let belongings = Belongings::after_moving_in(&workload_client(run, SHOP).await?).await?;

    set_version(run, k0s).await?;
    until_it_runs(run, k0s).await?;
    let snapshot =
        stored(run, &store, &occasion(k0s)?, &earlier.bed.k0s).await?.pop().context("no Snapshot")?;
    let compared = belongings.compare(&workload_client(run, SHOP).await?).await?;
    run.log(&format!(
        "the minor upgrade has waited for Snapshot {snapshot}, and kept all {compared} objects"
    ));
    let census = Census::after_moving_in(run, SHOP).await?;

    let cluster = format!("clusters.cluster.x-k8s.io/{SHOP}");
    for (count, deletion) in
        [(1, &["--cascade=foreground", &cluster][..]), (2, &["secret/store", "secret/backup-key", &cluster])]
    {
        let last = format!("write-{count}");
        Witness::of(run, SHOP)?.ask(&["create", "configmap", &last]).await?;
        ask(run, &[&["delete", "--timeout=5m"], deletion].concat()).await?;
        let all = stored(run, &store, "deletion", k0s).await?;
        ensure!(
            all.len() == count,
            "after deleting {deletion:?}, the Snapshots before deletions are {all:?}"
        );
        ensure!(count == 1 || run.get(SECRET, "store").await? == Value::Null, "the Secret has stayed");
        // Only the Snapshot may bring the data back.
        run.delete(PVC, "etcd-data-kmc-shop-etcd-0").await?;
        store.apply_secrets(run).await?;
        spec["restore"] = json!({"snapshot": all.last()});
        create_with_replicas(run, &spec, 1, 1).await?;
        let witness = Witness::of(run, SHOP)?;
        answer("the last write is there", async || witness.ask(&["get", "configmap", &last]).await).await?;
        census.is_the_same_except(&CHANGED, &format!("deleting {deletion:?} and a restore")).await?;
    }
    run.delete(CAPI_CLUSTER, SHOP).await
}
