//! Everything that a decision looks at, and the reads that find it out.

use std::sync::Arc;

use api::hosted::HostedControlPlaneSpec;
use api::{HostedCluster, JoinTokenRequest, JoinTokenRequestStatus};
use cluster_api::ValidationError;
use cluster_api::tracking::is_tracking;
use jiff::Timestamp;
use k0s::{BootstrapToken, JoinToken};
use reconcile::{Entry, Key, Reconcile, Tie};
use serde::{Deserialize, Serialize};
use workload::{Reach, SecretFact, TokenSecret, WorkloadCluster};

use super::JoinTokens;
use super::decide::before_reads;
use super::facts::{ClusterFacts, ClusterToken, RequestFacts, TokenSecretFacts, issued_for};
use super::token::{self, COMPONENT, ID_ANNOTATION, INPUTS_ANNOTATION, REQUEST_LABEL, description, fresh_id};

/// The facts of a reconcile.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Observed {
    /// The time of the reconcile.
    pub now: Timestamp,
    /// An id for the token, in case that it has none yet.
    pub fresh_id: String,
    pub request: RequestFacts,
    /// The validation errors of the request's spec.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub errors: Vec<ValidationError>,
    /// The request's status as written before.
    #[serde(default)]
    pub status: JoinTokenRequestStatus,
    /// The Cluster for which a token is recorded, even if the request names another one now; otherwise the one that it
    /// names.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cluster: Option<ClusterFacts>,
    /// The Cluster that the request names allows requests from this namespace. False if there is no such Cluster in
    /// another namespace.
    pub granted: bool,
    /// The digest of the certificate of the Cluster's CA.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ca: Option<String>,
    /// The Secret with the name of the request.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub secret: Option<TokenSecretFacts>,
    /// Who uses the id of the token in the workload cluster. Read only if the decision depends on it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub workload: Option<Reach<ClusterToken>>,
}

/// Every read of a reconcile.
pub(crate) async fn observe(
    controller: &JoinTokens,
    reconcile: &Reconcile<JoinTokenRequest>,
) -> anyhow::Result<Observed> {
    let request = RequestFacts::new(&reconcile.object);
    let status = reconcile.object.status.clone().unwrap_or_default();
    let cluster = controller.cluster(&request, &status);
    let namespace = cluster.as_ref().map_or(request.cluster_namespace.clone(), |entry| entry.key().namespace);
    let granted = !controller.cross_namespace_grants
        || request.namespace == namespace
        || cluster.as_ref().is_some_and(|entry| entry.fact.spec.grants_tokens_to(&request.namespace));
    let secret = match reconcile.get_here(&controller.secrets, &request.name).await? {
        Some(entry) => Some(controller.secret(&entry, &request).await?),
        None => None,
    };
    let mut observed = Observed {
        now: reconcile.now,
        fresh_id: fresh_id(&request.uid, reconcile.seed),
        request,
        errors: reconcile.errors.clone(),
        status,
        cluster: cluster.as_deref().map(ClusterFacts::from),
        granted,
        ca: None,
        secret,
        workload: None,
    };
    observed.ca = controller.ca(reconcile, &observed).await?;
    if before_reads(&observed).is_none() && observed.secret.is_none() {
        // Only Secrets with the label of a Cluster are watched, and the user may have another one of this name.
        if let Some(entry) = controller.secrets.get_live(&reconcile.key).await? {
            observed.secret = Some(controller.secret(&entry, &observed.request).await?);
        }
    }
    if before_reads(&observed).is_none() {
        let id = observed.token_id().unwrap_or(&observed.fresh_id);
        let found = controller.token_in_workload_cluster(&observed, id).await?;
        observed.workload = Some(found.map(|(_, token)| token));
    }
    Ok(observed)
}

impl JoinTokens {
    /// A Cluster that cannot be decoded counts as absent, because an error would tell other namespaces that it exists. Only
    /// for a deletion does it count, since a token can be revoked without its spec.
    fn cluster(
        &self,
        request: &RequestFacts,
        status: &JoinTokenRequestStatus,
    ) -> Option<Arc<Entry<HostedCluster>>> {
        let named = self.clusters.get(&request.cluster_key());
        let Some(uid) = issued_for(status) else { return named };
        if named.as_ref().is_some_and(|entry| entry.uid() == uid) {
            return named;
        }
        if let Some(entry) = self.clusters.unreadable_with_uid(uid) {
            let fact = HostedCluster::new(entry.name(), HostedControlPlaneSpec::default());
            let without_spec = Arc::unwrap_or_clone(entry).with_fact(fact);
            return request.deleting_since.map(|_| Arc::new(without_spec));
        }
        self.clusters.find(|it: &Entry<HostedCluster>| vec![it.uid().to_owned()], &[uid]).pop().or(named)
    }

    async fn ca(
        &self,
        reconcile: &Reconcile<JoinTokenRequest>,
        observed: &Observed,
    ) -> anyhow::Result<Option<String>> {
        let Some(cluster) = observed.cluster.as_ref().filter(|_| observed.granted) else { return Ok(None) };
        let key = Key::new(&*cluster.namespace, &*cluster.ca_secret);
        let found = match reconcile.get(&self.secrets, &key).await? {
            // The Secret of a user's own CA may lack the label by which Secrets are watched.
            None => self.secrets.get_live(&key).await?,
            watched => watched,
        };
        Ok(found.and_then(|entry| entry.fact.digests.get(cluster.ca_key()).map(str::to_owned)))
    }

    /// The id of the token is in an annotation. The Go implementation wrote none, so it is read from the token itself.
    async fn secret(
        &self,
        entry: &Entry<SecretFact>,
        request: &RequestFacts,
    ) -> anyhow::Result<TokenSecretFacts> {
        let tie = Tie::of(entry.owners(), &request.as_owner());
        let is_restored = tie == Tie::Lost
            && entry.label(COMPONENT.0) == Some(COMPONENT.1)
            && entry.label(token::CLUSTER) == Some(&request.spec.cluster_name)
            && entry.label(REQUEST_LABEL).is_none_or(|name| name == request.name);
        let ours = tie.holds() || is_restored;
        let is_tracked = request.labels.keys().any(|key| is_tracking(key) && entry.label(key).is_some());
        let to_take_back = (ours && (tie != Tie::Current || is_tracked)).then(|| entry.meta());
        let text = entry.fact.digests.get("token").map(str::to_owned);
        let mut id = entry.annotation(ID_ANNOTATION).map(str::to_owned);
        if id.is_none() && ours && text.is_some() {
            id = self.token_in_secret(request).await?.map(|token| token.id().to_owned());
        }
        let inputs = entry.annotation(INPUTS_ANNOTATION).map(str::to_owned);
        Ok(TokenSecretFacts { uid: entry.uid().to_owned(), ours, to_take_back, text, id, inputs })
    }

    pub(super) async fn text_in_secret(&self, request: &RequestFacts) -> anyhow::Result<Option<Vec<u8>>> {
        let found = reconcile::read_secret(&self.client, &request.namespace, &request.name).await?;
        Ok(found.and_then(|secret| secret.data?.remove("token")).map(|text| text.0))
    }

    pub(super) async fn token_in_secret(
        &self,
        request: &RequestFacts,
    ) -> anyhow::Result<Option<BootstrapToken>> {
        let text = self.text_in_secret(request).await?;
        Ok(text.and_then(|text| JoinToken::decode(&text).ok()).map(|join| join.token))
    }

    /// The workload cluster, and who uses this id there.
    pub(super) async fn token_in_workload_cluster(
        &self,
        observed: &Observed,
        id: &str,
    ) -> anyhow::Result<Reach<(WorkloadCluster, ClusterToken)>> {
        let workload = match self.workloads.of(&observed.cluster_key(), true).await? {
            Reach::Yes(workload) => workload,
            Reach::No(why) => return Ok(Reach::No(why)),
        };
        let token = match workload.token(id).await {
            Reach::No(why) => return Ok(Reach::No(why)),
            Reach::Yes(None) => ClusterToken::Free,
            Reach::Yes(Some(found)) if self.is_ours(observed, &found).await? => {
                ClusterToken::Ours { expires: found.expiration }
            }
            Reach::Yes(Some(_)) => ClusterToken::Foreign,
        };
        Ok(Reach::Yes((workload, token)))
    }

    /// Whether a token of the workload cluster belongs to this request: its description says so, or the Go
    /// implementation recorded it, or the Secret has its secret half. The id alone proves nothing, because ids are
    /// public and users can write the Secret.
    async fn is_ours(&self, observed: &Observed, found: &TokenSecret) -> anyhow::Result<bool> {
        if token::exceeds_role(&observed.request, found) {
            return Ok(false);
        }
        if found.description == description(&observed.request) || observed.adopted() {
            return Ok(true);
        }
        let token = self.token_in_secret(&observed.request).await?;
        Ok(token.is_some_and(|token| {
            token.id() == found.id && token.secret().expose() == found.secret.as_bytes()
        }))
    }
}
