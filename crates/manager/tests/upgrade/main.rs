//! The upgrade from a release in `e2e/upgrade-from`, and the way back to one that knows the record of features (H-22, H-28).
//!
//! Both managers are real binaries with their own CRDs, roles and webhooks. API servers and members of etcd are real too.
//! Kubelets, hosts, k0s and Cluster API are played by the simulators of the controllers' own tests.
#![allow(clippy::unwrap_used, clippy::print_stderr, reason = "a test")]

mod allowed;
mod bed;
mod hosted;
mod labels;
mod machines;
mod managers;
mod operations;
mod snapshot;

#[path = "../../../k0s-control-plane/tests/machines/actor.rs"]
mod actor;
#[path = "../../../k0s-control-plane/tests/machines/autopilot.rs"]
mod autopilot;
#[allow(dead_code, reason = "shared with other tests")]
#[path = "../../../hosted/tests/hosted/etcds.rs"]
mod etcds;
#[allow(dead_code, reason = "shared with other tests")]
#[path = "../../../k0s-control-plane/tests/machines/objects.rs"]
mod objects;
#[allow(dead_code, reason = "shared with other tests")]
#[path = "../../../hosted/tests/hosted/world.rs"]
mod world;

use std::env;
use std::process::Command;
use std::sync::Arc;
use std::time::Instant;

use anyhow::{Context as _, Result, ensure};
use testbed::tools::{self, Files, Tool};

use bed::Bed;
use managers::Release;

/// Set in the process that has its own network, to the part of the test that it runs.
const ISOLATED: &str = "K0SMOTRON_TEST_IS_ISOLATED";
/// The part in which the base has begun operations. It needs clusters of its own only if there is no way back to the base.
const UNDER_WAY: &str = "under-way";
const SETTLED: &str = "settled";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_upgrade_and_the_way_back_restart_no_pod_and_replace_no_machine() -> Result<()> {
    let base =
        env::var("K0SMOTRON_MANAGER_BASE").context("set K0SMOTRON_MANAGER_BASE, or run hack/test upgrade")?;
    let (base, new) = (Release::of("base", &base)?, Release::of("new", env!("CARGO_BIN_EXE_manager"))?);
    let Ok(part) = env::var(ISOLATED) else {
        again_in_a_network_namespace(SETTLED)?;
        return if base.records_features() { Ok(()) } else { again_in_a_network_namespace(UNDER_WAY) };
    };
    // The provisioner of volumes cannot move between threads.
    tokio::task::LocalSet::new().run_until(Box::pin(upgrade(&base, &new, &part))).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs KUBERNETES_NEXT; run sudo hack/test next_kubernetes"]
async fn long_run_an_upgrade_of_the_management_cluster_changes_nothing() -> Result<()> {
    if env::var_os(ISOLATED).is_none() {
        return again_in_a_network_namespace(SETTLED);
    }
    let release = Release::of("new", env!("CARGO_BIN_EXE_manager"))?;
    tokio::task::LocalSet::new().run_until(Box::pin(under_running_clusters(release))).await
}

async fn under_running_clusters(release: Release) -> Result<()> {
    let mut bed = Box::pin(Bed::with_clusters_of(&release)).await?;
    let (before, position) = (bed.snapshot().await?, bed.audit_position()?);
    let former = bed.world.admin.apiserver_version().await?;
    Arc::get_mut(&mut bed.world.server).context("the API server is shared")?.upgrade().await?;
    let version = bed.world.admin.apiserver_version().await?;
    ensure!(version.minor != former.minor, "KUBERNETES_NEXT has {}", version.git_version);
    bed.settles().await?;
    // A new manager looks at every object, with the defaults that the new API server adds.
    bed.manager.stop();
    bed.manager.start(&bed.world, &release).await?;
    bed.settles().await?;
    let mut changes = snapshot::changes(&before, &bed.snapshot().await?);
    // The management cluster is also a workload cluster here, and its control plane reports the outage.
    changes
        .retain(|it| it.object.1 != "topology" || !it.path.starts_with("/status") && it.object.0 != "events");
    // Kubernetes adds conditions of its own to these.
    changes
        .retain(|it| it.object.0 != "persistentvolumeclaims" || !it.path.starts_with("/status/conditions/"));
    let mut writes = bed.writes_since(&position)?;
    // An API server that is starting refuses requests.
    writes.retain(|it| it.code < 400);
    writes.retain(|it| it.namespace != "topology" || it.subresource != "status" && it.resource != "events");
    let findings = allowed::findings(&release, &writes, &changes);
    ensure!(findings.is_empty(), "after the upgrade to {}: {findings:#?}", version.git_version);
    Ok(())
}

async fn upgrade(base: &Release, new: &Release, part: &str) -> Result<()> {
    let mut bed = Box::pin(Bed::with_clusters_of(base)).await?;
    if part == UNDER_WAY {
        return Box::pin(operations::are_completed_by_another_release(&mut bed, base, new)).await;
    }
    // The base leaves the controller as it is, and so must the new release.
    let flag =
        serde_json::json!({"k0sConfigSpec": {"k0s": {"spec": {"api": {"extraArgs": {"event-ttl": "30m"}}}}}});
    bed.actors[1].objects.patch("K0sControlPlane", "cp", serde_json::json!({"spec": flag})).await?;
    bed.settles().await?;
    let mut findings = Box::pin(switch(&mut bed, base, new)).await?;
    if base.records_features() {
        for release in [base, new, base] {
            findings.extend(Box::pin(switch(&mut bed, base, release)).await?);
        }
        Box::pin(operations::are_completed_by_another_release(&mut bed, base, new)).await?;
        findings.extend(Box::pin(switch(&mut bed, base, base)).await?);
    }
    ensure!(
        findings.is_empty(),
        "allowed.rs does not list {} of the writes and changes above",
        findings.len()
    );
    Ok(())
}

/// Gives settled clusters to a release, and returns what that does although it may not.
async fn switch(bed: &mut Bed, base: &Release, release: &Release) -> Result<Vec<String>> {
    let began = Instant::now();
    bed.manager.stop();
    let (before, position) = (bed.snapshot().await?, bed.audit_position()?);
    bed.manager.start(&bed.world, release).await?;
    let settled = bed.settles().await;
    let after = bed.snapshot().await?;
    let changes = snapshot::changes(&before, &after);
    let mut writes = bed.writes_since(&position)?;
    if release.name == "new" {
        writes.retain(|it| !allowed::is_for_new_webhook(base, it) && !allowed::is_against_uninstalling(it));
    }
    eprintln!("the {} manager has taken over in {:.0?}", release.name, began.elapsed());
    let mut findings = allowed::findings(base, &writes, &changes);
    if release.name == "new" {
        findings.extend(labels::findings(&after));
    }
    for finding in &findings {
        eprintln!("  not allowed: {finding}");
    }
    settled.map(|()| findings)
}

/// There the ports 443 and 6443 are free, and the addresses of simulated hosts lead nowhere. Nothing can be downloaded
/// there either.
fn again_in_a_network_namespace(part: &str) -> Result<()> {
    testbed::debian::require_root()?;
    tools::ensure(&[Tool::Etcd, Tool::KubeApiserver, Tool::KubeControllerManager])?;
    tools::ensure(&[Tool::HostedEtcd, Tool::HostedEtcdctl])?;
    tools::files(Files::ClusterApi)?;
    tools::files(Files::GatewayApi)?;
    let status = Command::new("setpriv")
        .args([
            "--pdeathsig",
            "KILL",
            "unshare",
            "--net",
            "sh",
            "-ec",
            "ip link set lo up; exec \"$@\"",
            "sh",
        ])
        .arg(env::current_exe()?)
        .args(env::args_os().skip(1))
        .env(ISOLATED, part)
        .status()?;
    ensure!(status.success(), "the test has failed in its network namespace");
    Ok(())
}
