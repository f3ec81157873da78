//! A manifest that is generated again, with other ranges (K0S-31).
//!
//! Scenario `hosted-ranges`.

use std::path::Path;

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use super::{NAME, OnMachines};
use crate::support::{CAPI_CLUSTER, CLUSTER, HOSTED_CONTROL_PLANE, POD, TestRun};

/// The defaults of earlier templates.
pub fn former_defaults() -> Vec<(&'static str, String)> {
    vec![("POD_CIDR", r#"["192.168.0.0/16"]"#.into()), ("SERVICE_CIDR", r#"["10.128.0.0/12"]"#.into())]
}

pub async fn a_hosted_cluster_keeps_its_ranges_and_its_pod(run: &TestRun) -> Result<()> {
    let demo = OnMachines::demo(run);
    let apply = |mut variables: Vec<_>| {
        variables
            .extend(["SSH_PRIVATE_KEY", "REMOTE_MACHINE_ADDRESS"].map(|name| (name, "unused".to_owned())));
        let mut objects =
            demo.generate(&run.bed, "cluster-template-hcp.yaml", Path::new("/dev/null"), &variables)?;
        objects.retain(|it| {
            ["Cluster", "K0smotronControlPlane", "RemoteCluster"].iter().any(|kind| it["kind"] == *kind)
        });
        demo.apply_objects(&run.bed, &objects)
    };
    let state = async || {
        let (pod, hosted) = (run.get(POD, &format!("kmc-{NAME}-0")).await?, run.get(CLUSTER, NAME).await?);
        ensure!(!pod.is_null(), "there is no pod");
        Ok(json!([pod["metadata"]["uid"], hosted["metadata"]["generation"]]))
    };
    apply(former_defaults())?;
    run.until_true(HOSTED_CONTROL_PLANE, NAME, "Available").await?;
    let before = state().await?;
    apply(Vec::new())?;
    run.until_event(HOSTED_CONTROL_PLANE, NAME, "RangesKept", &["192.168.0.0/16", "10.128.0.0/12"]).await?;
    run.log(&run.until_condition(HOSTED_CONTROL_PLANE, NAME, "Reconciled", "Reconciled", &["keeps"]).await?);
    ensure!(state().await? == before, "the spec or the pod has changed");
    run.patch(HOSTED_CONTROL_PLANE, NAME, json!({"spec": {"replicas": 2}})).await?;
    let has_grown = |it: &Value| it["status"]["readyReplicas"] == 2;
    run.until(HOSTED_CONTROL_PLANE, NAME, "its spec is still followed", has_grown).await?;
    run.log("the hosted cluster has kept its ranges, and has grown");
    run.delete(CAPI_CLUSTER, NAME).await
}
