//! Values that the tasks of this process share for as long as one of them is interested.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::Duration;

use tokio::sync::OnceCell;

use crate::failure::Failure;

/// Long enough for Machines that are created together, and short enough that a revoked key soon opens nothing more.
const REUSE: Duration = Duration::from_secs(10);

/// A value for each key.
pub(super) struct Shared<K, V>(Mutex<Vec<(K, Weak<V>)>>);

/// A result for each key.
pub(super) type Recent<K, V> = Shared<K, OnceCell<Result<V, Failure>>>;

impl<K: Clone + PartialEq, V> Shared<K, V> {
    pub(super) const fn new() -> Self {
        Self(Mutex::new(Vec::new()))
    }

    pub(super) fn get(&self, key: &K, new: impl FnOnce() -> V) -> Arc<V> {
        let mut all = self.lock();
        all.retain(|(_, value)| value.strong_count() > 0);
        let known = all.iter().filter(|(known, _)| known == key).find_map(|(_, value)| value.upgrade());
        known.unwrap_or_else(|| {
            let value = Arc::new(new());
            all.push((key.clone(), Arc::downgrade(&value)));
            value
        })
    }

    pub(super) fn forget(&self, is_outdated: impl Fn(&K, &V) -> bool) {
        self.lock().retain(|(key, value)| value.upgrade().is_some_and(|value| !is_outdated(key, &value)));
    }

    fn lock(&self) -> MutexGuard<'_, Vec<(K, Weak<V>)>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl<K: Clone + PartialEq, V: Clone + Send + Sync + 'static> Recent<K, V> {
    /// Does this work once for all who ask while it lasts. A success also serves those who ask soon after.
    pub(super) async fn once(
        &self,
        key: &K,
        work: impl Future<Output = Result<V, Failure>>,
    ) -> Result<V, Failure> {
        let cell = self.get(key, OnceCell::new);
        let kept = cell.clone();
        let work = async move {
            let value = work.await?;
            tokio::spawn(async move {
                tokio::time::sleep(REUSE).await;
                drop(kept);
            });
            Ok(value)
        };
        cell.get_or_init(|| work).await.clone()
    }
}
