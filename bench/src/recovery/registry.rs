//! Backups and restores whose Jobs pull the manager's image from a registry with a password.

use std::time::Instant;

use anyhow::{Result, ensure};
use e2e::wait::answer;
use futures::future::try_join_all;
use k8s_openapi::api::core::v1::ConfigMap;
use kube::api::{DeleteParams, ListParams};
use kube::{Api, ResourceExt};
use serde_json::{Value, json};
use testbed::cluster::network::NODE_IP;
use testbed::cluster::nodes::ZONES;
use testbed::control_plane::apply;
use testbed::image::ImageBuilder;
use testbed::registry::{PASSWORD, Registry, USER};
use testbed::s3::S3;

use super::bed::Bed;
use super::subject::{NAME, Subject};
use crate::snapshot::{BUCKET, backup_to};

const LOCAL: &str = "testbed.local/private:1";
const SECRET: &str = "registry";

pub async fn back_up_and_restore(bed: &Bed, event: &str) -> Result<()> {
    let (folder, store) = (tempfile::tempdir()?, S3::for_bed()?);
    store.create_bucket(BUCKET)?;
    let registry = Registry::with_password_at(NODE_IP.parse()?, folder.path()).await?;
    let address = registry.address();
    let image = format!("{address}/k0smotron:1");
    bed.cluster.redirect(&address, &format!("http://{address}"))?;
    // It must differ from the usual image: once a kubelet has pulled one with a password, it wants that under every name.
    let (manager, archive) = (&bed.manager.program, folder.path().join("private.tar"));
    ImageBuilder::new(LOCAL)
        .program(manager, "/manager")
        .program(&manager.with_file_name("snapshot"), "/snapshot")
        .user("65532:65532")
        .build(&archive)?;
    bed.cluster.import(&archive)?;
    bed.cluster.push(LOCAL, &image, &format!("{USER}:{PASSWORD}"))?;
    apply(&bed.admin, &[pull_secret(&address, e2e::bed::NAMESPACE)]).await?;
    let result = async {
        bed.install(|pod| {
            pod["imagePullSecrets"] = json!([{"name": SECRET}]);
            pod["containers"][0]["image"] = json!(image);
            if let Some(args) = pod["containers"][0]["args"].as_array_mut() {
                args.push(format!("--snapshot-pull-secrets={SECRET}").into());
            }
        })?;
        // A restore runs where the volume is, so each node gets a cluster.
        try_join_all(ZONES.map(|zone| in_zone(bed, event, zone, &store, &address))).await
    }
    .await;
    result.and(bed.install(|_| {}))
}

async fn in_zone(bed: &Bed, event: &str, zone: &str, store: &S3, registry: &str) -> Result<()> {
    let mut subject = Subject::start(bed, event, Some([zone, zone]), json!({})).await?;
    let (secret, backup) = backup_to(store, &subject.namespace)?;
    apply(&bed.admin, &[secret, pull_secret(registry, &subject.namespace)]).await?;
    subject.patch(&json!({"backup": backup})).await?;
    // A restore is meant to lose later writes.
    subject.stop_writer().await?;
    let maps = Api::<ConfigMap>::namespaced(subject.client.clone(), "default");
    let writes = || async {
        let names = maps.list(&ListParams::default()).await?.into_iter().map(|it| it.name_any());
        Ok(names.filter(|name| name.starts_with("write-")).collect::<Vec<_>>())
    };
    let plugin = async |args: &[&str]| {
        let began = Instant::now();
        let mut command =
            tokio::process::Command::new(bed.manager.program.with_file_name("kubectl-k0smotron"));
        command.args(args).args([NAME, "-n", &subject.namespace]).env("KUBECONFIG", bed.cluster.kubeconfig());
        let out = command.kill_on_drop(true).output().await?;
        ensure!(out.status.success(), "{}", String::from_utf8_lossy(&out.stderr));
        bed.report_time(&format!("{} in zone {zone}", args[0]), began.elapsed(), "");
        Ok(())
    };
    let before = writes().await?;
    plugin(&["backup", "--to", "first"]).await?;
    maps.delete(&before[0], &DeleteParams::default()).await?;
    plugin(&["restore", "--yes", "--from", "first"]).await?;
    let after = answer("the API is back", writes).await?;
    ensure!(before.iter().all(|name| after.contains(name)), "the restore lacks acknowledged writes");
    subject.finish(true).await
}

fn pull_secret(registry: &str, namespace: &str) -> Value {
    let login = json!({"auths": {registry: {"username": USER, "password": PASSWORD}}});
    json!({
        "apiVersion": "v1", "kind": "Secret", "metadata": {"name": SECRET, "namespace": namespace},
        "type": "kubernetes.io/dockerconfigjson", "stringData": {".dockerconfigjson": login.to_string()},
    })
}
