//! Measures when each state is reached, in seconds since the request for the first object.

use std::fmt::Debug;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use futures::{StreamExt as _, TryStreamExt as _};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{Pod, Secret};
use kube::core::NamespaceResourceScope;
use kube::runtime::watcher::{self, Event};
use kube::{Api, Client, ResourceExt as _};
use serde::de::DeserializeOwned;

use super::bed::NAMESPACE;
use super::probe;
use crate::scale::Storage;
use crate::scale::glance::Glance;

/// How long it may take, which is many times as long as usual. A busy machine with two cores needs a minute.
const TIMEOUT: Duration = Duration::from_mins(5);

/// The times of one control plane.
#[derive(Clone, Copy, Debug, Default)]
pub struct Moments {
    /// Its last StatefulSet existed.
    pub objects: f64,
    /// Its container was running, according to the kubelet.
    pub runs: f64,
    /// `/readyz` answered 200.
    pub answers: f64,
    /// Its pod was Ready.
    pub ready: f64,
    /// The Secret with its kubeconfig existed. It is 0 for objects applied by hand.
    pub kubeconfig: f64,
    /// The condition `Available` was True. It is 0 for objects applied by hand, which have none.
    pub available: f64,
}

/// Follows a control plane with watches, and requests `/readyz` as soon as its address and CA are known.
pub async fn follow(
    client: &Client,
    name: &str,
    storage: Storage,
    hosted: bool,
    start: Instant,
) -> Result<Moments> {
    let pod = format!("kmc-{name}-0");
    let runs = until::<Pod>(client, start, "a running container", |observed| {
        observed.name_any() == pod && is_running(observed)
    });
    let answers = async {
        probe::until_ready(client, name).await?;
        anyhow::Ok(start.elapsed().as_secs_f64())
    };
    let reported = async {
        let secret = format!("{name}-kubeconfig");
        let kubeconfig =
            until::<Secret>(client, start, "the kubeconfig", |observed| observed.name_any() == secret);
        if hosted { tokio::try_join!(kubeconfig, available(client, name, start)) } else { Ok((0.0, 0.0)) }
    };
    let all = async {
        tokio::try_join!(
            objects(client, name, storage, start),
            runs,
            answers,
            ready(client, name, start),
            reported
        )
    };
    let all = tokio::time::timeout(TIMEOUT, all).await;
    let (objects, runs, answers, ready, (kubeconfig, available)) =
        all.with_context(|| format!("{name}: not ready after {TIMEOUT:?}"))??;
    Ok(Moments { objects, runs, answers, ready, kubeconfig, available })
}

/// Seconds until its pod is Ready.
pub async fn ready(client: &Client, name: &str, start: Instant) -> Result<f64> {
    let pod = format!("kmc-{name}-0");
    until::<Pod>(client, start, "a Ready pod", |observed| observed.name_any() == pod && is_ready(observed))
        .await
}

/// Seconds until it is Available.
pub async fn available(client: &Client, name: &str, start: Instant) -> Result<f64> {
    until::<Glance>(client, start, "the condition Available", |observed| {
        observed.name_any() == name && observed.is_available()
    })
    .await
}

/// Seconds until its StatefulSets exist, which are created last.
pub async fn objects(client: &Client, name: &str, storage: Storage, start: Instant) -> Result<f64> {
    let mut desired = vec![format!("kmc-{name}")];
    if storage == Storage::Etcd {
        desired.push(format!("kmc-{name}-etcd"));
    }
    until::<StatefulSet>(client, start, "the StatefulSets", |set| {
        desired.retain(|name| *name != set.name_any());
        desired.is_empty()
    })
    .await
}

/// Seconds until an object of the namespace meets a condition.
async fn until<K>(
    client: &Client,
    start: Instant,
    what: &str,
    mut desired: impl FnMut(&K) -> bool,
) -> Result<f64>
where
    K: kube::Resource<Scope = NamespaceResourceScope, DynamicType = ()>
        + Clone
        + Debug
        + Send
        + DeserializeOwned
        + 'static,
{
    let api: Api<K> = Api::namespaced(client.clone(), NAMESPACE);
    let mut events = watcher::watcher(api, watcher::Config::default()).boxed();
    loop {
        let event = events.try_next().await.with_context(|| format!("wait for {what}"))?;
        let (Event::Apply(object) | Event::InitApply(object)) = event.context("the watch ended")? else {
            continue;
        };
        if desired(&object) {
            return Ok(start.elapsed().as_secs_f64());
        }
    }
}

/// Whether one of its containers runs.
pub fn is_running(pod: &Pod) -> bool {
    let containers = pod.status.iter().flat_map(|status| status.container_statuses.iter().flatten());
    containers
        .into_iter()
        .any(|container| container.state.as_ref().is_some_and(|state| state.running.is_some()))
}

/// Whether it has the condition Ready.
pub fn is_ready(pod: &Pod) -> bool {
    let conditions = pod.status.iter().flat_map(|status| status.conditions.iter().flatten());
    conditions.into_iter().any(|condition| condition.type_ == "Ready" && condition.status == "True")
}
