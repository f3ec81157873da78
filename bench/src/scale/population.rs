//! The clusters of a run: all are created at the same time, and deleted at the same time.

use std::collections::HashMap;
use std::net::Ipv4Addr;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail};
use api::HostedCluster;
use cluster_api::conditions::is_true;
use futures::{StreamExt as _, TryStreamExt as _, stream};
use kube::api::{DeleteParams, ListParams, PostParams};
use kube::runtime::watcher::{self, Event};
use kube::{Api, Client, ResourceExt as _};
use serde_json::json;

use super::Storage;
use crate::environment::{NAMESPACE, PROBE_NAMESPACE};
use crate::simulated::Place;

/// Number of concurrent requests, with which the API server is the limit.
const CONCURRENT: usize = 20;
/// How long a run may take: this, and the time for each cluster on a slow machine.
const TIMEOUT: Duration = Duration::from_mins(1);
const TIMEOUT_EACH: Duration = Duration::from_secs(4);

/// The clusters of one run.
pub struct Population {
    client: Client,
    count: usize,
    storage: Storage,
    version: String,
    ingress: bool,
}

/// Seconds until the clusters were Available.
pub struct Created {
    /// All of them, from the first create.
    pub all: f64,
    /// Each, from its own create.
    pub each: Vec<f64>,
}

impl Population {
    /// Describes the clusters without creating them.
    pub fn new(client: &Client, count: usize, storage: Storage, version: &str, ingress: bool) -> Self {
        Self { client: client.clone(), count, storage, version: version.to_owned(), ingress }
    }

    fn api(&self, namespace: &str) -> Api<HostedCluster> {
        Api::namespaced(self.client.clone(), namespace)
    }

    /// Namespaces, names and addresses of the clusters, including the probe.
    pub fn places(&self) -> Vec<Place> {
        (0..self.count).map(place).chain([probe()]).collect()
    }

    fn cluster(&self, place: &Place) -> Result<HostedCluster> {
        Ok(serde_json::from_value(json!({
            "metadata": {"name": place.name, "namespace": place.namespace},
            "spec": {
                "externalAddress": place.address,
                "ingress": self.ingress.then(|| super::ingress::spec(place)),
                "version": self.version,
                "storage": {"type": self.storage.name()},
                "service": {"type": "ClusterIP"},
            },
        }))?)
    }

    fn timeout(&self) -> Duration {
        TIMEOUT + TIMEOUT_EACH * u32::try_from(self.count).unwrap_or(u32::MAX)
    }

    /// Creates all clusters and waits until each is Available.
    pub async fn create(&self) -> Result<Created> {
        let start = Instant::now();
        let api = self.api(NAMESPACE);
        let creation = stream::iter(0..self.count)
            .map(|number| {
                let api = api.clone();
                async move {
                    let place = place(number);
                    let at = Instant::now();
                    api.create(&PostParams::default(), &self.cluster(&place)?).await?;
                    anyhow::Ok((place.name, at))
                }
            })
            .buffer_unordered(CONCURRENT)
            .try_collect::<HashMap<String, Instant>>();
        let availability = tokio::time::timeout(self.timeout(), self.available(&api));
        let (created, seen) = tokio::join!(creation, availability);
        let (created, seen) =
            (created?, seen.with_context(|| format!("not Available after {:?}", self.timeout()))??);
        let since = |(name, at): (&String, &Instant)| Some((*at - *created.get(name)?).as_secs_f64());
        let last = seen.values().max().context("no clusters")?;
        Ok(Created { all: (*last - start).as_secs_f64(), each: seen.iter().filter_map(since).collect() })
    }

    /// When each cluster was first seen Available.
    async fn available(&self, api: &Api<HostedCluster>) -> Result<HashMap<String, Instant>> {
        let mut seen = HashMap::new();
        let mut events = watcher::watcher(api.clone(), watcher::Config::default()).boxed();
        while seen.len() < self.count {
            let event = events.try_next().await?.context("the watch ended")?;
            let (Event::Apply(cluster) | Event::InitApply(cluster)) = event else { continue };
            if is_available(&cluster) {
                seen.entry(cluster.name_any()).or_insert_with(Instant::now);
            }
        }
        Ok(seen)
    }

    /// Creates another cluster in a separate namespace. Returns the seconds until it has the finalizer of the
    /// manager.
    pub async fn probe(&self) -> Result<f64> {
        let api = self.api(PROBE_NAMESPACE);
        let start = Instant::now();
        let named = watcher::Config::default().fields("metadata.name=probe");
        let mut events = watcher::watcher(api.clone(), named).boxed();
        api.create(&PostParams::default(), &self.cluster(&probe())?).await?;
        let seen = async {
            loop {
                let event = events.try_next().await?.context("the watch ended")?;
                let (Event::Apply(cluster) | Event::InitApply(cluster)) = event else { continue };
                if !cluster.finalizers().is_empty() {
                    return anyhow::Ok(());
                }
            }
        };
        tokio::time::timeout(TIMEOUT, seen).await.context("the probe has no finalizer")??;
        Ok(start.elapsed().as_secs_f64())
    }

    /// Deletes all clusters. Returns the seconds until none exists.
    pub async fn delete(&self) -> Result<f64> {
        let start = Instant::now();
        let api = self.api(NAMESPACE);
        let background = DeleteParams::background();
        api.delete_collection(&background, &ListParams::default()).await?;
        while !api.list_metadata(&ListParams::default()).await?.items.is_empty() {
            if start.elapsed() > self.timeout() {
                bail!("not deleted after {:?}", self.timeout());
            }
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
        Ok(start.elapsed().as_secs_f64())
    }
}

fn place(number: usize) -> Place {
    let [.., high, low] = number.to_be_bytes();
    let address = Ipv4Addr::new(127, 1, high, low);
    let name = format!("c{number:04}");
    Place { namespace: NAMESPACE, cas_of: name.clone(), name, address }
}

fn probe() -> Place {
    let name = "probe".to_owned();
    Place { namespace: PROBE_NAMESPACE, cas_of: name.clone(), name, address: Ipv4Addr::new(127, 2, 0, 1) }
}

/// Whether the condition `Available` is True.
pub fn is_available(cluster: &HostedCluster) -> bool {
    cluster.status.as_ref().is_some_and(|status| is_true(&status.conditions, "Available"))
}
