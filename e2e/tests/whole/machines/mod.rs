//! A K0sControlPlane and a MachineDeployment on hosts of one pool, from the shipped template to the deletion.

mod configuration;
mod deletion;
mod failures;
mod scaling;
mod shown;
mod state;
mod two_controllers;

use std::cell::Cell;

use anyhow::{Result, ensure};
use e2e::demo::Demo;
use e2e::pool::Pool;
use serde_json::Value;
use testbed::machine::fleet::FleetMachine;

use crate::support::{CONTROL_PLANE, TestRun};

pub use two_controllers::two_controllers_without_kubelets;

/// The name of the Cluster and its control plane, with which the names of all other objects begin.
const NAME: &str = "metal";

/// The number of hosts: one for each controller, and one for the worker.
pub fn hosts() -> usize {
    if testbed::is_long_run() { 6 } else { 4 }
}

/// The running cluster.
pub struct OnMachines<'a> {
    run: &'a TestRun,
    demo: Demo,
    pool: Pool,
    /// PooledRemoteMachines that are created only for five controllers. Until then no host is free, so a new Machine
    /// must take a host that has been used before.
    spare: Vec<Value>,
    /// How often the output of kubectl and clusterctl was checked while a controller joined or left.
    samples: Cell<usize>,
}

impl<'a> OnMachines<'a> {
    /// Ends with three controllers and a worker that are settled.
    pub async fn comes_up(run: &'a TestRun, hosts: &[FleetMachine]) -> Result<Self> {
        let this = Self::apply(run, hosts, configuration::JOIN_PORT, configuration::customize).await?;
        this.explain_failure(Box::pin(this.first_steps())).await?;
        Ok(this)
    }

    /// Applies the template, after `edit` has changed its objects.
    async fn apply(
        run: &'a TestRun,
        hosts: &[FleetMachine],
        join_port: u16,
        edit: fn(Vec<Value>) -> Vec<Value>,
    ) -> Result<Self> {
        deletion::remove_objects(run).await?;
        let pool = Pool::start(&run.bed.cluster.dir(), hosts, join_port).await?;
        let demo = Demo { name: NAME.into(), namespace: "default".into() };
        let mut objects = edit(pool.cluster(&run.bed, &demo)?);
        let spare = objects.split_off(objects.len() - hosts.len().saturating_sub(4));
        demo.apply_objects(&run.bed, &objects)?;
        let this = Self { run, demo, pool, spare, samples: Cell::new(0) };
        this.log("the template is applied");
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
        let controllers = self.controllers().await?;
        self.a_controller_without_its_etcd_data_does_not_start(&controllers[0]).await?;
        if testbed::is_long_run() {
            // One that has joined tries to join again for a minute before it gives up.
            self.a_controller_without_its_etcd_data_does_not_start(&controllers[1]).await?;
        }
        Ok(())
    }

    pub async fn changes_and_is_deleted(self) -> Result<()> {
        self.explain_failure(Box::pin(self.later_steps())).await
    }

    async fn later_steps(&self) -> Result<()> {
        self.observed("the leader was replaced", self.the_deleted_leader_is_replaced()).await?;
        // These fill the minute after a join in which no controller is removed.
        tokio::try_join!(
            self.a_stopped_kubelet_lowers_ready_replicas(),
            self.the_host_of_a_worker_is_used_again()
        )?;
        self.a_changed_mtu_reaches_the_cluster().await?;
        if testbed::is_long_run() {
            self.observed(
                "two controllers were replaced",
                Box::pin(self.two_deleted_machines_leave_in_turn()),
            )
            .await?;
            self.run.apply(&self.spare).await?;
            self.observed("grew to five controllers", self.scale(5)).await?;
            self.observed("shrank to three controllers", self.scale(3)).await?;
        }
        self.observed("shrank to one controller", self.scale(1)).await?;
        let samples = self.samples.get();
        ensure!(samples > 0, "no Machine was seen joining or leaving");
        self.log(&format!("kubectl and clusterctl named the Machine being handled in all {samples} samples"));
        self.a_cluster_that_is_cut_off_during_a_join_is_deleted().await
    }

    fn log(&self, text: &str) {
        self.run.log(&format!("{NAME}: {text}"));
    }
}
