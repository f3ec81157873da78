//! Clusters that take turns on one host of a pool, and end when their time to live is over (H-67, R-4).
//!
//! Scenario `trials`.

use anyhow::{Result, ensure};
use e2e::demo::Demo;
use serde_json::json;

use crate::support::{CAPI_CLUSTER, Fleet, POOLED, TestRun, eventually};

pub const NAME: &str = "trials";

pub async fn the_host_of_an_expired_cluster_joins_another(shared: &TestRun) -> Result<()> {
    let run = &shared.within(NAME, shared.bed.k0s.clone())?;
    let fleet = Fleet::start(run).await?;
    for name in ["one", "two"] {
        let demo = Demo { name: name.into(), namespace: NAME.into() };
        demo.apply(&run.bed, &fleet.machines[0], &fleet.key, |object| match object["kind"].as_str() {
            Some("RemoteMachine") => object["spec"] = json!({"pool": NAME}),
            Some("K0smotronControlPlane") => object["spec"]["storage"] = json!({"type": "kine"}),
            _ => {}
        })?;
        if name == "one" {
            let machine = json!({"address": fleet.machines[0].address, "sshKeyRef": {"name": "one-ssh-key"}});
            run.apply(&[json!({
                "apiVersion": "infrastructure.cluster.x-k8s.io/v1beta2", "kind": "PooledRemoteMachine",
                "metadata": {"name": "host", "namespace": NAME}, "spec": {"pool": NAME, "machine": machine},
            })])
            .await?;
        }
        demo.ready(&run.bed.cluster, &run.progress).await?;
        let status = async || anyhow::Ok(run.get(POOLED, "host").await?["status"].take());
        ensure!(status().await?["machineRef"]["name"] == format!("{name}-worker-0"), "{}", status().await?);

        run.end_time_to_live(CAPI_CLUSTER, name).await?;
        run.until_deleted(CAPI_CLUSTER, name).await?;
        eventually("the host is free", || async { Ok(status().await?["reserved"] != true) }).await?;
        run.log(&format!(
            "cluster {name} had the host of the pool, has ended by itself, and the host is free"
        ));
    }
    fleet.stop().await
}
