//! Fills a cluster, and measures its latency and CPU while requests arrive at a fixed rate.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Context as _, Result, anyhow, ensure};
use k8s_openapi::api::apps::v1::DaemonSet;
use k8s_openapi::api::core::v1::{Pod, ServiceAccount};
use kube::api::ListParams;
use kube::{Api, Client, ResourceExt as _};
use serde_json::json;
use testbed::control_plane::apply;
use testbed::timeout;
use tokio::task::JoinSet;
use tokio::time::Instant;

use super::bed::{Bed, retry};
use super::calls::{self, Call, Kind};
use super::side::Side;
use super::start::program;
use super::{Plan, idle, start};
use crate::density::pod::{self, Running, Sample};
use crate::density::{filled, objects};
use crate::ready::probe;
use crate::table::percentile;
use crate::usage::{self, Usage};

/// Requests of this time do not count. Connections are opened, and the controllers finish what the filling has caused.
const WARM_UP: Duration = Duration::from_secs(10);
/// A request that fails counts with this latency.
const LIMIT: Duration = Duration::from_secs(30);
/// kube-proxy, the agent of konnectivity, and the network plugin.
const DAEMON_SETS: usize = 3;

/// The measurements of one side.
#[derive(Default)]
pub struct Load {
    /// How many the cluster has.
    pub pods: usize,
    /// Seconds.
    pub filling: f64,
    /// Milliseconds from when each request was due until the end of its answer.
    pub latencies: BTreeMap<Kind, Vec<f64>>,
    pub failed: usize,
    /// The cluster's pods and the database.
    pub samples: Vec<Sample>,
    /// The cores of each program.
    pub programs: BTreeMap<String, f64>,
    /// The cores that everything on this computer has used.
    pub busy: f64,
}

impl Load {
    /// Whether the figures are those of a cluster that worked. Otherwise one side's outage would flatter the other.
    pub fn is_sound(&self) -> bool {
        self.failed == 0 && self.samples.iter().all(|pod| pod.restarts == 0)
    }

    pub fn latency(&self, kind: Kind, percent: f64) -> f64 {
        self.latencies.get(&kind).map_or(f64::NAN, |all| percentile(all, percent))
    }

    pub fn sum(&self, figure: impl Fn(&Sample) -> f64) -> f64 {
        self.samples.iter().map(figure).sum()
    }
}

pub async fn measure(bed: &Bed, side: Side, name: &str, plan: &Plan) -> Result<Load> {
    let mut pods = side.final_pods(bed, name).await?;
    pods.extend(side.shared_store(bed).await?);
    // The kubeconfigs have different groups, and the API server queues the requests of only one of them.
    let server = start::kubeconfig(bed, side, name).await?.cluster_url.to_string();
    let client = probe::administrator(&bed.admin, name, server).await?.context("the cluster has no CA")?;
    let accounts = Api::<ServiceAccount>::namespaced(client.clone(), objects::NAMESPACE);
    retry(async || Ok(accounts.get("default").await?)).await.context("the cluster does not accept Pods")?;
    if side == Side::Kamaji {
        add_network_plugin(&client).await?;
    }

    let (began, mut kubelets) = (Instant::now(), JoinSet::new());
    let filling =
        tokio::time::timeout(timeout::minutes(6), filled::fill(&client, 0..plan.nodes, &mut kubelets));
    filling.await.context("filling takes too long; use idle cores, or fewer --nodes")??;
    retry(async || ensure_daemons_have_pods(&client, plan.nodes).await).await?;
    let mut load = Load { filling: began.elapsed().as_secs_f64(), ..Load::default() };
    eprintln!("kamaji: {name} was filled in {:.0} s", load.filling);

    let (answers, ()) = tokio::try_join!(send_all(&client, plan), observe(bed, &pods, plan.load, &mut load))?;
    if let Some(error) = answers.iter().find_map(|(_, answer)| answer.as_ref().err()) {
        eprintln!("kamaji: the first request that failed: {error:#}");
    }
    for (kind, answer) in answers {
        load.failed += usize::from(answer.is_err());
        load.latencies.entry(kind).or_default().push(answer.unwrap_or(LIMIT).as_secs_f64() * 1000.0);
    }
    idle::ensure_all_programs_run(name, &load.samples)?;
    filled::ensure_all_are_ready(&client, plan.nodes).await?;
    load.pods = Api::<Pod>::all(client).list_metadata(&ListParams::default()).await?.items.len();
    Ok(load)
}

/// k0s brings one, while Kamaji's users install theirs. Both sides then have equally many Pods on each Node.
async fn add_network_plugin(client: &Client) -> Result<()> {
    let labels = json!({"app": "network"});
    let container = json!({"name": "network", "image": "registry.example.com/network:1"});
    let plugin = json!({
        "apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": {"name": "network", "namespace": "kube-system"},
        "spec": {
            "selector": {"matchLabels": labels},
            "template": {
                "metadata": {"labels": labels},
                "spec": {"containers": [container], "hostNetwork": true, "tolerations": [{"operator": "Exists"}]},
            },
        },
    });
    apply(client, &[plugin]).await
}

async fn ensure_daemons_have_pods(client: &Client, nodes: usize) -> Result<()> {
    let all = Api::<DaemonSet>::all(client.clone()).list(&ListParams::default()).await?;
    let pods = |set: &DaemonSet| set.status.as_ref().map_or(0, |it| it.current_number_scheduled);
    let whole: Vec<_> =
        all.iter().filter(|it| usize::try_from(pods(it)) == Ok(nodes)).map(DaemonSet::name_any).collect();
    ensure!(
        whole.len() == DAEMON_SETS,
        "{whole:?} have a Pod on each Node; expected {DAEMON_SETS} DaemonSets"
    );
    Ok(())
}

/// Returns the latencies of the requests that count.
async fn send_all(client: &Client, plan: &Plan) -> Result<Vec<(Kind, Result<Duration>)>> {
    let (start, mut tasks) = (Instant::now(), JoinSet::new());
    for call in calls::all(plan.nodes, plan.rate).take_while(|it| it.at < WARM_UP + plan.load) {
        let (due, client) = (start + call.at, client.clone());
        tokio::time::sleep_until(due).await;
        tasks.spawn(async move {
            let answer = send(&client, &call).await.map(|()| due.elapsed());
            (call.at >= WARM_UP).then(|| (call.kind(), answer))
        });
    }
    Ok(tasks.join_all().await.into_iter().flatten().collect())
}

async fn send(client: &Client, call: &Call) -> Result<()> {
    let answer = tokio::time::timeout(LIMIT, client.request_text(call.request()?)).await;
    answer.map_err(|_| anyhow!("no answer within {LIMIT:?}"))??;
    Ok(())
}

/// Reads the CPU time before and after the requests that count. The search for the processes is slow, so it comes
/// during the warm-up.
async fn observe(bed: &Bed, pods: &[Pod], time: Duration, load: &mut Load) -> Result<()> {
    tokio::time::sleep(WARM_UP / 2).await;
    let running = pods.iter().map(Running::of).collect::<Result<Vec<_>>>()?;
    let processes = running.iter().map(Running::processes).collect::<Result<Vec<_>>>()?.concat();
    tokio::time::sleep(WARM_UP / 2).await;
    let cpu = || processes.iter().map(|it| Usage::of(it.pid).ok().map(|it| it.cpu)).collect::<Vec<_>>();
    let read = || anyhow::Ok((cpu(), running.iter().map(Running::cpu).collect::<Result<Vec<_>>>()?));
    let (start, busy, (programs_before, pods_before)) = (Instant::now(), usage::of_this_computer()?, read()?);
    tokio::time::sleep(time).await;
    let (seconds, (programs_after, pods_after)) = (start.elapsed().as_secs_f64(), read()?);
    load.busy = (usage::of_this_computer()? - busy) / seconds;
    for (process, pair) in processes.iter().zip(programs_before.into_iter().zip(programs_after)) {
        if let (Some(before), Some(after)) = pair {
            *load.programs.entry(program(&process.name).to_owned()).or_default() +=
                (after - before) / seconds;
        }
    }
    // Reading the memory of a process stalls it, which the last requests must not see.
    tokio::time::sleep(Duration::from_secs(1)).await;
    for (index, pod) in pods.iter().enumerate() {
        let cpu = (pods_after[index] - pods_before[index]) / seconds;
        load.samples.push(pod::finish(&bed.admin, pod, &running[index], cpu).await?);
    }
    Ok(())
}
