//! The actions: the join token in the workload cluster, and rendering the data.

use std::collections::BTreeMap;

use anyhow::{Context as _, bail};
use bootstrap_data::{NodeSetup, from_json};
use cluster_api::ValidationError;
use cluster_api::names::LABEL_CLUSTER_NAME;
use jiff::Timestamp;
use k0s::{BootstrapToken, JoinToken, bootstrap_secret};
use k8s_openapi::api::core::v1::Secret;
use reconcile::{Key, Reconcile};
use serde_json::json;
use workload::{Made, Reach, WorkloadCluster, new_token};

use super::content::{self, contents};
use super::observe::HostFacts;
use super::parts::Parts;
use super::secret::{self, Rendered, SETUP_KEY};
use super::setup::{Circumstances, Ours, user_data};
use super::token::{self, TokenRecord};
use super::{Hosts, Spec};

/// How many ids are tried if somebody else uses them. There are 36^6, so even one that is used is unlikely.
const ATTEMPTS: u32 = 8;

/// What is no plain write to the management cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action<How> {
    /// Create the token if the host needs one, then the Secret with the data.
    MakeData(How),
    /// Extend the token in the workload cluster, and record its new expiry.
    ExtendToken,
    /// Remove the token from the workload cluster, and record that.
    RemoveToken,
}

/// The join token for new data.
pub struct NewToken {
    pub join: JoinToken,
    /// The workload cluster has it already.
    exists: bool,
    workload: WorkloadCluster,
}

impl NewToken {
    /// Makes the token valid. This comes last of everything that can fail, so that no token is left when something else
    /// is missing.
    pub async fn activate<S: Spec>(&self, facts: &HostFacts<S>) -> anyhow::Result<TokenRecord> {
        let expires = token::expiry(facts.now);
        let token = &self.join.token;
        if self.exists {
            self.workload.extend_token(token.id(), expires).await.required()?;
        } else {
            create_token(&self.workload, facts, token, expires).await?;
        }
        Ok(TokenRecord { id: token.id().to_owned(), expires: Some(expires) })
    }
}

/// Whether a token was extended or removed. The data stays available, so an error is no failure of the reconcile. The
/// condition of the token reports it, and the plan tries again soon.
pub fn tolerated(what: &str, done: anyhow::Result<bool>) -> bool {
    done.unwrap_or_else(|error| {
        tracing::warn!(error = format!("{error:#}"), "cannot {what} the join token now");
        false
    })
}

impl Hosts {
    /// The certificate of the CA of a Cluster.
    pub async fn ca(&self, cluster: &Key) -> anyhow::Result<Vec<u8>> {
        let (name, key) = self.place_of_ca(&cluster.namespace, &cluster.name);
        let secret = content::secret(&self.client, &Key::new(&*cluster.namespace, &*name)).await?;
        let ca = secret.as_ref().and_then(|data| data.get(key)).map(content::text);
        Ok(ca.with_context(|| format!("Secret {name} has no certificate any more"))?.expose().to_vec())
    }

    /// The token with which the host joins at this URL. It is not valid yet. If its data replaces other data, the token
    /// in that one ends soon, but not at once, because hosts may be booting with it.
    pub async fn new_token<S: Spec>(&self, facts: &HostFacts<S>, server: String) -> anyhow::Result<NewToken> {
        let ca = self.ca(&facts.cluster_key()).await?;
        let workload = self.workload(facts).await?.required()?;
        let former = facts.data.as_ref().filter(|data| data.complete).and_then(|data| data.token.as_ref());
        if let Some(former) = former {
            workload.extend_token(&former.id, facts.now.checked_add(token::OVERLAP)?).await.required()?;
        }
        let (token, exists) = find_token(&workload, &facts.config.uid, former).await?;
        Ok(NewToken { join: JoinToken { role: S::ROLE, server, ca, token }, exists, workload })
    }

    /// Renders the data, with the content that the config refers to.
    pub async fn render<S: Spec>(
        &self,
        facts: &HostFacts<S>,
        ours: impl FnOnce(&Parts<'_>) -> anyhow::Result<Ours>,
    ) -> anyhow::Result<Rendered> {
        let config = &facts.config;
        let owner = facts.owner.as_ref().context("the config has no owner")?;
        let contents = contents(&self.client, &config.namespace, config.spec.common()).await?;
        let parts = Parts::of(facts, owner)
            .map_err(|errors| anyhow::anyhow!("{}", ValidationError::join(&errors)))?;
        let given = Circumstances {
            script: self.bootstrap_script,
            variables: self.cloud_init_vars,
            remote: owner.remote,
        };
        let (setup, format, text) = user_data(&parts, &contents, ours(&parts)?, given)?;
        let content = content::digests(&config.uid, &contents).filter(|_| S::ROLE == k0s::Role::Controller);
        let data = Rendered { setup, format, text, of_pool: BTreeMap::new(), content, keys: None };
        data.check_size(&parts, &contents)?;
        Ok(data)
    }

    /// The text of the token does not change, so the data stays as it is. If the workload cluster has removed the token
    /// because it had expired, it is created again with the id and the secret that are in the data.
    pub async fn extend_token<S: Spec>(
        &self,
        reconcile: &Reconcile<S::Kind>,
        facts: &HostFacts<S>,
    ) -> anyhow::Result<bool> {
        let Some(record) = facts.data.as_ref().and_then(|data| data.token.clone()) else {
            return Ok(false);
        };
        let workload = self.workload(facts).await?.required()?;
        let expires = token::expiry(facts.now);
        if !workload.extend_token(&record.id, expires).await.required()? {
            let token = self.issued_token(facts).await?;
            create_token(&workload, facts, &token, expires).await?;
        }
        self.record(reconcile, facts, &TokenRecord { expires: Some(expires), ..record }).await
    }

    /// The workload cluster itself removes tokens that have expired, so for those it need not answer.
    pub async fn remove_token<S: Spec>(
        &self,
        reconcile: &Reconcile<S::Kind>,
        facts: &HostFacts<S>,
    ) -> anyhow::Result<bool> {
        let Some(record) = facts.data.as_ref().and_then(|data| data.token.clone()) else {
            return Ok(false);
        };
        if record.expires.is_some_and(|end| end > facts.now) {
            self.workload(facts).await?.required()?.delete_token(&record.id).await.required()?;
        }
        self.record(reconcile, facts, &TokenRecord { expires: None, ..record }).await
    }

    /// The workload cluster of a config.
    pub async fn workload<S: Spec>(&self, facts: &HostFacts<S>) -> anyhow::Result<Reach<WorkloadCluster>> {
        self.workloads.of(&facts.cluster_key(), facts.hosted()).await
    }

    /// Writes the annotations about the token to the Secret with the data, and nothing else.
    async fn record<S: Spec>(
        &self,
        reconcile: &Reconcile<S::Kind>,
        facts: &HostFacts<S>,
        record: &TokenRecord,
    ) -> anyhow::Result<bool> {
        let Some(data) = &facts.data else { return Ok(false) };
        let mut part = reconcile::part_of(&secret::id(facts), &data.uid, json!({}));
        part.metadata.annotations = Some(record.annotations());
        reconcile.apply(&part).await
    }

    /// The token in the data.
    async fn issued_token<S: Spec>(&self, facts: &HostFacts<S>) -> anyhow::Result<BootstrapToken> {
        let setup = self.stored_setup(facts).await?;
        let join = setup.files.iter().find_map(|file| JoinToken::decode(file.content.expose()).ok());
        Ok(join.with_context(|| format!("Secret {} contains no join token", facts.config.name))?.token)
    }

    /// The files and commands in the data.
    pub async fn stored_setup<S: Spec>(&self, facts: &HostFacts<S>) -> anyhow::Result<NodeSetup> {
        let config = &facts.config;
        let key = Key::new(&*config.namespace, &*config.name);
        let data = content::secret(&self.client, &key)
            .await?
            .with_context(|| format!("Secret {key} does not exist any more"))?;
        let setup = data.get(SETUP_KEY).with_context(|| format!("Secret {key} has no key {SETUP_KEY}"))?;
        Ok(from_json(setup.expose())?)
    }
}

/// The token of this config: the one that a former attempt left in the workload cluster (`true`), or a new one with a
/// free id.
async fn find_token(
    workload: &WorkloadCluster,
    uid: &str,
    replaced: Option<&TokenRecord>,
) -> anyhow::Result<(BootstrapToken, bool)> {
    let origin = [uid, replaced.map_or("", |it| &it.id)].concat();
    for attempt in 0..ATTEMPTS {
        let id = token::derived_id(&origin, attempt);
        match workload.token(&id).await.required()? {
            None => return Ok((new_token(&id)?, false)),
            Some(found) if token::is_of(&found.description, uid) => {
                return Ok((BootstrapToken::new(&id, &found.secret)?, true));
            }
            Some(_) => tracing::debug!(id, "somebody else uses this token id"),
        }
    }
    bail!("found no free token id in {ATTEMPTS} attempts")
}

async fn create_token<S: Spec>(
    workload: &WorkloadCluster,
    facts: &HostFacts<S>,
    token: &BootstrapToken,
    expires: Timestamp,
) -> anyhow::Result<()> {
    let config = &facts.config;
    let description = token::description(S::ROLE, &config.namespace, &config.name, &config.uid);
    let secret = bootstrap_secret(token, S::ROLE, &description, Some(expires));
    let secret: Secret = serde_json::from_value(secret)?;
    match workload.create_token(&secret).await.required()? {
        Made::New => Ok(()),
        Made::Present => bail!("token {} was created by somebody else in the meantime", token.id()),
    }
}

/// The labels of the objects that are created for a config.
pub fn labels<S: Spec>(facts: &HostFacts<S>) -> BTreeMap<String, String> {
    let mut labels = BTreeMap::from([
        (LABEL_CLUSTER_NAME.to_owned(), facts.cluster_key().name),
        ("app.kubernetes.io/component".to_owned(), "bootstrap".to_owned()),
    ]);
    if let Some(filter) = &facts.config.watch_filter {
        labels.insert(reconcile::WATCH_FILTER_LABEL.to_owned(), filter.clone());
    }
    labels
}
