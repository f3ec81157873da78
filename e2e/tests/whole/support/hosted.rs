//! Helpers for `k0smotron.io` Clusters.

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::core::v1::Pod;
use kube::api::{Api, ListParams};
use serde_json::{Value, json};

use super::objects::condition;
use super::{CLUSTER, TestRun, answer};

/// A `k0smotron.io` Cluster. Fixed node ports must be below 30086, because Kubernetes gives higher ones to other Services.
pub fn hosted(name: &str, spec: &Value) -> Value {
    json!({"apiVersion": "k0smotron.io/v1beta2", "kind": "Cluster", "metadata": {"name": name, "namespace": "default"}, "spec": spec})
}

/// Waits until a hosted control plane has this number of Ready replicas and etcd members, and no change is in
/// progress. The pods are checked, too, because the status is outdated while no manager is running.
pub async fn hosted_ready(run: &TestRun, name: &str, replicas: i64, members: usize) -> Result<()> {
    let what = format!("{name} has {replicas} replicas and {members} members, all Ready");
    answer(&what, || async {
        let observed = run.get(CLUSTER, name).await?;
        let status = &observed["status"];
        let known = status["etcd"]["members"].as_array().cloned().unwrap_or_default();
        let voters =
            known.iter().filter(|member| member["ready"] == true && member["learner"] != true).count();
        let pods = pods(run, name).await?;
        let expected = usize::try_from(replicas)? + members;
        let is_ready = status["observedGeneration"] == observed["metadata"]["generation"]
            && e2e::demo::condition(&observed, "Available")
            // The condition does not exist before the configuration was applied for the first time.
            && condition(&observed, "ConfigApplied").is_some_and(|(is, _, _)| is == "True")
            && status["readyReplicas"] == replicas
            && status["replicas"] == replicas
            && known.len() == members
            && voters == members
            && pods.len() == expected
            && pods.iter().all(ready);
        ensure!(
            is_ready,
            "the status is {status:#}, and the pods have {:#}",
            pods.iter().map(|pod| json!(pod.status)).collect::<Value>()
        );
        Ok(())
    })
    .await
}

/// The pods of a hosted control plane.
pub async fn pods(run: &TestRun, name: &str) -> Result<Vec<Pod>> {
    let api: Api<Pod> = Api::namespaced(run.client.clone(), &run.namespace);
    Ok(api.list(&ListParams::default().labels(&format!("cluster={name}"))).await?.items)
}

fn ready(pod: &Pod) -> bool {
    let conditions = pod.status.as_ref().and_then(|status| status.conditions.as_ref());
    pod.metadata.deletion_timestamp.is_none()
        && conditions.into_iter().flatten().any(|one| one.type_ == "Ready" && one.status == "True")
}

/// The ID of an etcd member.
pub async fn member(run: &TestRun, cluster: &str, pod: &str) -> Result<String> {
    let observed = run.get(CLUSTER, cluster).await?;
    let members = observed["status"]["etcd"]["members"].as_array().context("no members")?;
    let found = members.iter().find(|member| member["name"] == pod);
    Ok(found.and_then(|member| member["id"].as_str()).unwrap_or_default().to_owned())
}
