//! The whole-system test: complete clusters, from `clusterctl init` to the deletion of the last object, on one test
//! bed.
//!
//! It is a single test, because each scenario uses the results of the former ones, and starting a test bed takes a
//! minute. Scenarios that do not disturb each other run at the same time.
#![allow(clippy::unwrap_used, clippy::print_stderr, reason = "a test")]

mod etcd;
mod hosts;
mod joining;
mod machines;
mod rights;
mod shown;
mod silence;
mod storage;
mod support;
mod template;
mod troubles;

use std::time::Duration;

use anyhow::{Result, bail};
use e2e::demo::Demo;
use machines::OnMachines;
use storage::Storages;
use support::{Fleet, TestRun};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn clusters_live_and_die_as_their_users_expect() -> Result<()> {
    let scenario = std::env::var("K0SMOTRON_SCENARIO").unwrap_or_default();
    let run = TestRun::start().await?;
    match scenario.as_str() {
        "" => Box::pin(all_scenarios(&run)).await?,
        "hosted" => Box::pin(hosted(&run)).await?,
        "machines" => Box::pin(on_machines(&run)).await?,
        "two-controllers" => Box::pin(two_controllers(&run)).await?,
        other => {
            bail!("K0SMOTRON_SCENARIO={other}: use `hosted`, `machines` or `two-controllers`, or unset it")
        }
    }
    rights::no_manager_lacks_a_right(&run)
}

/// One after the other: with a dozen API servers on two cores, gaps between writes would say nothing about the managers.
async fn all_scenarios(run: &TestRun) -> Result<()> {
    Box::pin(hosted(run)).await?;
    Box::pin(on_machines(run)).await?;
    if testbed::is_long_run() {
        Box::pin(two_controllers(run)).await?;
    }
    rights::no_manager_lacks_a_right_and_none_has_one_that_it_never_uses(run).await
}

async fn hosted(run: &TestRun) -> Result<()> {
    let fleet = Fleet::start(run, 2).await?;
    let demo = Demo { name: "first".into(), namespace: "default".into() };

    template::a_cluster_comes_up_from_the_template(run, &fleet, &demo).await?;
    shown::clusterctl_and_kubectl_show_a_healthy_cluster(run, &demo).await?;
    template::pods_logs_exec_and_services_work_through_the_hosted_control_plane(run, &demo).await?;
    let storages = Storages::come_up(run).await?;
    storages.keep_their_data(run).await?;
    template::the_pods_of_k0s_are_ready_and_names_resolve(run, &demo).await?;
    silence::settled_clusters_cost_no_request_and_a_restart_writes_nothing(run, window()).await?;

    tokio::try_join!(
        troubles::hosted_clusters_report_their_errors_and_recover(run),
        joining::a_worker_joins_by_hand_with_a_token(run, &fleet),
    )?;

    // The scenario with errors of a host mostly waits, so scenarios of control planes run at the same time.
    let control_planes = async {
        storages.delete(run).await?;
        // The first scenario is a part of the second one, in which the manager is also killed.
        if testbed::is_long_run() {
            etcd::a_hosted_etcd_grows_shrinks_and_recovers_while_a_client_writes(run).await?;
        }
        etcd::a_hosted_etcd_survives_while_its_manager_is_killed_repeatedly(run).await
    };
    tokio::try_join!(
        control_planes,
        hosts::the_errors_of_a_host_are_reported_and_it_recovers(run, &fleet, &demo)
    )?;

    template::a_deleted_cluster_leaves_nothing_and_its_host_joins_another(run, &fleet, &demo).await?;
    fleet.stop().await
}

async fn on_machines(run: &TestRun) -> Result<()> {
    let fleet = Fleet::start(run, machines::hosts()).await?;
    let on_machines = OnMachines::comes_up(run, &fleet.machines).await?;
    let silence = silence::settled_clusters_cost_no_request_and_a_restart_writes_nothing(run, window());
    on_machines.explain_failure(silence).await?;
    on_machines.changes_and_is_deleted().await?;
    fleet.stop().await
}

async fn two_controllers(run: &TestRun) -> Result<()> {
    let fleet = Fleet::start(run, 3).await?;
    machines::two_controllers_without_kubelets(run, &fleet.machines).await?;
    fleet.stop().await
}

/// How long settled clusters are watched: longer than all timers of up to a minute.
fn window() -> Duration {
    Duration::from_secs(if testbed::is_long_run() { 300 } else { 60 })
}
