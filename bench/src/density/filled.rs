//! Fills one cluster with objects in steps, and measures its pods at each step. The benchmark acts as the kubelets.

use std::convert::Infallible;
use std::ops::Range;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use futures::future::try_join_all;
use futures::{StreamExt as _, TryStreamExt as _, stream};
use k8s_openapi::api::coordination::v1::Lease;
use k8s_openapi::api::core::v1::{ConfigMap, Node, Pod, Secret, Service, ServiceAccount};
use kube::api::{ListParams, Patch, PatchParams, PostParams};
use kube::config::{KubeConfigOptions, Kubeconfig};
use kube::runtime::{WatchStreamExt as _, watcher};
use kube::{Api, Client, Config, ResourceExt as _};
use serde_json::{from_value, json};
use tokio::task::JoinSet;

use super::clusters::{Image, Shape};
use super::objects::{self, NAMESPACE, PODS, SETTINGS};
use super::pod::{self, Running, Sample};
use crate::ready::bed::{self, Bed};
use crate::scale::Storage;

const NAME: &str = "filled";
/// The defaults, for which the requests must be enough.
const SHAPE: Shape = Shape { image: Image::Official, storage: Storage::Etcd, gogc: None };
/// The number of Nodes that are filled at the same time.
const WRITERS: usize = 8;
/// How often a kubelet renews its Lease.
const HEARTBEAT: Duration = Duration::from_secs(10);

/// The measurements at one number of Nodes.
pub struct Filled {
    pub nodes: usize,
    /// The Pods that the cluster has, with those of k0s.
    pub pods: usize,
    /// How long it took to add the objects of this step.
    pub seconds: f64,
    /// The pod of the control plane, and that of etcd.
    pub usage: Vec<(Filling, Sample)>,
}

/// What a pod has used while objects were added.
#[derive(Clone, Copy, Default)]
pub struct Filling {
    /// Cores.
    pub cpu: f64,
    /// The highest working set, in MiB.
    pub peak: f64,
}

/// `steps` are ascending numbers of Nodes.
pub async fn run(bed: &Bed, steps: &[usize], settle: Duration) -> Result<Vec<Filled>> {
    SHAPE.start(bed, NAME).await?;
    let client = connect(bed).await?;
    let names = SHAPE.pods(NAME);
    let running = try_join_all(names.iter().map(|name| Running::find(bed, name))).await?;
    let (mut kubelets, mut all) = (JoinSet::new(), Vec::<Filled>::new());
    for &nodes in steps {
        let known = all.last().map_or(0, |it| it.nodes);
        let (seconds, filling) = observe(&running, fill(&client, known..nodes, &mut kubelets)).await?;
        let samples = pod::settled(bed, &names, settle).await?;
        ensure_all_are_ready(&client, nodes).await?;
        let pods = Api::<Pod>::all(client.clone()).list_metadata(&ListParams::default()).await?.items.len();
        eprintln!("density: {nodes} Nodes and {pods} Pods; this step was filled in {seconds:.0} s");
        all.push(Filled { nodes, pods, seconds, usage: filling.into_iter().zip(samples).collect() });
    }
    Ok(all)
}

/// Creates these Nodes with their objects. They are Ready for as long as `kubelets` exists.
pub async fn fill(client: &Client, nodes: Range<usize>, kubelets: &mut JoinSet<Infallible>) -> Result<()> {
    let mut added = stream::iter(nodes).map(|node| add(client, node)).buffer_unordered(WRITERS);
    while let Some(node) = added.try_next().await? {
        kubelets.spawn(kubelet(client.clone(), node));
    }
    Ok(())
}

/// A client with the kubeconfig of the cluster, once that accepts Pods.
async fn connect(bed: &Bed) -> Result<Client> {
    let attempt = async || {
        let secrets = Api::<Secret>::namespaced(bed.admin.clone(), bed::NAMESPACE);
        let data = secrets.get(&format!("{NAME}-kubeconfig")).await?.data.unwrap_or_default();
        let text = str::from_utf8(&data.get("value").context("the Secret has no kubeconfig")?.0)?;
        let options = KubeConfigOptions::default();
        let client =
            Client::try_from(Config::from_custom_kubeconfig(Kubeconfig::from_yaml(text)?, &options).await?)?;
        Api::<ServiceAccount>::namespaced(client.clone(), NAMESPACE).get("default").await?;
        anyhow::Ok(client)
    };
    let start = Instant::now();
    loop {
        match attempt().await {
            Err(_) if start.elapsed() < Duration::from_mins(2) => {
                tokio::time::sleep(Duration::from_secs(1)).await;
            }
            result => return result.context("the cluster does not accept Pods"),
        }
    }
}

/// Does the work, and returns its seconds and what each pod has used meanwhile.
async fn observe(pods: &[Running], work: impl Future<Output = Result<()>>) -> Result<(f64, Vec<Filling>)> {
    let (start, before) = (Instant::now(), pods.iter().map(Running::cpu).collect::<Result<Vec<_>>>()?);
    let (mut work, mut all) = (std::pin::pin!(work), vec![Filling::default(); pods.len()]);
    loop {
        let ended = tokio::time::timeout(Duration::from_millis(500), &mut work).await;
        let seconds = start.elapsed().as_secs_f64();
        for ((filling, pod), before) in all.iter_mut().zip(pods).zip(&before) {
            *filling =
                Filling { cpu: (pod.cpu()? - before) / seconds, peak: filling.peak.max(pod.working_set()?) };
        }
        if let Ok(result) = ended {
            return result.map(|()| (seconds, all));
        }
    }
}

/// Creates a Node and its objects, and returns its number.
async fn add(client: &Client, node: usize) -> Result<usize> {
    let post = PostParams::default();
    Api::<Node>::all(client.clone()).create(&post, &from_value(objects::node(node))?).await?;
    let secrets = Api::<Secret>::namespaced(client.clone(), NAMESPACE);
    let config_maps = Api::<ConfigMap>::namespaced(client.clone(), NAMESPACE);
    for index in 0..SETTINGS {
        secrets.create(&post, &from_value(objects::secret(node, index))?).await?;
        config_maps.create(&post, &from_value(objects::config_map(node, index))?).await?;
    }
    let pods = Api::<Pod>::namespaced(client.clone(), NAMESPACE);
    for pod in (0..PODS).map(|index| objects::pod(node, index)) {
        let status = Patch::Merge(json!({"status": pod["status"]}));
        let name = pods.create(&post, &from_value(pod)?).await?.name_any();
        pods.patch_status(&name, &PatchParams::default(), &status).await?;
    }
    let services = Api::<Service>::namespaced(client.clone(), NAMESPACE);
    services.create(&post, &from_value(objects::service(node))?).await?;
    Ok(node)
}

/// Renews the Lease of a Node and watches its Pods. Like a kubelet, it tries again after an error.
async fn kubelet(client: Client, node: usize) -> Infallible {
    let name = objects::node_name(node);
    let own = watcher::Config::default().fields(&format!("spec.nodeName={name}"));
    let watch = watcher(Api::<Pod>::all(client.clone()), own).default_backoff().count();
    let leases = Api::<Lease>::namespaced(client, "kube-node-lease");
    let heartbeats = async {
        loop {
            let lease = Patch::Apply(objects::lease(node));
            if let Err(error) = leases.patch(&name, &PatchParams::apply("kubelet"), &lease).await {
                eprintln!("density: cannot renew the Lease of {name}: {error}");
            }
            tokio::time::sleep(HEARTBEAT).await;
        }
    };
    tokio::join!(watch, heartbeats).1
}

/// Otherwise the figures would be those of a cluster in an outage.
pub async fn ensure_all_are_ready(client: &Client, count: usize) -> Result<()> {
    let nodes = Api::<Node>::all(client.clone()).list(&ListParams::default()).await?;
    let ready = nodes.iter().filter(|node| e2e::demo::condition(&json!(node), "Ready")).count();
    ensure!(ready == count, "only {ready} of {count} Nodes are Ready; use idle cores, or fewer Nodes");
    Ok(())
}
