//! The tutorial "Clusters for teams", with two teams and three hosts. Each team acts only with its own account; the
//! administrator plays the platform, and observes.
//!
//! Scenario `teams`; it needs real k0s, and runs alone. Steps, which go on after a failure: `role`; `limits`,
//! `maintenance`, `passing`, each of which needs the former; `change`, `secrecy`, `rescue`, `deletion`, `nights`,
//! `offboarding`; `classes`.

mod backups;
mod changes;
mod classes;
mod ends;
mod hosts;
mod rescue;
mod set_up;
mod user;

use anyhow::{Result, bail, ensure};
use e2e::pool::{JOIN_PORT, Pool};
use testbed::s3::S3;
use tokio::task::spawn_blocking;

use crate::recovery::ask;
use crate::support::TestRun;
use user::{Team, User};

pub const NAME: &str = "teams";

const PAGE: &str = "docs/start/teams.md";
/// All steps but `classes` need these, so they run without being named in `K0SMOTRON_ONLY`.
const FIRST: [&str; 3] = ["platform", "onboarding", "clusters"];
const STEPS: [&str; 11] = [
    "role",
    "limits",
    "maintenance",
    "passing",
    "change",
    "secrecy",
    "rescue",
    "deletion",
    "nights",
    "offboarding",
    "classes",
];
/// The tutorial's buckets, before and after the change.
const BUCKETS: [&str; 2] = ["backups", "backups-2"];

struct Company {
    platform: User,
    /// It has the tutorial's cluster, with a flag of its own, and may have two hosts.
    crimson: Team,
    /// At first it may have one host.
    indigo: Team,
    pool: Pool,
    store: S3,
}

pub async fn share_a_class_and_a_pool(shared: &TestRun) -> Result<()> {
    ensure!(shared.bed.k0s.genuine(), "the scenario {NAME} needs real k0s; set K0S_BINARY");
    let only = std::env::var("K0SMOTRON_ONLY").unwrap_or_default();
    let chosen: Vec<_> = if only.is_empty() { STEPS.to_vec() } else { only.split(',').collect() };
    for name in &chosen {
        ensure!(STEPS.contains(name), "K0SMOTRON_ONLY: there is no step {name}; use some of {STEPS:?}");
    }
    let company = Company {
        platform: User::administrator(shared, "platform")?,
        crimson: Team::new(shared, "crimson", "shop")?,
        indigo: Team::new(shared, "indigo", "blog")?,
        pool: Pool::start(&shared.bed, NAME, 3, JOIN_PORT).await?,
        store: spawn_blocking(S3::for_bed).await??,
    };
    let first = if chosen == ["classes"] { &[][..] } else { &FIRST };
    let (mut failed, mut is_set_up) = (Vec::new(), true);
    for &name in first.iter().chain(&chosen) {
        if !is_set_up && name != "classes" {
            continue;
        }
        shared.log(&format!("step {name} begins"));
        match Box::pin(company.step(name)).await {
            Ok(()) => shared.log(&format!("step {name} has passed")),
            Err(error) => {
                shared.log(&format!("step {name} has failed: {error:#}"));
                let state = ["get", "cluster-api,k0smotron,pods,pvc,jobs", "--all-namespaces"];
                shared.log(&ask(shared, &state).await.unwrap_or_else(|error| error.to_string()));
                is_set_up &= !FIRST.contains(&name);
                failed.push(name);
            }
        }
    }
    let removed = company.is_removed().await;
    ensure!(failed.is_empty(), "these steps have failed: {failed:?}");
    removed
}

impl Company {
    async fn step(&self, name: &str) -> Result<()> {
        match name {
            "platform" => self.the_platform_is_set_up().await,
            "onboarding" => self.both_teams_are_onboarded().await,
            "clusters" => self.both_teams_create_a_cluster().await,
            "role" => self.the_role_ends_at_the_namespace().await,
            "limits" => self.teams_scale_to_their_limits().await,
            "maintenance" => self.a_host_is_maintained().await,
            "passing" => self.a_used_host_passes_only_with_permission().await,
            "change" => self.one_edit_changes_all_clusters().await,
            "secrecy" => self.neither_team_opens_the_snapshots_of_the_other().await,
            "rescue" => self.a_namespace_comes_back_from_a_copy().await,
            "deletion" => self.a_deleted_namespace_returns_its_hosts().await,
            "nights" => self.a_cluster_sleeps_and_wakes().await,
            "offboarding" => self.a_team_leaves_nothing().await,
            "classes" => self.the_new_classes_change_no_running_cluster().await,
            _ => bail!("there is no step {name}"),
        }
    }

    fn teams(&self) -> [&Team; 2] {
        [&self.crimson, &self.indigo]
    }

    /// While the hosts still answer, so that a kept test bed can run the scenario again.
    async fn is_removed(&self) -> Result<()> {
        let _deleted = self.teams().map(|team| team.run.provokes("", crate::warnings::ANY));
        let delete = "kubectl delete namespace --ignore-not-found --timeout 3m";
        self.platform.types(&format!("{delete} crimson indigo; {delete} platform")).await.map(drop)
    }
}
