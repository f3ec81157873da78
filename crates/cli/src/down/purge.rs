//! `down --purge`. The cluster goes first, so that no backup is lost if its deletion is refused. All that follows is found by
//! the cluster's name, so the command can be repeated.

use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use api::backup::SKIP_SNAPSHOT;
use api::defaults::{Backend, PersistenceType};
use api::snapshot::PURGE;
use api::{HostedCluster, HostedControlPlaneSpec, K0sControlPlane, Snapshot};
use futures::StreamExt as _;
use futures::future::{join_all, try_join_all};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Secret};
use kube::api::{ApiResource, DeleteParams};
use serde::Deserialize as _;
use serde_json::{Value, json};

use super::remains::Remains;
use super::{Options, all_succeeded, ensure_unprotected, remove_kubeconfig, to_delete, until_gone};
use crate::control_plane::ControlPlane;
use crate::find::{Found, Target, find};
use crate::management::{Management, kind, refusal};
use crate::object::{is_deleting, items, members_of, name, parts_of, text, uid};
use crate::{backup, output, restore};

/// Each Snapshot needs a Job, and a namespace may have a quota.
const SNAPSHOTS_AT_ONCE: usize = 3;

pub async fn run(management: &Management, options: &Options) -> Result<()> {
    ensure!(
        !options.timeout.is_zero(),
        "--purge has to wait until the cluster is gone; leave out --timeout 0"
    );
    let clusters = try_join_all(options.names.iter().map(|it| existing(management, it))).await?;
    let leaving: Vec<_> = options.names.iter().map(|it| &*it.name).collect();
    let mut lines = Vec::new();
    for (target, found) in options.names.iter().zip(&clusters) {
        let remains = remains(management, &target.name, &leaving).await?;
        if found.is_none() && remains.is_empty() {
            output::note(&format!(
                "Namespace {} has nothing of cluster {}.",
                management.namespace, target.name
            ));
        }
        lines.extend(listing(management, found.as_ref(), &remains).await?);
    }
    if lines.is_empty() {
        return Ok(());
    }
    output::note(&format!(
        "This deletes for good, in namespace {}:\n  {}",
        management.namespace,
        lines.join("\n  ")
    ));
    ensure!(
        options.yes || restore::agrees("Delete all of that?")?,
        "nothing was deleted; to purge without a question, pass --yes"
    );
    let each = options.names.iter().zip(&clusters).map(async |(target, found)| {
        if let Some(found) = found {
            delete_cluster(management, target, found, options.timeout).await?;
        }
        let again = || format!("cluster {} is not purged yet, so repeat this command", target.name);
        sweep(management, &target.name, &leaving, options.timeout).await.with_context(again)
    });
    all_succeeded(&join_all(each).await)
}

/// All clusters of this name. Their Snapshots cannot be told apart.
async fn namesakes(management: &Management, cluster: &str) -> Result<Vec<Value>> {
    let mut all = Vec::from_iter(management.get(&kind::<HostedCluster>(), cluster).await?);
    match management.get(&kind::<cluster_api::Cluster>(), cluster).await {
        // The role `edit` has no rights on the kinds of Cluster API.
        Err(error) if refusal(&error) == Some(403) => {
            all.extend(management.list(&kind::<K0sControlPlane>(), &members_of(cluster)).await?);
        }
        found => all.extend(found?),
    }
    Ok(all)
}

/// `None` if the cluster is gone.
async fn existing(management: &Management, target: &Target) -> Result<Option<Found>> {
    let all = namesakes(management, &target.name).await?;
    if all.is_empty() {
        // Its owner is in another cluster if this one only hosts it, and gone after `--cascade=orphan`.
        let mut sets = management.list(&kind::<StatefulSet>(), &parts_of(&target.name)).await?;
        sets.retain(|it| !is_deleting(it));
        ensure!(
            sets.is_empty(),
            "there is no cluster {} here, but its StatefulSet {} still uses the data; delete that cluster first",
            target.name,
            sets.first().map_or("", name)
        );
        return Ok(None);
    }
    let found = find(management, target).await?;
    to_delete(&found)?;
    ensure!(
        all.iter().all(|it| found.cluster.iter().chain(&found.hosted).any(|own| uid(own) == uid(it))),
        "two clusters are named {}, and their Snapshots cannot be told apart; leave out --purge",
        target.name
    );
    Ok(Some(found))
}

async fn remains(management: &Management, cluster: &str, leaving: &[&str]) -> Result<Remains> {
    let (generated, secrets) = (format!("app=k0smotron,cluster={cluster}"), kind::<Secret>());
    let mut all = Remains {
        claims: management.list(&kind::<PersistentVolumeClaim>(), &generated).await?,
        secrets: management.list(&secrets, &generated).await?,
        snapshots: management.list(&kind::<Snapshot>(), "").await?,
    };
    all.secrets.extend(management.list(&secrets, &members_of(cluster)).await?);
    all.secrets.sort_by(|a, b| name(a).cmp(name(b)));
    all.secrets.dedup_by(|a, b| name(a) == name(b));
    let mut others = management.list(&kind::<HostedCluster>(), "").await?;
    others.retain(|it| !leaving.contains(&name(it)));
    all.of(cluster, &others)
}

/// One line for each object. Fails if any of them may not be deleted.
async fn listing(management: &Management, found: Option<&Found>, remains: &Remains) -> Result<Vec<String>> {
    let mut all = Vec::new();
    if let Some(found) = found {
        let (kind, cluster) = to_delete(found)?;
        let exception = found.hosted.as_ref().map(data_elsewhere).transpose()?.unwrap_or_default();
        all.push((kind, cluster, format!(", with all that it owns{exception}")));
    }
    all.extend(remains.claims.iter().map(|it| (kind::<PersistentVolumeClaim>(), it, String::new())));
    let is_kept = |it: &&Value| {
        items(it, "/metadata/ownerReferences").iter().all(|owner| owner["kind"] == "PersistentVolumeClaim")
    };
    all.extend(remains.secrets.iter().filter(is_kept).map(|it| (kind::<Secret>(), it, String::new())));
    all.extend(remains.snapshots.iter().map(|it| (kind::<Snapshot>(), it, files(it))));
    let trial = DeleteParams::background().dry_run();
    for (kind, object, _) in &all {
        ensure_unprotected(kind, object, |verb, rest| management.kubectl(verb, rest))?;
        // The API server also knows of missing rights, and of a protection on the control plane.
        match management.api(kind).delete(name(object), &trial).await {
            Err(kube::Error::Api(status)) if status.code == 404 => {}
            tried => drop(tried.with_context(|| {
                format!("cannot delete {} {}, so nothing was deleted", kind.kind, name(object))
            })?),
        }
    }
    Ok(all.iter().map(|(kind, object, more)| format!("{} {}{more}", kind.kind, name(object))).collect())
}

/// What the listing says about data that is out of reach. The manager can delete PVCs in a hosting cluster, but only now.
fn data_elsewhere(hosted: &Value) -> Result<&'static str> {
    let spec = HostedControlPlaneSpec::deserialize(&hosted["spec"]).unwrap_or_default();
    let (backend, volume) = (spec.backend(), spec.persistence_type());
    let kept = [
        ("storage.etcd", backend == Backend::Members && !spec.auto_delete_etcd_claims()),
        (
            "persistence",
            (volume == PersistenceType::Claim || backend == Backend::Nats) && !spec.auto_delete_claims(),
        ),
    ];
    if let Some((field, _)) = kept.iter().find(|(_, is_kept)| *is_kept && spec.hosting_kubeconfig().is_some())
    {
        bail!(
            "the PVCs of {} are in a hosting cluster, which this command does not reach; first set \
             spec.{field}.autoDeletePVCs to true in its control plane",
            name(hosted)
        );
    }
    Ok(match (backend, volume) {
        (Backend::ExternalEtcd(_) | Backend::DataSource, _) => ", but not its data in the external database",
        (_, PersistenceType::HostPath(_)) => ", but not its files on the node",
        _ => "",
    })
}

fn files(snapshot: &Value) -> String {
    match Snapshot::deserialize(snapshot) {
        Ok(it) if it.own_file().is_some() => format!(", with {} and its manifest", backup::place(snapshot)),
        _ if backup::is_stored(snapshot) => {
            format!(", but not {}, because it was applied from the bucket", backup::place(snapshot))
        }
        _ => ", but not a file that its upload may have left if it fails or has failed".to_owned(),
    }
}

async fn delete_cluster(
    management: &Management,
    target: &Target,
    found: &Found,
    limit: Duration,
) -> Result<()> {
    let (kind, cluster) = to_delete(found)?;
    // A cluster may not have its control plane yet, or any more. A Snapshot that is taken all the same is purged too.
    let control_plane = ControlPlane::of(management, target).await.ok();
    // Another cluster may have taken the name while the user was asked.
    let control_plane =
        control_plane.filter(|it| uid(it.cluster.as_ref().unwrap_or(&it.object)) == uid(cluster));
    let skip = async |value: Value| match &control_plane {
        Some(it) if it.object["spec"]["backup"].is_object() => {
            let change = json!({"metadata": {"annotations": {SKIP_SNAPSHOT: value}}});
            unless_gone(restore::patch(management, &it.kind, &it.object, change).await)
        }
        _ => Ok(()),
    };
    skip(json!("deletion")).await?;
    if let Err(error) = management.delete(&kind, cluster).await {
        // A later deletion without --purge must get its Snapshot.
        let former = control_plane.as_ref().map(|it| &it.object["metadata"]["annotations"][SKIP_SNAPSHOT]);
        return skip(json!(former)).await.and(Err(error));
    }
    remove_kubeconfig(found);
    until_gone(management, &kind, cluster, limit).await
}

async fn sweep(management: &Management, cluster: &str, leaving: &[&str], limit: Duration) -> Result<()> {
    // In this order, the lists have nothing of a cluster that takes the name later.
    let Remains { claims, secrets, snapshots } = remains(management, cluster, leaving).await?;
    let ensure_gone = async || {
        ensure!(namesakes(management, cluster).await?.is_empty(), "a cluster of that name exists again");
        Ok(())
    };
    ensure_gone().await?;
    let each = futures::stream::iter(&snapshots).map(|it| snapshot(management, it, limit));
    let mut results: Vec<_> = each.buffer_unordered(SNAPSHOTS_AT_ONCE).collect().await;
    // The keys go last, because no data should be left without them.
    for (kind, all) in [(kind::<PersistentVolumeClaim>(), claims), (kind::<Secret>(), secrets)] {
        // The Snapshots can take minutes, and a new cluster of this name would use the kept keys.
        ensure_gone().await?;
        if let Err(error) = try_join_all(all.iter().map(|it| delete(management, &kind, it, limit))).await {
            results.push(Err(error));
            break;
        }
    }
    all_succeeded(&results)?;
    output::note(&format!("Cluster {cluster} is purged."));
    Ok(())
}

async fn delete(management: &Management, kind: &ApiResource, object: &Value, limit: Duration) -> Result<()> {
    management.delete(kind, object).await?;
    let gone = management.watch(kind, object, |state| Ok(state.is_none().then_some(())));
    tokio::time::timeout(limit, gone).await.ok().with_context(|| {
        format!(
            "{} {} is still being deleted; see its finalizers, and the pods that use it",
            kind.kind,
            name(object)
        )
    })?
}

/// Has the manager delete the files of a Snapshot, and then the Snapshot. One that is under way ends first.
pub async fn snapshot(management: &Management, snapshot: &Value, limit: Duration) -> Result<()> {
    let (snapshots, name) = (kind::<Snapshot>(), name(snapshot));
    let known = Snapshot::deserialize(snapshot).with_context(|| format!("cannot read Snapshot {name}"))?;
    if is_deleting(snapshot) || (known.own_file().is_none() && !known.is_pending()) {
        return delete(management, &snapshots, snapshot, limit).await;
    }
    let request = json!({"metadata": {"annotations": {PURGE: uid(snapshot)}}});
    unless_gone(restore::patch(management, &snapshots, snapshot, request).await)?;
    let gone = management.watch(&snapshots, snapshot, |state| {
        let Some(state) = state else { return Ok(Some(())) };
        let answer = text(&state["metadata"]["annotations"][PURGE], "");
        ensure!(answer == uid(snapshot), "Snapshot {name} stays, with its files: {answer}");
        Ok(None)
    });
    tokio::time::timeout(limit, gone).await.ok().with_context(|| {
        format!(
            "the manager has not deleted Snapshot {name} after {limit:?}; see `{}`",
            management.kubectl("get", "jobs")
        )
    })??;
    output::note(&format!("Snapshot {name} is deleted, with its files."));
    Ok(())
}

fn unless_gone(result: Result<()>) -> Result<()> {
    result.or_else(|error| if refusal(&error) == Some(404) { Ok(()) } else { Err(error) })
}

#[test]
fn kept_pvcs_in_a_hosting_cluster_are_refused_and_an_external_database_is_named() {
    let of = |spec: Value| data_elsewhere(&json!({"spec": spec})).map_err(|error| error.to_string());
    let hosting = json!({"kubeconfigRef": {"name": "a", "namespace": "n"}});
    assert!(
        of(json!({"remoteHostCluster": hosting})).unwrap_err().contains("spec.storage.etcd.autoDeletePVCs")
    );
    assert_eq!(
        of(json!({"remoteHostCluster": hosting, "storage": {"etcd": {"autoDeletePVCs": true}}})),
        Ok("")
    );
    assert_eq!(of(json!({})), Ok(""));
    assert!(
        of(json!({"storage": {"type": "kine", "kine": {"dataSourceSecretName": "a"}}}))
            .unwrap()
            .contains("external")
    );
}
