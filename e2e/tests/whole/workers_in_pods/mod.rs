//! `kubectl k0smotron up --workers` with real k0s, in a management network that checks source addresses.
//!
//! Scenario `workers`. Steps: `refusal`, `tutorial` (its jobs and a keeper, with the plugin's image), `failure`,
//! `metrics` (namespaces are deleted as a worker comes and goes), `spare`, `helm` (the chart of `helm create`); `up`,
//! `load`, `traffic`, `conformance`, `down`; `many`, with fifty jobs.

mod kept;
mod many;
mod plugin_image;
mod suites;
mod tutorial;

use anyhow::{Result, bail, ensure};
use e2e::pod_workers::{self, IMAGE};
use serde_json::json;
use testbed::cluster::network::{BRIDGE, POD_SUBNET, TABLE};

use crate::recovery::snapshots::steps;
use crate::support::{CLUSTER, PlugIn, TestRun};

pub const NAME: &str = "workers";
pub const STEPS: &str = "refusal,tutorial,failure,metrics,spare,helm,up,load,traffic,conformance,down,many";

pub async fn serve_ci_jobs(shared: &TestRun) -> Result<()> {
    let run = &shared.within(NAME, shared.bed.k0s.clone())?;
    let registry = pod_workers::serve(&run.bed.cluster, &run.bed.k0s).await?;
    pod_workers::import_recommended(&run.bed.cluster, &run.bed.k0s)?;
    pod_workers::recommend(&run.bed.cluster, pod_workers::RECOMMENDED)?;
    let _checks = SourceChecks::start()?;
    enforce(run, "privileged").await?;
    let user = &PlugIn::with_role(run, "edit").await?;
    let step = async |name: &str| match name {
        "refusal" => refusals_name_their_remedy(run, user).await,
        "tutorial" => tutorial::jobs_pass_and_leave_nothing(run).await,
        "failure" => tutorial::a_failed_job_leaves_its_logs(run, user).await,
        "metrics" => suites::namespaces_are_deleted_as_workers_come_and_go(run, user).await,
        "spare" => suites::a_spare_has_the_keepers_images(run, user).await,
        "helm" => suites::helms_own_chart_passes(run, user, &registry).await,
        "up" => kept::is_whole_at_once(run, user).await,
        "load" => kept::archives_are_loaded_or_refused(run, user).await,
        "traffic" => kept::pods_reach_each_other(run, user).await,
        "conformance" => kept::passes_the_conformance_tests(run, user, &registry).await,
        "down" => kept::leaves_nothing(run, user).await,
        "many" => many::killed_jobs_leave_nothing(run, user).await,
        _ => bail!("K0SMOTRON_ONLY: there is no step {name}; use {STEPS}"),
    };
    steps(run, STEPS, step).await?;
    pod_workers::recommend(&run.bed.cluster, "")
}

async fn enforce(run: &TestRun, level: &str) -> Result<()> {
    let metadata = json!({"name": NAME, "labels": {"pod-security.kubernetes.io/enforce": level}});
    run.apply(&[json!({"apiVersion": "v1", "kind": "Namespace", "metadata": metadata})]).await
}

async fn refusals_name_their_remedy(run: &TestRun, user: &PlugIn<'_>) -> Result<()> {
    enforce(run, "baseline").await?;
    let refusal = user.ends_with(1, &["up", "--workers=1", "--image", IMAGE]).await?.1;
    enforce(run, "privileged").await?;
    ensure!(
        refusal.contains("needs privileged pods") && refusal.contains("violates PodSecurity"),
        "{refusal}"
    );
    for memory in ["4GB", "512"] {
        let refusal = user.ends_with(1, &["up", "--workers=1", "--worker-memory", memory]).await?.1;
        ensure!(refusal.contains("--worker-memory must"), "{refusal}");
    }
    ensure!(run.list(CLUSTER, "").await?.is_empty(), "a cluster was created");
    Ok(())
}

/// While it exists, the management network drops foreign sources and destinations, and the usual tunnels.
struct SourceChecks;

impl SourceChecks {
    fn start() -> Result<Self> {
        let rules = format!(
            "table ip {TABLE} {{ chain sources {{
                type filter hook prerouting priority raw
                iifname {BRIDGE} ip saddr != {POD_SUBNET} counter drop
                iifname {BRIDGE} ip daddr != 10.208.0.0/13 drop
                iifname {BRIDGE} ip protocol 4 drop
                iifname {BRIDGE} udp dport 4789 drop
            }}; }}"
        );
        testbed::run::run("nft", &[&rules]).map(|_| Self)
    }
}

impl Drop for SourceChecks {
    fn drop(&mut self) {
        let _ = testbed::run::run(
            "nft",
            &[&format!("flush chain ip {TABLE} sources; delete chain ip {TABLE} sources")],
        );
    }
}
