//! Applies a cluster and measures the time until its API answers, and where that time goes.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail};
use futures::{StreamExt as _, future};
use k8s_openapi::api::core::v1::{Pod, Secret};
use kube::config::{KubeConfigOptions, Kubeconfig};
use kube::runtime::wait::await_condition;
use kube::runtime::{WatchStreamExt as _, reflector, watcher};
use kube::{Api, Client, Config, ResourceExt as _};
use testbed::control_plane::apply;
use testbed::timeout;

use super::bed::Bed;
use super::images::PROGRAMS;
use super::side::Side;
use crate::density::pod::Running;
use crate::ready::bed::NAMESPACE;
use crate::ready::{moments, probe};
use crate::usage::{self, Usage};

/// Short compared with the seconds that are measured, and little load for a starting API server.
const INTERVAL: Duration = Duration::from_millis(100);

/// The seconds since the cluster was applied, for each thing that has happened.
pub type Moments = BTreeMap<String, f64>;

/// The start of one cluster.
pub struct Start {
    /// Seconds until `/readyz` answered 200 to the kubeconfig that users get, through the load balancer.
    pub answers: f64,
    pub moments: Moments,
    /// The CPU seconds of its pods until then.
    pub cpu: f64,
    /// The cores that everything else on this computer has used meanwhile.
    pub others: f64,
}

pub async fn measure(bed: &Bed, side: Side, name: &str) -> Result<Start> {
    let (store, writer) = reflector::store::<Pod>();
    let events = watcher(Api::namespaced(bed.admin.clone(), NAMESPACE), watcher::Config::default());
    let watch = reflector(writer, events.default_backoff()).count();
    let pods = || store.state().into_iter().filter(|pod| side.owns(name, pod)).collect::<Vec<_>>();
    let (start, uptime, busy) = (Instant::now(), usage::uptime()?, usage::of_this_computer()?);
    apply(&bed.admin, &[side.cluster(bed, name)]).await?;
    let all = async {
        tokio::try_join!(
            states(&pods, start),
            answer_of_a_pod(bed, side, name, &pods, start),
            answer_to_users(bed, side, name, start)
        )
    };
    let limit = timeout::minutes(4);
    let (mut moments, at_pod, (kubeconfig, answers)) = tokio::select! {
        _ = watch => bail!("the watch of pods has ended"),
        all = tokio::time::timeout(limit, Box::pin(all)) => {
            all.with_context(|| format!("{name} does not answer after {limit:?}"))??
        }
    };
    let (busy, seconds) = (usage::of_this_computer()? - busy, start.elapsed().as_secs_f64());
    moments.insert("/readyz answers at the pod".into(), at_pod);
    moments.insert("the kubeconfig exists".into(), kubeconfig);
    let mut cpu = 0.0;
    // A pod that is being replaced can end at any moment.
    for pod in pods().iter().filter_map(|pod| Running::of(pod).ok()) {
        cpu += pod.cpu().unwrap_or_default();
        for process in pod.processes().unwrap_or_default() {
            let program = program(&process.name);
            let is_main = ["etcd", "kine", "k0s controller"].contains(&program)
                || PROGRAMS.iter().any(|(name, _)| *name == program);
            if is_main && let Ok(usage) = Usage::of(process.pid) {
                let first = moments.entry(format!("{program} starts")).or_insert(f64::INFINITY);
                *first = first.min(usage.started - uptime);
            }
        }
    }
    Ok(Start { answers, moments, cpu, others: (busy - cpu) / seconds })
}

/// The name that k0s has for a program.
pub fn program(process: &str) -> &str {
    PROGRAMS.iter().find(|(_, path)| path.rsplit('/').next() == Some(process)).map_or(process, |it| it.0)
}

fn is_database(pod: &Pod) -> bool {
    pod.name_any().ends_with("-etcd-0")
}

/// Notes when the first pod reaches each state, until one of the control plane is Ready.
async fn states(pods: &impl Fn() -> Vec<Arc<Pod>>, start: Instant) -> Result<Moments> {
    let mut all = Moments::new();
    while !all.contains_key("the pod is Ready") {
        tokio::time::sleep(INTERVAL).await;
        for pod in pods() {
            let subject = if is_database(&pod) { "etcd's pod" } else { "the pod" };
            let states = [
                ("exists", true),
                ("runs", moments::is_running(&pod)),
                ("is Ready", moments::is_ready(&pod)),
            ];
            for (state, _) in states.into_iter().filter(|(_, is_reached)| *is_reached) {
                all.entry(format!("{subject} {state}")).or_insert(start.elapsed().as_secs_f64());
            }
        }
    }
    Ok(all)
}

/// Seconds until one of its pods answers, whatever the kubelet's probes have found so far.
async fn answer_of_a_pod(
    bed: &Bed,
    side: Side,
    name: &str,
    pods: &impl Fn() -> Vec<Arc<Pod>>,
    start: Instant,
) -> Result<f64> {
    let mut clients = BTreeMap::new();
    loop {
        tokio::time::sleep(INTERVAL).await;
        let servers = pods().into_iter().filter(|pod| !is_database(pod));
        let addresses: Vec<_> = servers.filter_map(|pod| pod.status.as_ref()?.pod_ip.clone()).collect();
        clients.retain(|address, _| addresses.contains(address));
        for address in addresses {
            let server = format!("https://{address}:{}", side.port());
            if !clients.contains_key(&address)
                && let Some(client) = probe::administrator(&bed.admin, name, server).await?
            {
                clients.insert(address, client);
            }
        }
        let attempts: Vec<_> = clients.values().map(|client| Box::pin(probe::readyz(client))).collect();
        if !attempts.is_empty() && future::select_ok(attempts).await.is_ok() {
            return Ok(start.elapsed().as_secs_f64());
        }
    }
}

/// Seconds until the kubeconfig exists, and until the API answers with it.
async fn answer_to_users(bed: &Bed, side: Side, name: &str, start: Instant) -> Result<(f64, f64)> {
    let config = kubeconfig(bed, side, name).await?;
    let (exists, client) = (start.elapsed().as_secs_f64(), Client::try_from(config)?);
    while probe::readyz(&client).await.is_err() {
        tokio::time::sleep(INTERVAL).await;
    }
    Ok((exists, start.elapsed().as_secs_f64()))
}

/// Waits for the kubeconfig that users get.
pub async fn kubeconfig(bed: &Bed, side: Side, name: &str) -> Result<Config> {
    let (secret, key) = side.kubeconfig(name);
    let text = |secret: Option<&Secret>| Some(secret?.data.as_ref()?.get(key)?.0.clone());
    let secrets = Api::<Secret>::namespaced(bed.admin.clone(), NAMESPACE);
    let found = await_condition(secrets, &secret, |it: Option<&Secret>| text(it).is_some()).await?;
    let file = Kubeconfig::from_yaml(str::from_utf8(&text(found.as_ref()).unwrap_or_default())?)?;
    Ok(Config::from_custom_kubeconfig(file, &KubeConfigOptions::default()).await?)
}
