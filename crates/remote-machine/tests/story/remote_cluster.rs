//! RemoteClusters, and objects without an owner.

use std::time::{Duration, Instant};

use api::RemoteCluster;
use kube::ResourceExt as _;
use kube::api::Api;
use serde_json::json;

use crate::world::{NS, Process, World};

#[tokio::test]
async fn k8_r26_objects_without_an_owner_are_not_written_and_a_remote_cluster_is_provisioned_at_once() {
    let world = World::new().await;
    let process = Process::start(world.manager().await);
    let kind = "infrastructure.cluster.x-k8s.io/v1beta2";
    world.apply(json!({"apiVersion": kind, "kind": "RemoteMachine", "metadata": {"name": "orphan", "namespace": NS}, "spec": {"address": "127.0.0.1"}})).await;
    world.apply(json!({"apiVersion": kind, "kind": "RemoteCluster", "metadata": {"name": "orphan", "namespace": NS}, "spec": {}})).await;
    assert_eq!(world.requests(Duration::from_secs(2)).await, Vec::<String>::new());
    let clusters: Api<cluster_api::Cluster> = Api::namespaced(world.client.clone(), NS);
    let uid = clusters.get("c").await.unwrap().uid();
    world.apply(json!({"apiVersion": kind, "kind": "RemoteCluster", "metadata": {"name": "c", "namespace": NS, "ownerReferences": [
        {"apiVersion": "cluster.x-k8s.io/v1beta1", "kind": "Cluster", "name": "c", "uid": uid}]}, "spec": {}})).await;
    let remotes: Api<RemoteCluster> = Api::namespaced(world.client.clone(), NS);
    let end = Instant::now() + Duration::from_secs(10);
    loop {
        let status = remotes.get("c").await.unwrap().status;
        if status.and_then(|status| status.initialization?.provisioned) == Some(true) {
            break;
        }
        assert!(Instant::now() < end);
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    process.end().await;
}
