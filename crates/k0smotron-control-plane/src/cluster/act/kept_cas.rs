//! Copies CAs to the Secret that stays with the data, and back.

use anyhow::{Context as _, ensure};
use api::HostedCluster;
use api::hosted::CertificateType;
use kube::ResourceExt as _;
use pki::PemPair;
use reconcile::Reconcile;
use workload::keys;

use super::Actor;
use crate::cluster::clients::hosted::Hosted;
use crate::cluster::model::labels::CLUSTER_UID;
use crate::cluster::model::observed::Observed;
use crate::cluster::objects::secrets;
use crate::cluster::observe::trial::is_refusal;
use crate::cluster::rules::storage::kept_cas;

/// Writes the copy. Only an error that may pass holds up a deletion (H-56): a namespace that is being deleted, for
/// example, takes no new Secret.
pub(super) async fn keep(
    hosted: &Hosted,
    reconcile: &Reconcile<HostedCluster>,
    observed: &Observed,
) -> anyhow::Result<bool> {
    let cas = kept_cas::due(observed).context("the copy of the CAs is up to date")?;
    let (metadata, name) = (&observed.metadata, kept_cas::name(observed).context("the PVCs are gone")?);
    let found = hosted.read_secret(&metadata.namespace, &name).await?;
    if found.as_ref().is_some_and(|it| !it.labels().contains_key(CLUSTER_UID)) {
        ensure!(
            observed.deleting,
            "somebody else has created Secret {name}, whose name the manager needs for its copy of the CAs; \
             move its content to another Secret and delete it"
        );
        return Ok(false);
    }
    let mut data = Vec::new();
    for ca in cas {
        let secret = observed.spec.certificate_secret(&metadata.name, ca);
        let (certificate, key) = keys::read_ca(hosted.context.client(), &metadata.namespace, &secret).await?;
        let key = key.with_context(|| format!("Secret {secret} has no tls.key"))?;
        data.extend(secrets::kept_entries(ca).into_iter().zip([certificate, key]));
    }
    let mut copy = secrets::kept(metadata, &name, data, kept_cas::owners(observed));
    if found.is_none() {
        reconcile::if_absent(&mut copy);
    }
    reconcile.apply(&copy).await.or_else(|error| match error.downcast_ref() {
        Some(kube::Error::Api(status)) if observed.deleting && is_refusal(status) => Ok(false),
        _ => Err(error),
    })
}

impl Actor<'_> {
    /// Takes the CAs of reused data from the copy, and returns those that must still be generated.
    pub(super) async fn reuse_cas(&self, cas: &[CertificateType]) -> anyhow::Result<Vec<CertificateType>> {
        let (reused, others): (Vec<_>, Vec<_>) =
            cas.iter().partition(|ca| kept_cas::is_reused(self.observed, **ca));
        if reused.is_empty() {
            return Ok(others);
        }
        let copy = kept_cas::copy(self.observed).context("no CAs are kept")?;
        let found = self.hosted.read_secret(&self.observed.metadata.namespace, &copy.name).await?;
        let mut data = found.and_then(|it| it.data).unwrap_or_default();
        for ca in &reused {
            let [certificate, key] = secrets::kept_entries(*ca).map(|entry| data.remove(&entry));
            let (certificate, key) = certificate
                .zip(key)
                .with_context(|| format!("Secret {} has changed meanwhile", copy.name))?;
            let pair = PemPair {
                certificate: String::from_utf8(certificate.0)?,
                key: String::from_utf8(key.0)?.into(),
            };
            self.reconcile.create_new(&secrets::ca(self.desired, *ca, &pair)).await?;
        }
        Ok(others)
    }
}
