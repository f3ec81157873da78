//! The flavor `topology`, with the class `k0s-remote-2`.
//!
//! Scenario `topology`: it goes up one minor version, with an application, a writer and a census.

use anyhow::{Context, Result, ensure};
use e2e::k0s::K0s;
use e2e::topology::{ON_MACHINES, set_variable};
use serde_json::json;

use crate::machines::downloads::Downloads;
use crate::machines::upgrades::{Blocker, Tenant};
use crate::machines::{NAME, OnMachines};
use crate::shown::clusterctl_shows_all_objects_available;
use crate::support::{CAPI_CLUSTER, CONTROL_PLANE, TestRun, name};

/// `run` has the first of the versions. They are written with their build numbers.
pub async fn a_cluster_of_the_shipped_class_is_changed_through_its_topology(
    run: &TestRun,
    versions: &[K0s],
) -> Result<()> {
    let programs: Vec<_> = versions.iter().collect();
    let pool = OnMachines::pool_with_images(run, 4, &programs).await?;
    let downloads = Downloads::of(run, &pool, &programs).await?;
    let this = OnMachines::of_class(run, pool, ON_MACHINES, 1, |cluster| {
        set_variable(cluster, "k0s", downloads.variable());
        cluster["spec"]["topology"]["version"] = json!(run.version());
    })?;
    let steps = async {
        this.until_controllers(1).await?;
        this.until_available(1).await?;
        clusterctl_shows_all_objects_available(run, &this.demo).await?;
        for workers in [2, 1] {
            this.set_workers(workers).await?;
            this.until_available(workers).await?;
        }
        this.edit_topology(json!({"controlPlane": {"replicas": 3}})).await?;
        this.until_controllers(3).await?;
        for machine in this.controllers().await? {
            let limits = &machine["spec"]["deletion"];
            ensure!(
                limits["nodeVolumeDetachTimeoutSeconds"] == 300
                    && limits["nodeDrainTimeoutSeconds"].is_null(),
                "{} has the time limits {limits}",
                name(&machine)
            );
        }
        this.log("the class has created a cluster, and its topology has scaled workers and controllers");
        this.a_changed_variable_reaches_the_workers(1).await?;
        let tenant = Tenant::moves_into(&this).await?;
        this.a_held_update_is_taken_back(&versions[0], &versions[1]).await?;
        for next in &versions[1..] {
            let controllers_run_it = async || {
                for machine in this.controllers().await? {
                    this.ensure_runs(&machine, next).await?;
                }
                Ok(())
            };
            let upgrade = Box::pin(this.is_upgraded(&next.version, controllers_run_it));
            tenant.lives_through((next, 3), this.users_see_which_machine_is_handled(upgrade)).await?;
        }
        ensure!(this.created_machines()? == 3, "a controller was replaced");
        this.no_object_changes_for_a_minute().await?;
        this.nothing_is_left(this.start_deletion().await?).await
    };
    this.explain_failure(Box::pin(steps)).await
}

impl OnMachines<'_> {
    /// By the commands in docs/operate/upgrade-clusters.md.
    async fn a_held_update_is_taken_back(&self, former: &K0s, next: &K0s) -> Result<()> {
        const UNCHECKED: &str = "unsafe.topology.cluster.x-k8s.io/disable-update-version-check";
        let host = self.host_of(&self.controllers().await?[0]).await?;
        let blocker =
            Blocker::put_on(host, former, next).await?.context("this scenario needs K0S_BINARY_PREVIOUS")?;
        self.edit_topology(json!({"version": next.version})).await?;
        self.run.until_condition(CONTROL_PLANE, NAME, "Reconciled", "ChangeRefused", &[blocker.text]).await?;
        self.run.annotate(CAPI_CLUSTER, NAME, UNCHECKED, "true").await?;
        self.edit_topology(json!({"version": former.version})).await?;
        self.edit(json!({"version": former.version})).await?;
        self.run.patch(CAPI_CLUSTER, NAME, json!({"metadata": {"annotations": {UNCHECKED: null}}})).await?;
        self.until_all_run(former).await?;
        self.until_available(1).await?;
        self.log("an update that was held back is taken back");
        blocker.remove().await
    }
}
