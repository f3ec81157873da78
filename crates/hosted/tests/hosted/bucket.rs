//! Stands in for the backup controller and for the pods of Jobs. The snapshots of etcd are real, and lie in a folder.

use std::collections::BTreeMap;
use std::path::PathBuf;

use anyhow::{Context as _, Result, ensure};
use api::Snapshot;
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod, Secret};
use kube::ResourceExt as _;
use kube::api::{ListParams, Patch, PatchParams};
use serde_json::{Value, json};
use snapshot_format::task::{Action, Target, Task};
use snapshot_format::{FileKey, Hidden, Identities, Keys, PURPOSES, Pair, Report};
use testbed::control_plane::apply;
use testbed::tools::{self, Tool};

use crate::etcds::Etcds;
use crate::world::World;

/// The API address in every Snapshot.
pub const FORMER_ENDPOINT: &str = "127.0.0.8:30443";

/// Creates the two Secrets, and returns `spec.backup`.
pub async fn backup(world: &World) -> Result<Value> {
    let secret = |name: &str, data: Value| {
        let metadata = json!({"name": name, "namespace": world.namespace(), "labels": {cluster_api::names::LABEL_MOVE: ""}});
        json!({"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "stringData": data})
    };
    let credentials = json!({"AWS_ACCESS_KEY_ID": "a", "AWS_SECRET_ACCESS_KEY": "b"});
    apply(
        &world.admin,
        &[secret("key", json!({"identity": FileKey::generate()})), secret("s3", credentials)],
    )
    .await?;
    Ok(json!({"encryptionSecretName": "key", "s3": s3()}))
}

fn s3() -> Value {
    json!({"bucket": "bucket", "endpoint": "http://127.0.0.1:1", "secretName": "s3"})
}

/// Stores the Snapshots that are pending, and runs the Jobs.
pub async fn tick(world: &World, etcds: Option<&Etcds>) -> Result<()> {
    for snapshot in
        world.api::<Snapshot>().list(&ListParams::default()).await?.iter().filter(|it| it.is_pending())
    {
        store(world, etcds, &snapshot.name_any()).await?;
    }
    let pods = world.api::<Pod>();
    for pod in
        pods.list(&ListParams::default().labels(snapshot_jobs::LABEL).fields("status.phase=Pending")).await?
    {
        let task: Task = serde_json::from_str(&value(world, &pod.labels()["job-name"], "task.json").await?)?;
        if let Action::Fill { file, target: Target::Etcd { member, peer_url, token }, .. } = task.action {
            let claim = world.api::<PersistentVolumeClaim>().get(&format!("etcd-data-{member}")).await?;
            let output = tokio::process::Command::new(tools::path(Tool::HostedEtcdutl)?)
                .args(["snapshot", "restore", "--name", &member, "--initial-advertise-peer-urls", &peer_url])
                .args([
                    "--initial-cluster",
                    &format!("{member}={peer_url}"),
                    "--initial-cluster-token",
                    &token,
                ])
                .arg("--data-dir")
                .args([etcds.context("no etcd")?.volume(&claim), path(world, &file.sha256)])
                .output()
                .await?;
            ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        }
        let end = json!({"terminated": {"exitCode": 0, "message": snapshot_format::message(&Ok(Report::default()))}});
        let container = json!({"name": snapshot_jobs::CONTAINER, "ready": false, "restartCount": 0, "image": "", "imageID": "", "state": end});
        let status = json!({"status": {"phase": "Succeeded", "containerStatuses": [container]}});
        pods.patch_status(&pod.name_any(), &PatchParams::default(), &Patch::Merge(status)).await?;
    }
    Ok(())
}

async fn store(world: &World, etcds: Option<&Etcds>, name: &str) -> Result<()> {
    let id = k0s::digest(&json!([world.namespace(), name])).repeat(4);
    if let Some(etcds) = etcds {
        etcds.ctl("kmc-one-etcd-0", &["snapshot", "save", &path(world, &id).to_string_lossy()]).await?;
    }
    let mut cluster = BTreeMap::new();
    for ca in PURPOSES.into_iter().filter(|ca| etcds.is_some() || *ca != "etcd") {
        let secret = format!("one-{ca}");
        let (public, private) =
            (value(world, &secret, "tls.crt").await?, value(world, &secret, "tls.key").await?);
        cluster.insert(ca.to_owned(), Pair { public, private: Hidden::new(private) });
    }
    let identities = Identities::parse(value(world, "key", "identity").await?.as_bytes())?;
    let stored = json!({"spec": {"stored": {
        "format": 1, "s3": s3(), "encryptionSecretName": "key", "path": format!("{name}.age"), "sha256": id, "size": 1,
        "storage": if etcds.is_some() { "etcd" } else { "sqlite" }, "etcdPrefix": etcds.map(|_| "one"),
        "version": "v1.36.3+k0s.2", "dataID": world.namespace(), "endpoint": FORMER_ENDPOINT,
        "sealedKeys": identities.seal(&Keys { file: FileKey::generate(), cluster }, None, &id)?,
    }}});
    world.api::<Snapshot>().patch(name, &PatchParams::default(), &Patch::Merge(stored)).await?;
    Ok(())
}

fn path(world: &World, id: &str) -> PathBuf {
    world.server.dir().join(id)
}

async fn value(world: &World, secret: &str, key: &str) -> Result<String> {
    let mut data = world.api::<Secret>().get(secret).await?.data.unwrap_or_default();
    Ok(String::from_utf8(data.remove(key).with_context(|| format!("{secret} has no {key}"))?.0)?)
}
