//! `kubectl k0smotron pool`, and the jobs that take its spares (H-173).

use std::collections::BTreeSet;
use std::process::Stdio;
use std::time::Instant;

use anyhow::{Context as _, Result, ensure};
use futures::future::try_join_all;
use serde_json::{Value, json};
use testbed::run::output;
use tokio::process::Child;
use tools::Tool;

use super::write;
use crate::support::{CLUSTER, POD, PlugIn, TestRun, answer, eventually, hosted_ready, kubectl, name};
use crate::warnings;

const SCRIPT: &str = "#!/bin/sh\nkubectl create configmap add-on\n";
const RECIPE: &str = "--prepare=addons.sh";
const HIT: &str = "is taken from the pool";

/// Starts a keeper, and returns it with its spares.
async fn filled(run: &TestRun, user: &PlugIn<'_>, size: usize, ttl: &str) -> Result<(Child, Vec<String>)> {
    write(user, "addons.sh", SCRIPT)?;
    let keeper = user.command(&["pool", &format!("--size={size}"), "--ttl", ttl, RECIPE])?.spawn()?;
    Ok((keeper, spares(run, size).await?))
}

async fn spares(run: &TestRun, count: usize) -> Result<Vec<String>> {
    answer(&format!("there are {count} spares"), || async {
        let free = run.list(CLUSTER, "k0smotron.io/spare=free").await?;
        ensure!(free.len() == count, "there are {}", free.len());
        Ok(free.iter().map(|it| name(it).to_owned()).collect())
    })
    .await
}

async fn until_no_cluster_is_left(run: &TestRun) -> Result<()> {
    eventually("no cluster is left", || async { Ok(run.list(CLUSTER, "").await?.is_empty()) }).await
}

pub async fn jobs_get_sound_spares_of_their_recipe(run: &TestRun, user: &PlugIn<'_>) -> Result<()> {
    let job = async |options: &[&str], script: &str| {
        let command = [&["up", RECIPE], options, &["--", "sh", "-ec", script]].concat();
        anyhow::Ok(user.ends_with(0, &command).await?.1)
    };
    let is_unused = "kubectl get configmap add-on; kubectl create configmap mine; kubectl run pod --image=127.0.0.1:9/none";
    let (mut keeper, first) = filled(run, user, 1, "30s").await?;
    // By then the keeper must have extended the spare, whose age counts against the job's time to live.
    tokio::time::sleep(std::time::Duration::from_secs(40)).await;
    let notes = job(&["--ttl=15s"], &format!("{is_unused}; sleep 45; kubectl get configmap mine")).await?;
    ensure!(notes.contains(&format!("{} {HIT}", first[0])), "{notes}");

    spares(run, 1).await?;
    let began = Instant::now();
    ensure!(job(&[], "true").await?.contains(HIT), "the pool was not refilled");
    run.log(&format!("a job with a spare took {:.2?}", began.elapsed()));

    spares(run, 1).await?;
    write(user, "other.sh", &format!("{SCRIPT}# changed\n"))?;
    let notes = user.ends_with(0, &["up", "--prepare=other.sh", "--", "sh", "-ec", is_unused]).await?.1;
    ensure!(notes.contains("differ in the script of --prepare"), "{notes}");
    keeper.kill().await?;
    until_no_cluster_is_left(run).await?;

    let (mut keeper, spoiled) = filled(run, user, 1, "10m").await?;
    keeper.kill().await?;
    let _restart = run.provokes(&spoiled[0], warnings::ANY);
    run.start_deletion(POD, &format!("kmc-{}-0", spoiled[0])).await?;
    hosted_ready(run, &spoiled[0], 1, 0).await?;
    let notes = job(&[], is_unused).await?;
    ensure!(notes.contains("has restarted") && !notes.contains(HIT), "{notes}");
    until_no_cluster_is_left(run).await
}

pub async fn neither_age_nor_clock_shortens_a_job(run: &TestRun, user: &PlugIn<'_>) -> Result<()> {
    let (mut keeper, spares) = filled(run, user, 2, "10m").await?;
    keeper.kill().await?;
    backdate(run, &spares[0], 55)?;
    testbed::debian::ensure(&["libfaketime"])?;
    let library = format!("/usr/lib/{}-linux-gnu/faketime/libfaketime.so.1", std::env::consts::ARCH);
    let script = "date +%s; kubectl create configmap mine; sleep 45; kubectl get configmap add-on mine";
    let mut job = user.command(&["up", RECIPE, "--ttl=15s", "--", "sh", "-ec", script])?;
    job.env("LD_PRELOAD", library).env("FAKETIME", "+2h").env("FAKETIME_DONT_FAKE_MONOTONIC", "1");
    let ended = job.output().await?;
    let (printed, notes) = (String::from_utf8(ended.stdout)?, String::from_utf8(ended.stderr)?);
    ensure!(ended.status.success() && notes.contains(&format!("{} {HIT}", spares[0])), "{printed}\n{notes}");
    let ahead =
        printed.lines().next().unwrap_or_default().parse::<i64>()? - reconcile::clock::now().as_second();
    ensure!(ahead > 3600, "the job's clock was only {ahead} s ahead");

    // The command ends with its standard input.
    let mut job = user.command(&["up", RECIPE, "--ttl=15s", "--", "cat"])?.stdin(Stdio::piped()).spawn()?;
    run.until(CLUSTER, &spares[1], "the job has it", |it| {
        it["metadata"]["labels"]["k0smotron.io/spare"] == "taken"
    })
    .await?;
    job.kill().await?;
    let killed = Instant::now();
    until_no_cluster_is_left(run).await?;
    ensure!(killed.elapsed().as_secs() < 300, "the spare has kept the keeper's time to live");
    Ok(())
}

/// The API server lets nobody change the time of a creation, so this writes to its etcd.
fn backdate(run: &TestRun, spare: &str, minutes: i64) -> Result<()> {
    let key = format!("/registry/k0smotron.io/clusters/{}/{spare}", run.namespace);
    let etcdctl = |args: &[&str]| {
        let mut command = std::process::Command::new(tools::path(Tool::Etcdctl)?);
        output(
            command
                .current_dir(run.bed.cluster.dir().join("etcd"))
                .arg("--endpoints=unix://client:0")
                .args(args),
        )
    };
    let mut stored: Value = serde_json::from_str(&etcdctl(&["get", "--print-value-only", &key])?)?;
    let created = reconcile::clock::now() - jiff::SignedDuration::from_mins(minutes);
    stored["metadata"]["creationTimestamp"] = json!(format!("{created:.0}"));
    stored["metadata"]["annotations"][api::time_to_live::DELETE_AFTER] = json!(format!("{}m", minutes + 10));
    etcdctl(&["put", &key, &stored.to_string()]).map(drop)
}

pub async fn each_spare_goes_to_one_job(run: &TestRun, user: &PlugIn<'_>) -> Result<()> {
    let (mut keeper, spares) = filled(run, user, 5, "10m").await?;
    keeper.kill().await?;
    // Two cores cannot start the other 45 clusters, so those get no pod, and their jobs give up.
    let _no_pods = run.provokes("", warnings::ANY);
    let metadata = json!({"name": "no-pods", "namespace": run.namespace});
    let quota = json!({"apiVersion": "v1", "kind": "ResourceQuota", "metadata": metadata, "spec": {"hard": {"pods": 0}}});
    run.apply(&[quota]).await?;
    let job = async |_| {
        let command = ["up", RECIPE, "--timeout=10s", "--", "kubectl", "create", "configmap", "mine"];
        let ended = user.command(&command)?.output().await?;
        let notes = String::from_utf8(ended.stderr)?;
        let cluster = notes.lines().find_map(|it| it.strip_prefix("Cluster ")?.split(' ').next());
        ensure!(ended.status.success() == notes.contains(HIT), "{notes}");
        Ok((cluster.with_context(|| notes.clone())?.to_owned(), ended.status.success()))
    };
    let ended = try_join_all((0..50).map(job)).await?;
    let hits: Vec<_> = ended.iter().filter(|(_, is_hit)| *is_hit).map(|(cluster, _)| cluster).collect();
    let clusters: BTreeSet<_> = ended.iter().map(|(cluster, _)| cluster).collect();
    ensure!(
        hits.len() == 5 && spares.iter().all(|it| hits.contains(&it)) && clusters.len() == 50,
        "{ended:?}"
    );
    kubectl(&run.kubeconfig(), &["delete", "resourcequota", "no-pods"]).await?;
    until_no_cluster_is_left(run).await
}
