//! Images by digest from a registry with a password. It belongs to the long run, because they take a while to push.
//!
//! Scenario `private-images`.

use anyhow::{Result, ensure};
use e2e::images;
use serde_json::json;
use testbed::registry::{PASSWORD, Registry, USER};

use crate::support::{CLUSTER, TestRun, condition, eventually, hosted, hosted_ready, pods};

pub const NAME: &str = "private-images";

pub async fn run_with_a_pull_secret(run: &TestRun) -> Result<()> {
    let registry = Registry::with_password(&run.folder(NAME)?).await?;
    let (cluster, address) = (&run.bed.cluster, registry.address());
    cluster.redirect(&address, &format!("http://{address}"))?;
    let push = |image: &str, name: &str| {
        let name = format!("{address}/{name}");
        anyhow::Ok(format!("{name}@{}", cluster.push(image, &name, &format!("{USER}:{PASSWORD}"))?))
    };
    let etcd = push(images::ETCD, "etcd:v3.7.1")?;
    let k0s = push(&images::k0s_name(run.version()), "k0s:any")?.replace(":any", "");
    let mut spec = json!({
        "version": run.version(), "image": k0s, "service": {"type": "ClusterIP"},
        "storage": {"etcd": {"image": etcd, "autoDeletePVCs": true}},
    });
    run.apply(&[hosted(NAME, &spec)]).await?;
    eventually("the condition has the words of the kubelet", || async {
        let observed = run.get(CLUSTER, NAME).await?;
        Ok(condition(&observed, "Available")
            .is_some_and(|(_, _, message)| message.contains("401 Unauthorized")))
    })
    .await?;

    let login = json!({"auths": {&address: {"username": USER, "password": PASSWORD}}});
    let secret = json!({
        "apiVersion": "v1", "kind": "Secret", "metadata": {"name": NAME, "namespace": "default"},
        "type": "kubernetes.io/dockerconfigjson", "stringData": {".dockerconfigjson": login.to_string()},
    });
    spec["podTemplate"] = json!({"spec": {"imagePullSecrets": [{"name": NAME}]}});
    run.apply(&[secret, hosted(NAME, &spec)]).await?;
    hosted_ready(run, NAME, 1, 1).await?;
    let version = &run.get(CLUSTER, NAME).await?["status"]["version"];
    ensure!(version == run.version(), "status.version is {version}");
    for pod in pods(run, NAME).await? {
        let image = &json!(pod.spec)["containers"][0]["image"];
        ensure!(image.as_str().is_some_and(|image| image.contains("@sha256:")), "{image}");
    }
    run.log("k0s and etcd run from images by digest, from a registry with a password");
    run.delete(CLUSTER, NAME).await?;
    cluster.kubectl(&["delete", "secret", NAME]).map(drop)
}
