//! The objects that come with each Node of a filled cluster.

use serde_json::{Value, json};

/// Each Node gets a 256th of the default pod network.
pub const MOST_NODES: u64 = 256;
/// Pods of applications. The DaemonSets of k0s add theirs.
pub const PODS: usize = 20;
/// Secrets, and as many ConfigMaps.
pub const SETTINGS: usize = 5;
/// The bytes in each of those.
pub const SETTING_SIZE: usize = 4096;
/// It exists in each cluster.
pub const NAMESPACE: &str = "default";

pub fn node_name(node: usize) -> String {
    format!("node{node}")
}

/// A Ready Node that reports a typical number of images.
pub fn node(node: usize) -> Value {
    let name = node_name(node);
    let capacity = json!({"cpu": "16", "memory": "64Gi", "pods": "110"});
    let image = |index: usize| {
        let repository = format!("registry.example.com/team/image{index}");
        json!({"names": [format!("{repository}@sha256:{index:064}"), format!("{repository}:1")], "sizeBytes": 50_000_000})
    };
    json!({
        "apiVersion": "v1", "kind": "Node",
        "metadata": {"name": name, "labels": {"kubernetes.io/hostname": name, "kubernetes.io/os": "linux"}},
        "status": {
            "capacity": capacity, "allocatable": capacity, "images": (0..25).map(image).collect::<Vec<_>>(),
            "conditions": [{"type": "Ready", "status": "True", "reason": "KubeletReady"}],
        },
    })
}

/// The Lease by which its kubelet says that it is alive.
pub fn lease(node: usize) -> Value {
    let name = node_name(node);
    let now = format!("{:.6}", reconcile::clock::now());
    json!({
        "apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": {"name": name},
        "spec": {"holderIdentity": name, "leaseDurationSeconds": 40, "renewTime": now},
    })
}

pub fn secret(node: usize, index: usize) -> Value {
    json!({"apiVersion": "v1", "kind": "Secret", "metadata": metadata(node, index), "stringData": setting()})
}

pub fn config_map(node: usize, index: usize) -> Value {
    json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata(node, index), "data": setting()})
}

/// A Service for the Pods of the Node.
pub fn service(node: usize) -> Value {
    json!({
        "apiVersion": "v1", "kind": "Service", "metadata": metadata(node, 0),
        "spec": {"selector": labels(node), "ports": [{"port": 80, "targetPort": 8080}]},
    })
}

/// A Pod that is bound to the Node, with the status that a kubelet would report.
pub fn pod(node: usize, index: usize) -> Value {
    const IMAGE: &str = "registry.example.com/team/image0:1";
    let setting = &metadata(node, index % SETTINGS)["name"];
    let probe = json!({"httpGet": {"path": "/healthz", "port": 8080}});
    let env: Vec<_> =
        (0..10).map(|it| json!({"name": format!("SETTING_{it}"), "value": "some value"})).collect();
    let conditions = ["PodScheduled", "PodReadyToStartContainers", "Initialized", "ContainersReady", "Ready"];
    json!({
        "apiVersion": "v1", "kind": "Pod", "metadata": metadata(node, index),
        "spec": {
            "nodeName": node_name(node),
            "containers": [{
                "name": "app", "image": IMAGE, "env": env, "ports": [{"containerPort": 8080}],
                "envFrom": [{"secretRef": {"name": setting}}, {"configMapRef": {"name": setting}}],
                "resources": {"requests": {"cpu": "100m", "memory": "128Mi"}},
                "livenessProbe": probe, "readinessProbe": probe,
            }],
        },
        "status": {
            "phase": "Running", "podIP": format!("10.244.{node}.{}", index + 2),
            "conditions": conditions.map(|it| json!({"type": it, "status": "True"})),
            "containerStatuses": [{
                "name": "app", "image": IMAGE, "imageID": format!("sha256:{:064}", 0), "ready": true, "restartCount": 0,
                "containerID": format!("containerd://{node:032}{index:032}"), "state": {"running": {}},
            }],
        },
    })
}

fn metadata(node: usize, index: usize) -> Value {
    json!({"name": format!("app{node}-{index}"), "labels": labels(node)})
}

fn labels(node: usize) -> Value {
    json!({"app": format!("app{node}")})
}

fn setting() -> Value {
    json!({"value": "x".repeat(SETTING_SIZE)})
}
