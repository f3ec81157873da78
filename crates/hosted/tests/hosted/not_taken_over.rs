//! Clusters whose objects have Go's names and labels, but pods of an unknown shape (T-2).

use std::time::Duration;

use anyhow::Result;
use api::K0smotronControlPlane;
use k8s_openapi::api::apps::v1::StatefulSet;
use kube::api::{Api, ApiResource, DynamicObject, GroupVersionKind, Patch, PatchParams};
use serde_json::{Value, json};
use testbed::faults::FaultHandle;

use crate::stories::has;
use crate::world::World;

const HOSTED: (&str, &str) = ("k0smotron.io/v1beta2", "Cluster");

/// Applies an object with the field manager that both implementations use, and returns owner references to it.
pub async fn apply(
    world: &World,
    (api_version, kind): (&str, &str),
    name: &str,
    mut object: Value,
) -> Result<Value> {
    let (group, version) = api_version.split_once('/').unwrap_or(("", api_version));
    let resource = ApiResource::from_gvk(&GroupVersionKind::gvk(group, version, kind));
    let api = Api::<DynamicObject>::namespaced_with(world.admin.clone(), world.namespace(), &resource);
    (object["apiVersion"], object["kind"]) = (api_version.into(), kind.into());
    object["metadata"]["name"] = name.into();
    let uid =
        api.patch(name, &PatchParams::apply("k0smotron-operator"), &Patch::Apply(object)).await?.metadata.uid;
    Ok(json!([{"apiVersion": api_version, "kind": kind, "name": name, "uid": uid, "controller": true}]))
}

/// Creates a Cluster and its objects. Its labels are in the selectors, and StatefulSets have the default update strategy.
async fn create(world: &World, name: &str, mut cluster: Value) -> Result<()> {
    cluster["metadata"]["finalizers"] = json!(["k0smotron.io/finalizer"]);
    let app = cluster["metadata"]["labels"]["app"].as_str().unwrap_or("k0smotron").to_owned();
    let has_etcd = cluster["spec"]["storage"].is_null();
    let mut root = None;
    if cluster["spec"]["remoteHostCluster"].is_object() {
        let owners = apply(world, ("v1", "ConfigMap"), &format!("{name}-root-owner"), json!({})).await?;
        cluster["metadata"]["annotations"] = json!({"k0smotron.io/take-over": owners[0]["uid"]});
        root = Some(owners);
    }
    let itself = apply(world, HOSTED, name, cluster).await?;
    let owners = root.unwrap_or(itself);
    let etcd = has_etcd.then(|| (format!("kmc-{name}-etcd"), "etcd", 3));
    for (set, component, replicas) in etcd.into_iter().chain([(format!("kmc-{name}"), "cluster", 1)]) {
        let labels = json!({"app": app, "cluster": name, "component": component});
        let mut metadata = json!({"labels": labels, "ownerReferences": owners});
        if component == "cluster" {
            let config = json!({"metadata": metadata, "data": {"K0SMOTRON_K0S_YAML": "spec: {}"}});
            apply(world, ("v1", "ConfigMap"), &format!("{set}-config"), config).await?;
        }
        let service = json!({"metadata": metadata, "spec": {"selector": labels, "ports": [{"port": 30443}]}});
        apply(world, ("v1", "Service"), &set, service).await?;
        metadata["annotations"] = json!({"k0smotron.io/statefulset-hash": "5d8f7c"});
        let container = json!({"name": "controller", "image": "quay.io/k0sproject/k0s:v1.36.3-k0s.2"});
        let spec = json!({
            "replicas": replicas, "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": {"containers": [container]}},
        });
        apply(world, ("apps/v1", "StatefulSet"), &set, json!({"metadata": metadata, "spec": spec})).await?;
    }
    Ok(())
}

/// The metadata of the Cluster of a new K0smotronControlPlane.
async fn of_control_plane(world: &World, name: &str) -> Result<Value> {
    let reference =
        json!({"apiGroup": "controlplane.cluster.x-k8s.io", "kind": "K0smotronControlPlane", "name": name});
    let cluster = json!({"spec": {"controlPlaneRef": reference}});
    let owners = apply(world, ("cluster.x-k8s.io/v1beta2", "Cluster"), name, cluster).await?;
    let object = json!({"metadata": {"ownerReferences": owners}, "spec": {"version": "v1.36.3+k0s.2"}});
    let owners =
        apply(world, ("controlplane.cluster.x-k8s.io/v1beta2", "K0smotronControlPlane"), name, object)
            .await?;
    Ok(json!({"ownerReferences": owners, "annotations": {"k0smotron.io/cluster-spec-hash": "7b9d4f"}}))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn clusters_of_an_unknown_shape_get_only_a_status_and_can_be_deleted() -> Result<()> {
    let world = &World::with_cluster_api().await?;
    let kubeconfig = world.server.access("hosting", &["system:masters"])?.kubeconfig();
    apply(world, ("v1", "Secret"), "hosting", json!({"stringData": {"value": kubeconfig}})).await?;
    let hosting = json!({"kubeconfigRef": {"name": "hosting", "namespace": world.namespace()}});
    let endpoint = json!({"name": "kmc-address-endpoint", "configMap": {"name": "kmc-address-endpoint"}});
    let clusters = [
        ("plain", json!({"spec": {}})),
        ("labelled", json!({"metadata": {"labels": {"app": "shop"}}, "spec": {}})),
        ("nats", json!({"spec": {"replicas": 3, "storage": {"type": "nats"}}})),
        ("on-delete", json!({"spec": {"storage": {"type": "kine"}}})),
        ("address", json!({"spec": {"externalAddress": "127.0.0.1", "manifests": [endpoint]}})),
        ("remote", json!({"spec": {"remoteHostCluster": hosting}})),
        ("hcp", json!({"metadata": of_control_plane(world, "hcp").await?, "spec": {}})),
    ];
    for (name, cluster) in &clusters {
        create(world, name, cluster.clone()).await?;
    }
    let on_delete = json!({"spec": {"updateStrategy": {"type": "OnDelete", "rollingUpdate": null}}});
    world
        .api::<StatefulSet>()
        .patch("kmc-on-delete", &PatchParams::default(), &Patch::Merge(on_delete))
        .await?;

    let faults = FaultHandle::new();
    let _manager = world.manager(&faults)?;
    for (name, _) in clusters {
        world.until(name, "left alone", has("Reconciled", "NotTakenOver", name)).await?;
    }
    let is_reported = || async {
        let status = world.api::<K0smotronControlPlane>().get("hcp").await?.status.unwrap_or_default();
        Ok(status.conditions.iter().any(|it| it.reason == "NotTakenOver"))
    };
    world.eventually("the control plane reports it", is_reported).await?;
    world.quiet(&faults, Duration::from_secs(2)).await?;
    let mut writes = world.server.audit()?;
    writes.retain(|it| it.is_write() && it.user != "testbed-admin" && it.namespace == world.namespace());
    writes.retain(|it| it.subresource != "status" && it.resource != "events");
    assert_eq!(writes, []);

    world.delete("plain").await?;
    world.eventually("nothing is left", || async { Ok(world.objects("plain").await?.is_empty()) }).await
}
