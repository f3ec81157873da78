//! The entries of a cache, by key and by cluster.

use std::collections::{BTreeMap, HashMap};
use std::hash::{BuildHasher as _, RandomState};
use std::sync::Arc;

use cluster_api::names::LABEL_CLUSTER_NAME;

use crate::entry::{Entry, Key};

/// The labels that name the cluster of an object. Each reconcile of a cluster lists its objects by one of them, and a
/// namespace may have a thousand clusters.
const INDEXED: [&str; 2] = ["cluster", LABEL_CLUSTER_NAME];

pub(super) struct Entries<F> {
    by_key: BTreeMap<Key, Arc<Entry<F>>>,
    /// By a hash of namespace, label and value, which takes less memory than these texts.
    by_label: HashMap<u64, Vec<Arc<Entry<F>>>>,
    hasher: RandomState,
}

impl<F> Default for Entries<F> {
    fn default() -> Self {
        Self { by_key: BTreeMap::new(), by_label: HashMap::new(), hasher: RandomState::new() }
    }
}

impl<F> Entries<F> {
    pub(super) fn by_key(&self) -> &BTreeMap<Key, Arc<Entry<F>>> {
        &self.by_key
    }

    /// The entries of a namespace that have these labels, sorted by name.
    pub(super) fn list(&self, namespace: &str, labels: &[(&str, &str)]) -> Vec<Arc<Entry<F>>> {
        let Some((label, value)) = labels.iter().find(|(label, _)| INDEXED.contains(label)) else {
            let all = self.by_key.range(Key::new(namespace, "")..);
            let here = all.take_while(|(key, _)| key.namespace == namespace).map(|(_, entry)| entry);
            return here.filter(|entry| entry.has(labels)).cloned().collect();
        };
        let candidates = self.by_label.get(&self.hash(namespace, label, value)).into_iter().flatten();
        let mut found: Vec<_> =
            candidates.filter(|entry| entry.namespace() == namespace && entry.has(labels)).cloned().collect();
        found.sort_by(|a, b| a.name().cmp(b.name()));
        found
    }

    /// Returns the former entry of this key.
    pub(super) fn insert(&mut self, entry: Arc<Entry<F>>) -> Option<Arc<Entry<F>>> {
        let key = entry.key();
        let before = self.remove(&key);
        for hash in self.hashes(&entry) {
            self.by_label.entry(hash).or_default().push(entry.clone());
        }
        self.by_key.insert(key, entry);
        before
    }

    pub(super) fn remove(&mut self, key: &Key) -> Option<Arc<Entry<F>>> {
        let removed = self.by_key.remove(key)?;
        for hash in self.hashes(&removed) {
            let Some(others) = self.by_label.get_mut(&hash) else { continue };
            others.retain(|other| !Arc::ptr_eq(other, &removed));
            if others.is_empty() {
                self.by_label.remove(&hash);
            }
        }
        Some(removed)
    }

    fn hashes(&self, entry: &Entry<F>) -> Vec<u64> {
        let hash = |label| Some(self.hash(entry.namespace(), label, entry.label(label)?));
        INDEXED.into_iter().filter_map(hash).collect()
    }

    fn hash(&self, namespace: &str, label: &str, value: &str) -> u64 {
        self.hasher.hash_one((namespace, label, value))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::owned::Owned;

    fn entry(namespace: &str, name: &str, labels: &Value) -> Arc<Entry<()>> {
        let meta = json!({"namespace": namespace, "name": name, "labels": labels});
        Arc::new(Entry::new(&serde_json::from_value(meta).unwrap(), Owned::default(), ()))
    }

    fn names(entries: &Entries<()>, labels: &[(&str, &str)]) -> String {
        entries.list("n", labels).iter().map(|entry| entry.name()).collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn objects_are_listed_by_the_labels_that_they_have_now() {
        let mut entries = Entries::default();
        entries.insert(entry("n", "b", &json!({"cluster": "one", "app": "x"})));
        entries.insert(entry("n", "a", &json!({"cluster": "one", LABEL_CLUSTER_NAME: "two"})));
        entries.insert(entry("other", "c", &json!({"cluster": "one", "app": "x"})));
        assert_eq!(names(&entries, &[("cluster", "one")]), "a b");
        assert_eq!(names(&entries, &[("app", "x"), ("cluster", "one")]), "b");
        assert_eq!(names(&entries, &[("app", "x")]), "b");
        assert_eq!(names(&entries, &[(LABEL_CLUSTER_NAME, "two")]), "a");

        entries.insert(entry("n", "a", &json!({"cluster": "two"})));
        assert_eq!(names(&entries, &[("cluster", "one")]), "b");
        assert_eq!(names(&entries, &[("cluster", "two")]), "a");
        assert_eq!(names(&entries, &[(LABEL_CLUSTER_NAME, "two")]), "");

        for (namespace, name) in [("n", "a"), ("n", "b"), ("other", "c")] {
            entries.remove(&Key::new(namespace, name)).unwrap();
        }
        assert!(entries.by_label.is_empty());
    }
}
