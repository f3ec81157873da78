//! The cluster to which an event happens: lived in, behind a load balancer, with a worker and a writer.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use e2e::demo::{self, condition};
use e2e::lived_in::{Census, furnish_pods};
use e2e::wait::{answer, eventually};
use e2e::writer::Writer;
use k8s_openapi::api::core::v1::Secret;
use kube::api::{Patch, PatchParams};
use kube::config::{KubeConfigOptions, Kubeconfig};
use kube::{Api, Client, Config};
use serde_json::{Value, json};
use testbed::control_plane::apply;
use testbed::machine::Network;
use tokio::sync::watch;

use super::bed::{Bed, each, get};
use super::witness::{self, Observations};
use crate::snapshot::with_etcdctl;

pub const NAME: &str = "shop";
const WORKER: &str = "/api/v1/nodes/worker";
/// What the events themselves add to the census.
const ADDED: [&str; 2] = ["ConfigMap/default/write-", "ConfigMap/kube-public/ballast-"];
/// A longer time between two acknowledged writes is an outage, in seconds.
const GAP: f64 = 2.0;
/// An outage is over after this time without one. With one dead replica of three, a few writes in a row succeed by luck.
const STEADY: Duration = Duration::from_secs(10);

pub fn cluster_path(namespace: &str) -> String {
    format!("/apis/k0smotron.io/v1beta2/namespaces/{namespace}/clusters/{NAME}")
}

pub struct Subject<'a> {
    pub bed: &'a Bed,
    pub namespace: String,
    pub client: Client,
    pub observed: watch::Receiver<Observations>,
    writer: Option<Writer>,
    census: Census,
    replicas: usize,
    _worker: Network,
}

/// What the writer has gone through.
pub struct Outage {
    pub longest: Duration,
    pub end: Instant,
}

impl<'a> Subject<'a> {
    /// `zones` are that of etcd and that of all other pods; without them the scheduler chooses.
    pub async fn start(bed: &'a Bed, event: &str, zones: Option<[&str; 2]>, mut spec: Value) -> Result<Self> {
        let (mut namespace, mut labels) =
            (format!("{event}-{}", std::process::id()), json!({"event": event}));
        if let Some([etcd, others]) = zones {
            (labels["etcd-zone"], labels["zone"]) = (etcd.into(), others.into());
            namespace += etcd;
        }
        spec["version"] = json!(bed.k0s.version);
        spec["service"] = json!({"type": "LoadBalancer"});
        demo::for_workers(&mut spec, &bed.k0s)?;
        let ours = |kind: &str, name: &str, spec: &Value| {
            let metadata = json!({"name": name, "namespace": namespace});
            json!({"apiVersion": "k0smotron.io/v1beta2", "kind": kind, "metadata": metadata, "spec": spec})
        };
        let objects = [
            json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": namespace, "labels": labels}}),
            furnish_pods(&namespace, &mut spec),
            ours("Cluster", NAME, &spec),
            ours("JoinTokenRequest", "worker", &json!({"clusterName": NAME})),
        ];
        answer("the webhooks admit the cluster", || apply(&bed.admin, &objects)).await?;
        let observed = witness::follow(bed.admin.clone(), namespace.clone(), bed.progress.clone());
        let secret = async |name: &str, key: &str| {
            let secret = Api::<Secret>::namespaced(bed.admin.clone(), &namespace).get(name).await?;
            Ok(String::from_utf8(secret.data.and_then(|mut it| it.remove(key)).context("it is empty")?.0)?)
        };
        let token = answer("there is a join token", || secret("worker", "token")).await?;
        let network = Network::scratch().await?;
        e2e::machines::join_worker(&network, "worker", &bed.k0s, &token).await?.detach();
        let name = format!("{NAME}-kubeconfig");
        let kubeconfig =
            Kubeconfig::from_yaml(&answer("there is a kubeconfig", || secret(&name, "value")).await?)?;
        let mut config = Config::from_custom_kubeconfig(kubeconfig, &KubeConfigOptions::default()).await?;
        // With one connection, the writer would notice the death of only one replica.
        config.headers.push((http::header::CONNECTION, http::HeaderValue::from_static("close")));
        let client = Client::try_from(config)?;
        let replicas = usize::try_from(spec["replicas"].as_u64().unwrap_or(1))?;
        answer("the cluster is complete", || is_complete(bed, &namespace, &client, replicas)).await?;
        let census = Census::after_moving_in(client.clone(), &bed.k0s).await?;
        let writer = Some(Writer::with_pause(client.clone(), Duration::from_millis(300)));
        let this = Self { bed, namespace, client, observed, writer, census, replicas, _worker: network };
        this.until_writes_go_on().await?;
        bed.progress.log(&format!("{}: the event begins", this.namespace));
        Ok(this)
    }

    pub fn kubectl(&self, args: &[&str]) -> Result<String> {
        self.bed.cluster.kubectl(&[&["-n", &self.namespace], args].concat())
    }

    /// A webhook may be on a node that another event has killed.
    pub async fn patch(&self, spec: &Value) -> Result<()> {
        let api = Api::<api::HostedCluster>::namespaced(self.bed.admin.clone(), &self.namespace);
        let (params, patch) = (PatchParams::default(), Patch::Merge(json!({"spec": spec})));
        answer("the change is admitted", || async {
            Ok(api.patch_metadata(NAME, &params, &patch).await.map(drop)?)
        })
        .await
    }

    /// Waits until writes succeed steadily. The outage is that since the last call.
    pub async fn until_writes_go_on(&self) -> Result<Outage> {
        // Long enough for two of Kubernetes' compactions.
        self.writes_go_on_within(Duration::from_mins(10)).await
    }

    pub async fn writes_go_on_within(&self, limit: Duration) -> Result<Outage> {
        let (began, writer) = (Instant::now(), self.writer.as_ref().context("the writer has stopped")?);
        let mut outage = Outage { longest: Duration::ZERO, end: began };
        while outage.end.elapsed() < STEADY {
            let gap = writer.longest_gap();
            outage.longest = outage.longest.max(Duration::from_secs_f64(gap));
            if gap > GAP {
                outage.end = Instant::now();
            }
            ensure!(began.elapsed() < limit, "writes still fail after {limit:?}: {:?}", writer.first_error());
            tokio::time::sleep(Duration::from_millis(250)).await;
        }
        Ok(outage)
    }

    /// When the worker's condition `Ready` has last changed.
    pub async fn worker_ready_since(&self) -> Result<Value> {
        let node = answer("the worker is read", || get(&self.client, WORKER)).await?;
        let ready = each(&node["status"]["conditions"]).find(|it| it["type"] == "Ready");
        Ok(ready.context("the worker has no condition")?["lastTransitionTime"].clone())
    }

    /// Waits until all is Ready, and no node runs a second controller or database.
    pub async fn until_whole(&self) -> Result<()> {
        let Self { bed, namespace, client, replicas, .. } = self;
        answer("the cluster is complete", || is_complete(bed, namespace, client, *replicas)).await?;
        eventually("the nodes run no surplus container", || async {
            Ok(self.running("controller").await? == *replicas && self.running("etcd").await? == *replicas)
        })
        .await?;
        answer("all etcd pods are the voters of one cluster", || async {
            let (mut clusters, script) = (BTreeSet::new(), with_etcdctl("etcdctl member list -w json"));
            for ordinal in 0..*replicas {
                let pod = format!("kmc-{NAME}-etcd-{ordinal}");
                let list: Value =
                    serde_json::from_str(&self.kubectl(&["exec", &pod, "--", "sh", "-ec", &script])?)?;
                let voters: Vec<_> = each(&list["members"]).map(|it| it["isLearner"] != true).collect();
                ensure!(voters == vec![true; *replicas], "{pod} has {list}");
                clusters.insert(list["header"]["cluster_id"].to_string());
            }
            ensure!(clusters.len() == 1, "there are the clusters {clusters:?}");
            Ok(())
        })
        .await
    }

    /// Asks the nodes, because the API server has forgotten a pod that was deleted by force.
    async fn running(&self, container: &str) -> Result<usize> {
        let filter = format!(
            r#"labels."io.kubernetes.pod.namespace"=={},labels."io.kubernetes.container.name"=={container}"#,
            self.namespace
        );
        let mut count = 0;
        for node in self.bed.cluster.nodes()? {
            if node.machine.is_running()? {
                let tasks = node.machine.exec("ctr -n k8s.io tasks ls -q").await?;
                let ours = node.machine.exec(&format!("ctr -n k8s.io containers ls -q '{filter}'")).await?;
                count += ours.lines().filter(|id| tasks.contains(id)).count();
            }
        }
        Ok(count)
    }

    /// Stops the writer, and fails if one of its acknowledged writes is lost.
    pub async fn stop_writer(&mut self) -> Result<()> {
        if let Some(writer) = self.writer.take() {
            let (count, _) = writer.stop(self.client.clone()).await?;
            self.bed.report("acknowledged writes lost", format!("0 of {count}"), "0");
        }
        Ok(())
    }

    /// The checks after each event. `restarted` says that all controllers have, so that k0s applies its stacks again.
    pub async fn finish(mut self, restarted: bool) -> Result<()> {
        self.until_whole().await?;
        self.stop_writer().await?;
        let compared = if restarted {
            self.census.compare_after_restart(|| async { Ok(self.client.clone()) }, &ADDED).await?
        } else {
            self.census.compare(&self.client, &ADDED).await?
        };
        self.bed.report("objects changed", format!("0 of {compared}"), "0");
        let crashes = &self.observed.borrow().crashes;
        ensure!(crashes.is_empty(), "etcd has crashed: {crashes:#?}");
        Ok(())
    }
}

async fn is_complete(bed: &Bed, namespace: &str, client: &Client, replicas: usize) -> Result<()> {
    let pods = get(
        &bed.admin,
        &format!("/api/v1/namespaces/{namespace}/pods?labelSelector=controller-revision-hash"),
    )
    .await?;
    let ready = each(&pods["items"])
        .filter(|it| condition(it, "Ready") && it["metadata"]["deletionTimestamp"].is_null())
        .count();
    ensure!(ready == 2 * replicas, "{ready} of {} pods are Ready", 2 * replicas);
    ensure!(condition(&get(&bed.admin, &cluster_path(namespace)).await?, "Available"), "it is not Available");
    ensure!(condition(&get(client, WORKER).await?, "Ready"), "the worker is not Ready");
    Ok(())
}
