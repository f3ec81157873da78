//! The parts of a controller: observe, plan and act.

use std::fmt::Debug;
use std::future::Future;
use std::sync::Arc;

use cluster_api::kstatus::Summary;
use cluster_api::{Validate, ValidationError};
use jiff::Timestamp;
use kube::Resource;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::cache::{AnyCache as _, Cache};
use crate::context::Context;
use crate::effect::{Condition, Effect, Plan};
use crate::entry::{Entry, Key};
use crate::field_manager::FieldManager;
use crate::writer::Writer;

/// A kind that can have a controller.
pub trait Primary:
    Resource<DynamicType = (), Scope = kube::core::NamespaceResourceScope>
    + Validate
    + Clone
    + Debug
    + DeserializeOwned
    + Serialize
    + Send
    + Sync
    + 'static
{
}

impl<K> Primary for K where
    K: Resource<DynamicType = (), Scope = kube::core::NamespaceResourceScope>
        + Validate
        + Clone
        + Debug
        + DeserializeOwned
        + Serialize
        + Send
        + Sync
        + 'static
{
}

/// A controller. The driver ([`crate::run`]) does everything else: queue, pause, back-off, writes, status, conditions,
/// events and metrics.
pub trait Controller: Send + Sync + 'static {
    /// The kind that it reconciles.
    type Kind: Primary;
    /// Everything that a reconcile observes: plain data.
    type Observed: Send + Sync;
    /// The status that it writes, without `conditions`.
    type Status: Serialize + Send + Sync;
    /// What it does besides writes to the management cluster.
    type Action: Clone + Debug + PartialEq + Send + Sync;

    /// The value of the metric label `controller`, and of the field `controller` in the log.
    const NAME: &'static str;
    /// The field manager with which it applies objects. Controllers that apply the same object need different ones.
    const FIELD_MANAGER: FieldManager;
    /// The finalizer that [`crate::Effect::AddFinalizer`] adds and [`crate::Effect::RemoveFinalizer`] removes.
    const FINALIZER: Option<&'static str>;
    /// The condition that reports an effect that has failed. It is then False with the reason `ApplyFailed`, and its
    /// message is the error. The default is `Reconciled`. If the status belongs to another controller, there is no
    /// default, and this controller has to set the condition back itself.
    const FAILURE_CONDITION: Option<&'static str> = None;
    /// How the driver derives the conditions `Reconciling` and `Stalled`.
    const SUMMARY: Summary = Summary::NONE;

    /// Whether the driver reports a pause in the condition `Paused`, and other blockers in conditions too. It must not
    /// if the status of this kind belongs to another controller.
    const REPORTS_PAUSE: bool = true;
    /// Whether the status of a plan describes its step. It is then also written after each disruptive step, because the
    /// next status may be slow to come: more steps may follow, or the step may interrupt the observation.
    const REPORTS_SLOW_STEPS: bool = false;
    /// Whether [`Context::running`] counts it. One that may never begin must not, or it would be taken for another.
    const IS_AWAITED: bool = true;

    /// Reads everything that the plan depends on, once, through `reconcile`: from caches, or live before a disruptive
    /// step. That something does not answer is an observation; an error means that no plan is possible.
    fn observe(
        &self,
        reconcile: &Reconcile<Self::Kind>,
    ) -> impl Future<Output = anyhow::Result<Self::Observed>> + Send;

    /// Decides what follows from an observation. It depends on nothing else, and never fails.
    fn plan(&self, observed: &Self::Observed) -> Plan<Self::Status, Self::Action>;

    /// Carries out one action; `true` if that changed something. Writes to the management cluster go through
    /// `reconcile` ([`Reconcile::create`] ...), so that the next reconcile waits until the caches show them.
    fn act(
        &self,
        reconcile: &Reconcile<Self::Kind>,
        observed: &Self::Observed,
        action: &Self::Action,
    ) -> impl Future<Output = anyhow::Result<bool>> + Send;

    /// The cluster that an effect writes to, if that is not the management cluster.
    fn place<'a>(_observed: &'a Self::Observed, _effect: &Effect<Self::Action>) -> Option<&'a Context> {
        None
    }

    /// The condition that explains why the API server refuses an effect, if the controller knows the reason, such as a
    /// node port that is taken. The reconcile is then repeated every few seconds, because the cause is not watched.
    fn refused(
        &self,
        _observed: &Self::Observed,
        _effect: &Effect<Self::Action>,
        _error: &kube::Error,
    ) -> impl Future<Output = Option<Condition>> + Send {
        std::future::ready(None)
    }

    /// The object no longer exists, or another manager handles it now (`--watch-filter`): drop what is remembered about
    /// it, such as connections, tasks and metrics.
    fn forget(&self, _key: &Key) {}

    /// The name of the Cluster API Cluster in the same namespace. While it is paused, this object is paused too.
    /// By default it is the owner of that kind, else the value of the label `cluster.x-k8s.io/cluster-name`.
    fn cluster_of(&self, object: &Self::Kind) -> Option<String> {
        cluster_api::cluster_name(object.meta()).map(str::to_owned)
    }
}

/// Where the reads of a reconcile come from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reads {
    /// Caches, which need no requests.
    Cached,
    /// The API server, for the second decision before a disruptive step.
    Live,
}

/// One reconcile of one object.
#[derive(Clone, Debug)]
pub struct Reconcile<K> {
    pub key: Key,
    /// The object, from the cache or just read.
    pub object: Arc<K>,
    /// The object's validation errors. What follows from them is a decision of the controller.
    pub errors: Vec<ValidationError>,
    /// Where reads come from.
    pub reads: Reads,
    /// The time of this reconcile. Decisions use no other clock.
    pub now: Timestamp,
    /// A random number, for example for names that have to be new.
    pub seed: u64,
    pub(crate) writer: Arc<Writer>,
}

impl<K> Reconcile<K> {
    /// This reconcile, with writes that go to the cluster of `context`.
    #[must_use]
    pub fn in_cluster(&self, context: &Context) -> Self
    where
        K: Clone,
    {
        Self { writer: Arc::new(self.writer.to(context)), ..self.clone() }
    }

    /// The client for the cluster to which its writes go.
    pub fn client(&self) -> &kube::Client {
        self.writer.context.client()
    }

    /// Applies an object; `true` if that changed something.
    pub async fn apply(&self, object: &kube::api::DynamicObject) -> anyhow::Result<bool> {
        self.writer.apply(object).await
    }

    /// A merge patch of the object with this uid; `false` if it is gone.
    pub async fn patch(
        &self,
        what: &crate::ObjectId,
        uid: &str,
        patch: &serde_json::Value,
    ) -> anyhow::Result<bool> {
        self.writer.patch(what, None, &crate::effect::Guard::Uid(uid.to_owned()), patch).await
    }

    /// Why the API server would refuse to apply this object. Nothing is changed.
    pub async fn refusal(
        &self,
        object: &kube::api::DynamicObject,
    ) -> anyhow::Result<Option<Box<kube::core::Status>>> {
        self.writer.refusal(object).await
    }

    /// Why the API server would refuse to create this object, even if an object of its name exists now.
    pub async fn refusal_of_creation(
        &self,
        object: &kube::api::DynamicObject,
    ) -> anyhow::Result<Option<Box<kube::core::Status>>> {
        self.writer.refusal_of_creation(object).await
    }

    /// Creates an object; `false` if there is one with that name.
    pub async fn create(&self, object: &kube::api::DynamicObject) -> anyhow::Result<bool> {
        self.writer.create(object).await
    }

    /// Creates an object on which the rest of the reconcile depends. If there is one with that name, the same happens as
    /// with [`crate::if_absent`].
    pub async fn create_new(&self, object: &kube::api::DynamicObject) -> anyhow::Result<()> {
        if self.create(object).await? { Ok(()) } else { Err(self.writer.name_is_taken()) }
    }

    /// Whether a reconcile of this object has found an object where it wanted to create one. The caches may lack that
    /// object for good, so the controller has to read by name what they lack.
    pub fn found_name_taken(&self) -> bool {
        self.writer.found_name_taken()
    }

    /// Deletes an object; `false` if it is gone already, even if there is another one with that name.
    pub async fn delete(&self, what: &crate::ObjectId, uid: &str) -> anyhow::Result<bool> {
        self.writer.delete(what, uid, None).await
    }

    /// Like `delete`, for a pod, without waiting for its kubelet to confirm that it has stopped.
    pub async fn force_delete(&self, what: &crate::ObjectId, uid: &str) -> anyhow::Result<bool> {
        self.writer.delete_with(kube::api::DeleteParams::background().grace_period(0), what, uid, None).await
    }

    /// One object of a watched kind in any namespace. One that cannot be decoded is an error, because it is not absent.
    pub async fn get<F: Clone + Send + Sync + 'static>(
        &self,
        cache: &Cache<F>,
        key: &Key,
    ) -> anyhow::Result<Option<Arc<Entry<F>>>> {
        match self.reads {
            Reads::Cached => cache.get_readable(key),
            // Both reads must find the same, so this one leaves out what the cache does not contain.
            Reads::Live => {
                let found = cache.get_live(key).await?;
                Ok(found.filter(|entry| cache.selects(Some(&entry.labels().to_map()))))
            }
        }
    }

    /// One object of a watched kind in this object's namespace.
    pub async fn get_here<F: Clone + Send + Sync + 'static>(
        &self,
        cache: &Cache<F>,
        name: &str,
    ) -> anyhow::Result<Option<Arc<Entry<F>>>> {
        self.get(cache, &Key::new(&self.key.namespace, name)).await
    }

    /// The objects in this object's namespace for which `index` returns one of these terms, sorted by name.
    pub async fn find_here<F: Clone + Send + Sync + 'static>(
        &self,
        cache: &Cache<F>,
        index: impl crate::Index<F>,
        terms: &[&str],
    ) -> anyhow::Result<Vec<Arc<Entry<F>>>> {
        match self.reads {
            Reads::Cached => Ok(cache.find_in(&self.key.namespace, index, terms)),
            Reads::Live => cache.find_live(&self.key.namespace, index, terms).await,
        }
    }

    /// All objects of a watched kind in this object's namespace that have these labels, sorted by name.
    pub async fn list_here<F: Clone + Send + Sync + 'static>(
        &self,
        cache: &Cache<F>,
        labels: &[(&str, &str)],
    ) -> anyhow::Result<Vec<Arc<Entry<F>>>> {
        self.list(cache, &self.key.namespace, labels).await
    }

    /// Like `list_here`, in any namespace.
    pub async fn list<F: Clone + Send + Sync + 'static>(
        &self,
        cache: &Cache<F>,
        namespace: &str,
        labels: &[(&str, &str)],
    ) -> anyhow::Result<Vec<Arc<Entry<F>>>> {
        match self.reads {
            Reads::Cached => Ok(cache.list(namespace, labels)),
            Reads::Live => cache.list_live(namespace, labels).await,
        }
    }
}
