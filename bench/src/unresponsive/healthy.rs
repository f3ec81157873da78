//! Healthy objects, whose times are measured.

use std::time::{Duration, Instant};

use anyhow::{Context as _, Result};
use api::{HostedCluster, JoinTokenRequest};
use cluster_api::conditions::is_true;
use kube::api::{Api, DeleteParams};
use kube::runtime::wait::{Condition, await_condition, conditions};
use kube::{Client, Resource, ResourceExt as _};
use serde::de::DeserializeOwned;
use testbed::control_plane::apply;

use super::hosts::Hosts;
use super::objects::{self, KEYS, address, place};
use crate::environment::PROBE_NAMESPACE;
use crate::scale::is_available;
use crate::simulated::Place;

/// How long one step may take, which is many times as long as usual.
const TIMEOUT: Duration = Duration::from_mins(2);

/// The seconds of each object.
#[derive(Default)]
pub struct Times {
    /// A hosted control plane, until it is Available.
    pub cluster: Vec<f64>,
    /// A JoinTokenRequest, until its Secret is created.
    pub token: Vec<f64>,
    /// A RemoteMachine, until its host is connected.
    pub host: Vec<f64>,
}

/// Creates healthy objects, one after the other.
pub struct Healthy {
    client: Client,
    runs: usize,
    version: String,
}

impl Healthy {
    /// Measures this number of objects each time.
    pub fn new(client: &Client, runs: usize, version: &str) -> Self {
        Self { client: client.clone(), runs, version: version.to_owned() }
    }

    /// The clusters: one with the keys, and one that is created and deleted again and again.
    pub fn places() -> [Place; 2] {
        [(KEYS, 0), ("healthy", 1)]
            .map(|(name, number)| place(PROBE_NAMESPACE, name.to_owned(), address(4, number)))
    }

    fn api<K>(&self) -> Api<K>
    where
        K: Resource<DynamicType = (), Scope = kube::core::NamespaceResourceScope>,
    {
        Api::namespaced(self.client.clone(), PROBE_NAMESPACE)
    }

    async fn wait<K>(&self, name: &str, until: impl Condition<K>) -> Result<()>
    where
        K: Resource<DynamicType = (), Scope = kube::core::NamespaceResourceScope>,
        K: Clone + std::fmt::Debug + Send + DeserializeOwned + 'static,
    {
        let observed = tokio::time::timeout(TIMEOUT, await_condition(self.api::<K>(), name, until)).await;
        observed.with_context(|| format!("waited {TIMEOUT:?} for {} {name}", K::kind(&())))??;
        Ok(())
    }

    /// Creates what all of them need.
    pub async fn prepare(&self) -> Result<()> {
        let [keys, _] = Self::places();
        apply(&self.client, &[objects::cluster(&keys, "etcd", &self.version)]).await?;
        Box::pin(self.wait(KEYS, available)).await?;
        objects::prepare_machines(&self.client, PROBE_NAMESPACE).await
    }

    /// Measures each object. `hosts` are numbered from `first`, because only the first connection to a host counts.
    pub async fn measure(&self, first: usize, hosts: &Hosts) -> Result<Times> {
        let mut times = Times::default();
        let [_, place] = Self::places();
        let delete = DeleteParams::foreground();
        for run in 0..self.runs {
            let start = Instant::now();
            apply(&self.client, &[objects::cluster(&place, "kine", &self.version)]).await?;
            Box::pin(self.wait(&place.name, available)).await?;
            times.cluster.push(start.elapsed().as_secs_f64());

            let start = Instant::now();
            apply(&self.client, &[objects::join_token_request(&place)]).await?;
            self.wait(&place.name, has_token).await?;
            times.token.push(start.elapsed().as_secs_f64());

            let (host, name) = (address(5, first + run), format!("healthy-{}", first + run));
            let start = Instant::now();
            objects::create_machine(&self.client, PROBE_NAMESPACE, &name, host).await?;
            tokio::time::timeout(TIMEOUT, hosts.connection(host))
                .await
                .context("the host is not connected")??;
            times.host.push(start.elapsed().as_secs_f64());
            if let ([.., cluster], [.., token], [.., host]) = (&*times.cluster, &*times.token, &*times.host) {
                eprintln!("unresponsive: run {run}: {cluster:.3} {token:.3} {host:.3} s");
            }

            // Nothing of this run may slow down the next one.
            self.api::<api::remote_machine::RemoteMachine>().delete(&name, &delete).await?;
            self.api::<cluster_api::Machine>().delete(&name, &delete).await?;
            let uid = self.api::<HostedCluster>().get(&place.name).await?.uid().unwrap_or_default();
            self.api::<JoinTokenRequest>().delete(&place.name, &delete).await?;
            self.api::<HostedCluster>().delete(&place.name, &delete).await?;
            Box::pin(self.wait::<HostedCluster>(&place.name, conditions::is_deleted(&uid))).await?;
        }
        Ok(times)
    }
}

fn available(cluster: Option<&HostedCluster>) -> bool {
    cluster.is_some_and(is_available)
}

fn has_token(request: Option<&JoinTokenRequest>) -> bool {
    let status = request.and_then(|request| request.status.as_ref());
    status.is_some_and(|status| is_true(&status.conditions, "JoinTokenSecretCreated"))
}
