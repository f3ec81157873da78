//! What test suites expect of a cluster with workers, whether it is new or a spare.

use std::time::Instant;

use anyhow::{Result, ensure};
use e2e::pod_workers::IMAGE;
use testbed::image::BUSYBOX;

use crate::recovery::snapshots::uids;
use crate::support::{CLUSTER, PlugIn, TestRun, answer, eventually, kubectl};

const DELETES_A_NAMESPACE: &str = "kubectl delete --timeout=20s $(kubectl create -o name -f - <<END
{\"apiVersion\": \"v1\", \"kind\": \"Namespace\", \"metadata\": {\"generateName\": \"trial-\"}}
END
)";

/// H-171.
pub async fn namespaces_are_deleted_as_workers_come_and_go(run: &TestRun, user: &PlugIn<'_>) -> Result<()> {
    const NAME: &str = "metrics";
    let inside = async |script: &str| user.output(&["connect", NAME, "--", "sh", "-ec", script]).await;
    user.output(&["up", NAME, "--workers=1", "--ttl=1h", "--image", IMAGE]).await?;
    let before = uids(run, "pods", NAME).await?;
    inside(DELETES_A_NAMESPACE).await?;
    run.log(&answer("kubectl top works", || inside("kubectl top nodes")).await?);
    inside(DELETES_A_NAMESPACE).await?;

    kubectl(&run.kubeconfig(), &["delete", "statefulset", "metrics-worker", "--cascade=foreground"]).await?;
    inside("kubectl delete nodes --all").await?;
    let began = Instant::now();
    answer("a namespace is deleted without Nodes", || inside(DELETES_A_NAMESPACE)).await?;
    run.log(&format!("{:.0?} after the last Node has left, a namespace is deleted", began.elapsed()));
    ensure!(uids(run, "pods", NAME).await? == before, "a pod of the control plane was replaced");
    user.output(&["down", NAME]).await.map(drop)
}

/// H-173.
pub async fn a_spare_has_the_keepers_images(run: &TestRun, user: &PlugIn<'_>) -> Result<()> {
    let archive = testbed::image::busybox()?;
    let recipe = ["--workers=1", "--image", IMAGE, "--load", &archive.to_string_lossy()];
    let mut keeper = user.command(&[&["pool", "--size=1"], &recipe[..]].concat())?.spawn()?;
    eventually("there is a spare", || async {
        Ok(run.list(CLUSTER, "k0smotron.io/spare=free").await?.len() == 1)
    })
    .await?;
    keeper.kill().await?;
    let script = format!(
        "kubectl run test --image={BUSYBOX} --image-pull-policy=Never --restart=Never --attach -- \
         -c 'nslookup kubernetes.default.svc.cluster.local'"
    );
    let began = Instant::now();
    let notes = user.ends_with(0, &[&["up"], &recipe[..], &["--", "sh", "-ec", &script]].concat()).await?.1;
    ensure!(notes.contains("is taken from the pool") && !notes.contains("Loading"), "{notes}");
    run.log(&format!("with a spare, a pod has resolved a Service after {:.1?}", began.elapsed()));
    Ok(())
}
