//! sqlite: a new cluster gets a PVC, and one that an earlier release has put on an emptyDir keeps its pod until it is moved.

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use e2e::bed::{self, NAMESPACE};
use e2e::writer::Writer;
use serde_json::{Value, json};
use testbed::Cluster;
use testbed::cluster::NODE;

use super::manifest;
use crate::operations::import_next_version;
use crate::recovery::{PVC, STATEFUL_SET, ask};
use crate::support::lived_in::{Census, WRITES};
use crate::support::{CLUSTER, POD, PlugIn, TestRun, eventually, hosted_ready, settle, workload_client};
use crate::warnings;

const PAUSED: &str = "cluster.x-k8s.io/paused";

/// The writer's objects, and the policy for autopilot that the manager's upgrade brings.
const ADDED: [&str; 3] = [
    WRITES,
    "ValidatingAdmissionPolicy//k0smotron-hosted-controllers",
    "ValidatingAdmissionPolicyBinding//k0smotron-hosted-controllers",
];

/// What the next version of k0s rewrites.
const OF_THE_VERSION: [&str; 7] = [
    "ConfigMap/kube-system/worker-config-default",
    "ControllerRevision/kube-system/",
    "DaemonSet/kube-system/",
    "Deployment/kube-system/",
    "ReplicaSet/kube-system/",
    "Role/kube-system/system:bootstrappers:worker-config",
    "RoleBinding/kube-system/system:bootstrappers:worker-config",
];

async fn has_only_upgraded(census: &Census<'_>, after: &str) -> Result<()> {
    census.is_the_same_except(&[&ADDED[..], &OF_THE_VERSION].concat(), after).await
}

fn without_persistence() -> Value {
    json!({"storage": {"type": "kine"}})
}

/// It names a PVC but no type, for which earlier releases have stored `emptyDir`.
fn with_a_claim() -> Value {
    let claim =
        json!({"spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}});
    json!({"storage": {"type": "kine"}, "persistence": {"persistentVolumeClaim": claim}})
}

async fn send(run: &TestRun, verb: &[&str], manifest: &Value) -> Result<()> {
    let file = run.folder(&run.namespace)?.join("manifest.json");
    std::fs::write(&file, manifest.to_string())?;
    ask(run, &[verb, &["-f", &file.to_string_lossy()]].concat()).await.map(drop)
}

async fn pod(run: &TestRun, name: &str) -> Result<Value> {
    run.get(POD, &format!("kmc-{name}-0")).await
}

/// Drains the only node of the cluster's pod, and leaves it cordoned.
async fn drain(run: &TestRun, name: &str, timeout: &str) -> Result<String> {
    let only = format!("--pod-selector=cluster={name}");
    ask(run, &["drain", NODE, "--delete-emptydir-data", &only, &format!("--timeout={timeout}")]).await
}

async fn is_drained(run: &TestRun, name: &str, census: &Census<'_>) -> Result<()> {
    let drained = drain(run, name, "2m").await;
    ask(run, &["uncordon", NODE]).await.and(drained)?;
    hosted_ready(run, name, 1, 0).await?;
    has_only_upgraded(census, "a drain").await
}

async fn has_version(run: &TestRun, name: &str, version: &str) -> Result<()> {
    let image = e2e::images::k0s_name(version);
    let runs_it = || async { Ok(pod(run, name).await?["spec"]["containers"][0]["image"] == image) };
    eventually("the pod has the next version", runs_it).await?;
    hosted_ready(run, name, 1, 0).await
}

pub async fn a_new_one_outlives_its_pods(run: &TestRun) -> Result<()> {
    const NAME: &str = "larder";
    let next = import_next_version(run)?;
    let mut cluster = manifest(run, NAME, without_persistence()).await?;
    send(run, &["apply"], &cluster).await?;
    hosted_ready(run, NAME, 1, 0).await?;
    ensure!(run.list(PVC, "").await?.len() == 1, "the cluster has no PVC");
    let census = Census::after_moving_in(run, NAME).await?;
    cluster["spec"]["version"] = json!(next);
    send(run, &["replace"], &cluster).await?;
    has_version(run, NAME, &next).await?;
    run.until_true(CLUSTER, NAME, "Reconciled").await?;
    has_only_upgraded(&census, "an upgrade").await?;
    is_drained(run, NAME, &census).await?;
    let former = pod(run, NAME).await?["metadata"]["uid"].take();
    run.annotate(CLUSTER, NAME, "k0smotron.io/restart-at", "now").await?;
    run.until(POD, "kmc-larder-0", "it is replaced", |it| it.is_object() && it["metadata"]["uid"] != former)
        .await?;
    hosted_ready(run, NAME, 1, 0).await?;
    has_only_upgraded(&census, "a restart").await
}

pub async fn stored_ones_stay_until_they_are_moved(run: &TestRun) -> Result<()> {
    // Earlier releases warn about a healthy cluster while it starts.
    let base_manager = run.provokes("", warnings::ANY);
    let next = import_next_version(run)?;
    let mut stored = Vec::new();
    for (name, spec) in
        [("bare", without_persistence()), ("named", with_a_claim()), ("lost", without_persistence())]
    {
        let cluster = manifest(run, name, spec).await?;
        send(run, &["apply"], &cluster).await?;
        hosted_ready(run, name, 1, 0).await?;
        stored.push((name, cluster, pod(run, name).await?["metadata"]["uid"].take()));
    }
    let (bare, named) =
        tokio::try_join!(Census::after_moving_in(run, "bare"), Census::after_moving_in(run, "named"))?;
    ensure!(
        run.list(PVC, "").await?.is_empty(),
        "there are PVCs; this step needs a test bed without providers"
    );
    let state = run.bed.cluster.state().to_owned();
    tokio::task::spawn_blocking(move || bed::upgrade(&Cluster::attach(&state)?)).await??;
    testbed::cluster_api::available(&run.bed.cluster, NAMESPACE).await?;
    drop(base_manager);
    let _held = run.provokes("", &["PendingChange", "DrainBlocked", "DataMissing", "StartedEmpty"]);
    for (name, ..) in &stored {
        ask(run, &["wait", "--for=create", &format!("poddisruptionbudget/kmc-{name}"), "--timeout=3m"])
            .await?;
    }
    a_lost_pod_has_no_empty_successor(run, "lost").await?;

    let user = PlugIn::with_role(run, "edit").await?;
    // H-171. The pod is checked below.
    let trial = "kubectl create namespace trial; kubectl delete namespace trial --timeout=30s";
    user.output(&["connect", "bare", "--", "sh", "-ec", trial]).await?;
    for ((name, mut cluster, uid), census) in stored.into_iter().zip([bare, named]) {
        for verb in [&["apply"][..], &["apply", "--server-side", "--force-conflicts"], &["replace"]] {
            send(run, verb, &cluster).await?;
        }
        settle(run, &[]).await?;
        run.until_true(CLUSTER, name, "ControlPlaneUpToDate").await?;
        cluster["spec"]["version"] = json!(next);
        send(run, &["replace"], &cluster).await?;
        run.until_condition(CLUSTER, name, "ControlPlaneUpToDate", "PendingChange", &["k0smotron persist"])
            .await?;
        let refused = drain(run, name, "12s").await.err();
        let explained =
            run.until_condition(CLUSTER, name, "Resilient", "DrainBlocked", &["k0smotron persist"]).await;
        ask(run, &["uncordon", NODE]).await.and(explained)?;
        let refused = format!("{:#}", refused.context("the drain has evicted the pod")?);
        ensure!(refused.contains("disruption budget"), "{refused}");
        ensure!(pod(run, name).await?["metadata"]["uid"] == uid, "{name} has another pod");
        census
            .is_unchanged(&ADDED, "the manager's upgrade, three manifests, a version change and a drain")
            .await?;

        let writer = Writer::start(workload_client(run, name).await?);
        user.output(&["persist", name]).await?;
        has_version(run, name, &next).await?;
        let (count, gap) = writer.stop(workload_client(run, name).await?).await?;
        run.log(&format!(
            "{name} is on a PVC with all {count} acknowledged writes, after a gap of {gap:.0} s"
        ));
        send(run, &["replace"], &cluster).await?;
        settle(run, &[]).await?;
        run.until_true(CLUSTER, name, "Reconciled").await?;
        has_only_upgraded(&census, "the move to a PVC").await?;
        is_drained(run, name, &census).await?;
        run.delete(CLUSTER, name).await?;
    }
    Ok(())
}

async fn a_lost_pod_has_no_empty_successor(run: &TestRun, name: &str) -> Result<()> {
    let set = format!("kmc-{name}");
    // During a pause no manager could stop the successor.
    run.annotate(CLUSTER, name, PAUSED, "true").await?;
    run.until_true(CLUSTER, name, "Paused").await?;
    run.delete(POD, &format!("{set}-0")).await?;
    tokio::time::sleep(Duration::from_secs(10)).await;
    ensure!(pod(run, name).await?.is_null(), "the cluster starts again by itself");
    run.patch(CLUSTER, name, json!({"metadata": {"annotations": {PAUSED: null}}})).await?;
    let message = run.until_condition(CLUSTER, name, "Available", "DataMissing", &["emptyDir"]).await?;
    run.until(STATEFUL_SET, &set, "it is stopped", |it| it["spec"]["replicas"] == 0).await?;
    let consent = message.rsplit('=').next().context("the message has no command")?;
    run.annotate(CLUSTER, name, "k0smotron.io/start-empty", consent).await?;
    hosted_ready(run, name, 1, 0).await?;
    run.log("a cluster whose pod was deleted has stayed down until its data was given up");
    run.delete(CLUSTER, name).await
}
