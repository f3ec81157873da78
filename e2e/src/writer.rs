//! A client that writes continuously.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::core::v1::ConfigMap;
use kube::api::{Api, ListParams, ObjectMeta, PostParams};
use kube::{Client, ResourceExt};
use tokio::task::{JoinHandle, JoinSet};

/// Writes to a workload cluster every 100 ms, and records which writes were acknowledged.
#[derive(Debug)]
pub struct Writer {
    shared: Arc<Shared>,
    acknowledged: JoinHandle<BTreeSet<String>>,
}

#[derive(Debug, Default)]
struct Shared {
    stop: AtomicBool,
    longest_gap_millis: AtomicU64,
    first_error: OnceLock<String>,
}

impl Writer {
    /// Begins to write.
    pub fn start(client: Client) -> Self {
        Self::with_pause(client, Duration::from_millis(100))
    }

    /// The same with another pause between writes.
    pub fn with_pause(client: Client, pause: Duration) -> Self {
        let shared = Arc::<Shared>::default();
        Self {
            acknowledged: tokio::spawn(write(Api::namespaced(client, "default"), shared.clone(), pause)),
            shared,
        }
    }

    /// The error of the first failed write.
    pub fn first_error(&self) -> Option<String> {
        self.shared.first_error.get().cloned()
    }

    /// The longest time between two acknowledged writes since the last call, in seconds.
    pub fn longest_gap(&self) -> f64 {
        Duration::from_millis(self.shared.longest_gap_millis.swap(0, Ordering::Relaxed)).as_secs_f64()
    }

    /// Stops, and checks with this client that a list has every acknowledged write. Returns their number and the longest gap.
    pub async fn stop(self, client: Client) -> Result<(usize, f64)> {
        self.stop_and_list_after(Duration::ZERO, client).await
    }

    /// The same for a database whose lists get the writes of other replicas with a delay.
    pub async fn stop_and_list_after(self, delay: Duration, client: Client) -> Result<(usize, f64)> {
        self.shared.stop.store(true, Ordering::Relaxed);
        let gap = self.longest_gap();
        let acknowledged = self.acknowledged.await.context("the writer has failed")?;
        tokio::time::sleep(delay).await;
        let api: Api<ConfigMap> = Api::namespaced(client, "default");
        let there: BTreeSet<String> =
            api.list(&ListParams::default()).await?.iter().map(ResourceExt::name_any).collect();
        let lost: Vec<_> = acknowledged.difference(&there).collect();
        ensure!(
            lost.is_empty(),
            "{} acknowledged writes are not listed: {:?}",
            lost.len(),
            &lost[..lost.len().min(5)]
        );
        ensure!(!acknowledged.is_empty(), "nothing was written");
        Ok((acknowledged.len(), gap))
    }
}

async fn write(api: Api<ConfigMap>, shared: Arc<Shared>, pause: Duration) -> BTreeSet<String> {
    // A cluster may still have the objects of an earlier writer.
    static WRITES: AtomicU64 = AtomicU64::new(0);
    let (mut acknowledged, mut last) = (BTreeSet::new(), Instant::now());
    let mut pending = JoinSet::new();
    // A failed test drops its writer.
    while !shared.stop.load(Ordering::Relaxed) && Arc::strong_count(&shared) > 1 {
        let name = format!("write-{}-{}", std::process::id(), WRITES.fetch_add(1, Ordering::Relaxed));
        let metadata = ObjectMeta { name: Some(name.clone()), ..Default::default() };
        let object = ConfigMap { metadata, ..Default::default() };
        let api = api.clone();
        pending.spawn(async move { api.create(&PostParams::default(), &object).await.map(|_| name) });
        // A write that hangs does not hold up the next one, and still counts if it is acknowledged later.
        let first = tokio::time::timeout(Duration::from_secs(2), pending.join_next()).await.ok().flatten();
        // A gap also counts while it lasts.
        let millis = u64::try_from(last.elapsed().as_millis()).unwrap_or(u64::MAX);
        shared.longest_gap_millis.fetch_max(millis, Ordering::Relaxed);
        for result in first.into_iter().chain(std::iter::from_fn(|| pending.try_join_next())).flatten() {
            match result {
                Ok(name) => {
                    last = Instant::now();
                    acknowledged.insert(name);
                }
                Err(error) => drop(shared.first_error.set(error.to_string())),
            }
        }
        tokio::time::sleep(pause).await;
    }
    acknowledged
}
