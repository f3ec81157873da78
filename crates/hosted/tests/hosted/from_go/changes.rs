//! What users do with clusters that are kept.

use anyhow::Result;
use api::K0smotronControlPlane;
use cluster_api::names::ANNOTATION_BLOCK_MOVE;
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::batch::v1::CronJob;
use k8s_openapi::api::core::v1::{ConfigMap, PersistentVolumeClaim, Pod, Secret, Service};
use kube::ResourceExt as _;
use kube::api::{Patch, PatchParams};
use serde_json::{Value, json};
use takeover_fixtures::GoCluster;
use testbed::faults::FaultHandle;

use super::{QUIET, assert_kept, has_layout, is_at_rest, state};
use crate::not_taken_over::apply;
use crate::stories::has;
use crate::world::World;

const NEXT: &str = "v1.36.4-k0s.0";

async fn set(world: &World, name: &str) -> Result<Value> {
    Ok(json!(world.api::<StatefulSet>().get(&format!("kmc-{name}")).await?.spec))
}

async fn first_pod(world: &World, name: &str) -> Result<Option<String>> {
    Ok(world.api::<Pod>().get(&format!("kmc-{name}-0")).await?.uid())
}

/// Control plane pods restart only if the members of etcd are known, and these cannot be asked.
async fn record_member(world: &World, name: &str) -> Result<()> {
    let pod = format!("kmc-{name}-etcd-0");
    let Some(claim) = world.api::<PersistentVolumeClaim>().get_opt(&format!("etcd-data-{pod}")).await? else {
        return Ok(());
    };
    let record = json!({"phase": "Running", "cluster": "c", "members": [{"name": pod, "id": "1", "claim": claim.uid()}]});
    let set = world.api::<StatefulSet>().get(&format!("kmc-{name}-etcd")).await?;
    let metadata = json!({"labels": set.labels(), "ownerReferences": set.owner_references()});
    let map = json!({"metadata": metadata, "data": {"members.json": record.to_string()}});
    apply(world, ("v1", "ConfigMap"), &format!("kmc-{name}-etcd-members"), map).await.map(drop)
}

/// Waits for the conversion of a control plane whose StatefulSet had this spec.
async fn converted(world: &World, name: &str, before: &Value) -> Result<()> {
    record_member(world, name).await?;
    world.until(name, &format!("{name} converted"), has_layout("1")).await?;
    let after = set(world, name).await?;
    assert_eq!(after["selector"], before["selector"]);
    assert_eq!(after["updateStrategy"], json!({"type": "OnDelete"}));
    let pod = &after["template"]["spec"];
    assert!(pod["initContainers"].is_null() && pod["containers"][0]["envFrom"].is_null(), "{pod}");
    let (maps, entrypoint) = (world.api::<ConfigMap>(), format!("kmc-entrypoint-{name}-config"));
    world
        .eventually("Go's script is pruned", || async { Ok(maps.get_opt(&entrypoint).await?.is_none()) })
        .await
}

pub async fn new_version(world: &World, name: &str) -> Result<()> {
    let etcd = format!("{name}-etcd");
    let before = (set(world, name).await?, set(world, &etcd).await?);
    world.patch(name, json!({"spec": {"version": NEXT}})).await?;
    converted(world, name, &before.0).await?;
    assert_eq!(set(world, &etcd).await?, before.1);
    let clients = json!(world.api::<Service>().get(&format!("kmc-{etcd}-client")).await?);
    assert_eq!(clients["spec"]["selector"], before.1["selector"]["matchLabels"]);
    Ok(())
}

/// T-4
pub async fn clean_manifest(world: &World) -> Result<()> {
    let before = first_pod(world, "address").await?;
    world
        .patch("address", json!({"spec": {"manifests": null, "certificateRefs": null, "version": null}}))
        .await?;
    world.until("address", "still kept", has_layout("go")).await?;
    assert_eq!(first_pod(world, "address").await?, before);
    Ok(())
}

/// T-11
pub async fn through_control_plane(world: &World) -> Result<()> {
    let (api, before) = (world.api::<K0smotronControlPlane>(), set(world, "hcp").await?);
    let blocks_move =
        || async { Ok(api.get("hcp").await?.annotations().contains_key(ANNOTATION_BLOCK_MOVE)) };
    world.eventually("the control plane blocks a move", blocks_move).await?;
    api.patch("hcp", &PatchParams::default(), &Patch::Merge(json!({"spec": {"manifests": null}}))).await?;
    converted(world, "hcp", &before).await?;
    world.until("hcp", "blocking a move", |it| it.annotations().contains_key(ANNOTATION_BLOCK_MOVE)).await?;
    assert!(!blocks_move().await?);
    assert_eq!(world.clusters().get("hcp").await?.spec.manifests, []);
    Ok(())
}

/// T-7
pub async fn with_consent(world: &World, name: &str, harm: &str) -> Result<()> {
    let before = set(world, name).await?;
    world.patch(name, json!({"spec": {"service": {"apiPort": 6443}}})).await?;
    world.until(name, "waiting", has("ControlPlaneUpToDate", "PendingChange", harm)).await?;
    assert_eq!(set(world, name).await?, before);
    let service = json!(world.api::<Service>().get(&format!("kmc-{name}")).await?);
    assert_eq!(service["spec"]["ports"][0]["targetPort"], 30443);
    world.patch(name, json!({"metadata": {"annotations": {"k0smotron.io/restart-at": "now"}}})).await?;
    if harm == "emptyDir" {
        let is_held = has("ControlPlaneUpToDate", "PendingChange", "k0smotron.io/start-empty=");
        let is_marked =
            |it: &api::HostedCluster| json!(it.metadata.annotations)["k0smotron.io/served-as"].is_string();
        world.until(name, "marked", is_marked).await?;
        // The consent depends on the mark, which the status follows.
        tokio::time::sleep(std::time::Duration::from_secs(2)).await;
        let status = json!(world.until(name, "still waiting", is_held).await?.status).to_string();
        let consent = status.split("start-empty=").nth(1).and_then(|it| it.split('"').next());
        world
            .patch(name, json!({"metadata": {"annotations": {"k0smotron.io/start-empty": consent}}}))
            .await?;
    }
    converted(world, name, &before).await?;
    // It is generated only while there is no pod.
    assert_eq!(world.api::<Secret>().get_opt(&format!("{name}-nats")).await?.is_some(), name == "nats");
    Ok(())
}

pub async fn defragmentation(world: &World) -> Result<()> {
    world.patch("defrag", json!({"spec": {"storage": {"etcd": {"defragJob": {"enabled": false}}}}})).await?;
    let is_gone = || async { Ok(world.api::<CronJob>().get_opt("kmc-defrag-defrag").await?.is_none()) };
    world.eventually("Go's CronJob is deleted", is_gone).await?;
    world.until("defrag", "still kept", has_layout("go")).await.map(drop)
}

pub async fn hibernation(world: &World) -> Result<()> {
    let before = set(world, "sql").await?;
    world.patch("sql", json!({"spec": {"replicas": 2}})).await?;
    world.until("sql", "scaled and kept", has_layout("go")).await?;
    world.patch("sql", json!({"spec": {"hibernate": true}})).await?;
    world.until("sql", "asleep", has("Available", "Hibernated", "to wake it")).await?;
    world.patch("sql", json!({"spec": {"hibernate": false}})).await?;
    converted(world, "sql", &before).await
}

/// Go comes back and is stopped in the middle of an upgrade (T-1, T-2).
pub async fn back_and_forth(world: &World) -> Result<()> {
    let storage = world.clusters().get("sql").await?.spec.storage;
    world.pods_get_ready(false);
    GoCluster::new(world.namespace(), "sql", json!({"version": NEXT, "storage": storage}))
        .reapply(&world.admin)
        .await?;
    let faults = FaultHandle::new();
    let manager = world.manager(&faults)?;
    world.until("sql", "left alone", has("Reconciled", "NotTakenOver", "is replacing its pods")).await?;
    drop(manager);
    let mut writes = faults.writes();
    writes.retain(|it| !["clusters/status", "events"].contains(&&*it.full_resource()));
    assert!(writes.is_empty(), "{writes:?}");

    world.pods_get_ready(true);
    world.eventually("Kubernetes has finished", || is_at_rest(world)).await?;
    let mut before = state(world)?;
    before.remove("Secret kmc-sql-accepted-spec");
    let _manager = world.manager(&faults)?;
    world.until("sql", "kept again", has_layout("go")).await?;
    world.quiet(&faults, QUIET).await?;
    assert_kept(world, &before)
}
