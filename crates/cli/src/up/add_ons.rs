//! Waits for what a job needs beyond Ready Nodes: DNS, and the way from the API server to kubelets and pods.

use std::time::Duration;

use anyhow::{Context as _, Result, anyhow, ensure};
use futures::future::try_join_all;
use k8s_openapi::api::certificates::v1::CertificateSigningRequest;
use kube::api::{ListParams, Patch, PatchParams};
use kube::{Api, Client};
use serde_json::{Value, json};
use tokio::time::{sleep, timeout};

use crate::object::{items, name, text};
use crate::output;

/// Enough to pull their images. After that the command runs anyway, because it may not need them.
const PATIENCE: Duration = Duration::from_mins(2);
const ANSWER: Duration = Duration::from_secs(5);
const ASK_AGAIN: Duration = Duration::from_millis(200);

pub async fn until_they_work(client: &Client, nodes: &[String]) {
    let mut missing = anyhow!("the API does not answer");
    let checks = async {
        loop {
            match timeout(ANSWER, check(client, nodes)).await {
                Ok(Ok(())) => return,
                Ok(Err(error)) => missing = error,
                Err(_) => {}
            }
            sleep(ASK_AGAIN).await;
        }
    };
    match timeout(PATIENCE, checks).await {
        Ok(()) => output::note("DNS, logs and exec work."),
        Err(_) => warn(&missing),
    }
}

pub fn warn(why: &anyhow::Error) {
    output::note(&format!(
        "Warning: DNS, logs, exec and webhooks may not work yet; see the cluster's pods in kube-system: {}",
        output::cause(why)
    ));
}

async fn check(client: &Client, nodes: &[String]) -> Result<()> {
    let get =
        async |path: &str| anyhow::Ok(client.request_text(http::Request::get(path).body(Vec::new())?).await?);
    approve_kubelets(client, nodes).await.context("cannot approve the kubelets' certificates")?;
    let dns: Value =
        serde_json::from_str(&get("/apis/apps/v1/namespaces/kube-system/deployments/coredns").await?)?;
    ensure!(dns["status"]["readyReplicas"].as_u64() > Some(0), "CoreDNS is not Ready");
    try_join_all(nodes.iter().map(async |node| {
        let answer = get(&format!("/api/v1/nodes/{node}/proxy/healthz")).await;
        answer.with_context(|| format!("the API server does not reach the kubelet of {node}"))
    }))
    .await?;
    // Pods are refused without it.
    get("/api/v1/namespaces/default/serviceaccounts/default").await.map(drop)
}

/// k0s would approve these too, but only one every ten seconds.
async fn approve_kubelets(client: &Client, nodes: &[String]) -> Result<()> {
    let requests = Api::<CertificateSigningRequest>::all(client.clone());
    let approved =
        json!({"status": {"conditions": [{"type": "Approved", "status": "True", "reason": "WorkerInPod"}]}});
    let all = json!(requests.list(&ListParams::default()).await?);
    for request in items(&all, "/items").iter().filter(|it| awaits_approval(it, nodes)) {
        requests.patch_approval(name(request), &PatchParams::default(), &Patch::Merge(&approved)).await?;
    }
    Ok(())
}

fn awaits_approval(request: &Value, nodes: &[String]) -> bool {
    let node = text(request, "/spec/username").strip_prefix("system:node:");
    request["spec"]["signerName"] == "kubernetes.io/kubelet-serving"
        && nodes.iter().any(|it| Some(&**it) == node)
        && items(request, "/status/conditions").is_empty()
}

#[test]
fn only_undecided_serving_certificates_of_our_workers_are_approved() {
    let approves = |user: &str, signer: &str, conditions: Value| {
        let spec = json!({"username": user, "signerName": format!("kubernetes.io/{signer}")});
        awaits_approval(&json!({"spec": spec, "status": {"conditions": conditions}}), &["a-worker-0".into()])
    };
    assert!(approves("system:node:a-worker-0", "kubelet-serving", json!(null)));
    assert!(!approves("system:node:a-worker-0", "kubelet-serving", json!([{"type": "Denied"}])));
    assert!(!approves("system:node:a-worker-0", "kube-apiserver-client", json!(null)));
    assert!(!approves("system:node:host", "kubelet-serving", json!(null)));
    assert!(!approves("a-worker-0", "kubelet-serving", json!(null)));
}
