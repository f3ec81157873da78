//! `kubectl k0smotron up --workers`. It belongs to the long run, because its image takes a minute to build and import.

use anyhow::{Result, ensure};
use e2e::host_images::{HostImages, rename_substitutes};
use serde_json::json;
use testbed::image::BUSYBOX;

use crate::plug_in::nothing_is_left;
use crate::support::{CLUSTER, POD, PlugIn, TestRun, answer, kubectl};

pub const NAME: &str = "workers";
const IMAGE: &str = "testbed.local/k0s-for-workers";

pub async fn run_a_deployment(shared: &TestRun) -> Result<()> {
    let run = &shared.within(NAME, shared.bed.k0s.clone())?;
    let enforce = async |level: &str| {
        let metadata = json!({"name": NAME, "labels": {"pod-security.kubernetes.io/enforce": level}});
        run.apply(&[json!({"apiVersion": "v1", "kind": "Namespace", "metadata": metadata})]).await
    };
    enforce("baseline").await?;
    run.bed.cluster.import(&e2e::images::k0s_for_workers(&run.bed.k0s, IMAGE).await?)?;
    let plug_in = &PlugIn::with_role(run, "edit").await?;
    let up = ["up", "nested", "--workers=1", "--ttl=1h", "--timeout=4m", "--image", IMAGE];

    let refusal = plug_in.ends_with(1, &up).await?.1;
    ensure!(
        refusal.contains("needs privileged pods") && refusal.contains("violates PodSecurity"),
        "{refusal}"
    );
    ensure!(run.list(CLUSTER, "").await?.is_empty(), "a cluster was created");

    enforce("privileged").await?;
    let notes = plug_in.ends_with(0, &up).await?.1;
    run.log(&format!(
        "a namespace that forbids privileged pods was named; in another one:\n{}",
        notes.trim_end()
    ));
    let inside = async |script: &str| plug_in.output(&["connect", "nested", "--", "sh", "-ec", script]).await;
    let listed = inside("kubectl get nodes --no-headers").await?;
    ensure!(listed.split_whitespace().take(2).eq(["nested-worker-0", "Ready"]), "{listed}");
    inside(&format!("kubectl create deployment test --image={BUSYBOX} -- sleep 1d")).await?;
    inside("kubectl rollout status deployment/test --timeout=4m").await?;
    run.log("a Deployment runs on a worker in a pod");

    // This needs konnectivity, DNS and Services, all of which lead through the network of the management cluster.
    let pods_work = async || {
        if HostImages::of(&run.bed.k0s)? == HostImages::Substitutes {
            let exec = async |command: &str| {
                kubectl(&run.kubeconfig(), &["exec", "nested-worker-0", "--", "sh", "-c", command]).await
            };
            answer("the images have their names", || rename_substitutes(&run.bed.k0s, exec)).await?;
        }
        answer("a pod resolves the name of a Service", || async {
            let found =
                inside("kubectl exec deployment/test -- nslookup kubernetes.default.svc.cluster.local")
                    .await?;
            ensure!(found.contains("10.243.0.1"), "{found}");
            Ok(())
        })
        .await
    };
    pods_work().await?;
    kubectl(&run.kubeconfig(), &["delete", "pod", "nested-worker-0"]).await?;
    pods_work().await?;
    let shown = plug_in.output(&["describe", "nested"]).await?;
    ensure!(shown.contains("Pod nested-worker-0"), "{shown}");
    run.log("exec and DNS work, also after the pod of the worker was created again");

    // It deletes only the Cluster, as the time to live would.
    plug_in.output(&["down", "nested"]).await?;
    ensure!(run.list(POD, "app=k0smotron-worker").await?.is_empty(), "down has not waited for the worker");
    nothing_is_left(run, "nested").await
}
