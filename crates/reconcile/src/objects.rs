//! Objects that belong to somebody else: applying a part of one, and reading Secrets and ConfigMaps.

use anyhow::Context as _;
use k8s_openapi::api::core::v1::Secret;
use kube::api::DynamicObject;
use kube::{Api, Client};
use serde_json::Value;

use crate::effect::ObjectId;

/// A part of an existing object, for a server-side apply. `body` has the fields beside `metadata`, such as `spec`.
/// Because of the uid, the apply does not bring back an object that has just been deleted.
pub fn part_of(what: &ObjectId, uid: &str, body: Value) -> DynamicObject {
    let mut object = DynamicObject::new(&what.name, &what.resource).data(body);
    object.metadata.namespace.clone_from(&what.namespace);
    object.metadata.uid = Some(uid.to_owned());
    object
}

/// A `resourceVersion` that no object has, because etcd begins with it. The API server ignores the version of an object
/// that an apply creates, and compares it otherwise.
pub(crate) const NO_VERSION: &str = "1";

/// Marks an object so that an apply can only create it. That saves the read which would show that nobody else has an
/// object of this name, and leaves no time between that read and the write. If there is one, the reconcile ends and is
/// repeated, and [`crate::Reconcile::found_name_taken`] is true from then on.
pub fn if_absent(object: &mut DynamicObject) {
    object.metadata.resource_version = Some(NO_VERSION.to_owned());
}

/// Whether an object can have this name. A name becomes a part of the URL as it is, and may come from a record that users
/// can edit.
pub fn is_object_name(name: &str) -> bool {
    let is_allowed = |letter: char| letter.is_ascii_alphanumeric() || ['-', '.'].contains(&letter);
    name.len() <= 253 && !name.starts_with('.') && name.chars().all(is_allowed)
}

/// A Secret with its data, which no cache keeps; `None` if it does not exist.
pub async fn read_secret(client: &Client, namespace: &str, name: &str) -> anyhow::Result<Option<Secret>> {
    if !is_object_name(name) {
        return Ok(None);
    }
    let found = Api::namespaced(client.clone(), namespace).get_opt(name).await;
    found.with_context(|| format!("cannot read Secret {namespace}/{name}"))
}

/// A kind that holds values by key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Holder {
    Secret,
    /// A ConfigMap, with `data` and `binaryData`.
    ConfigMap,
}

/// One value, or the object or key that does not exist, for a message.
pub async fn read_value(
    client: &Client,
    kind: Holder,
    namespace: &str,
    name: &str,
    key: &str,
) -> anyhow::Result<Result<Vec<u8>, String>> {
    let object = format!("{kind:?} {namespace}/{name}");
    Ok(match crate::references::read_data(client, kind, namespace, name).await? {
        Some(mut data) => data.remove(key).ok_or_else(|| format!("key {key:?} of {object}")),
        None => Err(object),
    })
}
