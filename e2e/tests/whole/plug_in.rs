//! `kubectl k0smotron` as developers and CI jobs use it, with no other role than `edit`.

use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::Stdio;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use tokio::io::{AsyncBufReadExt as _, BufReader};

use crate::support::{CLUSTER, PlugIn, TestRun, answer, kubectl, name};

/// Shorter ones could not be extended in time on a busy machine.
const TIME_TO_LIVE: Duration = Duration::from_secs(40);

pub async fn serves_jobs_and_developers(run: &TestRun) -> Result<()> {
    let plug_in = &PlugIn::with_role(run, "edit").await?;
    a_job_gets_its_exit_code_and_leaves_nothing(run, plug_in).await?;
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
    let cluster = notes.split_whitespace().nth(1).context("the cluster is not named")?;
    // Its time to live is longer than this waits.
    run.until_deleted(CLUSTER, cluster).await?;
    nothing_is_left(run, cluster).await?;
    let files = std::fs::read_dir(plug_in.home()?)?.flatten().map(|it| it.path());
    let left: Vec<_> = files.filter(|it| it.extension().is_some_and(|it| it == "kubeconfig")).collect();
    ensure!(left.is_empty(), "{left:?} are left");
    run.log(&format!("up ran a command, returned its exit code and left nothing:\n{}", notes.trim_end()));
    Ok(())
}

async fn the_cluster_of_a_killed_job_ends(run: &TestRun, plug_in: &PlugIn<'_>) -> Result<()> {
    let time = format!("--ttl={}s", TIME_TO_LIVE.as_secs());
    // The command ends when this test closes its input.
    let mut job =
        plug_in.command(&["up", "killed-job", &time, "--", "sh", "-c", "echo running; exec cat"])?;
    let mut job = job.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn()?;
    let first_time_is_over = tokio::time::sleep(TIME_TO_LIVE * 5 / 4);
    let _input = job.stdin.take();
    let first = BufReader::new(job.stdout.take().context("no output")?).lines().next_line().await?;
    ensure!(first.as_deref() == Some("running"), "the command has not begun");
    first_time_is_over.await;
    let cluster = run.get(CLUSTER, "killed-job").await?;
    ensure!(
        name(&cluster) == "killed-job" && cluster["metadata"]["deletionTimestamp"].is_null(),
        "it was not extended"
    );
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
