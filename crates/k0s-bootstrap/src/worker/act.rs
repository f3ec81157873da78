//! The actions: the join token in the workload cluster, and the Secret with the data.

use anyhow::{Context as _, bail};
use api::K0sWorkerConfig;
use bootstrap_data::{cloud_config, from_json, to_json};
use cluster_api::ValidationError;
use cluster_api::names::{
    LABEL_CLUSTER_NAME, SECRET_KEY_CERTIFICATE, SECRET_KEY_FORMAT, SECRET_KEY_VALUE, SECRET_TYPE, ca_secret,
};
use jiff::Timestamp;
use k0s::{BootstrapToken, JoinToken, Role, bootstrap_secret};
use k8s_openapi::ByteString;
use k8s_openapi::api::core::v1::Secret;
use kube::api::DynamicObject;
use reconcile::{Key, Reconcile};
use serde_json::json;
use workload::{Made, WorkloadCluster, new_token};

use super::content::{self, contents};
use super::observe::Observed;
use super::parts::Parts;
use super::token::{self, TokenRecord};
use super::{Workers, setup};

/// The key of the Secret under which RemoteMachines find the data as JSON.
const SETUP_KEY: &str = "setup";

/// How many ids are tried if somebody else uses them. There are 36^6, so even one that is used is unlikely.
const ATTEMPTS: u32 = 8;

/// What is no plain write to the management cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// Create the token, then the Secret with the data.
    MakeData,
    /// Extend the token in the workload cluster, and record its new expiry.
    ExtendToken,
    /// Remove the token from the workload cluster, and record that.
    RemoveToken,
}

/// Does an action; `true` if it changed something.
pub(super) async fn act(
    controller: &Workers,
    reconcile: &Reconcile<K0sWorkerConfig>,
    observed: &Observed,
    action: Action,
) -> anyhow::Result<bool> {
    let (what, done) = match action {
        Action::MakeData => return controller.make_data(reconcile, observed).await,
        Action::ExtendToken => ("extend", controller.extend_token(reconcile, observed).await),
        Action::RemoveToken => ("remove", controller.remove_token(reconcile, observed).await),
    };
    // The data stays available, so this is no failure of the reconcile. The condition of the token reports it, and the
    // plan tries again soon.
    Ok(done.unwrap_or_else(|error| {
        tracing::warn!(error = format!("{error:#}"), "cannot {what} the join token now");
        false
    }))
}

impl Workers {
    /// The token is created last of everything that can fail, so that no token is left when something else is missing.
    async fn make_data(
        &self,
        reconcile: &Reconcile<K0sWorkerConfig>,
        observed: &Observed,
    ) -> anyhow::Result<bool> {
        let (Some(owner), Some(cluster)) = (&observed.owner, &observed.cluster) else { return Ok(false) };
        let Some(endpoint) = &cluster.endpoint else { return Ok(false) };
        let config = &observed.config;
        let parts = Parts::new(&config.spec, owner)
            .map_err(|errors| anyhow::anyhow!("{}", ValidationError::join(&errors)))?;
        let name = ca_secret(&cluster.name, "ca");
        let secret = content::secret(&self.client, &Key::new(&*config.namespace, &*name)).await?;
        let ca = secret.as_ref().and_then(|data| data.get(SECRET_KEY_CERTIFICATE));
        let ca = ca.with_context(|| format!("Secret {name} has no certificate any more"))?.expose().to_vec();
        let contents = contents(&self.client, &config.namespace, &config.spec).await?;
        let workload = self.workload(observed).await?;
        let (token, exists) = find_token(&workload, &config.uid).await?;
        let join = JoinToken { role: Role::Worker, server: format!("https://{endpoint}"), ca, token };
        let setup = setup::setup(&config.spec, &parts, &contents, join.encode()?, self.bootstrap_script)?;
        let text = cloud_config(&setup)?;
        let expires = token::expiry(observed.now);
        let record = TokenRecord { id: join.token.id().to_owned(), expires: Some(expires) };
        if exists {
            workload.extend_token(&record.id, expires).await.required()?;
        } else {
            create_token(&workload, observed, &join.token, expires).await?;
        }
        let object = data_secret(observed, &record, text.expose(), to_json(&setup).expose())?;
        if !reconcile.create(&object).await? {
            bail!(
                "Secret {}/{} exists and has no label {LABEL_CLUSTER_NAME}; delete it, or create the config with \
                 another name",
                config.namespace,
                config.name
            );
        }
        Ok(true)
    }

    /// The text of the token does not change, so the data stays as it is. If the workload cluster has removed the token
    /// because it had expired, it is created again with the id and the secret that are in the data.
    async fn extend_token(
        &self,
        reconcile: &Reconcile<K0sWorkerConfig>,
        observed: &Observed,
    ) -> anyhow::Result<bool> {
        let Some(record) = observed.data.as_ref().and_then(|data| data.token.clone()) else {
            return Ok(false);
        };
        let workload = self.workload(observed).await?;
        let expires = token::expiry(observed.now);
        if !workload.extend_token(&record.id, expires).await.required()? {
            let token = self.issued_token(observed).await?;
            create_token(&workload, observed, &token, expires).await?;
        }
        self.record(reconcile, observed, &TokenRecord { expires: Some(expires), ..record }).await
    }

    /// The workload cluster itself removes tokens that have expired, so for those it need not answer.
    async fn remove_token(
        &self,
        reconcile: &Reconcile<K0sWorkerConfig>,
        observed: &Observed,
    ) -> anyhow::Result<bool> {
        let Some(record) = observed.data.as_ref().and_then(|data| data.token.clone()) else {
            return Ok(false);
        };
        if record.expires.is_some_and(|end| end > observed.now) {
            self.workload(observed).await?.delete_token(&record.id).await.required()?;
        }
        self.record(reconcile, observed, &TokenRecord { expires: None, ..record }).await
    }

    async fn workload(&self, observed: &Observed) -> anyhow::Result<WorkloadCluster> {
        self.workloads.of(&observed.cluster_key(), observed.hosted()).await?.required()
    }

    /// Writes the annotations about the token to the Secret with the data, and nothing else.
    async fn record(
        &self,
        reconcile: &Reconcile<K0sWorkerConfig>,
        observed: &Observed,
        record: &TokenRecord,
    ) -> anyhow::Result<bool> {
        let uid = observed.data.as_ref().map(|data| data.uid.as_str());
        let object = json!({
            "apiVersion": "v1",
            "kind": "Secret",
            "metadata": {
                "name": observed.config.name,
                "namespace": observed.config.namespace,
                "uid": uid,
                "annotations": record.annotations(),
            },
        });
        reconcile.apply(&serde_json::from_value(object)?).await
    }

    /// The token in the data.
    async fn issued_token(&self, observed: &Observed) -> anyhow::Result<BootstrapToken> {
        let config = &observed.config;
        let key = Key::new(&*config.namespace, &*config.name);
        let data = content::secret(&self.client, &key)
            .await?
            .with_context(|| format!("Secret {key} does not exist any more"))?;
        let setup = data.get(SETUP_KEY).with_context(|| format!("Secret {key} has no key {SETUP_KEY}"))?;
        let setup = from_json(setup.expose())?;
        let join = setup.files.iter().find_map(|file| JoinToken::decode(file.content.expose()).ok());
        Ok(join.with_context(|| format!("Secret {key} contains no join token"))?.token)
    }
}

/// The token of this config: the one that a former attempt left in the workload cluster (`true`), or a new one with a
/// free id.
async fn find_token(workload: &WorkloadCluster, uid: &str) -> anyhow::Result<(BootstrapToken, bool)> {
    for attempt in 0..ATTEMPTS {
        let id = token::derived_id(uid, attempt);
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

async fn create_token(
    workload: &WorkloadCluster,
    observed: &Observed,
    token: &BootstrapToken,
    expires: Timestamp,
) -> anyhow::Result<()> {
    let config = &observed.config;
    let description = token::description(&config.namespace, &config.name, &config.uid);
    let secret = bootstrap_secret(token, Role::Worker, &description, Some(expires));
    let secret: Secret = serde_json::from_value(secret)?;
    match workload.create_token(&secret).await.required()? {
        Made::New => Ok(()),
        Made::Present => bail!("token {} was created by somebody else in the meantime", token.id()),
    }
}

/// The Secret with the data. It has the name of the config, so that it is found again after `clusterctl move`.
fn data_secret(
    observed: &Observed,
    record: &TokenRecord,
    text: &[u8],
    setup: &[u8],
) -> anyhow::Result<DynamicObject> {
    let config = &observed.config;
    let mut labels = std::collections::BTreeMap::from([
        (LABEL_CLUSTER_NAME.to_owned(), observed.cluster_key().name),
        ("app.kubernetes.io/component".to_owned(), "bootstrap".to_owned()),
    ]);
    if let Some(filter) = &config.watch_filter {
        labels.insert(reconcile::WATCH_FILTER_LABEL.to_owned(), filter.clone());
    }
    let mut annotations = record.annotations();
    if let Some(metadata) = &config.spec.secret_metadata {
        labels.extend(metadata.labels.clone());
        annotations.extend(metadata.annotations.clone());
    }
    let data = [(SECRET_KEY_VALUE, text), (SECRET_KEY_FORMAT, b"cloud-config"), (SETUP_KEY, setup)];
    let data: std::collections::BTreeMap<&str, ByteString> =
        data.into_iter().map(|(key, bytes)| (key, ByteString(bytes.to_vec()))).collect();
    let object = json!({
        "apiVersion": "v1",
        "kind": "Secret",
        "metadata": {
            "name": config.name,
            "namespace": config.namespace,
            "labels": labels,
            "annotations": annotations,
            "ownerReferences": [{
                "apiVersion": "bootstrap.cluster.x-k8s.io/v1beta2",
                "kind": "K0sWorkerConfig",
                "name": config.name,
                "uid": config.uid,
                "controller": true,
            }],
        },
        "type": SECRET_TYPE,
        "data": data,
    });
    Ok(serde_json::from_value(object)?)
}
