//! Restores from Snapshots. Three real controllers are expensive, so one cluster also goes through a move and restarts.
//!
//! Scenario `years`: a move, certificate restarts and the loss of all controllers.
//!
//! Scenario `single-restore`: sqlite restores.
//!
//! Scenario `census-machines`: an etcd restore and a rollout keep every object.

use anyhow::{Context, Result, ensure};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use e2e::pool::Pool;
use jiff::Timestamp;
use serde_json::{Value, json};

use super::certificates::{SHORT_LIFETIME, set_lifetime};
use super::deletion::remove_objects;
use super::downloads::Downloads;
use super::state::LEASES;
use super::{NAME, OnMachines};
use crate::recovery::snapshots::shown;
use crate::recovery::store::{BUCKET, SNAPSHOT, Store};
use crate::support::lived_in::{Census, furnish_machines};
use crate::support::{
    CONTROL_PLANE, MACHINE, PlugIn, SECRET, TestRun, answer, eventually, kubectl, name, workload_client,
};

pub(super) const SAVED: &str = "saved";
const NOTES: &str = "/api/v1/namespaces/default/configmaps";

pub async fn three_controllers_are_moved_restarted_destroyed_and_restored(run: &TestRun) -> Result<()> {
    let pool = pool_for_jobs(run, 7).await?;
    let downloads = Downloads::of(run, &pool, &[&run.bed.k0s]).await?;
    let this = OnMachines::apply(run, pool, |mut objects| {
        for one in objects.iter_mut().filter(|one| one["kind"] == "K0sControlPlane") {
            downloads.choose(&run.bed.k0s, &mut one["spec"]);
            set_lifetime(&mut one["spec"], SHORT_LIFETIME);
        }
        objects
    })?;
    let steps = async {
        let store = Store::start(run).await?;
        this.pause_restarts(true).await?;
        this.until_initialized().await?;
        this.until_controllers(3).await?;
        this.until_worker().await?;
        run.apply(&this.spare).await?;
        this.take_snapshot(&store).await?;
        this.a_move_touches_no_host().await?;
        this.controllers_restart_in_turn().await?;
        this.destroy_controllers().await?;
        this.restore().await?;
        this.is_restored(&store, 3).await?;
        this.the_worker_reports_again().await?;
        remove_objects(run).await
    };
    this.explain_failure(Box::pin(steps)).await
}

pub async fn sqlite_is_restored_on_its_host_and_into_a_new_cluster(run: &TestRun) -> Result<()> {
    let pool = pool_for_jobs(run, 1).await?;
    let this = OnMachines::without_workers(run, pool, with_sqlite)?;
    let steps = async {
        let store = Store::behind_a_gateway(run).await?;
        this.until_controllers(1).await?;
        this.take_snapshot(&store).await?;
        this.restore().await?;
        this.is_restored(&store, 1).await?;
        this.nothing_is_left(this.start_deletion().await?).await?;
        let objects = this.manifests(|spec| {
            with_sqlite(spec);
            spec["restore"] = json!({"snapshot": SAVED});
        })?;
        this.demo.apply_objects(&run.bed, &objects)?;
        this.is_restored(&store, 1).await?;
        remove_objects(run).await
    };
    this.explain_failure(Box::pin(steps)).await
}

pub async fn a_lived_in_cluster_keeps_every_object(run: &TestRun) -> Result<()> {
    a_store_keeps_every_object(run, true, &Store::start(run).await?).await
}

/// A controller with etcd is also replaced. The plugin restores, so it acts on a real controller's status.
pub async fn a_store_keeps_every_object(run: &TestRun, has_etcd: bool, store: &Store) -> Result<()> {
    let pool = pool_for_jobs(run, if has_etcd { 2 } else { 1 }).await?;
    let this = OnMachines::without_workers(run, pool, |spec| {
        spec["replicas"] = json!(1);
        if !has_etcd {
            with_sqlite(spec);
        }
        furnish_machines(spec);
    })?;
    let steps = async {
        let user = PlugIn::of_administrator(run);
        this.edit(json!({"backup": store.backup()})).await?;
        this.until_controllers(1).await?;
        let census = Census::after_moving_in(run, NAME).await?;
        let snapshot = shown(run, &user, &["backup", NAME]).await?;
        shown(run, &user, &["restore", NAME, "--from", &snapshot, "--yes", "--discard-unsaved"]).await?;
        this.until_controllers(1).await?;
        census.is_the_same("a restore").await?;
        if has_etcd {
            let old = this.controllers().await?;
            this.edit_with_argument(json!({}), "--verbose").await?;
            this.until_replaced(&old, 1).await?;
            census.is_the_same("a rollout").await?;
        }
        remove_objects(run).await
    };
    this.explain_failure(Box::pin(steps)).await
}

fn with_sqlite(spec: &mut Value) {
    super::storages::single_node(spec);
    spec["k0sConfigSpec"]["k0s"]["spec"]["storage"] = json!({"type": "kine"});
}

/// Only the hosts that are in the pool from the start take a snapshot.
pub(super) async fn pool_for_jobs(run: &TestRun, hosts: usize) -> Result<Pool> {
    let pool = OnMachines::pool_with_images(run, hosts, &[&run.bed.k0s]).await?;
    for image in [testbed::cluster_api::manager_image(&e2e::repo::manager()?)?, e2e::images::etcd()?] {
        for host in pool.hosts.iter().take(4) {
            host.import_image(&image).await?;
        }
    }
    Ok(pool)
}

impl OnMachines<'_> {
    /// The objects of the template without workers, after `edit` has changed the spec of the control plane.
    pub(super) fn manifests(&self, edit: impl Fn(&mut Value)) -> Result<Vec<Value>> {
        Ok(super::only_controllers(self.pool.cluster(&self.run.bed, &self.demo)?, edit))
    }

    async fn until_initialized(&self) -> Result<()> {
        self.run.until_true(CONTROL_PLANE, NAME, "Initialized").await.map(drop)
    }

    pub(super) async fn note(&self, name: &str) -> Result<()> {
        let note = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name, "namespace": "default"}});
        testbed::control_plane::apply(&workload_client(self.run, NAME).await?, &[note]).await
    }

    async fn take_snapshot(&self, store: &Store) -> Result<()> {
        let (run, created) = (self.run, self.created_machines()?);
        // A test bed that was kept may have one of an earlier run.
        kubectl(&run.kubeconfig(), &["delete", "snapshots.k0smotron.io", "--all"]).await?;
        self.note("before").await?;
        self.edit(json!({"backup": store.backup()})).await?;
        let snapshot = json!({
            "apiVersion": "k0smotron.io/v1beta2", "kind": "Snapshot",
            "metadata": {"name": SAVED, "namespace": run.namespace}, "spec": {"clusterName": NAME},
        });
        run.apply(&[snapshot]).await?;
        answer("its Job's Secret is in the workload cluster", || async {
            let secrets = self.items("/api/v1/secrets?labelSelector=k0smotron.io/snapshot-job").await?;
            ensure!(!secrets.is_empty(), "{}", run.get(SNAPSHOT, SAVED).await?["status"]);
            Ok(secrets)
        })
        .await
        .and_then(|secrets| without_credentials(store, &secrets))?;
        run.until_true(SNAPSHOT, SAVED, "Ready").await?;
        run.until_true(CONTROL_PLANE, NAME, "BackupReady").await?;
        ensure!(self.created_machines()? == created, "spec.backup has replaced a Machine");
        self.log("the Snapshot is Ready");
        self.note("after").await
    }

    async fn destroy_controllers(&self) -> Result<()> {
        for machine in self.controllers().await? {
            self.host_of(&machine).await?.kill().await?;
        }
        let mut spec = json!({});
        set_lifetime(&mut spec, "8760h");
        self.edit(spec).await?;
        let advice = format!("--from {SAVED}");
        self.log(
            &self
                .run
                .until_condition(CONTROL_PLANE, NAME, "Reconciled", "ConnectionDown", &[&advice])
                .await?,
        );
        Ok(())
    }

    async fn until_restoring(&self, reason: &str) -> Result<String> {
        let message = self.run.until_condition(CONTROL_PLANE, NAME, "Restoring", reason, &[SAVED]).await?;
        self.log(&message);
        Ok(message)
    }

    /// Does what the condition says.
    pub(super) async fn restore(&self) -> Result<()> {
        self.edit(json!({"restore": {"snapshot": SAVED}})).await?;
        let message = self.until_restoring("ConfirmationNeeded").await?;
        let (_, value) = message.rsplit_once('=').context("no value")?;
        self.run.annotate(CONTROL_PLANE, NAME, api::backup::REINITIALIZE, value).await?;
        let message = self.until_restoring("WaitingForMachineDeletion").await?;
        let command: Vec<_> = message.split('`').nth(1).context("no command")?.split(' ').skip(1).collect();
        kubectl(&self.run.kubeconfig(), &command).await?;
        self.until_restoring("Starting").await.map(drop)
    }

    pub(super) async fn is_restored(&self, store: &Store, controllers: usize) -> Result<()> {
        self.until_restoring("Restored").await?;
        self.until_controllers(controllers).await?;
        self.note("since").await?;
        let notes = self.items(NOTES).await?;
        let revision = |note: &str| {
            notes.iter().find(|it| name(it) == note)?["metadata"]["resourceVersion"]
                .as_str()?
                .parse::<u64>()
                .ok()
        };
        ensure!(
            revision("before").is_some() && revision("after").is_none(),
            "the data is not the Snapshot's"
        );
        ensure!(revision("since") > Some(1_000_000_000), "the revisions were not raised");
        let has_nodes =
            self.run.get(CONTROL_PLANE, NAME).await?["status"]["externalManagedControlPlane"] != true;
        for machine in self.controllers().await?.into_iter().filter(|_| has_nodes) {
            // On a host that is used again, Cluster API first finds the restored Node of the former Machine.
            let has_own_node = |it: &Value| it["status"]["nodeRef"]["name"] == name(it);
            self.run.until(MACHINE, name(&machine), "it names its own Node", has_own_node).await?;
        }
        for kind in ["/apis/batch/v1/jobs", "/api/v1/secrets"] {
            let left = self.items(&format!("{kind}?labelSelector=k0smotron.io/snapshot-job")).await?;
            ensure!(left.is_empty(), "{kind} has {} of the snapshot Job", left.len());
        }
        without_credentials(store, &self.items("/api/v1/secrets").await?)?;
        // These include all that hosts get.
        without_credentials(store, &self.run.list(SECRET, "app.kubernetes.io/component=bootstrap").await?)?;
        eventually("the copy is deleted", || async {
            Ok(!store.server.list(BUCKET)?.iter().any(|it| it.contains(".copy")))
        })
        .await?;
        self.log(&format!("{controllers} controllers have the data of the Snapshot"));
        Ok(())
    }

    pub(super) async fn the_worker_reports_again(&self) -> Result<()> {
        let (worker, now) = (self.until_worker().await?, reconcile::clock::now());
        let renewed = |lease: &Value| lease["spec"]["renewTime"].as_str()?.parse::<Timestamp>().ok();
        eventually("the worker renews its lease", || async {
            Ok(self
                .items(LEASES)
                .await?
                .iter()
                .any(|it| name(it) == name(&worker) && renewed(it) > Some(now)))
        })
        .await?;
        self.run.until_true(MACHINE, name(&worker), "Ready").await.map(drop)
    }
}

fn without_credentials(store: &Store, secrets: &[Value]) -> Result<()> {
    let key = store.secret["AWS_SECRET_ACCESS_KEY"].as_str().context("no key")?;
    for secret in secrets {
        for value in secret["data"].as_object().into_iter().flat_map(|data| data.values()) {
            let bytes = BASE64_STANDARD.decode(value.as_str().unwrap_or_default())?;
            let text = String::from_utf8_lossy(&bytes);
            ensure!(!text.contains(key) && !text.contains("AGE-SECRET-KEY"), "{} has a key", name(secret));
        }
    }
    Ok(())
}
