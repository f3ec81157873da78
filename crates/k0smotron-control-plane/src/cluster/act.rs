//! What a reconcile does besides plain writes: issuing certificates, writing Secrets, and changes in etcd and in the
//! workload cluster. Everything can be repeated after a crash.

use anyhow::{Context as _, anyhow, bail};
use api::HostedCluster;
use api::defaults::KineSource;
use api::hosted::{CertificateType, DynamicConfigStatus, StorageType};
use cluster_api::ValidationError;
use k8s_openapi::api::core::v1::Secret;
use kube::ResourceExt as _;
use kube::api::DynamicObject;
use pki::{Ca, KeyKind};
use reconcile::Reconcile;
use workload::keys::{self, Purpose};

use super::certificates::{EtcdCertificate, kubeconfig_issued_for};
use super::etcd::Connection;
use super::exposure::kubeconfig_server;
use super::objects::config::{config_secret, revision};
use super::objects::etcd::{domain, peers};
use super::objects::{secrets, worker_proxy};
use super::observe::{Observed, SOURCE_KEY, targets};
use super::situation::Situation;
use super::wanted::Wanted;
use super::{Hosted, accepted};

/// One such act.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    /// Generate CAs and issue certificates of etcd, each into its Secret.
    MakeKeys {
        /// The CAs that are missing.
        cas: Vec<CertificateType>,
        /// The certificates that are missing or must be renewed.
        certificates: Vec<EtcdCertificate>,
    },
    /// Write a revision of the k0s configuration into the Secret of this name.
    WriteConfig(String),
    /// Issue the certificate of the proxy on workers, and write it with the manifest that contains it.
    WriteWorkerProxy,
    /// Record the spec as the last valid one.
    RecordSpec,
    /// Issue the kubeconfig.
    WriteKubeconfig,
    /// Apply the dynamic configuration in the workload cluster.
    PushConfig(DynamicConfigStatus),
    /// Add this pod to etcd as a learner.
    AddLearner(String),
    /// Make the learner with this id a voting member of etcd.
    Promote(String),
    /// Move the leadership of etcd away from this pod.
    MoveLeader(String),
    /// Remove the member with this id from etcd.
    Remove(String),
}

/// Does it; `true` if that changed something.
pub(super) async fn act(
    hosted: &Hosted,
    reconcile: &Reconcile<HostedCluster>,
    seen: &Observed,
    action: &Action,
) -> anyhow::Result<bool> {
    let situation = Situation::of(seen)
        .map_err(|errors| anyhow!("the spec is invalid: {}", ValidationError::join(&errors)))?;
    match action {
        Action::MakeKeys { cas, certificates } => {
            hosted.make_keys(reconcile, &situation, cas, certificates).await
        }
        Action::WriteConfig(name) => hosted.write_config(reconcile, &situation, name).await,
        Action::WriteWorkerProxy => hosted.write_worker_proxy(reconcile, &situation).await,
        Action::RecordSpec => reconcile.apply(&accepted::record(&situation.wanted)).await,
        Action::WriteKubeconfig => hosted.write_kubeconfig(reconcile, &situation).await,
        Action::PushConfig(config) => hosted.push_config(reconcile, &situation.wanted, config).await,
        Action::AddLearner(_) | Action::Promote(_) | Action::MoveLeader(_) | Action::Remove(_) => {
            hosted.change_members(&situation, action).await
        }
    }
}

impl Hosted {
    /// New CAs have ECDSA keys, and so have their certificates. RSA keys would be nearly all that a new cluster costs.
    /// The certificates of an RSA CA still need them, so they are issued on threads for blocking work.
    async fn make_keys(
        &self,
        reconcile: &Reconcile<HostedCluster>,
        situation: &Situation<'_>,
        cas: &[CertificateType],
        certificates: &[EtcdCertificate],
    ) -> anyhow::Result<bool> {
        let (now, wanted) = (reconcile.now, &situation.wanted);
        let purposes: Vec<_> = cas.iter().copied().map(purpose).collect();
        for (ca, pair) in cas.iter().zip(keys::generate_cas(purposes, KeyKind::EcdsaP256, now).await?) {
            reconcile
                .create_new(&secrets::pair(wanted, &wanted.certificate_secret(*ca), &pair, None))
                .await?;
        }
        let mut changed = !cas.is_empty();
        if certificates.is_empty() {
            return Ok(changed);
        }
        let name = wanted.certificate_secret(CertificateType::Etcd);
        let (ca, key) = keys::read_ca(self.context.client(), &wanted.origin.namespace, &name).await?;
        let ca_digest = pki::certificates_digest(&ca)?;
        let mut issuing = Vec::new();
        for certificate in certificates.iter().copied() {
            let (ca, key, template) = (ca.clone(), key.clone(), certificate.template(wanted));
            let pair =
                tokio::task::spawn_blocking(move || Ca::parse(&ca, key.as_deref())?.issue(&template, now));
            issuing.push(async move { (certificate, pair.await) });
        }
        for (certificate, pair) in futures::future::join_all(issuing).await {
            let pair = pair.context("a certificate could not be issued")??;
            let issued_for = certificate.issued_for(wanted, &ca_digest);
            let secret = secrets::pair(wanted, &certificate.secret(wanted), &pair, Some(&issued_for));
            changed |= write_secret(reconcile, situation.seen, secret).await?;
        }
        Ok(changed)
    }

    async fn write_worker_proxy(
        &self,
        reconcile: &Reconcile<HostedCluster>,
        situation: &Situation<'_>,
    ) -> anyhow::Result<bool> {
        let (now, wanted) = (reconcile.now, &situation.wanted);
        let routing = wanted.spec.routing().context("the cluster has neither ingress nor gateway")?;
        let name = wanted.certificate_secret(CertificateType::Ca);
        let (ca, key) = keys::read_ca(self.context.client(), &wanted.origin.namespace, &name).await?;
        let (signer, template) = (Ca::parse(&ca, key.as_deref())?, worker_proxy::certificate(wanted));
        let pair = tokio::task::spawn_blocking(move || signer.issue(&template, now)).await??;
        let manifest = worker_proxy::manifest(wanted, &routing, &pair, &ca);
        let issued_for = worker_proxy::issued_for(wanted, &routing, &pki::certificates_digest(&ca)?);
        write_secret(reconcile, situation.seen, secrets::worker_proxy(wanted, &pair, &manifest, &issued_for))
            .await
    }

    async fn write_config(
        &self,
        reconcile: &Reconcile<HostedCluster>,
        situation: &Situation<'_>,
        name: &str,
    ) -> anyhow::Result<bool> {
        let wanted = &situation.wanted;
        let discovered = situation.discovered().context("the address of the API is not known")?;
        let invalid = |error| anyhow!("the spec is invalid: {}", ValidationError::join(&[error]));
        let hash = revision(wanted, &discovered, situation.source()).map_err(invalid)?;
        if wanted.names.config_revision(&hash) != *name {
            bail!(
                "Secret {name} with the k0s configuration of the running pods is gone; set the annotation k0smotron.io/restart-at to restart them with a new one"
            );
        }
        let source = self.read_source(wanted).await?;
        if source.as_ref().map(|source| workload::digest(source.as_bytes())).as_deref() != situation.source()
        {
            bail!("the address of the database has changed meanwhile");
        }
        reconcile.create(&config_secret(wanted, name, &discovered, source.as_deref()).map_err(invalid)?).await
    }

    /// The address of the SQL database.
    async fn read_source(&self, wanted: &Wanted<'_>) -> anyhow::Result<Option<String>> {
        match (wanted.spec.storage_type(), wanted.spec.kine_source()) {
            (StorageType::Kine, KineSource::Inline(text)) => Ok(Some(text.0.clone())),
            (StorageType::Kine, KineSource::Secret(name)) => {
                let found = self
                    .read_secret(&wanted.origin.namespace, name)
                    .await?
                    .with_context(|| format!("Secret {name} does not exist"))?;
                let bytes = part(&found, SOURCE_KEY)
                    .with_context(|| format!("Secret {name} has no key {SOURCE_KEY}"))?;
                let text = String::from_utf8(bytes)
                    .map_err(|_| anyhow!("the address in Secret {name} is not valid UTF-8"))?;
                Ok(Some(text))
            }
            _ => Ok(None),
        }
    }

    /// Issues the kubeconfig with the CA of the cluster, so that nothing must be read from a pod.
    async fn write_kubeconfig(
        &self,
        reconcile: &Reconcile<HostedCluster>,
        situation: &Situation<'_>,
    ) -> anyhow::Result<bool> {
        let wanted = &situation.wanted;
        let endpoint = situation.endpoint().context("the address of the API is not known")?;
        let server = kubeconfig_server(wanted, endpoint);
        let days = u32::try_from(wanted.spec.kubeconfig_validity_days()).unwrap_or(365);
        let cluster = &wanted.origin.name;
        let kubeconfig = pki::ClientKubeconfig {
            cluster: format!("{cluster}-k0s"),
            user: format!("{cluster}-admin"),
            server: server.clone(),
            proxy_url: None,
            server_name: None,
            certificate: pki::cluster_admin(
                wanted.spec.kubeconfig_user(),
                &wanted.spec.kubeconfig_groups(),
                days,
            ),
        };
        let ca = wanted.certificate_secret(CertificateType::Ca);
        let (text, ca) = keys::issue_kubeconfig(self.context.client(), reconcile, &ca, &kubeconfig).await?;
        let issued_for = kubeconfig_issued_for(wanted, &server, &ca);
        let secret = secrets::kubeconfig(wanted, &wanted.names.secret("kubeconfig"), &text, &issued_for);
        write_secret(reconcile, situation.seen, secret).await
    }

    async fn change_members(&self, situation: &Situation<'_>, action: &Action) -> anyhow::Result<bool> {
        let (seen, wanted) = (situation.seen, &situation.wanted);
        let identity =
            self.etcd_identity(wanted).await?.context("the client certificate for etcd does not exist")?;
        let live = seen.members.as_ref().and_then(|members| members.yes()).context("etcd was not asked")?;
        let peers = peers(wanted);
        let leader = live.members.iter().find(|member| member.leader).map(|leader| leader.name.as_str());
        // Other members would only forward the request to the leader.
        let mut targets = targets(seen);
        targets.sort_by_key(|target| Some(target.pod.as_str()) != leader);
        let target = targets.first().context("no pod of etcd has an address")?;
        let connection = Connection::to(target, &domain(wanted), &identity).await?;
        match action {
            Action::AddLearner(pod) => {
                connection.add_learner(&format!("https://{pod}.{peers}:2380")).await.map(|()| true)
            }
            Action::Promote(id) => {
                // etcd only checks how much of the data the learner has. If the learner has just failed and got a vote,
                // the quorum could be lost. So it is asked itself first.
                let learner = live.members.iter().find(|member| member.id == *id);
                let target = targets.iter().find(|target| learner.is_some_and(|one| one.name == target.pod));
                let target = target.context("the pod of the learner has no address")?;
                let works = Connection::to(target, &domain(wanted), &identity).await?.answers().await;
                if works { connection.promote(id).await } else { Ok(false) }
            }
            Action::Remove(id) => connection.remove(id).await.map(|()| true),
            Action::MoveLeader(from) => {
                let ready = |name: &str| {
                    seen.etcd_pods.iter().any(|pod| pod.name == name && pod.fact.ready_since.is_some())
                };
                let to = live
                    .members
                    .iter()
                    .find(|member| !member.learner && member.name != *from && ready(&member.name));
                connection
                    .move_leader(&to.context("no other member of etcd is healthy enough to lead")?.id)
                    .await
                    .map(|()| true)
            }
            Action::MakeKeys { .. }
            | Action::WriteConfig(_)
            | Action::WriteWorkerProxy
            | Action::RecordSpec
            | Action::WriteKubeconfig
            | Action::PushConfig(_) => Ok(false),
        }
    }
}

/// Applies a Secret. If none of this name was observed, one that exists all the same is not replaced (H-7).
async fn write_secret(
    reconcile: &Reconcile<HostedCluster>,
    seen: &Observed,
    mut secret: DynamicObject,
) -> anyhow::Result<bool> {
    if seen.secret(&secret.name_any()).is_none() {
        reconcile::if_absent(&mut secret);
    }
    reconcile.apply(&secret).await
}

fn purpose(ca: CertificateType) -> Purpose {
    match ca {
        CertificateType::Sa => Purpose::Sa,
        CertificateType::Proxy => Purpose::Proxy,
        CertificateType::Etcd => Purpose::Etcd,
        _ => Purpose::Ca,
    }
}

fn part(secret: &Secret, key: &str) -> Option<Vec<u8>> {
    Some(secret.data.as_ref()?.get(key)?.0.clone())
}
