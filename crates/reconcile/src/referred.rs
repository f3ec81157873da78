//! Objects of any provider that other objects refer to, such as infrastructure clusters, machines and their templates.
//!
//! Which kinds there are is not known before something refers to one. Each kind is watched from then on, so that
//! reading its objects costs no request.

use std::collections::HashMap;
use std::fmt;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use cluster_api::ContractVersionedObjectReference as Reference;
use cluster_api::contract::Contract;
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kube::api::{ApiResource, DynamicObject};
use kube::core::GroupVersionKind;
use tokio::sync::broadcast;

use crate::cache::{AnyCache as _, Cache, Listed};
use crate::{Change, Context, Entry, Key, Missing, Reads, Reconcile, clock, without_slot};

/// How long after the start of a watch reads wait for its list. Otherwise every restart of the manager would briefly
/// report all these objects as unknown.
const FIRST_LIST: Duration = Duration::from_secs(5);
/// A controller that is further behind than so many changes reconciles all its objects.
const CHANGES_KEPT: usize = 128;

/// What a reference leads to.
#[derive(Clone, Debug)]
pub enum Lookup<F> {
    /// No CRD of that kind fulfils the contract of Cluster API. The text says so, with the remedy.
    NoCrd(String),
    /// The object may or may not exist, for example because its kind must not be watched. The text says why.
    Unknown(String),
    /// The object does not exist.
    Absent,
    /// The object, with the version of its kind that fulfils the contract.
    Found(ApiResource, Arc<Entry<F>>),
}

/// Which lookups may have another result now.
#[derive(Clone)]
pub(crate) enum Changed<F> {
    Object(Change<F>),
    Anything,
}

/// What matters of a CRD that fulfils the contract of Cluster API.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Crd {
    kind: String,
    contract: Contract,
    /// The version that fulfils it.
    version: String,
}

/// One cache for each kind that was referred to. [`crate::Triggers::referred`] follows their changes.
pub struct Referred<F> {
    context: Context,
    reduce: fn(DynamicObject) -> anyhow::Result<F>,
    crds: Cache<Option<Crd>>,
    /// By the name of the CRD: the cache, and when it was started.
    kinds: Mutex<HashMap<String, (Cache<F>, Instant)>>,
    pub(crate) changes: broadcast::Sender<Changed<F>>,
}

impl<F> fmt::Debug for Referred<F> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Referred").finish_non_exhaustive()
    }
}

impl<F: Clone + Send + Sync + 'static> Referred<F> {
    /// Watches nothing but CRDs yet. `reduce` returns what is kept of an object besides its metadata.
    pub fn new(context: &Context, reduce: fn(DynamicObject) -> anyhow::Result<F>) -> Self {
        let crds = context.cluster_cache(ApiResource::erase::<CustomResourceDefinition>(&()), "", crd);
        let changes = broadcast::channel(CHANGES_KEPT).0;
        let referred = Self { context: context.clone(), reduce, crds, kinds: Mutex::default(), changes };
        referred.forward(&referred.crds, |change| {
            let [before, after] = [change.before, change.after].map(|crd| crd?.fact.clone());
            (before != after).then_some(Changed::Anything)
        });
        referred
    }

    /// The object in the namespace of this reconcile, from a cache or live as the reconcile demands.
    pub async fn get<K>(&self, reconcile: &Reconcile<K>, reference: &Reference) -> Lookup<F> {
        let Some((cache, started)) = self.cache(reference) else {
            return Lookup::NoCrd(format!(
                "no CRD {} of kind {} fulfils the contract of Cluster API; install its provider, or correct the reference",
                crd_name(reference),
                reference.kind
            ));
        };
        let key = Key::new(&*reconcile.key.namespace, &*reference.name);
        if reconcile.reads == Reads::Cached
            && let Err(why) = first_list(&cache, started).await
        {
            return Lookup::Unknown(Missing::of(cache.resource(), why).to_string());
        }
        match reconcile.get(&cache, &key).await {
            Ok(Some(entry)) => Lookup::Found(cache.resource().clone(), entry),
            Ok(None) => Lookup::Absent,
            Err(error) => Lookup::Unknown(crate::for_users(&error)),
        }
    }

    /// The kind of a reference in the version that fulfils the contract; `None` without such a CRD.
    pub fn resource(&self, reference: &Reference) -> Option<ApiResource> {
        let Crd { kind, version, .. } = self.crds.get(&Key::new("", crd_name(reference)))?.fact.clone()?;
        let gvk = GroupVersionKind::gvk(&reference.api_group, &version, &kind);
        // The name of the CRD is in lower case, so it is found for each spelling of a kind.
        (kind == reference.kind).then(|| ApiResource::from_gvk_with_plural(&gvk, &plural(&kind)))
    }

    /// The contract by which Cluster API reads that version.
    pub fn contract(&self, reference: &Reference) -> Option<Contract> {
        self.crds.get(&Key::new("", crd_name(reference)))?.fact.as_ref().map(|crd| crd.contract)
    }

    fn cache(&self, reference: &Reference) -> Option<(Cache<F>, Instant)> {
        let mut kinds = self.kinds.lock().unwrap_or_else(PoisonError::into_inner);
        let (name, resource) = (crd_name(reference), self.resource(reference)?);
        if let Some((known, started)) = kinds.get(&name) {
            if *known.resource() == resource && !known.has_ended() {
                return Some((known.clone(), *started));
            }
            // A new release of the provider may not serve the former version any more.
            self.context.end_cache(known);
        }
        let new = (self.context.cache(resource, "", self.reduce), clock::instant());
        self.forward(&new.0, |change| Some(Changed::Object(change)));
        kinds.insert(name, new.clone());
        Some(new)
    }

    /// Passes on what `select` makes of the changes of a cache, and that changes were missed or the list has come.
    fn forward<G: Clone + Send + Sync + 'static>(
        &self,
        cache: &Cache<G>,
        select: impl Fn(Change<G>) -> Option<Changed<F>> + Send + 'static,
    ) {
        let (mut changes, mut listed) = (cache.subscribe(), cache.listed());
        let (stop, sender) = (self.context.stop().clone(), self.changes.clone());
        self.context.spawn(async move {
            loop {
                let message = tokio::select! {
                    () = stop.cancelled() => return,
                    Ok(()) = listed.changed() => Some(Changed::Anything),
                    change = changes.recv() => match change {
                        Ok(change) => select(change),
                        Err(broadcast::error::RecvError::Lagged(_)) => Some(Changed::Anything),
                        Err(broadcast::error::RecvError::Closed) => return,
                    },
                };
                if let Some(message) = message {
                    // An error means that the controller has not begun, and it begins with all its objects.
                    let _ = sender.send(message);
                }
            }
        });
    }
}

/// Waits for the list of a new cache. The error tells why the last attempt has failed, if one has.
async fn first_list<F: Clone + Send + Sync + 'static>(
    cache: &Cache<F>,
    started: Instant,
) -> Result<(), Option<String>> {
    let mut listed = cache.listed();
    if *listed.borrow() == Listed::No(None) {
        without_slot(async {
            tokio::select! {
                _ = listed.changed() => {}
                () = clock::sleep(FIRST_LIST.saturating_sub(started.elapsed())) => {}
            }
        })
        .await;
    }
    match listed.borrow().clone() {
        Listed::Yes => Ok(()),
        Listed::No(why) => Err(why),
        Listed::Refused(why) => Err(Some(why)),
    }
}

/// Cluster API finds the CRD of a kind by this plural, so every provider uses it.
fn plural(kind: &str) -> String {
    format!("{}s", kind.to_lowercase())
}

fn crd_name(reference: &Reference) -> String {
    format!("{}.{}", plural(&reference.kind), reference.api_group)
}

#[allow(clippy::unnecessary_wraps)] // the signature that a cache needs
fn crd(object: DynamicObject) -> anyhow::Result<Option<Crd>> {
    let labels = object.metadata.labels.unwrap_or_default();
    let kind = object.data["spec"]["names"]["kind"].as_str().unwrap_or_default().to_owned();
    Ok(Contract::of_crd(&labels).map(|(contract, version)| Crd {
        kind,
        contract,
        version: version.to_owned(),
    }))
}
