//! `kubectl k0smotron` as developers and CI jobs use it, with no other role than `edit`.
//!
//! Scenario `plug-in`.
//!
//! Scenario `interrupted`: jobs that get signals.

use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::Stdio;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use api::time_to_live::DELETE_AFTER;
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::process::{Child, ChildStdin};

use crate::support::{
    CLUSTER, PlugIn, TIMEOUT, TestRun, answer, kubectl, name, runs_all_variants, signal,
    with_the_manager_killed,
};

pub const INTERRUPTED: &str = "interrupted";

/// Shorter ones could not be extended in time on a busy machine.
const TIME_TO_LIVE: Duration = Duration::from_secs(40);

pub async fn serves_jobs_and_developers(run: &TestRun) -> Result<()> {
    let plug_in = &PlugIn::with_role(run, "edit").await?;
    a_job_gets_its_exit_code_and_leaves_nothing(run, plug_in).await?;
    if !runs_all_variants() {
        return a_developer_uses_a_cluster(run, plug_in).await;
    }
    tokio::try_join!(
        the_cluster_of_a_killed_job_ends(run, plug_in),
        a_developer_uses_a_cluster(run, plug_in)
    )?;
    Ok(())
}

/// A healthy cluster of Cluster API has no findings.
pub async fn describe_shows_a_healthy_cluster(run: &TestRun, cluster: &str, kinds: &[&str]) -> Result<()> {
    let plug_in = PlugIn::of_administrator(run);
    let (shown, took) = answer("describe has no findings", || async {
        let began = Instant::now();
        let shown = plug_in.output(&["describe", cluster]).await?;
        ensure!(
            kinds.iter().all(|kind| shown.contains(&format!("─{kind} "))) && !shown.contains("why:"),
            "{shown}"
        );
        Ok((shown, began.elapsed()))
    })
    .await?;
    run.log(&format!("describe took {took:.1?} (target: 1s):\n{}", shown.trim_end()));
    Ok(())
}

async fn a_job_gets_its_exit_code_and_leaves_nothing(run: &TestRun, plug_in: &PlugIn<'_>) -> Result<()> {
    let (out, notes) =
        plug_in.ends_with(7, &["up", "--", "sh", "-c", "kubectl get namespaces && exit 7"]).await?;
    ensure!(out.starts_with("NAME") && out.contains("kube-system") && !out.contains("k0smotron"), "{out}");
    let cluster = notes.lines().find_map(|it| it.strip_prefix("Cluster ")?.split(' ').next());
    let cluster = cluster.context("the cluster is not named")?;
    // Its time to live is longer than this waits.
    run.until_deleted(CLUSTER, cluster).await?;
    nothing_is_left(run, cluster).await?;
    let files = std::fs::read_dir(plug_in.home()?)?.flatten().map(|it| it.path());
    let left: Vec<_> = files.filter(|it| it.extension().is_some_and(|it| it == "kubeconfig")).collect();
    ensure!(left.is_empty(), "{left:?} are left");
    run.log(&format!("up ran a command, returned its exit code and left nothing:\n{}", notes.trim_end()));
    Ok(())
}

/// `up` whose command has begun. The command ends when its input is dropped.
async fn running_job(
    plug_in: &PlugIn<'_>,
    cluster: &str,
    ttl: Duration,
) -> Result<(Child, Option<ChildStdin>)> {
    let time = format!("--ttl={}s", ttl.as_secs());
    let mut job = plug_in.command(&["up", cluster, &time, "--", "sh", "-c", "echo running; exec cat"])?;
    let mut job = job.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn()?;
    let input = job.stdin.take();
    let first = BufReader::new(job.stdout.take().context("no output")?).lines().next_line().await?;
    ensure!(first.as_deref() == Some("running"), "the command has not begun");
    Ok((job, input))
}

async fn is_kept(run: &TestRun, cluster: &str) -> Result<bool> {
    let found = run.get(CLUSTER, cluster).await?;
    Ok(name(&found) == cluster && found["metadata"]["deletionTimestamp"].is_null())
}

async fn the_cluster_of_a_killed_job_ends(run: &TestRun, plug_in: &PlugIn<'_>) -> Result<()> {
    let first_time_is_over = tokio::time::sleep(TIME_TO_LIVE * 5 / 4);
    let (mut job, _input) = running_job(plug_in, "killed-job", TIME_TO_LIVE).await?;
    first_time_is_over.await;
    ensure!(is_kept(run, "killed-job").await?, "it was not extended");
    job.kill().await?;
    let killed = Instant::now();
    run.until_deleted(CLUSTER, "killed-job").await?;
    nothing_is_left(run, "killed-job").await?;
    run.log(&format!(
        "a job outlived its time to live of {TIME_TO_LIVE:?}; {:.0?} after it was killed nothing is left",
        killed.elapsed()
    ));
    Ok(())
}

/// It belongs to the long run, because no other scenario can do without the manager for so long.
pub async fn interrupted_jobs_leave_nothing(shared: &TestRun) -> Result<()> {
    let run = &shared.within(INTERRUPTED, shared.bed.k0s.clone())?;
    run.apply(&[json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": INTERRUPTED}})]).await?;
    let plug_in = &PlugIn::with_role(run, "edit").await?;
    for (name, code) in [("TERM", 143), ("INT", 130)] {
        let cluster = &name.to_lowercase();
        let (mut job, _input) = running_job(plug_in, cluster, Duration::from_hours(1)).await?;
        signal(name, job.id().context("the job has ended")?)?;
        let status = tokio::time::timeout(TIMEOUT, job.wait()).await??;
        ensure!(status.code() == Some(code), "after SIG{name} it has ended with {status}");
        ensure!(!is_kept(run, cluster).await?, "the cluster is left after SIG{name}");
        nothing_is_left(run, cluster).await?;
    }
    run.log("SIGTERM and SIGINT end the command, and its cluster is deleted");

    let (mut job, _input) = running_job(plug_in, "killed", TIME_TO_LIVE).await?;
    job.kill().await?;
    with_the_manager_killed(run, async {
        tokio::time::sleep(TIME_TO_LIVE * 5 / 4).await;
        ensure!(is_kept(run, "killed").await?, "the cluster was deleted while no manager was running");
        Ok(())
    })
    .await?;
    run.until_deleted(CLUSTER, "killed").await?;
    nothing_is_left(run, "killed").await?;
    run.log("a job and the manager were killed, and the next manager has deleted the overdue cluster");
    Ok(())
}

async fn a_developer_uses_a_cluster(run: &TestRun, plug_in: &PlugIn<'_>) -> Result<()> {
    let printed = plug_in.output(&["up", "mine"]).await?;
    let path = Path::new(printed.trim_end());
    ensure!(path.metadata()?.permissions().mode() & 0o777 == 0o600, "others can read {printed}");
    let (_, refusal) = plug_in.ends_with(1, &["up", "mine"]).await?;
    ensure!(refusal.contains("the name mine is taken"), "{refusal}");
    // On a busy machine the API may have answered too late for `up`, which then recommends `connect`.
    plug_in.output(&["connect", "mine", "--", "kubectl", "create", "namespace", "note"]).await?;
    let forwarded = "grep -q 127.0.0.1 $KUBECONFIG && kubectl get namespace note";
    plug_in.output(&["connect", "mine", "--port-forward", "--", "sh", "-c", forwarded]).await?;
    ensure!(
        plug_in.output(&["kubeconfig", "mine"]).await?.contains("server: https://kmc-mine."),
        "wrong kubeconfig"
    );

    let archive = plug_in.output(&["support-bundle", "mine"]).await?;
    let content = std::process::Command::new("tar")
        .arg("-xvzOf")
        .arg(plug_in.home()?.join(archive.trim_end()))
        .output()?;
    let (files, content) = (String::from_utf8(content.stderr)?, String::from_utf8(content.stdout)?);
    for file in [
        "k0smotron.io/Cluster/mine.yaml",
        "Secret/mine-ca.yaml",
        "events.yaml",
        "logs/kmc-mine-0/controller.log",
    ] {
        ensure!(files.contains(file), "{file} is not among\n{files}");
    }
    // This is how PEM begins in base64.
    ensure!(!content.contains("LS0tLS1CRUdJ") && !content.contains("PRIVATE KEY"), "the bundle has a key");

    let described: Value = serde_json::from_str(&plug_in.output(&["describe", "mine", "-o", "json"]).await?)?;
    ensure!(described["cluster"]["name"] == "mine", "{described}");
    let mut watch = plug_in.command(&["describe", "mine", "--watch"])?.stdout(Stdio::piped()).spawn()?;
    let mut lines = BufReader::new(watch.stdout.take().context("no output")?).lines();
    let mut until_it_shows = async |part: &str| {
        while !lines.next_line().await?.context("describe --watch has ended")?.contains(part) {}
        anyhow::Ok(())
    };
    tokio::time::timeout(TIMEOUT, until_it_shows("Cluster")).await??;
    let _mistake = run.provokes("mine", &["InvalidDeleteAfter"]);
    run.annotate(CLUSTER, "mine", DELETE_AFTER, "soon").await?;
    tokio::time::timeout(TIMEOUT, until_it_shows("soon"))
        .await
        .context("describe --watch misses a change")??;
    watch.kill().await?;

    let notes = plug_in.ends_with(0, &["down", "mine"]).await?.1;
    ensure!(!path.exists() && notes.ends_with("Cluster mine is deleted.\n"), "{notes}");
    nothing_is_left(run, "mine").await?;
    run.log("up, connect, kubeconfig, support-bundle and down work with the role edit");
    Ok(())
}

pub async fn nothing_is_left(run: &TestRun, cluster: &str) -> Result<()> {
    answer(&format!("nothing of {cluster} is left"), || async {
        let (kinds, labels) = ("statefulset,pod,service,configmap,secret,pvc", format!("cluster={cluster}"));
        let left = kubectl(&run.kubeconfig(), &["get", kinds, "-l", &labels, "-o", "name"]).await?;
        ensure!(left.trim().is_empty(), "{left}");
        Ok(())
    })
    .await
}
