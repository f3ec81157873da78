//! What handles encryption keys, or needs the workload cluster for them.

use anyhow::Context as _;
use api::HostedCluster;
use encryption::Place;
use kube::api::DynamicObject;
use reconcile::{Key, Reconcile};

use crate::cluster::clients::hosted::Hosted;
use crate::cluster::model::wanted::Wanted;
use crate::cluster::observe::has_control_plane;

impl Hosted {
    /// The keys are where the CAs are.
    pub(super) fn key_place<'a>(&'a self, reconcile: &'a Reconcile<HostedCluster>) -> Place<'a> {
        let moves = self.remote.is_none() && has_control_plane(&reconcile.object);
        Place { client: self.context.client(), cluster: &reconcile.key.name, moves }
    }

    /// Adds exactly the keys that the name of this config Secret stands for.
    pub(super) async fn add_keyring(
        &self,
        wanted: &Wanted<'_>,
        config: &mut DynamicObject,
    ) -> anyhow::Result<()> {
        let Some(stamp) = &wanted.keys else { return Ok(()) };
        let ring =
            encryption::read(self.context.client(), &wanted.origin.namespace, &wanted.origin.name).await?;
        let ring = ring
            .filter(|it| it.fact().stamp() == *stamp)
            .context("the encryption keys have changed meanwhile")?;
        // Pods mount only the first, but with both a lost key Secret can be created again.
        for (entry, text) in ring.data() {
            config.data["stringData"][entry] = text.expose_str().into();
        }
        Ok(())
    }

    /// It reports no change, so that the status is written between the turns of a long rewrite.
    pub(super) async fn rewrite_secrets(&self, key: &Key, pass: &str) -> anyhow::Result<bool> {
        let workload = self.management.workloads.of(key, true).await?;
        self.management.rewrites.step(key, workload, pass).await;
        Ok(false)
    }
}
