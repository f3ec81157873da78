//! Jobs in the management cluster or a hosting cluster: their image, start, outcome and removal.

use std::time::Duration;

use anyhow::Context as _;
use api::hosted::PodUser;
use jiff::Timestamp;
use k8s_openapi::api::batch::v1::Job;
use k8s_openapi::api::core::v1::{Namespace, Pod, Secret};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use kube::api::{ApiResource, ListParams};
use kube::{Api, Client, ResourceExt as _};
use reconcile::{Cache, Context, Entry, Key, ObjectId, Primary, Reconcile, Triggers, read_secret};
use serde_json::Value;
use snapshot_jobs::{JobFacts, LABEL, Objects, Outcome, Placement, PodFacts, outcome};

use crate::Snapshots;

/// How long a reconcile waits for the first list of Jobs, which its controller has not waited for.
pub(crate) const FIRST_LIST: Duration = Duration::from_secs(10);

/// A Job that exists.
#[derive(Clone, Debug, PartialEq)]
pub struct JobState {
    pub uid: String,
    /// When it was created.
    pub created: Timestamp,
    /// How far it is.
    pub outcome: Outcome,
}

pub(crate) fn watch(context: &Context) -> (Cache<JobFacts>, Cache<PodFacts>) {
    (
        context.cache(ApiResource::erase::<Job>(&()), LABEL, |job| Ok(JobFacts::of(&job.try_parse()?))),
        context.cache(ApiResource::erase::<Pod>(&()), LABEL, |pod| Ok(PodFacts::of(&pod.try_parse()?))),
    )
}

fn controllers(job: &Entry<JobFacts>) -> impl Iterator<Item = &OwnerReference> {
    job.owners().iter().filter(|owner| owner.controller == Some(true))
}

impl Snapshots {
    /// Adds that a change of a Job or its pod triggers the owner of the Job.
    pub fn trigger_owners<K: Primary>(&self, triggers: Triggers) -> Triggers {
        self.trigger_by_pods(triggers.owned(&self.jobs), |job| {
            job.controller(&K::group(&()), &K::kind(&())).map(str::to_owned)
        })
    }

    /// Like `trigger_owners`, for Jobs whose owner only stands for an object. `name` returns the name of that object.
    pub fn trigger_by_owner(
        &self,
        triggers: Triggers,
        name: fn(&OwnerReference) -> Option<String>,
    ) -> Triggers {
        let of_job = move |job: &Entry<JobFacts>| controllers(job).find_map(name);
        let triggers = triggers.by(&self.jobs, move |change| {
            Vec::from_iter(change.entry().and_then(of_job).map(|name| Key::new(&*change.key.namespace, name)))
        });
        self.trigger_by_pods(triggers, of_job)
    }

    fn trigger_by_pods(
        &self,
        triggers: Triggers,
        owner: impl Fn(&Entry<JobFacts>) -> Option<String> + Send + Sync + 'static,
    ) -> Triggers {
        let jobs = self.jobs.clone();
        triggers.by(&self.pods, move |change| {
            let key = |name: &str| Key::new(&*change.key.namespace, name);
            let job = change.entry().and_then(|pod| jobs.get(&key(pod.controller("batch", "Job")?)));
            job.iter().filter_map(|job| Some(key(&owner(job)?))).collect()
        })
    }

    /// A Job in the namespace of this reconcile.
    pub async fn job<K>(&self, reconcile: &Reconcile<K>, name: &str) -> anyhow::Result<Option<JobState>> {
        self.jobs.filled(FIRST_LIST).await.map_err(anyhow::Error::msg)?;
        self.pods.filled(FIRST_LIST).await.map_err(anyhow::Error::msg)?;
        let Some(job) = reconcile.get_here(&self.jobs, name).await? else { return Ok(None) };
        let pods = reconcile.list_here(&self.pods, &[]).await?;
        Ok(Some(JobState {
            uid: job.uid().to_owned(),
            created: job.created().unwrap_or(reconcile.now),
            outcome: outcome(&job.fact, pods.iter().map(|pod| &pod.fact), reconcile.now),
        }))
    }

    /// The names of the cached Jobs that an owner controls.
    pub fn job_names(&self, namespace: &str, owner_uid: &str) -> Vec<String> {
        let owners = |job: &Entry<JobFacts>| controllers(job).map(|owner| owner.uid.clone()).collect();
        self.jobs.find_in(namespace, owners, &[owner_uid]).iter().map(|job| job.name().to_owned()).collect()
    }

    /// Where a Job runs, given the StatefulSet of a hosted database, or else only the labels of a control plane.
    pub fn placement(&self, model: Value) -> Placement {
        Placement::like(model).with_pull_secrets(self.context.job_pull_secrets())
    }

    /// Like `placement`, in a namespace of this cluster. A Job that outlives its database still needs a user that
    /// OpenShift admits there (H-132).
    pub async fn placement_in(&self, place: &Context, namespace: &str, model: Value) -> Placement {
        let placement = self.placement(model);
        if placement.database().is_object() {
            return placement;
        }
        // The role in a hosting cluster need not allow this.
        let found = Api::<Namespace>::all(place.client().clone()).get_metadata(namespace).await;
        match found.ok().and_then(|namespace| PodUser::assigned_by(namespace.annotations())) {
            Some(PodUser { user, group }) => placement.with_user(user, group),
            None => placement,
        }
    }

    /// The image of Jobs, or why it is not known. By default it is that of the manager's own pod, because the tools
    /// that override images would not change a copy of its name in a flag.
    pub async fn image(&self) -> anyhow::Result<Result<String, String>> {
        const REMEDY: &str = "start the manager with --snapshot-image";
        if let Some(known) = self.context.job_image().or(self.own_image.get().map(String::as_str)) {
            return Ok(Ok(known.to_owned()));
        }
        let (Ok(namespace), Ok(name)) = (std::env::var("POD_NAMESPACE"), std::env::var("POD_NAME")) else {
            return Ok(Err(format!("The manager has no POD_NAME by which to find its image; {REMEDY}")));
        };
        // The roles allow a list of pods, but no get.
        let by_name = ListParams::default().fields(&format!("metadata.name={name}"));
        let pods =
            match Api::<Pod>::namespaced(self.context.client().clone(), &namespace).list(&by_name).await {
                Err(kube::Error::Api(status)) if status.code == 403 => {
                    return Ok(Err(format!(
                        "The manager cannot read its own image: {}; {REMEDY}",
                        status.message
                    )));
                }
                pods => pods.context("cannot read the pod of the manager")?,
            };
        let mut containers = pods.into_iter().filter_map(|pod| pod.spec).flat_map(|spec| spec.containers);
        let Some(image) = containers.find(|it| it.name == "manager").and_then(|it| it.image) else {
            return Ok(Err(format!("Pod {namespace}/{name} has no container named manager; {REMEDY}")));
        };
        Ok(Ok(self.own_image.get_or_init(|| image).clone()))
    }
}

/// Creates a Job that does not exist. Its Secret is applied, because one that a crash has left has outdated URLs.
pub async fn start_job<K>(reconcile: &Reconcile<K>, objects: Objects) -> anyhow::Result<bool> {
    reconcile.apply(&objects.secret).await?;
    create_job(reconcile, objects).await
}

/// Creates only the Job, with the first of its pod templates that the namespace admits (H-174).
pub async fn create_job<K>(reconcile: &Reconcile<K>, mut objects: Objects) -> anyhow::Result<bool> {
    let pods = reconcile::pods_of(("batch/v1", "Job"), &objects.job.name_any(), &objects.templates);
    let first_admitted = |pods| reconcile::first_admitted(reconcile.client(), &reconcile.key.namespace, pods);
    let mut choice = first_admitted(&pods).await;
    // The first template has the limits of the database, so another one needs less room in such a quota.
    if matches!(&choice, (0, Some(why)) if why.contains("requested: limits.")) {
        let (index, refusal) = first_admitted(&pods[1..]).await;
        choice = (index + 1, refusal);
    }
    objects.choose(choice);
    reconcile.create(&objects.job).await
}

/// Deletes a Job. Its Secret goes first, because only the Job is watched and would show that something is left.
pub async fn remove_job<K>(
    client: &Client,
    reconcile: &Reconcile<K>,
    name: &str,
    uid: &str,
) -> anyhow::Result<bool> {
    remove_task(client, reconcile, name).await?;
    reconcile.delete(&ObjectId::of::<Job>(&reconcile.key.namespace, name), uid).await
}

/// Deletes the Secret of a Job, and no other Secret of that name.
pub async fn remove_task<K>(client: &Client, reconcile: &Reconcile<K>, name: &str) -> anyhow::Result<()> {
    let namespace = &reconcile.key.namespace;
    let secret = read_secret(client, namespace, name).await?;
    if let Some(uid) = secret.filter(|it| it.labels().contains_key(LABEL)).and_then(|it| it.metadata.uid) {
        reconcile.delete(&ObjectId::of::<Secret>(namespace, name), &uid).await?;
    }
    Ok(())
}
