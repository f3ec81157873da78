//! A manager that lacks a feature, and one that has it (P-43 to P-45). The newer one consists of the same controllers, with
//! one more name in its list.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Context as _, Result};
use api::kinds::{Kind, Version};
use futures::TryStreamExt as _;
use hosted::join_token_request;
use k0smotron_control_plane::{control_plane, time_to_live};
use k8s_openapi::api::admissionregistration::v1::ValidatingWebhookConfiguration;
use kube::api::{
    Api, DeleteParams, DynamicObject, ListParams, Patch, PatchParams, PostParams, WatchEvent, WatchParams,
};
use manager::bundle::{self, Bundle, IMAGE};
use manager::features::FEATURES;
use reconcile::{Context, Metrics, SHUTDOWN_GRACE, Scope};
use serde_json::{Value, json};
use testbed::control_plane::{ControlPlaneOptions, run_kubectl};
use tokio_util::sync::CancellationToken;
use workload::WorkloadClusters;

use crate::bed::{Bed, account, eventually};

const HERE: &str = "rolled-back";
const FUTURE: &str = "example.com/future";
const RECORD: &str = "k0smotron.io/features";
const VERSION: &str = "v1.36.3+k0s.2";
const PROVIDERS: [Bundle; 3] = [Bundle::Bootstrap, Bundle::Infrastructure, Bundle::ControlPlane];
/// The kind of Cluster API.
const CORE: &str = "CoreCluster";

/// The objects with the feature.
const USERS: [(&str, &str); 5] = [
    ("Cluster", "lite"),
    ("Cluster", "leaving"),
    ("K0smotronControlPlane", "above"),
    ("Cluster", "below"),
    ("K0sControlPlane", "metal"),
];
/// The other objects of their clusters that have a controller.
const PARTS: [(&str, &str); 7] = [
    ("Cluster", "above"),
    ("K0smotronControlPlane", "below"),
    ("Snapshot", "lite-0"),
    ("Snapshot", "metal-0"),
    ("JoinTokenRequest", "lite"),
    ("K0sWorkerConfig", "metal"),
    ("RemoteMachine", "metal"),
];

fn type_of(kind: &str) -> (String, &str, &str) {
    match kind {
        CORE => ("cluster.x-k8s.io/v1beta2".into(), "Cluster", "clusters"),
        "Machine" => ("cluster.x-k8s.io/v1beta2".into(), kind, "machines"),
        "StatefulSet" => ("apps/v1".into(), kind, "statefulsets"),
        _ => Kind::named(kind).map(|it| (it.api_version(Version::V1Beta2), kind, it.plural)).unwrap(),
    }
}

fn reference(group: &str, kind: &str, name: &str) -> Value {
    json!({"apiGroup": format!("{group}.cluster.x-k8s.io"), "kind": kind, "name": name})
}

fn annotations(all: Value) -> Value {
    let mut patch = json!({});
    patch["metadata"]["annotations"] = all;
    patch
}

impl Bed {
    fn of_kind(&self, kind: &str) -> Api<DynamicObject> {
        let (version, kind, plural) = type_of(kind);
        self.api(&version, kind, plural, HERE)
    }

    async fn read(&self, kind: &str, name: &str) -> Result<Value> {
        Ok(json!(self.of_kind(kind).get_opt(name).await?))
    }

    async fn put(&self, kind: &str, name: &str, mut object: Value) -> Result<()> {
        let (version, kind, _) = type_of(kind);
        (object["apiVersion"], object["kind"]) = (json!(version), json!(kind));
        (object["metadata"]["name"], object["metadata"]["namespace"]) = (json!(name), json!(HERE));
        self.apply(object).await
    }

    async fn edit(&self, kind: &str, name: &str, patch: Value) -> Result<()> {
        let (api, how, is_status) = (self.of_kind(kind), PatchParams::default(), patch["status"].is_object());
        let patch = Patch::Merge(patch);
        let sent = if is_status {
            api.patch_status(name, &how, &patch).await
        } else {
            api.patch(name, &how, &patch).await
        };
        Ok(sent.map(drop)?)
    }

    async fn until(&self, kind: &str, name: &str, what: &str, holds: impl Fn(&Value) -> bool) -> Result<()> {
        let waited = eventually(what, || async { Ok(holds(&self.read(kind, name).await?)) }).await;
        let last = self.read(kind, name).await?;
        waited
            .with_context(|| format!("{kind} {name}: {} {}", last["metadata"]["annotations"], last["status"]))
    }

    /// Returns the message.
    async fn until_paused_is(&self, kind: &str, name: &str, reason: &str) -> Result<String> {
        let has_it = |it: &Value| {
            it["status"]["conditions"]
                .as_array()
                .is_some_and(|all| all.iter().any(|it| it["reason"] == reason))
        };
        self.until(kind, name, reason, has_it).await?;
        Ok(self.condition(&self.of_kind(kind), name, "Paused").await?.unwrap().2)
    }

    fn follow(&self, message: &str) -> Result<()> {
        let command = message.split_once("kubectl ").unwrap().1.replace('\'', "");
        let cache = format!("--cache-dir={}", self.server.dir().join("kubectl").display());
        let args: Vec<_> = command.split(' ').chain([&*cache]).collect();
        run_kubectl(&self.server.kubeconfig_file("testbed-admin")?, &args).map(drop)
    }

    /// The metadata of an object that belongs to this owner, whose cluster has the same name.
    async fn part_of(&self, kind: &str, name: &str) -> Result<Value> {
        let owner = self.read(kind, name).await?;
        let owner = json!({"apiVersion": owner["apiVersion"], "kind": owner["kind"], "name": name, "uid": owner["metadata"]["uid"]});
        Ok(json!({"ownerReferences": [owner], "labels": {"cluster.x-k8s.io/cluster-name": name}}))
    }

    /// Schedule and retention wait for that, and no pod runs here.
    async fn pretend_to_serve(&self) -> Result<()> {
        let available = json!({"type": "Available", "status": "True", "reason": "Available", "message": "", "lastTransitionTime": "2026-01-01T00:00:00Z"});
        for (kind, name) in [("Cluster", "lite"), ("K0sControlPlane", "metal")] {
            self.edit(kind, name, json!({"status": {"conditions": [available]}})).await?;
        }
        Ok(())
    }

    /// Every object whose status a manager writes, without the condition `Paused`.
    async fn census(&self) -> Result<BTreeMap<String, Value>> {
        let mut all = BTreeMap::new();
        for kind in api::kinds::KINDS.iter().map(|it| it.kind).chain(["Machine"]) {
            for object in self.of_kind(kind).list(&ListParams::default()).await? {
                let (name, mut data) = (object.metadata.name.unwrap(), object.data);
                let mut conditions =
                    data["status"]["conditions"].take().as_array().cloned().unwrap_or_default();
                conditions.retain(|it| it["type"] != "Paused");
                all.insert(format!("{kind} {name}"), json!([data, conditions]));
            }
        }
        Ok(all)
    }
}

/// The context of the newer manager, in which only the controllers for backups run yet.
fn newer(bed: &Bed) -> (Context, WorkloadClusters) {
    let context = Context::new(
        bed.admin.clone(),
        Scope::default(),
        Metrics::new(),
        CancellationToken::new(),
        SHUTDOWN_GRACE,
    );
    context.set_features([FEATURES, &[FUTURE]].concat().leak());
    context.watch_clusters();
    let workloads = WorkloadClusters::new(&context, false);
    let options = snapshot_controller::Options {
        workloads: workloads.clone(),
        etcd_image: "etcd".into(),
        concurrency: 2,
    };
    snapshot_controller::Backups::start(&context, options).add_machines(&context);
    (context, workloads)
}

fn start_the_rest((context, workloads): &(Context, WorkloadClusters)) {
    let (own, workloads, concurrency) = (|| context.of_one_controller(), || workloads.clone(), 2);
    let operator = hosted::Operator::default();
    context.spawn(hosted::run(own(), hosted::Options { operator, workloads: workloads(), concurrency }));
    context.spawn(control_plane::run(own(), concurrency));
    context.spawn(k0s_control_plane::run(
        own(),
        workloads(),
        concurrency,
        api::defaults::ETCD_IMAGE.to_owned(),
    ));
    context.spawn(time_to_live::run::<api::HostedCluster>(own(), concurrency));
    context.spawn(time_to_live::run::<cluster_api::Cluster>(own(), concurrency));
    let options =
        join_token_request::Options { workloads: workloads(), concurrency, cross_namespace_grants: false };
    context.spawn(join_token_request::run(own(), options));
    context.spawn(remote_machine::machine::run(
        own(),
        remote_machine::machine::Options { concurrency, hosts: 1 },
    ));
}

async fn stop((context, _): (Context, WorkloadClusters)) {
    context.stop().cancel();
    context.ended().await;
}

fn sqlite() -> Value {
    let claim =
        json!({"spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}});
    json!({
        "version": VERSION, "externalAddress": "127.0.0.1", "service": {"type": "ClusterIP"},
        "storage": {"type": "kine"}, "persistence": {"type": "pvc", "persistentVolumeClaim": claim},
    })
}

fn failed_snapshot(cluster: &str) -> Value {
    let mut snapshot = annotations(json!({"k0smotron.io/snapshot-failed": "JobFailed: the bucket is full"}));
    snapshot["metadata"]["labels"] = json!({"k0smotron.io/snapshot-trigger": "final"});
    snapshot["spec"] = json!({"clusterName": cluster});
    snapshot
}

async fn p_43_the_newer_manager_records_the_feature(bed: &Bed) -> Result<()> {
    let manager = newer(bed);
    start_the_rest(&manager);
    for name in ["lite", "leaving"] {
        bed.put("Cluster", name, json!({"spec": sqlite()})).await?;
    }
    let hosts = reference("infrastructure", "RemoteMachineTemplate", "hosts");
    bed.put("RemoteMachineTemplate", "hosts", json!({"spec": {"template": {"spec": {"pool": "pool"}}}}))
        .await?;
    let host = json!({"address": "127.0.0.1", "port": 1, "sshKeyRef": {"name": "absent"}});
    bed.put("PooledRemoteMachine", "hosts", json!({"spec": {"pool": "pool", "machine": host}})).await?;
    let on_machines = json!({"version": VERSION, "replicas": 1, "k0sConfigSpec": {}, "machineTemplate": {"spec": {"infrastructureRef": hosts}}});
    for (kind, name, spec) in [
        ("K0smotronControlPlane", "above", sqlite()),
        ("K0smotronControlPlane", "below", sqlite()),
        ("K0sControlPlane", "metal", on_machines),
    ] {
        let of_cluster = json!({"controlPlaneRef": reference("controlplane", kind, name)});
        // Cluster API gives that label to a Cluster with a topology.
        let metadata = json!({"labels": {"cluster.x-k8s.io/cluster-name": name}});
        bed.put(CORE, name, json!({"metadata": metadata, "spec": of_cluster})).await?;
        bed.put(kind, name, json!({"metadata": bed.part_of(CORE, name).await?, "spec": spec})).await?;
    }
    for name in ["lite", "above", "below"] {
        bed.until("StatefulSet", &format!("kmc-{name}"), "it exists", Value::is_object).await?;
    }
    let webhooks = Api::<ValidatingWebhookConfiguration>::all(bed.admin.clone());
    let rule = json!({"apiGroups": ["cluster.x-k8s.io"], "apiVersions": ["*"], "resources": ["clusters"], "operations": ["UPDATE"]});
    let down = json!({"metadata": {"name": "down"}, "webhooks": [{
        "name": "down.example.com", "clientConfig": {"url": "https://127.0.0.1:1"}, "rules": [rule],
        "sideEffects": "None", "admissionReviewVersions": ["v1"],
    }]});
    webhooks.create(&PostParams::default(), &serde_json::from_value(down)?).await?;
    eventually("Clusters cannot be written", || async {
        Ok(bed.edit(CORE, "below", json!({})).await.is_err())
    })
    .await?;
    bed.put("Snapshot", "alone", failed_snapshot("none")).await?;
    let is_recorded = |it: &Value| it["metadata"]["annotations"][RECORD] == FUTURE;
    for (kind, name) in USERS.into_iter().chain([("Snapshot", "alone")]) {
        let before = bed.read(kind, name).await?;
        assert!(!before["metadata"]["annotations"].to_string().contains(RECORD), "{before}");
        bed.edit(kind, name, annotations(json!({FUTURE: ""}))).await?;
        bed.until(kind, name, "the feature is recorded", is_recorded).await?;
    }
    bed.edit("K0smotronControlPlane", "above", json!({"spec": {"controlPlaneFlags": ["--verbose"]}})).await?;
    let follows = |it: &Value| it["spec"]["controlPlaneFlags"][0] == "--verbose";
    bed.until("Cluster", "above", "the work goes on without the copy", follows).await?;
    webhooks.delete("down", &DeleteParams::default()).await?;
    for name in ["above", "below", "metal"] {
        bed.until(CORE, name, "it has a copy", |it| {
            it["metadata"]["annotations"].to_string().contains(FUTURE)
        })
        .await?;
    }
    // The Snapshot has settled, but the cluster waits for its pod.
    for (kind, name) in [("Cluster", "lite"), ("Snapshot", "alone")] {
        bed.edit(kind, name, annotations(json!({FUTURE: null}))).await?;
    }
    bed.until("Snapshot", "alone", "the record is gone", |it| {
        it["metadata"]["annotations"][RECORD].is_null()
    })
    .await?;
    let with_copy = bed.read(CORE, "below").await?;
    tokio::time::sleep(Duration::from_secs(1)).await;
    assert_eq!(bed.read(CORE, "below").await?, with_copy, "the copy does not come to rest");
    stop(manager).await;
    assert!(is_recorded(&bed.read("Cluster", "lite").await?));
    Ok(())
}

async fn give_each_controller_work(bed: &Bed) -> Result<()> {
    for (kind, name) in
        [("Cluster", "lite"), ("K0smotronControlPlane", "above"), ("K0smotronControlPlane", "below")]
    {
        bed.edit(kind, name, json!({"spec": {"controlPlaneFlags": ["--debug"]}})).await?;
    }
    bed.edit(CORE, "metal", json!({"spec": {"controlPlaneEndpoint": {"host": "127.0.0.1", "port": 1}}}))
        .await?;
    bed.edit(CORE, "metal", json!({"status": {"initialization": {"infrastructureProvisioned": true}}}))
        .await?;
    let created = bed.of_kind(CORE).get("above").await?.metadata.creation_timestamp.context("no time")?;
    let soon = format!("{}s", reconcile::clock::now().duration_since(created.0).as_secs() + 4);
    bed.edit(CORE, "above", json!({"metadata": {"annotations": {"k0smotron.io/delete-after": soon}, "finalizers": ["example.com/keep"]}})).await?;
    bed.hosted(HERE).delete("leaving", &DeleteParams::default()).await?;

    let backup = json!({"schedule": "@yearly", "encryptionSecretName": "key", "s3": {"bucket": "b", "secretName": "s3"}});
    bed.edit("K0sControlPlane", "metal", json!({"spec": {"k0sConfigSpec": {"args": ["--enable-worker"]}}}))
        .await?;
    for (kind, name) in [("Cluster", "lite"), ("K0sControlPlane", "metal")] {
        bed.edit(kind, name, json!({"spec": {"backup": backup}})).await?;
        // Retention keeps three.
        for number in 0..4 {
            bed.put("Snapshot", &format!("{name}-{number}"), failed_snapshot(name)).await?;
        }
    }
    bed.put("JoinTokenRequest", "lite", json!({"spec": {"clusterName": "lite"}})).await?;
    let worker = json!({
        "clusterName": "metal", "version": VERSION, "infrastructureRef": reference("infrastructure", "RemoteMachine", "metal"),
        "bootstrap": {"configRef": reference("bootstrap", "K0sWorkerConfig", "metal")},
    });
    bed.put("Machine", "metal", json!({"metadata": bed.part_of(CORE, "metal").await?, "spec": worker}))
        .await?;
    for (kind, spec) in [("K0sWorkerConfig", json!({})), ("RemoteMachine", json!({"pool": "pool"}))] {
        bed.put(kind, "metal", json!({"metadata": bed.part_of("Machine", "metal").await?, "spec": spec}))
            .await?;
    }
    bed.pretend_to_serve().await
}

async fn p_44_the_older_providers_write_only_their_reason(bed: &Bed) -> Result<()> {
    // The template and the pooled host belong to no cluster, so they get their status as usual.
    let of_clusters = async || {
        bed.census()
            .await
            .map(|all| all.into_iter().filter(|it| !it.0.ends_with(" hosts")).collect::<BTreeMap<_, _>>())
    };
    let (before, position) = (of_clusters().await?, bed.server.audit_position()?);
    let start = |bundle: Bundle| bed.manager(bundle.mode(), bundle, &["--insecure-diagnostics"]);
    let managers = PROVIDERS.into_iter().map(start).collect::<Result<Vec<_>>>()?;
    for (kind, name) in USERS.into_iter().chain(PARTS) {
        let message = bed.until_paused_is(kind, name, "UnknownFeature").await?;
        assert!(message.contains(FUTURE), "{message}");
    }
    bed.namespace("plain").await?;
    bed.create_hosted("plain", "lite", json!({})).await?;
    let sets = bed.api("apps/v1", "StatefulSet", "statefulsets", "plain");
    eventually("another cluster is set up", || async { Ok(sets.get_opt("kmc-lite").await?.is_some()) })
        .await?;
    // Until every object has been looked at again.
    tokio::time::sleep(Duration::from_secs(6)).await;

    let mut writes = bed.server.audit_since(position)?;
    writes.retain(|it| {
        it.is_write() && it.namespace == HERE && it.user.contains("k0smotron") && it.name != "hosts"
    });
    let others = writes.iter().filter(|it| it.subresource != "status" && it.resource != "events");
    assert_eq!(others.map(|it| format!("{} {}", it.verb, it.uri)).collect::<Vec<_>>(), [""; 0]);
    assert_eq!(of_clusters().await?, before);
    let warnings = ListParams::default().fields("reason=UnknownFeature,type=Warning");
    assert_eq!(bed.api("v1", "Event", "events", HERE).list(&warnings).await?.items.len(), USERS.len());
    let held = r#"k0smotron_waiting_objects{kind="K0sControlPlane",reason="HeldByFeature"}"#;
    assert_eq!(managers[2].metric(held).await?, Some(1.0));

    bed.follow(&bed.until_paused_is("Cluster", "leaving", "UnknownFeature").await?)?;
    bed.until("Cluster", "leaving", "the deletion ends", Value::is_null).await?;
    bed.follow(&bed.until_paused_is("K0smotronControlPlane", "below", "UnknownFeature").await?)?;
    bed.until("Cluster", "below", "it follows the spec", |it| {
        it["spec"]["controlPlaneFlags"][0] == "--debug"
    })
    .await?;
    for kind in ["Cluster", CORE] {
        bed.until(kind, "below", "the record is gone", |it| {
            !it["metadata"]["annotations"].to_string().contains(RECORD)
        })
        .await?;
    }
    for bundle in PROVIDERS {
        assert_eq!(bed.forbidden(&account(bundle))?, [""; 0]);
    }
    Ok(())
}

async fn p_44_the_newer_manager_does_all_that_was_left(bed: &Bed) -> Result<()> {
    bed.pretend_to_serve().await?;
    let manager = newer(bed);
    for (label, count) in [("final", 1 + 2 * 3), ("scheduled", 2)] {
        let which = ListParams::default().labels(&format!("k0smotron.io/snapshot-trigger={label}"));
        let has = || async { Ok(bed.of_kind("Snapshot").list(&which).await?.items.len() == count) };
        eventually(&format!("there are {count} {label} Snapshots"), has).await?;
    }
    start_the_rest(&manager);
    for (kind, name) in [("Cluster", "lite"), ("JoinTokenRequest", "lite"), ("RemoteMachine", "metal")] {
        bed.until_paused_is(kind, name, "NotPaused").await?;
    }
    bed.until(CORE, "above", "it has expired", |it| it["metadata"]["deletionTimestamp"].is_string()).await?;
    bed.until("K0sControlPlane", "metal", "it has a Machine", |it| it["status"]["replicas"] == 1).await?;
    let is_recorded_again = |it: &Value| {
        let annotations = it["metadata"]["annotations"].to_string();
        annotations.contains(RECORD) && !annotations.contains("give-up")
    };
    bed.until(CORE, "below", "what was given up counts again", is_recorded_again).await?;
    stop(manager).await;
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow; run sudo hack/test long"]
async fn long_run_a_manager_that_lacks_a_feature_changes_nothing_and_one_that_has_it_goes_on() -> Result<()> {
    let bed = Bed::bare(ControlPlaneOptions::default()).await?;
    for bundle in PROVIDERS {
        bed.install(&bundle::objects(bundle, IMAGE)?).await?;
    }
    bed.install_cluster_api().await?;
    bed.namespace(HERE).await?;
    Box::pin(p_43_the_newer_manager_records_the_feature(&bed)).await?;
    Box::pin(give_each_controller_work(&bed)).await?;
    Box::pin(p_44_the_older_providers_write_only_their_reason(&bed)).await?;
    Box::pin(p_44_the_newer_manager_does_all_that_was_left(&bed)).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn p_45_a_field_that_an_older_crd_prunes_is_not_taken_for_a_removed_one() -> Result<()> {
    const FIELD: &str = "spec.storage.etcd.persistence.maxSize";
    const STORAGE: &str =
        "/spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/storage/properties";
    let (bed, objects) =
        (Bed::bare(ControlPlaneOptions::default()).await?, bundle::objects(Bundle::Standalone, IMAGE)?);
    let crd = objects.iter().find(|it| it["metadata"]["name"] == "clusters.k0smotron.io").unwrap();
    let install = async |edit: fn(&mut Value)| {
        let mut crd = crd.clone();
        edit(crd.pointer_mut(STORAGE).unwrap());
        bed.server.apply_crds(&[crd]).await
    };
    bed.install(&objects).await?;
    bed.namespace(HERE).await?;
    let manager = bed.manager("pruning", Bundle::Standalone, &[])?;
    let manifest =
        json!({"spec": {"version": VERSION, "storage": {"etcd": {"persistence": {"maxSize": "8Gi"}}}}});
    let mut versions = Box::pin(bed.hosted(HERE).watch(&WatchParams::default(), "0").await?);
    bed.put("Cluster", "shop", manifest.clone()).await?;
    loop {
        let Some(WatchEvent::Modified(first)) = versions.try_next().await? else { continue };
        assert_eq!((first.metadata.finalizers, &*first.metadata.annotations.unwrap()[RECORD]), (None, FIELD));
        break;
    }
    bed.until_paused_is("Cluster", "shop", "NotPaused").await?;

    // A rollback replaces the CRDs while the newer manager still runs.
    install(|storage| storage["etcd"]["properties"]["persistence"] = json!({"type": "object", "properties": {"size": {"x-kubernetes-int-or-string": true}, "storageClass": {"type": "string"}}})).await?;
    bed.until("Cluster", "shop", "the field is pruned", |it| !it["spec"].to_string().contains("maxSize"))
        .await?;
    bed.edit("Cluster", "shop", json!({"spec": {"controlPlaneFlags": ["--debug"]}})).await?;
    assert!(bed.until_paused_is("Cluster", "shop", "FeaturePruned").await?.contains(FIELD));

    // Neither the newer CRD nor a new process brings the value back. This CRD also allows a value that no manager can read.
    drop(manager);
    install(|storage| storage["type"]["enum"].as_array_mut().unwrap().push(json!("future"))).await?;
    let mut unreadable = annotations(json!({RECORD: "spec.storage.type=future"}));
    unreadable["spec"] = json!({"storage": {"type": "future"}});
    eventually("the CRD is served", || async {
        Ok(bed.put("Cluster", "odd", unreadable.clone()).await.is_ok())
    })
    .await?;
    let _manager = bed.manager("upgraded", Bundle::Standalone, &[])?;
    bed.until_paused_is("Cluster", "odd", "UnknownFeature").await?;
    tokio::time::sleep(Duration::from_secs(1)).await;
    bed.until_paused_is("Cluster", "shop", "FeaturePruned").await?;
    bed.put("Cluster", "shop", manifest).await?;
    bed.until_paused_is("Cluster", "shop", "NotPaused").await?;

    bed.put("Cluster", "shop", json!({"spec": {"version": VERSION}})).await?;
    let is_observed = |it: &Value| it["status"]["observedGeneration"] == it["metadata"]["generation"];
    bed.until("Cluster", "shop", "a removal by the user is followed", is_observed).await?;
    bed.until_paused_is("Cluster", "shop", "NotPaused").await?;
    assert_eq!(bed.forbidden(&account(Bundle::Standalone))?, [""; 0]);
    Ok(())
}
