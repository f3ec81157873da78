//! Databases outgrow their volumes, and nobody acts (H-127 to H-129).
//!
//! Scenario `self-growth`: writers fill XFS volumes of 1 GiB with 600 MiB; then a member's replacement and restores. It
//! needs real k0s, and runs alone because it limits the gap between writes. `K0SMOTRON_ONLY` selects among `etcd`,
//! `sqlite` and `limits` (a class that cannot expand, and the maximum).

use std::ops::Range;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use e2e::lived_in::{BALLAST, Belongings};
use e2e::pool::{JOIN_PORT, Pool};
use futures::future::join_all;
use k8s_openapi::api::core::v1::PodTemplate;
use kube::api::PostParams;
use kube::{Api, Client};
use serde_json::{Value, json};
use testbed::cluster::network::NODE_IP;

use super::disks::Disks;
use super::subject::{REPLACE_MEMBER, Subject, with_etcd};
use crate::recovery::snapshots::census::create_with_replicas;
use crate::recovery::snapshots::shown;
use crate::recovery::store::Store;
use crate::recovery::{PVC, SHOP, ask, demo};
use crate::support::lived_in::Census;
use crate::support::{
    CAPI_CLUSTER, CLUSTER, HOSTED_CONTROL_PLANE, PlugIn, TIMEOUT, TestRun, answer, eventually, hosted_ready,
    kubectl, member, name, workload_client,
};
use crate::template::pods_logs_exec_and_services_work_through_the_hosted_control_plane as run_pods;

pub const NAME: &str = "self-growth";
/// The namespace in which a storage class refuses the manager's dry runs.
pub const WITH_FIXED_CLASS: &str = "self-growth-limits";

/// The size of an object. One is written each second.
const BYTES: usize = 1_000_000;
/// So many are 600 MiB.
const OBJECTS: usize = 630;
const LONGEST_GAP: Duration = Duration::from_mins(1);

/// The stack that k0s applies again if an API server is slow to start on so much data. The second attempt includes the first
/// one's annotations in its checksums.
const AUTOPILOT: [&str; 6] = [
    "CustomResourceDefinition//controlnodes.autopilot.k0sproject.io (apiextensions.k8s.io/v1)",
    "CustomResourceDefinition//plans.autopilot.k0sproject.io (apiextensions.k8s.io/v1)",
    "CustomResourceDefinition//updateconfigs.autopilot.k0sproject.io (apiextensions.k8s.io/v1)",
    "Namespace//k0s-autopilot (v1)",
    "Role/k0s-autopilot/system:nodes:autopilot (rbac.authorization.k8s.io/v1)",
    "RoleBinding/k0s-autopilot/system:nodes:autopilot (rbac.authorization.k8s.io/v1)",
];

pub async fn needs_no_user(run: &TestRun) -> Result<()> {
    let only = std::env::var("K0SMOTRON_ONLY").ok().filter(|it| !it.is_empty());
    let follow = async |part: &str| {
        let story = async |subject: &Subject| {
            let (run, disks) = (&subject.run, Disks::start(&subject.run, part != "limits").await?);
            match part {
                "etcd" => etcd_grows_outside_its_window(run, &disks).await,
                "sqlite" => sqlite_grows(run, &disks).await,
                "limits" => limits_are_reported_in_time(subject, &disks).await,
                _ => bail!("K0SMOTRON_ONLY: {part:?} is none of etcd, sqlite and limits"),
            }
        };
        Subject::within(run, &format!("{NAME}-{part}"), TIMEOUT, story).await
    };
    super::all_passed(join_all(only.as_deref().unwrap_or("etcd,sqlite,limits").split(',').map(follow)).await)
}

async fn etcd_grows_outside_its_window(run: &TestRun, disks: &Disks) -> Result<()> {
    let (store, pool) =
        tokio::try_join!(Store::start(run), Pool::start(&run.bed, &run.namespace, 1, JOIN_PORT))?;
    let (demo, variables) =
        (demo(run, SHOP), [("REMOTE_MACHINE_ADDRESS", pool.hosts[0].address().to_string())]);
    let mut manifests = demo.generate(&run.bed, "cluster-template-hcp.yaml", &pool.key, &variables)?;
    let control_plane =
        manifests.iter_mut().find(|it| it["kind"] == HOSTED_CONTROL_PLANE.2).context("no control plane")?;
    let persistence = json!({"size": "1Gi", "maxSize": "4Gi", "storageClass": disks.class});
    let more = json!({
        "externalAddress": NODE_IP, "service": {"apiPort": 30024, "konnectivityPort": 30025}, "backup": store.backup(),
        "storage": {"etcd": {"replicas": 3, "autoDeletePVCs": true, "persistence": persistence}},
        "rollout": {"window": {"schedule": "0 2 29 2 *", "durationMinutes": 60}},
    });
    k0s::merge(&mut control_plane["spec"], more);
    demo.apply_objects(&run.bed, &manifests)?;
    pool.import_images(&run.bed.k0s).await?;
    demo.ready(&run.bed.cluster, &run.progress).await?;
    run_pods(run, &demo).await?;
    hosted_ready(run, SHOP, 1, 3).await?;
    let belongings = Belongings::after_moving_in(&workload_client(run, SHOP).await?).await?;
    let works = async |after: &str| {
        has_grown(run, 3, "4Gi", after).await?;
        let compared = belongings.compare(&workload_client(run, SHOP).await?).await?;
        run.log(&format!("{}: all {compared} objects are the same after {after}", run.namespace));
        anyhow::Ok(())
    };

    // With the window closed, members restart only when the warning is due.
    let almost_full = run.provokes(SHOP, &["AlmostFull"]);
    fills_without_a_gap(run).await?;
    works("the growth").await?;
    drop(almost_full);

    let (pod, before) = ("kmc-shop-etcd-1", claim_uids(run).await?);
    let former = member(run, SHOP, pod).await?;
    run.annotate(CLUSTER, SHOP, REPLACE_MEMBER, pod).await?;
    let is_replaced = || async { Ok(![&*former, ""].contains(&&*member(run, SHOP, pod).await?)) };
    eventually("the member is replaced", is_replaced).await?;
    works("a member's replacement").await?;
    ensure!(claim_uids(run).await? != before, "the new member has the former PVC");

    restore(run).await?;
    works("the restore").await?;
    let kubeconfig = demo.kubeconfig(&run.bed.cluster)?;
    kubectl(&kubeconfig, &["delete", "deployment", "web", "--cascade=foreground", "--timeout=200s"]).await?;
    run_pods(run, &demo).await?;
    run.delete(CAPI_CLUSTER, SHOP).await
}

async fn sqlite_grows(run: &TestRun, disks: &Disks) -> Result<()> {
    let store = Store::start(run).await?;
    let claim = json!({"spec": {
        "accessModes": ["ReadWriteOnce"], "storageClassName": disks.class, "resources": {"requests": {"storage": "1Gi"}},
    }});
    let spec = json!({
        "storage": {"type": "kine"}, "service": {"apiPort": 30026, "konnectivityPort": 30027}, "backup": store.backup(),
        "persistence": {"type": "pvc", "maxSize": "20Gi", "autoDeletePVCs": true, "persistentVolumeClaim": claim},
    });
    create_with_replicas(run, &spec, 1, 0).await?;
    let census = Census::after_moving_in(run, SHOP).await?;
    // The first measurement after the writer's start may be that late.
    let almost_full = run.provokes(SHOP, &["AlmostFull"]);
    fills_without_a_gap(run).await?;
    has_grown(run, 0, "2Gi", "the growth").await?;
    drop(almost_full);
    restore(run).await?;
    has_grown(run, 0, "2Gi", "the restore").await?;
    let bookkeeping = AUTOPILOT.map(|object| format!("{object}.metadata.annotations.k0s.k0sproject.io/"));
    census.is_the_same_except(&bookkeeping.each_ref().map(String::as_str), "the restore").await?;
    run.delete(CAPI_CLUSTER, SHOP).await
}

/// A single member begins with a quota of 64 MiB, and ends with one of 234 MiB.
async fn limits_are_reported_in_time(cluster: &Subject, disks: &Disks) -> Result<()> {
    let _limits = cluster.run.provokes("c", &["ExpansionNotAllowed", "AlmostFull"]);
    let mut spec = with_etcd(1);
    spec["storage"]["etcd"]["persistence"] =
        json!({"size": "512Mi", "maxSize": "1Gi", "storageClass": disks.class});
    cluster.create(spec).await?;
    write(cluster.client().await?, 0..48).await?;
    let remedy = "allow the expansion, or set spec.storage.etcd.persistence.maxSize";
    cluster.until_condition("Reconciled", "ExpansionNotAllowed", remedy).await?;
    cluster.serves().await?;
    disks.allow_growth(true).await?;
    cluster.run.until_event(CLUSTER, "c", "VolumesGrown", &["1Gi", "cannot grow further"]).await?;
    let gap = write(cluster.client().await?, 48..180).await?;
    cluster.log(&format!("the only member has restarted, with a gap of {gap:.1?}"));
    cluster
        .until_condition("StorageAvailable", "AlmostFull", "raise spec.storage.etcd.persistence.maxSize")
        .await?;
    cluster.serves().await?;
    cluster.change(json!({"storage": {"etcd": {"persistence": {"maxSize": "2Gi"}}}})).await?;
    write(cluster.client().await?, 180..260).await.map(drop)
}

pub(super) async fn fills_without_a_gap(run: &TestRun) -> Result<()> {
    let specs = async || {
        let both = [run.get(HOSTED_CONTROL_PLANE, SHOP).await?, run.get(CLUSTER, SHOP).await?];
        anyhow::Ok(both.map(|it| (it["metadata"]["generation"].clone(), it["spec"].clone())))
    };
    let (before, began) = (specs().await?, Instant::now());
    let gap = write(workload_client(run, SHOP).await?, 0..OBJECTS).await?;
    let (namespace, took) = (&run.namespace, began.elapsed());
    run.log(&format!("{namespace}: {OBJECTS} MB were written in {took:.0?}; the longest gap was {gap:.1?}"));
    ensure!(specs().await? == before, "the spec has changed");
    Ok(())
}

/// No controller reads the whole of a PodTemplate, so these need little memory.
fn ballast(number: usize) -> Value {
    let value = format!("{number:04}").repeat(BYTES / 4);
    json!({
        "metadata": {"name": format!("ballast-{number}"), "labels": {BALLAST: ""}},
        "template": {"spec": {"containers": [{"name": "a", "image": "a", "args": [value]}]}},
    })
}

/// Writes an object each second, and catches up after a gap. Returns the longest gap. It has a task of its own, because other
/// stories block theirs.
async fn write(client: Client, numbers: Range<usize>) -> Result<Duration> {
    let writer = async move {
        let api: Api<PodTemplate> = Api::namespaced(client, "kube-public");
        let (mut ticks, mut last, mut longest) =
            (tokio::time::interval(Duration::from_secs(1)), Instant::now(), Duration::ZERO);
        for number in numbers {
            ticks.tick().await;
            let object = serde_json::from_value(ballast(number))?;
            loop {
                let failure =
                    match tokio::time::timeout(LONGEST_GAP / 3, api.create(&PostParams::default(), &object))
                        .await
                    {
                        Ok(Ok(_)) => break,
                        // The answer to an earlier attempt was lost.
                        Ok(Err(kube::Error::Api(status))) if status.code == 409 => break,
                        Ok(Err(error)) => error.to_string(),
                        Err(late) => late.to_string(),
                    };
                ensure!(last.elapsed() < LONGEST_GAP, "writes have stopped at object {number}: {failure}");
                tokio::time::sleep(Duration::from_secs(1)).await;
            }
            (longest, last) = (longest.max(last.elapsed()), Instant::now());
        }
        ensure!(longest <= LONGEST_GAP, "writes have stopped for {longest:.0?}");
        Ok(longest)
    };
    tokio::spawn(writer).await?
}

/// Checks the size of each file system as its pod sees it, and every object of the writer.
pub(super) async fn has_grown(run: &TestRun, members: usize, size: &str, after: &str) -> Result<()> {
    hosted_ready(run, SHOP, 1, members).await?;
    let claims = run.list(PVC, "").await?;
    ensure!(claims.len() == members.max(1), "there are {} PVCs", claims.len());
    for claim in &claims {
        let pod = &name(claim)[name(claim).rfind("kmc-").context("no pod")?..];
        let path = if members > 0 { "/var/lib/k0s/etcd" } else { "/var/lib/k0s" };
        let df = ask(run, &["exec", pod, "--", "df", "-Pk", path]).await?;
        let kibibytes: u64 =
            df.lines().last().and_then(|it| it.split_whitespace().nth(1)).context("no size")?.parse()?;
        let desired = api::quantity::bytes(size).context("no quantity")? >> 10;
        ensure!(
            (desired * 9 / 10..=desired).contains(&kibibytes),
            "after {after}, {pod} has not got {size}: {df}"
        );
    }
    let api: Api<PodTemplate> = Api::namespaced(workload_client(run, SHOP).await?, "kube-public");
    let content = |object: Value| object["template"]["spec"]["containers"][0]["args"].clone();
    for number in 0..OBJECTS {
        let found =
            answer("the API answers", || async { Ok(api.get_opt(&format!("ballast-{number}")).await?) })
                .await?;
        ensure!(
            content(json!(found)) == content(ballast(number)),
            "after {after}, object {number} is lost or changed"
        );
    }
    run.log(&format!(
        "{}: after {after}, each volume has {size}, and all {OBJECTS} MB are there",
        run.namespace
    ));
    Ok(())
}

async fn claim_uids(run: &TestRun) -> Result<Vec<Value>> {
    Ok(run.list(PVC, "").await?.iter().map(|claim| claim["metadata"]["uid"].clone()).collect())
}

async fn restore(run: &TestRun) -> Result<()> {
    let (user, before) = (PlugIn::of_administrator(run), claim_uids(run).await?);
    let snapshot = shown(run, &user, &["backup", SHOP]).await?;
    shown(run, &user, &["restore", SHOP, "--from", &snapshot, "--yes"]).await?;
    ensure!(claim_uids(run).await?.iter().all(|uid| !before.contains(uid)), "the restore has kept a PVC");
    Ok(())
}
