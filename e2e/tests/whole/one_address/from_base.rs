//! A cluster behind an Ingress and a join token, both from the last release, after the upgrade of the managers.
//!
//! Scenario `one-address-from-base`: the token joins a host, and a rollout moves the API proxy while a pod uses it. It
//! needs real k0s and a test bed without providers.

use anyhow::{Context as _, Result, ensure};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use e2e::demo::Demo;
use serde_json::json;
use testbed::cluster::network::NODE_IP;
use testbed::traefik::{self, CLASS, PASS_THROUGH};

use super::{
    ASK_THE_API, HOSTS, TEAM, a_worker_joins_and_its_pods_reach_the_api,
    an_editor_of_default_neither_reads_the_key_nor_removes_the_proxy, prepare_host, routing,
};
use crate::from_base::{pods_and_machines, upgrade};
use crate::support::{
    Fleet, HOSTED_CONTROL_PLANE, REQUEST, SECRET, TestRun, answer, eventually, hosted_ready, kubectl, settle,
};
use crate::{joining, warnings};

pub const NAME: &str = "one-address-from-base";
const TOKEN: &str = "stored";

pub async fn keeps_its_token_and_moves_its_proxy(run: &TestRun) -> Result<()> {
    let base_manager = run.provokes("", warnings::ANY);
    let _traefik = traefik::start(&run.client, &run.kubeconfig(), NODE_IP, &run.folder(NAME)?).await?;
    run.apply(&traefik::host_names(&HOSTS, NODE_IP)).await?;
    let (fleet, demo) = (Fleet::start(run).await?, Demo { name: TEAM.into(), namespace: "default".into() });
    tokio::try_join!(prepare_host(&fleet, 0), prepare_host(&fleet, 1))?;
    demo.apply(&run.bed, &fleet.machines[0], &fleet.key, |object| {
        if object["kind"] == "K0smotronControlPlane" {
            let ingress = routing(TEAM, json!({"className": CLASS, "annotations": {PASS_THROUGH: "true"}}));
            let more = json!({"replicas": 2, "ingress": ingress, "storage": {"etcd": {"replicas": 1}}});
            k0s::merge(&mut object["spec"], more);
            object["spec"]["service"] = json!({"type": "ClusterIP"});
        }
    })?;
    a_worker_joins_and_its_pods_reach_the_api(run, &demo).await?;
    hosted_ready(run, TEAM, 2, 1).await?;
    apply_request(run, &[]).await?;
    let token = answer("the request has a token", || stored_token(run)).await?;
    ensure!(proxy_keys(run, &demo).await? == ["default"], "this scenario needs a test bed without providers");
    let before = pods_and_machines(run).await?;
    drop(base_manager);

    upgrade(run).await?;
    for options in [&[][..], &["--server-side"], &[]] {
        apply_request(run, options).await?;
    }
    settle(run, &[]).await?;
    ensure!(pods_and_machines(run).await? == before, "a pod or a Machine was replaced");
    ensure!(proxy_keys(run, &demo).await? == ["default"], "the upgrade has moved the proxy");
    ensure!(run.get(REQUEST, TOKEN).await?["status"]["expiresAt"] == "never", "the stored request expires");
    run.patch(REQUEST, TOKEN, json!({"spec": {"expiry": "0s"}})).await?;
    ensure!(stored_token(run).await? == token, "the request has another token");

    the_next_rollout_moves_the_proxy_without_an_outage(run, &demo).await?;
    an_editor_of_default_neither_reads_the_key_nor_removes_the_proxy(run, &demo).await?;
    // It comes last, because k0s replaces CoreDNS for a second Node, whose pods the first host cannot reach.
    joining::joins(run, &fleet, TEAM, &token).await?;
    demo.delete(&run.bed.cluster)?;
    fleet.stop().await
}

async fn apply_request(run: &TestRun, options: &[&str]) -> Result<()> {
    let request = json!({
        "apiVersion": "k0smotron.io/v1beta2", "kind": "JoinTokenRequest",
        "metadata": {"name": TOKEN}, "spec": {"clusterName": TEAM},
    });
    let file = run.folder(NAME)?.join("request.json");
    std::fs::write(&file, request.to_string())?;
    kubectl(&run.kubeconfig(), &[&["apply", "-f", &*file.to_string_lossy()], options].concat())
        .await
        .map(drop)
}

async fn stored_token(run: &TestRun) -> Result<String> {
    let secret = run.get(SECRET, TOKEN).await?;
    Ok(String::from_utf8(BASE64_STANDARD.decode(secret["data"]["token"].as_str().context("no token")?)?)?)
}

/// The namespaces that have a key of the proxy.
async fn proxy_keys(run: &TestRun, demo: &Demo) -> Result<Vec<String>> {
    let columns = "-o=custom-columns=NAMESPACE:.metadata.namespace,NAME:.metadata.name";
    let all = kubectl(&demo.kubeconfig(&run.bed.cluster)?, &["get", "secrets", "-A", columns]).await?;
    let own = all.lines().filter(|it| it.contains("k0smotron-haproxy"));
    Ok(own.filter_map(|it| Some(it.split_once(' ')?.0.to_owned())).collect())
}

async fn the_next_rollout_moves_the_proxy_without_an_outage(run: &TestRun, demo: &Demo) -> Result<()> {
    let path = demo.kubeconfig(&run.bed.cluster)?;
    // A single request may meet a control plane pod that ends, so each gets a second try, as clients give it.
    let ask = format!("({ASK_THE_API}) >/dev/null");
    let script = format!(
        "(while :; do {{ {ask} || {ask}; }} && echo answered || echo lost; sleep 0.2; done >/tmp/requests 2>&1 &)"
    );
    kubectl(&path, &["exec", "curl", "--", "sh", "-c", &script]).await?;
    let after = format!("{:.0}", reconcile::clock::now());
    run.patch(HOSTED_CONTROL_PLANE, TEAM, json!({"spec": {"rollout": {"after": after}}})).await?;
    eventually("the key of the proxy is only in kube-system", || async {
        Ok(proxy_keys(run, demo).await? == ["kube-system"])
    })
    .await?;
    hosted_ready(run, TEAM, 2, 1).await?;
    tokio::time::sleep(std::time::Duration::from_secs(45)).await;
    let read = ["exec", "curl", "--", "cat", "/tmp/requests"];
    let requests = answer("the pod's record is read", || kubectl(&path, &read)).await?;
    let (answered, others): (Vec<_>, Vec<_>) = requests.lines().partition(|it| *it == "answered");
    ensure!(answered.len() > 50 && !others.contains(&"lost"), "{} answers, and {others:#?}", answered.len());
    run.log(&format!(
        "the proxy has moved; {} requests were answered, {} at the second try",
        answered.len(),
        others.len()
    ));
    Ok(())
}
