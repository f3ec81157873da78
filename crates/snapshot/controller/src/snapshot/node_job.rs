//! The Job that reads the database of a controller. It runs in the workload cluster, and gets only public keys and the
//! URL for one upload (S-3).

use api::Snapshot;
use api::reasons::snapshot::ready::JOB_FAILED;
use k8s_openapi::api::batch::v1::Job;
use k8s_openapi::api::core::v1::{Pod, Secret};
use kube::api::{DeleteParams, ListParams, Patch, PatchParams};
use kube::{Api, Resource as _, ResourceExt as _};
use reconcile::{FieldManager, Key, Reconcile};
use snapshot_jobs::{JobFacts, Objects, Outcome, PodFacts, outcome};
use workload::{KUBE_SYSTEM, Reach, WorkloadCluster, WorkloadClusters};

use super::Refusal;
use super::record::Stage;

/// Snapshots have no finalizer, so the workload cluster cleans up if one is deleted meanwhile.
const SECONDS_TO_LIVE: u32 = 3600;

async fn workload(
    all: &WorkloadClusters,
    reconcile: &Reconcile<Snapshot>,
) -> anyhow::Result<Reach<WorkloadCluster>> {
    all.of(&Key::new(&*reconcile.key.namespace, &*reconcile.object.spec.cluster_name), false).await
}

/// `None` if there is no Job.
pub async fn observe(
    all: &WorkloadClusters,
    reconcile: &Reconcile<Snapshot>,
) -> anyhow::Result<Option<Reach<Outcome>>> {
    let workload = match workload(all, reconcile).await? {
        Reach::Yes(workload) => workload,
        Reach::No(why) => return Ok(Some(Reach::No(why))),
    };
    let name = Stage::TakeOnNode.job(&reconcile.object);
    let found = workload.ask("read the snapshot Job", |client| async move {
        let Some(job) = Api::<Job>::namespaced(client.clone(), KUBE_SYSTEM).get_opt(&name).await? else {
            return Ok(None);
        };
        let own = ListParams::default().labels(&format!("job-name={name}"));
        let pods = Api::<Pod>::namespaced(client, KUBE_SYSTEM).list(&own).await?;
        let pods: Vec<_> = pods.iter().map(PodFacts::of).collect();
        Ok(Some(outcome(&JobFacts::of(&job), &pods, reconcile.now)))
    });
    Ok(match Box::pin(found).await {
        Reach::Yes(outcome) => outcome.map(Reach::Yes),
        Reach::No(why) => Some(Reach::No(why)),
    })
}

pub async fn start(
    all: &WorkloadClusters,
    reconcile: &Reconcile<Snapshot>,
    objects: Objects,
) -> anyhow::Result<bool> {
    let Objects { mut secret, mut job, .. } = objects;
    job.data["spec"]["ttlSecondsAfterFinished"] = SECONDS_TO_LIVE.into();
    let workload = workload(all, reconcile).await?.required()?;
    let started = workload.ask("create the snapshot Job", |client| async move {
        let (name, how) = (job.name_any(), PatchParams::apply(FieldManager::OPERATOR.name()).force());
        let secrets = Api::<Secret>::namespaced(client.clone(), KUBE_SYSTEM);
        let body = secret.data.clone();
        let redacted = |error| reconcile::redacted(error, "Secret", &body);
        secrets.patch(&name, &how, &Patch::Apply(&secret)).await.map_err(redacted)?;
        let job = Api::<Job>::namespaced(client, KUBE_SYSTEM).patch(&name, &how, &Patch::Apply(&job)).await?;
        secret.owner_references_mut().extend(job.owner_ref(&()));
        secrets.patch(&name, &how, &Patch::Apply(&secret)).await.map_err(redacted)
    });
    // The cluster has answered a moment ago, so this is most likely a refusal, and a schedule tries again in any case.
    match Box::pin(started).await {
        Reach::Yes(_) => Ok(true),
        Reach::No(why) => {
            let remedy = "the workload cluster must admit pods with hostNetwork and hostPath in kube-system";
            Err(Refusal(JOB_FAILED, format!("{why}; {remedy}")).into())
        }
    }
}

/// One attempt, because the workload cluster may be gone for good.
pub async fn remove(all: &WorkloadClusters, reconcile: &Reconcile<Snapshot>) -> anyhow::Result<()> {
    let Reach::Yes(workload) = workload(all, reconcile).await? else { return Ok(()) };
    let name = Stage::TakeOnNode.job(&reconcile.object);
    let removed = workload.ask("delete the snapshot Job", |client| async move {
        let how = DeleteParams::background();
        let secret =
            Api::<Secret>::namespaced(client.clone(), KUBE_SYSTEM).delete(&name, &how).await.map(drop);
        Api::<Job>::namespaced(client, KUBE_SYSTEM).delete(&name, &how).await.and(secret)
    });
    if let Reach::No(why) = Box::pin(removed).await {
        tracing::info!("{why}");
    }
    Ok(())
}
