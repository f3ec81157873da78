//! What a reconcile does besides plain writes: issuing certificates, writing Secrets, and changes in etcd and in the
//! workload cluster. Everything can be repeated after a crash.

mod dynamic_config;
mod from_go;
mod kept_cas;
mod keyring;
mod recovery;

use anyhow::{Context as _, anyhow, bail};
use api::HostedCluster;
use api::hosted::CertificateType;
use cluster_api::ValidationError;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt as _;
use kube::api::DynamicObject;
use pki::{Ca, CertificateTemplate, KeyKind, PemPair};
use reconcile::{ObjectId, Reconcile};
use workload::keys::{self, Purpose};

use super::clients::etcd::Connection;
use super::clients::hosted::Hosted;
use super::model::desired::Desired;
use super::model::labels::CLUSTER_UID;
use super::model::members::Member;
use super::model::observed::Observed;
use super::model::storage::Source;
use super::objects::config::config_secret;
use super::objects::etcd::peers;
use super::objects::{nats, secrets, worker_proxy};
use super::observe::database::read_credentials;
use super::rules::address::exposure::kubeconfig_server;
use super::rules::certificates::{EtcdCertificate, kubeconfig_issued_for};
use super::rules::etcd::questions::reachable;
use super::rules::from_go::keys::{FORMER_END, former_end};
use super::rules::spec::accepted;
use super::situation::Situation;

pub use super::plan::action::Action;

/// What every action works with.
struct Actor<'a> {
    hosted: &'a Hosted,
    reconcile: &'a Reconcile<HostedCluster>,
    observed: &'a Observed,
    desired: &'a Desired<'a>,
    situation: &'a Situation<'a>,
}

/// Does it; `true` if that changed something.
pub(super) async fn act(
    hosted: &Hosted,
    reconcile: &Reconcile<HostedCluster>,
    observed: &Observed,
    action: &Action,
) -> anyhow::Result<bool> {
    // A deletion does this too, and needs no valid spec.
    if *action == Action::KeepCas {
        return kept_cas::keep(hosted, reconcile, observed).await;
    }
    let situation = Situation::of(observed)
        .map_err(|errors| anyhow!("the spec is invalid: {}", ValidationError::join(&errors)))?;
    let desired = &situation.desired;
    let actor = Actor { hosted, reconcile, observed, desired, situation: &situation };
    match action {
        Action::KeepCas => kept_cas::keep(hosted, reconcile, observed).await,
        Action::MakeKeys { cas, certificates } => actor.make_keys(cas, certificates).await,
        Action::WriteConfig(name) => actor.write_config(name).await,
        Action::WriteWorkerProxy => actor.write_worker_proxy().await,
        Action::WriteMetricsClient => {
            let (pair, ca) = actor.issue(pki::metrics_client()).await?;
            let (name, issued_for) = (desired.names.metrics_client(), pki::certificates_digest(&ca)?);
            actor.write_secret(secrets::pair(desired, &name, &pair, Some(&issued_for))).await
        }
        Action::WriteNatsCertificate(name) => {
            reconcile.create_new(&nats::secret(desired, name, reconcile.now)?).await.map(|()| true)
        }
        Action::Defragment(pod) => {
            // One that fails is not tried again before the next scheduled time.
            hosted.remember(&reconcile.key, |memory| memory.turns.pods.push(pod.clone()));
            let done = actor.connect(pod).await?.defragment().await;
            hosted.remember(&reconcile.key, |memory| memory.turns.ended = reconcile::clock::now());
            done.map(|()| true)
        }
        Action::Compact(pod) => {
            let dropped = async { actor.connect(pod).await?.compact().await }.await;
            hosted.remember(&reconcile.key, |memory| {
                memory.space.compacted = Some((observed.now, matches!(dropped, Ok(true))));
                memory.turns.pods.clear();
            });
            dropped
        }
        Action::ForcePod(name, uid) => {
            reconcile.force_delete(&ObjectId::of::<Pod>(&observed.metadata.namespace, name), uid).await
        }
        Action::Disarm(pod) => actor.connect(pod).await?.disarm().await,
        Action::RecordSpec => {
            reconcile.in_cluster(&hosted.management.context).apply(&accepted::record(desired)).await
        }
        Action::WriteKubeconfig => actor.write_kubeconfig().await,
        Action::PushConfig(config) => actor.push_config(config).await,
        Action::AddLearner(pod) => {
            let url = format!("https://{pod}.{}:2380", peers(desired));
            actor.leader().await?.add_learner(&url).await.map(|()| true)
        }
        Action::StartJob(job) => actor.start_job(job).await,
        Action::RemoveJob(name, uid) => {
            snapshot_access::remove_job(hosted.context.client(), reconcile, name, uid).await
        }
        Action::RestoreKeys(snapshot) => actor.restore_keys(snapshot).await,
        Action::RevokeOldTokens => actor.revoke_old_tokens().await,
        Action::SeparateCopy => actor.separate_copy().await,
        Action::ReplaceCas => actor.replace_cas().await,
        Action::ChangeKeyring(change) => {
            encryption::write(reconcile, actor.key_place(), observed.keyring(), *change).await
        }
        Action::RewriteSecrets(pass) => actor.rewrite_secrets(pass).await,
        Action::PrepareConversion(set) => actor.prepare_conversion(set).await,
        Action::EndCronJob => actor.end_cron_job().await,
        Action::Promote(id) => actor.promote(id).await,
        Action::MoveLeader(from) => actor.move_leader(from).await.map(|()| true),
        Action::Remove(id) => actor.leader().await?.remove(id).await.map(|()| true),
    }
}

impl Actor<'_> {
    /// New CAs have ECDSA keys, and so have their certificates. RSA keys would be nearly all that a new cluster costs.
    /// The certificates of an RSA CA still need them, so they are issued on threads for blocking work.
    async fn make_keys(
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
    async fn issue(&self, template: CertificateTemplate) -> anyhow::Result<(PemPair, Vec<u8>)> {
        let (name, now) = (self.desired.certificate_secret(CertificateType::Ca), self.reconcile.now);
        let (ca, key) =
            keys::read_ca(self.hosted.context.client(), &self.desired.metadata.namespace, &name).await?;
        let signer = Ca::parse(&ca, key.as_deref())?;
        Ok((keys::in_background(move || signer.issue(&template, now)).await??, ca))
    }

    async fn write_worker_proxy(&self) -> anyhow::Result<bool> {
        let desired = self.desired;
        let routing = desired.spec.routing().context("the cluster has neither ingress nor gateway")?;
        let (pair, ca) = self.issue(worker_proxy::certificate(desired)).await?;
        let manifest = worker_proxy::manifest(desired, &routing, &pair, &ca);
        let issued_for = worker_proxy::issued_for(desired, &routing, &pki::certificates_digest(&ca)?);
        self.write_secret(secrets::worker_proxy(desired, &pair, &manifest, &issued_for)).await
    }

    async fn write_config(&self, name: &str) -> anyhow::Result<bool> {
        let Self { hosted, desired, situation, .. } = *self;
        let discovered = situation.discovered().context("the address of the API is not known")?;
        let invalid = |error| anyhow!("the spec is invalid: {}", ValidationError::join(&[error]));
        if situation.config_name(&discovered).map_err(invalid)? != name {
            bail!(
                "Secret {name}, which holds the k0s configuration of the running pods, is missing; set the \
                 annotation k0smotron.io/restart-at to a new value to restart the pods with a new Secret"
            );
        }
        let credentials =
            read_credentials(hosted.management.context.client(), &desired.metadata.namespace, desired.spec)
                .await?
                .map_err(|why| anyhow!(why))?;
        if Source::of(credentials.as_ref()) != self.observed.source {
            bail!("the credentials for the database have changed meanwhile");
        }
        let mut secret = config_secret(desired, name, &discovered, credentials.as_ref()).map_err(invalid)?;
        self.add_keyring(&mut secret).await?;
        self.reconcile.create(&secret).await
    }

    /// Issues the kubeconfig with the CA of the cluster, so that nothing must be read from a pod.
    async fn write_kubeconfig(&self) -> anyhow::Result<bool> {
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

    /// A connection to the member of etcd in this pod.
    async fn connect(&self, pod: &str) -> anyhow::Result<Connection> {
        let identity = self.hosted.etcd_identity(self.observed, self.desired).await?;
        let identity = identity.context("the client certificate for etcd does not exist")?;
        let target = reachable(self.observed).into_iter().find(|target| target.name == pod);
        Connection::to(target.with_context(|| format!("pod {pod} has no address"))?, &identity).await
    }

    /// A connection to the leader if that has an address, because other members would only forward requests to it.
    async fn leader(&self) -> anyhow::Result<Connection> {
        let leader = self.members()?.iter().find(|member| member.leader).map(|leader| &leader.name);
        let target = reachable(self.observed).into_iter().min_by_key(|target| Some(&target.name) != leader);
        self.connect(&target.context("no pod of etcd has an address")?.name).await
    }

    /// etcd only checks how much of the data the learner has. If the learner has just failed and got a vote, the quorum
    /// could be lost. So it is asked itself first.
    async fn promote(&self, id: &str) -> anyhow::Result<bool> {
        let learner = self.members()?.iter().find(|member| member.id == id).context("the learner is gone")?;
        Ok(self.connect(&learner.name).await?.answers().await && self.leader().await?.promote(id).await?)
    }

    async fn move_leader(&self, from: &str) -> anyhow::Result<()> {
        let (pods, members) = (&self.observed.etcd_pods, self.members()?);
        let ready = |name: &str| pods.iter().any(|pod| pod.name == name && pod.fact.ready_since.is_some());
        let to = members.iter().find(|member| !member.learner && member.name != from && ready(&member.name));
        let to = to.context("no other member of etcd is healthy enough to lead")?;
        self.leader().await?.move_leader(&to.id).await
    }

    fn members(&self) -> anyhow::Result<&[Member]> {
        let list = self.observed.members.as_ref().and_then(|members| members.yes());
        Ok(&list.context("etcd was not asked")?.members)
    }

    /// Applies a Secret. If none of this name was observed, one that exists all the same is not replaced (H-7).
    async fn write_secret(&self, mut secret: DynamicObject) -> anyhow::Result<bool> {
        if self.observed.secret(&secret.name_any()).is_none() {
            reconcile::if_absent(&mut secret);
        }
        self.reconcile.apply(&secret).await
    }
}

fn purpose(ca: CertificateType) -> Purpose {
    match ca {
        CertificateType::Sa => Purpose::Sa,
        CertificateType::Proxy => Purpose::Proxy,
        CertificateType::Etcd => Purpose::Etcd,
        _ => Purpose::Ca,
    }
}
