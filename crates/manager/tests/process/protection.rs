//! Deletion protection (H-120), with the policies of `install.yaml`. No controller runs, so the tests add what controllers would.

use anyhow::{Context as _, Result};
use kube::Client;
use kube::api::{Api, ApiResource, DeleteParams, DynamicObject, ListParams, Patch, PatchParams, PostParams};
use kube::core::GroupVersionKind;
use manager::bundle::{Bundle, NAMESPACE};
use serde_json::{Value, json};
use testbed::control_plane::ControlPlaneOptions;

use crate::bed::{Bed, account, eventually};
use crate::example_files::{self, in_repository};

const LABEL: &str = "k0smotron.io/deletion-protection";
const CLUSTER_NAME: &str = "cluster.x-k8s.io/cluster-name";
const COLLECTOR: &str = "system:serviceaccount:kube-system:generic-garbage-collector";
const NAME: &str = "my-cluster";
const HOSTED: &str = "templates/cluster-template-hcp.yaml";
const ON_MACHINES: &str = "templates/cluster-template.yaml";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn h_120_a_protected_cluster_is_not_deleted() -> Result<()> {
    story(ControlPlaneOptions::default()).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "downloads a second kube-apiserver; run sudo hack/test long"]
async fn long_run_h_120_the_oldest_kubernetes_protects_clusters_too() -> Result<()> {
    story(ControlPlaneOptions { oldest_apiserver: true, ..ControlPlaneOptions::default() }).await
}

async fn story(options: ControlPlaneOptions) -> Result<()> {
    let bed = Bed::bare(options).await?;
    // What adbdf4fc has installed. An apply by another tool adds to that list, and cannot have both actions.
    let warns = json!({
        "apiVersion": "admissionregistration.k8s.io/v1", "kind": "ValidatingAdmissionPolicyBinding",
        "metadata": {"name": "k0smotron-delete-after"},
        "spec": {"policyName": "k0smotron-delete-after", "validationActions": ["Warn"]},
    });
    let file = bed.server.dir().join("binding.json");
    std::fs::write(&file, warns.to_string())?;
    bed.server.kubectl(&["create", "-f", &file.to_string_lossy()])?;
    bed.install(&testbed::yaml::read(&in_repository(Bundle::Everything.file()))?).await?;
    bed.server.kubectl(&["delete", "-f", &file.to_string_lossy()])?;
    // The policy for Cluster API lacks its kind so far.
    a_hosted_cluster_keeps_its_keys_and_volumes(&bed).await?;
    let plurals = ["clusters", "machines", "machinedeployments", "machinehealthchecks"];
    bed.server.apply_crds(&testbed::cluster_api::crds_of(&plurals)?).await?;
    a_prune_deletes_nothing(&bed, "hcp", HOSTED, "Cluster").await?;
    a_prune_deletes_nothing(&bed, "machines", ON_MACHINES, "Cluster").await?;
    controllers_and_remedies_work(&bed, "machines").await?;
    p_55_a_time_to_live_that_is_over_is_refused(&bed).await?;
    p_56_the_label_on_a_control_plane_protects_its_cluster(&bed).await?;
    p_57_a_key_goes_neither_with_a_foreign_owner_nor_with_its_namespace(&bed).await?;
    p_58_the_key_of_the_label_is_refused_as_an_annotation(&bed).await?;
    r_63_neither_end_of_a_lent_host_can_be_freed_for_a_move(&bed).await?;
    what_a_vanished_namespace_has_left_can_be_deleted(&bed).await?;
    the_namespace_of_the_manager_is_protected_too(&bed).await
}

async fn a_hosted_cluster_keeps_its_keys_and_volumes(bed: &Bed) -> Result<()> {
    let mut parts = Vec::new();
    for (namespace, name) in [("shop", "shop"), ("shop", "shop-2"), ("other", "shop")] {
        bed.apply(namespace_named(namespace)).await?;
        let labels = if (namespace, name) == ("shop", "shop") { json!({LABEL: "True"}) } else { json!({}) };
        bed.create_hosted(namespace, name, labels).await?;
        let mut claim = object("v1", "PersistentVolumeClaim", namespace, &format!("data-{name}"));
        claim["metadata"]["labels"] = json!({"app": "k0smotron", "cluster": name});
        claim["spec"] =
            json!({"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}});
        let (ca, kubeconfig) = (secret(namespace, name, "ca"), secret(namespace, name, "kubeconfig"));
        for it in [&claim, &ca, &kubeconfig] {
            bed.apply(it.clone()).await?;
        }
        parts.push([object("k0smotron.io/v1beta2", "Cluster", namespace, name), claim, ca, kubeconfig]);
    }
    let [cluster, claim, ca, kubeconfig] = &parts[0];
    let namespace = namespace_named("shop");
    until_refused(bed, &namespace).await?;
    for it in [cluster, claim, ca] {
        until_refused(bed, it).await?;
    }
    for it in parts[1..].iter().flatten().chain([kubeconfig, &namespace_named("other")]) {
        assert_eq!(refusal(&bed.admin, it).await?, None, "{it}");
    }
    let all = api(&bed.admin, claim).delete_collection(&dry(), &ListParams::default()).await;
    assert!(all.is_err(), "{all:?}");
    let collector = bed.server.client_as(COLLECTOR, &["system:masters"]).await?;
    assert!(refusal(&collector, cluster).await?.is_some());

    follow(bed, &refusal(&bed.admin, claim).await?.context("not refused")?)?;
    assert_eq!(refusal(&bed.admin, claim).await?, None);
    assert!(refusal(&bed.admin, ca).await?.is_some());
    follow(bed, &refusal(&bed.admin, &namespace).await?.context("not refused")?)?;
    for it in [cluster, ca, &namespace] {
        eventually("it is lifted", || async { Ok(refusal(&bed.admin, it).await?.is_none()) }).await?;
    }

    let mut other = secret("shop", "shop", "backup-key");
    other["metadata"]["labels"] = json!({LABEL: "true"});
    bed.apply(other.clone()).await?;
    follow(bed, &refusal(&bed.admin, &other).await?.context("not refused")?)?;
    assert_eq!(refusal(&bed.admin, &other).await?, None);
    Ok(())
}

/// Creates the objects of a template as controllers would leave them, with the label on the one of this kind.
async fn protected_by(bed: &Bed, namespace: &str, template: &str, kind: &str) -> Result<Vec<Value>> {
    bed.apply(namespace_named(namespace)).await?;
    let mut all = example_files::objects(template)?;
    let mut owner = Value::Null;
    for it in &mut all {
        it["metadata"]["namespace"] = namespace.into();
        let metadata = match it["kind"].as_str().unwrap() {
            "Secret" => json!({"labels": {"k0smotron.io/key-in-use": ""}}),
            "PooledRemoteMachine" => json!({"annotations": {"k0smotron.io/used-by": "my-cluster-x7k2p/1"}}),
            "Cluster" | "Machine" | "MachineDeployment" | "MachineHealthCheck" => json!({}),
            "RemoteMachine" | "K0sWorkerConfig" => owned_by("Machine"),
            _ => json!({"ownerReferences": [owner]}),
        };
        k0s::merge(&mut it["metadata"], metadata);
        if it["kind"] == kind {
            it["metadata"]["labels"][LABEL] = "true".into();
        }
        bed.apply(it.clone()).await?;
        if it["kind"] == "Cluster" {
            let uid = api(&bed.admin, it).get(NAME).await?.metadata.uid;
            owner = json!({"apiVersion": it["apiVersion"], "kind": "Cluster", "name": NAME, "uid": uid});
        }
    }
    all.push(secret(namespace, NAME, "ca"));
    bed.apply(secret(namespace, NAME, "ca")).await?;
    until_refused(bed, &namespace_named(namespace)).await?;
    Ok(all)
}

async fn a_prune_deletes_nothing(bed: &Bed, namespace: &str, template: &str, labelled: &str) -> Result<()> {
    let all = protected_by(bed, namespace, template, labelled).await?;
    for it in &all {
        let refused = api(&bed.admin, it).delete(name(it), &DeleteParams::background()).await;
        assert!(refused.is_err_and(|error| error.to_string().contains(LABEL)), "{it}");
    }
    // This is how clusterctl marks what it has moved.
    let moved = json!({"metadata": {"annotations": {"clusterctl.cluster.x-k8s.io/delete-for-move": ""}}});
    for it in &all {
        api(&bed.admin, it).patch(name(it), &PatchParams::default(), &Patch::Merge(&moved)).await?;
        assert_eq!(refusal(&bed.admin, it).await?, None, "{it}");
    }
    Ok(())
}

async fn controllers_and_remedies_work(bed: &Bed, namespace: &str) -> Result<()> {
    let hcp = example_files::objects(HOSTED)?;
    let create = async |kind: &str, name: &str, metadata: Value| {
        let mut it = hcp.iter().find(|it| it["kind"] == kind).unwrap().clone();
        it["metadata"] = metadata;
        k0s::merge(&mut it["metadata"], json!({"name": name, "namespace": namespace}));
        bed.apply(it.clone()).await.map(|()| it)
    };
    for owner in ["MachineSet", "K0sControlPlane", "MachinePool"] {
        let machine = create("Machine", &owner.to_lowercase(), owned_by(owner)).await?;
        assert_eq!(refusal(&bed.admin, &machine).await?, None, "{owner}");
    }
    let neighbour = create("RemoteMachine", "neighbour", json!({"labels": {CLUSTER_NAME: "other"}})).await?;
    assert_eq!(refusal(&bed.admin, &neighbour).await?, None);
    let host = create("RemoteMachine", "host", owned_by("Machine")).await?;
    assert!(refusal(&bed.admin, &host).await?.is_some());
    for user in ["system:serviceaccount:capi-system:capi-manager", COLLECTOR, &account(Bundle::ControlPlane)]
    {
        let controller = bed.server.client_as(user, &["system:masters"]).await?;
        assert_eq!(refusal(&controller, &host).await?, None, "{user}");
    }
    // The vSphere provider deletes its credentials with the cluster.
    let provider =
        bed.server.client_as("system:serviceaccount:capv-system:capv-manager", &["system:masters"]).await?;
    let mut credentials = object("v1", "Secret", namespace, "vcenter");
    credentials["metadata"]["labels"] = json!({LABEL: "true"});
    bed.apply(credentials.clone()).await?;
    until_refused(bed, &credentials).await?;
    assert_eq!(refusal(&provider, &credentials).await?, None);
    // The AWS provider deletes the machines of a pool, and is not known by name.
    let mut metadata = owned_by("AWSMachinePool");
    metadata["labels"] = json!({CLUSTER_NAME: NAME});
    let of_pool = create("RemoteMachine", "of-pool", metadata).await?;
    assert_eq!(refusal(&bed.admin, &of_pool).await?, None);
    // What clusterctl has deleted protects nothing any more, although a finalizer keeps it.
    let cluster = object("cluster.x-k8s.io/v1beta2", "Cluster", namespace, NAME);
    let (clusters, kept) =
        (api(&bed.admin, &cluster), json!({"metadata": {"finalizers": ["example.com/a"]}}));
    clusters.patch(NAME, &PatchParams::default(), &Patch::Merge(kept)).await?;
    clusters.delete(NAME, &DeleteParams::background()).await?;
    eventually("the host can go", || async { Ok(refusal(&bed.admin, &host).await?.is_none()) }).await
}

async fn p_55_a_time_to_live_that_is_over_is_refused(bed: &Bed) -> Result<()> {
    let reference =
        json!({"apiGroup": "controlplane.cluster.x-k8s.io", "kind": "K0sControlPlane", "name": "a"});
    let mut trial = object("cluster.x-k8s.io/v1beta2", "Cluster", "other", "trial");
    trial["spec"] = json!({"controlPlaneRef": reference});
    // A move or a restore creates it like this.
    trial["metadata"]["annotations"] = json!({"k0smotron.io/delete-after": "1s"});
    bed.apply(trial.clone()).await?;
    tokio::time::sleep(std::time::Duration::from_secs(3)).await;
    let annotate = |cluster: &str, namespace: &str, time: &str| {
        let annotation = format!("k0smotron.io/delete-after={time}");
        let args = ["annotate", cluster, "-n", namespace, &annotation, "--overwrite", "--dry-run=server"];
        bed.server.kubectl(&args).err().map(|error| error.to_string())
    };
    for (cluster, namespace, time, is_refused) in [
        ("clusters.k0smotron.io/shop", "other", "1s", true),
        ("clusters.k0smotron.io/shop", "other", "8h", false),
        ("clusters.k0smotron.io/shop", "other", "0s", false),
        ("clusters.k0smotron.io/shop", "other", "soon", false),
        ("clusters.cluster.x-k8s.io/trial", "other", "2s", true),
        // It would count when the protection is lifted.
        ("clusters.cluster.x-k8s.io/my-cluster", "hcp", "1s", true),
    ] {
        let refusal = annotate(cluster, namespace, time);
        assert_eq!(refusal.is_some(), is_refused, "{cluster} {time}: {refusal:?}");
        if let Some(refusal) = refusal {
            let (_, remedy) =
                refusal.split_once(&format!("for {time} from now, set ")).context(refusal.clone())?;
            assert_eq!(annotate(cluster, namespace, remedy.trim()), None);
            assert!(!cluster.ends_with("trial") || remedy.trim() == "0h1m", "{refusal}");
        }
    }
    trial["metadata"]["labels"] = json!({"other": "edit"});
    bed.apply(trial.clone()).await?;
    trial["metadata"]["annotations"] = json!({"k0smotron.io/delete-after": "2s"});
    let applied = bed.apply(trial).await;
    assert!(applied.is_err_and(|error| format!("{error:#}").contains("2s is over")));
    Ok(())
}

async fn p_56_the_label_on_a_control_plane_protects_its_cluster(bed: &Bed) -> Result<()> {
    a_prune_deletes_nothing(bed, "in-pods", HOSTED, "K0smotronControlPlane").await?;
    a_prune_deletes_nothing(bed, "on-machines", ON_MACHINES, "K0sControlPlane").await?;

    let all = protected_by(bed, "mill", HOSTED, "K0smotronControlPlane").await?;
    let cluster = all.iter().find(|it| it["kind"] == "Cluster").unwrap();
    let mut neighbour = cluster.clone();
    k0s::merge(
        &mut neighbour,
        json!({"metadata": {"name": "b"}, "spec": {"controlPlaneRef": {"name": "b"}}}),
    );
    bed.apply(neighbour.clone()).await?;
    assert_eq!(refusal(&bed.admin, &neighbour).await?, None);
    // The manager would delete it when its time to live is over.
    let manager = bed.server.client_as(&account(Bundle::Everything), &["system:masters"]).await?;
    follow(bed, &refusal(&manager, cluster).await?.context("not refused")?)?;
    eventually("it is lifted", || async { Ok(refusal(&bed.admin, cluster).await?.is_none()) }).await?;

    let mut owner = owned_by("K0smotronControlPlane")["ownerReferences"].take();
    owner[0]["name"] = cluster["spec"]["controlPlaneRef"]["name"].clone();
    bed.create_hosted("mill", NAME, json!({LABEL: "true"})).await?;
    let adoption = Patch::Merge(json!({"metadata": {"ownerReferences": owner}}));
    bed.hosted("mill").patch(NAME, &PatchParams::default(), &adoption).await?;
    until_refused(bed, cluster).await
}

async fn p_57_a_key_goes_neither_with_a_foreign_owner_nor_with_its_namespace(bed: &Bed) -> Result<()> {
    let namespace = namespace_named("vault");
    bed.apply(namespace.clone()).await?;
    let mut key = object("v1", "Secret", "vault", "backup-key");
    key["metadata"]["labels"] = json!({LABEL: "true"});
    // The first has the label, and the second is a part of a protected cluster.
    for secret in [&key, &secret("hcp", NAME, "sa")] {
        for (owner, is_refused) in [("ExternalSecret", true), ("Cluster", false)] {
            let mut secret = secret.clone();
            secret["metadata"]["ownerReferences"] = owned_by(owner)["ownerReferences"].take();
            bed.apply(secret.clone()).await?;
            for user in [COLLECTOR, "system:kube-controller-manager"] {
                let collector = bed.server.client_as(user, &["system:masters"]).await?;
                assert_eq!(refusal(&collector, &secret).await?.is_some(), is_refused, "{user}: {secret}");
            }
        }
    }
    until_refused(bed, &namespace).await?;
    follow(bed, &refusal(&bed.admin, &namespace).await?.context("not refused")?)?;
    eventually("it is lifted", || async { Ok(refusal(&bed.admin, &namespace).await?.is_none()) }).await?;

    // A deletion that has begun must end.
    api(&bed.admin, &namespace).delete("vault", &DeleteParams::background()).await?;
    let foreign = Patch::Merge(json!({"metadata": {
        "labels": {LABEL: "true"}, "ownerReferences": owned_by("ExternalSecret")["ownerReferences"],
    }}));
    api(&bed.admin, &key).patch(name(&key), &PatchParams::default(), &foreign).await?;
    let emptier = bed.server.client_as("system:kube-controller-manager", &["system:masters"]).await?;
    eventually("the key can go", || async { Ok(refusal(&emptier, &key).await?.is_none()) }).await
}

async fn p_58_the_key_of_the_label_is_refused_as_an_annotation(bed: &Bed) -> Result<()> {
    let mut all = example_files::objects(HOSTED)?;
    all.retain(|it| ["Cluster", "K0smotronControlPlane", "Secret"].iter().any(|kind| it["kind"] == *kind));
    let mut hosted = object("k0smotron.io/v1beta2", "Cluster", "", NAME);
    hosted["spec"] = json!({});
    for it in all.into_iter().chain([hosted]) {
        let apply = async |name: &str, metadata: Value| {
            let mut it = it.clone();
            it["metadata"] = json!({"name": name, "namespace": "other"});
            k0s::merge(&mut it["metadata"], metadata);
            bed.apply(it).await.map_err(|error| format!("{error:#}"))
        };
        let annotations = json!({LABEL: "true"});
        // At the creation, and as an edit.
        for _ in 0..2 {
            let refused = apply("new", json!({"annotations": annotations})).await;
            assert!(refused.is_err_and(|it| it.contains("move it to metadata.labels")), "{it}");
            assert_eq!(apply("new", json!({})).await, Ok(()));
        }
        for (name, mut metadata) in [
            ("moved", json!({"finalizers": ["example.com/a"]})),
            ("restored", json!({"labels": {"velero.io/restore-name": "a"}})),
            ("restored", json!({"labels": {"other": "edit"}})),
            ("both", json!({"labels": {LABEL: "true"}})),
        ] {
            metadata["annotations"] = annotations.clone();
            assert_eq!(apply(name, metadata).await, Ok(()), "{name}");
        }
    }
    Ok(())
}

async fn what_a_vanished_namespace_has_left_can_be_deleted(bed: &Bed) -> Result<()> {
    let (namespace, ca) = (namespace_named("forced"), secret("forced", NAME, "ca"));
    let mut cluster = object("cluster.x-k8s.io/v1beta2", "Cluster", "forced", NAME);
    cluster["spec"] = json!({"paused": true});
    for it in [&namespace, &ca, &cluster] {
        bed.apply(it.clone()).await?;
    }
    let namespaces = api(&bed.admin, &namespace);
    namespaces.delete("forced", &DeleteParams::background()).await?;
    let mut forced = namespaces.get("forced").await?;
    forced.data["spec"]["finalizers"] = json!([]);
    namespaces.replace_subresource("finalize", "forced", &PostParams::default(), &forced).await?;
    assert!(namespaces.get_opt("forced").await?.is_none());
    // The policies read namespaces from a cache.
    tokio::time::sleep(std::time::Duration::from_secs(2)).await;
    for it in [&ca, &cluster] {
        api(&bed.admin, it).delete(name(it), &DeleteParams::background()).await?;
    }
    Ok(())
}

async fn the_namespace_of_the_manager_is_protected_too(bed: &Bed) -> Result<()> {
    assert_eq!(refusal(&bed.admin, &namespace_named(NAMESPACE)).await?, None);
    bed.create_hosted(NAMESPACE, "near", json!({LABEL: "true"})).await?;
    until_refused(bed, &namespace_named(NAMESPACE)).await
}

async fn r_63_neither_end_of_a_lent_host_can_be_freed_for_a_move(bed: &Bed) -> Result<()> {
    let host = json!({"pool": "p", "machine": {"address": "a", "sshKeyRef": {"name": "key"}}});
    for (kind, name, spec, loan, is_refused) in [
        ("RemoteMachine", "guest", json!({"pool": "p", "poolNamespace": "platform"}), None, true),
        ("RemoteMachine", "at-home", json!({"pool": "p", "poolNamespace": "other"}), None, false),
        ("PooledRemoteMachine", "lent", host.clone(), Some("{}"), true),
        ("PooledRemoteMachine", "free", host, None, false),
    ] {
        let mut it = object("infrastructure.cluster.x-k8s.io/v1beta2", kind, "other", name);
        it["spec"] = spec;
        if let Some(loan) = loan {
            it["metadata"]["annotations"]["k0smotron.io/loan"] = loan.into();
        }
        let mut blocked = it.clone();
        blocked["metadata"]["annotations"]["clusterctl.cluster.x-k8s.io/block-move"] = "".into();
        bed.apply(blocked).await?;
        let answer = bed.apply(it).await.map_err(|error| format!("{error:#}"));
        assert_eq!(
            answer.map_err(|it| it.contains("the host is lent")).err(),
            is_refused.then_some(true),
            "{name}"
        );
    }
    Ok(())
}

fn object(version: &str, kind: &str, namespace: &str, name: &str) -> Value {
    json!({"apiVersion": version, "kind": kind, "metadata": {"name": name, "namespace": namespace}})
}

fn namespace_named(name: &str) -> Value {
    json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}})
}

fn secret(namespace: &str, cluster: &str, purpose: &str) -> Value {
    let mut secret = object("v1", "Secret", namespace, &format!("{cluster}-{purpose}"));
    secret["metadata"]["labels"] = json!({CLUSTER_NAME: cluster});
    secret
}

fn owned_by(kind: &str) -> Value {
    let version =
        if kind == "ExternalSecret" { "external-secrets.io/v1" } else { "cluster.x-k8s.io/v1beta2" };
    let owner = json!({"apiVersion": version, "kind": kind, "name": "a", "uid": "1", "controller": true});
    json!({"labels": {CLUSTER_NAME: NAME}, "ownerReferences": [owner]})
}

fn name(object: &Value) -> &str {
    object["metadata"]["name"].as_str().unwrap()
}

fn api(client: &Client, object: &Value) -> Api<DynamicObject> {
    let version = object["apiVersion"].as_str().unwrap();
    let (group, version) = version.split_once('/').unwrap_or(("", version));
    let kind =
        ApiResource::from_gvk(&GroupVersionKind::gvk(group, version, object["kind"].as_str().unwrap()));
    match object["metadata"]["namespace"].as_str() {
        Some(namespace) => Api::namespaced_with(client.clone(), namespace, &kind),
        None => Api::all_with(client.clone(), &kind),
    }
}

fn dry() -> DeleteParams {
    DeleteParams { dry_run: true, ..DeleteParams::background() }
}

/// Why the object cannot be deleted. It stays in any case.
async fn refusal(client: &Client, object: &Value) -> Result<Option<String>> {
    match api(client, object).delete(name(object), &dry()).await {
        Err(kube::Error::Api(status)) if status.code == 403 => Ok(Some(status.message.clone())),
        other => Ok(other.map(|_| None)?),
    }
}

/// The API server takes a moment to load policies, and half a minute to find a new kind.
async fn until_refused(bed: &Bed, object: &Value) -> Result<()> {
    eventually(&format!("the deletion of {} is refused", name(object)), || async {
        Ok(refusal(&bed.admin, object).await?.is_some())
    })
    .await
}

/// Runs the last command in a refusal.
fn follow(bed: &Bed, refusal: &str) -> Result<()> {
    println!("{refusal}");
    let command = refusal.rsplit('`').nth(1).and_then(|it| it.strip_prefix("kubectl "));
    bed.server.kubectl(&command.context(refusal.to_owned())?.split(' ').collect::<Vec<_>>()).map(drop)
}
