//! The taint of Cluster API beside the taints of a worker profile.

use anyhow::Result;
use k8s_openapi::api::core::v1::Secret;
use kube::Api;
use serde_json::json;
use testbed::control_plane::apply;

use crate::world::{World, text};

#[tokio::test]
async fn a_worker_registers_as_uninitialized_unless_that_would_replace_the_taints_of_its_profile()
-> Result<()> {
    let world = World::new().await?;
    let kubelet = json!({"registerWithTaints": [{"key": "gpu", "effect": "NoSchedule"}]});
    let with_taints = json!({
        "apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "worker-config-gpu-1.34", "namespace": "kube-system"},
        "data": {"kubeletConfiguration": kubelet.to_string()},
    });
    apply(&world.workload_client, &[with_taints]).await?;
    for (name, tainted) in [("default", true), ("gpu", false)] {
        world.complete(name).await?;
        world.worker(name, json!({"args": ["--profile", name]})).await?;
        let process = World::start(world.client.clone(), name);
        world.reason(name, "DataSecretAvailable", "Available").await?;
        let data = text(&Api::<Secret>::namespaced(world.client.clone(), name).get("w1").await?, "value");
        assert_eq!(
            data.contains(" --taints=node.cluster.x-k8s.io/uninitialized:NoSchedule "),
            tainted,
            "{name}"
        );
        process.stop().await;
    }
    Ok(())
}
