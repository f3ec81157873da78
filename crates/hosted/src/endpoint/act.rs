//! Issues the certificate of the proxy on workers.

use anyhow::Context as _;

use crate::act::Actor;
use crate::resources::{secrets, worker_proxy};

impl Actor<'_> {
    pub(crate) async fn write_worker_proxy(&self) -> anyhow::Result<bool> {
        let desired = self.desired;
        let routing = desired.spec.routing().context("the cluster has neither ingress nor gateway")?;
        let (pair, ca) = self.issue(worker_proxy::certificate(desired)).await?;
        let manifest = worker_proxy::manifest(desired, &routing, &pair, &ca);
        let issued_for = worker_proxy::issued_for(desired, &routing, &pki::certificates_digest(&ca)?);
        self.write_secret(secrets::worker_proxy(desired, &pair, &manifest, &issued_for)).await
    }
}
