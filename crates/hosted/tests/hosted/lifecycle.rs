//! Clusters from their creation to their deletion. They have the same objects whether or not the manager is killed in
//! between.

use anyhow::{Context as _, Result, ensure};
use api::HostedCluster;
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod, Secret};
use kube::api::{DeleteParams, PostParams};
use serde_json::json;

use crate::etcds::Etcds;
use crate::members::{cluster_id, etcd_is, id_of, members};
use crate::runs::{Run, failures, in_the_long_run, with_each_failure};
use crate::stories::available;
use crate::world::World;

/// The cluster has so many replicas, and all of them are Ready and run this version.
fn serves(replicas: i32, version: &str) -> impl Fn(&HostedCluster) -> bool {
    move |one| {
        let status = one.status.clone().unwrap_or_default();
        available(one)
            && (status.replicas, status.ready_replicas) == (Some(replicas), Some(replicas))
            && status.version.as_deref() == Some(version)
    }
}

/// With an SQL database, so that replicas can be added and removed (H-23, H-56).
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cluster_with_an_sql_database_has_the_same_objects_whenever_the_manager_is_killed() -> Result<()> {
    const FIRST: &str = "v1.36.3+k0s.2";
    const THEN: &str = "v1.36.4+k0s.0";
    let failures = in_the_long_run(failures());
    let outcomes = with_each_failure(&World::new().await?, failures, async |run| {
        let db: Secret = serde_json::from_value(json!({
            "metadata": {"name": "db"}, "stringData": {"K0SMOTRON_KINE_DATASOURCE_URL": "postgres://a:b@c/d"},
        }))?;
        run.world.api().create(&PostParams::default(), &db).await?;
        let storage = json!({"type": "kine", "kine": {"dataSourceSecretName": "db"}});
        let spec = json!({"version": FIRST, "service": {"type": "ClusterIP"}, "storage": storage});
        run.world.create("one", spec).await?;
        run.reaches("one replica", serves(1, FIRST)).await?;
        run.world.patch("one", json!({"spec": {"replicas": 3}})).await?;
        run.reaches("three replicas", serves(3, FIRST)).await?;
        run.world.patch("one", json!({"spec": {"version": THEN}})).await?;
        run.reaches("another version", serves(3, THEN)).await?;
        run.world.patch("one", json!({"spec": {"replicas": 1}})).await?;
        run.reaches("one replica again", serves(1, THEN)).await?;
        run.world.delete("one").await?;
        run.leaves_only(&["Secret | db | /type: \"Opaque\""]).await
    })
    .await?;
    // Each pod restarts once, for the other version (H-28).
    for outcome in outcomes {
        for pod in ["kmc-one-0", "kmc-one-1", "kmc-one-2"] {
            outcome.wrote(&format!("delete pods {pod}"), 1)?;
        }
    }
    Ok(())
}

/// The PVC is deleted with the cluster, because `autoDeletePVCs` is set (H-56).
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cluster_with_a_pvc_keeps_it_until_its_deletion_whenever_the_manager_is_killed() -> Result<()> {
    const FIRST: &str = "v1.36.3+k0s.2";
    const THEN: &str = "v1.36.4+k0s.0";
    let outcomes = with_each_failure(&World::new().await?, failures(), async |run| {
        let pvc = json!({
            "metadata": {"name": "data"},
            "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}},
        });
        let spec = json!({
            "version": FIRST, "service": {"type": "ClusterIP"}, "storage": {"type": "kine"},
            "persistence": {"type": "pvc", "autoDeletePVCs": true, "persistentVolumeClaim": pvc},
        });
        run.world.create("one", spec).await?;
        run.reaches("one replica", serves(1, FIRST)).await?;
        run.world.patch("one", json!({"spec": {"version": THEN}})).await?;
        run.reaches("another version", serves(1, THEN)).await?;
        run.world.delete("one").await?;
        run.leaves_only(&[]).await
    })
    .await?;
    for outcome in outcomes {
        outcome.existed("PersistentVolumeClaim data-kmc-one-0", 1)?;
        outcome.wrote("delete pods kmc-one-0", 1)?;
    }
    Ok(())
}

/// With real members of etcd, and with data in them (H-30, H-31).
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs root; run sudo hack/test"]
async fn an_etcd_keeps_its_quorum_and_its_data_whenever_the_manager_is_killed() -> Result<()> {
    // In CI, the whole-system test kills the manager of an etcd that grows and shrinks.
    with_each_failure(&World::new().await?, in_the_long_run(failures()), etcd).await?;
    Ok(())
}

async fn etcd(run: &mut Run) -> Result<()> {
    let healthy = |size: usize| {
        move |one: &HostedCluster| members(one) == size && etcd_is(one, "AllMembersHealthy") && available(one)
    };
    run.etcds = Some(Etcds::of(&run.world, "one")?);
    let storage = json!({"etcd": {"scaleDownDelaySeconds": 0}});
    let spec = json!({"version": "v1.36.3+k0s.2", "service": {"type": "ClusterIP"}, "storage": storage});
    run.world.create("one", spec).await?;
    run.reaches("one member", healthy(1)).await?;
    let id = cluster_id(&ctl(run, 0, &["endpoint", "status", "-w", "json"]).await?)?;
    ctl(run, 0, &["put", "a", "1"]).await?;

    run.world.patch("one", json!({"spec": {"replicas": 3}})).await?;
    run.reaches("three members", healthy(3)).await?;
    ctl(run, 2, &["put", "b", "2"]).await?;

    let former = id_of(&run.world.clusters().get("one").await?, "kmc-one-etcd-1");
    let pvcs = run.world.api::<PersistentVolumeClaim>();
    pvcs.delete("etcd-data-kmc-one-etcd-1", &DeleteParams::default()).await?;
    run.world.api::<Pod>().delete("kmc-one-etcd-1", &DeleteParams::default()).await?;
    run.reaches("a lost member is replaced", |one| {
        let now = id_of(one, "kmc-one-etcd-1");
        now.is_some() && now != former && healthy(3)(one)
    })
    .await?;
    ensure!(ctl(run, 1, &["get", "b"]).await?.contains('2'), "b is lost");

    run.world.patch("one", json!({"spec": {"replicas": 1}})).await?;
    run.reaches("one member again", healthy(1)).await?;
    ensure!(ctl(run, 0, &["get", "a"]).await?.contains('1'), "a is lost");
    ensure!(ctl(run, 0, &["get", "b"]).await?.contains('2'), "b is lost");
    let now = cluster_id(&ctl(run, 0, &["endpoint", "status", "-w", "json"]).await?)?;
    ensure!(now == id, "it is another cluster of etcd");

    run.world.delete("one").await?;
    // Without `autoDeletePVCs` the PVC stays, and the CAs with it.
    let cas = "Secret | etcd-data-kmc-one-etcd-cas | /type: \"Opaque\"";
    run.leaves_only(&["PersistentVolumeClaim | etcd-data-kmc-one-etcd-0", cas]).await
}

pub async fn ctl(run: &Run, ordinal: u8, args: &[&str]) -> Result<String> {
    let etcds = run.etcds.as_ref().context("no etcd runs")?;
    etcds.ctl(&format!("kmc-one-etcd-{ordinal}"), args).await
}
