//! Watches a kind and handles each of its objects.

use std::fmt::Debug;
use std::time::Duration;

use anyhow::Result;
use futures::TryStreamExt as _;
use kube::runtime::watcher::{self, Event, watcher};
use kube::{Api, Resource, ResourceExt as _};
use serde::de::DeserializeOwned;

/// How often an object is tried, and the pause between attempts. A conflict is over at once, a starting API server
/// answers within seconds.
const ATTEMPTS: u32 = 40;
const PAUSE: Duration = Duration::from_millis(250);

/// Calls `act` for each object that exists, is created or changes. Does not return.
pub async fn each<K, F>(api: Api<K>, act: F) -> Result<()>
where
    K: Resource + Clone + Debug + DeserializeOwned + Send + 'static,
    F: AsyncFn(K) -> Result<()>,
{
    let mut events = Box::pin(watcher(api, watcher::Config::default()));
    loop {
        let object = match events.try_next().await {
            Ok(Some(Event::Apply(object) | Event::InitApply(object))) => object,
            Ok(Some(_)) => continue,
            Ok(None) => return Ok(()),
            Err(error) => {
                eprintln!("agent: {error}");
                tokio::time::sleep(PAUSE).await;
                continue;
            }
        };
        for attempt in 1..=ATTEMPTS {
            match act(object.clone()).await {
                Ok(()) => break,
                // The object was changed or deleted meanwhile; its next event says what to do.
                Err(error) if is_outdated(&error) => break,
                Err(error) => {
                    eprintln!("agent: {} (attempt {attempt} of {ATTEMPTS}): {error:#}", object.name_any());
                    tokio::time::sleep(PAUSE).await;
                }
            }
        }
    }
}

fn is_outdated(error: &anyhow::Error) -> bool {
    let Some(kube::Error::Api(status)) = error.downcast_ref::<kube::Error>() else { return false };
    // Nothing can be created in a namespace that is being deleted, and other objects are waiting.
    matches!(status.code, 404 | 409) || status.message.contains("being terminated")
}
