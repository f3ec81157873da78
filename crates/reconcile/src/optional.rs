//! A kind whose CRD may be installed later, or never. A plain cache of it would keep its controller from starting.

use std::fmt;
use std::time::{Duration, Instant};

use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kube::api::{ApiResource, DynamicObject};
use kube::core::{GroupVersionKind, Version};
use serde_json::Value;
use tokio::sync::{broadcast, watch};

use crate::cache::{AnyCache as _, Cache, Listed};
use crate::referred::Changed;
use crate::{Context, Key, Missing, clock, without_slot};

/// How long after the start reads wait for the first lists. Otherwise every restart of the manager would briefly report
/// that the kind is missing.
const FIRST_LIST: Duration = Duration::from_secs(10);
/// A controller that is further behind than so many changes reconciles all its objects.
const CHANGES_KEPT: usize = 512;

/// What is known of the kind.
#[derive(Clone, Debug)]
pub enum Served<F> {
    /// Nothing yet.
    Pending,
    /// The kind's CRD is not installed.
    No,
    /// The kind cannot be watched. The text says why.
    Unknown(String),
    /// The kind's objects, in the newest version that is served.
    Yes(Cache<F>),
}

/// Watches a kind while its CRD is served. [`crate::Triggers::optional`] follows the changes.
pub struct OptionalKind<F> {
    served: watch::Receiver<Served<F>>,
    started: Instant,
    pub(crate) changes: broadcast::Sender<Changed<F>>,
}

impl<F> fmt::Debug for OptionalKind<F> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("OptionalKind").finish_non_exhaustive()
    }
}

impl<F: Clone + Send + Sync + 'static> OptionalKind<F> {
    /// `labels` and `reduce` are those of [`Context::cache`].
    pub fn watch(
        context: &Context,
        kind: (&'static str, &'static str, &'static str),
        labels: &'static str,
        reduce: fn(DynamicObject) -> anyhow::Result<F>,
    ) -> Self {
        Self::start(context, kind, labels, reduce, false)
    }

    /// Like `watch`, for a kind that has a controller. That keeps the cache, which therefore outlives a deletion of the
    /// CRD.
    pub fn watch_own(
        context: &Context,
        kind: (&'static str, &'static str, &'static str),
        reduce: fn(DynamicObject) -> anyhow::Result<F>,
    ) -> Self {
        Self::start(context, kind, "", reduce, true)
    }

    fn start(
        context: &Context,
        (group, kind, plural): (&'static str, &'static str, &'static str),
        labels: &'static str,
        reduce: fn(DynamicObject) -> anyhow::Result<F>,
        keeps_cache: bool,
    ) -> Self {
        // The controller does not wait for the caches of this context.
        let context = context.of_one_controller();
        let (sender, served) = watch::channel(Served::Pending);
        let changes = broadcast::channel(CHANGES_KEPT).0;
        let follower = Follower {
            crds: served_versions(&context),
            crd: Key::new("", format!("{plural}.{group}")),
            served: sender,
            changes: changes.clone(),
        };
        context.clone().spawn(async move {
            let follow = async {
                loop {
                    let cache = follower.version().map(|version| {
                        let kind = GroupVersionKind::gvk(group, &version, kind);
                        context.cache(ApiResource::from_gvk_with_plural(&kind, plural), labels, reduce)
                    });
                    follower.until_the_version_changes(cache.as_ref()).await;
                    if let Some(cache) = cache.as_ref().filter(|_| !keeps_cache) {
                        context.end_cache(cache);
                    }
                }
            };
            context.stop().run_until_cancelled(follow).await;
        });
        Self { served, started: clock::instant(), changes }
    }

    /// What is known now.
    pub fn now(&self) -> Served<F> {
        self.served.borrow().clone()
    }

    /// Waits until the kind is served, and returns its cache.
    pub async fn served(&self) -> Cache<F> {
        let mut served = self.served.clone();
        loop {
            if let Served::Yes(cache) = &*served.borrow_and_update() {
                return cache.clone();
            }
            if served.changed().await.is_err() {
                // The process stops.
                std::future::pending::<()>().await;
            }
        }
    }

    /// Like [`Self::now`], but after the first lists if these are still under way.
    pub async fn listed(&self) -> Served<F> {
        if matches!(self.now(), Served::Pending) {
            let mut served = self.served.clone();
            without_slot(async {
                tokio::select! {
                    _ = served.wait_for(|served| !matches!(served, Served::Pending)) => {}
                    () = clock::sleep(FIRST_LIST.saturating_sub(self.started.elapsed())) => {}
                }
            })
            .await;
        }
        self.now()
    }
}

struct Follower<F> {
    crds: Cache<Vec<String>>,
    crd: Key,
    served: watch::Sender<Served<F>>,
    changes: broadcast::Sender<Changed<F>>,
}

impl<F: Clone + Send + Sync + 'static> Follower<F> {
    fn version(&self) -> Option<String> {
        let crd = self.crds.get(&self.crd)?;
        crd.fact.iter().max_by_key(|version| Version::parse(version).priority()).cloned()
    }

    /// Passes on the changes of this cache, and whether it is filled.
    async fn until_the_version_changes(&self, cache: Option<&Cache<F>>) {
        let mut crds = self.crds.subscribe();
        let mut objects = cache.map(Cache::subscribe);
        let mut listed = cache.map_or_else(|| self.crds.listed(), Cache::listed);
        listed.mark_changed();
        while self.version().as_ref() == cache.map(|cache| &cache.resource().version) {
            let object = async {
                match &mut objects {
                    Some(objects) => objects.recv().await,
                    None => std::future::pending().await,
                }
            };
            let changed = tokio::select! {
                _ = crds.recv() => continue,
                change = object => change.map_or(Changed::Anything, Changed::Object),
                Ok(()) = listed.changed() => {
                    // The list of CRDs may have ended with this one.
                    if cache.is_none() && self.version().is_some() {
                        return;
                    }
                    self.served.send_replace(self.served_with(cache, &listed.borrow()));
                    Changed::Anything
                }
            };
            // An error means that the controller has not begun, and it begins with all its objects.
            let _ = self.changes.send(changed);
        }
    }

    fn served_with(&self, cache: Option<&Cache<F>>, listed: &Listed) -> Served<F> {
        match listed {
            Listed::Yes => cache.cloned().map_or(Served::No, Served::Yes),
            Listed::No(None) => Served::Pending,
            Listed::No(Some(why)) | Listed::Refused(why) => {
                let resource = cache.map_or(self.crds.resource(), Cache::resource);
                Served::Unknown(Missing::of(resource, Some(why.clone())).to_string())
            }
        }
    }
}

/// The versions that the API server serves of each CRD; none before it has established the CRD.
pub fn served_versions(context: &Context) -> Cache<Vec<String>> {
    fn list(value: &Value) -> impl Iterator<Item = &Value> {
        value.as_array().into_iter().flatten()
    }
    context.cluster_cache(ApiResource::erase::<CustomResourceDefinition>(&()), "", |crd| {
        let established = list(&crd.data["status"]["conditions"])
            .any(|condition| condition["type"] == "Established" && condition["status"] == "True");
        let served =
            list(&crd.data["spec"]["versions"]).filter(|version| established && version["served"] == true);
        Ok(served.filter_map(|version| version["name"].as_str().map(ToOwned::to_owned)).collect())
    })
}
