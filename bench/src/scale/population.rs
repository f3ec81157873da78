//! The clusters of a run: all are created at the same time, and deleted at the same time.

use std::collections::{HashMap, HashSet};
use std::net::Ipv4Addr;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use api::HostedCluster;
use cluster_api::conditions::is_true;
use futures::stream::BoxStream;
use futures::{StreamExt as _, TryStreamExt as _, stream};
use kube::api::DeleteParams;
use kube::core::NamespaceResourceScope;
use kube::runtime::watcher::Event;
use kube::{Api, Client, Resource, ResourceExt as _};
use serde_json::json;

use super::glance::{self, ControlPlane, Glance};
use super::ingress::Route;
use super::scenario::Plan;
use super::{Storage, control_plane};
use crate::environment::{CONCURRENT, NAMESPACE, PROBE_NAMESPACE, REPAIR_NAMESPACE};
use crate::simulated::Place;
use crate::table::median;

/// How long a run may take: this, and the time for each cluster on a slow machine. The Go manager may look at a
/// cluster only once a minute.
const TIMEOUT: Duration = Duration::from_mins(3);
const TIMEOUT_EACH: Duration = Duration::from_secs(4);

/// Clusters in one namespace.
#[derive(Clone)]
pub struct Population {
    client: Client,
    namespace: &'static str,
    /// Their names and addresses.
    pub places: Vec<Place>,
    storage: Storage,
    version: String,
    route: Option<Route>,
    control_planes: bool,
}

/// Seconds until the clusters were Available.
pub struct Created {
    /// The last one, from the first create.
    pub all: f64,
    /// The median one, from the first create.
    pub half: f64,
    /// Each, from its own create.
    pub each: Vec<f64>,
}

impl Population {
    /// Describes the measured clusters without creating them.
    pub fn new(client: &Client, plan: &Plan) -> Self {
        let &Plan { count, storage, route, control_planes, .. } = plan;
        let (client, version) = (client.clone(), plan.version.clone());
        Self {
            client,
            namespace: NAMESPACE,
            places: measured(count),
            storage,
            version,
            route,
            control_planes,
        }
    }

    /// One more cluster of the same kind, for [`Self::until_noticed`].
    pub fn probe(&self) -> Self {
        Self { namespace: PROBE_NAMESPACE, places: places(PROBE_NAMESPACE, 2, 1), ..self.clone() }
    }

    /// More clusters of the same kind, to be broken.
    pub fn to_repair(&self, count: u16) -> Self {
        Self { namespace: REPAIR_NAMESPACE, places: places(REPAIR_NAMESPACE, 3, count), ..self.clone() }
    }

    fn watch(&self) -> BoxStream<'static, Event<Glance>> {
        if self.control_planes {
            glance::watch(self.api::<ControlPlane>())
        } else {
            glance::watch(self.api::<Glance>())
        }
    }

    fn api<K: Resource<Scope = NamespaceResourceScope, DynamicType = ()>>(&self) -> Api<K> {
        Api::namespaced(self.client.clone(), self.namespace)
    }

    /// Returns when the request was sent.
    async fn send(&self, place: &Place) -> Result<Instant> {
        let mut spec = json!({
            "externalAddress": place.address,
            "version": self.version,
            "storage": {"type": self.storage.name()}, "persistence": {"type": "emptyDir"},
            "service": {"type": "ClusterIP"},
        });
        if let Some(route) = self.route {
            spec["ingress"] = super::ingress::spec(place, route);
        }
        let at = Instant::now();
        if self.control_planes {
            control_plane::create(&self.client, self.namespace, &place.name, &spec).await?;
        } else {
            glance::create(&self.client, self.namespace, &place.name, &spec).await?;
        }
        Ok(at)
    }

    /// Fails if this takes much longer than a slow machine needs for these clusters.
    pub async fn in_time<T>(&self, what: &str, work: impl Future<Output = Result<T>>) -> Result<T> {
        let timeout = TIMEOUT + TIMEOUT_EACH * u32::try_from(self.places.len())?;
        tokio::time::timeout(timeout, work).await.with_context(|| format!("not {what} after {timeout:?}"))?
    }

    /// Creates all clusters and waits until each is Available.
    pub async fn create(&self) -> Result<Created> {
        let start = Instant::now();
        let creation = stream::iter(&self.places)
            .map(|place| async move { anyhow::Ok((&place.name, self.send(place).await?)) })
            .buffer_unordered(CONCURRENT)
            .try_collect::<HashMap<_, _>>();
        let availability = self.in_time("Available", self.first_observed(Glance::is_available));
        let (created, observed) = tokio::try_join!(creation, availability)?;
        let since = |(name, at): (&String, &Instant)| Some((*at - *created.get(name)?).as_secs_f64());
        let since_first: Vec<f64> = observed.values().map(|at| (*at - start).as_secs_f64()).collect();
        Ok(Created {
            all: since_first.iter().copied().fold(0.0, f64::max),
            half: median(&since_first),
            each: observed.iter().filter_map(since).collect(),
        })
    }

    /// When each cluster was first seen in a state.
    async fn first_observed(&self, desired: fn(&Glance) -> bool) -> Result<HashMap<String, Instant>> {
        let (mut observed, mut events) = (HashMap::new(), self.watch());
        while observed.len() < self.places.len() {
            let event = events.next().await.context("the watch ended")?;
            let (Event::Apply(cluster) | Event::InitApply(cluster)) = event else { continue };
            if desired(&cluster) && !observed.contains_key(&cluster.name_any()) {
                observed.insert(cluster.name_any(), Instant::now());
                if observed.len().is_multiple_of(1000) {
                    eprintln!("scale: {} of {}", observed.len(), self.places.len());
                }
            }
        }
        Ok(observed)
    }

    /// Creates the clusters. Returns the seconds until they have the finalizer of the manager.
    pub async fn until_noticed(&self) -> Result<f64> {
        let start = Instant::now();
        for place in &self.places {
            self.send(place).await?;
        }
        self.in_time("noticed", self.first_observed(|cluster| !cluster.finalizers().is_empty())).await?;
        Ok(start.elapsed().as_secs_f64())
    }

    /// Deletes all clusters. Returns the seconds until none exists.
    pub async fn delete(&self) -> Result<f64> {
        let (start, params) = (Instant::now(), &DeleteParams::background());
        // One request for the collection would run into the API server's time limit.
        let deletion = stream::iter(&self.places)
            .map(|place| async move {
                if self.control_planes {
                    self.api::<ControlPlane>().delete(&place.name, params).await?;
                } else {
                    self.api::<Glance>().delete(&place.name, params).await?;
                }
                anyhow::Ok(())
            })
            .buffer_unordered(CONCURRENT)
            .try_collect::<()>();
        tokio::try_join!(deletion, self.in_time("deleted", self.gone()))?;
        Ok(start.elapsed().as_secs_f64())
    }

    async fn gone(&self) -> Result<()> {
        let (mut left, mut listed, mut events) = (HashSet::new(), false, self.watch());
        while !listed || !left.is_empty() {
            match events.next().await.context("the watch ended")? {
                Event::Init => (left, listed) = (HashSet::new(), false),
                Event::InitDone => listed = true,
                Event::InitApply(cluster) | Event::Apply(cluster) => drop(left.insert(cluster.name_any())),
                Event::Delete(cluster) => drop(left.remove(&cluster.name_any())),
            }
        }
        Ok(())
    }
}

/// Names and addresses of the measured clusters.
pub fn measured(count: u16) -> Vec<Place> {
    places(NAMESPACE, 1, count)
}

/// Clusters with addresses in `100.(64 + network).0.0/16`.
fn places(namespace: &'static str, network: u8, count: u16) -> Vec<Place> {
    let place = |number: u16| {
        let ([high, low], name) = (number.to_be_bytes(), format!("c{number:05}"));
        Place { namespace, cas_of: name.clone(), name, address: Ipv4Addr::new(100, 64 + network, high, low) }
    };
    (0..count).map(place).collect()
}

/// Whether the condition `Available` is True.
pub fn is_available(cluster: &HostedCluster) -> bool {
    cluster.status.as_ref().is_some_and(|status| is_true(&status.conditions, "Available"))
}
