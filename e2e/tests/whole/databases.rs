//! Clusters on MariaDB, on NATS and on a shared etcd. It belongs to the long run, because it starts six control planes.
//!
//! Scenario `databases`.

use anyhow::{Result, ensure};
use e2e::writer::Writer;
use kube::ResourceExt as _;
use serde_json::{Value, json};
use testbed::databases::{self, PASSWORD};
use tokio::try_join;

use crate::support::{
    CLUSTER, POD, TestRun, WITHOUT_NODES, answer, hosted, hosted_ready, kubectl, pods, workload_client,
};

pub const NAME: &str = "databases";
pub const REUSE_VOLUMES: &str = "k0smotron.io/reuse-volumes";

pub async fn keep_the_data_of_their_clusters(run: &TestRun) -> Result<()> {
    let dir = run.folder(NAME)?;
    let ((_mariadb, mysql), (_nats, nats)) = (databases::mariadb(&dir).await?, databases::nats(&dir).await?);
    try_join!(on_a_data_source(run, "mariadb", &mysql, 2), on_a_data_source(run, "outer-nats", &nats, 1))?;
    let in_pods = json!({"type": "nats"});
    leave_volumes_of_nats(run, "nats-3").await?;
    try_join!(survives(run, "nats-1", 1, &in_pods), survives(run, "nats-3", 3, &in_pods))?;
    wakes_up(run, "nats-3", 3).await?;
    try_join!(run.delete(CLUSTER, "nats-1"), run.delete(CLUSTER, "nats-3"))?;
    Box::pin(two_of_one_name_share_an_etcd(run, &databases::etcd(&dir).await?)).await
}

/// Three replicas of NATS run only in a cluster that is not new (H-151).
pub async fn leave_volumes_of_nats(run: &TestRun, name: &str) -> Result<()> {
    let labels = json!({"app": "k0smotron", "cluster": name, "component": "cluster"});
    let claims = [0, 1, 2].map(|ordinal| {
        json!({
            "apiVersion": "v1", "kind": "PersistentVolumeClaim",
            "metadata": {"name": format!("nats-data-kmc-{name}-{ordinal}"), "namespace": run.namespace, "labels": labels},
            "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}},
        })
    });
    run.apply(&claims).await
}

fn secret(run: &TestRun, name: &str, data: &Value) -> Value {
    json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name, "namespace": run.namespace}, "stringData": data})
}

async fn on_a_data_source(run: &TestRun, name: &str, source: &str, replicas: i64) -> Result<()> {
    run.apply(&[secret(run, name, &json!({"K0SMOTRON_KINE_DATASOURCE_URL": source}))]).await?;
    survives(run, name, replicas, &json!({"type": "kine", "kine": {"dataSourceSecretName": name}})).await?;
    let all =
        kubectl(&run.kubeconfig(), &["get", "kmc,statefulsets,pods,configmaps,events", "-o", "json"]).await?;
    ensure!(!all.contains(PASSWORD), "the password of {name} is not only in Secrets");
    let of_cluster = format!("--selector=cluster={name}");
    for (namespace, selector) in
        [(&*run.namespace, &*of_cluster), (e2e::bed::NAMESPACE, "--selector=pod-template-hash")]
    {
        let logs =
            kubectl(&run.kubeconfig(), &["logs", "--namespace", namespace, selector, "--tail=-1"]).await?;
        ensure!(!logs.is_empty(), "there are no logs in {namespace}");
        let line = logs.lines().find(|line| line.contains(PASSWORD));
        ensure!(line.is_none(), "the password of {name} is in a log in {namespace}: {line:?}");
    }
    run.delete(CLUSTER, name).await
}

async fn two_of_one_name_share_an_etcd(shared: &TestRun, etcd: &databases::Etcd) -> Result<()> {
    let storage = json!({"etcd": {"external": {"endpoints": [etcd.endpoint], "secretName": "etcd-client"}}});
    let files = json!({"ca.crt": etcd.ca, "tls.crt": etcd.client.certificate, "tls.key": etcd.client.key});
    let team = async |namespace: &str| {
        let run = shared.within(namespace, shared.bed.k0s.clone())?;
        let namespace = json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": namespace}});
        run.apply(&[namespace, secret(&run, "etcd-client", &files)]).await?;
        survives(&run, "same", 1, &storage).await?;
        let written = written(&run, "same").await?;
        run.delete(CLUSTER, "same").await?;
        run.until_event(CLUSTER, "same", "DataKept", &[&format!("/{}/same/", run.namespace)]).await?;
        anyhow::Ok(written)
    };
    let (red, blue) = try_join!(team("red"), team("blue"))?;
    ensure!(red.iter().all(|name| !blue.contains(name)), "the clusters see each other's objects");
    Ok(())
}

/// The objects that writers have created in a cluster.
async fn written(run: &TestRun, name: &str) -> Result<Vec<String>> {
    let list = async || {
        let maps = kube::Api::<k8s_openapi::api::core::v1::ConfigMap>::namespaced(
            workload_client(run, name).await?,
            "default",
        );
        Ok(maps
            .list(&kube::api::ListParams::default())
            .await?
            .iter()
            .map(kube::ResourceExt::name_any)
            .collect::<Vec<_>>())
    };
    Ok(answer("the cluster answers", list)
        .await?
        .into_iter()
        .filter(|name| name.starts_with("write-"))
        .collect())
}

/// Creates a cluster, and deletes its pods one by one while a client writes.
async fn survives(run: &TestRun, name: &str, replicas: i64, storage: &Value) -> Result<()> {
    let spec = json!({
        "version": run.version(), "replicas": replicas, "storage": storage,
        "persistence": {"autoDeletePVCs": true}, "controlPlaneFlags": [WITHOUT_NODES],
    });
    let mut cluster = hosted(name, &spec);
    cluster["metadata"]["namespace"] = json!(run.namespace);
    cluster["metadata"]["annotations"] = json!({REUSE_VOLUMES: "true"});
    run.apply(&[cluster]).await?;
    hosted_ready(run, name, replicas, 0).await?;
    let writer = Writer::start(workload_client(run, name).await?);
    let progress = async || {
        let before = written(run, name).await?.len();
        crate::support::eventually("it accepts writes", || async {
            Ok(written(run, name).await?.len() > before + 10)
        })
        .await
    };
    for pod in pods(run, name).await? {
        progress().await?;
        run.start_deletion(POD, &pod.name_any()).await?;
        hosted_ready(run, name, replicas, 0).await?;
    }
    progress().await?;
    let delay = std::time::Duration::from_secs(if replicas > 1 && storage["type"] == "nats" { 2 } else { 0 });
    let (acknowledged, _) = writer.stop_and_list_after(delay, workload_client(run, name).await?).await?;
    run.log(&format!("{}/{name} has kept all {acknowledged} acknowledged writes", run.namespace));
    Ok(())
}

/// All replicas stop and start at once.
async fn wakes_up(run: &TestRun, name: &str, replicas: i64) -> Result<()> {
    let before = written(run, name).await?;
    run.patch(CLUSTER, name, json!({"spec": {"hibernate": true}})).await?;
    run.until_condition(CLUSTER, name, "Available", "Hibernated", &["to wake it"]).await?;
    run.patch(CLUSTER, name, json!({"spec": {"hibernate": false}})).await?;
    hosted_ready(run, name, replicas, 0).await?;
    let after = written(run, name).await?;
    ensure!(before.iter().all(|name| after.contains(name)), "{name} has lost objects in its hibernation");
    run.log(&format!("{name} has woken up with its data"));
    Ok(())
}
