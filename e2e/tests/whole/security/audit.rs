//! The audit log of a hosted control plane in a `baseline` namespace with a quota, and our check of rules beside kube-apiserver's.

use std::collections::BTreeSet;
use std::ops::Range;
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use api::HostedControlPlaneSpec;
use k8s_openapi::api::core::v1::{ConfigMap, Secret};
use kube::Api;
use kube::api::PostParams;
use serde_json::{Value, from_value, json};
use testbed::control_plane::{ControlPlaneOnly, ControlPlaneOptions};

use crate::recovery::snapshots::steps;
use crate::support::{
    CLUSTER, TestRun, WITHOUT_NODES, answer, hosted_ready, kubectl, manual, pods, workload_client,
};

const NAME: &str = "security-audit";
const STEPS: &str = "up,requests,policies,default,off,down";
const SHOP: &str = "shop";
const RULES: &str = include_str!("../../../../crates/api/tests/audit-rules.yaml");
const REQUESTS: u32 = 2000;
/// In base64, as both request and response have it.
const PASSWORD: &str = "bmV2ZXIgaW4gYSBsb2ch";
/// k0s and the container runtime split longer lines.
const LONG_LINE: usize = 16 * 1024;

pub async fn run(shared: &TestRun) -> Result<()> {
    let run = &shared.within(NAME, shared.bed.k0s.clone())?;
    let step = async |name: &str| match name {
        "up" => starts_under_a_quota(run).await,
        "requests" => each_request_is_logged(run).await,
        "policies" => only_valid_rules_are_admitted(run).await,
        "default" => the_default_logs_metadata(run).await,
        "off" => the_sidecar_goes(run).await,
        "down" => ask(run, &format!("delete namespace {NAME} --timeout=5m")).await.map(drop),
        _ => bail!("K0SMOTRON_ONLY: there is no step {name}; use {STEPS}"),
    };
    steps(run, STEPS, step).await
}

async fn ask(run: &TestRun, line: &str) -> Result<String> {
    kubectl(&run.kubeconfig(), &line.split(' ').collect::<Vec<_>>()).await
}

/// The manual's example, with files of 1 MB.
async fn starts_under_a_quota(run: &TestRun) -> Result<()> {
    let labels = json!({"pod-security.kubernetes.io/enforce": "baseline"});
    let namespace =
        json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": NAME, "labels": labels}});
    // With room for the pod that the manager tries before a rollout.
    let hard =
        json!({"requests.cpu": "1", "requests.memory": "1Gi", "limits.cpu": "5", "limits.memory": "5Gi"});
    let metadata = json!({"name": SHOP, "namespace": NAME});
    let quota =
        json!({"apiVersion": "v1", "kind": "ResourceQuota", "metadata": metadata, "spec": {"hard": hard}});
    let claim =
        json!({"spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}});
    let spec = json!({
        "version": run.version(), "service": {"type": "ClusterIP"}, "controlPlaneFlags": [WITHOUT_NODES],
        "storage": {"type": "kine"}, "persistence": {"type": "pvc", "persistentVolumeClaim": claim},
        "resources": {"requests": {"cpu": "10m", "memory": "256Mi"}, "limits": {"cpu": "2", "memory": "2Gi"}},
        "k0sConfig": {"spec": {"api": {"extraArgs": {"audit-log-maxsize": "1"}}}},
    });
    let mut cluster = serde_saphyr::from_str(&manual::blocks("docs/operate/access.md", "Rules", "yaml")?)?;
    k0s::merge(&mut cluster, json!({"metadata": metadata, "spec": spec}));
    run.apply(&[namespace, quota, cluster]).await?;
    hosted_ready(run, SHOP, 1, 0).await
}

/// Repeats each request until it is answered.
async fn send(run: &TestRun, numbers: Range<u32>) -> Result<()> {
    let client = workload_client(run, SHOP).await?;
    let (maps, secrets) = (
        Api::<ConfigMap>::namespaced(client.clone(), "default"),
        Api::<Secret>::namespaced(client, "default"),
    );
    let dry = PostParams { dry_run: true, ..PostParams::default() };
    let secret = from_value(json!({"metadata": {"name": "password"}, "data": {"a": PASSWORD}}))?;
    answer("a Secret is accepted", || async { Ok(secrets.create(&dry, &secret).await?) }).await?;
    for number in numbers {
        let text = "x".repeat(if number % 100 == 0 { 2 * LONG_LINE } else { 1000 });
        let map =
            from_value(json!({"metadata": {"name": format!("request-{number}")}, "data": {"a": text}}))?;
        answer("a ConfigMap is accepted", || async { Ok(maps.create(&dry, &map).await?) }).await?;
        // So that requests still arrive while the pod stops.
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    Ok(())
}

async fn log_up_to(run: &TestRun, number: u32) -> Result<String> {
    answer("the last request is logged", || async {
        let log = ask(run, "logs kmc-shop-0 -c audit").await?;
        log.contains(&format!("\"request-{number}\"")).then_some(log).context("not yet")
    })
    .await
}

fn events(log: &str) -> Result<Vec<Value>> {
    ensure!(
        log.contains("\"password\"") && !log.contains(PASSWORD),
        "a Secret must be logged without its value"
    );
    log.lines().map(|line| serde_json::from_str(line).with_context(|| line.to_owned())).collect()
}

async fn each_request_is_logged(run: &TestRun) -> Result<()> {
    let across_a_rollout = async {
        send(run, 0..1000).await?;
        let files = ask(run, "exec kmc-shop-0 -c audit -- ls /var/log/k0s-audit").await?;
        ensure!(files.contains("audit-"), "the log has not been rotated: {files}");
        run.annotate(CLUSTER, SHOP, "k0smotron.io/restart-at", &reconcile::clock::now().to_string()).await?;
        send(run, 1000..1900).await
    };
    let (old, ()) = tokio::try_join!(
        ask(run, "logs kmc-shop-0 -c audit --follow --request-timeout=10m"),
        across_a_rollout
    )?;
    send(run, 1900..REQUESTS).await?;
    let log = format!("{}\n{}", old.trim_end(), log_up_to(run, REQUESTS - 1).await?);
    std::fs::write(run.folder(NAME)?.join("audit.log"), &log)?;
    let events = events(&log)?;
    let number = |it: &Value| it["objectRef"]["name"].as_str()?.strip_prefix("request-")?.parse().ok();
    let answered: BTreeSet<u32> =
        events.iter().filter(|it| it["responseStatus"]["code"] == 201).filter_map(number).collect();
    let missing: Vec<_> = (0..REQUESTS).filter(|it| !answered.contains(it)).collect();
    ensure!(missing.is_empty(), "these requests are missing: {missing:?}");
    ensure!(log.lines().collect::<BTreeSet<_>>().len() == events.len(), "a line is repeated");
    ensure!(log.lines().any(|line| line.len() > LONG_LINE), "no line is long");
    let first = old.lines().filter(|line| line.contains("\"request-")).count();
    run.log(&format!(
        "{} events in {} bytes; the first pod has logged {first} of the requests",
        events.len(),
        log.len()
    ));
    hosted_ready(run, SHOP, 1, 0).await
}

fn with_rules(rules: &Value) -> Value {
    json!({"spec": {"audit": {"enabled": true, "rules": rules}}})
}

async fn api_server_starts_with(run: &TestRun, rules: &Value) -> Result<()> {
    let spec: HostedControlPlaneSpec = from_value(with_rules(rules)["spec"].take())?;
    let file = run.folder(NAME)?.join("policy.json");
    std::fs::write(&file, json!(spec.audit_policy()).to_string())?;
    let apiserver_args = vec![format!("--audit-policy-file={}", file.display())];
    let server =
        ControlPlaneOnly::start_with(ControlPlaneOptions { apiserver_args, ..Default::default() }).await?;
    let log = std::fs::read_to_string(server.dir().join("logs/kube-apiserver.log"))?;
    ensure!(!log.contains("lenient decoding"), "the API server ignores a field of {rules}");
    Ok(())
}

async fn uid(run: &TestRun) -> Result<String> {
    pods(run, SHOP).await?.pop().and_then(|pod| pod.metadata.uid).context("there is no pod")
}

async fn only_valid_rules_are_admitted(run: &TestRun) -> Result<()> {
    let (table, before): (Value, _) = (serde_saphyr::from_str(RULES)?, uid(run).await?);
    let valid = with_rules(&table["valid"]).to_string();
    kubectl(&run.kubeconfig(), &["patch", "kmc", SHOP, "--dry-run=server", "--type=merge", "-p", &valid])
        .await?;
    api_server_starts_with(run, &table["valid"]).await?;
    let fails_with =
        |result: &Result<()>, text: &str| result.as_ref().is_err_and(|it| format!("{it:#}").contains(text));
    for class in ["invalid", "misleading"] {
        for row in table[class].as_array().context(class)? {
            let (field, rules) = (row[0].as_str().context("no field")?, json!([row[1]]));
            let patch = json!([{"op": "add", "path": "/spec/audit/rules", "value": rules}]).to_string();
            // Unlike `apply`, this does not ask for strict field validation.
            let ours = kubectl(&run.kubeconfig(), &["patch", "kmc", SHOP, "--type=json", "-p", &patch])
                .await
                .map(drop);
            ensure!(fails_with(&ours, &format!("spec.audit.rules[0].{field}")), "{rules}: {ours:?}");
            if class == "invalid" {
                let theirs = api_server_starts_with(run, &rules).await;
                ensure!(fails_with(&theirs, "loading audit policy file"), "{rules}: {theirs:?}");
            }
        }
    }
    ensure!(uid(run).await? == before, "a bad rule has replaced the pod");
    Ok(())
}

async fn roll_out(run: &TestRun, audit: Value) -> Result<()> {
    let before = uid(run).await?;
    run.patch(CLUSTER, SHOP, json!({"spec": {"audit": audit}})).await?;
    answer("the pod is replaced", || async { (uid(run).await? != before).then_some(()).context("not yet") })
        .await?;
    hosted_ready(run, SHOP, 1, 0).await
}

async fn the_default_logs_metadata(run: &TestRun) -> Result<()> {
    roll_out(run, json!({"enabled": true, "rules": null})).await?;
    send(run, 0..1).await?;
    for event in events(&log_up_to(run, 0).await?)? {
        let is_noise = event["stage"] == "RequestReceived"
            || event["requestURI"].as_str().is_some_and(|it| it.starts_with("/readyz"))
            || (event["objectRef"]["resource"] == "leases" && event["verb"] == "update");
        ensure!(event["level"] == "Metadata" && !is_noise, "{event}");
    }
    Ok(())
}

async fn the_sidecar_goes(run: &TestRun) -> Result<()> {
    roll_out(run, json!({"enabled": false})).await?;
    let pod = ask(run, "get pod kmc-shop-0 -o=jsonpath={.spec}").await?;
    ensure!(!pod.replace(NAME, "").contains("audit"), "{pod}");
    Ok(())
}
