//! Mistakes whose outcome real k0s, the kubelet and admission decide (K0S-7, H-77 to H-79).
//!
//! Scenario `mistakes`: invalid k0s configurations, a proxy, and crashing and refused pods. It needs real k0s.

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use crate::support::{CLUSTER, TestRun, WITHOUT_NODES, hosted, hosted_ready, kubectl, pods};

pub const NAME: &str = "mistakes";

pub async fn are_named_on_the_cluster(run: &TestRun) -> Result<()> {
    let strict = ["label", "namespace", "strict", "pod-security.kubernetes.io/enforce=restricted"];
    let quota = |limit| ["create", "quota", "limit", "--hard", limit];
    let (memory, volumes) = (quota("limits.memory=1Gi"), quota("requests.storage=1Mi"));
    let kine = json!({"type": "kine"});
    let (flag, api_flag, etcd_flag) = (
        json!({"storage": kine, "controlPlaneFlags": ["--mistyped"]}),
        json!({"storage": kine, "k0sConfig": {"spec": {"api": {"extraArgs": {"mistyped": "1"}}}}}),
        json!({"storage": {"etcd": {"args": ["--mistyped"], "autoDeletePVCs": true}}}),
    );
    tokio::try_join!(
        Box::pin(edits_behind_a_proxy(run)),
        refused(run, "strict", &strict, &["PodSecurity", "baseline"]),
        refused(run, "memory", &memory, &["limits.memory", "spec.storage.etcd.resources"]),
        refused(run, "volumes", &volumes, &["storage quota"]),
        crashes(run, "flag", flag, "--mistyped"),
        crashes(run, "api-flag", api_flag, "unknown flag: --mistyped"),
        crashes(run, "member-flag", etcd_flag, "-mistyped"),
    )?;
    Ok(())
}

async fn in_new_namespace(run: &TestRun, name: &str) -> Result<TestRun> {
    kubectl(&run.kubeconfig(), &["create", "namespace", name]).await?;
    run.within(name, run.bed.k0s.clone())
}

async fn create(run: &TestRun, name: &str, mut spec: Value) -> Result<()> {
    (spec["version"], spec["service"]) = (json!(run.version()), json!({"type": "ClusterIP"}));
    let mut cluster = hosted(name, &spec);
    cluster["metadata"]["namespace"] = json!(run.namespace);
    run.apply(&[cluster]).await
}

async fn edits_behind_a_proxy(run: &TestRun) -> Result<()> {
    let run = &in_new_namespace(run, NAME).await?;
    // Nothing listens at this port of the pod.
    let proxy = "--from-literal=HTTPS_PROXY=http://127.0.0.1:3128";
    kubectl(&run.kubeconfig(), &["create", "configmap", "proxy", proxy]).await?;
    let pod = |name| json!({"spec": {"containers": [{"name": name, "envFrom": [{"configMapRef": {"name": "proxy"}}]}]}});
    let etcd = json!({"replicas": 3, "autoDeletePVCs": true, "podTemplate": pod("etcd")});
    let spec = json!({"podTemplate": pod("controller"), "storage": {"etcd": etcd}, "controlPlaneFlags": [WITHOUT_NODES]});
    create(run, NAME, spec).await?;
    hosted_ready(run, NAME, 1, 3).await?;
    let uids = || async {
        anyhow::Ok(pods(run, NAME).await?.into_iter().map(|pod| pod.metadata.uid).collect::<Vec<_>>())
    };
    let before = uids().await?;
    let (invalid, rejected) = (("Reconciled", "InvalidSpec"), ("ConfigApplied", "Rejected"));
    for (config, (type_, reason), cause) in [
        (json!({"spec": {"api": {"extraArgs": {"audit-log-maxage": 30}}}}), invalid, "must be a string"),
        (json!({"api": {"sans": ["a.test"]}}), ("Reconciled", "Reconciled"), "belongs below spec"),
        (json!({"spec": {"network": {"kuberouter": {"hairpin": "On"}}}}), rejected, "hairpin"),
        (json!({"spec": {"network": {"kuberouter": {"mistyped": 1}}}}), rejected, "mistyped"),
    ] {
        run.patch(CLUSTER, NAME, json!({"spec": {"k0sConfig": config}})).await?;
        run.log(&run.until_condition(CLUSTER, NAME, type_, reason, &[cause]).await?);
        run.patch(CLUSTER, NAME, json!({"spec": {"k0sConfig": null}})).await?;
    }
    hosted_ready(run, NAME, 1, 3).await?;
    ensure!(uids().await? == before, "a mistake has replaced a pod");
    run.delete(CLUSTER, NAME).await
}

async fn refused(run: &TestRun, namespace: &str, restriction: &[&str], parts: &[&str]) -> Result<()> {
    let run = &in_new_namespace(run, namespace).await?;
    kubectl(&run.kubeconfig(), restriction).await?;
    create(run, NAME, json!({"storage": {"etcd": {"autoDeletePVCs": true}}})).await?;
    run.log(&run.until_condition(CLUSTER, NAME, "Reconciled", "PodRefused", parts).await?);
    run.until_event(CLUSTER, NAME, "PodRefused", parts).await?;
    run.delete(CLUSTER, NAME).await
}

async fn crashes(run: &TestRun, name: &str, spec: Value, cause: &str) -> Result<()> {
    create(run, name, spec).await?;
    run.log(&run.until_condition(CLUSTER, name, "Available", "NoReadyReplicas", &[cause]).await?);
    run.delete(CLUSTER, name).await
}
