//! `spec.provisionJob`: a Job with the user's own ssh and scp commands takes a batch to the host.
//!
//! A RemoteMachine has one Job at a time. It is watched only while it runs, by the task that waits for it, so managers
//! without such machines cache neither Jobs nor pods. A Job that is lost costs nothing but time: the truth is on the host.

mod objects;
mod outcome;
#[cfg(test)]
mod tests;

use std::cmp::Reverse;
use std::time::Duration;

use api::RemoteMachine;
use api::remote_machine::ProvisionJob;
use futures::{StreamExt as _, stream};
use k8s_openapi::NamespaceResourceScope;
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::batch::v1::{Job, JobSpec};
use k8s_openapi::api::core::v1::{Event, Namespace, Pod, Secret};
use kube::api::{DeleteParams, ListParams, PostParams, Preconditions};
use kube::runtime::{WatchStreamExt as _, watcher};
use kube::{Api, Resource, ResourceExt as _};
pub use objects::entrypoint;
use reconcile::FieldManager;
use serde_json::{Value, json};

use crate::failure::{Failure, Reason};
use crate::host::batch::{Batch, Courier};
use crate::names::HOST_OWNER;
use crate::owner::Owner;

/// Events are not watched. They are read this often while no pod runs, which also lets passing troubles pass.
const POLL_INTERVAL: Duration = Duration::from_secs(15);
/// By then the Job controller has tried to create a pod.
const FIRST_ATTEMPT: Duration = Duration::from_secs(2);

/// The Jobs of a RemoteMachine.
pub(crate) struct Jobs {
    pub(crate) client: kube::Client,
    pub(crate) remote: RemoteMachine,
    pub(crate) how: ProvisionJob,
}

impl Courier for Jobs {
    async fn deliver(&self, batch: Batch) -> Result<String, Failure> {
        let (mut job, secret) = objects::objects(&self.remote, &self.how, &batch);
        if !reconcile::is_object_name(&job.name_any()) {
            return Err(outcome::cannot_start(
                &job,
                "metadata.name may have only letters, digits, '-' and '.'",
            ));
        }
        let is_refused = Box::pin(self.fit_policies(&mut job)).await;
        let uid = match self.start(&job, &secret).await {
            Ok(uid) => uid,
            Err(error) => {
                // The first error is the one to report, and the next attempt removes the Secret too.
                let _ = self.delete_secret(&job.name_any()).await;
                return Err(outcome::cannot_start(&job, &explain(&error)));
            }
        };
        let ended = Box::pin(self.wait(&job, &uid, is_refused)).await;
        ended.map_err(|error| outcome::failure(&job, &format!("cannot be followed: {}", explain(&error))))?
    }

    fn privileged(&self) -> bool {
        self.remote.spec.needs_sudo()
    }
}

impl Jobs {
    /// Whether this failure is due to the deletion of the namespace, which accepts no Job any more.
    pub(crate) async fn is_too_late(&self, failure: &Failure) -> bool {
        let (namespaces, name) =
            (Api::<Namespace>::all(self.client.clone()), self.remote.namespace().unwrap_or_default());
        failure.reason == Reason::JobFailed
            && namespaces.get(&name).await.is_ok_and(|it| it.metadata.deletion_timestamp.is_some())
    }

    /// Leaves the user's pod as it is, unless the namespace admits it only in a form that is modelled on the cluster's
    /// control plane (H-174). Returns whether it is refused in any form.
    async fn fit_policies(&self, job: &mut Job) -> bool {
        let (name, namespace) = (job.name_any(), self.remote.namespace().unwrap_or_default());
        let Some(JobSpec { template, .. }) = &mut job.spec else { return false };
        let first_admitted = async |templates: &[Value]| {
            let pods = reconcile::pods_of(("batch/v1", "Job"), &name, templates);
            reconcile::first_admitted(&self.client, &namespace, &pods).await
        };
        let (_, own_refusal @ Some(_)) = first_admitted(&[json!(template)]).await else { return false };
        let cluster = cluster_api::cluster_name_label(&self.remote.metadata).unwrap_or_default();
        let hosted =
            ListParams::default().labels(&format!("app=k0smotron,cluster={cluster},component=cluster"));
        let set = self.api::<StatefulSet>().list(&hosted).await.ok().and_then(|mut all| all.items.pop());
        let model =
            set.map_or_else(|| json!({"metadata": {"labels": self.remote.labels()}}), |set| json!(set));
        let variants = objects::variants(template, &model);
        let (index, refusal) = first_admitted(&variants).await;
        if refusal != own_refusal
            && let Ok(variant) = serde_json::from_value(variants[index].clone())
        {
            *template = variant;
        }
        refusal.is_some()
    }

    /// Creates the Job in place of all former ones, unless it still runs for a former manager. Returns its uid.
    async fn start(&self, job: &Job, secret: &Secret) -> anyhow::Result<String> {
        let jobs = self.api::<Job>();
        // Those of the Go implementation have no label to select them by.
        let former = jobs.list(&ListParams::default()).await?.items;
        for former in former.iter().filter(|it| self.owns(*it)) {
            let runs = outcome::end(former).is_none() && former.metadata.deletion_timestamp.is_none();
            if runs && objects::version(former) == objects::version(job) {
                return Ok(former.uid().unwrap_or_default());
            }
            self.delete(former).await?;
        }
        self.delete_secret(&job.name_any()).await?;
        let how = PostParams { field_manager: Some(FieldManager::OPERATOR.name().into()), dry_run: false };
        if let Err(error) = self.api::<Secret>().create(&how, secret).await {
            // A webhook may quote what it refuses.
            return Err(reconcile::redacted(error, "Secret", &serde_json::to_value(secret)?).into());
        }
        Ok(jobs.create(&how, job).await?.uid().unwrap_or_default())
    }

    /// Waits for the end of a Job. It stays for its log, unless it could still start or run while nobody watches.
    async fn wait(
        &self,
        desired: &Job,
        uid: &str,
        is_refused: bool,
    ) -> anyhow::Result<Result<String, Failure>> {
        let of_job = format!("batch.kubernetes.io/controller-uid={uid}");
        let pods = watcher(self.api::<Pod>(), watcher::Config::default().labels(&of_job));
        let mut changes =
            stream::select(self.changes(desired), pods.default_backoff().map(drop).boxed()).ready_chunks(64);
        let mut idle_since = reconcile::clock::now();
        let timeout = if is_refused { FIRST_ATTEMPT } else { POLL_INTERVAL };
        let result = loop {
            // Either a change or the time is a reason to look.
            let _ = tokio::time::timeout(timeout, changes.next()).await;
            let Some(mut job) = self.find(desired, uid).await? else {
                break Err(outcome::failure(
                    desired,
                    "was deleted before its result was read; the next one continues its work",
                ));
            };
            // Admission may have added containers to its template.
            job.spec.clone_from(&desired.spec);
            let mut pods = self.api::<Pod>().list(&ListParams::default().labels(&of_job)).await?.items;
            pods.sort_by_key(|pod| Reverse(pod.creation_timestamp().map(|time| time.0)));
            if outcome::end(&job).is_some() {
                break outcome::report(&job, &pods);
            }
            if outcome::is_left_to_sidecars(&job, &pods) {
                self.delete(&job).await?;
                break outcome::report(&job, &pods);
            }
            let now = reconcile::clock::now();
            if outcome::has_started(&job, &pods) {
                idle_since = now;
            }
            let idle = now.duration_since(idle_since).unsigned_abs();
            if idle >= if pods.is_empty() { timeout } else { POLL_INTERVAL } {
                let about = pods.first().and_then(|pod| pod.metadata.uid.as_deref()).unwrap_or(uid);
                let about = ListParams::default().fields(&format!("involvedObject.uid={about}"));
                let events = self.api::<Event>().list(&about).await?.items;
                if let Some(failure) = outcome::blocker(&job, &pods, &events, idle) {
                    self.delete(&job).await?;
                    break Err(failure);
                }
            }
        };
        self.delete_secret(&desired.name_any()).await?;
        Ok(result)
    }

    /// Returns when no pod of the Job runs any more, so that none can bootstrap a host after its clean-up.
    async fn delete(&self, job: &Job) -> anyhow::Result<()> {
        let (name, uid) = (job.name_any(), job.uid().unwrap_or_default());
        let how =
            if outcome::end(job).is_some() { DeleteParams::background() } else { DeleteParams::foreground() };
        unless_gone(self.api::<Job>().delete(&name, &only(job, how)).await)?;
        let mut changes = self.changes(job);
        while self.find(job, &uid).await?.is_some() {
            let woken = tokio::time::timeout(outcome::START_LIMIT, changes.next()).await;
            anyhow::ensure!(
                woken.is_ok(),
                "the deletion of Job {name} is stuck; check its pods and finalizers"
            );
        }
        self.delete_secret(&name).await
    }

    async fn delete_secret(&self, job: &str) -> anyhow::Result<()> {
        let (secrets, name) = (self.api::<Secret>(), objects::secret_name(job));
        if let Some(secret) = secrets.get_metadata_opt(&name).await?.filter(|it| self.owns(it)) {
            unless_gone(secrets.delete(&name, &only(&secret, DeleteParams::default())).await)?;
        }
        Ok(())
    }

    async fn find(&self, job: &Job, uid: &str) -> kube::Result<Option<Job>> {
        let found = self.api::<Job>().get_opt(&job.name_any()).await?;
        Ok(found.filter(|it| it.metadata.uid.as_deref() == Some(uid)))
    }

    fn changes(&self, job: &Job) -> stream::BoxStream<'static, ()> {
        let named = watcher::Config::default().fields(&format!("metadata.name={}", job.name_any()));
        watcher(self.api::<Job>(), named).default_backoff().map(drop).boxed()
    }

    /// The first uid counts too, because a move or a restore changes it.
    fn owns(&self, object: &impl Resource) -> bool {
        let (name, uid) = (self.remote.name_any(), self.remote.uid().unwrap_or_default());
        let recorded = self.remote.annotations().get(HOST_OWNER).map(String::as_str);
        let owner = Owner::new(&self.remote.namespace().unwrap_or_default(), &name, &uid, recorded);
        object.owner_references().iter().any(|it| {
            it.kind == "RemoteMachine" && it.name == name && (it.uid == uid || it.uid == owner.first_uid())
        })
    }

    fn api<K: Resource<Scope = NamespaceResourceScope, DynamicType = ()>>(&self) -> Api<K> {
        Api::namespaced(self.client.clone(), &self.remote.namespace().unwrap_or_default())
    }
}

/// If another object has got the name since, the deletion ends with 409.
fn only(object: &impl Resource, how: DeleteParams) -> DeleteParams {
    how.preconditions(Preconditions { uid: object.uid(), resource_version: None })
}

fn unless_gone<T>(deleted: kube::Result<T>) -> kube::Result<()> {
    match deleted {
        Err(kube::Error::Api(status)) if matches!(status.code, 404 | 409) => Ok(()),
        other => other.map(drop),
    }
}

fn explain(error: &anyhow::Error) -> String {
    let text = match error.downcast_ref() {
        Some(kube::Error::Api(status)) => status.message.clone(),
        _ => format!("{error:#}"),
    };
    cluster_api::shortened(&text, 600)
}
