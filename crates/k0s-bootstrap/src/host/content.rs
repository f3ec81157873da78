//! The content of `contentFrom` and `customUserDataRef`, from Secrets and ConfigMaps in the namespace of the config.

use std::collections::BTreeMap;

use api::defaults::HostSpec;
use api::shared::ContentSource;
use k8s_openapi::ByteString;
use kube::Client;
use pki::SecretBytes;
use reconcile::{Holder, Key};
use serde::{Deserialize, Serialize};

/// Something that a config refers to and that does not exist.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Missing {
    /// The field with the reference.
    pub field: String,
    /// The object or the key of it that is missing, for a message.
    pub what: String,
}

/// Values by their key, or contents by the path of their field.
pub type Data = BTreeMap<String, SecretBytes>;

/// The data of a Secret, if it exists.
pub async fn secret(client: &Client, key: &Key) -> anyhow::Result<Option<Data>> {
    let found = reconcile::read_secret(client, &key.namespace, &key.name).await?;
    let data = found.map(|secret| secret.data.unwrap_or_default());
    Ok(data.map(|data| data.into_iter().map(|(key, ByteString(bytes))| (key, bytes.into())).collect()))
}

/// The content of a source, or what is missing. If a source names both, the Secret is used.
async fn resolve(
    client: &Client,
    namespace: &str,
    source: &ContentSource,
) -> anyhow::Result<Result<SecretBytes, String>> {
    let (kind, named) = match (&source.secret_ref, &source.config_map_ref) {
        (Some(named), _) => (Holder::Secret, named),
        (None, Some(named)) => (Holder::ConfigMap, named),
        (None, None) => return Ok(Err("a secretRef or a configMapRef".to_owned())),
    };
    Ok(reconcile::read_value(client, kind, namespace, &named.name, &named.key).await?.map(SecretBytes::from))
}

/// What the sources in a spec refer to and does not exist.
pub async fn missing(client: &Client, namespace: &str, spec: HostSpec<'_>) -> anyhow::Result<Vec<Missing>> {
    let mut all = Vec::new();
    for (field, source) in spec.sources("spec") {
        if let Err(what) = resolve(client, namespace, source).await? {
            all.push(Missing { field, what });
        }
    }
    Ok(all)
}

/// The content of every source in a spec, by the path of its field.
pub async fn contents(client: &Client, namespace: &str, spec: HostSpec<'_>) -> anyhow::Result<Data> {
    let mut all = BTreeMap::new();
    for (field, source) in spec.sources("spec") {
        let content = resolve(client, namespace, source).await?;
        let content = content.map_err(|what| anyhow::anyhow!("{field}: {what} does not exist"))?;
        all.insert(field, content);
    }
    Ok(all)
}
