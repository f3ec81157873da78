//! A K0sControlPlane and a MachineDeployment on hosts of one pool, from the shipped template to the deletion.

mod adoption;
mod before;
mod certificates;
mod configuration;
mod defaults;
mod deletion;
mod domains;
pub mod downloads;
mod edits;
mod expiry;
mod failures;
mod health_checks;
mod in_place;
mod k0s_backup;
mod killed_manager;
mod members;
mod moves;
mod open_etcd;
mod operation;
mod partitions;
mod ranges;
mod repairs;
mod restores;
mod rollouts;
mod scaling;
mod shown;
mod site;
mod soak;
mod stale_cache;
mod state;
mod storages;
mod topology;
mod typos;
mod unknown_feature;
mod updates;
mod upgrades;
mod virtual_address;

use std::cell::Cell;
use std::net::Ipv4Addr;

use anyhow::{Result, bail};
use e2e::demo::Demo;
use e2e::k0s::K0s;
use e2e::pool::Pool;
use futures::future::LocalBoxFuture;
use serde_json::{Value, json};

use crate::support::{CONTROL_PLANE, TestRun, WITHOUT_NODES, name};

pub use defaults::defaults_that_are_written_out_replace_nothing;
pub use deletion::{ensure_clean, remove_objects};
pub use killed_manager::a_manager_that_is_killed_again_and_again_loses_no_member;
pub use operation::Operation;
pub use restores::a_store_keeps_every_object;
pub use stale_cache::a_cache_that_is_behind_causes_no_duplicate_and_keeps_the_finalizer;
pub use state::is_deleting;
pub use typos::Typo;
pub use virtual_address::keepalived_binary;

/// The name of the Cluster and its control plane, with which the names of all other objects begin.
const NAME: &str = "metal";

/// The scenarios of the long run. Each has its own hosts, and a namespace of its name.
pub const LONG: [&str; 37] = [
    KILLED,
    "defaults-machines",
    "updates",
    "rollouts",
    "domains",
    "partitions",
    "repairs",
    "site",
    "health",
    "postgresql",
    "external-etcd",
    "single",
    "years",
    "expiry",
    "classes",
    "single-restore",
    "census-machines",
    "before-machines",
    "no-kubelets",
    "k0s-backup",
    "adoption",
    "static-adoption",
    "virtual-address",
    "hosted-ranges",
    "in-place",
    "topology",
    "hcp-topology",
    "topology-v1beta1",
    "k0s-remote",
    "k0smotron-remote",
    "template-upgrades",
    "notations",
    "dead-worker",
    "sticky-endpoint",
    "unknown-feature",
    "typos",
    "soak-machines",
];
/// The scenario that has a manager of its own.
pub const KILLED: &str = "killed-operation";

/// The scenario that has the steps of this one.
pub fn merged_into(name: &str) -> &str {
    match name {
        "partitions" => "domains",
        _ => name,
    }
}

pub async fn long_scenario(shared: &TestRun, name: &str) -> Result<()> {
    let versions = match name {
        "template-upgrades" | "hcp-topology" => e2e::machines::upgrades_to(&shared.bed.k0s)?,
        "topology" => vec![e2e::machines::previous_minor_version()?, shared.next_version()?],
        "k0s-remote" | "k0smotron-remote" => vec![shared.bed.k0s.clone(), shared.next_version()?],
        "in-place" | "notations" | "dead-worker" | "before-machines" => {
            vec![e2e::machines::previous_minor_version()?]
        }
        KILLED => vec![e2e::machines::versions_for_repairs()?.0],
        _ => vec![shared.bed.k0s.clone()],
    };
    let run = &shared.within(name, versions[0].clone())?;
    let scenario: LocalBoxFuture<_> = match merged_into(name) {
        KILLED => Box::pin(operation::a_killed_manager_repairs_updates_and_replaces_a_control_plane(run)),
        "updates" => Box::pin(updates::a_control_plane_is_updated_in_place_twice_while_a_client_writes(run)),
        "rollouts" => Box::pin(rollouts::each_strategy_replaces_all_controllers_and_keeps_the_data(run)),
        "domains" => Box::pin(domains::controllers_stay_spread_and_a_full_domain_blocks_no_repair(run)),
        "repairs" => Box::pin(repairs::lost_hosts_are_replaced_and_a_lost_quorum_is_recovered(run)),
        "defaults-machines" => Box::pin(defaults::safeguards_act_without_a_setting(run)),
        "typos" => Box::pin(typos::cost_neither_quorum_nor_writes(run)),
        "soak-machines" => Box::pin(soak::clusters_settle_and_lose_no_write(run)),
        "site" => Box::pin(site::a_site_outlives_a_shutdown_and_the_return_of_a_lost_controller(run)),
        "health" => {
            Box::pin(health_checks::broken_controllers_are_replaced_until_the_retries_are_used_up(run))
        }
        "postgresql" => Box::pin(storages::controllers_on_postgresql_are_replaced_and_keep_their_data(run)),
        "external-etcd" => {
            Box::pin(storages::controllers_on_an_external_etcd_are_replaced_and_keep_their_data(run))
        }
        "in-place" => Box::pin(in_place::workers_of_a_full_pool_are_updated_in_place(run, &shared.bed.k0s)),
        "years" => Box::pin(restores::three_controllers_are_moved_restarted_destroyed_and_restored(run)),
        "expiry" => Box::pin(expiry::the_remedies_renew_certificates_and_keep_the_data(run)),
        "classes" => Box::pin(topology::the_manual_works_with_the_shipped_class(run)),
        "single-restore" => Box::pin(restores::sqlite_is_restored_on_its_host_and_into_a_new_cluster(run)),
        "before-machines" => Box::pin(before::an_upgrade_and_a_deletion_are_undone(run, &shared.bed.k0s)),
        "census-machines" => Box::pin(restores::a_lived_in_cluster_keeps_every_object(run)),
        "no-kubelets" => {
            Box::pin(open_etcd::three_controllers_without_kubelets_return_from_their_bucket(run))
        }
        "unknown-feature" => {
            Box::pin(unknown_feature::clusters_are_left_alone_until_their_features_are_known(run))
        }
        "k0s-backup" => {
            Box::pin(k0s_backup::the_commands_of_the_manual_restore_a_cluster_without_kubelets(run))
        }
        "adoption" => Box::pin(adoption::a_hand_made_cluster_is_adopted_updated_and_repaired(run)),
        "static-adoption" => {
            Box::pin(adoption::a_default_installation_grows_and_moves_behind_a_balancer(run))
        }
        "virtual-address" => Box::pin(virtual_address::one_host_becomes_three_without_a_balancer(run)),
        "hosted-ranges" => Box::pin(ranges::a_hosted_cluster_keeps_its_ranges_and_its_pod(run)),
        "single" => Box::pin(storages::a_single_node_is_updated_in_place(run)),
        "topology" => {
            Box::pin(topology::a_cluster_of_the_shipped_class_is_changed_through_its_topology(run, &versions))
        }
        "hcp-topology" => Box::pin(
            topology::a_hosted_cluster_of_the_shipped_class_is_changed_through_its_topology(run, &versions),
        ),
        "template-upgrades" => {
            Box::pin(upgrades::the_default_template_goes_through_each_minor_version(run, &versions))
        }
        "notations" => {
            Box::pin(upgrades::every_kubelet_runs_whatever_k0s_its_host_gets(run, &shared.bed.k0s))
        }
        "dead-worker" => Box::pin(topology::a_dead_worker_holds_up_no_upgrade(run, &shared.bed.k0s)),
        "sticky-endpoint" => {
            Box::pin(upgrades::a_rollout_ends_although_the_endpoint_stays_with_a_leaving_controller(run))
        }
        "k0s-remote" | "k0smotron-remote" => {
            Box::pin(topology::a_cluster_of_a_deleted_class_is_upgraded_and_moved(run, name, &versions))
        }
        "topology-v1beta1" => Box::pin(topology::classes_in_v1beta1_work_and_move_on_to_v1beta2(run)),
        _ => bail!("K0SMOTRON_SCENARIO: {name} cannot run beside other scenarios; name it alone"),
    };
    scenario.await
}

/// The time from a join to the next Machine means nothing while five other control planes start.
pub async fn until_reactions_are_measured(run: &TestRun) -> Result<()> {
    let is_complete = |it: &Value| it.is_null() || it["status"]["replicas"].as_u64() >= Some(3);
    run.until(CONTROL_PLANE, NAME, "it has three Machines", is_complete).await.map(drop)
}

/// Controllers without kubelets need less CPU.
fn no_kubelets(spec: &mut Value) {
    spec["k0sConfigSpec"]["args"] = json!([WITHOUT_NODES]);
}

fn only_controllers(mut objects: Vec<Value>, edit: impl Fn(&mut Value)) -> Vec<Value> {
    objects.retain(|one| !name(one).ends_with("-workers"));
    objects.iter_mut().filter(|one| one["kind"] == "K0sControlPlane").for_each(|one| edit(&mut one["spec"]));
    objects
}

/// The running cluster.
pub struct OnMachines<'a> {
    run: &'a TestRun,
    demo: Demo,
    pool: Pool,
    /// The position of the audit log before the template was applied.
    audit_start: u64,
    /// PooledRemoteMachines that are created only for five controllers. Until then no host is free, so a new Machine
    /// must take a host that has been used before.
    spare: Vec<Value>,
    /// How often the output of kubectl and clusterctl was checked while a controller joined or left.
    samples: Cell<usize>,
    /// A host that no longer exists.
    destroyed: Cell<Option<Ipv4Addr>>,
}

impl<'a> OnMachines<'a> {
    /// Ends with three controllers and a worker that are settled.
    pub async fn comes_up(run: &'a TestRun) -> Result<Self> {
        // One for each controller, and one for the worker.
        let hosts = if testbed::is_long_run() { 6 } else { 4 };
        let pool = Self::pool(run, hosts, configuration::JOIN_PORT).await?;
        pool.import_images(&run.bed.k0s).await?;
        let this = Self::apply(run, pool, |objects| {
            let mut objects = configuration::customize(objects);
            objects.iter_mut().for_each(crate::versions::in_v1beta1);
            objects
        })?;
        this.explain_failure(Box::pin(this.first_steps())).await?;
        Ok(this)
    }

    /// Applies the template with one controller that has no kubelet, and no worker.
    async fn without_kubelets(run: &'a TestRun, hosts: usize) -> Result<Self> {
        let pool = Self::pool(run, hosts, e2e::pool::JOIN_PORT).await?;
        Self::without_workers(run, pool, |spec| {
            spec["replicas"] = json!(1);
            no_kubelets(spec);
            // A failed join is left to the user, who gets a message.
            spec["remediation"] = json!({});
        })
    }

    /// Applies the template without its MachineDeployment, after `edit` has changed the spec of the control plane.
    fn without_workers(run: &'a TestRun, pool: Pool, edit: impl Fn(&mut Value)) -> Result<Self> {
        Self::apply(run, pool, |objects| only_controllers(objects, &edit))
    }

    async fn pool(run: &TestRun, hosts: usize, join_port: u16) -> Result<Pool> {
        deletion::remove_objects(run).await?;
        Pool::start(&run.bed, &run.namespace, hosts, join_port).await
    }

    /// Hosts on which kubelets of these programs can run pods.
    async fn pool_with_images(run: &TestRun, hosts: usize, programs: &[&K0s]) -> Result<Pool> {
        let pool = Self::pool(run, hosts, e2e::pool::JOIN_PORT).await?;
        for k0s in programs {
            pool.import_images(k0s).await?;
        }
        Ok(pool)
    }

    /// Applies the template, after `edit` has changed its objects.
    fn apply(run: &'a TestRun, pool: Pool, edit: impl Fn(Vec<Value>) -> Vec<Value>) -> Result<Self> {
        let objects = edit(pool.cluster(&run.bed, &Self::demo(run))?);
        Self::with_objects(run, pool, objects)
    }

    fn demo(run: &TestRun) -> Demo {
        Demo { name: NAME.into(), namespace: run.namespace.clone() }
    }

    /// Applies objects that end with the PooledRemoteMachines.
    fn with_objects(run: &'a TestRun, pool: Pool, mut objects: Vec<Value>) -> Result<Self> {
        let demo = Self::demo(run);
        let spare = objects.split_off(objects.len() - pool.hosts.len().saturating_sub(4));
        let audit_start = run.bed.cluster.audit_position()?;
        demo.apply_objects(&run.bed, &objects)?;
        let this =
            Self { run, demo, pool, audit_start, spare, samples: Cell::new(0), destroyed: Cell::new(None) };
        this.log(&format!("the template is applied, with {}", run.bed.k0s.describe()));
        Ok(this)
    }

    async fn first_steps(&self) -> Result<()> {
        self.run.until_true(CONTROL_PLANE, NAME, "Available").await?;
        self.log("the first controller is Available");
        self.observed("grew from one controller to three", self.until_controllers(3)).await?;
        self.each_machine_followed_the_last_join_at_once().await?;
        self.until_worker().await?;
        self.the_configuration_has_reached_the_hosts().await?;
        self.pods_run_on_all_nodes().await?;
        self.manifests_in_v1beta2_replace_no_machine().await?;
        let controllers = self.controllers().await?;
        // One that joins has held its stacks, and has released them (K0S-30).
        self.host_of(&controllers[1]).await?.exec("test -e /var/lib/k0s/manifests/coredns/.filled").await?;
        self.a_controller_without_its_etcd_data_does_not_start(&controllers[0]).await?;
        if testbed::is_long_run() {
            // One that has joined tries to join again for a minute before it gives up.
            self.a_controller_without_its_etcd_data_does_not_start(&controllers[1]).await?;
        }
        Ok(())
    }

    /// Ends with three controllers again.
    pub async fn changes(&self) -> Result<()> {
        self.explain_failure(Box::pin(self.later_steps())).await
    }

    pub async fn shrinks(&self) -> Result<()> {
        self.explain_failure(Box::pin(self.observed("shrank to one controller", self.scale(1)))).await?;
        self.samples_were_taken()
    }

    pub async fn delete(self) -> Result<()> {
        self.explain_failure(Box::pin(self.a_cluster_that_is_cut_off_during_a_join_is_deleted())).await
    }

    async fn later_steps(&self) -> Result<()> {
        let replaced = Box::pin(self.the_leader_and_another_deleted_machine_leave_in_turn());
        self.observed("the leader and another controller were replaced", replaced).await?;
        // These fill the minute after a join in which no controller is removed.
        tokio::try_join!(
            self.a_stopped_kubelet_lowers_ready_replicas(),
            self.the_host_of_a_worker_is_used_again()
        )?;
        self.a_changed_mtu_reaches_the_cluster().await?;
        if testbed::is_long_run() {
            self.run.apply(&self.spare).await?;
            self.observed("grew to five controllers", self.scale(5)).await?;
            self.observed("shrank to three controllers", self.scale(3)).await?;
        }
        Ok(())
    }

    fn log(&self, text: &str) {
        self.run.log(&format!("{}/{NAME}: {text}", self.run.namespace));
    }
}
