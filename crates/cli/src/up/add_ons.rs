//! Waits for what a job needs beyond an API and Ready Nodes: the account of its pods, DNS, and the way from the API server to kubelets and pods.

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
const TIMEOUT: Duration = Duration::from_mins(2);
const ANSWER: Duration = Duration::from_secs(5);
const ASK_AGAIN: Duration = Duration::from_millis(200);

pub async fn until_they_work(client: &Client, hosted: &Value, nodes: &[String]) {
    let items: Vec<_> = items(hosted, "/spec/controlPlaneFlags").iter().filter_map(Value::as_str).collect();
    let flags = k0s::controller_flags(&items, &[]).unwrap_or_default();
    if k0s::is_disabled(&flags, "kube-controller-manager") {
        return;
    }
    let has_dns = !nodes.is_empty() && !k0s::is_disabled(&flags, "coredns");
    let mut missing = anyhow!("the API does not answer");
    let checks = async {
        loop {
            match timeout(ANSWER, check(client, nodes, has_dns)).await {
                Ok(Ok(())) => return,
                Ok(Err(error)) => missing = error,
                Err(_) => {}
            }
            sleep(ASK_AGAIN).await;
        }
    };
    match timeout(TIMEOUT, checks).await {
        Ok(()) if has_dns => output::note("DNS, logs and exec work."),
        Ok(()) => {}
        Err(_) if nodes.is_empty() => output::note(&format!("Warning: {}", output::cause(&missing))),
        Err(_) => warn(&missing),
    }
}

pub fn warn(why: &anyhow::Error) {
    output::note(&format!(
        "Warning: DNS, logs, exec and webhooks may not work yet; see the cluster's pods in kube-system: {}",
        output::cause(why)
    ));
}

async fn check(client: &Client, nodes: &[String], has_dns: bool) -> Result<()> {
    let get =
        async |path: &str| anyhow::Ok(client.request_text(http::Request::get(path).body(Vec::new())?).await?);
    if !nodes.is_empty() {
        approve_kubelets(client, nodes).await.context("cannot approve the kubelets' certificates")?;
    }
    if has_dns {
        let dns: Value =
            serde_json::from_str(&get("/apis/apps/v1/namespaces/kube-system/deployments/coredns").await?)?;
        ensure!(dns["status"]["readyReplicas"].as_u64() > Some(0), "CoreDNS is not Ready");
    }
    try_join_all(nodes.iter().map(async |node| {
        let answer = get(&format!("/api/v1/nodes/{node}/proxy/healthz")).await;
        answer.with_context(|| format!("the API server does not reach the kubelet of {node}"))
    }))
    .await?;
    let account = get("/api/v1/namespaces/default/serviceaccounts/default").await;
    account.map(drop).context("pods are refused until the controller manager has created their account")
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
