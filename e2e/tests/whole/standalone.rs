//! The standalone file with a real pod, on a cluster that has neither cert-manager nor Cluster API yet.

use std::time::Instant;

use anyhow::{Context, Result, ensure};
use e2e::bed::NAMESPACE;
use e2e::progress::Progress;
use serde_json::json;
use testbed::Cluster;

/// The target is 15 s.
const LONGEST_START: f64 = 60.0;

/// Leaves nothing behind.
pub async fn v1beta1_is_served_as_soon_as_it_is_ready(cluster: &Cluster, progress: &Progress) -> Result<()> {
    let file = e2e::bed::standalone_file(cluster)?.display().to_string();
    cluster.kubectl(&["apply", "--filename", &file])?;
    let began = Instant::now();
    cluster.kubectl(&["rollout", "status", "deployment", "--namespace", NAMESPACE, "--timeout=5m"])?;
    let seconds = began.elapsed().as_secs_f64();
    let request = json!({
        "apiVersion": "k0smotron.io/v1beta1", "kind": "JoinTokenRequest",
        "metadata": {"name": "first", "namespace": "default"},
        "spec": {"clusterRef": {"name": "none", "namespace": "default"}},
    });
    testbed::control_plane::apply(&cluster.client().await?, &[request]).await.context("the first request")?;
    let text = format!("the standalone manager was Ready after {seconds:.1} s (target: 15 s)");
    ensure!(seconds < LONGEST_START, "{text}");
    progress.log(&format!("{text}, and the first request in v1beta1 was answered"));
    cluster.kubectl(&["delete", "jointokenrequest", "first", "--namespace=default", "--timeout=2m"])?;
    // The manager needs its rights until it has ended.
    cluster.kubectl(&["delete", "deployment", "--all", "--namespace", NAMESPACE, "--cascade=foreground"])?;
    cluster.kubectl(&["delete", "--ignore-not-found", "--filename", &file, "--timeout=5m"]).map(drop)
}
