//! Content that an object pulls in from Secrets and ConfigMaps, within a limit.

use std::collections::BTreeMap;

use anyhow::Context as _;
use k8s_openapi::api::core::v1::ConfigMap;
use kube::{Api, Client};

use crate::{Holder, read_secret};

/// The most data that the API server stores in a Secret, which is where referenced content ends up.
pub const LARGEST_SECRET: usize = 1 << 20;

/// A key of a Secret or ConfigMap.
#[derive(Debug)]
pub struct Reference<'a> {
    /// The path of the field that refers to it.
    pub field: String,
    /// The kind of the object.
    pub kind: Holder,
    pub name: &'a str,
    pub key: &'a str,
}

impl<'a> Reference<'a> {
    /// From the name and key of a Secret or else of a ConfigMap.
    pub fn new(field: String, [secret, config_map]: [Option<(&'a str, &'a str)>; 2]) -> Option<Self> {
        let kind = if secret.is_some() { Holder::Secret } else { Holder::ConfigMap };
        secret.or(config_map).map(|(name, key)| Self { field, kind, name, key })
    }
}

/// What references lead to.
#[derive(Default)]
pub struct Referenced {
    /// The contents, by field.
    pub contents: BTreeMap<String, Vec<u8>>,
    /// Fields, each with the object or key that does not exist.
    pub missing: Vec<(String, String)>,
    /// A message, if reading has stopped at the limit.
    pub too_large: Option<String>,
}

/// Reads each object once, and holds only one at a time. A content counts as often as it is referred to.
pub async fn read_referenced(
    client: &Client,
    namespace: &str,
    mut references: Vec<Reference<'_>>,
) -> anyhow::Result<Referenced> {
    let (mut found, mut size) = (Referenced::default(), 0);
    while let Some(&Reference { kind, name, .. }) = references.first() {
        let object = format!("{kind:?} {namespace}/{name}");
        let data = read_data(client, kind, namespace, name).await?;
        for Reference { field, key, .. } in references.extract_if(.., |it| it.kind == kind && it.name == name)
        {
            let Some(content) = data.as_ref().and_then(|data| data.get(key)) else {
                let what = if data.is_some() { format!("key {key:?} of {object}") } else { object.clone() };
                found.missing.push((field, what));
                continue;
            };
            size += content.len();
            if size > LARGEST_SECRET {
                found.too_large = Some(format!(
                    "{field}: with key {key:?} of {object}, the referenced content has {size} bytes, and the limit is \
                     {LARGEST_SECRET}; put large files into the host's image, or download them in preK0sCommands"
                ));
                return Ok(found);
            }
            found.contents.insert(field, content.clone());
        }
    }
    Ok(found)
}

/// All values of an object, if it exists.
pub(crate) async fn read_data(
    client: &Client,
    kind: Holder,
    namespace: &str,
    name: &str,
) -> anyhow::Result<Option<BTreeMap<String, Vec<u8>>>> {
    let found = match kind {
        Holder::Secret => read_secret(client, namespace, name).await?.map(|secret| (secret.data, None)),
        Holder::ConfigMap if !crate::is_object_name(name) => None,
        Holder::ConfigMap => {
            let found = Api::<ConfigMap>::namespaced(client.clone(), namespace).get_opt(name).await;
            let found = found.with_context(|| format!("cannot read ConfigMap {namespace}/{name}"))?;
            found.map(|map| (map.binary_data, map.data))
        }
    };
    Ok(found.map(|(binary, texts)| {
        let texts = texts.into_iter().flatten().map(|(key, text)| (key, text.into_bytes()));
        binary.into_iter().flatten().map(|(key, bytes)| (key, bytes.0)).chain(texts).collect()
    }))
}
