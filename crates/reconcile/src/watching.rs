//! The settings of watches: they notice soon that the API server is gone, and soon that it is back.

use std::time::Duration;

use futures::{Stream, StreamExt, future};
use kube::runtime::utils::Backoff;
use kube::runtime::{WatchStreamExt, watcher};
use kube::{Api, Resource};
use serde::de::DeserializeOwned;

/// The API server ends a watch after this time, and the next one continues where it ended. While nothing changes, a
/// dead connection can only be noticed by the end that does not come. With kube's default that would take five minutes.
const SECONDS: u32 = 25;
/// The number of objects in a page of a list. The whole page is in memory until the caches have taken what they keep.
const PAGE: u32 = 100;
/// The longest pause before a watch that has failed is started again. There is only one watch for each kind, so this is
/// no burden for the API server.
const LONGEST_PAUSE: Duration = Duration::from_secs(5);

/// The settings of all watches, also in workload clusters. Selectors can be added.
pub fn watch_config() -> watcher::Config {
    watcher::Config::default().timeout(SECONDS).page_size(PAGE)
}

/// A watch in the management cluster, which is started again whenever it ends or fails.
pub(crate) fn watch<K>(
    api: Api<K>,
    config: watcher::Config,
) -> impl Stream<Item = watcher::Result<watcher::Event<K>>> + Send
where
    K: Resource + Clone + DeserializeOwned + std::fmt::Debug + Send + 'static,
{
    watcher::watcher(api, config).backoff(Soon(watcher::DefaultBackoff::default()))
}

/// The states of one object in the management cluster; `None` while it does not exist. The rights to list and watch may be
/// limited to its name.
pub fn watch_one<K>(api: Api<K>, name: &str) -> impl Stream<Item = Option<K>> + Send + use<K>
where
    K: Resource + Clone + DeserializeOwned + std::fmt::Debug + Send + 'static,
{
    let (name, mut listed) = (name.to_owned(), None);
    watch(api, watch_config().fields(&format!("metadata.name={name}"))).filter_map(move |event| {
        future::ready(match event {
            Ok(watcher::Event::Init) => listed.take().and(None),
            Ok(watcher::Event::InitApply(object)) => listed.replace(object).and(None),
            Ok(watcher::Event::InitDone) => Some(listed.take()),
            Ok(watcher::Event::Apply(object)) => Some(Some(object)),
            Ok(watcher::Event::Delete(_)) => Some(None),
            Err(error) => {
                tracing::warn!(name, error = crate::error_chain(&error), "watch failed, retrying");
                None
            }
        })
    })
}

/// The default back-off, but with [`LONGEST_PAUSE`].
struct Soon(watcher::DefaultBackoff);

impl Iterator for Soon {
    type Item = Duration;

    fn next(&mut self) -> Option<Duration> {
        self.0.next().map(|pause| pause.min(LONGEST_PAUSE))
    }
}

impl Backoff for Soon {
    fn reset(&mut self) {
        self.0.reset();
    }
}
