//! Finding the entries of a cache by something other than their key, without a look at all of them.

use std::collections::BTreeMap;
use std::hash::{BuildHasher as _, RandomState};
use std::sync::Arc;

use crate::entry::Entry;

/// A function that returns the terms by which an object is found, such as its host names.
///
/// A cache builds the index at the first lookup, and keeps it current from then on. The type of the function identifies
/// the index, so it can be neither a pointer nor a closure that captures something. It must be pure.
pub trait Index<F>: Fn(&Entry<F>) -> Vec<String> + Send + Sync + 'static {}

impl<F, I: Fn(&Entry<F>) -> Vec<String> + Send + Sync + 'static> Index<F> for I {}

pub(crate) fn has_any<F>(entry: &Entry<F>, index: &dyn Index<F>, terms: &[&str]) -> bool {
    index(entry).iter().any(|term| terms.contains(&term.as_str()))
}

/// Hashes of a term and a namespace, which take less memory than the texts, and the address of an entry.
type Position = (u64, u64, usize);

/// The content of one index.
pub(super) struct Table<F> {
    index: Box<dyn Index<F>>,
    rows: BTreeMap<Position, Arc<Entry<F>>>,
    hasher: RandomState,
}

impl<F: 'static> Table<F> {
    pub(super) fn new(index: Box<dyn Index<F>>) -> Self {
        Self { index, rows: BTreeMap::new(), hasher: RandomState::new() }
    }

    pub(super) fn insert(&mut self, entry: &Arc<Entry<F>>) {
        for term in (self.index)(entry) {
            self.rows.insert(self.position(&term, entry), entry.clone());
        }
    }

    pub(super) fn remove(&mut self, entry: &Arc<Entry<F>>) {
        for term in (self.index)(entry) {
            self.rows.remove(&self.position(&term, entry));
        }
    }

    /// The entries with one of these terms, in one namespace or in all, sorted by key.
    pub(super) fn find(&self, namespace: Option<&str>, terms: &[&str]) -> Vec<Arc<Entry<F>>> {
        let here = namespace.map(|it| self.hasher.hash_one(it));
        let mut found = BTreeMap::new();
        for term in terms.iter().map(|it| self.hasher.hash_one(it)) {
            let rows = (term, here.unwrap_or(0), 0)..=(term, here.unwrap_or(u64::MAX), usize::MAX);
            found.extend(self.rows.range(rows).map(|(_, it)| ((it.namespace(), it.name()), it)));
        }
        // Hashes can collide.
        let found = found.into_values().filter(|it| namespace.is_none_or(|here| here == it.namespace()));
        found.filter(|it| has_any(it, &*self.index, terms)).cloned().collect()
    }

    fn position(&self, term: &str, entry: &Arc<Entry<F>>) -> Position {
        (self.hasher.hash_one(term), self.hasher.hash_one(entry.namespace()), Arc::as_ptr(entry).addr())
    }

    #[cfg(test)]
    pub(super) fn is_empty(&self) -> bool {
        self.rows.is_empty()
    }
}
