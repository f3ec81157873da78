//! Volumes grow, and their StatefulSets are replaced without a restart of their pods (H-35).

use std::time::Duration;

use anyhow::{Result, ensure};
use api::HostedCluster;
use k8s_openapi::api::core::v1::Secret;
use k8s_openapi::api::storage::v1 as storage;
use kube::api::{Api, Patch, PatchParams, PostParams};
use serde_json::{Value, json};
use testbed::agent::{StorageClass, provide_volumes};
use testbed::faults::{Fault, FaultHandle, Rule};

use crate::etcds::Etcds;
use crate::lifecycle::ctl;
use crate::members::{etcd_is, members};
use crate::runs::{Run, failures, with_each_failure};
use crate::stories::{available, sqlite};
use crate::world::World;

/// Runs a scenario while PVCs get volumes. No scheduler runs, so they are bound at once.
async fn with_volumes<T>(world: &World, scenario: impl Future<Output = Result<T>>) -> Result<T> {
    let classes: Api<storage::StorageClass> = Api::all(world.admin.clone());
    for class in StorageClass::ALL {
        let mut object = class.object();
        object["volumeBindingMode"] = json!("Immediate");
        classes.patch(class.name(), &PatchParams::apply("test"), &Patch::Apply(object)).await?;
    }
    tokio::select! {
        ended = Box::pin(provide_volumes(world.admin.clone(), world.server.dir().join("volumes"))) => {
            ended.and(Err(anyhow::anyhow!("the provisioner has ended")))
        }
        result = scenario => result,
    }
}

fn data_volume(class: StorageClass, size: &str) -> Value {
    let spec = json!({
        "storageClassName": class.name(), "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": size}},
    });
    json!({"type": "pvc", "autoDeletePVCs": true, "persistentVolumeClaim": {"metadata": {"name": "data"}, "spec": spec}})
}

fn on_a_volume(class: StorageClass) -> Value {
    json!({"service": {"type": "ClusterIP"}, "storage": {"type": "kine"}, "persistence": data_volume(class, "1Gi")})
}

fn has(one: &HostedCluster, type_: &str, reason: &str) -> bool {
    let mut conditions = one.status.iter().flat_map(|status| &status.conditions);
    conditions.any(|condition| {
        (&*condition.type_, &*condition.reason) == (type_, reason)
            && condition.observed_generation == one.metadata.generation
    })
}

fn up_to_date(one: &HostedCluster) -> bool {
    available(one)
        && has(one, "ControlPlaneUpToDate", "AllReplicasUpToDate")
        && has(one, "Reconciled", "Reconciled")
}

/// The sizes of the volumes, and those in the claim templates.
fn sizes(world: &World) -> Result<[String; 2]> {
    let of = |kind, path: &str| {
        world.kubectl(&["get", kind, "-o", &format!("jsonpath={{.items[*].{path}.storage}}")])
    };
    Ok([
        of("pvc", "status.capacity")?,
        of("statefulset", "spec.volumeClaimTemplates[0].spec.resources.requests")?,
    ])
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow; run sudo hack/test long"]
async fn long_run_h35_three_members_and_a_data_volume_grow_whenever_the_manager_is_killed() -> Result<()> {
    let world = World::new().await?;
    let outcomes = with_volumes(&world, Box::pin(with_each_failure(&world, failures(), grow_all))).await?;
    for outcome in outcomes {
        for pod in ["kmc-one-etcd-0", "kmc-one-etcd-1", "kmc-one-etcd-2"] {
            outcome.wrote(&format!("delete pods {pod}"), 1)?;
            outcome.existed(&format!("Pod {pod}"), 2)?;
            outcome.existed(&format!("PersistentVolumeClaim etcd-data-{pod}"), 1)?;
        }
        outcome.existed("Pod kmc-one-0", 1)?;
        outcome.existed("PersistentVolumeClaim data-kmc-one-0", 1)?;
    }
    Ok(())
}

async fn grow_all(run: &mut Run) -> Result<()> {
    let healthy =
        |one: &HostedCluster| members(one) == 3 && etcd_is(one, "AllMembersHealthy") && up_to_date(one);
    run.etcds = Some(Etcds::of(&run.world, "one")?);
    let volume = json!({"storageClass": StorageClass::GrowsWhenMounted.name(), "size": "1Gi"});
    let spec = json!({
        "service": {"type": "ClusterIP"}, "persistence": data_volume(StorageClass::GrowsInUse, "1Gi"),
        "storage": {"etcd": {"replicas": 3, "autoDeletePVCs": true, "persistence": volume}},
    });
    run.world.create("one", spec).await?;
    run.reaches("three members", healthy).await?;
    ctl(run, 0, &["put", "a", "1"]).await?;

    let larger = json!({"storage": {"etcd": {"persistence": {"size": "2Gi"}}}});
    run.world.patch("one", json!({ "spec": larger })).await?;
    run.world
        .patch("one", json!({"spec": {"persistence": data_volume(StorageClass::GrowsInUse, "3Gi")}}))
        .await?;
    run.reaches("larger volumes", healthy).await?;
    let sizes = sizes(&run.world)?;
    ensure!(sizes == ["3Gi 2Gi 2Gi 2Gi", "3Gi 2Gi"], "{sizes:?}");
    ensure!(ctl(run, 2, &["get", "a"]).await?.contains('1'), "a is lost");
    ensure!(!run.world.kubectl(&["get", "secrets"])?.contains("replaced"), "a record is left");

    // Edits are still undone (H-8).
    let path = "jsonpath={.items[*].metadata.annotations.k0smotron\\.io/template-rendered}";
    ensure!(run.world.kubectl(&["get", "statefulsets", "-o", path])?.split_whitespace().count() == 2);

    run.world.delete("one").await?;
    run.leaves_only(&[]).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn h35_a_class_that_cannot_grow_is_named_and_nothing_changes() -> Result<()> {
    let world = World::new().await?;
    let faults = FaultHandle::new();
    let _manager = world.manager(&faults)?;
    let objects = || {
        world.kubectl(&["get", "pvc,statefulset,pod", "-o", "jsonpath={.items[*].metadata.resourceVersion}"])
    };
    let scenario = async {
        world.create("one", on_a_volume(StorageClass::Fixed)).await?;
        world.until("one", "up to date", up_to_date).await?;
        world.eventually("the PVC is bound", || async { Ok(sizes(&world)?[0] == "1Gi") }).await?;
        world.quiet(&faults, Duration::from_secs(1)).await?;
        let before = objects()?;
        world.patch("one", json!({"spec": {"persistence": data_volume(StorageClass::Fixed, "2Gi")}})).await?;
        let refused =
            world.until("one", "refused", |one| has(one, "Reconciled", "ExpansionNotAllowed")).await?;
        let status = json!(refused.status).to_string();
        for part in
            ["PVC data-kmc-one-0 of storage class testbed-fixed cannot grow", "set it back to \\\"1Gi\\\""]
        {
            ensure!(status.contains(part), "{status}");
        }
        world.quiet(&faults, Duration::from_secs(1)).await?;
        ensure!(objects()? == before && available(&refused));

        world.patch("one", json!({"spec": {"persistence": data_volume(StorageClass::Fixed, "1Gi")}})).await?;
        world.until("one", "up to date again", up_to_date).await.map(drop)
    };
    with_volumes(&world, Box::pin(scenario)).await
}

/// `kubectl rollout restart` writes to the pod template, so a template that is built anew would be another revision.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow; run sudo hack/test long"]
async fn long_run_h35_what_others_have_added_to_the_pod_template_stays_and_so_does_the_pod() -> Result<()> {
    let world = World::new().await?;
    let faults = FaultHandle::new();
    let _manager = world.manager(&faults)?;
    let pod = || world.kubectl(&["get", "pods", "-o", "jsonpath={.items[*].metadata['uid', 'annotations']}"]);
    let scenario = async {
        world.create("one", on_a_volume(StorageClass::GrowsInUse)).await?;
        world.until("one", "up to date", up_to_date).await?;
        world.kubectl(&["rollout", "restart", "statefulset/kmc-one"])?;
        world.eventually("the pod has restarted", || async { Ok(pod()?.contains("restartedAt")) }).await?;
        let before = pod()?;
        let larger = data_volume(StorageClass::GrowsInUse, "2Gi");
        world.patch("one", json!({"spec": {"persistence": larger}})).await?;
        world.until("one", "grown", up_to_date).await?;
        world.quiet(&faults, Duration::from_secs(2)).await?;
        world.until("one", "still up to date", up_to_date).await?;
        ensure!(sizes(&world)? == ["2Gi", "2Gi"] && pod()? == before, "{:?} {}", sizes(&world)?, pod()?);
        Ok(())
    };
    with_volumes(&world, Box::pin(scenario)).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn h35_a_stateful_set_stays_if_a_policy_would_refuse_its_successor() -> Result<()> {
    let world = World::new().await?;
    let _manager = world.manager(&FaultHandle::new())?;
    let set = || world.kubectl(&["get", "statefulset/kmc-one", "-o", "jsonpath={.metadata.uid}"]);
    let scenario = async {
        world.create("one", on_a_volume(StorageClass::GrowsInUse)).await?;
        world.until("one", "up to date", up_to_date).await?;
        world.eventually("the PVC is bound", || async { Ok(sizes(&world)?[0] == "1Gi") }).await?;
        let before = set()?;
        // Like a policy for new objects, it refuses a creation and no update.
        world.kubectl(&["create", "quota", "sets", "--hard=count/statefulsets.apps=0"])?;
        let larger = data_volume(StorageClass::GrowsInUse, "2Gi");
        world.patch("one", json!({"spec": {"persistence": larger}})).await?;
        let refused =
            |one: &HostedCluster| json!(one.status).to_string().contains("could not be created again");
        world.until("one", "refused", refused).await?;
        world.eventually("the volume has grown", || async { Ok(sizes(&world)? == ["2Gi", "1Gi"]) }).await?;
        ensure!(set()? == before);

        world.kubectl(&[
            "patch",
            "quota/sets",
            "-p",
            r#"{"spec":{"hard":{"count/statefulsets.apps":"1"}}}"#,
        ])?;
        world
            .patch("one", json!({"spec": {"persistence": data_volume(StorageClass::GrowsInUse, "3Gi")}}))
            .await?;
        world.eventually("one is enough", || async { Ok(sizes(&world)? == ["3Gi", "3Gi"]) }).await
    };
    with_volumes(&world, Box::pin(scenario)).await
}

/// Without a StatefulSet, only the record shows that garbage collection has orphaned the cluster's objects.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn h35_an_orphaning_deletion_keeps_the_pvc_even_if_the_cached_record_is_outdated() -> Result<()> {
    let world = World::new().await?;
    let first = world.manager(&FaultHandle::new())?;
    let get =
        |object, field| world.kubectl(&["get", object, "-o", &format!("jsonpath={{.metadata.{field}}}")]);
    let set = |object, metadata: Value| {
        world.kubectl(&["patch", object, "--type=merge", "-p", &json!({"metadata": metadata}).to_string()])
    };
    let is_gone = || async { Ok(world.clusters().get_opt("one").await?.is_none()) };
    let scenario = async {
        world.create("one", on_a_volume(StorageClass::GrowsInUse)).await?;
        world.until("one", "up to date", up_to_date).await?;
        set("statefulset/kmc-one", json!({"finalizers": ["example.com/hold"]}))?;
        let larger = data_volume(StorageClass::GrowsInUse, "2Gi");
        world.patch("one", json!({"spec": {"persistence": larger}})).await?;
        let is_held = || async {
            Ok(!get("statefulset/kmc-one", "deletionTimestamp")?.is_empty()
                && !get("statefulset/kmc-one", "finalizers")?.contains("orphan"))
        };
        world.eventually("only the test holds the StatefulSet", is_held).await?;
        drop(first);
        set("statefulset/kmc-one", json!({"finalizers": null}))?;
        world.delete("one").await?;

        // The next manager can read live only after the record has lost its owner.
        let faults = FaultHandle::new();
        faults.fail(Rule::every(Fault::Status(500)).verb("get").resource("clusters"));
        let _manager = world.manager(&faults)?;
        world
            .eventually("it is about to delete", || async { Ok(faults.count("get", "clusters") > 0) })
            .await?;
        faults.hold_watches();
        set("secret/kmc-one-replaced", json!({"ownerReferences": null}))?;
        faults.reset_counts();
        faults.heal();
        let has_decided =
            || async { Ok(faults.count("list", "persistentvolumeclaims") > 1 || is_gone().await?) };
        world.eventually("the manager has decided on live reads", has_decided).await?;
        faults.release_watches();
        world.eventually("the cluster is gone", is_gone).await?;
        ensure!(get("pvc/data-kmc-one-0", "deletionTimestamp")?.is_empty(), "the PVC was deleted");
        Ok(())
    };
    with_volumes(&world, Box::pin(scenario)).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn h35_a_record_that_the_manager_has_not_written_decides_nothing() -> Result<()> {
    let world = World::new().await?;
    world.create("one", sqlite()).await?;
    let uid = world.clusters().get("one").await?.metadata.uid;
    let pods = json!({"spec": {"containers": [{"name": "forged", "image": "forged"}]}});
    let set = json!({"name": "kmc-one", "controller": uid, "recorded": true, "template": pods.to_string(),
        "annotations": {"k0smotron.io/authorities": "others"}});
    let owner = json!({"apiVersion": "k0smotron.io/v1beta2", "kind": "Cluster", "name": "one", "uid": uid, "controller": true});
    let secret: Secret = serde_json::from_value(json!({
        "metadata": {"name": "kmc-one-replaced", "labels": {"cluster.x-k8s.io/cluster-name": "one"}, "ownerReferences": [owner]},
        "stringData": {"statefulset.json": set.to_string()},
    }))?;
    world.api().create(&PostParams::default(), &secret).await?;
    let _manager = world.manager(&FaultHandle::new())?;
    world.until("one", "available", available).await?;
    ensure!(!world.kubectl(&["get", "statefulset/kmc-one", "-o", "json"])?.contains("forged"));
    Ok(())
}
