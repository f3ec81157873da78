//! Real members of etcd are defragmented at their scheduled time (H-68).

use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};
use testbed::faults::FaultHandle;

use crate::etcds::Etcds;
use crate::members::{etcd_is, members};
use crate::world::World;

const PODS: [&str; 3] = ["kmc-one-etcd-0", "kmc-one-etcd-1", "kmc-one-etcd-2"];

async fn status(etcds: &Etcds, pod: &str) -> Result<Value> {
    let all: Value = serde_json::from_str(&etcds.ctl(pod, &["endpoint", "status", "-w", "json"]).await?)?;
    Ok(all[0]["Status"].clone())
}

async fn sizes(etcds: &Etcds) -> Result<Vec<u64>> {
    let mut all = Vec::new();
    for pod in PODS {
        all.push(status(etcds, pod).await?["dbSize"].as_u64().context("no size")?);
    }
    Ok(all)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs root, and waits for a schedule; run sudo hack/test long"]
async fn long_run_an_etcd_that_is_mostly_free_space_shrinks_under_a_writer() -> Result<()> {
    let mebibytes: usize = if testbed::is_long_run() { 300 } else { 8 };
    let world = World::new().await?;
    let _manager = world.manager(&FaultHandle::new())?;
    let mut etcds = Etcds::of(&world, "one")?;
    world.create("one", json!({"version": "v1.36.3+k0s.2", "storage": {"etcd": {"replicas": 3}}})).await?;
    let healthy = || async {
        let one = world.clusters().get("one").await?;
        Ok(members(&one) == 3 && etcd_is(&one, "AllMembersHealthy"))
    };
    etcds.until("three members", healthy).await?;
    let value = world.server.dir().join("ballast");
    std::fs::write(&value, "x".repeat(1 << 20))?;
    for _ in 0..mebibytes {
        let input = std::fs::File::open(&value)?.into();
        etcds.ctl_reading(PODS[0], &["put", "ballast", "--command-timeout=60s"], input).await?;
    }
    let revision = status(&etcds, PODS[0]).await?["header"]["revision"].to_string();
    etcds.ctl(PODS[0], &["compact", "--physical", "--command-timeout=60s", &revision]).await?;
    let before = sizes(&etcds).await?;
    assert!(before.iter().all(|size| *size >= (mebibytes as u64) << 20), "{before:?}");

    let job = json!({"enabled": true, "schedule": "* * * * *", "rule": "dbSizeFree > 4*1024*1024"});
    world.patch("one", json!({"spec": {"storage": {"etcd": {"defragJob": job}}}})).await?;
    let (began, mut written) = (Instant::now(), 0);
    while sizes(&etcds).await?.iter().any(|size| *size > 4 << 20) {
        ensure!(began.elapsed() < Duration::from_mins(4), "the sizes are {:?}", sizes(&etcds).await?);
        etcds
            .ctl(PODS[written % 3], &["put", &format!("write-{written}"), "", "--command-timeout=30s"])
            .await?;
        written += 1;
        etcds.tick().await?;
        tokio::time::sleep(Duration::from_millis(500)).await;
    }
    let keys = etcds.ctl(PODS[0], &["get", "--prefix", "--keys-only", "write-"]).await?;
    assert_eq!(keys.split_whitespace().count(), written);
    let is_recorded = |one: &api::HostedCluster| {
        one.status
            .as_ref()
            .and_then(|status| status.etcd.as_ref())
            .is_some_and(|etcd| etcd.last_defragmentation.is_some())
    };
    world.until("one", "recorded", is_recorded).await.map(drop)
}
