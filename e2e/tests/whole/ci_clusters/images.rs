//! The image that a cluster gets from the manager, when it is new and when it is upgraded (H-172).

use anyhow::{Context as _, Result, ensure};
use e2e::images::{K0S_UNPACKED, k0s_unpacked};
use e2e::pod_workers::recommend;
use serde_json::json;
use testbed::cluster::NODE;
use testbed::image::PAUSE;

use crate::support::{CLUSTER, POD, PlugIn, TestRun, answer, eventually, hosted_ready, kubectl};
use crate::warnings;

/// The repository is that of `hack/install` on kind, where a missing tag looks like a registry that does not answer.
pub async fn a_missing_image_gives_way(run: &TestRun, user: &PlugIn<'_>) -> Result<()> {
    const REPOSITORY: &str = "localhost/k0smotron-k0s";
    let runs_official = async |version: &str| {
        answer("the pod runs the official image", || async {
            let image = run.get(POD, "kmc-light-0").await?["spec"]["containers"][0]["image"].take();
            ensure!(
                image == format!("{}:{}", api::defaults::K0S_IMAGE, k0s::image_tag(version)),
                "it has {image}"
            );
            Ok(())
        })
        .await?;
        hosted_ready(run, "light", 1, 1).await?;
        run.until_event(CLUSTER, "light", "OfficialImage", &[REPOSITORY, &k0s::image_tag(version)]).await
    };
    recommend(&run.bed.cluster, REPOSITORY)?;
    let next = run.next_version()?;
    e2e::images::import_k0s(&run.bed.cluster, &next)?;
    let _pulls = run.provokes("light", warnings::ANY);
    user.output(&["up", "light"]).await?;
    runs_official(run.version()).await?;
    run.patch(CLUSTER, "light", json!({"spec": {"version": next.version}})).await?;
    runs_official(&next.version).await?;
    user.output(&["down", "light"]).await?;
    recommend(&run.bed.cluster, "")
}

pub async fn a_restricted_cluster_is_upgraded_on_a_full_node(run: &TestRun, user: &PlugIn<'_>) -> Result<()> {
    let next = run.next_version()?;
    for k0s in [&run.bed.k0s, &next] {
        run.bed.cluster.import(&k0s_unpacked(k0s)?)?;
    }
    recommend(&run.bed.cluster, K0S_UNPACKED)?;
    user.output(&["up", "crowded", "--restricted"]).await?;
    let resources = json!({"requests": {"cpu": format!("{}m", free_millicores(run).await?)}});
    let filler = json!({
        "apiVersion": "v1", "kind": "Pod", "metadata": {"name": "filler", "namespace": run.namespace},
        "spec": {"containers": [{"name": "pause", "image": PAUSE, "resources": resources}]},
    });
    run.apply(&[filler]).await?;
    run.until_true(POD, "filler", "Ready").await?;
    ensure!(free_millicores(run).await? == 0, "the node has CPU left");
    run.patch(CLUSTER, "crowded", json!({"spec": {"version": next.version}})).await?;
    eventually("the pod has the next version", || async {
        let image = run.get(POD, "kmc-crowded-0").await?["spec"]["containers"][0]["image"].take();
        Ok(image == e2e::unpacked::name(&next.version))
    })
    .await?;
    hosted_ready(run, "crowded", 1, 1).await?;
    run.delete(POD, "filler").await?;
    user.output(&["down", "crowded"]).await?;
    recommend(&run.bed.cluster, "")
}

/// What pods can still request on the node.
async fn free_millicores(run: &TestRun) -> Result<u32> {
    let node = kubectl(&run.kubeconfig(), &["describe", "node", NODE]).await?;
    let under = |heading: &str| {
        let mut words = node.split_once(heading)?.1.split_whitespace();
        let cpu = words.find(|it| it.trim_end_matches(':') == "cpu").and_then(|_| words.next())?;
        let (number, factor) = cpu.strip_suffix('m').map_or((cpu, 1000), |it| (it, 1));
        Some(number.parse::<u32>().ok()? * factor)
    };
    let free =
        under("Allocatable:").zip(under("Allocated resources:")).map(|(all, requested)| all - requested);
    free.with_context(|| node.clone())
}
