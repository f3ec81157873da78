//! Clusters whose etcd does not answer must not delay others.

use std::net::{Ipv4Addr, TcpListener};
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt as _;
use kube::api::{Api, ListParams};
use serde_json::json;
use testbed::faults::FaultHandle;

use crate::stories::{available, sqlite};
use crate::world::{World, report_pod};

/// An address at which connections are established but nothing answers.
struct SilentEndpoint {
    address: Ipv4Addr,
    _listener: TcpListener,
}

impl SilentEndpoint {
    fn open() -> Result<Self> {
        let [.., high, low] = std::process::id().to_be_bytes();
        let address = Ipv4Addr::new(127, 7, high, low);
        Ok(Self { address, _listener: TcpListener::bind((address, 2379))? })
    }
}

/// Reports that all members of etcd are Ready at this address, like a kubelet.
async fn members_are_ready(pods: Api<Pod>, at: Ipv4Addr) {
    loop {
        tokio::time::sleep(Duration::from_millis(100)).await;
        let Ok(all) = pods.list(&ListParams::default().labels("component=etcd")).await else { continue };
        let new = all.iter().filter(|pod| {
            pod.status.as_ref().is_some_and(|status| status.phase.as_deref() != Some("Running"))
        });
        for pod in new {
            let _ = report_pod(&pods, &pod.name_any(), "etcd", &at.to_string(), true).await;
        }
    }
}

/// Seconds from the creation of a cluster until it is Available: the median of three.
async fn creation(world: &World, name: &str) -> Result<f64> {
    let mut all = Vec::new();
    for number in 0..3 {
        let (name, start) = (format!("{name}-{number}"), Instant::now());
        world.create(&name, sqlite()).await?;
        world.until(&name, "available", available).await?;
        all.push(start.elapsed().as_secs_f64());
    }
    all.sort_by(f64::total_cmp);
    Ok(all[1])
}

/// There are ten such clusters, although the manager does only one reconcile at a time. `bench unresponsive` measures the
/// same with hundreds.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow; run sudo hack/test long"]
async fn long_run_clusters_whose_etcd_does_not_answer_delay_no_other_cluster() -> Result<()> {
    let mut world = World::new().await?;
    world.managers.concurrency = 1;
    let _manager = world.manager(&FaultHandle::new())?;
    let alone = creation(&world, "before").await?;

    let silent = SilentEndpoint::open()?;
    let kubelet = tokio::spawn(members_are_ready(world.api(), silent.address));
    // Only the first cluster generates keys. The others use the same ones, which is faster.
    let spec = json!({"version": "v1.36.3+k0s.2", "service": {"type": "ClusterIP"}});
    world.create("silent", spec.clone()).await?;
    world.until("silent", "available", available).await?;
    let purposes = ["ca", "proxy", "sa", "etcd", "apiserver-etcd-client", "etcd-server", "etcd-peer"];
    let keys = purposes.map(|purpose| json!({"type": purpose, "name": format!("silent-{purpose}")}));
    for number in 1..10 {
        let mut spec = spec.clone();
        spec["certificateRefs"] = json!(keys);
        world.create(&format!("silent-{number}"), spec).await?;
    }
    for number in 1..10 {
        world.until(&format!("silent-{number}"), "available", available).await?;
    }

    let beside = creation(&world, "after").await?;
    kubelet.abort();
    let ratio = beside / alone;
    println!(
        "a new cluster is Available after {beside:.2} s beside ten unresponsive etcds, {alone:.2} s without: {ratio:.2}"
    );
    // Usually it is below 1.5, but the test must not fail on a busy machine.
    ensure!(ratio < 5.0, "unresponsive etcds delay a new cluster: it takes {ratio:.2} times as long");
    Ok(())
}
