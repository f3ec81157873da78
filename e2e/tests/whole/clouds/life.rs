//! A cluster's life by its guide, while a client writes.

use anyhow::{Context, Result, ensure};
use e2e::k0s::K0s;
use e2e::topology;
use e2e::writer::Writer;
use serde_json::Value;

use super::state::{CONTROLLERS, within};
use super::{Cloud, InCloud, NAME};
use crate::support::{kubectl, name, workload_client};

/// Between two acknowledged writes, while a controller leaves.
const LONGEST_GAP: f64 = 10.0;

impl InCloud<'_> {
    pub(super) fn heading(&self, verb: &str) -> String {
        format!("{verb} {}", if self.is_hosted { "a hosted cluster" } else { "a cluster on machines" })
    }

    pub(super) async fn create(&self, k0s: &K0s, controllers: usize, workers: usize) -> Result<()> {
        self.apply(k0s, controllers, workers, |_| ()).await?;
        self.until_it_is_created(k0s, controllers, workers).await
    }

    pub(super) async fn until_it_is_created(
        &self,
        k0s: &K0s,
        controllers: usize,
        workers: usize,
    ) -> Result<()> {
        self.follow_guide("Get the kubeconfig").await?;
        self.until_it_works(k0s, controllers, workers).await?;
        self.start_writer().await?;
        self.ensure_spread().await
    }

    pub(super) async fn apply(
        &self,
        k0s: &K0s,
        controllers: usize,
        workers: usize,
        edit: impl Fn(&mut Value),
    ) -> Result<()> {
        self.set("KUBERNETES_VERSION", topology::kubernetes(k0s));
        self.set("CONTROL_PLANE_MACHINE_COUNT", controllers.to_string());
        self.set("WORKER_MACHINE_COUNT", workers.to_string());
        if self.cloud == Cloud::VSphere && !self.is_hosted {
            self.follow_guide("Define the zones").await?;
        }
        self.follow_guide_with(&self.heading("Create"), edit).await
    }

    pub(super) async fn start_writer(&self) -> Result<()> {
        // Each API server keeps all these objects in its cache, and the clusters live for half an hour.
        let pause = std::time::Duration::from_millis(500);
        self.writer.replace(Some(Writer::with_pause(workload_client(self.run, NAME).await?, pause)));
        Ok(())
    }

    /// The longest time without an acknowledged write since the last call.
    pub(super) fn gap(&self, during: &str) -> f64 {
        let gap = self.writer.borrow().as_ref().map_or(f64::NAN, Writer::longest_gap);
        self.log(&format!("{during}: the longest gap between writes was {gap:.1} s"));
        gap
    }

    /// No two controllers share a zone.
    pub(super) async fn ensure_spread(&self) -> Result<()> {
        let zones = self.zones().await?;
        ensure!(zones.windows(2).all(|pair| pair[0] != pair[1]), "the controllers are in {zones:?}");
        Ok(())
    }

    pub(super) async fn scale(&self) -> Result<()> {
        self.follow_guide(&self.heading("Scale")).await?;
        self.until_it_works(&self.previous, 3, 2).await?;
        self.gap("scaling");
        self.ensure_spread().await
    }

    pub(super) async fn upgrade(&self) -> Result<()> {
        ensure!(
            self.previous.version != self.run.version(),
            "set K0S_BINARY_PREVIOUS to the previous minor version"
        );
        self.follow_guide(&self.heading("Upgrade")).await?;
        self.until_it_works(&self.run.bed.k0s, 3, 2).await?;
        self.gap("the upgrade");
        self.ensure_spread().await
    }

    /// I-22: the load balancer lets go of a controller before that stops answering.
    pub(super) async fn a_deleted_controller_interrupts_no_client(&self) -> Result<()> {
        self.gap("until now");
        self.set("MACHINE", name(self.machines(CONTROLLERS).await?.first().context("no controller")?));
        self.follow_guide("Replace a machine").await?;
        self.until_it_works(&self.run.bed.k0s, 3, 1).await?;
        self.ensure_no_interruption("a controller's deletion")?;
        self.ensure_spread().await
    }

    /// I-48: its provider would take it out of the load balancer, or destroy it.
    pub(super) async fn the_only_controller_cannot_be_deleted(&self) -> Result<()> {
        let only = self.machines(CONTROLLERS).await?.pop().context("no controller")?;
        for kind in ["machine", only["spec"]["infrastructureRef"]["kind"].as_str().context("no kind")?] {
            within(1, "the deletion is refused", async || {
                let answer =
                    kubectl(&self.run.kubeconfig(), &["delete", kind, name(&only), "--dry-run=server"]).await;
                ensure!(
                    format!("{answer:?}").contains("k0smotron-last-controller"),
                    "the answer is {answer:?}"
                );
                Ok(())
            })
            .await?;
        }
        Ok(())
    }

    /// A virtual address has no such promise: it moves only when its holder stops.
    pub(super) fn ensure_no_interruption(&self, during: &str) -> Result<()> {
        let gap = self.gap(during);
        ensure!(
            gap <= LONGEST_GAP || self.cloud != Cloud::Aws,
            "{during}: {gap:.1} s without an acknowledged write"
        );
        Ok(())
    }

    pub(super) async fn delete(&self) -> Result<()> {
        let writer = self.writer.take().context("no client writes")?;
        let (written, _) = writer.stop(workload_client(self.run, NAME).await?).await?;
        self.log(&format!("{written} acknowledged writes, none lost"));
        self.delete_without_writer().await
    }

    pub(super) async fn delete_without_writer(&self) -> Result<()> {
        self.follow_guide("Delete the cluster").await?;
        self.until_the_cloud_is_empty().await
    }

    pub(super) async fn until_the_cloud_is_empty(&self) -> Result<()> {
        within(1, "the cloud is empty", async || {
            let left = self.state().await?.leftovers;
            ensure!(left.is_empty() && self.hosts.instances().is_empty(), "it has {left:?}");
            Ok(())
        })
        .await?;
        let _ = std::fs::remove_file(self.run.folder(&self.run.namespace)?.join("workload.kubeconfig"));
        self.log("the cluster is deleted, and the cloud is empty");
        Ok(())
    }
}
