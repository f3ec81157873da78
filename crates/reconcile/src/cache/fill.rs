//! Filling a cache and keeping it current.

use std::collections::{HashMap, HashSet};
use std::sync::{Arc, PoisonError};

use futures::StreamExt;
use http::Request;
use kube::client::Body;
use kube::runtime::watcher;
use kube::{Client, Resource};
use tokio_util::sync::CancellationToken;

use super::{Cache, Listed};
use crate::clock;
use crate::entry::{Change, Key};
use crate::errors::error_chain;
use crate::stored::Stored;
use crate::watching;

impl<F: Clone + Send + Sync + 'static> Cache<F> {
    /// Watches until `stop`. A watch that fails is started again with increasing delays, for ever, because nothing else
    /// tells this process of changes.
    pub async fn keep(self, stop: CancellationToken) {
        let namespaces = &self.0.select.namespaces;
        let scopes: Vec<&str> =
            if namespaces.is_empty() { vec![""] } else { namespaces.iter().map(String::as_str).collect() };
        let mut config = watching::watch_config();
        if !self.0.select.labels.is_empty() {
            config = config.labels(&self.0.select.labels);
        }
        let streams = scopes.iter().enumerate().map(|(index, namespace)| {
            let api = self.api(self.recording_client(), namespace);
            watching::watch(api, config.clone()).map(move |event| (index, event)).boxed()
        });
        let mut events = futures::stream::select_all(streams);
        let mut listing: HashMap<usize, HashSet<Key>> = HashMap::new();
        let mut unlisted: HashSet<usize> = (0..scopes.len()).collect();
        loop {
            let (scope, event) = tokio::select! {
                // A cache that has left out an object must not reach the end of its list.
                biased;
                () = stop.cancelled() => return,
                () = self.0.ended.cancelled() => return,
                event = events.next() => match event { Some(event) => event, None => return },
            };
            match event {
                Ok(watcher::Event::Init) => {
                    listing.insert(scope, HashSet::new());
                }
                Ok(watcher::Event::InitApply(object)) => {
                    if let Some(keys) = listing.get_mut(&scope) {
                        keys.insert(Key::of(&object));
                    }
                    self.put(scope, object);
                }
                Ok(watcher::Event::InitDone) => {
                    if let Some(keys) = listing.remove(&scope) {
                        self.keep_only(scopes[scope], &keys);
                    }
                    // Who waits for a deletion looks again.
                    self.0.observed[scope].send_modify(|_| {});
                    unlisted.remove(&scope);
                    if unlisted.is_empty() {
                        self.0.listed.send_replace(Listed::Yes);
                    }
                }
                Ok(watcher::Event::Apply(object)) => self.put(scope, object),
                Ok(watcher::Event::Delete(object)) => self.delete(scope, &object),
                Err(error) => self.failed(&error),
            }
        }
    }

    /// A client that records when it sends a request. A watch sends one at least once a minute, even if nothing changes
    /// or nobody answers, so one that has sent none for longer has died.
    fn recording_client(&self) -> Client {
        let inner = self.0.clone();
        let recording = tower::service_fn(move |request: Request<Body>| {
            *inner.asked.lock().unwrap_or_else(PoisonError::into_inner) = clock::instant();
            let client = inner.client.clone();
            async move { client.send(request).await }
        });
        Client::new(recording, self.0.client.default_namespace())
    }

    fn failed(&self, error: &watcher::Error) {
        let why = error_chain(error);
        tracing::warn!(kind = self.kind(), error = why, "watch failed, retrying");
        if refused(error) && *self.0.listed.borrow() == Listed::Yes {
            self.0.refused_watch.get_or_init(|| why.clone());
        }
        let now = if refused(error) { Listed::Refused(why) } else { Listed::No(Some(why)) };
        self.0.listed.send_if_modified(|listed| {
            let changed = *listed != Listed::Yes && *listed != now;
            if changed {
                *listed = now;
            }
            changed
        });
    }

    pub(super) fn put(&self, watch: usize, object: Stored) {
        let version = version_of(&object);
        let key = Key::of(&object);
        let share = match self.0.budget.get().map(|budget| budget.reserve(self.kind(), object.object())) {
            Some(None) => return self.end(),
            share => share.flatten(),
        };
        match self.entry(object, share) {
            Ok(entry) => {
                let entry = Arc::new(entry);
                let before = self.write().insert(entry.clone());
                self.write_unreadable().remove(&key);
                let same = before.as_ref().is_some_and(|b| b.version() == entry.version());
                if !same {
                    // An error means that nobody has subscribed.
                    let _ = self.0.changes.send(Change { key, before, after: Some(entry) });
                }
            }
            Err(unreadable) => {
                tracing::warn!(kind = self.kind(), %key, why = unreadable.fact, "cannot read an object");
                self.write_unreadable().insert(key.clone(), unreadable);
                let before = self.write().remove(&key);
                let _ = self.0.changes.send(Change { key, before, after: None });
            }
        }
        self.saw(watch, version);
    }

    pub(super) fn delete(&self, watch: usize, object: &Stored) {
        self.remove(Key::of(object));
        self.saw(watch, version_of(object));
    }

    fn remove(&self, key: Key) {
        let unreadable = self.write_unreadable().remove(&key).is_some();
        let before = self.write().remove(&key);
        if before.is_some() || unreadable {
            let _ = self.0.changes.send(Change { key, before, after: None });
        }
    }

    /// After a new list: what it does not contain is gone.
    pub(super) fn keep_only(&self, namespace: &str, keep: &HashSet<Key>) {
        for key in self.keys() {
            if (namespace.is_empty() || key.namespace == namespace) && !keep.contains(&key) {
                self.remove(key);
            }
        }
    }

    fn saw(&self, watch: usize, version: u64) {
        self.0.observed[watch].send_if_modified(|observed| {
            let newer = version > *observed;
            *observed = version.max(*observed);
            newer
        });
    }
}

/// Whether the API server does not let this process watch.
fn refused(error: &watcher::Error) -> bool {
    use watcher::Error::{InitialListFailed, WatchFailed, WatchStartFailed};
    matches!(
        error,
        InitialListFailed(kube::Error::Api(status))
            | WatchStartFailed(kube::Error::Api(status))
            | WatchFailed(kube::Error::Api(status))
            if status.code == 403
    )
}

fn version_of(object: &Stored) -> u64 {
    object.meta().resource_version.as_deref().and_then(|text| text.parse().ok()).unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use kube::api::ApiResource;
    use serde_json::json;

    use super::*;
    use crate::cache::{AnyCache as _, Select, nothing};

    #[tokio::test]
    async fn h62_a_list_beyond_the_limit_never_counts_as_complete_and_its_memory_is_returned() {
        let large =
            |n: usize| json!({"metadata": {"name": n.to_string()}, "data": {"a": "x".repeat(300_000)}});
        let list = tower::service_fn(move |_: Request<Body>| async move {
            let list =
                json!({"metadata": {"resourceVersion": "7"}, "items": (0..4).map(large).collect::<Vec<_>>()});
            Ok::<_, std::io::Error>(http::Response::new(Body::from(list.to_string().into_bytes())))
        });
        let resource = ApiResource::erase::<k8s_openapi::api::core::v1::Secret>(&());
        let select = Select { resource, namespaces: Vec::new(), labels: String::new() };
        let budget = crate::cache::Budget::new(1);
        let [first, second] = [(); 2].map(|()| {
            let cache = Cache::new(Client::new(list, "default"), select.clone(), nothing);
            cache.limit(&budget);
            cache
        });
        first.clone().keep(CancellationToken::new()).await;
        assert_eq!((first.all().len(), first.listed().borrow().clone()), (3, Listed::No(None)));
        assert!(budget.exceeded().await.contains("exceed 1 MiB, reached with the kind Secret"));

        first.keep_only("", &HashSet::new());
        for n in 0..10 {
            second.put(0, serde_json::from_value(large(n % 2)).unwrap());
        }
        assert!(!second.has_ended());
    }

    #[tokio::test]
    async fn an_event_of_one_namespace_does_not_mean_that_another_one_is_current() {
        let unused = tower::service_fn(|_: Request<Body>| async {
            Err::<http::Response<Body>, _>(std::io::Error::other("no request is expected"))
        });
        let resource = ApiResource::erase::<k8s_openapi::api::core::v1::Secret>(&());
        let namespaces = vec!["a".to_owned(), "b".to_owned()];
        let select = Select { resource, namespaces, labels: String::new() };
        let cache = Cache::new(Client::new(unused, "default"), select, nothing);
        let observed = |namespace: &str| cache.observed(namespace).map(|observed| *observed.borrow());

        let secret = json!({"metadata": {"name": "s", "namespace": "b", "resourceVersion": "7"}});
        cache.put(1, serde_json::from_value(secret).unwrap());

        assert_eq!((observed("a"), observed("b"), observed("c")), (Some(0), Some(7), None));
    }
}
