//! Everything that the Snapshot controller reads. Requests are sent only for a Snapshot that is being taken.

use std::fmt::Debug;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use api::Snapshot;
use api::snapshot::{Database, FINAL};
use cluster_api::names::{LABEL_CLUSTER_NAME, LABEL_CONTROL_PLANE};
use jiff::Timestamp;
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{ConfigMap, Pod};
use kube::api::ListParams;
use kube::core::NamespaceResourceScope;
use kube::{Api, Resource};
use reconcile::{Context, Reconcile, without_slot};
use serde::de::DeserializeOwned;
use snapshot_client::{ControlPlane, JobState};
use snapshot_jobs::Outcome;
use workload::{HostingPlace, Reach};

use super::decide::{Step, decide};
use super::record::{self, AttemptRecord, Stage};
use super::source::{self, Blocker, Found, Hosted};
use super::{Taker, hosting, node_job};
use crate::indexes;
use crate::subject::{State, Subject};

/// How long a reconcile waits for the first list of K0sControlPlanes.
const FIRST_LIST: Duration = Duration::from_secs(10);

#[derive(Clone, Debug, Default)]
pub struct Observed {
    pub snapshot: Arc<Snapshot>,
    pub now: Timestamp,
    /// This manager has a watch filter, so a cluster that it does not see may be that of another one.
    pub is_filtered: bool,
    /// The control plane of its cluster.
    pub subject: Option<Subject>,
    /// The control planes of the namespace that restore, or want to.
    pub neighbours: Vec<Subject>,
    /// The Snapshots of its cluster, oldest first.
    pub siblings: Vec<Snapshot>,
    /// The record, and the uid of its Secret.
    pub record: Option<(AttemptRecord, String)>,
    /// The hosting cluster or why it cannot be used, if the control plane runs in one.
    pub hosting: Option<Result<HostingPlace, Blocker>>,
    /// Its Jobs in the management cluster, or in the hosting cluster.
    pub jobs: Vec<(Stage, JobState)>,
    /// Its Job in the workload cluster; `None` if there is none.
    pub node_job: Option<Reach<Outcome>>,
    /// The database is looked for only when the Snapshot has a slot and no Job.
    pub database: Option<Result<Found, Blocker>>,
}

impl Observed {
    pub fn hosting_place(&self) -> Option<&HostingPlace> {
        self.hosting.as_ref()?.as_ref().ok()
    }

    pub fn hosting_blocker(&self) -> Option<&Blocker> {
        self.hosting.as_ref()?.as_ref().err()
    }

    /// The cluster with the pods, the keys and the Jobs of its control plane.
    pub(super) fn place<'a>(&'a self, taker: &'a Taker) -> anyhow::Result<&'a Context> {
        // Objects of the same name in the management cluster are those of somebody else.
        anyhow::ensure!(self.hosting_blocker().is_none(), "the hosting cluster cannot be used");
        Ok(self.hosting_place().map_or(&taker.context, |it| &it.context))
    }
}

pub(super) async fn observe(taker: &Taker, reconcile: &Reconcile<Snapshot>) -> anyhow::Result<Observed> {
    let (snapshot, backups) = (&reconcile.object, &taker.backups);
    let cluster = &*snapshot.spec.cluster_name;
    let concerned = [cluster, indexes::RESTORING];
    let all_hosted = reconcile.find_here(&backups.hosted, indexes::control_plane, &concerned).await?;
    let mut all_on_machines = Vec::new();
    if let Some(cache) = backups.on_machines.get() {
        cache.filled(FIRST_LIST).await.map_err(anyhow::Error::msg)?;
        all_on_machines = reconcile.find_here(cache, indexes::control_plane, &concerned).await?;
    }
    let hosted = all_hosted.iter().map(|it| &it.fact).find(|it| it.cluster_name() == Some(cluster));
    let on_machines = all_on_machines.iter().map(|it| &it.fact).find(|it| it.cluster_name() == Some(cluster));
    let mut neighbours: Vec<_> = all_hosted.iter().filter_map(|it| if_restoring(&it.fact)).collect();
    neighbours.extend(all_on_machines.iter().filter_map(|it| if_restoring(&it.fact)));
    let record = reconcile.get_here(&taker.records, &record::name(snapshot)).await?;
    // One by one, because a live list would bring the keys of all clusters in the namespace.
    let mut siblings = Vec::new();
    for key in super::keys_of(&taker.all, &reconcile.key.namespace, cluster) {
        siblings.extend(reconcile.get(&taker.all, &key).await?);
    }
    let mut observed = Observed {
        snapshot: snapshot.clone(),
        now: reconcile.now,
        is_filtered: taker.context.scope().watch_filter.is_some(),
        subject: hosted.map(Subject::of).or_else(|| on_machines.map(Subject::of)),
        neighbours,
        siblings: snapshot_client::of_cluster(&siblings, cluster),
        record: record.map(|it| (it.fact.clone(), it.uid().to_owned())),
        ..Observed::default()
    };
    if let Some(subject) = &mut observed.subject
        && let Some(name) = &subject.restore
    {
        subject.restored_to = reconcile.get_here(&taker.all, name).await?.map(|it| it.fact.time());
    }
    if let Some(cluster) = hosted {
        observed.hosting = hosting::find(backups, cluster).await;
    }
    if observed.hosting_blocker().is_some() {
        // An outage there must not keep the Snapshots of other clusters waiting.
        taker.slots.release(&reconcile.key);
        return Ok(observed);
    }
    let elsewhere = observed.hosting_place().map(|it| backups.snapshots.in_hosting_cluster(&it.context));
    for stage in Stage::HERE {
        let job =
            elsewhere.as_ref().unwrap_or(&backups.snapshots).job(reconcile, &stage.job(snapshot)).await?;
        observed.jobs.extend(job.map(|job| (stage, job)));
    }
    let stage = observed.record.as_ref().filter(|_| snapshot.is_pending()).map(|(record, _)| record.stage);
    if stage == Some(Stage::TakeOnNode) && observed.subject.is_some() {
        observed.node_job = node_job::observe(&backups.options.workloads, reconcile).await?;
    }

    let force = stage.is_some() || is_awaited(taker, &observed).await?;
    let claim = || taker.slots.claim(&reconcile.key, cluster, reconcile.now, force);
    if let (Step::Queue(database), Some(subject)) = (decide(&observed), &observed.subject)
        && claim()
    {
        let place = observed.place(taker)?;
        if let Some(cluster) = hosted {
            let set = stateful_set(place, subject, database).await?;
            let objects = Hosted {
                cluster,
                config_maps: list(place, subject, &selector(subject, "cluster")).await?,
                pods: pods(place, subject, set.as_ref()).await?,
                set,
            };
            observed.database = Some(objects.find(database, reconcile.now));
        } else if let Some(control_plane) = on_machines {
            let owner =
                Api::namespaced(taker.context.client().clone(), &subject.namespace).get_opt(cluster).await?;
            let controllers = format!("{LABEL_CLUSTER_NAME}={cluster},{LABEL_CONTROL_PLANE}");
            let (machines, configs) =
                (list(place, subject, &controllers).await?, list(place, subject, &controllers).await?);
            observed.database = Some(source::on_machines(
                control_plane,
                owner.as_ref(),
                &machines,
                &configs,
                database,
                reconcile.seed,
            ));
        }
    }
    if stage.is_some() && observed.subject.is_some() {
        claim();
    } else if !matches!(observed.database, Some(Ok(_))) {
        taker.slots.release(&reconcile.key);
    }
    Ok(observed)
}

/// Whether a cluster's API is down until this final Snapshot is taken. Anyone can set the label, so the record decides.
async fn is_awaited(taker: &Taker, observed: &Observed) -> anyhow::Result<bool> {
    let is_final = observed.snapshot.is_pending() && observed.snapshot.trigger() == Some(FINAL);
    let Some(subject) = observed.subject.as_ref().filter(|it| is_final && it.state != State::Serving) else {
        return Ok(false);
    };
    let maps: Vec<ConfigMap> = list(observed.place(taker)?, subject, &selector(subject, "cluster")).await?;
    Ok(maps.iter().find_map(|map| map.data.as_ref()?.get("finalSnapshot"))
        == observed.snapshot.metadata.name.as_ref())
}

fn if_restoring(control_plane: &impl ControlPlane) -> Option<Subject> {
    indexes::is_restoring(control_plane).then(|| Subject::of(control_plane))
}

/// The StatefulSet with the database, if the control plane is hosted.
pub(super) async fn stateful_set(
    place: &Context,
    subject: &Subject,
    database: Database,
) -> anyhow::Result<Option<StatefulSet>> {
    Ok(list(place, subject, &selector(subject, component(database))).await?.pop())
}

/// One that was taken over may select other labels than ours, and pods of Jobs with them.
async fn pods(place: &Context, subject: &Subject, set: Option<&StatefulSet>) -> anyhow::Result<Vec<Pod>> {
    let Some(set) = set else { return Ok(Vec::new()) };
    let labels = set.spec.iter().flat_map(|spec| spec.selector.match_labels.iter().flatten());
    let labels: Vec<_> = labels.map(|(key, value)| format!("{key}={value}")).collect();
    let mut pods: Vec<Pod> = list(place, subject, &labels.join(",")).await?;
    pods.retain(|pod| {
        pod.metadata.name.as_ref().and_then(|name| name.rsplit_once('-')).map(|(stem, _)| stem)
            == set.metadata.name.as_deref()
    });
    Ok(pods)
}

fn component(database: Database) -> &'static str {
    match database {
        Database::Etcd => "etcd",
        Database::Sqlite => "cluster",
    }
}

fn selector(subject: &Subject, component: &str) -> String {
    format!("app=k0smotron,cluster={},component={component}", subject.cluster)
}

async fn list<K>(place: &Context, subject: &Subject, labels: &str) -> anyhow::Result<Vec<K>>
where
    K: Resource<DynamicType = (), Scope = NamespaceResourceScope> + Clone + Debug + DeserializeOwned,
{
    let api = Api::<K>::namespaced(place.client().clone(), &subject.namespace);
    // A hosting cluster may not answer.
    let found = without_slot(api.list(&ListParams::default().labels(labels))).await;
    Ok(found
        .with_context(|| format!("cannot list the {} of cluster {}", K::plural(&()), subject.cluster))?
        .items)
}
