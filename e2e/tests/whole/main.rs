//! The whole-system test: complete clusters, from `clusterctl init` to the deletion of the last object, on one test
//! bed.
//!
//! It is a single test, because each scenario uses the results of the former ones, and starting a test bed takes a
//! minute. Scenarios that do not disturb each other run at the same time.
//!
//! Scenario `smoke`: one hosted cluster with a worker.
//!
//! Scenario `daily`: what CI runs. A hosted cluster and one on machines come up with workers, outlive an upgrade of the
//! managers, and are deleted.
//!
//! Scenario `hosted`: the shipped template with a worker, each storage, and etcd faults.
//!
//! Scenario `machines`: a K0sControlPlane's life.
//!
//! Scenario `upgrade`: upgrades of the providers.
//!
//! Scenario `faults`: killed managers and stale caches.
#![allow(clippy::unwrap_used, clippy::print_stderr, reason = "a test")]

mod availability;
mod catalogue;
mod charts;
mod ci_clusters;
mod clouds;
mod components;
mod copies;
mod databases;
mod docker;
mod drill;
mod dual_stack;
mod etcd;
mod from_base;
mod from_go;
mod hosting;
mod hosts;
mod jobs;
mod joining;
mod kubernetes;
mod long;
mod machines;
mod mistakes;
mod observed;
mod old_etcd;
mod one_address;
mod operations;
mod platform;
mod plug_in;
mod private_images;
mod recovery;
mod restricted;
mod rights;
mod security;
mod shown;
mod silence;
mod sites;
mod standalone;
mod storage;
mod support;
mod teams;
mod template;
mod trials;
mod troubles;
mod unpacked;
mod versions;
mod warnings;
mod workers_in_pods;

use anyhow::Result;
use e2e::demo::Demo;
use machines::{OnMachines, Operation};
use silence::{an_upgrade_of_the_managers_writes_nothing, settled_clusters_cost_no_request};
use sites::OnSite;
use storage::Storages;
use support::{FaultyManager, Fleet, TestRun, with_other_namespaces_left_alone};
use tokio::sync::oneshot;
use tokio::try_join;

/// The kinds that `kubectl k0smotron describe` must show for a control plane on machines.
const PARTS_ON_MACHINES: [&str; 3] = ["K0sControlPlane", "MachineDeployment", "Machine"];

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn clusters_live_and_die_as_their_users_expect() -> Result<()> {
    long::no_scenario_is_forgotten()?;
    let run = TestRun::start().await?;
    if support::scenario() == recovery::velero::NAME {
        return Box::pin(recovery::velero::clusters_outlive_their_management_cluster(run)).await;
    }
    if support::scenario() == recovery::snapshots::LOST_MANAGEMENT {
        return Box::pin(recovery::snapshots::a_bucket_and_a_key_are_enough(run)).await;
    }
    let result = Box::pin(chosen_scenarios(&run)).await;
    // They may explain a failure, so they are printed after one, too.
    let warnings = warnings::none_is_unprovoked(&run).await;
    result.and(warnings.inspect_err(|error| run.log(&format!("{error:#}"))))
}

async fn chosen_scenarios(run: &TestRun) -> Result<()> {
    if support::scenario() == from_go::NAME {
        return Box::pin(from_go::clusters_outlive_their_manager(run)).await;
    }
    if support::scenario() == catalogue::WITH_GO {
        return Box::pin(catalogue::counts_what_go_reports(run)).await;
    }
    if platform::INSTALLERS.contains(&&*support::scenario()) {
        return Box::pin(platform::scenario(run, &support::scenario())).await;
    }
    versions::stored_objects_are_migrated(run).await?;
    match support::scenario().as_str() {
        "" => Box::pin(all_scenarios(run)).await?,
        // It is a part of the start.
        "standalone" => {}
        "smoke" => Box::pin(smoke(run)).await?,
        "daily" => Box::pin(daily(run)).await?,
        "hosted" => Box::pin(hosted(run)).await?,
        unpacked::NAME => Box::pin(unpacked::a_volume_moves_between_the_images(run)).await?,
        "machines" => Box::pin(on_machines(run)).await?,
        "faults" => with_other_namespaces_left_alone(run, &[], Box::pin(faults(run))).await?,
        "upgrade" => Box::pin(upgrade(run)).await?,
        from_base::NAME => Box::pin(from_base::pods_and_hosts_outlive_the_upgrade(run)).await?,
        docker::PROVIDER => Box::pin(docker::clusters_come_up(run)).await?,
        docker::CONFORMANCE => Box::pin(docker::the_specs_of_cluster_api_pass(run)).await?,
        "defaults" => Box::pin(defaults(run)).await?,
        "operation" => Box::pin(operation(run)).await?,
        "plug-in" => Box::pin(plug_in::serves_jobs_and_developers(run)).await?,
        copies::NAME => Box::pin(copies::are_made_and_purged(run)).await?,
        teams::NAME => Box::pin(teams::share_a_class_and_a_pool(run)).await?,
        "edge" => Box::pin(edge(run)).await?,
        names => long::scenarios(run, &names.split(',').collect::<Vec<_>>()).await?,
    }
    rights::no_manager_lacks_a_right(run)
}

/// Most scenarios wait for half of their time, so several of them run at once. The silence divides those that leave
/// clusters behind from those in which managers are killed.
async fn all_scenarios(run: &TestRun) -> Result<()> {
    let defaults = &run.within("defaults", run.bed.k0s.clone())?;
    let behind_nat = &run.within("edge", run.bed.k0s.clone())?;
    let (hosted_is_up, may_begin) = oneshot::channel();
    let in_default = Box::pin(async {
        let on_machines = Box::pin(changed_on_machines(run));
        let hosted = Box::pin(async {
            let hosted = Hosted::comes_up(run).await?;
            let _ = hosted_is_up.send(());
            Ok(hosted)
        });
        let (on_machines, hosted) = try_join!(on_machines, hosted)?;
        OnSite::until_the_tunnel_has_its_address(behind_nat).await?;
        let busy = [defaults.namespace.as_str(), &behind_nat.namespace];
        on_machines.explain_failure(settled_clusters_cost_no_request(run, &busy)).await?;
        anyhow::Ok((on_machines, hosted))
    });
    let others = Box::pin(async {
        // Even idle clusters use so much CPU that the others would be slowed down if these began earlier.
        may_begin.await?;
        try_join!(
            Box::pin(machines::defaults_that_are_written_out_replace_nothing(defaults)),
            Box::pin(OnSite::behind_a_nat(behind_nat))
        )
    });
    let ((on_machines, hosted), (smallest, edge)) = try_join!(in_default, others)?;
    let new_managers = Box::pin(an_upgrade_of_the_managers_writes_nothing(run));
    on_machines.explain_failure(smallest.keeps_its_objects_during(new_managers)).await?;
    if testbed::is_long_run() {
        versions::clusterctl_upgrades_the_providers_and_changes_no_cluster(run).await?;
    }
    let ends = Box::pin(async {
        try_join!(on_machines.shrinks(), hosted.delete(run))?;
        // The scenario for etcd leaves a processor free, and kills the manager that the plug-in needs.
        let and_then_the_plug_in = async {
            on_machines.delete().await?;
            Box::pin(plug_in::serves_jobs_and_developers(run)).await
        };
        try_join!(and_then_the_plug_in, hosted_etcd(run))
    });
    let other_ends = Box::pin(async {
        let _manager = FaultyManager::start(defaults, |_| ()).await?;
        smallest.ends().await
    });
    with_other_namespaces_left_alone(
        run,
        &[&behind_nat.namespace],
        Box::pin(async { try_join!(ends, other_ends, Box::pin(edge.ends_after_a_neighbour())) }),
    )
    .await?;
    rights::no_manager_has_a_right_that_it_never_uses(run).await
}

async fn smoke(run: &TestRun) -> Result<()> {
    let (fleet, demo) = (Fleet::start(run).await?, Hosted::first());
    template::a_cluster_comes_up_from_the_template(run, &fleet, &demo).await?;
    template::pods_logs_exec_and_services_work_through_the_hosted_control_plane(run, &demo).await?;
    template::a_deleted_cluster_leaves_nothing_and_its_host_joins_another(run, &fleet, &demo).await?;
    fleet.stop().await
}

async fn daily(run: &TestRun) -> Result<()> {
    let on_machines = async {
        let on_machines = OnMachines::comes_up(run).await?;
        plug_in::describe_shows_a_healthy_cluster(run, "metal", &PARTS_ON_MACHINES).await?;
        Ok(on_machines)
    };
    let (on_machines, (fleet, demo)) = try_join!(Box::pin(on_machines), Box::pin(Hosted::first_works(run)))?;
    on_machines.explain_failure(Box::pin(an_upgrade_of_the_managers_writes_nothing(run))).await?;
    try_join!(
        Box::pin(on_machines.ends()),
        Box::pin(template::a_deleted_cluster_leaves_nothing_and_its_host_joins_another(run, &fleet, &demo))
    )?;
    fleet.stop().await
}

async fn hosted(run: &TestRun) -> Result<()> {
    let hosted = Hosted::comes_up(run).await?;
    silence(run).await?;
    hosted.delete(run).await?;
    hosted_etcd(run).await
}

async fn upgrade(run: &TestRun) -> Result<()> {
    let (fleet, demo) = (Fleet::start(run).await?, Hosted::first());
    template::a_cluster_comes_up_from_the_template(run, &fleet, &demo).await?;
    an_upgrade_of_the_managers_writes_nothing(run).await?;
    versions::clusterctl_upgrades_the_providers_and_changes_no_cluster(run).await?;
    versions::manifests_in_v1beta2_restart_no_pod(run, &fleet, &demo).await?;
    template::a_deleted_cluster_leaves_nothing_and_its_host_joins_another(run, &fleet, &demo).await?;
    fleet.stop().await
}

async fn changed_on_machines(run: &TestRun) -> Result<OnMachines<'_>> {
    let on_machines = OnMachines::comes_up(run).await?;
    on_machines.changes().await?;
    plug_in::describe_shows_a_healthy_cluster(run, "metal", &PARTS_ON_MACHINES).await?;
    Ok(on_machines)
}

async fn on_machines(run: &TestRun) -> Result<()> {
    let on_machines = changed_on_machines(run).await?;
    on_machines.explain_failure(silence(run)).await?;
    on_machines.shrinks().await?;
    on_machines.delete().await
}

async fn defaults(shared: &TestRun) -> Result<()> {
    let run = shared.within("defaults", shared.bed.k0s.clone())?;
    let smallest = machines::defaults_that_are_written_out_replace_nothing(&run).await?;
    smallest.keeps_its_objects_during(Box::pin(an_upgrade_of_the_managers_writes_nothing(shared))).await?;
    smallest.ends().await
}

async fn operation(shared: &TestRun) -> Result<()> {
    let (first, next) = e2e::machines::versions_for_repairs()?;
    let run = shared.within("operation", first)?;
    let pool = Operation::hosts(&run).await?;
    Operation::comes_up(&run, pool, next).await?.goes_on_while_a_client_writes_and_a_user_watches().await
}

async fn edge(shared: &TestRun) -> Result<()> {
    let run = shared.within("edge", shared.bed.k0s.clone())?;
    let edge = OnSite::behind_a_nat(&run).await?;
    settled_clusters_cost_no_request(&run, &[]).await?;
    edge.ends_after_a_neighbour().await
}

/// Control planes on machines whose managers fail.
async fn faults(run: &TestRun) -> Result<()> {
    let killed = run.within("killed", e2e::machines::old_version()?)?;
    let behind = run.within("behind", run.bed.k0s.clone())?;
    try_join!(
        Box::pin(machines::a_manager_that_is_killed_again_and_again_loses_no_member(&killed)),
        Box::pin(machines::a_cache_that_is_behind_causes_no_duplicate_and_keeps_the_finalizer(&behind)),
    )
    .map(drop)
}

/// The first hosted cluster, one for each storage, and the hosts for workers.
struct Hosted {
    demo: Demo,
    storages: Storages,
    fleet: Fleet,
}

impl Hosted {
    fn first() -> Demo {
        Demo { name: "first".into(), namespace: "default".into() }
    }

    async fn first_works(run: &TestRun) -> Result<(Fleet, Demo)> {
        let (fleet, demo) = (Fleet::start(run).await?, Self::first());
        template::a_cluster_comes_up_from_the_template(run, &fleet, &demo).await?;
        shown::clusterctl_and_kubectl_show_a_healthy_cluster(run, &demo).await?;
        let parts = ["K0smotronControlPlane", "Cluster.k0smotron.io", "Pod", "RemoteCluster", "Machine"];
        plug_in::describe_shows_a_healthy_cluster(run, &demo.name, &parts).await?;
        template::pods_logs_exec_and_services_work_through_the_hosted_control_plane(run, &demo).await?;
        template::the_pods_of_k0s_are_ready_and_names_resolve(run, &demo).await?;
        versions::manifests_in_v1beta2_restart_no_pod(run, &fleet, &demo).await?;
        Ok((fleet, demo))
    }

    async fn comes_up(run: &TestRun) -> Result<Self> {
        let (fleet, demo) = Box::pin(Self::first_works(run)).await?;
        let others = async {
            troubles::hosted_clusters_report_their_errors_and_recover(run).await?;
            machines::until_reactions_are_measured(run).await?;
            let storages = Storages::come_up(run).await?;
            storages.keep_their_data(run).await?;
            Ok(storages)
        };
        let (storages, (), ()) = try_join!(
            others,
            hosts::the_errors_of_a_host_are_reported_and_it_recovers(run, &fleet, &demo),
            Box::pin(components::a_mistyped_scheduler_flag_is_taken_back(run))
        )?;
        joining::a_worker_joins_by_hand_with_a_token(run, &fleet).await?;
        if e2e::unpacked::is_selected() {
            unpacked::all_pods_share_their_binaries(run).await?;
        }
        Ok(Self { demo, storages, fleet })
    }

    async fn delete(self, run: &TestRun) -> Result<()> {
        let Self { demo, storages, fleet } = self;
        try_join!(
            storages.delete(run),
            template::a_deleted_cluster_leaves_nothing_and_its_host_joins_another(run, &fleet, &demo)
        )?;
        fleet.stop().await
    }
}

async fn hosted_etcd(run: &TestRun) -> Result<()> {
    // The first scenario is a part of the second one, in which the manager is also killed.
    if testbed::is_long_run() {
        etcd::a_hosted_etcd_grows_shrinks_and_recovers_while_a_client_writes(run).await?;
    }
    etcd::a_hosted_etcd_survives_while_its_manager_is_killed_repeatedly(run).await
}

async fn silence(run: &TestRun) -> Result<()> {
    settled_clusters_cost_no_request(run, &[]).await?;
    an_upgrade_of_the_managers_writes_nothing(run).await?;
    if testbed::is_long_run() {
        versions::clusterctl_upgrades_the_providers_and_changes_no_cluster(run).await?;
    }
    Ok(())
}
