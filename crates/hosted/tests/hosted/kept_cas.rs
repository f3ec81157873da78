//! Kept data keeps its CAs (H-9), with the real garbage collector.

use std::time::Duration;

use anyhow::Result;
use k8s_openapi::api::core::v1::Secret;
use serde_json::{Value, json};
use testbed::faults::FaultHandle;

use crate::stories::available;
use crate::world::World;

const CLAIM: &str = "pvc/data-kmc-one-0";
const COPY: &str = "data-kmc-one-cas";

fn spec() -> Value {
    let pvc = json!({
        "metadata": {"name": "data"},
        "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}},
    });
    let persistence = json!({"type": "pvc", "persistentVolumeClaim": pvc});
    json!({"service": {"type": "ClusterIP"}, "storage": {"type": "kine"}, "persistence": persistence})
}

/// The data of each CA, once the cluster is available.
async fn cas(world: &World) -> Result<Vec<String>> {
    world.until("one", "available", available).await?;
    data_of_cas(world)
}

fn data_of_cas(world: &World) -> Result<Vec<String>> {
    let data = |name| world.kubectl(&["get", "secret", name, "-o", "jsonpath={.data}"]);
    ["one-ca", "one-proxy", "one-sa"].into_iter().map(data).collect()
}

async fn until_left(world: &World, left: &[&str]) -> Result<()> {
    let is_left = async || {
        let objects = world.objects("one").await?;
        Ok(objects.iter().map(|it| it.0.trim_start_matches("Secret ")).eq(left.iter().copied())
            && world.clusters().get_opt("one").await?.is_none())
    };
    world.eventually(&format!("only {left:?} is left"), is_left).await
}

async fn reuse(world: &World, spec: Value) -> Result<()> {
    world.create("one", spec).await?;
    world
        .until("one", "waiting", |it| json!(it.status).to_string().contains("VolumesOfFormerCluster"))
        .await?;
    world.patch("one", json!({"metadata": {"annotations": {"k0smotron.io/reuse-volumes": "true"}}})).await
}

/// Makes the cluster one that a former release has created.
fn forget_the_copy(world: &World) -> Result<()> {
    world.kubectl(&[
        "annotate",
        "secret",
        "one-ca",
        "one-proxy",
        "one-sa",
        "k0smotron.io/keep-with-data-",
    ])?;
    world.kubectl(&["delete", "secret", COPY, "--ignore-not-found"]).map(drop)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn h9_cas_stay_with_kept_data_and_no_empty_cluster_gets_them() -> Result<()> {
    let (world, faults) = (World::new().await?, FaultHandle::new());
    let manager = world.manager(&faults)?;
    world.create("one", spec()).await?;
    let first = cas(&world).await?;
    world.kubectl(&["patch", CLAIM, "-p", r#"{"spec": {"volumeName": "with-data"}}"#])?;
    world.quiet(&faults, Duration::from_secs(2)).await?;

    // Garbage collection does not wait for the manager.
    drop(manager);
    world.kubectl(&["delete", "kmc", "one", "--cascade=foreground", "--wait=false"])?;
    let is_gone = async || Ok(world.api::<Secret>().get_opt("one-ca").await?.is_none());
    world.eventually("the CA is collected", is_gone).await?;
    let manager = world.manager(&faults)?;
    until_left(&world, &[COPY]).await?;
    reuse(&world, spec()).await?;
    assert!(cas(&world).await? == first, "the CAs are new after a deletion in the foreground");

    drop(manager);
    forget_the_copy(&world)?;
    world.delete("one").await?;
    let _manager = world.manager(&faults)?;
    until_left(&world, &[COPY]).await?;
    reuse(&world, spec()).await?;
    assert!(cas(&world).await? == first, "the CAs of a former release are not kept");

    // The copy outlives the PVC, as if garbage collection were slow.
    world.delete("one").await?;
    until_left(&world, &[COPY]).await?;
    world.kubectl(&["delete", CLAIM, "--cascade=orphan"])?;
    world.create("one", spec()).await?;
    let new = cas(&world).await?;
    assert!(new.iter().all(|ca| !first.contains(ca)), "an empty cluster has an old CA");

    world.delete("one").await?;
    until_left(&world, &[COPY]).await?;
    world.kubectl(&["delete", CLAIM])?;
    until_left(&world, &[]).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn h56_a_deletion_ends_although_the_cas_cannot_be_copied() -> Result<()> {
    let (world, faults) = (World::new().await?, FaultHandle::new());
    let manager = world.manager(&faults)?;
    world.create("one", spec()).await?;
    cas(&world).await?;
    world.quiet(&faults, Duration::from_secs(2)).await?;
    drop(manager);
    forget_the_copy(&world)?;
    // The API server refuses new Secrets as it does in a namespace that is being deleted.
    world.kubectl(&["create", "quota", "full", "--hard=count/secrets=0"])?;
    let is_refused =
        async || Ok(world.kubectl(&["create", "secret", "generic", "x", "--dry-run=server"]).is_err());
    world.eventually("the quota counts", is_refused).await?;
    world.delete("one").await?;
    let _manager = world.manager(&faults)?;
    until_left(&world, &[]).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow; run sudo hack/test long"]
async fn long_run_h9_cas_stay_with_the_data_in_a_hosting_cluster() -> Result<()> {
    let world = World::new().await?;
    let hosting = world.in_another_cluster().await?;
    let kubeconfig = hosting.server.access("guest", &["system:masters"])?.kubeconfig();
    crate::hosting::store(&world, &kubeconfig).await?;
    let mut remote = spec();
    remote["remoteHostCluster"] =
        json!({"kubeconfigRef": {"name": "hosting", "namespace": world.namespace()}});
    remote["externalAddress"] = json!("127.0.0.1");
    let _manager = world.manager(&FaultHandle::new())?;
    world.create("one", remote.clone()).await?;
    world.until("one", "available", available).await?;
    let first = data_of_cas(&hosting)?;
    hosting.kubectl(&["patch", CLAIM, "-p", r#"{"spec": {"volumeName": "with-data"}}"#])?;
    let is_copied = async || Ok(hosting.api::<Secret>().get_opt(COPY).await?.is_some());
    hosting.eventually("the CAs are copied", is_copied).await?;
    world.delete("one").await?;
    until_left(&hosting, &[COPY]).await?;
    until_left(&world, &[]).await?;
    reuse(&world, remote).await?;
    world.until("one", "available", available).await?;
    assert!(data_of_cas(&hosting)? == first, "the CAs are new");
    Ok(())
}
