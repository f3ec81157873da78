//! `spec.backup.before` on a lived-in controller with a worker (C-94, C-95).
//!
//! Scenario `before-machines`: the same as `before-hosted`, with the further step `recreate`.

use std::time::Instant;

use anyhow::{Context, Result, bail, ensure};
use e2e::k0s::K0s;
use serde_json::{Value, json};

use super::downloads::Downloads;
use super::restores::pool_for_jobs;
use super::{NAME, OnMachines};
use crate::recovery::snapshots::before::{
    backup, break_store, mend_store, occasion, stored, the_namespace_ends_with_a_broken_store,
};
use crate::recovery::snapshots::{shown, steps};
use crate::recovery::store::Store;
use crate::support::lived_in::{Census, furnish_machines};
use crate::support::{CAPI_CLUSTER, CONTROL_PLANE, PlugIn, TestRun, name};

struct Scenario<'a> {
    cluster: &'a OnMachines<'a>,
    run: &'a TestRun,
    store: Store,
    downloads: &'a Downloads,
    next: &'a K0s,
}

/// `run` has the previous minor version.
pub async fn an_upgrade_and_a_deletion_are_undone(run: &TestRun, next: &K0s) -> Result<()> {
    let pool = pool_for_jobs(run, 3).await?;
    pool.import_images(next).await?;
    let downloads = &Downloads::of(run, &pool, &[&run.bed.k0s, next]).await?;
    let cluster = &OnMachines::apply(run, pool, |mut objects| {
        for one in objects.iter_mut().filter(|one| one["kind"] == CONTROL_PLANE.2) {
            furnish(&mut one["spec"], downloads, &run.bed.k0s);
        }
        objects
    })?;
    let all = async {
        let this = Scenario { cluster, run, store: Store::start(run).await?, downloads, next };
        cluster.edit(json!({"backup": backup(&this.store)})).await?;
        cluster.until_controllers(1).await?;
        cluster.until_worker().await?;
        let census = Census::after_moving_in(run, NAME).await?;
        let step = async |name: &str| match name {
            "broken-store" => this.the_upgrade_waits().await,
            "undo" => this.the_upgrade_is_undone(&census).await,
            "deletion" => this.the_deletion_is_undone().await,
            "recreate" => this.a_rollout_waits_too().await,
            _ => bail!("there is no such step"),
        };
        steps(run, "broken-store,undo,deletion,recreate", step).await?;
        the_namespace_ends_with_a_broken_store(run).await
    };
    cluster.explain_failure(Box::pin(all)).await
}

fn furnish(spec: &mut Value, downloads: &Downloads, k0s: &K0s) {
    spec["replicas"] = json!(1);
    furnish_machines(spec);
    downloads.choose(k0s, spec);
}

impl Scenario<'_> {
    async fn set_version(&self, k0s: &K0s, mut spec: Value) -> Result<()> {
        self.downloads.choose(k0s, &mut spec);
        self.cluster.edit(spec).await
    }

    async fn until_it_waits(&self, type_: &str, occasion: &str) -> Result<()> {
        let parts = ["has failed", &format!("skip-snapshot={occasion}")];
        self.cluster
            .log(&self.run.until_condition(CONTROL_PLANE, NAME, type_, "SnapshotFailed", &parts).await?);
        Ok(())
    }

    async fn snapshots(&self, occasion: &str) -> Result<Vec<String>> {
        stored(self.run, &self.store, occasion, &self.run.bed.k0s).await
    }

    /// The upgrade is taken back in the end.
    async fn the_upgrade_waits(&self) -> Result<()> {
        let Self { cluster, run, next, .. } = self;
        break_store(run).await?;
        self.set_version(next, json!({})).await?;
        self.until_it_waits("Reconciled", &occasion(next)?).await?;
        cluster.ensure_runs(&cluster.controllers().await?[0], &run.bed.k0s).await?;
        cluster.the_worker_reports_again().await?;
        self.set_version(&run.bed.k0s, json!({})).await?;
        cluster.until_all_run(&run.bed.k0s).await?;
        mend_store(run, &self.store).await
    }

    async fn the_upgrade_is_undone(&self, census: &Census<'_>) -> Result<()> {
        let (Self { cluster, run, next, .. }, began) = (self, Instant::now());
        self.set_version(next, json!({})).await?;
        cluster.until_all_run(next).await?;
        let snapshot = self.snapshots(&occasion(next)?).await?.pop().context("no Snapshot")?;
        cluster.log(&format!("the upgrade took {:.0?} with Snapshot {snapshot}", began.elapsed()));
        cluster.note("after-the-upgrade").await?;
        self.set_version(&run.bed.k0s, json!({"restore": {"snapshot": snapshot}})).await?;
        run.until_condition(CONTROL_PLANE, NAME, "Reconciled", "ChangeRefused", &[]).await?;
        let restore = ["restore", NAME, "--from", &snapshot, "--yes", "--discard-unsaved"];
        shown(run, &PlugIn::of_administrator(run), &restore).await?;
        cluster.until_controllers(1).await?;
        cluster.until_all_run(&run.bed.k0s).await?;
        ensure!(!self.has_note("after-the-upgrade").await?, "a later write is left");
        census.is_the_same("the upgrade was undone").await?;
        cluster.the_worker_reports_again().await
    }

    async fn has_note(&self, note: &str) -> Result<bool> {
        let notes = self.cluster.items("/api/v1/namespaces/default/configmaps").await?;
        Ok(notes.iter().any(|it| name(it) == note))
    }

    /// The new cluster has no worker.
    async fn the_deletion_is_undone(&self) -> Result<()> {
        let Self { cluster, run, store, .. } = self;
        break_store(run).await?;
        cluster.start_deletion().await?;
        self.until_it_waits("Deleting", "deletion").await?;
        cluster.note("last").await?;
        mend_store(run, store).await?;
        run.until_deleted(CAPI_CLUSTER, NAME).await?;
        let snapshot = self.snapshots("deletion").await?.pop().context("no Snapshot")?;
        let objects = cluster.manifests(|spec| {
            furnish(spec, self.downloads, &run.bed.k0s);
            (spec["backup"], spec["restore"]) = (backup(store), json!({"snapshot": snapshot}));
        })?;
        cluster.demo.apply_objects(&run.bed, &objects)?;
        cluster.until_controllers(1).await?;
        ensure!(self.has_note("last").await?, "the last write is lost");
        cluster.log(&format!("the deleted cluster is back from Snapshot {snapshot}, with its last write"));
        Ok(())
    }

    /// It must be the last step, because it leaves the next version.
    async fn a_rollout_waits_too(&self) -> Result<()> {
        let Self { cluster, run, next, .. } = self;
        let (old, earlier) = (cluster.controllers().await?, self.snapshots(&occasion(next)?).await?);
        self.set_version(next, json!({"updateStrategy": "Recreate"})).await?;
        cluster.next_machine(&mut vec![name(&old[0]).to_owned()]).await?;
        let now = self.snapshots(&occasion(next)?).await?;
        ensure!(now.len() == earlier.len() + 1, "a Machine was created with the Snapshots {now:?}");
        cluster.until_replaced(&old, 1).await?;
        cluster.until_all_run(next).await?;
        run.log(&format!("a new Machine has followed Snapshot {}", now[earlier.len()]));
        Ok(())
    }
}
