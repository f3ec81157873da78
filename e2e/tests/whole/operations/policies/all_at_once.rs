//! The life of two clusters in a namespace that has every kind of policy.

use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use e2e::lived_in::Belongings;
use e2e::{images, unpacked};
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use kube::Api;
use serde_json::{Value, json};
use testbed::cluster::network::NODE_IP;
use testbed::network_policies::Firewall;

use crate::recovery::snapshots::{shown, survivor};
use crate::recovery::store::Store;
use crate::recovery::{PVC, ask};
use crate::support::company::{Company, PROXY, TEAM};
use crate::support::lived_in::{Census, furnish_pods};
use crate::support::{CLUSTER, POD, PlugIn, TestRun, answer, hosted, hosted_ready, manual, workload_client};
use crate::warnings::ANY;

const MANUAL: &str = "docs/hosted/restricted.md";
const ETCD: &str = "with-etcd";
const SQLITE: &str = "with-sqlite";

pub async fn stop_no_operation(run: &TestRun) -> Result<()> {
    let next = run.next_version()?;
    images::import_k0s(&run.bed.cluster, &next)?;
    for k0s in [&run.bed.k0s, &next] {
        run.bed.cluster.import(&images::k0s_unpacked(k0s)?)?;
    }
    let _firewall = Firewall::start(&run.bed.cluster, &run.folder(&run.namespace)?)?;
    let store = Store::start(run).await?;
    impose(run, &store).await?;
    let life = async |name, members| {
        Box::pin(quietly(run, name, create(run, &store, name, members))).await?;
        Box::pin(quietly(run, name, upgrade(run, name, members, &next.version))).await?;
        let census = Census::after_moving_in(run, name).await?;
        restore(run, name, members, &census).await?;
        downgrade_is_held_back(run, name, &next.version).await?;
        anyhow::Ok(census)
    };
    let (census, _) = tokio::try_join!(Box::pin(life(ETCD, 3)), Box::pin(life(SQLITE, 0)))?;
    let events = ask(run, &["get", "events", "--field-selector=reason=Started", "-o=name"]).await?;
    ensure!(events.contains(&format!("kmc-{SQLITE}-image-")), "no pod has tried the image:\n{events}");
    recover(run, &census).await?;
    // The firewall ends before the namespace does.
    ask(run, &["delete", "kmc", "--all", "--timeout=5m"]).await.map(drop)
}

async fn impose(run: &TestRun, store: &Store) -> Result<()> {
    let company = Company(run);
    let range = json!({
        "type": "Container", "min": {"cpu": "60m", "memory": "96Mi"}, "maxLimitRequestRatio": {"cpu": "20", "memory": "4"},
        "default": {"cpu": "2", "memory": "1Gi"}, "defaultRequest": {"cpu": "100m", "memory": "256Mi"},
    });
    company.object("LimitRange", "sizes", json!({"limits": [range]})).await?;
    // With room for the extra pod of one cluster's upgrade while the other cluster's pod restarts.
    company
        .object("ResourceQuota", "share", json!({"hard": {"limits.cpu": "13", "limits.memory": "10Gi"}}))
        .await?;
    company.inject_proxy().await?;
    company.pin_images(SQLITE).await?;
    company.require_label(&["pods", "statefulsets", "jobs", "persistentvolumeclaims"]).await?;
    company
        .object("NetworkPolicy", "deny", json!({"podSelector": {}, "policyTypes": ["Ingress", "Egress"]}))
        .await?;
    let endpoint = store.server.tls_endpoint();
    let port = endpoint.rsplit_once(':').context("the store has no port")?.1;
    let rules = manual::blocks(MANUAL, "Denying traffic by default", "yaml")?;
    let rules: Value = serde_saphyr::from_str(&rules.replace("192.0.2.10", NODE_IP).replace("443", port))?;
    company.object("NetworkPolicy", "egress", rules["spec"].clone()).await
}

/// etcd sets no resources, and sqlite has the image that is tried before an upgrade.
async fn create(run: &TestRun, store: &Store, name: &str, members: usize) -> Result<()> {
    let labelled = json!({"metadata": {"labels": {TEAM: "shop"}}});
    let mut spec = json!({
        "version": run.version(), "service": {"type": "ClusterIP"}, "networkPolicy": {"enabled": true}, "backup": store.backup(),
        "resources": {"requests": {"cpu": "100m", "memory": "512Mi"}, "limits": {"cpu": "2", "memory": "2Gi"}},
        "podTemplate": labelled, "storage": {"etcd": {"replicas": members, "podTemplate": labelled}},
    });
    run.apply(&[furnish_pods(run, &mut spec)]).await?;
    let mut cluster = hosted(name, &spec);
    cluster["metadata"] = json!({"name": name, "namespace": run.namespace, "labels": {TEAM: "shop"}});
    if members == 0 {
        cluster["spec"]["storage"] = json!({"type": "kine"});
        let repository = api::Image::of(&unpacked::name(run.version())).name.to_owned();
        cluster["metadata"]["annotations"] = json!({"k0smotron.io/unpacked-k0s-image": repository});
    }
    run.apply(&[cluster]).await?;
    runs(run, name, members, run.version()).await?;
    for pod in run.list(POD, &format!("cluster={name}")).await? {
        let containers = &pod["spec"]["containers"];
        let is_pinned = containers[0]["image"].as_str().is_some_and(|it| api::Image::of(it).tag.is_none());
        ensure!(is_pinned && containers[1]["name"] == PROXY, "the policies have spared {containers:#}");
    }
    Ok(())
}

async fn runs(run: &TestRun, name: &str, members: usize, version: &str) -> Result<()> {
    run.until(CLUSTER, name, &format!("it reports {version}"), |it| it["status"]["version"] == version)
        .await?;
    run.until_true(CLUSTER, name, "ControlPlaneUpToDate").await?;
    hosted_ready(run, name, 1, members).await
}

/// Fails if `describe` shows a probe or a remedy for a pod while a healthy operation lasts.
async fn quietly(run: &TestRun, name: &str, operation: impl Future<Output = Result<()>>) -> Result<()> {
    let watch = async {
        loop {
            tokio::time::sleep(Duration::from_secs(4)).await;
            let Ok(shown) = PlugIn::of_administrator(run).output(&["describe", name]).await else { continue };
            if ["probe failed", "probe errored", "/bin/sh", "TooLittleMemory"]
                .iter()
                .any(|it| shown.contains(it))
            {
                bail!("describe shows:\n{shown}");
            }
        }
    };
    tokio::select! { result = operation => result, result = watch => result }
}

async fn upgrade(run: &TestRun, name: &str, members: usize, version: &str) -> Result<()> {
    let claims = Api::<PersistentVolumeClaim>::namespaced(workload_client(run, name).await?, "default");
    answer("Helm has installed the chart", async || Ok(claims.get("books").await?)).await?;
    let belongings = Belongings::after_moving_in(&workload_client(run, name).await?).await?;
    run.patch(CLUSTER, name, json!({"spec": {"version": version}})).await?;
    runs(run, name, members, version).await?;
    let compared = belongings.compare(&workload_client(run, name).await?).await?;
    run.log(&format!("{name}: all {compared} objects are the same after the upgrade"));
    Ok(())
}

async fn restore(run: &TestRun, name: &str, members: usize, census: &Census<'_>) -> Result<()> {
    let user = PlugIn::of_administrator(run);
    let snapshot = shown(run, &user, &["backup", name]).await?;
    // The census finds it unless the restore has replaced the data.
    let later = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "later", "namespace": "default"}});
    testbed::control_plane::apply(&workload_client(run, name).await?, &[later]).await?;
    shown(run, &user, &["restore", name, "--from", &snapshot, "--yes"]).await?;
    hosted_ready(run, name, 1, members).await?;
    census.is_the_same(&format!("the restore of {name}")).await
}

async fn downgrade_is_held_back(run: &TestRun, name: &str, version: &str) -> Result<()> {
    let _blocked = run.provokes(name, &["UpgradeBlocked"]);
    let pod = async || anyhow::Ok(run.get(POD, &format!("kmc-{name}-0")).await?["metadata"]["uid"].take());
    let before = pod().await?;
    run.patch(CLUSTER, name, json!({"spec": {"version": "v1.35.1+k0s.0"}})).await?;
    run.log(
        &run.until_condition(CLUSTER, name, "ControlPlaneUpToDate", "UpgradeBlocked", &["v1.35.1"]).await?,
    );
    tokio::time::sleep(Duration::from_secs(10)).await;
    run.patch(CLUSTER, name, json!({"spec": {"version": version}})).await?;
    run.until_true(CLUSTER, name, "ControlPlaneUpToDate").await?;
    ensure!(pod().await? == before, "the downgrade has restarted the pod");
    Ok(())
}

async fn recover(run: &TestRun, census: &Census<'_>) -> Result<()> {
    let _outage = run.provokes(ETCD, ANY);
    let lost = [0, 1].map(|ordinal| format!("kmc-{ETCD}-etcd-{ordinal}"));
    for pod in &lost {
        run.start_deletion(PVC, &format!("etcd-data-{pod}")).await?;
    }
    ask(run, &["delete", "pods", "--grace-period=1", &lost[0], &lost[1]]).await?;
    let is_offered = |it: &Value| it["status"]["etcd"]["recovery"]["survivor"].is_string();
    run.until(CLUSTER, ETCD, "a recovery is offered", is_offered).await?;
    survivor::recover(run, &PlugIn::of_administrator(run), ETCD).await?;
    hosted_ready(run, ETCD, 1, 3).await?;
    census.is_the_same("the recovery of the quorum").await
}
