//! Generating CAs, issuing kubeconfigs, and the content of their Secrets.

use std::collections::BTreeMap;

use anyhow::Context as _;
use cluster_api::names::{SECRET_KEY_CERTIFICATE, SECRET_KEY_PRIVATE_KEY, SECRET_TYPE};
use jiff::Timestamp;
use k8s_openapi::ByteString;
use kube::Client;
use pki::{Ca, CaKind, ClientKubeconfig, KeyKind, PemPair, SecretBytes};
use reconcile::Reconcile;
use serde_json::{Value, json};

use super::background::in_background;
use super::rules::{ISSUED_FOR, Purpose, issued};
use crate::data_digest;

/// Generates a key pair for each purpose. The key for service accounts is always RSA, because the identity services of some
/// clouds accept no other tokens.
///
/// All keys are generated at the same time, because an RSA key takes a good part of a second.
pub async fn generate_cas(
    purposes: impl IntoIterator<Item = Purpose>,
    key: KeyKind,
    now: Timestamp,
) -> anyhow::Result<Vec<PemPair>> {
    let spawn = |purpose| in_background(move || generate(purpose, key, now));
    let generating: Vec<_> = purposes.into_iter().map(spawn).collect();
    let mut pairs = Vec::new();
    for pair in generating {
        pairs.push(pair.await??);
    }
    Ok(pairs)
}

fn generate(purpose: Purpose, key: KeyKind, now: Timestamp) -> Result<PemPair, pki::PkiError> {
    match purpose {
        Purpose::Ca => pki::generate_ca(CaKind::Cluster, key, now),
        Purpose::Proxy => pki::generate_ca(CaKind::FrontProxy, key, now),
        Purpose::Sa => pki::generate_service_account(),
        Purpose::Etcd => pki::generate_ca(CaKind::Etcd, key, now),
    }
}

/// The certificate in the Secret of a CA, and its key if there is one.
pub async fn read_ca(
    client: &Client,
    namespace: &str,
    name: &str,
) -> anyhow::Result<(Vec<u8>, Option<Vec<u8>>)> {
    let secret = reconcile::read_secret(client, namespace, name).await?;
    let mut data = secret.with_context(|| format!("Secret {name} does not exist"))?.data.unwrap_or_default();
    let certificate =
        data.remove(SECRET_KEY_CERTIFICATE).with_context(|| format!("Secret {name} has no tls.crt"))?;
    Ok((certificate.0, data.remove(SECRET_KEY_PRIVATE_KEY).map(|key| key.0)))
}

/// Issues a kubeconfig with the CA in the Secret `ca`. Returns its text, and the digest of the CA's certificate.
pub async fn issue_kubeconfig<K>(
    client: &Client,
    reconcile: &Reconcile<K>,
    ca: &str,
    kubeconfig: &ClientKubeconfig,
) -> anyhow::Result<(SecretBytes, String)> {
    let (certificate, key) = read_ca(client, &reconcile.key.namespace, ca).await?;
    let parsed = Ca::parse(&certificate, key.as_deref());
    let parsed = parsed.with_context(|| format!("the CA in Secret {ca} cannot be used"))?;
    Ok((kubeconfig.issue(&parsed, reconcile.now)?, pki::certificates_digest(&certificate)?))
}

/// The data of a Secret with a certificate (or public key) and its private key.
pub fn pair_data(pair: &PemPair) -> [(&'static str, &[u8]); 2] {
    [(SECRET_KEY_CERTIFICATE, pair.certificate.as_bytes()), (SECRET_KEY_PRIVATE_KEY, pair.key.expose())]
}

/// Type and data of a Secret. What the data was issued for is added to `annotations`.
pub fn secret_body(
    data: &[(&str, &[u8])],
    issued_for: Option<&str>,
    annotations: &mut BTreeMap<String, String>,
) -> Value {
    if let Some(purpose) = issued_for {
        annotations.insert(ISSUED_FOR.to_owned(), issued(purpose, &data_digest(data.iter().copied())));
    }
    let data: BTreeMap<_, _> = data.iter().map(|(key, bytes)| (*key, ByteString(bytes.to_vec()))).collect();
    json!({"type": SECRET_TYPE, "data": data})
}
