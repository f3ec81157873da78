//! Waits until the caches show a reconcile's writes, so that the next one does not repeat them.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;

use crate::cache::AnyCache;
use crate::clock;
use crate::entry::Key;

/// What a cache must show before the next reconcile of the object begins.
#[derive(Clone)]
pub(crate) struct Expected {
    pub cache: Arc<dyn AnyCache>,
    pub observed: watch::Receiver<u64>,
    pub what: What,
}

#[derive(Clone)]
pub(crate) enum What {
    /// A change with this version or a later one.
    Observed(u64),
    /// The object with this uid is gone.
    Gone(Key, String),
}

/// The longest time for which a reconcile waits for that. A watch that is further behind has failed and will be started
/// again. The reconcile then works with an outdated cache, but fixed names and guards keep it from doing harm.
const TIMEOUT: Duration = Duration::from_secs(10);

impl Expected {
    async fn met(&self) {
        let mut observed = self.observed.clone();
        let met = observed.wait_for(|observed| match &self.what {
            What::Observed(version) => observed >= version,
            What::Gone(key, uid) => self.cache.uid(key).as_ref() != Some(uid),
        });
        // An error means that the cache is gone, and that happens only when the process stops.
        let _ = met.await;
    }
}

/// Waits until the caches show all of this.
pub(crate) async fn shown(all: Vec<Expected>) {
    let shown = async {
        for expected in &all {
            expected.met().await;
        }
    };
    tokio::select! {
        () = shown => {}
        () = clock::sleep(TIMEOUT) => tracing::warn!("a watch is more than {TIMEOUT:?} behind our own writes"),
    }
}
