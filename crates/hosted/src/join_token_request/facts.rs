//! What matters of a request, of the Cluster that it names and of the Secret with its token.

use std::collections::BTreeMap;

use api::defaults::{Backend, KineSource};
use api::hosted::CertificateType;
use api::join_token_request::JoinRole;
use api::reasons::cluster::{control_plane_functional as functional, resilient};
use api::{HostedCluster, JoinTokenRequest, JoinTokenRequestSpec, JoinTokenRequestStatus};
use jiff::Timestamp;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ObjectMeta, OwnerReference};
use kube::{Resource, ResourceExt as _};
use reconcile::{Entry, Key};
use serde::{Deserialize, Serialize};

use super::{FINALIZER, NAMESPACE_ANNOTATION};
use crate::observed::data_record;

/// What matters of a request.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct RequestFacts {
    pub name: String,
    pub namespace: String,
    pub uid: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub generation: Option<i64>,
    /// The request's labels, which are copied to the Secret.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub labels: BTreeMap<String, String>,
    pub has_finalizer: bool,
    /// When the deletion was requested.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub deleting_since: Option<Timestamp>,
    /// The request is deleted because `clusterctl move` copied it to another management cluster: the token stays valid.
    pub moved: bool,
    pub spec: JoinTokenRequestSpec,
    /// The namespace of the Cluster that it names.
    pub cluster_namespace: String,
}

/// What matters of a `k0smotron.io` Cluster.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct ClusterFacts {
    pub name: String,
    pub namespace: String,
    pub uid: String,
    pub deleting: bool,
    /// The Cluster has the annotation that pauses it.
    pub paused: bool,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub hibernated: bool,
    /// Why no worker may join it yet, and the remedy.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub address_needed: Option<String>,
    /// How often it has been restored from a Snapshot, which may lack the token.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub restores: Option<String>,
    /// The name of the Secret with its CA.
    pub ca_secret: String,
    /// The Cluster's pods run in another cluster.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub remote: bool,
    /// The host of its API.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub host: Option<String>,
    /// The port of its API.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub port: Option<u16>,
    /// The port of the k0s join API; `None` if no other controller can reach its storage.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub join_port: Option<u16>,
}

impl ClusterFacts {
    /// The key of the certificate in [`Self::ca_secret`].
    pub(crate) fn ca_key(&self) -> &'static str {
        if self.remote { api::records::KUBECONFIG_CA_KEY } else { cluster_api::names::SECRET_KEY_CERTIFICATE }
    }
}

/// What matters of the Secret with the token.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct TokenSecretFacts {
    pub uid: String,
    /// The request owns it, or did before a restore.
    pub ours: bool,
    /// The Secret's metadata, if its owner reference to the request is lost or outdated, or if a deployment tool would
    /// take it for its own.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub to_take_back: Option<ObjectMeta>,
    /// The digest of the token in it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub text: Option<String>,
    /// The id of that token according to the Secret. Whoever may write Secrets in this namespace may have chosen it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub id: Option<String>,
    /// [`super::Observed::inputs`] at the time when we wrote the Secret.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub inputs: Option<String>,
}

/// Who uses a token id in the workload cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ClusterToken {
    /// No token has the id.
    Free,
    /// The token belongs to this request.
    Ours {
        /// When the token expires; `None` is never.
        expires: Option<Timestamp>,
    },
    /// The token belongs to somebody else.
    Foreign,
}

/// A change of anything else in a Cluster does not trigger its requests.
pub(crate) fn relevant(entry: &Entry<HostedCluster>) -> impl PartialEq + use<> {
    (ClusterFacts::from(entry), entry.fact.spec.join_token_requests.clone())
}

impl From<&Entry<HostedCluster>> for ClusterFacts {
    fn from(entry: &Entry<HostedCluster>) -> Self {
        let endpoint = entry.fact.status.as_ref().and_then(|status| status.endpoint.as_ref());
        let Key { namespace, name } = entry.key();
        let remote = entry.fact.spec.hosting_kubeconfig().is_some();
        Self {
            uid: entry.uid().to_owned(),
            deleting: entry.deleting(),
            // The driver holds back only the requests in the namespace of the Cluster.
            paused: entry.annotation(reconcile::PAUSED_ANNOTATION).is_some()
                || (entry.fact.status.iter().flat_map(|status| &status.conditions))
                    .any(|condition| condition.reason == cluster_api::reason::UNKNOWN_FEATURE),
            // The spec may ask for that in vain, and `Available` has another reason while a hosting cluster is away.
            hibernated: (entry.fact.status.as_ref())
                .and_then(|status| cluster_api::conditions::find(&status.conditions, functional::TYPE))
                .is_some_and(|condition| condition.reason == functional::HIBERNATED),
            address_needed: (entry.fact.status.as_ref())
                .and_then(|status| cluster_api::conditions::find(&status.conditions, resilient::TYPE))
                .filter(|condition| condition.reason == resilient::ADDRESS_NEEDED)
                .map(|condition| condition.message.clone()),
            ca_secret: if remote {
                format!("{name}-kubeconfig")
            } else {
                entry.fact.spec.certificate_secret(&name, CertificateType::Ca)
            },
            restores: entry.annotation(data_record::RESTORES).map(str::to_owned),
            remote,
            join_port: join_port(&entry.fact),
            host: endpoint.map(|endpoint| endpoint.host.clone()).filter(|host| !host.is_empty()),
            port: endpoint.and_then(|endpoint| u16::try_from(endpoint.port).ok()).filter(|port| *port > 0),
            name,
            namespace,
        }
    }
}

fn join_port(cluster: &HostedCluster) -> Option<u16> {
    let is_local = match (cluster.spec.backend(), cluster.spec.kine_source()) {
        (Backend::DataSource, KineSource::Inline(source)) => k0s::is_local_source(source.trim()),
        (backend, _) => matches!(backend, Backend::Sqlite | Backend::Nats),
    };
    if is_local {
        return None;
    }
    let config = serde_json::json!(cluster.spec.k0s_config);
    let port = config["spec"]["api"]["k0sApiPort"].as_u64().and_then(|port| u16::try_from(port).ok());
    Some(port.filter(|port| *port > 0).unwrap_or(k0s::names::JOIN_PORT))
}

/// The Cluster that a request names.
pub(crate) fn cluster_key(request: &JoinTokenRequest) -> Key {
    let named = request.annotations().get(NAMESPACE_ANNOTATION).filter(|text| !text.is_empty());
    let namespace = named.cloned().or_else(|| request.namespace()).unwrap_or_default();
    Key::new(namespace, &*request.spec.cluster_name)
}

/// The uid of the Cluster for which the recorded token was issued. Only the status can be trusted here, because users
/// cannot write it: annotations, labels, owners and Secrets are theirs.
pub(crate) fn issued_for(status: &JoinTokenRequestStatus) -> Option<&str> {
    status.token_id.as_ref().filter(|id| !id.is_empty())?;
    let uid = status.deprecated.as_ref()?.v1beta1.as_ref()?.cluster_uid.as_deref();
    uid.filter(|uid| !uid.is_empty())
}

/// A reference to a controlling owner.
pub(crate) fn controller<K: Resource<DynamicType = ()>>(name: String, uid: String) -> OwnerReference {
    let (api_version, kind) = (K::api_version(&()).into_owned(), K::kind(&()).into_owned());
    OwnerReference { api_version, kind, name, uid, controller: Some(true), block_owner_deletion: None }
}

impl RequestFacts {
    pub(super) fn new(request: &JoinTokenRequest) -> Self {
        let meta = &request.metadata;
        Self {
            name: meta.name.clone().unwrap_or_default(),
            namespace: meta.namespace.clone().unwrap_or_default(),
            uid: meta.uid.clone().unwrap_or_default(),
            generation: meta.generation,
            labels: meta.labels.clone().unwrap_or_default(),
            has_finalizer: meta.finalizers.iter().flatten().any(|one| one == FINALIZER),
            deleting_since: meta.deletion_timestamp.as_ref().map(|time| time.0),
            moved: request.annotations().contains_key(cluster_api::names::ANNOTATION_DELETE_FOR_MOVE),
            spec: request.spec.clone(),
            cluster_namespace: cluster_key(request).namespace,
        }
    }

    /// What joins with its token.
    pub fn role(&self) -> k0s::Role {
        match self.spec.role.unwrap_or_default() {
            JoinRole::Worker => k0s::Role::Worker,
            JoinRole::Controller => k0s::Role::Controller,
        }
    }

    /// The request as the owner of its Secret.
    pub(super) fn as_owner(&self) -> OwnerReference {
        controller::<JoinTokenRequest>(self.name.clone(), self.uid.clone())
    }

    /// The Cluster that it names.
    pub(crate) fn cluster_key(&self) -> Key {
        Key::new(&*self.cluster_namespace, &*self.spec.cluster_name)
    }
}
