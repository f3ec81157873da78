//! The entries of a cache, by key, by cluster and by other indexes.

use std::any::TypeId;
use std::collections::BTreeMap;
use std::sync::Arc;

use cluster_api::names::LABEL_CLUSTER_NAME;

use super::index::{Index, Table};
use crate::entry::{Entry, Key};

/// The labels that name the cluster of an object. Each reconcile of a cluster lists its objects by one of them, and a
/// namespace may have a thousand clusters.
const INDEXED: [&str; 2] = ["cluster", LABEL_CLUSTER_NAME];

pub(super) struct Entries<F> {
    by_key: BTreeMap<Key, Arc<Entry<F>>>,
    by_label: Table<F>,
    indexes: Vec<(TypeId, Table<F>)>,
}

impl<F: 'static> Default for Entries<F> {
    fn default() -> Self {
        let values =
            |entry: &Entry<F>| INDEXED.iter().filter_map(|it| entry.label(it)).map(str::to_owned).collect();
        Self { by_key: BTreeMap::new(), by_label: Table::new(Box::new(values)), indexes: Vec::new() }
    }
}

impl<F: 'static> Entries<F> {
    pub(super) fn by_key(&self) -> &BTreeMap<Key, Arc<Entry<F>>> {
        &self.by_key
    }

    /// The entries of a namespace that have these labels, sorted by name.
    pub(super) fn list(&self, namespace: &str, labels: &[(&str, &str)]) -> Vec<Arc<Entry<F>>> {
        let Some((_, value)) = labels.iter().find(|(label, _)| INDEXED.contains(label)) else {
            let all = self.by_key.range(Key::new(namespace, "")..);
            let here = all.take_while(|(key, _)| key.namespace == namespace).map(|(_, entry)| entry);
            return here.filter(|entry| entry.has(labels)).cloned().collect();
        };
        let mut found = self.by_label.find(Some(namespace), &[value]);
        found.retain(|entry| entry.has(labels));
        found
    }

    pub(super) fn table(&self, id: TypeId) -> Option<&Table<F>> {
        self.indexes.iter().find(|(known, _)| *known == id).map(|(_, table)| table)
    }

    /// Builds an index, unless another thread has just done so.
    pub(super) fn add_table(&mut self, id: TypeId, index: Box<dyn Index<F>>) -> &Table<F> {
        let at = self.indexes.iter().position(|(known, _)| *known == id).unwrap_or_else(|| {
            let mut table = Table::new(index);
            self.by_key.values().for_each(|entry| table.insert(entry));
            self.indexes.push((id, table));
            self.indexes.len() - 1
        });
        &self.indexes[at].1
    }

    /// Returns the former entry of this key.
    pub(super) fn insert(&mut self, entry: Arc<Entry<F>>) -> Option<Arc<Entry<F>>> {
        let key = entry.key();
        let before = self.remove(&key);
        self.tables().for_each(|table| table.insert(&entry));
        self.by_key.insert(key, entry);
        before
    }

    pub(super) fn remove(&mut self, key: &Key) -> Option<Arc<Entry<F>>> {
        let removed = self.by_key.remove(key)?;
        self.tables().for_each(|table| table.remove(&removed));
        Some(removed)
    }

    fn tables(&mut self) -> impl Iterator<Item = &mut Table<F>> {
        self.indexes.iter_mut().map(|(_, table)| table).chain([&mut self.by_label])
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
