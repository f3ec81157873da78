//! A watch of the Secrets of Clusters. Only digests and dates are kept, never the values.

use jiff::Timestamp;
use k8s_openapi::ByteString;
use k8s_openapi::api::core::v1::Secret;
use kube::ResourceExt as _;
use kube::api::{ApiResource, DynamicObject};
use pki::{Keyring, KeyringFact};
use reconcile::{Cache, Context, Pairs};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

/// What is kept of a Secret.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct SecretFact {
    pub type_: String,
    /// The digest of each value, by key.
    pub digests: Pairs,
    /// Digest of its data.
    pub digest: String,
    /// Digest of the certificate or public key in `tls.crt`.
    pub certificate: Option<String>,
    /// Digest of the public key alone, if that certificate is a CA's.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub public_key: Option<String>,
    /// From when to when that certificate is valid, or the client certificate in a kubeconfig.
    pub validity: Option<(Timestamp, Timestamp)>,
    /// The server in a kubeconfig.
    pub server: Option<String>,
    /// The size of `value` in bytes.
    pub value_size: usize,
    /// `tls.crt` or `tls.key` has a byte order mark, behind which Go programs find no PEM block.
    pub marked: bool,
    /// The encryption keys that it has.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub keyring: Option<Box<KeyringFact>>,
}

impl From<&Secret> for SecretFact {
    fn from(secret: &Secret) -> Self {
        let data = || secret.data.iter().flatten().map(|(key, ByteString(bytes))| (&**key, &**bytes));
        let value = |name: &str| data().find(|(key, _)| *key == name).map(|(_, bytes)| bytes);
        let certificate = value("tls.crt");
        // Bootstrap data has the same key, and is not worth parsing.
        let kubeconfig = value("value").filter(|_| secret.name_any().ends_with("-kubeconfig"));
        let kubeconfig = kubeconfig.and_then(|bytes| pki::Kubeconfig::parse(bytes).ok());
        let client = kubeconfig.as_ref().and_then(|kubeconfig| match &kubeconfig.credentials {
            pki::Credentials::Certificate { certificate, .. } => Some(&**certificate),
            _ => None,
        });
        Self {
            type_: secret.type_.clone().unwrap_or_default(),
            digests: data().map(|(key, bytes)| (key.to_owned(), digest(bytes))).collect(),
            digest: data_digest(data()),
            certificate: certificate.and_then(|pem| pki::certificates_digest(pem).ok()),
            public_key: certificate.and_then(public_key),
            validity: certificate.or(client).and_then(validity),
            server: kubeconfig.map(|kubeconfig| kubeconfig.server),
            marked: [certificate, value("tls.key")].into_iter().flatten().any(is_marked),
            value_size: value("value").map_or(0, <[u8]>::len),
            keyring: value(Keyring::CONFIG)
                .and_then(|config| Keyring::parse(config, value(Keyring::ROTATION)))
                .map(|ring| Box::new(ring.fact().clone())),
        }
    }
}

fn is_marked(pem: &[u8]) -> bool {
    matches!(pem, [0xef, 0xbb, 0xbf, b'-', ..] | [0xff, 0xfe, ..] | [0xfe, 0xff, ..])
}

/// Digest of the data of a Secret.
pub fn data_digest<'a>(data: impl Iterator<Item = (&'a str, &'a [u8])>) -> String {
    let mut hash = Sha256::new();
    for (key, bytes) in data {
        for part in [key.as_bytes(), bytes] {
            hash.update(part.len().to_be_bytes());
            hash.update(part);
        }
    }
    hex::encode(&hash.finalize()[..16])
}

fn public_key(pem: &[u8]) -> Option<String> {
    let (_, block) = x509_parser::pem::parse_x509_pem(pem).ok()?;
    let certificate = block.parse_x509().ok()?;
    certificate.is_ca().then(|| format!("{:.16}", digest(certificate.public_key().raw)))
}

/// From when to when the first certificate of a PEM text is valid.
fn validity(pem: &[u8]) -> Option<(Timestamp, Timestamp)> {
    let (_, block) = x509_parser::pem::parse_x509_pem(pem).ok()?;
    let certificate = block.parse_x509().ok()?;
    let validity = certificate.validity();
    let from = Timestamp::from_second(validity.not_before.timestamp()).ok()?;
    Some((from, Timestamp::from_second(validity.not_after.timestamp()).ok()?))
}

/// The digest of a secret value. Equal values have equal digests, and a value cannot be found from its digest.
pub fn digest(bytes: &[u8]) -> String {
    hex::encode(Sha256::digest(bytes))
}

/// The watch of all Secrets that have the label of a Cluster. The process has only one. Other Secrets are read by name
/// when they are needed, so the manager does not keep all Secrets of the management cluster in memory.
pub fn secrets(context: &Context) -> Cache<SecretFact> {
    context.cache(ApiResource::erase::<Secret>(&()), "cluster.x-k8s.io/cluster-name", reduce)
}

fn reduce(object: DynamicObject) -> anyhow::Result<SecretFact> {
    let secret: Secret = object.try_parse()?;
    Ok(SecretFact::from(&secret))
}
