//! The controller that releases the Secrets of `spec.backup`, or the ServiceAccount of its role (H-162). It watches them and not
//! their clusters, so none stays behind when several clusters go at once, or while no manager runs.

use std::convert::Infallible;
use std::marker::PhantomData;
use std::sync::Arc;

use api::backup::Backup;
use cluster_api::WithoutRules;
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::{Secret, ServiceAccount};
use kube::ResourceExt as _;
use kube::api::ObjectMeta;
use reconcile::{
    Cache, Context, Controller, Effect, Entry, FieldManager, Guard, Key, ObjectId, Plan, Primary, Reconcile,
    Requeue, Triggers,
};
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::holds::needed_by;
use crate::schedule::Scheduled;

/// A prune, `kubectl delete -f` and `helm uninstall` may delete a Secret a moment before its cluster.
const GRACE: SignedDuration = SignedDuration::from_secs(10);
/// A reconcile sends few requests, and only during a deletion.
const CONCURRENCY: usize = 2;

/// A Secret without its data.
#[derive(Clone, Debug, Serialize, Deserialize, kube::Resource)]
#[resource(inherit = Secret)]
pub struct HeldSecret {
    pub metadata: ObjectMeta,
}

/// A ServiceAccount that a backup holds.
#[derive(Clone, Debug, Serialize, Deserialize, kube::Resource)]
#[resource(inherit = ServiceAccount)]
pub struct HeldAccount {
    pub metadata: ObjectMeta,
}

impl WithoutRules for HeldSecret {}
impl WithoutRules for HeldAccount {}

/// A kind of object that a Snapshot needs.
pub trait Held: Primary {
    /// The kind's index in [`Scheduled::RELEASERS`].
    const INDEX: usize;

    /// The objects that these settings may use.
    fn names(backup: &Backup) -> Vec<&str>;
}

impl Held for HeldSecret {
    const INDEX: usize = 0;

    fn names(backup: &Backup) -> Vec<&str> {
        vec![&backup.encryption_secret_name, &backup.s3.secret_name]
    }
}

impl Held for HeldAccount {
    const INDEX: usize = 1;

    fn names(_: &Backup) -> Vec<&str> {
        vec![snapshot_client::SERVICE_ACCOUNT]
    }
}

pub fn held<K: Scheduled, H: Held>(context: &Context) -> Cache<H> {
    context.typed(K::IN_USE)
}

/// The cache index of control planes by the objects that they hold.
pub fn by_held<K: Scheduled, H: Held>(control_plane: &Entry<K>) -> Vec<String> {
    needed_by::<H>(&control_plane.fact).into_iter().collect()
}

pub struct Observed<H> {
    pub object: Arc<H>,
    /// For each control plane that needs it: whether that is being deleted, or its Cluster of Cluster API is.
    pub users_leave: Vec<bool>,
    pub now: Timestamp,
}

/// The first rule that applies decides:
///
/// 1. An object that no control plane needs is released.
/// 2. It stays while it is not deleted, and while a deletion waits for its Snapshot.
/// 3. Otherwise it is released after a short wait: the user is replacing or withdrawing it.
pub fn plan<K: Scheduled, H: Held>(Observed { object, users_leave, now }: &Observed<H>) -> Plan<()> {
    if !users_leave.is_empty() {
        let Some(deleted) = &object.meta().deletion_timestamp else { return Plan::nothing("Settled", "") };
        if users_leave.contains(&true) {
            return Plan::nothing("WaitingForSnapshot", "it stays until its cluster has a Snapshot");
        }
        let left = GRACE - now.duration_since(deleted.0);
        if left.is_positive() {
            let requeue = Requeue::In(left.unsigned_abs());
            return Plan {
                requeue,
                ..Plan::nothing("WaitingForDeletion", "its cluster may be deleted next")
            };
        }
    }
    let others: Vec<_> = object.finalizers().iter().filter(|it| *it != K::IN_USE).collect();
    let release = Effect::Patch {
        what: ObjectId::of::<H>(&object.namespace().unwrap_or_default(), &object.name_any()),
        guard: Guard::Version(object.resource_version().unwrap_or_default()),
        patch: json!({"metadata": {"finalizers": others, "labels": {K::IN_USE: null}}}),
    };
    Plan { effects: vec![release], disruptive: true, ..Plan::nothing("Release", "no Snapshot waits for it") }
}

struct Releaser<K, H> {
    context: Context,
    /// All of them, because managers with different watch filters may share a Secret.
    control_planes: Cache<K>,
    kind: PhantomData<H>,
}

impl<K: Scheduled, H: Held> Controller for Releaser<K, H> {
    type Kind = H;
    type Observed = Observed<H>;
    type Status = ();
    type Action = Infallible;

    const NAME: &'static str = K::RELEASERS[H::INDEX];
    const FIELD_MANAGER: FieldManager = K::HOLDER;
    const FINALIZER: Option<&'static str> = None;
    const IS_AWAITED: bool = false;
    const REPORTS_PAUSE: bool = false;

    async fn observe(&self, reconcile: &Reconcile<H>) -> anyhow::Result<Observed<H>> {
        let Key { namespace, name } = &reconcile.key;
        let users = reconcile.find_here(&self.control_planes, by_held::<K, H>, &[name]).await?;
        // Cluster API deletes a control plane only after the workers.
        let cluster = |user: &Entry<K>| {
            self.context.clusters()?.get(&Key::new(namespace, cluster_api::cluster_name(user.fact.meta())?))
        };
        let users_leave =
            users.iter().map(|it| it.deleting() || cluster(it).is_some_and(|it| it.deleting())).collect();
        Ok(Observed { object: reconcile.object.clone(), users_leave, now: reconcile.now })
    }

    fn plan(&self, observed: &Observed<H>) -> Plan<()> {
        plan::<K, H>(observed)
    }

    async fn act(&self, _: &Reconcile<H>, _: &Observed<H>, action: &Infallible) -> anyhow::Result<bool> {
        match *action {}
    }

    /// A Secret may serve several Clusters, whatever labels it has.
    fn cluster_of(&self, _: &H) -> Option<String> {
        None
    }
}

pub async fn run<K: Scheduled, H: Held>(context: Context) {
    let (objects, control_planes) = (held::<K, H>(&context), context.typed::<K>(""));
    let triggers = Triggers::new().by(&control_planes, |change| {
        let versions = change.before.iter().chain(&change.after).filter(|_| change.differs(by_held::<K, H>));
        versions
            .flat_map(|it| by_held::<K, H>(it))
            .map(|name| Key::new(&*change.key.namespace, name))
            .collect()
    });
    let releaser = Releaser { context: context.clone(), control_planes, kind: PhantomData };
    reconcile::run(context, Arc::new(releaser), objects, triggers, CONCURRENCY).await;
}
