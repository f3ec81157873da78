//! The volumes are lost, or the whole management cluster.
//!
//! Scenario `lost-management`: a hosted cluster returns from its bucket. It removes the test bed, even a kept one, so
//! it runs alone.

use anyhow::Result;
use serde_json::json;

use super::shop::Shop;
use super::{back_up, shown};
use crate::recovery::{PVC, SHOP, ask, create_namespace, delete_namespace, demo, explained};
use crate::support::{CAPI_CLUSTER, CLUSTER, HOSTED_CONTROL_PLANE, PlugIn, TestRun, name};

/// It removes the test bed that it is given, so it runs alone.
pub const LOST_MANAGEMENT: &str = "lost-management";

pub async fn a_bucket_and_a_key_are_enough(old: TestRun) -> Result<()> {
    let run = &old.within(LOST_MANAGEMENT, old.bed.k0s.clone())?;
    create_namespace(run).await?;
    let shop = explained(run, Box::pin(Shop::comes_up(run)).await).await?;
    let selected_steps = shop.steps(run, "").await;
    let snapshot = back_up(run, SHOP).await?;
    old.bed.cluster.down()?;
    run.log("the management cluster is removed");

    let new = Box::pin(TestRun::start()).await?;
    let run = &new.within(LOST_MANAGEMENT, new.bed.k0s.clone())?;
    explained(run, Box::pin(shop.returns_from_the_bucket(run, &snapshot)).await).await?;
    run.log(
        "the cluster is back from its bucket; the old kubeconfig works, and the worker's pods never stopped",
    );
    delete_namespace(run).await?;
    selected_steps.and(crate::rights::no_manager_lacks_a_right(run))
}

impl Shop {
    pub async fn loses_all_volumes(&self, run: &TestRun) -> Result<()> {
        back_up(run, SHOP).await?;
        let newest = back_up(run, SHOP).await?;
        // The manager must see all go at once. One after the other, they count as a lost quorum.
        run.annotate(CLUSTER, SHOP, reconcile::PAUSED_ANNOTATION, "true").await?;
        run.until_true(CLUSTER, SHOP, "Paused").await?;
        ask(run, &["delete", "pvc", "--all", "--wait=false"]).await?;
        ask(run, &["delete", "pods", "-l", "component=etcd", "--grace-period=1"]).await?;
        run.patch(CLUSTER, SHOP, json!({"metadata": {"annotations": {reconcile::PAUSED_ANNOTATION: null}}}))
            .await?;
        run.log(
            &run.until_condition(HOSTED_CONTROL_PLANE, SHOP, "Available", "DataMissing", &[&newest]).await?,
        );
        let restore = ["restore", SHOP, "--from", &newest, "--yes", "--discard-unsaved"];
        shown(run, &PlugIn::of_administrator(run), &restore).await?;
        self.witness.finds_the_data().await
    }

    /// The last member still gives a Snapshot, but only the user may give up its volume.
    pub async fn loses_its_quorum(&self, run: &TestRun) -> Result<()> {
        for pod in ["kmc-shop-etcd-0", "kmc-shop-etcd-1"] {
            run.start_deletion(PVC, &format!("etcd-data-{pod}")).await?;
        }
        ask(run, &["delete", "pods", "kmc-shop-etcd-0", "kmc-shop-etcd-1", "--grace-period=1"]).await?;
        run.log(&run.until_condition(CLUSTER, SHOP, "EtcdHealthy", "QuorumLost", &[]).await?);
        let snapshot = back_up(run, SHOP).await?;
        let restore = ["restore", SHOP, "--from", &snapshot, "--yes", "--discard-unsaved"];
        shown(run, &PlugIn::of_administrator(run), &restore).await.map(drop)
    }

    async fn returns_from_the_bucket(&self, run: &TestRun, snapshot: &str) -> Result<()> {
        create_namespace(run).await?;
        self.store.apply_secrets(run).await?;
        self.store.apply_manifest(run, snapshot).await?;
        // Without the Machine, which would set up the worker's host again.
        let mut objects: Vec<_> = self.manifests.iter().filter(|it| name(it) == SHOP).cloned().collect();
        for control_plane in objects.iter_mut().filter(|it| it["kind"] == HOSTED_CONTROL_PLANE.2) {
            control_plane["spec"]["restore"] = json!({"snapshot": snapshot});
        }
        demo(run, SHOP).apply_objects(&run.bed, &objects)?;
        self.works_as_before(run).await?;
        run.until_true(CAPI_CLUSTER, SHOP, "Available").await.map(drop)
    }
}
