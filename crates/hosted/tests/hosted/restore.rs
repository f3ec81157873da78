//! Restores and moves end the same, whenever the manager is killed (H-90 to H-93).

use anyhow::{Context as _, Result, ensure};
use api::backup::REINITIALIZE;
use api::{K0smotronControlPlane, Snapshot};
use cluster_api::conditions::find;
use cluster_api::names::ANNOTATION_BLOCK_MOVE;
use k8s_openapi::api::core::v1::ConfigMap;
use kube::ResourceExt as _;
use kube::api::{ListParams, PostParams};
use serde_json::{Value, json};
use testbed::control_plane::apply;

use crate::bucket;
use crate::control_planes::{objects, own, patch};
use crate::etcds::Etcds;
use crate::runs::{Run, failures, with_each_failure};
use crate::stories::{available, has};
use crate::world::World;

/// The long run adds a real etcd, a cancelled move, and a new cluster from the bucket alone.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restore_and_a_move_end_the_same_whenever_the_manager_is_killed() -> Result<()> {
    let is_long = testbed::is_long_run();
    for with_etcd in [true, false].into_iter().filter(|with_etcd| is_long || !with_etcd) {
        let world = World::with_cluster_api().await?;
        world.server.apply_our_crds(&["snapshots"]).await?;
        let outcomes = with_each_failure(&world, &failures()[..=usize::from(with_etcd)], async |run| {
            scenario(run, with_etcd, is_long).await
        })
        .await?;
        let claim = if with_etcd { "etcd-data-kmc-one-etcd-0" } else { "kmc-one-kmc-one-0" };
        for outcome in outcomes {
            outcome.existed(&format!("PersistentVolumeClaim {claim}"), 3 + usize::from(is_long))?;
            outcome.wrote(&format!("delete persistentvolumeclaims {claim}"), 1)?;
        }
    }
    Ok(())
}

async fn scenario(run: &mut Run, with_etcd: bool, is_long: bool) -> Result<()> {
    let mut spec = json!({
        "version": "v1.36.3+k0s.2", "service": {"type": "ClusterIP"}, "externalAddress": "127.0.0.9",
        "backup": bucket::backup(&run.world).await?,
    });
    if with_etcd {
        run.etcds = Some(Etcds::of(&run.world, "one")?);
    } else {
        let claim = json!({"spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}});
        (spec["storage"], spec["persistence"]) =
            (json!({"type": "kine"}), json!({"type": "pvc", "persistentVolumeClaim": claim}));
    }
    run.has_bucket = true;
    create(&run.world, &spec).await?;
    run.reaches("created", serves).await?;
    write(run, "before").await?;
    let request = api::SnapshotSpec { cluster_name: "one".into(), stored: None };
    run.world.api().create(&PostParams::default(), &Snapshot::new("old", request)).await?;
    bucket::tick(&run.world, run.etcds.as_ref()).await?;
    write(run, "given-up").await?;

    patch(&run.world, json!({"spec": {"restore": {"snapshot": "old"}}})).await?;
    let message = says(run, "Restoring", "ConfirmationNeeded").await?;
    let (_, value) = message.rsplit_once('=').context("no value")?;
    patch(&run.world, json!({"metadata": {"annotations": {REINITIALIZE: value}}})).await?;
    is_restored(run, "in place", &["before"]).await?;

    write(run, "later").await?;
    for is_cancelled in [true, false].into_iter().filter(|is_cancelled| is_long || !is_cancelled) {
        ensure!(is_blocked(&run.world).await?, "a cluster that serves could be moved");
        patch(&run.world, json!({"spec": {"hibernate": true}})).await?;
        says(run, "ReadyToMove", "ReadyToMove").await?;
        ensure!(!is_blocked(&run.world).await?, "the move is still blocked");
        if !is_cancelled {
            move_cluster(run).await?;
        }
        patch(&run.world, json!({"spec": {"hibernate": false}})).await?;
        is_restored(run, "awake", &["before", "later"]).await?;
    }
    ensure!(is_blocked(&run.world).await?, "the target could be moved");
    let message = says(run, "Restoring", "Restored").await?;
    ensure!(message.contains(bucket::FORMER_ENDPOINT), "no warning about the changed address: {message}");
    let snapshots = run.world.api::<Snapshot>().list(&ListParams::default()).await?.items.len();
    ensure!(snapshots == 3 + usize::from(is_long), "{snapshots} Snapshots");

    if is_long {
        run.world.kubectl(&[
            "delete",
            "k0smotroncontrolplanes,clusters.cluster.x-k8s.io",
            "--all",
            "--wait=false",
        ])?;
        run.until("it is gone", async |it| {
            Ok(it.api::<K0smotronControlPlane>().get_opt("cp").await?.is_none())
        })
        .await?;
        lose_the_rest(run).await?;
        spec["restore"] = json!({"snapshot": "old"});
        create(&run.world, &spec).await?;
        is_restored(run, "from the bucket alone", &["before"]).await?;
    }
    Ok(())
}

async fn create(world: &World, spec: &Value) -> Result<()> {
    let [_, mut infrastructure, cluster, mut control_plane] = objects(world.namespace());
    // No API answers here, so a managed one would be provisioned after two minutes, at any checkpoint (K-39).
    infrastructure["metadata"]["annotations"] = json!({});
    control_plane["spec"] = spec.clone();
    apply(&world.admin, &[infrastructure, cluster, control_plane]).await?;
    own(world).await
}

fn serves(cluster: &api::HostedCluster) -> bool {
    available(cluster)
        && (cluster.spec.storage_type() != api::hosted::StorageType::Etcd
            || has("EtcdHealthy", "AllMembersHealthy", "")(cluster))
}

/// Waits for a condition of the K0smotronControlPlane, and returns its message.
async fn says(run: &mut Run, type_: &str, reason: &str) -> Result<String> {
    let message = std::cell::Cell::new(None);
    run.until(reason, async |world| {
        let status = world.api::<K0smotronControlPlane>().get("cp").await?.status.unwrap_or_default();
        let found = find(&status.conditions, type_).filter(|it| it.reason == reason);
        message.set(found.map(|it| it.message.clone()));
        Ok(found.is_some())
    })
    .await?;
    message.take().context("no message")
}

async fn write(run: &Run, key: &str) -> Result<()> {
    let Some(etcds) = &run.etcds else { return Ok(()) };
    etcds.ctl("kmc-one-etcd-0", &["put", key, "x"]).await.map(drop)
}

async fn is_restored(run: &mut Run, checkpoint: &'static str, keys: &[&str]) -> Result<()> {
    run.reaches(checkpoint, |it| serves(it) && has("Restoring", "Restored", "")(it)).await?;
    let Some(etcds) = &run.etcds else { return Ok(()) };
    let found = etcds.ctl("kmc-one-etcd-0", &["get", "", "--prefix", "--keys-only"]).await?;
    ensure!(found.split_whitespace().eq(keys.iter().copied()), "{checkpoint}: {found}");
    Ok(())
}

async fn is_blocked(world: &World) -> Result<bool> {
    let (record, cluster) =
        (world.api::<ConfigMap>().get("kmc-one-data").await?, world.clusters().get("one").await?);
    Ok([record.annotations(), cluster.annotations()].iter().any(|it| it.contains_key(ANNOTATION_BLOCK_MOVE)))
}

async fn lose_the_rest(run: &mut Run) -> Result<()> {
    run.world.kubectl(&[
        "delete",
        "pvc,statefulsets,services,secrets,configmaps",
        "-l",
        "cluster=one",
        "--wait=false",
    ])?;
    run.until("nothing is left", async |it| {
        Ok(it.kubectl(&["get", "pvc,pods", "-o", "name"])?.trim().is_empty())
    })
    .await
}

/// What the target of `clusterctl move` gets: new uids, no status, and neither Services, StatefulSets nor PVCs.
async fn move_cluster(run: &mut Run) -> Result<()> {
    let pause = |world: &World, paused: bool| {
        let patch = json!({"spec": {"paused": paused}}).to_string();
        world.kubectl(&["patch", "clusters.cluster.x-k8s.io", "one", "--type=merge", "-p", &patch]).map(drop)
    };
    pause(&run.world, true)?;
    says(run, "Paused", "Paused").await?;
    let mut cluster = run.world.clusters().get("one").await?;
    let own = ListParams::default().labels("cluster=one");
    let maps = run.world.api::<ConfigMap>().list(&own).await?;
    let secrets = run.world.api::<k8s_openapi::api::core::v1::Secret>().list(&own).await?;
    run.world.patch("one", json!({"metadata": {"finalizers": null}})).await?;
    run.world.delete("one").await?;
    lose_the_rest(run).await?;

    (cluster.metadata.uid, cluster.metadata.resource_version) = (None, None);
    let uid = run.world.clusters().create(&PostParams::default(), &cluster).await?.uid().unwrap_or_default();
    let renew = |metadata: &mut kube::api::ObjectMeta| {
        (metadata.uid, metadata.resource_version) = (None, None);
        metadata.owner_references.iter_mut().flatten().for_each(|owner| owner.uid.clone_from(&uid));
    };
    for mut map in maps {
        renew(&mut map.metadata);
        run.world.api().create(&PostParams::default(), &map).await?;
    }
    for mut secret in secrets {
        renew(&mut secret.metadata);
        run.world.api().create(&PostParams::default(), &secret).await?;
    }
    pause(&run.world, false)?;
    run.until("it has arrived", async |it| {
        Ok(has("ReadyToMove", "ReadyToMove", "")(&it.clusters().get("one").await?))
    })
    .await
}
