//! Lists and watches. The watcher of kube joins the two. Here one list is followed by several watches, or by none.

use std::fmt;
use std::time::Duration;

use futures::stream::{self, BoxStream};
use futures::{StreamExt, TryStreamExt};
use kube::Client;
use kube::api::{ListParams, WatchEvent, WatchParams};
use kube::core::{ListMeta, Request};
use reconcile::clock;
use serde::Deserialize;

use super::objects::{Crd, Kind};
use crate::messages::chain;

/// The time limit for a page, and for the beginning of a watch. A second attempt fits into the limit of a live read.
const TIMEOUT: Duration = Duration::from_secs(4);
/// Pages have 500 objects. There is a lease for each Node, and Kubernetes does not support more than 5,000 Nodes.
const MOST_PAGES: usize = 20;
/// A watch that ends sooner has failed. If it was simply continued, there would be no pause between the attempts.
const SHORTEST_WATCH: Duration = Duration::from_secs(1);

/// Why objects cannot be read.
pub(super) enum Failure {
    /// The next attempt may succeed.
    Request(Box<kube::Error>),
    /// The answer is of no use, and the next one will be the same.
    Unusable(String),
}

impl Failure {
    fn connection(why: String) -> Self {
        kube::Error::Service(why.into()).into()
    }
}

impl From<kube::Error> for Failure {
    fn from(error: kube::Error) -> Self {
        match error {
            // The error would quote the answer.
            kube::Error::SerdeError(_) => {
                Self::Unusable("its answer is not the object that was asked for".into())
            }
            error => Self::Request(Box::new(error)),
        }
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Request(error) => f.write_str(chain(&**error).trim_start_matches("ServiceError: ")),
            Self::Unusable(why) => f.write_str(why),
        }
    }
}

/// An event of a watch.
pub(super) enum Change<K> {
    Applied(K),
    Deleted(String),
}

#[derive(Deserialize)]
struct Page<K> {
    metadata: ListMeta,
    items: Vec<K>,
}

/// Passes all objects of a kind to `keep`, by a quorum read. Returns the resource version of the list, or `None` if the
/// kind is not served.
pub(super) async fn list<K: Kind>(
    client: &Client,
    mut keep: impl FnMut(K) -> Result<(), Failure>,
) -> Result<Option<String>, Failure> {
    let mut parameters = ListParams::default().limit(500);
    for number in 0..MOST_PAGES {
        let request = Request::new(K::PATH).list(&parameters).map_err(kube::Error::BuildRequest)?;
        let page: Page<K> = match in_time(client.request_text(request)).await? {
            Err(kube::Error::Api(status)) if status.code == 404 && number == 0 => return Ok(None),
            text => serde_json::from_str(&text?).map_err(kube::Error::SerdeError)?,
        };
        page.items.into_iter().filter(K::exists).try_for_each(&mut keep)?;
        parameters.continue_token = page.metadata.continue_.filter(|token| !token.is_empty());
        if parameters.continue_token.is_none() {
            return Ok(Some(page.metadata.resource_version.unwrap_or_default()));
        }
    }
    Err(Failure::Unusable(format!("{} has more than {MOST_PAGES} pages; delete unused objects", K::PATH)))
}

/// The changes after `version` of the objects that `fields` selects. The stream ends only with a failure.
pub(super) fn watch<K: Kind>(
    client: &Client,
    fields: Option<String>,
    version: &str,
) -> BoxStream<'static, Result<Change<K>, Failure>> {
    let timeout = reconcile::watch_config().timeout;
    let watch = Watch {
        client: client.clone(),
        parameters: WatchParams { field_selector: fields, timeout, ..WatchParams::default() },
        version: version.to_owned(),
        events: stream::empty().boxed(),
        began: None,
    };
    stream::try_unfold(watch, |mut watch| async { Ok(Some((watch.next().await?, watch))) }).boxed()
}

struct Watch<K> {
    client: Client,
    parameters: WatchParams,
    version: String,
    events: BoxStream<'static, kube::Result<WatchEvent<K>>>,
    began: Option<std::time::Instant>,
}

impl<K: Kind> Watch<K> {
    async fn next(&mut self) -> Result<Change<K>, Failure> {
        loop {
            match self.events.try_next().await? {
                Some(WatchEvent::Added(object) | WatchEvent::Modified(object)) if object.exists() => {
                    self.version.clone_from(&object.metadata().resource_version.0);
                    return Ok(Change::Applied(object));
                }
                Some(
                    WatchEvent::Added(object) | WatchEvent::Modified(object) | WatchEvent::Deleted(object),
                ) => {
                    self.version.clone_from(&object.metadata().resource_version.0);
                    return Ok(Change::Deleted(object.metadata().name.0.clone()));
                }
                Some(WatchEvent::Bookmark(bookmark)) => self.version = bookmark.metadata.resource_version,
                Some(WatchEvent::Error(status)) => return Err(kube::Error::Api(status).into()),
                None => Box::pin(self.begin()).await?,
            }
        }
    }

    async fn begin(&mut self) -> Result<(), Failure> {
        if self.began.replace(clock::instant()).is_some_and(|began| began.elapsed() < SHORTEST_WATCH) {
            return Err(Failure::connection("the connection was closed".to_owned()));
        }
        let request = Request::new(K::PATH).watch(&self.parameters, &self.version);
        let events = self.client.request_events(request.map_err(kube::Error::BuildRequest)?);
        self.events = in_time(events).await??.boxed();
        Ok(())
    }
}

/// Waits until the kind of this CRD is served, which may be never.
pub(super) async fn served<K: Kind>(client: Client, crd: &str) -> Result<(), Failure> {
    // From version 0, a watch begins with the objects that exist.
    watch::<Crd>(&client, Some(format!("metadata.name={crd}")), "0").try_next().await?;
    // No event tells when the API server has caught up with a new CRD.
    let mut pause = Duration::from_millis(50);
    while list::<K>(&client, |_| Ok(())).await?.is_none() {
        clock::sleep(pause).await;
        pause += pause / 4;
    }
    Ok(())
}

async fn in_time<T>(answer: impl Future<Output = T>) -> Result<T, Failure> {
    let late = |_| Failure::connection(format!("no answer within {} s", TIMEOUT.as_secs()));
    tokio::time::timeout(TIMEOUT, answer).await.map_err(late)
}
