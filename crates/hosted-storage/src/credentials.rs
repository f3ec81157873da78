//! The credentials for a database of the user: a data source of kine, or the client certificate for an external etcd.

use api::HostedControlPlaneSpec;
use api::defaults::{Backend, KineSource};
use k8s_openapi::ByteString;
use kube::Client;
use serde::{Deserialize, Serialize};
use workload::data_digest;

/// The key with the data source in the Secret of the user.
const SOURCE_KEY: &str = "K0SMOTRON_KINE_DATASOURCE_URL";

/// The Secret with the credentials, and its keys.
pub fn secret_of(spec: &HostedControlPlaneSpec) -> Option<(&str, &[&str])> {
    match (spec.backend(), spec.kine_source()) {
        (Backend::DataSource, KineSource::Secret(name)) => Some((name, &[SOURCE_KEY])),
        (Backend::ExternalEtcd(external), _) => Some((external.secret()?, &ETCD_FILES)),
        _ => None,
    }
}

/// What is known of the data source of a spec.
pub async fn read_source(
    client: &Client,
    namespace: &str,
    spec: &HostedControlPlaneSpec,
) -> anyhow::Result<Source> {
    let credentials = read_credentials(client, namespace, spec).await?;
    Ok(credentials.map_or_else(Source::Missing, |credentials| Source::of(credentials.as_ref())))
}

/// The credentials if the spec needs any, or what is missing.
pub async fn read_credentials(
    client: &Client,
    namespace: &str,
    spec: &HostedControlPlaneSpec,
) -> anyhow::Result<Result<Option<Credentials>, String>> {
    if let (Backend::DataSource, KineSource::Inline(text)) = (spec.backend(), spec.kine_source()) {
        return Ok(Ok(Some(Credentials::DataSource(text.0.clone()))));
    }
    let Some((name, keys)) = secret_of(spec) else { return Ok(Ok(None)) };
    let secret = reconcile::read_secret(client, namespace, name).await?;
    let mut data = secret.and_then(|secret| secret.data).unwrap_or_default();
    let mut values = Vec::new();
    for key in keys {
        let Some(value) = data.remove(*key).filter(|value| !value.0.is_empty()) else {
            return Ok(Err(format!(
                "Secret {name} with key {key} does not exist; create it in namespace {namespace}"
            )));
        };
        values.push(value);
    }
    if spec.backend() != Backend::DataSource {
        return Ok(Ok(Some(Credentials::Etcd(values))));
    }
    let bytes = values.remove(0).0;
    let text = pki::secret_text(&bytes).filter(|text| !text.is_empty());
    // The digest in the pod template is that of the text as it is stored (H-28), so it is trimmed only for k0s.
    let text = text.map(|text| String::from_utf8(bytes).unwrap_or(text)).ok_or_else(|| {
        format!("key {SOURCE_KEY} of Secret {name} is blank or not valid UTF-8; put the data source there")
    });
    Ok(text.map(|text| Some(Credentials::DataSource(text))))
}

/// The credentials for a database of the user, of which only a digest is kept.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Source {
    /// The database needs no credentials.
    #[default]
    None,
    /// The digest of the credentials.
    Known(String),
    /// The digest of a data source that names a NATS server.
    Nats(String),
    /// The digest of a data source that names no server, so that the data is somewhere in the pod.
    InPod(String),
    /// Why the credentials are not known.
    Missing(String),
}

/// The files with which an API server connects to etcd, as keys of a Secret.
pub const ETCD_FILES: [&str; 3] = ["ca.crt", "tls.crt", "tls.key"];

/// What pods need to connect to a database of the user.
pub enum Credentials {
    /// The data source of kine.
    DataSource(String),
    /// The content of [`ETCD_FILES`].
    Etcd(Vec<ByteString>),
}

impl Source {
    pub fn digest(&self) -> Option<&str> {
        if let Self::Known(digest) | Self::Nats(digest) | Self::InPod(digest) = self {
            Some(digest)
        } else {
            None
        }
    }

    /// Why the credentials are not known.
    pub fn missing(&self) -> Option<&str> {
        if let Self::Missing(why) = self { Some(why) } else { None }
    }

    /// What is kept of credentials.
    pub fn of(credentials: Option<&Credentials>) -> Self {
        match credentials {
            None => Self::None,
            Some(Credentials::DataSource(text)) => {
                let digest = workload::digest(text.as_bytes());
                match pki::secret_text(text.as_bytes()).unwrap_or_default() {
                    source if k0s::is_local_source(&source) => Self::InPod(digest),
                    source if k0s::is_nats_source(&source) => Self::Nats(digest),
                    _ => Self::Known(digest),
                }
            }
            Some(Credentials::Etcd(contents)) => Self::Known(data_digest(
                ETCD_FILES.into_iter().zip(contents.iter().map(|content| &*content.0)),
            )),
        }
    }
}
