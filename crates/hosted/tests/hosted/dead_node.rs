//! A Node without a kubelet (H-96).

use anyhow::Result;
use k8s_openapi::api::core::v1::{Node, Pod};
use kube::ResourceExt as _;
use kube::api::{Api, Patch, PatchParams, PostParams};
use serde_json::{Value, json};
use testbed::faults::FaultHandle;

use crate::stories::{available, on_an_empty_dir};
use crate::world::{DEAD_NODE, World, report_pod};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_the_pod_without_data_leaves_a_dead_node() -> Result<()> {
    let world = World::alone().await?;
    let _manager = world.manager(&FaultHandle::new())?;
    let (pods, create) = (world.api::<Pod>(), PostParams::default());
    let nodes = Api::<Node>::all(world.admin.clone());
    for (name, status) in [("alive", "True"), (DEAD_NODE, "Unknown")] {
        let ready = json!({"type": "Ready", "status": status, "lastTransitionTime": "2020-01-01T00:00:00Z"});
        let node =
            serde_json::from_value(json!({"metadata": {"name": name}, "status": {"conditions": [ready]}}))?;
        nodes.create(&create, &node).await?;
    }
    let mut uids = Vec::new();
    let sql = json!({"storage": {"type": "kine", "kine": {"dataSourceURL": "postgres://db.test/a"}}});
    for (name, spec) in [("data", on_an_empty_dir()), ("sql", sql)] {
        world.create(name, spec).await?;
        world.until(name, "available", available).await?;
        let pod = format!("kmc-{name}-0");
        uids.push(pods.get(&pod).await?.uid());
        let binding = json!({"apiVersion": "v1", "kind": "Binding", "metadata": {"name": pod}, "target": {"name": DEAD_NODE}});
        let _: Value = pods.create_subresource("binding", &pod, &create, &binding).await?;
        report_pod(&pods, &pod, "controller", "127.1.0.1", false).await?;
        world.kubectl(&["delete", "pod", &pod, "--wait=false"])?;
    }
    let is_settled = || async {
        // Without heartbeats, the node controller would take both nodes for dead.
        let ready = json!({"type": "Ready", "status": "True", "lastHeartbeatTime": reconcile::clock::now()});
        nodes
            .patch_status(
                "alive",
                &PatchParams::default(),
                &Patch::Merge(json!({"status": {"conditions": [ready]}})),
            )
            .await?;
        let said = json!(world.clusters().get("data").await?.status).to_string();
        Ok(said.contains("so bring it back")
            && pods.get_opt("kmc-sql-0").await?.is_some_and(|pod| pod.uid() != uids[1]))
    };
    world.eventually("one pod has a successor, and the other a remedy", is_settled).await?;
    world.until("sql", "available", available).await?;
    assert_eq!(pods.get("kmc-data-0").await?.uid(), uids[0]);
    Ok(())
}
