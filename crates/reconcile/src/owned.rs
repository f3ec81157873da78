//! Finds out without a request whether an apply would change anything.
//!
//! `managedFields` lists the fields that a field manager set with its last server-side apply. Their values in the live
//! object are what was applied, unless somebody has changed them since. So if their digest is the one of the desired
//! object, applying it again would change nothing.
//!
//! That fails for an object that the API server stores in another form than it was sent: with defaults inside a list, or
//! another spelling of a quantity. Such an object has an annotation with the digests of both forms. While it still has the
//! stored one, it counts as having the one that was sent.

use std::fmt;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};

use kube::api::DynamicObject;
use serde_json::{Map, Value};
use sha2::{Digest as _, Sha256};

use crate::field_manager::FieldManager;

/// Annotation of an object that the API server stores in another form than it was sent: the digests of both forms. The
/// annotation itself is empty in both forms.
pub const STORED_FORM: &str = "k0smotron.io/stored-form";

/// Marks an object that the API server may store in another form, because users have written parts of it. Each apply
/// that is sent is then preceded by a dry run.
pub fn stored_differently(object: &mut DynamicObject) {
    object.metadata.annotations.get_or_insert_default().insert(STORED_FORM.to_owned(), String::new());
}

/// The value of [`STORED_FORM`].
pub(crate) fn forms(sent: &Digest, stored: &Digest) -> String {
    hex::encode([sent.0, stored.0].concat())
}

/// The digest of a set of fields with their values.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(crate) struct Digest([u8; 32]);

impl fmt::Debug for Digest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Digest({})", hex::encode(&self.0[..4]))
    }
}

/// The parts of an object that are applied separately.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Part {
    /// Everything but the status.
    Main,
    Status,
}

/// What the field managers of k0smotron own in one object: a digest for each manager and part.
#[derive(Clone, Debug, Default)]
pub struct Owned(Box<[(u64, Digest)]>);

impl Owned {
    /// `entries` is the `metadata.managedFields` of the object.
    pub(crate) fn of(object: &Value, entries: &Value) -> Self {
        let forms =
            object["metadata"]["annotations"][STORED_FORM].as_str().and_then(|text| hex::decode(text).ok());
        let Some(([sent, stored], [])) = forms.as_deref().map(<[u8]>::as_chunks::<32>) else {
            return Self::as_stored(object, entries);
        };
        let mut object = object.clone();
        object["metadata"]["annotations"][STORED_FORM] = "".into();
        let mut owned = Self::as_stored(&object, entries);
        for (_, digest) in owned.0.iter_mut().filter(|(_, digest)| digest.0 == *stored) {
            digest.0 = *sent;
        }
        owned
    }

    fn as_stored(object: &Value, entries: &Value) -> Self {
        let digest = |entry: &Value| {
            let manager = entry["manager"].as_str().filter(|name| FieldManager::is_ours(name))?;
            let fields = entry["fieldsV1"].as_object().filter(|_| entry["operation"] == "Apply")?;
            let part = if entry["subresource"] == "status" { Part::Status } else { Part::Main };
            Some((owner(manager, part), digest(object, Some(fields))))
        };
        Self(entries.as_array().into_iter().flatten().filter_map(digest).collect())
    }

    pub(crate) fn digest(&self, manager: FieldManager, part: Part) -> Option<&Digest> {
        let owner = owner(manager.name(), part);
        self.0.iter().find(|(who, _)| *who == owner).map(|(_, digest)| digest)
    }

    /// Whether this manager has applied anything of the object besides its status.
    pub fn has(&self, manager: FieldManager) -> bool {
        self.digest(manager, Part::Main).is_some()
    }
}

/// A hash instead of the name, because there are many objects in memory.
fn owner(manager: &str, part: Part) -> u64 {
    let mut hasher = DefaultHasher::new();
    (manager, part).hash(&mut hasher);
    hasher.finish()
}

/// The digest that [`Owned`] has after `object` was applied.
pub(crate) fn desired_digest(object: &DynamicObject) -> Digest {
    let mut value = serde_json::to_value(object).unwrap_or_default();
    if let Some(root) = value.as_object_mut() {
        root.remove("apiVersion");
        root.remove("kind");
        if let Some(metadata) = root.get_mut("metadata").and_then(Value::as_object_mut) {
            for identity in ["name", "namespace", "uid", "resourceVersion"] {
                metadata.remove(identity);
            }
            if metadata.is_empty() {
                root.remove("metadata");
            }
        }
    }
    digest(&value, None)
}

/// Whether this is the digest of an object that has nothing but a name.
pub(crate) fn is_empty(digest: &Digest) -> bool {
    *digest == self::digest(&Value::Object(Map::new()), None)
}

/// The fields of a value that count, in the format FieldsV1; `None` for all.
type Fields<'a> = Option<&'a Map<String, Value>>;

fn digest(value: &Value, fields: Fields<'_>) -> Digest {
    let mut text = Vec::with_capacity(1024);
    write(value, fields, &mut text);
    Digest(Sha256::digest(text).into())
}

/// Writes these fields of a value so that equal ones have the same text, whatever the order of members is.
fn write(value: &Value, fields: Fields<'_>, text: &mut Vec<u8>) {
    // A field below which nothing is listed is owned as a whole.
    let fields = fields.filter(|fields| !fields.is_empty());
    match value {
        Value::Object(members) => {
            let mut members: Vec<_> = match fields {
                None => members.iter().map(|(name, member)| (name.as_str(), member, None)).collect(),
                Some(fields) => fields
                    .iter()
                    .filter_map(|(key, below)| {
                        let name = key.strip_prefix("f:")?;
                        Some((name, members.get(name)?, Some(below.as_object()?)))
                    })
                    .collect(),
            };
            // For the API server, null is the same as a missing member.
            members.retain(|(_, member, _)| !member.is_null());
            members.sort_unstable_by_key(|(name, ..)| *name);
            text.push(b'{');
            for (name, member, below) in members {
                write_text(name, text);
                write(member, below, text);
            }
            text.push(b'}');
        }
        Value::Array(items) => {
            let listed: Option<Vec<_>> = fields.map(|fields| {
                fields.iter().filter_map(|(key, below)| Some((Item::of(key)?, below.as_object()?))).collect()
            });
            text.push(b'[');
            for (index, item) in items.iter().enumerate() {
                match &listed {
                    None => write(item, None, text),
                    Some(listed) => {
                        if let Some((_, below)) = listed.iter().find(|(named, _)| named.is(index, item)) {
                            write(item, Some(below), text);
                        }
                    }
                }
            }
            text.push(b']');
        }
        Value::String(string) => write_text(string, text),
        scalar => text.extend(format!("{scalar},").bytes()),
    }
}

fn write_text(string: &str, text: &mut Vec<u8>) {
    text.push(b'"');
    text.extend(string.len().to_le_bytes());
    text.extend(string.bytes());
}

/// How FieldsV1 names an item of a list.
enum Item {
    /// `k:{"name":"x"}`
    Keys(Map<String, Value>),
    /// `v:"x"`
    Value(Value),
    /// `i:0`
    Index(usize),
}

impl Item {
    fn of(key: &str) -> Option<Self> {
        match key.split_once(':')? {
            ("k", keys) => serde_json::from_str(keys).ok().map(Self::Keys),
            ("v", value) => serde_json::from_str(value).ok().map(Self::Value),
            ("i", index) => index.parse().ok().map(Self::Index),
            _ => None,
        }
    }

    fn is(&self, index: usize, item: &Value) -> bool {
        match self {
            Self::Keys(keys) => keys.iter().all(|(name, value)| item.get(name) == Some(value)),
            Self::Value(value) => value == item,
            Self::Index(place) => *place == index,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn live(body: Value) -> DynamicObject {
        serde_json::from_value(body).unwrap()
    }

    fn owned_digest(object: &DynamicObject) -> Option<Digest> {
        owned(object).digest(FieldManager::OPERATOR, Part::Main).cloned()
    }

    fn owned(object: &DynamicObject) -> Owned {
        Owned::of(&json!(object), &json!(object.metadata.managed_fields))
    }

    #[test]
    fn fields_of_others_and_defaults_do_not_count() {
        let desired = live(
            json!({"apiVersion": "v1", "kind": "Service", "metadata": {"name": "a", "namespace": "n",
            "labels": {"app": "x"}}, "spec": {"ports": [{"name": "api", "port": 1, "targetPort": 1}], "type": "ClusterIP"}}),
        );
        let stored = live(
            json!({"apiVersion": "v1", "kind": "Service", "metadata": {"name": "a", "namespace": "n", "uid": "u",
            "labels": {"app": "x", "theirs": "y"}, "managedFields": [{"manager": "k0smotron-operator", "operation": "Apply",
            "apiVersion": "v1", "fieldsType": "FieldsV1", "fieldsV1": {"f:metadata": {"f:labels": {"f:app": {}}},
            "f:spec": {"f:type": {}, "f:ports": {"k:{\"port\":1,\"protocol\":\"TCP\"}": {".": {}, "f:name": {}, "f:port": {}, "f:targetPort": {}}}}}}]},
            "spec": {"clusterIP": "10.0.0.1", "type": "ClusterIP", "ports": [
                {"name": "other", "port": 2, "protocol": "TCP"}, {"name": "api", "port": 1, "protocol": "TCP", "targetPort": 1}]}}),
        );
        assert_eq!(owned_digest(&stored), Some(desired_digest(&desired)));
    }

    #[test]
    fn an_edited_field_changes_the_digest() {
        let desired = live(
            json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a"}, "data": {"k": "v"}}),
        );
        let stored = live(
            json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a", "managedFields": [
            {"manager": "k0smotron-operator", "operation": "Apply", "fieldsV1": {"f:data": {"f:k": {}}}}]}, "data": {"k": "edited"}}),
        );
        assert_ne!(owned_digest(&stored), Some(desired_digest(&desired)));
    }

    #[test]
    fn an_object_that_was_never_applied_has_no_digest() {
        let stored = live(
            json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a", "managedFields": [
            {"manager": "kubectl", "operation": "Apply", "fieldsV1": {"f:data": {"f:k": {}}}}]}, "data": {"k": "v"}}),
        );
        assert_eq!(owned_digest(&stored), None);
    }

    #[test]
    fn each_field_manager_has_its_own_digest() {
        let entry = |manager: &str, fields: Value| json!({"manager": manager, "operation": "Apply", "fieldsV1": {"f:data": fields}});
        let stored = live(json!({"apiVersion": "v1", "kind": "ConfigMap", "data": {"a": "1", "b": "2"},
            "metadata": {"name": "a", "managedFields": [
                entry("k0s-one", json!({"f:a": {}})), entry("k0s-two", json!({"f:b": {}}))]}}));
        let desired = |data: Value| {
            desired_digest(&live(
                json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a"}, "data": data}),
            ))
        };
        let owned = owned(&stored);
        let of = |name| owned.digest(FieldManager::new(name), Part::Main).cloned();
        assert_eq!(of("k0s-one"), Some(desired(json!({"a": "1"}))));
        assert_eq!(of("k0s-two"), Some(desired(json!({"b": "2"}))));
        assert!(!owned.has(FieldManager::OPERATOR));
    }
}
