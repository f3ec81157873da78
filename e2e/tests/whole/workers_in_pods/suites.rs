//! What test suites expect of a cluster with workers, whether it is new or a spare.

use std::time::Instant;

use anyhow::{Result, ensure};
use testbed::image::BUSYBOX;
use testbed::registry::Registry;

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
    user.output(&["up", NAME, "--workers=1", "--ttl=1h"]).await?;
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
    let recipe = ["--workers=1", "--load", &archive.to_string_lossy()];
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

/// The chart is the one that `helm create` writes.
pub async fn helms_own_chart_passes(run: &TestRun, user: &PlugIn<'_>, registry: &Registry) -> Result<()> {
    registry.mirror(&e2e::mirrored::nginx("docker.io/library/nginx:1.16.0")?.build_cached()?)?;
    registry.mirror(&e2e::images::with_busybox("docker.io/library/busybox:latest")?.build_cached()?)?;
    let script = r#"cd "$(mktemp -d)"; "$0" create demo
        "$0" install demo ./demo --namespace demo --create-namespace --wait
        "$0" test demo --namespace demo --logs
        "$0" uninstall demo --namespace demo --wait
        kubectl delete namespace demo --timeout=1m"#;
    let helm = super::tutorial::helm()?;
    let printed =
        user.output(&["up", "--workers=1", "--", "sh", "-ec", script, &helm.to_string_lossy()]).await?;
    ensure!(printed.contains("Succeeded") && printed.contains("uninstalled"), "{printed}");
    run.log(&printed);
    Ok(())
}
