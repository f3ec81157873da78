//! The upgrade by clusterctl from a release in `e2e/upgrade-from`, with pods and hosts (H-28, R-2).
//!
//! Scenario `from-base`. Run it through the stage `upgrade_whole`.

use std::path::PathBuf;

use anyhow::{Context as _, Result, ensure};
use e2e::bed::{self, NAMESPACE};
use e2e::progress::Progress;
use testbed::Cluster;

use crate::hosts::{BOOTSTRAP, CONTINUE, worker};
use crate::support::{CAPI_CLUSTER, Fleet, REMOTE_MACHINE, TestRun, costs, kubectl, settle};
use crate::{Hosted, template, warnings};

pub const NAME: &str = "from-base";
const JOINING: &str = "joining";

pub fn manager() -> Result<PathBuf> {
    let base = std::env::var_os("K0SMOTRON_MANAGER_BASE");
    Ok(base.context("set K0SMOTRON_MANAGER_BASE, or run hack/test upgrade_whole")?.into())
}

/// Installs the providers with the base manager.
pub async fn install(cluster: &Cluster, progress: &Progress) -> Result<()> {
    bed::install(cluster, &manager()?, progress).await
}

pub async fn pods_and_hosts_outlive_the_upgrade(run: &TestRun) -> Result<()> {
    // Earlier releases warn about a healthy cluster while it starts, so H-43 holds only from the upgrade on.
    let base_manager = run.provokes("", warnings::ANY);
    let (fleet, demo) = (Fleet::start(run).await?, Hosted::first());
    template::a_cluster_comes_up_from_the_template(run, &fleet, &demo).await?;
    run.apply(&worker(run, &fleet, &demo, JOINING, &std::fs::read_to_string(&fleet.key)?)?).await?;
    run.until_condition(REMOTE_MACHINE, JOINING, BOOTSTRAP, "Provisioning", &["running command 1"]).await?;
    let (before, former) = (pods_and_machines(run).await?, sizes_of_binaries()?);
    drop(base_manager);

    upgrade(run).await?;
    fleet.machine(1)?.exec(&format!("touch {CONTINUE}")).await?;
    run.until_true(REMOTE_MACHINE, JOINING, BOOTSTRAP).await?;
    let runs = fleet.machine(1)?.exec("cat /var/lib/first-command").await?.lines().count();
    ensure!(runs == 1, "the first command ran {runs} times");
    settle(run, &[]).await?;
    ensure!(
        sizes_of_binaries()?.iter().all(|size| !former.contains(size)),
        "a manager runs the same binary as before; this scenario needs a test bed without providers"
    );
    let after = pods_and_machines(run).await?;
    ensure!(after == before, "pods and Machines have changed from\n{before}\nto\n{after}");
    run.log("the new managers have completed a bootstrap of the base, and restarted nothing");

    run.start_deletion(CAPI_CLUSTER, &demo.name).await?;
    run.until_deleted(CAPI_CLUSTER, &demo.name).await?;
    for host in 0..2 {
        let left = fleet
            .machine(host)?
            .try_exec("ls -A /var/lib/k0s; ls -d /etc/k0s.token /etc/k0smotron/run")
            .await?;
        ensure!(left.stdout.trim().is_empty(), "files are left on host {host}: {}", left.stdout);
    }
    run.log("they have cleaned the hosts of the base");
    fleet.stop().await
}

pub async fn upgrade(run: &TestRun) -> Result<()> {
    let state = run.bed.cluster.state().to_owned();
    tokio::task::spawn_blocking(move || bed::upgrade(&Cluster::attach(&state)?)).await??;
    testbed::cluster_api::available(&run.bed.cluster, NAMESPACE).await
}

pub async fn pods_and_machines(run: &TestRun) -> Result<String> {
    let columns = "custom-columns=NAME:.metadata.name,UID:.metadata.uid,RESTARTS:.status.containerStatuses[*].restartCount";
    kubectl(&run.kubeconfig(), &["get", "pods,machines.cluster.x-k8s.io", "-o", columns]).await
}

/// Both releases have the same image name and may have the same version.
fn sizes_of_binaries() -> Result<Vec<u64>> {
    costs()?.iter().map(|it| Ok(std::fs::metadata(format!("/proc/{}/exe", it.pid))?.len())).collect()
}
