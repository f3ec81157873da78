//! A cluster loses its StatefulSet, is restored from a backup, and then loses its volume (H-73 to H-75).

use anyhow::{Context as _, Result};
use api::HostedCluster;
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Secret};
use kube::ResourceExt as _;
use kube::api::{Api, ApiResource, DynamicObject, GroupVersionKind, ListParams, PostParams};
use serde_json::{Value, json};
use testbed::faults::FaultHandle;

use crate::world::World;

/// Waits for a condition with this reason, and returns its message.
async fn until(world: &World, reason: &str) -> Result<String> {
    let message = |cluster: &HostedCluster| {
        Some(cluster.status.as_ref()?.conditions.iter().find(|it| it.reason == reason)?.message.clone())
    };
    message(&world.until("one", reason, |cluster| message(cluster).is_some()).await?).context("no message")
}

async fn until_marked(world: &World) -> Result<HostedCluster> {
    until(world, "Available").await?;
    world
        .until("one", "marked", |it| {
            it.annotations()
                .get("k0smotron.io/served-as")
                .zip(it.uid())
                .is_some_and(|(mark, uid)| mark.contains(&uid))
        })
        .await
}

async fn restore(from: &World, to: &World, kinds: &str) -> Result<()> {
    let list: Value = serde_json::from_str(&from.kubectl(&["get", kinds, "-o", "json"])?)?;
    for mut item in list["items"].as_array().cloned().unwrap_or_default() {
        let old = item["metadata"].take();
        if old["name"] == "kube-root-ca.crt" {
            continue;
        }
        item["metadata"] =
            json!({"name": old["name"], "labels": old["labels"], "annotations": old["annotations"]});
        let allocated = if item["kind"] == "Service" {
            json!({"spec": {"clusterIP": null, "clusterIPs": null}})
        } else {
            json!({"status": null})
        };
        json_patch::merge(&mut item, &allocated);
        let object: DynamicObject = serde_json::from_value(item)?;
        let kind =
            ApiResource::from_gvk(&GroupVersionKind::try_from(object.types.as_ref().context("no kind")?)?);
        Api::namespaced_with(to.admin.clone(), to.namespace(), &kind)
            .create(&PostParams::default(), &object)
            .await?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn neither_an_accident_nor_a_restore_starts_a_cluster_empty() -> Result<()> {
    let old = World::new().await?;
    let new = old.in_namespace("restored").await?;
    let _manager = old.manager_with(&new, &FaultHandle::new())?;
    let pvc =
        json!({"spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}});
    let spec = json!({
        "version": "v1.36.3+k0s.2", "storage": {"type": "kine"}, "service": {"type": "ClusterIP"},
        "persistence": {"type": "pvc", "autoDeletePVCs": true, "persistentVolumeClaim": pvc},
        "podTemplate": {"spec": {"containers": [{"name": "controller", "env": [{"name": "OLD", "value": "1"}]}]}},
    });
    old.create("one", spec).await?;
    until_marked(&old).await?;
    let claims = old.api::<PersistentVolumeClaim>();
    let before = claims.get("kmc-one-kmc-one-0").await?;
    old.kubectl(&["delete", "statefulset", "kmc-one", "--cascade=foreground"])?;
    old.eventually("it is back", || async {
        Ok(old.api::<StatefulSet>().get_opt("kmc-one").await?.is_some())
    })
    .await?;
    assert_eq!(claims.get(&before.name_any()).await?.uid(), before.uid());

    restore(&old, &new, "clusters.k0smotron.io").await?;
    until(&new, "DataMissing").await?;
    restore(&old, &new, "pvc").await?;
    until(&new, "WaitingForRestore").await?;
    restore(&old, &new, "secrets,configmaps,services,statefulsets").await?;
    let uid = until_marked(&new).await?.uid();
    for secret in new.api::<Secret>().list(&ListParams::default()).await? {
        assert_eq!(secret.owner_references().first().map(|it| it.uid.clone()), uid, "{}", secret.name_any());
    }
    new.patch("one", json!({"spec": {"podTemplate": null}})).await?;
    let set = || async { anyhow::Ok(json!(new.api::<StatefulSet>().get("kmc-one").await?.spec)) };
    new.eventually("the variable is gone", || async { Ok(!set().await?.to_string().contains("\"OLD\"")) })
        .await?;

    new.kubectl(&["delete", "pvc", "--all"])?;
    new.kubectl(&["delete", "pod", "--all", "--wait=false"])?;
    new.eventually("it stops", || async { Ok(set().await?["replicas"] == 0) }).await?;
    let message = until(&new, "DataMissing").await?;
    new.kubectl(&message.split_once("kubectl ").context("no command")?.1.split(' ').collect::<Vec<_>>())?;
    until(&new, "Available").await.map(drop)
}
