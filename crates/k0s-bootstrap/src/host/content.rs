//! The content of `contentFrom` and `customUserDataRef`, from Secrets and ConfigMaps in the namespace of the config.

use std::collections::BTreeMap;

use api::defaults::HostSpec;
use k8s_openapi::ByteString;
use kube::Client;
use pki::SecretBytes;
use reconcile::{Key, Reference, Referenced};
use serde::{Deserialize, Serialize};
use workload::ContentDigests;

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

/// A text in a Secret, however it was saved. Binary data stays as it is.
pub fn text(content: &SecretBytes) -> SecretBytes {
    pki::secret_document(content.expose()).map_or_else(|| content.clone(), Into::into)
}

/// `None` if there are no contents.
pub fn digests(salt: &str, contents: &Data) -> Option<ContentDigests> {
    let mut all = ContentDigests::new(salt.to_owned());
    for (field, content) in contents {
        all.add(field, &workload::digest(content.expose()));
    }
    (!contents.is_empty()).then_some(all)
}

/// What the sources in a spec lead to.
pub async fn read(client: &Client, namespace: &str, spec: HostSpec<'_>) -> anyhow::Result<Referenced> {
    let sources = spec.sources("spec").into_iter();
    let references = sources.filter_map(|(field, source)| Reference::new(field, source.keys())).collect();
    reconcile::read_referenced(client, namespace, references).await
}

/// The content of every source in a spec, by the path of its field.
pub async fn contents(client: &Client, namespace: &str, spec: HostSpec<'_>) -> anyhow::Result<Data> {
    let Referenced { contents, missing, too_large } = read(client, namespace, spec).await?;
    if let Some(why) =
        missing.first().map(|(field, what)| format!("{field}: {what} does not exist")).or(too_large)
    {
        anyhow::bail!(why);
    }
    Ok(contents.into_iter().map(|(field, content)| (field, content.into())).collect())
}
