//! Flux's helm-controller installs a cluster that takes longer than its default timeout, with the manual's HelmRelease.

use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use e2e::pool::Pool;
use e2e::run::output;
use serde_json::json;
use testbed::control_plane::apply_crds;
use testbed::process::{Guard, Lifetime, Program};

use super::controllers::{FLEET, Flux};
use crate::platform::k0rdent::{self, REMOTE};
use crate::support::{Kind, TestRun, manual};

const RELEASE: Kind = ("helm.toolkit.fluxcd.io", "v2", "HelmRelease", "helmreleases");
/// Flux waits for five minutes unless it is told otherwise.
const LATE: Duration = Duration::from_secs(320);

/// The source folder of helm-controller, with the program of that name in it.
pub fn controller_folder() -> Option<PathBuf> {
    std::env::var_os("K0SMOTRON_HELM_CONTROLLER").map(PathBuf::from)
}

/// The worker is late, because its SSH key is.
pub async fn waits_for_a_slow_cluster(run: &TestRun, pool: &Pool) -> Result<()> {
    let source = controller_folder().context("set K0SMOTRON_HELM_CONTROLLER")?;
    let flux = Flux::start(run).await?;
    apply_crds(&run.client, &testbed::yaml::read_dir(&source.join("config/crd/bases"))?).await?;
    let program = Program::new("helm-controller", &source.join("helm-controller"), Lifetime::ThisProcess)
        .args(["--metrics-addr=0", "--health-addr=0", "--graceful-shutdown-timeout=1s"])
        .env("KUBECONFIG", run.bed.cluster.kubeconfig())
        .env("HOME", run.folder("home")?)
        .env("NO_PROXY", "*");
    let _controller = Guard(program.start(&run.folder(&run.namespace)?)?);

    let charts = flux.git.folder.join(FLEET).join("charts");
    std::fs::create_dir_all(&charts)?;
    output("cp", &["-R", &k0rdent::cluster_chart().to_string_lossy(), &charts.to_string_lossy()])?;
    flux.push(FLEET).await?;
    let text = manual::blocks("docs/operate/gitops.md", "Clusters as HelmReleases", "yaml not-kubernetes")?;
    let mut spec = testbed::yaml::objects(&text.replace("flux-system", &run.namespace))?[0]["spec"].take();
    spec["values"] = k0rdent::values(run, pool)?;
    let _key_is_missing = run.provokes(REMOTE, &["SSHKeyMissing"]);
    run.apply(&[flux.object(RELEASE, REMOTE, &spec)]).await?;

    // Flux writes `lastAttemptedReleaseAction` only when the action has ended.
    let installs =
        |it: &serde_json::Value| it["status"]["conditions"].to_string().contains("Running 'install' action");
    run.until(RELEASE, REMOTE, "it installs", installs).await?;
    tokio::time::sleep(LATE).await;
    let waiting = run.get(RELEASE, REMOTE).await?;
    let is_undecided =
        !e2e::demo::condition(&waiting, "Ready") && waiting["status"]["installFailures"] == json!(null);
    ensure!(is_undecided, "Flux has not waited: {:#}", waiting["status"]);
    k0rdent::create_the_ssh_key(run, pool).await?;
    run.until_true(RELEASE, REMOTE, "Ready").await?;
    k0rdent::the_worker_is_ready(run).await?;
    run.delete(RELEASE, REMOTE).await?;
    k0rdent::its_name_and_host_are_free(run, pool).await
}
