//! One tenant's inputs beyond the limits, and a stranger's request to the webhook (P-48). `bench oversized` has the times.

use std::path::Path;

use anyhow::Result;
use manager::bundle::{self, Bundle, IMAGE};
use serde_json::json;
use testbed::Port;
use testbed::control_plane::{ControlPlaneOptions, install_with_local_webhooks};
use testbed::oversized::Tenant;

use crate::bed::{Bed, Manager, ask, eventually};

const TENANT: &str = "tenant";
/// Without the limits, each Secret takes over 10 s. Unlike the time of an answer, CPU time hardly depends on other tests.
const MOST_CPU_SECONDS: f64 = 4.0;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow; run sudo hack/test long"]
async fn long_run_p48_oversized_inputs_are_refused_cheaply_and_a_stranger_learns_nothing() -> Result<()> {
    let (bed, port) = (Bed::bare(ControlPlaneOptions::default()).await?, Port::reserve()?);
    bed.install_cluster_api().await?;
    install_with_local_webhooks(&bed.admin, &bundle::objects(Bundle::Everything, IMAGE)?, port.number())
        .await?;
    let webhooks = format!("--webhook-port={}", port.number());
    let manager = bed.manager(
        "oversized",
        Bundle::Everything,
        &[&webhooks, "--insecure-diagnostics", "--check-endpoints=false"],
    )?;
    manager.until_ready().await?;
    bed.namespace(TENANT).await?;
    for name in Tenant::CLUSTERS {
        let metadata = json!({"name": name, "namespace": TENANT});
        let cluster = json!({"apiVersion": "k0smotron.io/v1beta2", "kind": "Cluster", "metadata": metadata, "spec": {}});
        // The API server needs a moment to learn the webhook's certificate.
        eventually("it is admitted", || async { Ok(bed.apply(cluster.clone()).await.is_ok()) }).await?;
    }
    for name in Tenant::CLUSTERS {
        let sets = bed.api("apps/v1", "StatefulSet", "statefulsets", TENANT);
        eventually("it is set up", || async {
            Ok(sets.get_opt(&format!("kmc-{name}-etcd")).await?.is_some())
        })
        .await?;
    }
    let tenant = Tenant::new(&bed.admin, TENANT).await?;

    let before = cpu_seconds(&manager).await?;
    let answers = [tenant.keyring().await?, tenant.token().await?];
    let used = cpu_seconds(&manager).await? - before;
    println!("{answers:#?} with {used:.2} s of CPU");
    assert!(used < MOST_CPU_SECONDS && answers[1].text.starts_with("SecretUnusable"));

    tenant.pooled_hosts().await?;
    eventually("all turns are taken", || async { Ok(tenant.host.most_connections() >= 50) }).await?;
    stranger_learns_nothing(&bed, port.number()).await?;
    assert_eq!(tenant.host.most_connections(), 50);
    Ok(())
}

async fn cpu_seconds(manager: &Manager) -> Result<f64> {
    Ok(manager.metric("process_cpu_seconds_total").await?.expect("the metric exists"))
}

/// Whether the namespace has a newer Snapshot than the one to restore makes no difference to the answer.
async fn stranger_learns_nothing(bed: &Bed, port: u16) -> Result<()> {
    let cluster = json!({
        "apiVersion": "k0smotron.io/v1beta2", "kind": "Cluster", "metadata": {"name": "x"},
        "spec": {"restore": {"snapshot": "nightly"}},
    });
    let version = json!({"group": "k0smotron.io", "version": "v1beta2"});
    let review =
        json!({"request": {"uid": "1", "namespace": TENANT, "requestKind": version, "object": cluster}});
    let (url, review) = (format!("https://127.0.0.1:{port}"), review.to_string());
    let send_review = || ask(&url, None, "POST", "/validate-k0smotron-io-v1beta2-cluster", &review, None);
    let without_snapshots = send_review().await?;
    assert_eq!(without_snapshots.status, 200, "{}", without_snapshots.body);

    let stored = Path::new("../snapshot/agent/tests/buckets/format-1/5146e430/etcd.yaml");
    for (name, day) in [("nightly", 1), ("before-merger", 2)] {
        let mut snapshot = testbed::yaml::read(stored)?.remove(0);
        snapshot["metadata"] = json!({"name": name, "namespace": TENANT});
        snapshot["spec"]["stored"]["takenAt"] = json!(format!("2026-06-0{day}T00:00:00Z"));
        bed.apply(snapshot).await?;
    }
    assert_eq!(send_review().await?.body, without_snapshots.body);
    Ok(())
}
