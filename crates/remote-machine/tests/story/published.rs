//! What RemoteClusters and RemoteMachineTemplates publish about pools.

use std::time::{Duration, Instant};

use api::{RemoteCluster, RemoteMachineTemplate};
use kube::ResourceExt as _;
use kube::api::{Api, ApiResource, DeleteParams, DynamicObject, Patch, PatchParams};
use serde_json::{Value, json};

use crate::world::{NS, Process, World};

fn object(kind: &str, name: &str, spec: Value) -> Value {
    json!({
        "apiVersion": "infrastructure.cluster.x-k8s.io/v1beta2", "kind": kind,
        "metadata": {"name": name, "namespace": NS}, "spec": spec,
    })
}

fn host(name: &str, pool: &str, capacity: Value) -> Value {
    let spec = json!({
        "pool": pool, "failureDomain": name, "capacity": capacity, "nodeInfo": {"architecture": "arm64"},
        "machine": {"address": format!("{name}.test"), "sshKeyRef": {"name": "key"}},
    });
    object("PooledRemoteMachine", name, spec)
}

/// Without our types, which would hide that the autoscaler reads a capacity only if all its values are strings.
async fn until_status<K: kube::Resource<DynamicType = ()>>(
    world: &World,
    name: &str,
    field: &str,
    desired: Value,
) {
    let api = Api::<DynamicObject>::namespaced_with(world.client.clone(), NS, &ApiResource::erase::<K>(&()));
    let end = Instant::now() + Duration::from_mins(1);
    loop {
        let data = api.get(name).await.unwrap().data;
        if data["status"][field] == desired {
            return;
        }
        assert!(Instant::now() < end, "waited for {desired} in {data}");
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}

#[tokio::test]
async fn r48_r49_domains_and_capacity_follow_the_pool_and_then_nothing_is_written() {
    let world = World::new().await;
    let process = Process::start(world.manager().await);
    let on_machines = Patch::Merge(json!({"spec": {"controlPlaneRef": {"kind": "K0sControlPlane"}}}));
    let clusters = Api::<cluster_api::Cluster>::namespaced(world.client.clone(), NS);
    let uid = clusters.patch("c", &PatchParams::default(), &on_machines).await.unwrap().uid();
    let template = |name| object("RemoteMachineTemplate", name, json!({"template": {"spec": {"pool": "p"}}}));
    // Cluster API copies the template of a ClusterClass for each Cluster.
    for (mut object, kind) in [
        (template("class"), "ClusterClass"),
        (template("copy"), "Cluster"),
        (object("RemoteCluster", "c", json!({})), "Cluster"),
    ] {
        let owner = json!({"apiVersion": "cluster.x-k8s.io/v1beta2", "kind": kind, "name": "c", "uid": uid});
        object["metadata"]["ownerReferences"] = json!([owner]);
        world.apply(object).await;
    }
    let capacity_is = async |desired: Value| {
        for name in ["class", "copy"] {
            until_status::<RemoteMachineTemplate>(&world, name, "capacity", desired.clone()).await;
        }
    };
    let domains_are = async |desired: &[(&str, bool)]| {
        let desired =
            desired.iter().map(|(name, flag)| json!({"name": name, "controlPlane": flag})).collect();
        until_status::<RemoteCluster>(&world, "c", "failureDomains", desired).await;
    };
    world.apply(host("b", "p", json!({"cpu": 16, "memory": "32Gi", "nvidia.com/gpu": 1}))).await;
    world.apply(host("a", "other", json!({}))).await;
    capacity_is(json!({"cpu": "16", "memory": "32Gi", "nvidia.com/gpu": "1"})).await;
    domains_are(&[("a", false), ("b", false)]).await;

    let reference = json!({"apiGroup": "infrastructure.cluster.x-k8s.io", "kind": "RemoteMachineTemplate", "name": "copy"});
    let spec = json!({"k0sConfigSpec": {}, "machineTemplate": {"spec": {"infrastructureRef": reference}}});
    let mut control_plane = object("K0sControlPlane", "c", spec);
    control_plane["apiVersion"] = "controlplane.cluster.x-k8s.io/v1beta2".into();
    world.apply(control_plane).await;
    domains_are(&[("a", false), ("b", true)]).await;

    world.apply(host("c", "p", json!({}))).await;
    capacity_is(Value::Null).await;
    world.apply(host("c", "p", json!({"cpu": "7500m", "memory": "1Ti"}))).await;
    world.hosts().delete("a", &DeleteParams::default()).await.unwrap();
    capacity_is(json!({"cpu": "7500m", "memory": "32Gi"})).await;
    until_status::<RemoteMachineTemplate>(&world, "copy", "nodeInfo", json!({"architecture": "arm64"})).await;
    domains_are(&[("b", true), ("c", true)]).await;
    assert!(world.events().await.contains("CapacityUnknown PooledRemoteMachine c has no"));

    tokio::time::sleep(Duration::from_secs(1)).await;
    process.end().await;
    let process = Process::start(world.manager().await);
    assert_eq!(world.requests(Duration::from_secs(3)).await, Vec::<String>::new());
    process.end().await;
    only_what_we_have_written_is_cleared(&world).await;
}

async fn only_what_we_have_written_is_cleared(world: &World) {
    let (how, own) = (PatchParams::default(), json!({"name": "own", "controlPlane": true}));
    let status = |status: Value| Patch::Merge(json!({ "status": status }));
    let capacity = json!({"cpu": "4", "memory": "8Gi"});
    let templates = Api::<RemoteMachineTemplate>::namespaced(world.client.clone(), NS);
    templates.patch_status("copy", &how, &status(json!({ "capacity": capacity }))).await.unwrap();
    let domains = json!({"failureDomains": [{"name": "b", "controlPlane": true}, own]});
    Api::<RemoteCluster>::namespaced(world.client.clone(), NS)
        .patch_status("c", &how, &status(domains))
        .await
        .unwrap();
    let nothing = Patch::Merge(json!({"spec": {"capacity": null, "failureDomain": null}}));
    for name in ["b", "c"] {
        world.hosts().patch(name, &how, &nothing).await.unwrap();
    }
    let process = Process::start(world.manager().await);
    until_status::<RemoteMachineTemplate>(world, "class", "capacity", Value::Null).await;
    until_status::<RemoteMachineTemplate>(world, "copy", "nodeInfo", Value::Null).await;
    until_status::<RemoteCluster>(world, "c", "failureDomains", json!([own])).await;
    until_status::<RemoteMachineTemplate>(world, "copy", "capacity", capacity).await;
    process.end().await;
}
