//! The long scenarios. One runs only if `e2e/long-stages` names it, so a new one cannot be left out of `hack/test long`.

use anyhow::{Result, ensure};
use futures::future::join_all;

use crate::operations::{defaults, overlaps, policies, self_growth, soak};
use crate::support::{TestRun, with_other_namespaces_left_alone};
use crate::{
    availability, catalogue, charts, ci_clusters, clouds, databases, drill, dual_stack, hosting, jobs,
    kubernetes, machines, mistakes, observed, old_etcd, one_address, platform, plug_in, private_images,
    recovery, restricted, security, sites, trials, workers_in_pods,
};

const STAGES: &str = include_str!("../../long-stages");

fn column(number: usize) -> impl Iterator<Item = &'static str> {
    STAGES
        .lines()
        .filter(|line| !line.starts_with('#'))
        .filter_map(move |line| line.split_whitespace().nth(number))
}

fn has_a_stage(name: &str) -> bool {
    column(1).flat_map(|names| names.split(',')).any(|it| it == machines::merged_into(name))
}

pub fn no_scenario_is_forgotten() -> Result<()> {
    for name in [&machines::LONG[..], &sites::LONG, &recovery::LONG, &platform::LONG, &platform::INSTALLERS]
        .concat()
        .into_iter()
        .chain(clouds::names())
    {
        ensure!(has_a_stage(name), "add the scenario {name} to e2e/long-stages");
    }
    let steps: Vec<_> = column(2).filter_map(|it| it.strip_prefix("K0SMOTRON_ONLY=")).collect();
    let desired = workers_in_pods::STEPS;
    ensure!(steps.join(",").contains(desired), "e2e/long-stages must have these steps of workers: {desired}");
    Ok(())
}

/// Runs them at the same time. One that fails does not end the others.
pub async fn scenarios(run: &TestRun, names: &[&str]) -> Result<()> {
    for name in names {
        ensure!(
            has_a_stage(name),
            "K0SMOTRON_SCENARIO: {name:?} is not in e2e/long-stages; correct the name, or add it there"
        );
    }
    let each = names.iter().map(async |name| {
        let result = match *name {
            trials::NAME => Box::pin(trials::the_host_of_an_expired_cluster_joins_another(run)).await,
            plug_in::INTERRUPTED => Box::pin(plug_in::interrupted_jobs_leave_nothing(run)).await,
            mistakes::NAME => Box::pin(mistakes::are_named_on_the_cluster(run)).await,
            catalogue::NAME => Box::pin(catalogue::faults_are_named_and_their_remedies_work(run)).await,
            overlaps::NAME => Box::pin(overlaps::cost_neither_api_nor_data(run)).await,
            defaults::NAME => Box::pin(defaults::keep_the_data(run)).await,
            policies::NAME => Box::pin(policies::are_met(run)).await,
            self_growth::NAME => Box::pin(self_growth::needs_no_user(run)).await,
            soak::NAME => Box::pin(soak::clusters_settle_and_lose_no_write(run)).await,
            private_images::NAME => Box::pin(private_images::run_with_a_pull_secret(run)).await,
            one_address::NAME => Box::pin(one_address::is_shared_by_clusters(run)).await,
            one_address::from_base::NAME => {
                Box::pin(one_address::from_base::keeps_its_token_and_moves_its_proxy(run)).await
            }
            databases::NAME => Box::pin(databases::keep_the_data_of_their_clusters(run)).await,
            availability::NAME => Box::pin(availability::clusters_hibernate_surge_and_scale(run)).await,
            observed::NAME => Box::pin(observed::metrics_are_found_and_strangers_are_kept_out(run)).await,
            hosting::NAME => Box::pin(hosting::a_control_plane_runs_in_another_cluster(run)).await,
            jobs::NAME => Box::pin(jobs::bootstrap_and_clean_a_host(run)).await,
            ci_clusters::NAME => Box::pin(ci_clusters::serve_test_suites(run)).await,
            charts::NAME => Box::pin(charts::survive_a_restart(run)).await,
            dual_stack::NAME => Box::pin(dual_stack::a_service_is_reached_by_both_families(run)).await,
            workers_in_pods::NAME => Box::pin(workers_in_pods::serve_ci_jobs(run)).await,
            old_etcd::NAME => {
                Box::pin(old_etcd::is_held_back_until_a_later_patch_has_repaired_its_members(run)).await
            }
            "drill" => Box::pin(drill::run(run)).await,
            _ if name.starts_with(restricted::PREFIX) => Box::pin(restricted::scenario(run, name)).await,
            _ if name.starts_with(security::PREFIX) => Box::pin(security::scenario(run, name)).await,
            _ if name.starts_with(kubernetes::PREFIX) => Box::pin(kubernetes::scenario(run, name)).await,
            _ if clouds::names().any(|it| it == *name) => Box::pin(clouds::scenario(run, name)).await,
            _ if recovery::LONG.contains(name) => Box::pin(recovery::long_scenario(run, name)).await,
            _ if platform::LONG.contains(name) => Box::pin(platform::scenario(run, name)).await,
            _ if sites::LONG.contains(name) => Box::pin(sites::long_scenario(run, name)).await,
            _ => Box::pin(machines::long_scenario(run, name)).await,
        };
        result.inspect_err(|error| run.log(&format!("scenario {name} has failed: {error:#}")))
    });
    let all = async { join_all(each).await.into_iter().collect() };
    if !names.contains(&machines::KILLED) {
        return all.await;
    }
    let others: Vec<_> = names.iter().copied().filter(|name| *name != machines::KILLED).collect();
    with_other_namespaces_left_alone(run, &others, Box::pin(all)).await
}
