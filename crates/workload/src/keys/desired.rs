//! The Secrets that a control plane on machines wants.

use std::collections::BTreeMap;

use cluster_api::ApiEndpoint;
use cluster_api::names::{LABEL_CLUSTER_NAME, LABEL_WATCH_FILTER, SECRET_KEY_VALUE, kubeconfig_secret};
use k8s_openapi::api::core::v1::Secret;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use kube::api::{ApiResource, DynamicObject};
use pki::{ClientKubeconfig, PemPair, SecretBytes};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::issue::{pair_data, secret_body};
use super::owners::GENERATED_FOR;

/// Everything that the Secrets of a cluster depend on.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct DesiredKeys {
    /// The name of the Cluster.
    pub cluster: String,
    /// The cluster's uid. It owns the kubeconfig.
    pub cluster_uid: String,
    /// The control plane, as the controller of generated CAs.
    pub owner: OwnerReference,
    /// The value of the control plane's watch-filter label.
    pub watch_filter: Option<String>,
    /// A host may have the CAs already, so none is generated any more.
    pub in_use: bool,
    /// The endpoint of the Cluster. There is no kubeconfig without it.
    pub endpoint: Option<ApiEndpoint>,
    /// The user's labels for the Secret of the kubeconfig.
    pub labels: BTreeMap<String, String>,
    /// The user's annotations for it.
    pub annotations: BTreeMap<String, String>,
    /// Another way to the API than the endpoint.
    pub route: Option<Route>,
}

/// A way to the API, such as a tunnel, and the Secrets whose kubeconfig takes it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Route {
    /// The names of the Secrets. They have the same content.
    pub secrets: Vec<String>,
    /// `https://host:port`.
    pub server: String,
    /// An HTTP proxy.
    pub proxy_url: Option<String>,
}

/// A name in the certificate of every API server. With it, a route can move without a new certificate.
const SERVER_NAME: &str = "kubernetes";

impl DesiredKeys {
    pub(super) fn server(&self) -> Option<String> {
        let of_endpoint = || self.endpoint.as_ref().map(|endpoint| format!("https://{endpoint}"));
        self.route.as_ref().map(|route| route.server.clone()).or_else(of_endpoint)
    }

    /// The names of the Secrets with the kubeconfig.
    pub fn kubeconfig_secrets(&self) -> Vec<String> {
        self.route
            .as_ref()
            .map_or_else(|| vec![kubeconfig_secret(&self.cluster)], |route| route.secrets.clone())
    }

    pub(super) fn kubeconfig(&self) -> Option<ClientKubeconfig> {
        Some(ClientKubeconfig {
            cluster: self.cluster.clone(),
            user: format!("{}-admin", self.cluster),
            server: self.server()?,
            proxy_url: self.route.as_ref().and_then(|route| route.proxy_url.clone()),
            server_name: self.route.as_ref().map(|_| SERVER_NAME.to_owned()),
            certificate: pki::cluster_admin("kubernetes-admin", &["system:masters".to_owned()], 365),
        })
    }

    /// A digest of what the kubeconfig is issued for. It covers the metadata, so that a removed label is noticed.
    pub(super) fn issued_for(&self, ca: &str) -> String {
        let to = self.route.as_ref().map_or_else(|| json!(self.server()), |route| json!(route));
        k0s::digest(&json!([to, ca, self.kubeconfig_labels(), self.annotations]))
    }

    pub(super) fn kubeconfig_labels(&self) -> BTreeMap<String, String> {
        self.labels.clone().into_iter().chain(self.own_labels()).collect()
    }

    fn own_labels(&self) -> BTreeMap<String, String> {
        let filter = self.watch_filter.clone().map(|value| (LABEL_WATCH_FILTER.to_owned(), value));
        filter.into_iter().chain([(LABEL_CLUSTER_NAME.to_owned(), self.cluster.clone())]).collect()
    }

    pub(super) fn ca_secret(&self, name: &str, pair: &PemPair) -> DynamicObject {
        let body = secret_body(&pair_data(pair), None, &mut BTreeMap::new());
        let mut object = secret(name, self.own_labels(), self.owner.clone(), body);
        object.metadata.annotations = Some([(GENERATED_FOR.to_owned(), self.owner.name.clone())].into());
        object
    }

    pub(super) fn kubeconfig_owner(&self) -> OwnerReference {
        OwnerReference {
            api_version: format!("{}/{}", cluster_api::GROUP, cluster_api::VERSION),
            kind: "Cluster".to_owned(),
            name: self.cluster.clone(),
            uid: self.cluster_uid.clone(),
            ..OwnerReference::default()
        }
    }

    /// `ca` is the digest of the certificate of the CA that has issued `text`.
    pub(super) fn kubeconfig_secret(&self, name: &str, text: &SecretBytes, ca: &str) -> DynamicObject {
        let mut annotations = self.annotations.clone();
        let body =
            secret_body(&[(SECRET_KEY_VALUE, text.expose())], Some(&self.issued_for(ca)), &mut annotations);
        let mut object = secret(name, self.kubeconfig_labels(), self.kubeconfig_owner(), body);
        object.metadata.annotations = Some(annotations);
        object
    }
}

fn secret(name: &str, labels: BTreeMap<String, String>, owner: OwnerReference, body: Value) -> DynamicObject {
    let mut object = DynamicObject::new(name, &ApiResource::erase::<Secret>(&())).data(body);
    object.metadata.labels = Some(labels);
    object.metadata.owner_references = Some(vec![owner]);
    object
}
