//! Snapshots of a control plane in a hosting cluster. All their Jobs run there, and the record stays here (S-12).

use api::reasons::snapshot::ready::JOB_FAILED;
use api::{HostedCluster, Snapshot};
use cluster_api::conditions::{PAUSED, is_true};
use k8s_openapi::api::batch::v1::Job;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use kube::{Api, Resource as _, ResourceExt as _};
use reconcile::{Key, Reconcile};
use snapshot_client::{ControlPlane as _, remove_task, start_job};
use snapshot_jobs::Objects;
use workload::HostingPlace;

use super::Refusal;
use super::source::Blocker;
use crate::Backups;

/// A Snapshot owns nothing there and has no finalizer, so the hosting cluster cleans up if one is deleted meanwhile. It is
/// longer than a Snapshot waits for the end of an outage.
const SECONDS_TO_LIVE: u32 = 7200;

/// The hosting cluster, or why it cannot be used; `None` if the pods run in the management cluster.
pub async fn find(backups: &Backups, cluster: &HostedCluster) -> Option<Result<HostingPlace, Blocker>> {
    cluster.spec.hosting_kubeconfig()?;
    if is_true(cluster.conditions(), PAUSED) {
        // The hosted controller would not notice that the grant for the kubeconfig has ended.
        return Some(Err("a paused cluster has no access to its hosting cluster".into()));
    }
    let key = Key::new(cluster.namespace().unwrap_or_default(), cluster.name_any());
    let Some(place) =
        backups.options.workloads.hosting_places().get(&key, &cluster.uid().unwrap_or_default())
    else {
        return Some(Err("the hosting cluster cannot be used".into()));
    };
    Some(match backups.snapshots.in_hosting_cluster(&place.context).missing_right_to_watch().await {
        Some(why) => Err(Blocker::Never(Refusal(JOB_FAILED, format!("No Job can run: {why}")))),
        None => Ok(place),
    })
}

/// The Job goes with the control plane at the latest, and its Secret with the Job.
pub async fn start(
    place: &HostingPlace,
    reconcile: &Reconcile<Snapshot>,
    mut objects: Objects,
) -> anyhow::Result<bool> {
    let (client, there) = (place.context.client(), reconcile.in_cluster(&place.context));
    // The Jobs that the root owner controls are those of restores.
    let owner = OwnerReference { controller: None, ..place.root_owner.clone() };
    for object in [&mut objects.secret, &mut objects.job] {
        object.metadata.owner_references = Some(vec![owner.clone()]);
    }
    objects.job.data["spec"]["ttlSecondsAfterFinished"] = SECONDS_TO_LIVE.into();
    let (name, mut secret) = (objects.job.name_any(), objects.secret.clone());
    let started = start_job(&there, objects).await;
    // A request that has failed may have created the Job all the same.
    match Api::<Job>::namespaced(client.clone(), &reconcile.key.namespace).get_metadata_opt(&name).await {
        Ok(Some(job)) => {
            secret.metadata.owner_references = Some(Vec::from_iter(job.owner_ref(&())));
            there.apply(&secret).await?;
        }
        Ok(None) => remove_task(client, &there, &name).await?,
        // The Secret stays with the root owner, and the Snapshot deletes it by its name.
        Err(_) => {}
    }
    started
}
