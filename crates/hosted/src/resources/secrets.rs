//! Secrets with keys and kubeconfigs.

use std::collections::BTreeMap;

use api::hosted::CertificateType;
use api::records::KUBECONFIG_CA_KEY;
use cluster_api::names::SECRET_KEY_VALUE;
use k8s_openapi::ByteString;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use kube::ResourceExt as _;
use kube::api::DynamicObject;
use pki::{PemPair, SecretBytes};
use serde_json::json;
use workload::keys::{pair_data, secret_body};

use super::worker_proxy;
use crate::desired::Desired;
use crate::observed::facts::{Object, PvcFact};
use crate::observed::labels::{ClusterMetadata, Component};

/// Annotation of the Secret of a generated CA: with `true`, the CAs are copied for kept PVCs at once, and not only at a
/// rollout or the deletion. Stored CAs without it do not get it, so that a manager upgrade writes nothing.
pub(crate) const KEEP_WITH_DATA: &str = "k0smotron.io/keep-with-data";

/// The Secret of a CA, or of the key pair for service accounts.
pub(crate) fn ca(desired: &Desired<'_>, ca: CertificateType, keys: &PemPair) -> DynamicObject {
    let mut secret = pair(desired, &desired.certificate_secret(ca), keys, None);
    secret.annotations_mut().insert(KEEP_WITH_DATA.to_owned(), "true".to_owned());
    secret
}

/// The entries for the certificate and the key of a CA in the Secret [`kept`].
pub(crate) fn kept_entries(ca: CertificateType) -> [String; 2] {
    ["crt", "key"].map(|part| format!("{}.{part}", ca.as_str()))
}

/// The copy of the CAs, which garbage collection deletes with the last of these PVCs.
pub(crate) fn kept<'a>(
    metadata: &ClusterMetadata,
    name: &str,
    data: Vec<(String, Vec<u8>)>,
    claims: impl Iterator<Item = &'a Object<PvcFact>>,
) -> DynamicObject {
    let data: BTreeMap<_, _> = data.into_iter().map(|(entry, bytes)| (entry, ByteString(bytes))).collect();
    let body = json!({"type": "Opaque", "data": data});
    let mut secret = metadata.secret(name, Component::Certificates, BTreeMap::new(), body);
    secret.metadata.owner_references = Some(claims.map(as_owner).collect());
    secret
}

/// The reference by which a PVC owns that copy.
pub(crate) fn as_owner(claim: &Object<PvcFact>) -> OwnerReference {
    OwnerReference {
        api_version: "v1".to_owned(),
        kind: "PersistentVolumeClaim".to_owned(),
        name: claim.name.clone(),
        uid: claim.uid.clone(),
        ..OwnerReference::default()
    }
}

/// A Secret with a certificate (or public key) and its private key.
pub fn pair(desired: &Desired<'_>, name: &str, pair: &PemPair, issued_for: Option<&str>) -> DynamicObject {
    secret(desired, name, Component::Certificates, &pair_data(pair), issued_for, BTreeMap::new())
}

/// A Secret with a certificate, its private key, and the certificate of its CA.
pub fn pair_with_ca(desired: &Desired<'_>, name: &str, pair: &PemPair, ca: &[u8]) -> DynamicObject {
    let mut data = vec![("ca.crt", ca)];
    data.extend(pair_data(pair));
    secret(desired, name, Component::Certificates, &data, None, BTreeMap::new())
}

/// The Secret with the certificate of the proxy on workers, and with its manifest.
pub fn worker_proxy(
    desired: &Desired<'_>,
    pair: &PemPair,
    (file, manifest): &(String, String),
    issued_for: &str,
) -> DynamicObject {
    let mut data = vec![(file.as_str(), manifest.as_bytes())];
    data.extend(pair_data(pair));
    let place = [(worker_proxy::NAMESPACE.to_owned(), workload::KUBE_SYSTEM.to_owned())].into();
    secret(desired, &desired.names.worker_proxy(), Component::Ingress, &data, Some(issued_for), place)
}

/// The Secret with the kubeconfig.
pub fn kubeconfig(
    desired: &Desired<'_>,
    text: &SecretBytes,
    issued_for: &str,
) -> anyhow::Result<DynamicObject> {
    let metadata = desired.spec.kubeconfig_secret_metadata.clone().unwrap_or_default();
    let parsed =
        desired.spec.hosting_kubeconfig().map(|_| pki::Kubeconfig::parse(text.expose())).transpose()?;
    let mut data = Vec::from_iter(parsed.as_ref().map(|parsed| (KUBECONFIG_CA_KEY, &parsed.ca[..])));
    data.push((SECRET_KEY_VALUE, text.expose()));
    let name = &desired.names.secret("kubeconfig");
    let mut object =
        secret(desired, name, Component::Kubeconfig, &data, Some(issued_for), metadata.annotations);
    if let Some(labels) = &mut object.metadata.labels {
        let ours = std::mem::replace(labels, metadata.labels);
        labels.extend(ours);
    }
    Ok(object)
}

/// A Secret in which the controller records a text for itself.
pub(crate) fn record(desired: &Desired<'_>, name: &str, key: &str, text: String) -> DynamicObject {
    let body = json!({"type": "Opaque", "data": {key: ByteString(text.into_bytes())}});
    desired.metadata.secret(name, Component::ControlPlane, BTreeMap::new(), body)
}

fn secret(
    desired: &Desired<'_>,
    name: &str,
    component: Component,
    data: &[(&str, &[u8])],
    issued_for: Option<&str>,
    mut annotations: BTreeMap<String, String>,
) -> DynamicObject {
    let body = secret_body(data, issued_for, &mut annotations);
    desired.metadata.secret(name, component, annotations, body)
}
