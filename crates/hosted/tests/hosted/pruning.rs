//! Generated objects that are no longer needed are deleted, but not before what refers to them (H-8).

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::Result;
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{Pod, Secret, Service};
use kube::ResourceExt;
use kube::api::ListParams;
use serde_json::json;
use testbed::faults::FaultHandle;

use crate::stories::{a_restarted_manager_writes_nothing, available, has, sqlite};
use crate::world::World;

/// The Secrets that hold a k0s configuration.
async fn configurations(world: &World) -> Result<BTreeSet<String>> {
    let all = world.api::<Secret>().list(&ListParams::default()).await?;
    Ok(all.iter().map(ResourceExt::name_any).filter(|name| name.starts_with("kmc-one-config-")).collect())
}

async fn volumes(world: &World) -> Result<BTreeSet<String>> {
    let set = world.api::<StatefulSet>().get("kmc-one").await?;
    let pod = set.spec.and_then(|spec| spec.template.spec);
    Ok(pod.and_then(|pod| pod.volumes).into_iter().flatten().map(|volume| volume.name).collect())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_former_configuration_is_deleted_when_no_pod_mounts_it_any_more() -> Result<()> {
    let world = World::new().await?;
    let faults = FaultHandle::new();
    let _manager = world.manager(&faults)?;
    world.create("one", sqlite()).await?;
    world.until("one", "available", available).await?;
    let first = configurations(&world).await?;
    assert_eq!(first.len(), 1, "{first:?}");

    world.pods_get_ready(false);
    let sans = json!({"spec": {"k0sConfig": {"spec": {"api": {"sans": ["also.example"]}}}}});
    world.patch("one", sans).await?;
    let pods = world.api::<Pod>();
    let mounts = |pod: &Pod, name: &str| {
        let volumes = pod.spec.as_ref().and_then(|spec| spec.volumes.as_ref());
        volumes.into_iter().flatten().any(|volume| {
            volume.secret.as_ref().is_some_and(|secret| secret.secret_name.as_deref() == Some(name))
        })
    };
    let former = first.first().unwrap();
    world
        .eventually("the pod mounts another configuration", || async {
            Ok(pods.get_opt("kmc-one-0").await?.is_some_and(|pod| !mounts(&pod, former)))
        })
        .await?;
    world.quiet(&faults, Duration::from_secs(1)).await?;
    let both = configurations(&world).await?;
    assert!(
        both.len() == 2 && both.is_superset(&first),
        "the former one is needed if the change is reverted: {both:?}"
    );

    world.pods_get_ready(true);
    world.until("one", "available", available).await?;
    world
        .eventually("the former configuration is deleted", || async {
            Ok(configurations(&world).await?.is_disjoint(&first))
        })
        .await?;
    assert_eq!(configurations(&world).await?.len(), 1);
    world.quiet(&faults, Duration::from_secs(1)).await
}

/// H-61, H-71.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn sidecars_and_network_policies_come_to_rest_and_leave_nothing_when_they_are_switched_off()
-> Result<()> {
    let world = World::new().await?;
    let faults = FaultHandle::new();
    let manager = world.manager(&faults)?;
    let objects =
        || world.kubectl(&["get", "configmaps,secrets,networkpolicies", "-l", "cluster=one", "-o", "name"]);
    world.create("one", sqlite()).await?;
    world.until("one", "available", available).await?;
    world.quiet(&faults, Duration::from_secs(1)).await?;
    let before = objects()?;
    let switch = |enabled: bool, cidr: &str| {
        let peers = json!([{"ipBlock": {"cidr": cidr}}, {"podSelector": {"matchLabels": {}}}]);
        world.patch("one", json!({"spec": {"monitoring": {"enabled": enabled}, "networkPolicy": {"enabled": enabled, "apiFrom": peers}}}))
    };
    switch(true, "nowhere").await?;
    world.until("one", "refused", has("Reconciled", "InvalidSpec", "nowhere")).await?;
    assert_eq!(objects()?, before);
    switch(true, "10.0.0.0/8").await?;
    world
        .until("one", "rolled out", |one| available(one) && has("Reconciled", "Reconciled", "")(one))
        .await?;
    assert_eq!(objects()?.lines().count(), before.lines().count() + 3);
    world.quiet(&faults, Duration::from_secs(2)).await?;
    drop(manager);
    a_restarted_manager_writes_nothing(&world).await?;

    let _manager = world.manager(&faults)?;
    switch(false, "10.0.0.0/8").await?;
    world.eventually("they are gone", || async { Ok(objects()? == before) }).await
}

/// The ConfigMap of the user stays.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_mount_and_a_manifest_that_are_removed_from_the_spec_leave_the_pods() -> Result<()> {
    let world = World::new().await?;
    let faults = FaultHandle::new();
    let _manager = world.manager(&faults)?;
    world.kubectl(&["create", "configmap", "mine", "--from-literal=a=b"])?;
    let mut spec = sqlite();
    spec["manifests"] = json!([{"name": "addons", "configMap": {"name": "mine"}}]);
    spec["mounts"] = json!([{"path": "/etc/audit", "configMap": {"name": "mine"}}]);
    world.create("one", spec).await?;
    world.until("one", "available", available).await?;
    let before = volumes(&world).await?;
    assert!(before.contains("addons"), "{before:?}");

    world.patch("one", json!({"spec": {"manifests": null, "mounts": null}})).await?;
    world
        .eventually("they have left the template", || async {
            Ok(volumes(&world).await?.len() == before.len() - 2)
        })
        .await?;
    world
        .eventually("they have left the pod", || async {
            let pod = world.api::<Pod>().get_opt("kmc-one-0").await?.and_then(|pod| pod.spec);
            let volumes = pod.and_then(|pod| pod.volumes).unwrap_or_default();
            Ok(!volumes.is_empty() && volumes.iter().all(|volume| volume.name != "addons"))
        })
        .await?;
    world.until("one", "available", available).await?;
    world.kubectl(&["get", "configmap", "mine"])?;
    world.quiet(&faults, Duration::from_secs(1)).await
}

/// It stays for ten minutes, so that workers and users can change to the new address (H-38). The plan tests show that
/// it is deleted then.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_service_of_a_former_type_stays_for_some_time() -> Result<()> {
    let world = World::new().await?;
    let faults = FaultHandle::new();
    let _manager = world.manager(&faults)?;
    world.create("one", sqlite()).await?;
    world.until("one", "available", available).await?;
    world.patch("one", json!({"spec": {"service": {"type": "LoadBalancer"}}})).await?;
    let services = world.api::<Service>();
    world
        .eventually("the Service of the new type", || async {
            Ok(services.get_opt("kmc-one-lb").await?.is_some())
        })
        .await?;
    let address = r#"{"status":{"loadBalancer":{"ingress":[{"ip":"192.0.2.7"}]}}}"#;
    let patch = ["patch", "service", "kmc-one-lb", "--subresource=status", "-p", address];
    world.kubectl(&patch)?;
    world
        .until("one", "available at the new address", |one| {
            let address = one.status.as_ref().and_then(|status| status.external_address.as_deref());
            available(one) && address == Some("192.0.2.7")
        })
        .await?;
    world.quiet(&faults, Duration::from_secs(1)).await?;
    assert!(services.get_opt("kmc-one").await?.is_some(), "it was deleted too early");
    Ok(())
}

/// The API server searches the whole namespace for each list, which adds up when a thousand clusters are deleted.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_deletion_reads_the_pvcs_again_but_lists_nothing_else() -> Result<()> {
    let world = World::new().await?;
    let faults = FaultHandle::new();
    let _manager = world.manager(&faults)?;
    world.create("one", sqlite()).await?;
    world.until("one", "available", available).await?;
    faults.reset_counts();
    world.delete("one").await?;
    world.eventually("it is gone", || async { Ok(world.clusters().get_opt("one").await?.is_none()) }).await?;
    let lists = faults.requests().into_keys().filter(|(verb, _)| verb == "list");
    assert_eq!(lists.map(|(_, resource)| resource).collect::<Vec<_>>(), ["persistentvolumeclaims"]);
    Ok(())
}
