//! What caches keep of an object, and how it changes.

use std::fmt;
use std::sync::Arc;

use jiff::Timestamp;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ObjectMeta, OwnerReference, Time};
use kube::ResourceExt;

use crate::cache::budget::Share;
use crate::owned::Owned;
use crate::pairs::Pairs;

/// Namespace and name. The namespace of a cluster-scoped object is empty.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, serde::Serialize, serde::Deserialize)]
pub struct Key {
    pub namespace: String,
    pub name: String,
}

impl Key {
    pub fn new(namespace: impl Into<String>, name: impl Into<String>) -> Self {
        Self { namespace: namespace.into(), name: name.into() }
    }

    /// The key of an object.
    pub fn of<K: ResourceExt>(object: &K) -> Self {
        Self { namespace: object.namespace().unwrap_or_default(), name: object.name_any() }
    }
}

impl fmt::Display for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.namespace.is_empty() {
            f.write_str(&self.name)
        } else {
            write!(f, "{}/{}", self.namespace, self.name)
        }
    }
}

/// What a cache keeps of one object.
#[derive(Clone, Debug)]
pub struct Entry<F> {
    meta: Meta,
    /// The object's part of the limit for the objects of another cluster.
    pub(crate) share: Option<Arc<Share>>,
    /// What the field managers of k0smotron own in it.
    pub owned: Owned,
    /// The part of the object that controllers need.
    pub fact: F,
}

/// The metadata that controllers read, in a third of the memory of an `ObjectMeta`.
#[derive(Clone, Debug)]
struct Meta {
    namespace: Box<str>,
    name: Box<str>,
    uid: Box<str>,
    version: Box<str>,
    generation: Option<i64>,
    created: Option<Timestamp>,
    deleted: Option<Timestamp>,
    labels: Pairs,
    annotations: Pairs,
    owners: Box<[OwnerReference]>,
}

/// An object that cannot be decoded, and why.
pub(crate) type Unreadable = Entry<String>;

impl<F> Entry<F> {
    /// The entry of an object with this metadata.
    pub fn new(meta: &ObjectMeta, owned: Owned, fact: F) -> Self {
        let text = |text: &Option<String>| text.as_deref().unwrap_or_default().into();
        let meta = Meta {
            namespace: text(&meta.namespace),
            name: text(&meta.name),
            uid: text(&meta.uid),
            version: text(&meta.resource_version),
            generation: meta.generation,
            created: meta.creation_timestamp.as_ref().map(|time| time.0),
            deleted: meta.deletion_timestamp.as_ref().map(|time| time.0),
            labels: meta.labels.as_ref().map_or_default(Pairs::from),
            annotations: meta.annotations.as_ref().map_or_default(Pairs::from),
            owners: meta.owner_references.as_deref().unwrap_or_default().into(),
        };
        Self { meta, share: None, owned, fact }
    }

    /// This entry with another fact.
    pub fn with_fact<G>(self, fact: G) -> Entry<G> {
        Entry { meta: self.meta, share: self.share, owned: self.owned, fact }
    }

    /// A copy of the metadata, without finalizers and managed fields.
    pub fn meta(&self) -> ObjectMeta {
        let text = |text: &str| (!text.is_empty()).then(|| text.to_owned());
        let map = |pairs: &Pairs| Some(pairs.to_map()).filter(|map| !map.is_empty());
        ObjectMeta {
            namespace: text(self.namespace()),
            name: text(self.name()),
            uid: text(self.uid()),
            resource_version: text(self.version()),
            generation: self.generation(),
            creation_timestamp: self.created().map(Time),
            deletion_timestamp: self.meta.deleted.map(Time),
            labels: map(self.labels()),
            annotations: map(self.annotations()),
            owner_references: Some(self.owners().to_vec()).filter(|owners| !owners.is_empty()),
            ..ObjectMeta::default()
        }
    }

    pub fn key(&self) -> Key {
        Key::new(self.namespace(), self.name())
    }

    /// The object's namespace, which is empty if it is cluster-scoped.
    pub fn namespace(&self) -> &str {
        &self.meta.namespace
    }

    pub fn name(&self) -> &str {
        &self.meta.name
    }

    pub fn uid(&self) -> &str {
        &self.meta.uid
    }

    /// The object's `resourceVersion`.
    pub fn version(&self) -> &str {
        &self.meta.version
    }

    pub fn generation(&self) -> Option<i64> {
        self.meta.generation
    }

    /// When it was created.
    pub fn created(&self) -> Option<Timestamp> {
        self.meta.created
    }

    pub fn labels(&self) -> &Pairs {
        &self.meta.labels
    }

    /// The value of a label.
    pub fn label(&self, key: &str) -> Option<&str> {
        self.labels().get(key)
    }

    pub fn annotations(&self) -> &Pairs {
        &self.meta.annotations
    }

    /// The value of an annotation.
    pub fn annotation(&self, key: &str) -> Option<&str> {
        self.annotations().get(key)
    }

    pub fn owners(&self) -> &[OwnerReference] {
        &self.meta.owners
    }

    pub fn deleting(&self) -> bool {
        self.meta.deleted.is_some()
    }

    /// The name of the owner that is its controller, if that has this group and kind. The version does not matter.
    pub fn controller(&self, group: &str, kind: &str) -> Option<&str> {
        self.owners().iter().find_map(|owner| {
            let same =
                owner.kind == kind && owner.api_version.split_once('/').map_or("", |(g, _)| g) == group;
            (owner.controller == Some(true) && same).then_some(owner.name.as_str())
        })
    }

    pub(crate) fn has(&self, labels: &[(&str, &str)]) -> bool {
        labels.iter().all(|(key, value)| self.label(key) == Some(value))
    }
}

/// An object before and after a change.
#[derive(Clone, Debug)]
pub struct Change<F> {
    pub key: Key,
    /// The object before; `None` if it is new.
    pub before: Option<Arc<Entry<F>>>,
    /// The object now; `None` if it is gone.
    pub after: Option<Arc<Entry<F>>>,
}

impl<F> Change<F> {
    /// The object now, or the last state of one that is gone.
    pub fn entry(&self) -> Option<&Entry<F>> {
        self.after.as_deref().or(self.before.as_deref())
    }

    /// Whether these facts of the object have changed. They have if the object is new or gone.
    pub fn differs<T: PartialEq>(&self, facts: impl Fn(&Entry<F>) -> T) -> bool {
        self.before.as_deref().map(&facts) != self.after.as_deref().map(&facts)
    }
}

#[cfg(test)]
mod tests {
    use super::Key;

    #[test]
    fn keys_are_printed_as_users_write_them() {
        assert_eq!(Key::new("ns", "n").to_string(), "ns/n");
        assert_eq!(Key::new("", "n").to_string(), "n");
    }
}
