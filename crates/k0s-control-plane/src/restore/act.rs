//! The actions of a restore. Keys and URLs are read here, so that no observation or plan holds them.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::Context as _;
use api::K0sControlPlane;
use api::records::founder::{CA, PASSPHRASE, PROXY, SHA256, STORAGE, URL};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use cluster_api::Cluster;
use cluster_api::names::LABEL_CLUSTER_NAME;
use k0s::CONTROLLER_LEASE_PREFIX;
use k8s_openapi::api::core::v1::Secret;
use kube::ResourceExt;
use kube::api::{ApiResource, DynamicObject};
use membership::Members;
use reconcile::{Key, ObjectId, Reconcile};
use serde_json::json;
use snapshot_client::{JobState, Opened, remove_job, start_job};
use snapshot_format::{Method, copy_path};
use snapshot_jobs::{Placement, Request, Work};
use workload::WorkloadCluster;

use super::stored::{Action, Run};
use crate::observed::Observed;
use crate::{ControlPlanes, act, resources};

/// Bare metal may take hours to boot. Each new first Machine gets a new URL.
const URL_LIFETIME: Duration = Duration::from_hours(24);

pub async fn act(
    controller: &ControlPlanes,
    reconcile: &Reconcile<K0sControlPlane>,
    (observed, cluster): (&Observed, &Cluster),
    action: Action,
) -> anyhow::Result<bool> {
    let (own, object, client) = (&observed.restore, &*observed.object, &controller.client);
    let (run, namespace) = (own.record.run.as_ref().context("no restore runs")?, observed.namespace());
    let source =
        || async { controller.snapshots.open(namespace, &run.snapshot).await?.map_err(anyhow::Error::msg) };
    let remove = |name: String, job: Option<JobState>| async move {
        let Some(job) = job else { return Ok(false) };
        remove_job(client, reconcile, &name, &job.uid).await
    };
    match action {
        Action::StartCopy | Action::StartDiscard => {
            let image = controller.snapshots.image().await?.map_err(anyhow::Error::msg)?;
            let model = json!({"metadata": {"labels": object.labels()}});
            let pod = (&*image, &*controller.etcd_image, &controller.snapshots.placement(model));
            let objects = job(observed, run, &source().await?, pod, action);
            start_job(reconcile, objects).await
        }
        Action::RemoveCopyJob => remove(run.copy_job(object), own.copy.clone()).await,
        Action::RestoreKeys => {
            controller
                .keys
                .restore(reconcile, &resources::desired_keys(observed, cluster), &source().await?.keys)
                .await
        }
        Action::RestoreKeyring => {
            let (sealed, desired) =
                (source().await?.keyring, observed.key_generation().context("no keys are wanted")?);
            encryption::restore(reconcile, act::key_secret(controller, observed), sealed.as_ref(), desired)
                .await
        }
        Action::HandOver => reconcile.apply(&hand_over(observed, run, &source().await?)).await,
        Action::Tidy => {
            let workload = controller.workloads.of(&Key::of(cluster), false).await?.required()?;
            tidy(observed, &workload).await.map(|()| true)
        }
        Action::RemoveRemains => {
            let name = run.secret(object);
            // The name comes from an annotation that users can edit.
            let secret = reconcile::read_secret(client, namespace, &name).await?;
            let is_ours = |it: &Secret| {
                it.owner_references().iter().any(|by| Some(&by.uid) == object.metadata.uid.as_ref())
            };
            if let Some(uid) = secret.filter(is_ours).and_then(|it| it.uid()) {
                reconcile.delete(&ObjectId::of::<Secret>(namespace, &name), &uid).await?;
            }
            remove(run.discard_job(object), own.discard.clone()).await
        }
    }
}

fn job(
    observed: &Observed,
    run: &Run,
    source: &Opened,
    (image, etcd_image, placement): (&str, &str, &Placement),
    action: Action,
) -> snapshot_jobs::Objects {
    let (paths, passphrase) = ([copy_path(&source.stored.path, &run.id)], source.keys.file.copy_key(&run.id));
    let file = source.file();
    let (name, work) = if action == Action::StartCopy {
        (run.copy_job(&observed.object), Work::Copy { file, path: &paths[0], key: &passphrase })
    } else {
        (run.discard_job(&observed.object), Work::Delete { paths: &paths })
    };
    let request = Request {
        name: &name,
        namespace: observed.namespace(),
        owner: Some(resources::as_controller(observed)),
        image,
        etcd_image,
        placement,
        store: &source.store,
        signed_at: observed.now,
    };
    request.build(&work)
}

fn hand_over(observed: &Observed, run: &Run, source: &Opened) -> DynamicObject {
    let url =
        source.store.url(Method::Get, &copy_path(&source.stored.path, &run.id), observed.now, URL_LIFETIME);
    let passphrase = source.keys.file.copy_key(&run.id);
    let data = [
        (URL, url.expose()),
        (PASSPHRASE, passphrase.expose()),
        (SHA256, &*run.sha256),
        (CA, source.store.ca().unwrap_or_default()),
        (STORAGE, source.stored.storage.as_str()),
    ];
    let data = data.into_iter().chain(source.store.machine_proxy().map(|it| (PROXY, it.expose())));
    let data: BTreeMap<_, _> = data.map(|(key, value)| (key, BASE64_STANDARD.encode(value))).collect();
    let mut secret = DynamicObject::new(&run.secret(&observed.object), &ApiResource::erase::<Secret>(&()));
    secret.metadata.owner_references = Some(vec![resources::as_controller(observed)]);
    secret.labels_mut().insert(LABEL_CLUSTER_NAME.to_owned(), observed.cluster_name().to_owned());
    secret.within(observed.namespace()).data(json!({ "data": data }))
}

/// Everything that belongs to no Machine goes, whatever its name is: the Snapshot may be that of another control plane.
async fn tidy(observed: &Observed, workload: &WorkloadCluster) -> anyhow::Result<()> {
    let facts = observed.facts();
    let (members, shown) =
        Members::of(&facts).zip(observed.controllers()).context("the members are not known")?;
    let present = || members.controllers.iter();
    workload.delete_restored_jobs("kube-system", snapshot_jobs::LABEL).await.required()?;
    // Autopilot would wait for ever for the controllers that it names.
    workload.delete_plan(shown.plan.as_ref().filter(|plan| plan.targets_controllers)).await.required()?;
    for member in shown.members.iter().flatten().filter(|it| present().all(|one| one.member != Some(it))) {
        workload.delete_member(member).await.required()?;
    }
    for lease in shown.leases.iter().filter(|it| present().all(|one| one.lease != Some(it))) {
        if lease.name.starts_with(CONTROLLER_LEASE_PREFIX) {
            workload.delete_lease(lease).await.required()?;
        }
    }
    for node in shown.control_nodes.iter().filter(|it| observed.machine(&it.name).is_none()) {
        workload.delete_control_node(node).await.required()?;
    }
    let founder = present().min_by_key(|one| one.machine.created).context("there is no controller")?;
    let mut own = vec![founder.name()];
    own.extend(founder.control_node.iter().flat_map(|node| node.addresses.clone()));
    workload.delete_controller_nodes(founder.machine.created, &own).await.required()
}
