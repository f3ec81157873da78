//! Velero's server with its plugin for S3. It has no node agent, so it saves no volumes.

use std::fs;

use anyhow::Result;
use serde_json::json;
use testbed::process::Guard;
use testbed::s3;
use tools::Tool;

use crate::platform::{install_crds, namespace, program};
use crate::recovery::store::Store;
use crate::support::{Kind, TIMEOUT, TestRun, manual};

pub const BUCKET: &str = "velero";
const LOCATION: Kind = ("velero.io", "v1", "BackupStorageLocation", "backupstoragelocations");

pub async fn follow_the_manual(run: &TestRun, store: &Store, heading: &str) -> Result<()> {
    during(run, store, &manual::blocks("docs/operate/move.md", heading, "sh run")?).await
}

/// Installs Velero, and runs it for as long as these commands take.
pub async fn during(run: &TestRun, store: &Store, commands: &str) -> Result<()> {
    let _server = start(&run.within("velero", run.bed.k0s.clone())?, store).await?;
    tokio::time::timeout(TIMEOUT, manual::shell(run, &run.folder("home")?, &[Tool::Velero], commands)).await?
}

async fn start(run: &TestRun, store: &Store) -> Result<Guard> {
    for folder in ["v1/bases", "v2alpha1/bases"] {
        install_crds(run, Tool::Velero, folder).await?;
    }
    let config = json!({"region": s3::REGION, "s3Url": store.server.endpoint(), "s3ForcePathStyle": "true", "checksumAlgorithm": ""});
    let location = json!({
        "apiVersion": "velero.io/v1", "kind": LOCATION.2, "metadata": {"name": "default", "namespace": run.namespace},
        "spec": {"provider": "aws", "default": true, "objectStorage": {"bucket": BUCKET}, "config": config},
    });
    run.apply(&[namespace(&run.namespace), location]).await?;
    // Every restore reads the image of its helper from this Deployment.
    let labels = json!({"app": "velero"});
    let pod = json!({"metadata": {"labels": labels}, "spec": {"containers": [{"name": "velero", "image": "testbed.local/velero:1"}]}});
    run.apply(&[json!({
        "apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "velero", "namespace": run.namespace},
        "spec": {"replicas": 0, "selector": {"matchLabels": labels}, "template": pod},
    })]).await?;
    let (folder, plugins) = (run.folder("velero")?, run.folder("velero/plugins")?);
    fs::copy(tools::path(Tool::VeleroPluginForAws)?, plugins.join("aws"))?;
    let server = program(run, Tool::Velero)?
        .args([
            "server",
            "--metrics-address=127.0.0.1:0",
            "--profiler-address=",
            "--plugin-dir",
            &plugins.to_string_lossy(),
        ])
        .env("AWS_ACCESS_KEY_ID", s3::ACCESS_KEY)
        .env("AWS_SECRET_ACCESS_KEY", s3::SECRET_KEY)
        .start(&folder)?;
    let is_settled = |it: &serde_json::Value| it["status"]["phase"] == "Available" || !server.is_alive();
    run.until(LOCATION, "default", "it is Available", is_settled).await?;
    server.check().map(|()| Guard(server))
}
