//! Pods of the image with shared binaries run them from the image, whatever another image has left on their volume (H-95).
//!
//! Scenario `unpacked`. Run it through its stage.

use anyhow::{Result, ensure};
use e2e::{images, unpacked};
use serde_json::json;

use crate::storage::{read, write};
use crate::support::{
    CLUSTER, POD, TestRun, WITHOUT_NODES, answer, eventually, hosted, hosted_ready, kubectl, name,
};

pub const NAME: &str = "unpacked";

const ITS_POD: &str = "kmc-unpacked-0";

/// The binaries that k0s has copied to the volume of a pod. Links are not listed.
async fn copies(run: &TestRun, pod: &str) -> Result<String> {
    const LIST: &str = "cd /var/lib/k0s/bin; find . -type f; test -f kube-apiserver";
    kubectl(&run.kubeconfig(), &["exec", pod, "-c", "controller", "--", "sh", "-ec", LIST]).await
}

async fn shares_its_binaries(run: &TestRun, pod: &str, version: &str) -> Result<()> {
    let image = &run.get(POD, pod).await?["spec"]["containers"][0]["image"];
    ensure!(*image == unpacked::name(version), "{pod} has the image {image}");
    let copies = copies(run, pod).await?;
    ensure!(copies.trim().is_empty(), "{pod} has copies of its own: {copies}");
    Ok(())
}

pub async fn all_pods_share_their_binaries(run: &TestRun) -> Result<()> {
    let pods = run.list(POD, "app.kubernetes.io/component=control-plane").await?;
    let pods: Vec<_> = pods.iter().filter(|pod| pod["metadata"]["deletionTimestamp"].is_null()).collect();
    ensure!(!pods.is_empty(), "no control plane has a pod");
    for pod in &pods {
        shares_its_binaries(run, name(pod), run.version()).await?;
    }
    run.log(&format!("all {} control plane pods run the binaries of their image", pods.len()));
    Ok(())
}

pub async fn a_volume_moves_between_the_images(run: &TestRun) -> Result<()> {
    ensure!(unpacked::is_selected(), "the managers lack the setting; run hack/test unpacked");
    let next = run.next_version()?;
    images::import_k0s(&run.bed.cluster, &next)?;
    let pvc =
        json!({"spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}});
    let spec = json!({"version": run.version(), "storage": {"type": "kine"}, "controlPlaneFlags": [WITHOUT_NODES],
        "persistence": {"type": "pvc", "autoDeletePVCs": true, "persistentVolumeClaim": pvc}});
    run.apply(&[hosted(NAME, &spec)]).await?;
    hosted_ready(run, NAME, 1, 0).await?;
    shares_its_binaries(run, ITS_POD, run.version()).await?;
    write(run, NAME).await?;
    run.log("a new cluster runs the binaries of its image");

    change(run, &images::k0s_name(run.version()), run.version()).await?;
    ensure!(copies(run, ITS_POD).await?.contains("kube-apiserver"), "the official image has made no copies");
    run.log("the official image has replaced the links by copies");

    change(run, &unpacked::name(&next.version), &next.version).await?;
    shares_its_binaries(run, ITS_POD, &next.version).await?;
    let note = answer("the cluster answers", || read(run, NAME)).await?;
    ensure!(note.as_deref() == Some(NAME), "the cluster has lost what was written: {note:?}");
    run.log("an update to the image with shared binaries has removed the copies of the former version");
    run.delete(CLUSTER, NAME).await
}

async fn change(run: &TestRun, image: &str, version: &str) -> Result<()> {
    run.patch(CLUSTER, NAME, json!({"spec": {"image": image, "version": version}})).await?;
    eventually(&format!("the pod has {image}"), || async {
        Ok(run.get(POD, ITS_POD).await?["spec"]["containers"][0]["image"] == image)
    })
    .await?;
    hosted_ready(run, NAME, 1, 0).await
}
