//! Many jobs, some of which are killed, leave nothing in the API or on the node.

use std::collections::{BTreeMap, BTreeSet};
use std::os::unix::process::ExitStatusExt as _;
use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use e2e::pod_workers::IMAGE;
use futures::{StreamExt as _, stream};
use testbed::dice::Dice;
use testbed::image::BUSYBOX;

use crate::support::{PlugIn, TestRun, answer, kubectl};

const JOBS: u64 = 50;
const KILLED: usize = 10;
/// About as long as a job takes, in milliseconds.
const LATEST_KILL: u64 = 100_000;

pub async fn killed_jobs_leave_nothing(run: &TestRun, user: &PlugIn<'_>) -> Result<()> {
    let seed =
        std::env::var("K0SMOTRON_SEED").map_or_else(|_| Ok(reconcile::clock::seed()), |it| it.parse())?;
    run.log(&format!("jobs are killed at random: K0SMOTRON_SEED={seed}"));
    let (mut dice, mut kills) = (Dice::new(seed, 0), BTreeMap::new());
    while kills.len() < KILLED {
        kills.insert(dice.roll(JOBS), Duration::from_millis(dice.roll(LATEST_KILL)));
    }
    // On cgroup v1, a node's first BestEffort pod creates a cgroup for its QoS class, which stays.
    let first =
        ["run", "first", "--image", BUSYBOX, "--restart=Never", "--attach", "--rm", "--", "-c", "true"];
    kubectl(&run.kubeconfig(), &first).await?;
    let before = traces(run).await?;
    let each = stream::iter(0..JOBS).map(async |number| {
        let kill = kills.get(&number).copied();
        // Workers take most of the CPU, so only every third job and each killed one has one.
        let result = if kill.is_some() || number % 3 == 0 {
            job(user, kill).await
        } else {
            user.output(&[
                "up",
                "--ttl=20s",
                "--image",
                IMAGE,
                "--",
                "kubectl",
                "create",
                "namespace",
                "test",
            ])
            .await
            .map(drop)
        };
        run.log(&format!("job {number}, killed after {kill:?}: {result:?}"));
        result
    });
    let results: Vec<_> = each.buffer_unordered(3).collect().await;
    nothing_was_added(run, &before).await?;
    run.log("no object, volume, mount, cgroup or interface is left");
    results.into_iter().collect()
}

async fn job(user: &PlugIn<'_>, kill: Option<Duration>) -> Result<()> {
    let script = format!(
        "kubectl run test --image={BUSYBOX} -- -c 'sleep 1d'
        kubectl wait --for=condition=Ready pod/test --timeout=2m
        kubectl exec test -- nslookup kubernetes.default.svc.cluster.local
        sleep {}",
        kill.map_or(0, |_| LATEST_KILL)
    );
    let mut command =
        user.command(&["up", "--workers=1", "--ttl=20s", "--image", IMAGE, "--", "sh", "-ec", &script])?;
    let child = command.process_group(0).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn()?;
    if let Some(time) = kill {
        tokio::time::sleep(time).await;
        testbed::run::run(
            "kill",
            &["-KILL", "--", &format!("-{}", child.id().context("the job has ended")?)],
        )?;
    }
    let ended = child.wait_with_output().await?;
    let as_expected = if kill.is_some() { ended.status.signal() == Some(9) } else { ended.status.success() };
    ensure!(
        as_expected,
        "{}: {}",
        ended.status,
        String::from_utf8_lossy(&[ended.stderr, ended.stdout].concat())
    );
    Ok(())
}

/// The namespace's objects except events, the PVs, all restarts, and the node's pod folders, mounts, cgroups and
/// interfaces.
pub async fn traces(run: &TestRun) -> Result<BTreeSet<String>> {
    const ON_THE_NODE: &str =
        r#"ls "$0/kubelet/pods" /sys/class/net; cut -d' ' -f2 /proc/mounts; find /sys/fs/cgroup -type d"#;
    // A container that restarts also gets a new cgroup and a new mount, whose paths do not name its pod.
    const RESTARTS: &str = r#"-o=jsonpath={range .items[*]}{.metadata.name}{" has restarts: "}{.status.containerStatuses[*].restartCount}{"\n"}{end}"#;
    let restarts = kubectl(&run.kubeconfig(), &["get", "pods", "--all-namespaces", RESTARTS]).await?;
    let kinds =
        kubectl(&run.kubeconfig(), &["api-resources", "--namespaced", "--verbs=list,delete", "-o", "name"])
            .await?;
    let kinds: Vec<_> = kinds.lines().filter(|it| !it.starts_with("events")).chain(["pv"]).collect();
    let objects = kubectl(&run.kubeconfig(), &["get", &kinds.join(","), "-o", "name"]).await?;
    let on_the_node =
        testbed::run::run("sh", &["-ec", ON_THE_NODE, &run.bed.cluster.dir().to_string_lossy()])?;
    Ok(objects.lines().chain(on_the_node.lines()).chain(restarts.lines()).map(str::to_owned).collect())
}

pub async fn nothing_was_added(run: &TestRun, before: &BTreeSet<String>) -> Result<()> {
    answer("nothing is left", || async {
        let left = &traces(run).await? - before;
        ensure!(
            left.is_empty(),
            "{} are left, such as {:#?}",
            left.len(),
            left.iter().take(20).collect::<Vec<_>>()
        );
        Ok(())
    })
    .await
}
