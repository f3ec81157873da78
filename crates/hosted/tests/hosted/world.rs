//! What the tests need: an API server with CRDs and controller manager, a namespace, managers, and a kubelet that runs
//! no pods but reports that they are Ready.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail};
use api::HostedCluster;
use hosted::{Operator, Options};
use k0smotron_control_plane::control_plane;
use k8s_openapi::api::core::v1::{Namespace, Pod};
use kube::api::{
    Api, DeleteParams, DynamicObject, ListParams, Patch, PatchParams, PostParams, Preconditions,
};
use kube::{Client, ResourceExt};
use reconcile::{Context, Metrics, SHUTDOWN_GRACE, Scope};
use serde_json::{Value, json};
use testbed::ControlPlaneOnly;
use testbed::control_plane::ControlPlaneOptions;
use testbed::faults::{FaultHandle, client_with};
use testbed::wait::Polling;
use tokio::sync::Mutex;
use tokio_util::sync::CancellationToken;
use workload::WorkloadClusters;

/// Much longer than any step takes on a busy machine.
const TIMEOUT: Duration = Duration::from_mins(2);

/// The kubelet ignores the pods on this node.
pub const DEAD_NODE: &str = "dead";

/// The API server of [`World::new`], and how many namespaces have been handed out.
static SHARED: Mutex<(Weak<ControlPlaneOnly>, usize)> = Mutex::const_new((Weak::new(), 0));

/// A namespace with its managers and its kubelet.
pub struct World {
    pub server: Arc<ControlPlaneOnly>,
    pub admin: Client,
    pub managers: Managers,
    ready: Arc<AtomicBool>,
    kubelet: tokio::task::JoinHandle<()>,
    /// A test with its own API server keeps the shared one for the tests that follow.
    _shared: Option<Arc<ControlPlaneOnly>>,
}

impl World {
    /// A new namespace. Tests share an API server for as long as one of them runs, because its start costs more than
    /// most of them do.
    pub async fn new() -> Result<Self> {
        let mut shared = SHARED.lock().await;
        let running = match shared.0.upgrade() {
            Some(running) => running,
            None => Arc::new(server().await?),
        };
        *shared = (Arc::downgrade(&running), shared.1 + 1);
        Self::on(running, &format!("story-{}", shared.1), false, None).await
    }

    /// With an API server of its own, for tests that take fixed node ports.
    pub async fn alone() -> Result<Self> {
        let shared = SHARED.lock().await.0.upgrade();
        Self::on(Arc::new(server().await?), "story", false, shared).await
    }

    /// With the CRDs of Cluster API, and with the controller of K0smotronControlPlanes.
    pub async fn with_cluster_api() -> Result<Self> {
        let shared = SHARED.lock().await.0.upgrade();
        let server = server().await?;
        server.apply_crds(&testbed::cluster_api::crds()?).await?;
        server.apply_our_crds(&["k0smotroncontrolplanes", "remoteclusters"]).await?;
        Self::on(Arc::new(server), "story", true, shared).await
    }

    /// The same in another namespace of the same API server.
    pub async fn in_namespace(&self, suffix: &str) -> Result<Self> {
        Self::on(
            self.server.clone(),
            &format!("{}-{suffix}", self.namespace()),
            self.managers.cluster_api,
            None,
        )
        .await
    }

    /// The namespace of the same name in a new API server.
    pub async fn in_another_cluster(&self) -> Result<Self> {
        Self::on(Arc::new(server().await?), self.namespace(), false, None).await
    }

    /// Starts a manager that watches this namespace too.
    pub fn manager_with(&self, other: &Self, faults: &FaultHandle) -> Result<Manager> {
        self.managers.start_in(&[self.namespace(), other.namespace()], faults)
    }

    async fn on(
        server: Arc<ControlPlaneOnly>,
        namespace: &str,
        cluster_api: bool,
        shared: Option<Arc<ControlPlaneOnly>>,
    ) -> Result<Self> {
        let admin = server.client().await?;
        let object: Namespace = serde_json::from_value(json!({"metadata": {"name": namespace}}))?;
        Api::<Namespace>::all(admin.clone()).create(&PostParams::default(), &object).await?;
        let ready = Arc::new(AtomicBool::new(true));
        let kubelet = tokio::spawn(kubelet(Api::namespaced(admin.clone(), namespace), ready.clone()));
        let managers = Managers::of(&server, namespace, cluster_api).await?;
        Ok(Self { server, admin, managers, ready, kubelet, _shared: shared })
    }

    pub fn namespace(&self) -> &str {
        &self.managers.namespace
    }

    /// The objects of a kind in this namespace.
    pub fn api<K>(&self) -> Api<K>
    where
        K: kube::Resource<Scope = k8s_openapi::NamespaceResourceScope, DynamicType = ()>,
    {
        Api::namespaced(self.admin.clone(), self.namespace())
    }

    /// Runs kubectl in this namespace.
    pub fn kubectl(&self, args: &[&str]) -> Result<String> {
        self.server.kubectl(&[&["-n", self.namespace()], args].concat())
    }

    /// Sets whether new pods become Ready.
    pub fn pods_get_ready(&self, yes: bool) {
        self.ready.store(yes, Ordering::SeqCst);
    }

    /// Starts a manager. The handle counts its requests and makes them fail.
    pub fn manager(&self, faults: &FaultHandle) -> Result<Manager> {
        self.managers.start(faults)
    }

    pub fn clusters(&self) -> Api<HostedCluster> {
        self.api()
    }

    pub async fn create(&self, name: &str, spec: Value) -> Result<()> {
        let cluster: HostedCluster = serde_json::from_value(
            json!({"metadata": {"name": name, "namespace": self.namespace()}, "spec": spec}),
        )?;
        self.clusters().create(&PostParams::default(), &cluster).await?;
        Ok(())
    }

    pub async fn patch(&self, name: &str, patch: Value) -> Result<()> {
        self.clusters().patch(name, &PatchParams::default(), &Patch::Merge(patch)).await?;
        Ok(())
    }

    /// Waits until the cluster is as wanted.
    pub async fn until(
        &self,
        name: &str,
        what: &str,
        desired: impl Fn(&HostedCluster) -> bool,
    ) -> Result<HostedCluster> {
        let start = Instant::now();
        loop {
            let found = self.clusters().get(name).await?;
            if desired(&found) {
                return Ok(found);
            }
            if start.elapsed() > TIMEOUT {
                bail!("not {what}: {}", serde_json::to_string_pretty(&found.status)?);
            }
            tokio::time::sleep(Duration::from_millis(200)).await;
        }
    }

    /// Waits until the condition holds.
    pub async fn eventually<F: Future<Output = Result<bool>>>(
        &self,
        what: &str,
        holds: impl Fn() -> F,
    ) -> Result<()> {
        Polling::of(TIMEOUT).until(what, holds).await
    }

    pub async fn delete(&self, name: &str) -> Result<()> {
        self.clusters().delete(name, &DeleteParams::default()).await?;
        Ok(())
    }

    /// Everything that belongs to a cluster: kind and name, and the uid.
    pub async fn objects(&self, cluster: &str) -> Result<Vec<(String, String)>> {
        let mut all = Vec::new();
        for (version, kind, plural) in [
            ("v1", "Secret", "secrets"),
            ("v1", "ConfigMap", "configmaps"),
            ("v1", "Service", "services"),
            ("apps/v1", "StatefulSet", "statefulsets"),
        ] {
            let (group, version) = version.split_once('/').unwrap_or(("", version));
            let gvk = kube::core::GroupVersionKind::gvk(group, version, kind);
            let api: Api<DynamicObject> = Api::namespaced_with(
                self.admin.clone(),
                self.namespace(),
                &kube::api::ApiResource::from_gvk_with_plural(&gvk, plural),
            );
            for object in api.list(&ListParams::default().labels(&format!("cluster={cluster}"))).await? {
                all.push((format!("{kind} {}", object.name_any()), object.uid().unwrap_or_default()));
            }
        }
        all.sort();
        Ok(all)
    }

    /// Waits until nothing has been written for this time.
    pub async fn quiet(&self, faults: &FaultHandle, time: Duration) -> Result<()> {
        let start = Instant::now();
        let mut before = faults.writes().len();
        let mut since = Instant::now();
        while since.elapsed() < time {
            tokio::time::sleep(Duration::from_millis(50)).await;
            let now = faults.writes().len();
            if now != before {
                (before, since) = (now, Instant::now());
            }
            if start.elapsed() > TIMEOUT {
                bail!("not quiet: {:?}", faults.writes().iter().rev().take(10).collect::<Vec<_>>());
            }
        }
        Ok(())
    }
}

impl Drop for World {
    fn drop(&mut self) {
        self.kubelet.abort();
    }
}

async fn server() -> Result<ControlPlaneOnly> {
    let _ = rustls::crypto::aws_lc_rs::default_provider().install_default();
    let options = ControlPlaneOptions { controller_manager: true, ..ControlPlaneOptions::default() };
    let server = ControlPlaneOnly::start_with(options).await?;
    server.apply_our_crds(&["clusters", "jointokenrequests"]).await?;
    Ok(server)
}

/// Starts managers of one namespace.
#[derive(Clone)]
pub struct Managers {
    config: kube::Config,
    namespace: String,
    pub cluster_api: bool,
    /// Reconciles at the same time, for each controller.
    pub concurrency: usize,
    /// The settings of the next manager.
    pub operator: Operator,
}

impl Managers {
    async fn of(server: &ControlPlaneOnly, namespace: &str, cluster_api: bool) -> Result<Self> {
        let config = server.access("manager", &["system:masters"])?.config().await?;
        Ok(Self {
            config,
            namespace: namespace.to_owned(),
            cluster_api,
            concurrency: 16,
            operator: Operator::default(),
        })
    }

    pub fn start(&self, faults: &FaultHandle) -> Result<Manager> {
        self.start_in(&[&self.namespace], faults)
    }

    fn start_in(&self, namespaces: &[&str], faults: &FaultHandle) -> Result<Manager> {
        let client = client_with(self.config.clone(), faults)?;
        let stop = CancellationToken::new();
        let scope =
            Scope { namespaces: namespaces.iter().map(ToString::to_string).collect(), watch_filter: None };
        let context = Context::new(client, scope, Metrics::new(), stop.clone(), SHUTDOWN_GRACE);
        context.set_job_image("manager");
        if self.cluster_api {
            context.watch_clusters();
        }
        let workloads = WorkloadClusters::new(&context, false);
        let concurrency = self.concurrency;
        let options = Options { operator: self.operator.clone(), workloads, concurrency };
        let hosted = hosted::run(context.clone(), options);
        let cluster_api = self.cluster_api;
        let task = tokio::spawn(async move {
            let control_planes = async {
                if cluster_api {
                    control_plane::run(context.clone(), concurrency).await;
                }
            };
            tokio::join!(hosted, control_planes);
        });
        Ok(Manager { stop, task })
    }
}

/// A manager that runs. Dropping it is like killing it.
pub struct Manager {
    pub stop: CancellationToken,
    task: tokio::task::JoinHandle<()>,
}

impl Drop for Manager {
    fn drop(&mut self) {
        self.stop.cancel();
        self.task.abort();
    }
}

/// Reports that every pod runs and is Ready, and removes deleted pods.
async fn kubelet(pods: Api<Pod>, ready: Arc<AtomicBool>) {
    let mut number = 10_u8;
    loop {
        tokio::time::sleep(Duration::from_millis(200)).await;
        // The members of etcd really run, see `etcds`.
        let Ok(all) = pods.list(&ListParams::default().labels("component=cluster")).await else { continue };
        for pod in all
            .into_iter()
            .filter(|pod| pod.spec.as_ref().and_then(|it| it.node_name.as_deref()) != Some(DEAD_NODE))
        {
            if pod.metadata.deletion_timestamp.is_some() {
                let _ = pods.delete(&pod.name_any(), &at_once(&pod)).await;
                continue;
            }
            let running = pod.status.as_ref().and_then(|status| status.phase.as_deref()) == Some("Running");
            if !running && ready.load(Ordering::SeqCst) {
                number = number.wrapping_add(1).max(10);
                let name = pod.spec.as_ref().map_or_default(|spec| spec.containers[0].name.clone());
                let _ = report_pod(&pods, &pod.name_any(), &name, &format!("127.1.0.{number}"), true).await;
            }
        }
    }
}

/// Removes a pod at once, but not another one that has its name by now.
pub fn at_once(pod: &Pod) -> DeleteParams {
    let this = Preconditions { uid: pod.uid(), resource_version: None };
    DeleteParams { grace_period_seconds: Some(0), ..DeleteParams::default() }.preconditions(this)
}

/// Reports that a pod runs, and whether it is Ready.
pub async fn report_pod(pods: &Api<Pod>, pod: &str, container: &str, ip: &str, ready: bool) -> Result<()> {
    let now = jiff::Timestamp::from_second(reconcile::clock::now().as_second())?.to_string();
    let condition = |type_: &str, status: bool| json!({"type": type_, "status": if status { "True" } else { "False" }, "lastTransitionTime": now});
    let status = json!({"status": {
        "phase": "Running",
        "podIP": ip,
        "podIPs": [{"ip": ip}],
        "conditions": [condition("PodScheduled", true), condition("Initialized", true), condition("ContainersReady", ready), condition("Ready", ready)],
        "containerStatuses": [{"name": container, "ready": ready, "restartCount": 0, "image": "", "imageID": "",
            "state": {"running": {"startedAt": now}}}],
    }});
    match pods.patch_status(pod, &PatchParams::default(), &Patch::Merge(status)).await {
        Err(kube::Error::Api(status)) if status.code == 404 => Ok(()),
        result => result.map(drop).context("cannot patch a pod"),
    }
}
