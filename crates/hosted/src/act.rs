//! What a reconcile does besides plain writes: issuing certificates, writing Secrets, and changes in etcd and in the
//! workload cluster. Everything can be repeated after a crash.

use anyhow::{Context as _, anyhow, bail};
use api::HostedCluster;
use cluster_api::ValidationError;
use hosted_storage::{Source, read_credentials};
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt as _;
use kube::api::DynamicObject;
use reconcile::{ObjectId, Reconcile};

use crate::action::Action;
use crate::certificates;
use crate::clients::hosted::Hosted;
use crate::desired::{Desired, accepted};
use crate::observed::Observed;
use crate::resources::config::config_secret;
use crate::resources::etcd::peers;
use crate::resources::{nats, secrets};
use crate::situation::Situation;

/// What every action works with.
pub(crate) struct Actor<'a> {
    pub hosted: &'a Hosted,
    pub reconcile: &'a Reconcile<HostedCluster>,
    pub observed: &'a Observed,
    pub desired: &'a Desired<'a>,
    pub situation: &'a Situation<'a>,
}

/// Carries out an action, and returns whether that changed something.
pub(crate) async fn act(
    hosted: &Hosted,
    reconcile: &Reconcile<HostedCluster>,
    observed: &Observed,
    action: &Action,
) -> anyhow::Result<bool> {
    // A deletion does this too, and needs no valid spec.
    if *action == Action::KeepCas {
        return certificates::act::keep(hosted, reconcile, observed).await;
    }
    let situation = Situation::of(observed)
        .map_err(|errors| anyhow!("the spec is invalid: {}", ValidationError::join(&errors)))?;
    let desired = &situation.desired;
    let actor = Actor { hosted, reconcile, observed, desired, situation: &situation };
    match action {
        // It has been done above.
        Action::KeepCas => Ok(false),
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
            snapshot_client::remove_job(hosted.context.client(), reconcile, name, uid).await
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

    /// Applies a Secret. If none of this name was observed, one that exists all the same is not replaced (H-7).
    pub(crate) async fn write_secret(&self, mut secret: DynamicObject) -> anyhow::Result<bool> {
        if self.observed.secret(&secret.name_any()).is_none() {
            reconcile::if_absent(&mut secret);
        }
        self.reconcile.apply(&secret).await
    }
}
