//! An etcd without a quorum and without backups restarts from its last member (H-124 to H-126).
//!
//! Scenario `recover`: with a writer, a worker and a census. It needs real k0s. Steps: `destroyed`; `returning`, where
//! the survivor has restarted, the command is interrupted, and the former members start again with their data.

use std::time::Duration;

use anyhow::{Result, bail, ensure};
use e2e::pool::{JOIN_PORT, Pool};
use e2e::writer::Writer;
use k8s_openapi::api::core::v1::ConfigMap;
use kube::api::{Api, DeleteParams, ListParams};
use serde_json::{Value, json};
use testbed::cluster::network::NODE_IP;

use super::hosting_cluster::HostingCluster;
use super::steps;
use crate::platform::tenant::Tenant;
use crate::recovery::{PVC, SHOP, apply_shop, ask, delete_namespace, demo};
use crate::support::lived_in::furnish_pods;
use crate::support::manual::ensure_printed;
use crate::support::{
    CLUSTER, HOSTED_CONTROL_PLANE, POD, PlugIn, TestRun, condition, hosted_ready, name, workload_client,
};
use crate::warnings::ANY;

/// Two of three members. Their pods start beside the survivor's, which has the highest ordinal.
const OTHERS: [&str; 2] = ["kmc-shop-etcd-0", "kmc-shop-etcd-1"];
const SURVIVOR: &str = "kmc-shop-etcd-2";

pub async fn one_command_brings_back_the_cluster(run: &TestRun) -> Result<()> {
    let pool = Pool::start(&run.bed, &run.namespace, 1, JOIN_PORT).await?;
    let mut spec = json!({
        "externalAddress": NODE_IP, "service": {"apiPort": 30054, "konnectivityPort": 30055},
        "storage": {"etcd": {"replicas": 3, "autoDeletePVCs": true}},
    });
    run.apply(&[furnish_pods(run, &mut spec)]).await?;
    apply_shop(run, &pool, |object| {
        if object["kind"] == HOSTED_CONTROL_PLANE.2 {
            k0s::merge(&mut object["spec"], spec.clone());
        }
    })?;
    pool.import_images(&run.bed.k0s).await?;
    demo(run, SHOP).ready(&run.bed.cluster, &run.progress).await?;
    hosted_ready(run, SHOP, 1, 3).await?;
    let tenant = Tenant::moves_in(run, &pool.hosts[0], "shop-worker-0").await?;
    let user = PlugIn::with_role(run, "edit").await?;
    let step = async |name: &str| {
        let (_, refusal) = user.ends_with(1, &["recover", SHOP, "--yes"]).await?;
        ensure!(refusal.contains("has not lost its quorum"), "{refusal}");
        let _outage = run.provokes(SHOP, ANY);
        let writer = Writer::with_pause(workload_client(run, SHOP).await?, Duration::from_millis(200));
        tokio::time::sleep(Duration::from_secs(10)).await;
        let before = resource_version(&tenant).await?;
        match name {
            "destroyed" => two_volumes_are_destroyed(run, &user).await?,
            "returning" => two_members_return_too_late(run, &user).await?,
            _ => bail!("there is no such step"),
        }
        let (acknowledged, gap) = writer.stop(workload_client(run, SHOP).await?).await?;
        run.log(&format!("all {acknowledged} acknowledged writes are there; the longest gap was {gap:.0} s"));
        let after = resource_version(&tenant).await?;
        ensure!(after > before + 1_000_000, "the resource version has gone from {before} only to {after}");
        hosted_ready(run, SHOP, 1, 3).await?;
        remove_writes(run).await?;
        tenant.finds_all_again(&format!("the recovery ({name})")).await
    };
    steps(run, "destroyed,returning", step).await?;
    delete_namespace(run).await
}

/// They are no part of the census.
async fn remove_writes(run: &TestRun) -> Result<()> {
    let maps = Api::<ConfigMap>::namespaced(workload_client(run, SHOP).await?, "default");
    let names = maps.list(&ListParams::default()).await?.into_iter().filter_map(|it| it.metadata.name);
    for name in names.filter(|it| it.starts_with("write-")) {
        maps.delete(&name, &DeleteParams::default()).await?;
    }
    Ok(())
}

async fn resource_version(tenant: &Tenant<'_>) -> Result<u64> {
    let list: Value = serde_json::from_str(&tenant.ask(&["get", "--raw=/api/v1/namespaces"]).await?)?;
    Ok(list["metadata"]["resourceVersion"].as_str().unwrap_or_default().parse()?)
}

async fn two_volumes_are_destroyed(run: &TestRun, user: &PlugIn<'_>) -> Result<()> {
    for pod in OTHERS {
        run.start_deletion(PVC, &format!("etcd-data-{pod}")).await?;
    }
    ask(run, &[&["delete", "pods", "--grace-period=1"], &OTHERS[..]].concat()).await?;
    until_offered(run).await?;
    let described = user.output(&["describe", SHOP]).await?;
    ensure!(described.contains("kubectl k0smotron recover shop -n"), "{described}");
    let (_, question) = user.ends_with(1, &["recover", SHOP]).await?;
    let annotations = run.get(CLUSTER, SHOP).await?["metadata"]["annotations"].to_string();
    ensure!(question.contains("pass --yes") && !annotations.contains("recover"), "{question}\n{annotations}");
    let printed = recover(run, user, SHOP).await?;
    ensure_printed("docs/recover/README.md", "A hosted etcd has lost its quorum", &printed)
}

/// The other members keep their data, and their next pods work. The survivor has restarted, so it serves no client.
async fn two_members_return_too_late(run: &TestRun, user: &PlugIn<'_>) -> Result<()> {
    let image = format!("etcd={}", testbed::image::BUSYBOX);
    ask(run, &[&["set", "image", "pod"], &OTHERS[..], &[&image]].concat()).await?;
    until_offered(run).await?;
    ask(run, &["delete", "pod", SURVIVOR]).await?;
    let is_asked_anew = |it: &Value| {
        let survivor = &it["status"]["etcd"]["recovery"]["members"][2];
        survivor["revision"].is_number() && survivor["readyUntil"].is_null()
    };
    run.until(CLUSTER, SHOP, "the restarted survivor answers", is_asked_anew).await?;
    let (_, warning) = user.ends_with(1, &["recover", SHOP, "--yes"]).await?;
    ensure!(warning.contains("newer data than the survivor: etcd-data-kmc-shop-etcd-0 "), "{warning}");
    let mut interrupted = user.command(&["recover", SHOP, "--yes", "--discard-unsaved"])?.spawn()?;
    run.until_condition(CLUSTER, SHOP, "EtcdHealthy", "Recovering", &[SURVIVOR]).await?;
    interrupted.kill().await?;
    let (printed, ()) = tokio::try_join!(recover(run, user, SHOP), former_members_stay_apart(run))?;
    ensure!(printed.contains("has already begun"), "{printed}");
    Ok(())
}

async fn until_offered(run: &TestRun) -> Result<()> {
    let is_offered = |it: &Value| it["status"]["etcd"]["recovery"]["survivor"] == SURVIVOR;
    run.until(CLUSTER, SHOP, "a recovery is offered", is_offered).await.map(drop)
}

/// Runs the command to its end, which may take longer than other waits, and returns what it has printed.
pub async fn recover(run: &TestRun, user: &PlugIn<'_>, cluster: &str) -> Result<String> {
    let began = std::time::Instant::now();
    let ended = user.command(&["recover", cluster, "--yes", "--timeout=15m"])?.output().await?;
    let printed = String::from_utf8(ended.stderr)?;
    run.log(&format!("recover took {:.0?}:\n{}", began.elapsed(), printed.trim_end()));
    ensure!(ended.status.success(), "recover has ended with {}", ended.status);
    Ok(printed)
}

/// Watches until the first of their PVCs is deleted. By then both must have run again, neither may have been Ready, and
/// a new API server must be.
async fn former_members_stay_apart(run: &TestRun) -> Result<()> {
    let is_ready = |pod: &Value| condition(pod, "Ready").is_some_and(|(status, ..)| status == "True");
    let former_server = run.get(POD, "kmc-shop-0").await?["metadata"]["uid"].clone();
    let mut have_run = std::collections::BTreeSet::new();
    loop {
        let claims = run.list(PVC, "cluster=shop,component=etcd").await?;
        let pods = run.list(POD, "cluster=shop").await?;
        for pod in pods.iter().filter(|pod| OTHERS.contains(&name(pod))) {
            ensure!(!is_ready(pod), "{} is Ready with its former data", name(pod));
            let runs = pod["status"]["containerStatuses"][0]["state"]["running"].is_object();
            if runs && pod["spec"]["containers"][0]["image"] != testbed::image::BUSYBOX {
                have_run.insert(name(pod).to_owned());
            }
        }
        if claims.iter().filter(|it| it["metadata"]["deletionTimestamp"].is_null()).count() < 3 {
            let serves = |pod: &Value| {
                name(pod) == "kmc-shop-0" && pod["metadata"]["uid"] != former_server && is_ready(pod)
            };
            ensure!(pods.iter().any(serves), "a PVC is deleted before the API is back");
            ensure!(have_run.len() == 2, "only {have_run:?} have returned, which shows nothing");
            run.log(
                "both former members have run without a quorum, and kept their PVCs until the API was back",
            );
            return Ok(());
        }
        tokio::time::sleep(Duration::from_millis(500)).await;
    }
}

/// The same loss where the manager reaches the members only through forwarded ports, and with the documented role.
pub(super) async fn in_a_hosting_cluster(
    run: &TestRun,
    there: &HostingCluster<'_>,
    tenant: &Tenant<'_>,
) -> Result<()> {
    run.patch(HOSTED_CONTROL_PLANE, SHOP, json!({"spec": {"storage": {"etcd": {"replicas": 3}}}})).await?;
    run.until_condition(CLUSTER, SHOP, "EtcdHealthy", "AllMembersHealthy", &["3 of 3"]).await?;
    let _outage = run.provokes(SHOP, ANY);
    for pod in OTHERS {
        there.ask(&["delete", "pvc", "--wait=false", &format!("etcd-data-{pod}")]).await?;
    }
    // The survivor restarts too, so that it answers only at the port for peers.
    there.ask(&[&["delete", "pods", "--grace-period=1", SURVIVOR], &OTHERS[..]].concat()).await?;
    until_offered(run).await?;
    recover(run, &PlugIn::of_administrator(run), SHOP).await?;
    tenant.finds_all_again("the recovery in a hosting cluster").await
}
