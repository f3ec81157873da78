//! A limit for what the caches of another cluster hold (H-62). Whoever administers that cluster can create any number of
//! objects with our labels.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use kube::api::DynamicObject;
use serde_json::{Value, json};
use tokio::sync::watch;

/// Objects count with their whole size, although caches keep only a part of most.
pub(crate) const MIB_PER_CLUSTER: usize = 256;
/// What an entry needs even if its object is empty.
const PER_OBJECT: usize = 512;
/// What a value counts besides its text.
const PER_VALUE: usize = 16;

/// The limit that the caches of one cluster share.
#[derive(Debug)]
pub(crate) struct Budget {
    mib: usize,
    used: AtomicUsize,
    /// The message for users, once an object has not fitted.
    excess: watch::Sender<Option<String>>,
}

/// The share of one entry. It is free again when the last reader drops the entry.
#[derive(Debug)]
pub(crate) struct Share(Arc<Budget>, usize);

impl Budget {
    pub(crate) fn new(mib: usize) -> Arc<Self> {
        Arc::new(Self { mib, used: AtomicUsize::new(0), excess: watch::Sender::new(None) })
    }

    /// `None` if the object does not fit.
    pub(super) fn reserve(self: &Arc<Self>, kind: &str, object: &DynamicObject) -> Option<Share> {
        let bytes = PER_OBJECT + size(&json!(object.metadata)) + size(&object.data);
        let used = self.used.fetch_add(bytes, Ordering::Relaxed) + bytes;
        let share = Share(self.clone(), bytes);
        if used <= self.mib << 20 {
            return Some(share);
        }
        self.excess.send_replace(Some(format!(
            "the objects that the manager watches in that cluster exceed {} MiB, reached with the kind {kind}; \
             remove the labels of k0smotron from unrelated objects, or host fewer control planes there",
            self.mib
        )));
        None
    }

    pub(crate) async fn exceeded(&self) -> String {
        let mut excess = self.excess.subscribe();
        excess.wait_for(Option::is_some).await.ok().and_then(|why| why.clone()).unwrap_or_default()
    }
}

impl Drop for Share {
    fn drop(&mut self) {
        self.0.used.fetch_sub(self.1, Ordering::Relaxed);
    }
}

fn size(value: &Value) -> usize {
    let content = match value {
        Value::String(text) => text.len(),
        Value::Array(items) => items.iter().map(size).sum(),
        Value::Object(members) => members.iter().map(|(name, member)| name.len() + size(member)).sum(),
        _ => 0,
    };
    PER_VALUE + content
}
