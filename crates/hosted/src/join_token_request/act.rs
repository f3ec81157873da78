//! The actions: what happens in the workload cluster, and the Secret with the token.

use std::collections::BTreeMap;

use anyhow::{Context as _, bail};
use api::JoinTokenRequest;
use cluster_api::names::LABEL_CLUSTER_NAME;
use cluster_api::tracking::is_tracking;
use k0s::{BootstrapToken, JoinToken, Role, bootstrap_secret};
use k8s_openapi::ByteString;
use k8s_openapi::api::core::v1::Secret;
use kube::api::DynamicObject;
use reconcile::Reconcile;
use serde_json::json;
use workload::{Made, Reach, WorkloadCluster, digest, new_token};

use super::JoinTokens;
use super::facts::ClusterToken;
use super::observe::Observed;
use super::token::{self, COMPONENT, ID_ANNOTATION, INPUTS_ANNOTATION, REQUEST_LABEL, description};

/// Label of the Secret with a join token: `controller` or `worker`.
const ROLE: &str = "k0smotron.io/role";

/// The longest value of a label. A longer name is left out.
const LABEL_LENGTH: usize = 63;

/// What is no plain write to the management cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// Create the token in the workload cluster if it is not there, then write its text to the Secret.
    Issue,
    /// Remove the token from the workload cluster.
    Revoke,
}

/// The workload cluster comes first, so that the Secret exists only when the token works (H-45).
pub(crate) async fn issue(
    controller: &JoinTokens,
    reconcile: &Reconcile<JoinTokenRequest>,
    observed: &Observed,
) -> anyhow::Result<bool> {
    let id = observed.recorded().context("no token id is recorded")?;
    let server = observed.server().context("the endpoint of the Cluster is not known any more")?;
    let ca = ca_certificate(controller, observed).await?;
    let workload = controller.workloads.of(&observed.cluster_key(), true).await?.required()?;
    let token = ensure_token(controller, &workload, observed, id).await?;
    let text = JoinToken { role: observed.request.role(), server, ca, token }.encode()?;
    let former = same_token_in_other_text(controller, observed, text.expose()).await?;
    let mut object = secret(observed, id, former.as_deref().unwrap_or(text.expose()))?;
    if let Some(known) = &observed.secret {
        object.metadata.uid = Some(known.uid.clone());
        return reconcile.apply(&object).await;
    }
    // An apply would take over a Secret that somebody else has created in the meantime.
    if !reconcile.create(&object).await? {
        bail!("Secret {} was created by somebody else in the meantime", observed.request.name);
    }
    Ok(true)
}

/// The Go implementation encodes a token differently, and a changed Secret may restart whatever uses it.
async fn same_token_in_other_text(
    controller: &JoinTokens,
    observed: &Observed,
    text: &[u8],
) -> anyhow::Result<Option<Vec<u8>>> {
    if observed.secret.as_ref().is_none_or(|secret| secret.inputs.is_some()) {
        return Ok(None);
    }
    let former = controller.text_in_secret(&observed.request).await?;
    Ok(former.filter(|it| {
        JoinToken::decode(it).is_ok_and(|join| join.encode().is_ok_and(|again| again.expose() == text))
    }))
}

/// The workload cluster itself removes tokens that have expired, so for those it need not answer.
pub(crate) async fn revoke(controller: &JoinTokens, observed: &Observed) -> anyhow::Result<bool> {
    let Some(id) = observed.token_id() else { return Ok(false) };
    let expired = observed.expires().is_some_and(|end| end <= observed.now);
    let removed = match controller.token_in_workload_cluster(observed, id).await? {
        Reach::Yes((workload, ClusterToken::Ours { .. })) => workload.delete_token(id).await,
        other => other.map(|_| false),
    };
    match removed {
        Reach::No(_) if expired => Ok(false),
        other => other.required(),
    }
}

async fn ca_certificate(controller: &JoinTokens, observed: &Observed) -> anyhow::Result<Vec<u8>> {
    let cluster = observed.cluster.as_ref().context("the Cluster does not exist any more")?;
    let name = &cluster.ca_secret;
    let found = reconcile::read_secret(&controller.client, &cluster.namespace, name).await?;
    let certificate = found.and_then(|secret| secret.data?.remove(cluster.ca_key()));
    let ByteString(certificate) =
        certificate.with_context(|| format!("Secret {name} has no certificate any more"))?;
    Ok(certificate)
}

/// The token with that id: the one in the workload cluster if it was found to be ours, or a new one.
async fn ensure_token(
    controller: &JoinTokens,
    workload: &WorkloadCluster,
    observed: &Observed,
    id: &str,
) -> anyhow::Result<BootstrapToken> {
    if let Some(Reach::Yes(ClusterToken::Ours { .. })) = observed.workload
        && let Some(found) = workload.token(id).await.required()?
    {
        return Ok(BootstrapToken::new(id, &found.secret)?);
    }
    // A restore has lost it, and hosts may have its text already.
    let was_restored =
        observed.holds_token() && observed.cluster.as_ref().is_some_and(|it| it.restores.is_some());
    let known = if was_restored { controller.token_in_secret(&observed.request).await? } else { None };
    let token = known.filter(|token| token.id() == id).map_or_else(|| new_token(id), Ok)?;
    let description = description(&observed.request);
    let object = bootstrap_secret(&token, observed.request.role(), &description, observed.expires());
    let object: Secret = serde_json::from_value(object)?;
    match workload.create_token(&object).await.required()? {
        Made::New => Ok(token),
        Made::Present => bail!("token {id} was created by somebody else in the meantime"),
    }
}

fn secret(observed: &Observed, id: &str, text: &[u8]) -> anyhow::Result<DynamicObject> {
    let request = &observed.request;
    let cluster = observed.cluster_key().name;
    let mut labels: BTreeMap<&str, &str> = request
        .labels
        .iter()
        .filter(|(key, _)| !is_tracking(key))
        .map(|(key, value)| (&**key, &**value))
        .collect();
    labels.extend([
        (LABEL_CLUSTER_NAME, &*cluster),
        (token::CLUSTER, &*cluster),
        (ROLE, if request.role() == Role::Controller { "controller" } else { "worker" }),
        COMPONENT,
    ]);
    if request.name.len() <= LABEL_LENGTH {
        labels.insert(REQUEST_LABEL, &request.name);
    }
    let mut annotations = BTreeMap::from([(ID_ANNOTATION, id.to_owned())]);
    annotations.extend(observed.inputs(&digest(text)).map(|inputs| (INPUTS_ANNOTATION, inputs)));
    let object = json!({
        "apiVersion": "v1",
        "kind": "Secret",
        "metadata": {
            "name": request.name,
            "namespace": request.namespace,
            "labels": labels,
            "annotations": annotations,
            "ownerReferences": [request.as_owner()],
        },
        "type": "Opaque",
        "data": { "token": ByteString(text.to_vec()) },
    });
    Ok(serde_json::from_value(object)?)
}
