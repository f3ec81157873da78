//! What the controllers that take and restore snapshots share: watches of Snapshots and Jobs, the Secrets of a store,
//! the condition `BackupReady`, and what waits for a Snapshot.
//!
//! Promises: no cache keeps `sealedKeys`. Secrets are read only in the namespace of the Snapshot (S-6). A missing CRD or
//! permission keeps no controller from starting.
//!
//! Does not know schedules or the steps of a restore, and connects to no address that a tenant chooses.

pub mod before;
mod control_plane;
mod hosting;
mod jobs;
mod readiness;
mod sealing;
mod secrets;
mod sessions;
mod sts;
mod verdicts;

use std::sync::{Arc, OnceLock};

use api::Snapshot;
use api::snapshot::TRIGGER;
use cluster_api::Validate as _;
use kube::ResourceExt as _;
use kube::api::{ApiResource, DynamicObject};
use reconcile::{Cache, Context, Entry, Key, OptionalKind, Reconcile, Served, Triggers};
use serde_json::json;
use snapshot_jobs::{JobFacts, PodFacts};

pub use control_plane::{ControlPlane, backup_ready};
pub use jobs::{JobState, create_job, remove_job, remove_task, start_job};
pub use sealing::{seal, unseal};
pub use secrets::Opened;
pub use sessions::{SERVICE_ACCOUNT, use_sts};
pub use sts::Sts;
use verdicts::Verdicts;

/// Snapshots and their Jobs. All instances in a process share their watches.
#[derive(Clone, Debug)]
pub struct Snapshots {
    context: Context,
    kind: Arc<OptionalKind<Snapshot>>,
    /// The cluster in which the Jobs run.
    of_jobs: Context,
    jobs: Cache<JobFacts>,
    pods: Cache<PodFacts>,
    own_image: Arc<OnceLock<String>>,
    verdicts: Arc<Verdicts>,
}

impl Snapshots {
    /// Starts the watches. The controller of this context does not wait for them.
    pub fn new(context: &Context) -> Self {
        let context = context.of_one_controller();
        let kind = OptionalKind::watch_own(&context, ("k0smotron.io", "Snapshot", "snapshots"), without_keys);
        let (jobs, pods) = jobs::watch(&context);
        Self {
            verdicts: Verdicts::new(&context),
            of_jobs: context.clone(),
            context,
            kind: Arc::new(kind),
            jobs,
            pods,
            own_image: Arc::default(),
        }
    }

    /// Like `new`, and a control plane is reconciled when its Snapshots, their Secrets or Jobs change.
    pub fn for_control_planes<K: ControlPlane>(
        context: &Context,
        control_planes: &Cache<K>,
        triggers: Triggers,
    ) -> (Self, Triggers) {
        let snapshots = Self::new(context);
        let verdicts = snapshots.verdicts.clone();
        let triggers = triggers.signal(verdicts.subscribe()).by(control_planes, move |change| {
            if change.after.is_none() {
                verdicts.remove(&change.key);
            }
            Vec::new()
        });
        let (some, all) = (control_planes.clone(), control_planes.clone());
        let triggers = snapshots.trigger_owners::<K>(triggers).optional(
            &snapshots.kind,
            move |change| {
                let cluster = change.entry().map(|entry| &*entry.fact.spec.cluster_name);
                let is_concerned = |it: &K| {
                    it.cluster_name() == cluster || it.snapshot_to_restore() == Some(&*change.key.name)
                };
                let names = [cluster.unwrap_or_default(), change.key.name.as_str()];
                let here = some.find_in(&change.key.namespace, by_names, &names);
                here.iter().filter(|it| is_concerned(&it.fact)).map(|it| it.key()).collect()
            },
            move || {
                let is_concerned = |it: &K| it.backup().is_some() || it.snapshot_to_restore().is_some();
                all.all().iter().filter(|it| is_concerned(&it.fact)).map(|it| it.key()).collect()
            },
        );
        (snapshots, triggers)
    }

    /// The watch of Snapshots.
    pub fn kind(&self) -> &OptionalKind<Snapshot> {
        &self.kind
    }

    /// The cache, or why there is none.
    async fn cache(&self) -> Result<Cache<Snapshot>, String> {
        match self.kind.listed().await {
            Served::Yes(cache) => Ok(cache),
            Served::No => {
                Err("The CRD snapshots.k0smotron.io is missing; install the CRDs of this release".into())
            }
            Served::Pending => Err("Snapshots have not been listed yet".into()),
            Served::Unknown(why) => Err(why),
        }
    }

    /// A Snapshot in the namespace of this reconcile, without `sealedKeys`.
    pub async fn get<K>(&self, reconcile: &Reconcile<K>, name: &str) -> anyhow::Result<Option<Snapshot>> {
        match self.cache().await {
            Ok(cache) => Ok(reconcile.get_here(&cache, name).await?.map(|entry| entry.fact.clone())),
            Err(_) if matches!(self.kind.now(), Served::No) => Ok(None),
            Err(why) => anyhow::bail!(why),
        }
    }

    /// The name of a Snapshot of a cluster that is neither stored nor has failed.
    pub async fn pending<K>(
        &self,
        reconcile: &Reconcile<K>,
        cluster: &str,
    ) -> anyhow::Result<Option<String>> {
        let all = match self.cache().await {
            Ok(cache) => reconcile.find_here(&cache, by_cluster, &[cluster]).await?,
            Err(_) if matches!(self.kind.now(), Served::No) => return Ok(None),
            Err(why) => anyhow::bail!(why),
        };
        // One that is being deleted never ends.
        let under_way = all
            .iter()
            .map(|it| &it.fact)
            .filter(|it| it.is_pending() && it.metadata.deletion_timestamp.is_none());
        Ok(under_way.map(Snapshot::name_any).min())
    }

    /// The cached Snapshots of a cluster, oldest first, or why they are not known.
    pub async fn of_cluster(&self, namespace: &str, cluster: &str) -> Result<Vec<Snapshot>, String> {
        Ok(of_cluster(&self.cache().await?.find_in(namespace, by_cluster, &[cluster]), cluster))
    }

    /// The newest Snapshot of a cluster that can be restored.
    pub async fn newest(&self, namespace: &str, cluster: &str) -> Option<Snapshot> {
        self.of_cluster(namespace, cluster).await.ok()?.into_iter().rfind(is_ready)
    }

    /// A warning, if `spec.restore` names a Snapshot whose data had a newer one when the control plane was created.
    pub async fn passed_over(&self, control_plane: &impl ControlPlane) -> Option<String> {
        let (name, created) = (control_plane.snapshot_to_restore()?, control_plane.creation_timestamp()?.0);
        let cache = self.cache().await.ok()?;
        let named = cache.get(&Key::new(control_plane.namespace()?, name))?;
        let all =
            cache.find_in(named.namespace(), by_data, &[named.fact.spec.stored.as_ref()?.data_id.as_str()]);
        let earlier = all.iter().map(|it| &it.fact).filter(|it| it.time() < created);
        let newer = named.fact.newest_successor(earlier)?;
        Some(format!("Snapshot {} has newer data than {name}", newer.name_any()))
    }
}

fn by_names<K: ControlPlane>(control_plane: &Entry<K>) -> Vec<String> {
    let names = [control_plane.fact.cluster_name(), control_plane.fact.snapshot_to_restore()];
    names.into_iter().flatten().map(str::to_owned).collect()
}

/// The cache index of Snapshots by their cluster's name.
pub fn by_cluster(snapshot: &Entry<Snapshot>) -> Vec<String> {
    vec![snapshot.fact.spec.cluster_name.clone()]
}

fn by_data(snapshot: &Entry<Snapshot>) -> Vec<String> {
    snapshot.fact.spec.stored.iter().map(|stored| stored.data_id.clone()).collect()
}

/// The Snapshots in `all` that belong to a cluster, oldest first.
pub fn of_cluster(all: &[Arc<Entry<Snapshot>>], cluster: &str) -> Vec<Snapshot> {
    let mut own: Vec<_> =
        all.iter().map(|it| &it.fact).filter(|it| it.spec.cluster_name == cluster).cloned().collect();
    own.sort_by_key(Snapshot::time);
    own
}

/// Whether the Snapshot is stored in a form that this release can restore.
pub fn is_ready(snapshot: &Snapshot) -> bool {
    snapshot.spec.stored.is_some() && snapshot.errors().is_empty()
}

/// A new Snapshot that the manager requests. It has no owner, so that it outlives its cluster.
pub fn request(namespace: &str, name: &str, cluster: &str, trigger: &str) -> DynamicObject {
    let mut object = DynamicObject::new(name, &ApiResource::erase::<Snapshot>(&())).within(namespace);
    object.metadata.labels = Some([(TRIGGER.to_owned(), trigger.to_owned())].into());
    object.data(json!({"spec": {"clusterName": cluster}}))
}

/// The keys are most of a Snapshot's size, and only a restore needs them.
fn without_keys(object: DynamicObject) -> anyhow::Result<Snapshot> {
    let mut snapshot: Snapshot = reconcile::typed(object)?;
    if let Some(stored) = &mut snapshot.spec.stored {
        stored.sealed_keys = api::Sensitive::default();
    }
    Ok(snapshot)
}
