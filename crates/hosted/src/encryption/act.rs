//! What handles encryption keys, or needs the workload cluster for them.

use anyhow::Context as _;
use encryption::Place;
use kube::api::DynamicObject;

use crate::act::Actor;
use crate::clients::lookups::has_control_plane;

impl Actor<'_> {
    /// The keys are where the CAs are.
    pub(crate) fn key_place(&self) -> Place<'_> {
        let moves = self.hosted.remote.is_none() && has_control_plane(&self.reconcile.object);
        Place { client: self.hosted.context.client(), cluster: &self.reconcile.key.name, moves }
    }

    /// Adds exactly the keys that the name of this config Secret stands for.
    pub(crate) async fn add_keyring(&self, config: &mut DynamicObject) -> anyhow::Result<()> {
        let Some(fingerprint) = &self.desired.keys else { return Ok(()) };
        let metadata = &self.desired.metadata;
        let ring =
            encryption::read(self.hosted.context.client(), &metadata.namespace, &metadata.name).await?;
        let ring = ring
            .filter(|it| it.fact().fingerprint() == *fingerprint)
            .context("the encryption keys have changed meanwhile")?;
        // Pods mount only the first, but with both a lost key Secret can be created again.
        for (entry, text) in ring.data() {
            config.data["stringData"][entry] = text.expose_str().into();
        }
        Ok(())
    }

    /// The rewrite reports no change, so that the status is written between the turns of a long rewrite.
    pub(crate) async fn rewrite_secrets(&self, pass: &str) -> anyhow::Result<bool> {
        let (management, key) = (&self.hosted.management, &self.reconcile.key);
        let workload = management.workloads.of(key, true).await?;
        management.rewrites.step(key, workload, pass).await;
        Ok(false)
    }
}
