//! What the Snapshot before a deletion needs outlasts a prune in the foreground (H-161, H-162), with the real garbage
//! collector. No pod runs, so the test stores the Snapshot.

use std::time::Duration;

use anyhow::{Context as _, Result};
use api::backup::SNAPSHOT_BEFORE_DELETION as LABEL;
use manager::bundle::{self, Bundle, IMAGE};
use serde_json::{Value, json};
use testbed::control_plane::ControlPlaneOptions;

use crate::bed::{Bed, account, eventually};

const HERE: &str = "shop";
const SECRETS: [&str; 2] = ["secret/key", "secret/store"];
const ACCOUNT: &str = "serviceaccount/k0smotron-backup";
const CORE: &str = "clusters.cluster.x-k8s.io/metal";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow; run sudo hack/test long"]
async fn long_run_h161_h162_a_prune_in_the_foreground_waits_for_its_snapshot() -> Result<()> {
    let bed =
        Bed::bare(ControlPlaneOptions { controller_manager: true, ..ControlPlaneOptions::default() }).await?;
    bed.install_cluster_api().await?;
    bed.install(&bundle::objects(Bundle::Everything, IMAGE)?).await?;
    bed.namespace(HERE).await?;
    hosted(&bed).await?;
    on_machines(&bed).await?;
    assert_eq!(bed.forbidden(&account(Bundle::Everything))?, [""; 0]);
    Ok(())
}

async fn hosted(bed: &Bed) -> Result<()> {
    let manager = bed.manager("hosted", Bundle::Everything, &[])?;
    create_secrets(bed).await?;
    bed.apply(object("v1", "ServiceAccount", "k0smotron-backup", json!({}))).await?;
    let claim =
        json!({"spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}});
    let spec = json!({
        "version": "v1.36.3+k0s.2", "service": {"type": "ClusterIP"}, "storage": {"type": "kine"},
        "persistence": {"type": "pvc", "persistentVolumeClaim": claim}, "backup": backup(),
    });
    bed.apply(object("k0smotron.io/v1beta2", "Cluster", "a", json!({"spec": spec}))).await?;
    until(bed, "pod/kmc-a-0", Value::is_object).await?;
    let ready = json!({"type": "Ready", "status": "True", "lastTransitionTime": "2026-01-01T00:00:00Z"});
    let status = json!({"status": {"phase": "Running", "conditions": [ready]}});
    kubectl(bed, &["patch", "pod/kmc-a-0", "--subresource=status", "-p", &status.to_string()])?;
    until(bed, "kmc/a", |it| it["status"]["version"].is_string()).await?;
    until_secrets_are_held(bed).await?;

    until(bed, ACCOUNT, |it| it["metadata"]["finalizers"].is_array()).await?;

    // A Secret can be replaced, and is then held again.
    kubectl(bed, &["delete", SECRETS[0], "--timeout=1m"])?;
    create_secrets(bed).await?;
    until_secrets_are_held(bed).await?;

    drop(manager);
    kubectl(
        bed,
        &["delete", "--cascade=foreground", "--wait=false", ACCOUNT, SECRETS[0], SECRETS[1], "kmc/a"],
    )?;
    until_collector_is_refused(bed, "statefulsets").await?;
    let _manager = bed.manager("hosted-again", Bundle::Everything, &[])?;
    let find = [
        "get",
        "snapshots.k0smotron.io",
        "-l",
        "k0smotron.io/snapshot-trigger=before-deletion",
        "-o",
        "name",
    ];
    eventually("a Snapshot is requested", || async { Ok(!kubectl(bed, &find)?.trim().is_empty()) }).await?;
    // Longer than a Secret waits for a cluster that stays.
    tokio::time::sleep(Duration::from_secs(12)).await;
    stay(bed, &["pod/kmc-a-0", "statefulset/kmc-a", "secret/a-ca", "configmap/kmc-a-data"])?;
    for name in SECRETS.into_iter().chain([ACCOUNT]) {
        assert!(get(bed, name)?.is_object(), "{name}");
    }
    kubectl(bed, &["create", "token", "k0smotron-backup"])?;

    let stored = json!({"spec": {"stored": {
        "format": 1, "s3": backup()["s3"], "encryptionSecretName": "key", "path": "a.age", "sha256": "0".repeat(64),
        "size": 1, "storage": "sqlite", "version": "v1.36.3+k0s.2", "dataID": "a", "sealedKeys": "a",
    }}});
    kubectl(bed, &["patch", kubectl(bed, &find)?.trim(), "--type=merge", "-p", &stored.to_string()])?;
    for name in ["kmc/a", "secret/a-ca", ACCOUNT].into_iter().chain(SECRETS) {
        until(bed, name, Value::is_null).await?;
    }
    Ok(())
}

/// The manager has to set the holds. Its decisions about Machines have tests of their own.
async fn on_machines(bed: &Bed) -> Result<()> {
    const CONTROL_PLANE: &str = "k0scontrolplane/metal";
    let manager = bed.manager("machines", Bundle::Everything, &[])?;
    create_secrets(bed).await?;
    let version = |group: &str| format!("{group}cluster.x-k8s.io/v1beta2");
    let reference = |group: &str, kind: &str| json!({"apiGroup": format!("{group}.cluster.x-k8s.io"), "kind": kind, "name": "metal"});
    let owned = |owner: &str, spec: Value| -> Result<Value> {
        let it = get(bed, owner)?;
        // As with Cluster API. Otherwise the collector may end the owner's deletion before it has looked at this object.
        let owner = json!({
            "apiVersion": it["apiVersion"], "kind": it["kind"], "name": "metal", "uid": it["metadata"]["uid"],
            "blockOwnerDeletion": true,
        });
        Ok(json!({"metadata": {"ownerReferences": [owner]}, "spec": spec}))
    };
    let spec = json!({"controlPlaneRef": reference("controlplane", "K0sControlPlane")});
    let cluster = json!({"metadata": {"finalizers": ["cluster.cluster.x-k8s.io"]}, "spec": spec});
    bed.apply(object(&version(""), "Cluster", "metal", cluster)).await?;
    let spec = json!({
        "version": "v1.36.3+k0s.2", "k0sConfigSpec": {"args": ["--enable-worker"]}, "backup": backup(),
        "machineTemplate": {"spec": {"infrastructureRef": reference("infrastructure", "RemoteMachineTemplate")}},
    });
    bed.apply(object(&version("controlplane."), "K0sControlPlane", "metal", owned(CORE, spec)?)).await?;
    until(bed, CONTROL_PLANE, |it| it["metadata"]["finalizers"].is_array()).await?;
    until_secrets_are_held(bed).await?;
    drop(manager);

    let host = reference("infrastructure", "RemoteMachine");
    let machine =
        json!({"clusterName": "metal", "bootstrap": {"dataSecretName": "a"}, "infrastructureRef": host});
    for (group, kind, owner, spec) in [
        ("", "Machine", CONTROL_PLANE, machine),
        ("infrastructure.", "RemoteMachine", "machine/metal", json!({"pool": "a"})),
        (
            "infrastructure.",
            "RemoteCluster",
            CORE,
            json!({"controlPlaneEndpoint": {"host": "127.0.0.1", "port": 1}}),
        ),
    ] {
        bed.apply(object(&version(group), kind, "metal", owned(owner, spec)?)).await?;
    }
    // The collector goes on to the Machine only if it knows it when it deletes the control plane.
    tokio::time::sleep(Duration::from_secs(5)).await;
    kubectl(bed, &["delete", "--cascade=foreground", "--wait=false", CORE])?;
    until_collector_is_refused(bed, "machines")
        .await
        .with_context(|| format!("{:?}", get(bed, "machine/metal")))?;
    until_collector_is_refused(bed, "remoteclusters").await?;
    let parts = ["machine/metal", "remotemachine/metal", "remotecluster/metal"];
    stay(bed, &parts)?;

    kubectl(bed, &["annotate", CONTROL_PLANE, "k0smotron.io/skip-snapshot=deletion"])?;
    let _manager = bed.manager("machines-again", Bundle::Everything, &[])?;
    until(bed, CONTROL_PLANE, |it| it["metadata"]["labels"][LABEL].is_null()).await?;
    // As Cluster API would.
    kubectl(bed, &["patch", CORE, "--type=merge", "-p", r#"{"metadata": {"finalizers": null}}"#])?;
    until(bed, "remotecluster/metal", Value::is_null).await?;
    until(bed, SECRETS[0], |it| it["metadata"]["finalizers"].is_null()).await
}

fn backup() -> Value {
    let s3 = json!({"bucket": "b", "endpoint": "http://127.0.0.1:1", "secretName": "store"});
    json!({"encryptionSecretName": "key", "s3": s3})
}

fn object(version: &str, kind: &str, name: &str, rest: Value) -> Value {
    let mut object =
        json!({"apiVersion": version, "kind": kind, "metadata": {"namespace": HERE, "name": name}});
    k0s::merge(&mut object, rest);
    object
}

async fn create_secrets(bed: &Bed) -> Result<()> {
    let credentials = json!({"AWS_ACCESS_KEY_ID": "a", "AWS_SECRET_ACCESS_KEY": "b"});
    for (name, data) in [("key", json!({"identity": "a"})), ("store", credentials)] {
        bed.apply(object("v1", "Secret", name, json!({"stringData": data}))).await?;
    }
    Ok(())
}

async fn until_secrets_are_held(bed: &Bed) -> Result<()> {
    for secret in SECRETS {
        until(bed, secret, |it| it["metadata"]["finalizers"].is_array()).await?;
    }
    Ok(())
}

async fn until_collector_is_refused(bed: &Bed, plural: &str) -> Result<()> {
    eventually(&format!("the garbage collector is refused for {plural}"), || async {
        // The audit log leaves out what Kubernetes itself requests.
        let parts =
            ["apiserver_request_total{code=\"403\"", &format!("resource=\"{plural}\""), "verb=\"DELETE\""];
        let metrics = kubectl(bed, &["get", "--raw=/metrics"])?;
        Ok(metrics.lines().any(|line| parts.iter().all(|part| line.contains(part))))
    })
    .await
}

fn stay(bed: &Bed, names: &[&str]) -> Result<()> {
    for name in names {
        let found = get(bed, name)?;
        assert!(found.is_object() && found["metadata"]["deletionTimestamp"].is_null(), "{name} is deleted");
    }
    Ok(())
}

fn kubectl(bed: &Bed, args: &[&str]) -> Result<String> {
    bed.server.kubectl(&[&["-n", HERE], args].concat())
}

/// Null if it does not exist.
fn get(bed: &Bed, name: &str) -> Result<Value> {
    let text = kubectl(bed, &["get", name, "--ignore-not-found", "-o", "json"])?;
    Ok(if text.trim().is_empty() { Value::Null } else { serde_json::from_str(&text)? })
}

async fn until(bed: &Bed, name: &str, desired: impl Fn(&Value) -> bool) -> Result<()> {
    let result = eventually(name, || async { Ok(desired(&get(bed, name)?)) }).await;
    result.with_context(|| format!("{:#}", get(bed, name).unwrap_or_default()))
}
