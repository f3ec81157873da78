//! Generates CAs, issues certificates, and copies CAs to the Secret that stays with the data, and back.

use anyhow::{Context as _, ensure};
use api::HostedCluster;
use api::hosted::CertificateType;
use kube::ResourceExt as _;
use pki::{Ca, CertificateTemplate, KeyKind, PemPair};
use reconcile::Reconcile;
use workload::keys::{self, Purpose};

use super::facts::EtcdCertificate;
use super::of_go::{FORMER_END, former_end};
use super::{kept_cas, kubeconfig_issued_for};
use crate::act::Actor;
use crate::clients::hosted::Hosted;
use crate::desired::observe::trial::is_refusal;
use crate::endpoint::exposure::kubeconfig_server;
use crate::observed::Observed;
use crate::observed::labels::CLUSTER_UID;
use crate::resources::secrets;

/// Writes the copy. Only an error that may pass holds up a deletion (H-56): a namespace that is being deleted, for
/// example, takes no new Secret.
pub(crate) async fn keep(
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
    pub(crate) async fn reuse_cas(&self, cas: &[CertificateType]) -> anyhow::Result<Vec<CertificateType>> {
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

pub(crate) fn purpose(ca: CertificateType) -> Purpose {
    match ca {
        CertificateType::Sa => Purpose::Sa,
        CertificateType::Proxy => Purpose::Proxy,
        CertificateType::Etcd => Purpose::Etcd,
        _ => Purpose::Ca,
    }
}

impl Actor<'_> {
    /// New CAs have ECDSA keys, and so have their certificates. RSA keys would be nearly all that a new cluster costs.
    /// The certificates of an RSA CA still need them, so they are issued on threads for blocking work.
    pub(crate) async fn make_keys(
        &self,
        cas: &[CertificateType],
        certificates: &[EtcdCertificate],
    ) -> anyhow::Result<bool> {
        let Self { hosted, reconcile, observed, desired, .. } = *self;
        let now = reconcile.now;
        let generated = self.reuse_cas(cas).await?;
        let purposes: Vec<_> = generated.iter().copied().map(purpose).collect();
        let mut etcd_ca = None;
        for (ca, pair) in generated.iter().zip(keys::generate_cas(purposes, KeyKind::EcdsaP256, now).await?) {
            reconcile.create_new(&secrets::ca(desired, *ca, &pair)).await?;
            if *ca == CertificateType::Etcd {
                etcd_ca = Some((pair.certificate.into_bytes(), Some(pair.key.expose().to_vec())));
            }
        }
        let mut changed = !cas.is_empty();
        if certificates.is_empty() {
            return Ok(changed);
        }
        let name = desired.certificate_secret(CertificateType::Etcd);
        let (ca, key) = match etcd_ca {
            Some(generated) => generated,
            None => keys::read_ca(hosted.context.client(), &desired.metadata.namespace, &name).await?,
        };
        let ca_digest = pki::certificates_digest(&ca)?;
        let mut issuing = Vec::new();
        for certificate in certificates.iter().copied() {
            let (ca, key, template) = (ca.clone(), key.clone(), certificate.template(desired));
            let pair = keys::in_background(move || Ca::parse(&ca, key.as_deref())?.issue(&template, now));
            issuing.push(async move { (certificate, pair.await) });
        }
        for (certificate, pair) in futures::future::join_all(issuing).await {
            let pair = pair.context("a certificate could not be issued")??;
            let issued_for = certificate.issued_for(desired, &ca_digest);
            let mut secret = secrets::pair(desired, &certificate.secret(desired), &pair, Some(&issued_for));
            let former = former_end(observed, desired, certificate);
            secret.annotations_mut().extend(former.map(|end| (FORMER_END.to_owned(), end)));
            let of_go = observed.secret(&secret.name_any()).filter(|it| !it.labels.contains_key(CLUSTER_UID));
            changed |= match of_go {
                Some(of_go) => self.renew(&of_go.uid, &secret).await?,
                None => self.write_secret(secret).await?,
            };
        }
        Ok(changed)
    }

    /// Issues a certificate with the CA of the cluster. Returns the certificate of that, too.
    pub(crate) async fn issue(&self, template: CertificateTemplate) -> anyhow::Result<(PemPair, Vec<u8>)> {
        let (name, now) = (self.desired.certificate_secret(CertificateType::Ca), self.reconcile.now);
        let (ca, key) =
            keys::read_ca(self.hosted.context.client(), &self.desired.metadata.namespace, &name).await?;
        let signer = Ca::parse(&ca, key.as_deref())?;
        Ok((keys::in_background(move || signer.issue(&template, now)).await??, ca))
    }

    /// Issues the kubeconfig with the CA of the cluster, so that nothing must be read from a pod.
    pub(crate) async fn write_kubeconfig(&self) -> anyhow::Result<bool> {
        let Self { hosted, reconcile, desired, .. } = *self;
        let endpoint = self.situation.published().context("the address of the API is not known")?;
        let server = kubeconfig_server(desired, endpoint);
        let days = u32::try_from(desired.spec.kubeconfig_validity_days()).unwrap_or(365);
        let cluster = &desired.metadata.name;
        let kubeconfig = pki::ClientKubeconfig {
            cluster: format!("{cluster}-k0s"),
            user: format!("{cluster}-admin"),
            server: server.clone(),
            proxy_url: None,
            server_name: None,
            certificate: pki::cluster_admin(
                desired.spec.kubeconfig_user(),
                &desired.spec.kubeconfig_groups(),
                days,
            ),
        };
        let ca = desired.certificate_secret(CertificateType::Ca);
        let (text, ca) = keys::issue_kubeconfig(hosted.context.client(), reconcile, &ca, &kubeconfig).await?;
        let secret = secrets::kubeconfig(desired, &text, &kubeconfig_issued_for(desired, &server, &ca))?;
        let in_management = reconcile.in_cluster(&hosted.management.context);
        Actor { reconcile: &in_management, ..*self }.write_secret(secret).await
    }
}
