//! A management cluster with Cluster API's kinds and ours, a workload cluster, and the controllers.

use std::time::Duration;

use anyhow::{Context as _, Result, bail};
use jiff::Timestamp;
use k8s_openapi::api::core::v1::{Node, Secret};
use kube::api::{ApiResource, DynamicObject, ListParams, Patch, PatchParams};
use kube::{Api, Client};
use reconcile::{Context, Metrics, SHUTDOWN_GRACE, Scope};
use serde_json::{Value, json};
use testbed::control_plane::{AuditEntry, ControlPlaneOptions, apply};
pub use testbed::wait::until;
use testbed::{ControlPlaneOnly, Reusable};
use tokio_util::sync::CancellationToken;
use workload::WorkloadClusters;

pub struct World {
    pub management: Reusable,
    pub workload: Reusable,
    pub client: Client,
    pub workload_client: Client,
}

impl World {
    pub async fn new() -> Result<Self> {
        let bootstrap_tokens = ControlPlaneOptions {
            apiserver_args: vec!["--enable-bootstrap-token-auth=true".to_owned()],
            ..ControlPlaneOptions::default()
        };
        let management = async {
            let server = ControlPlaneOnly::start().await?;
            server.apply_crds(&testbed::cluster_api::crds()?).await?;
            server.apply_our_crds(&["k0sworkerconfigs", "k0scontrollerconfigs"]).await?;
            Ok(server)
        };
        let (management, workload) = tokio::try_join!(
            Box::pin(Reusable::take("management", management)),
            Box::pin(Reusable::take("workload", ControlPlaneOnly::start_with(bootstrap_tokens)))
        )?;
        let (client, workload_client) = (management.client().await?, workload.client().await?);
        let world = Self { management, workload, client, workload_client };
        // The API server sets up the storage of a kind at its first use, and has clients retry until then. Otherwise
        // the controller that a test does not wait for would still be starting when the test expects silence.
        for kind in ["K0sWorkerConfig", "K0sControllerConfig"] {
            let (api, selected) = (world.api("default", kind), ListParams::default().labels("any").limit(1));
            until(async || Ok(api.list(&selected).await.ok())).await?;
        }
        Ok(world)
    }

    pub async fn apply(&self, objects: &[Value]) -> Result<()> {
        apply(&self.client, objects).await
    }

    /// Starts the controllers as if in a process of their own.
    pub fn start(client: Client, namespace: &str) -> Process {
        Self::start_filtered(client, namespace, None)
    }

    /// Like `start`, with `--watch-filter`.
    pub fn start_filtered(client: Client, namespace: &str, watch_filter: Option<String>) -> Process {
        let stop = CancellationToken::new();
        let scope = Scope { namespaces: vec![namespace.to_owned()], watch_filter };
        let context = Context::new(client, scope, Metrics::default(), stop, SHUTDOWN_GRACE);
        context.watch_clusters();
        let workloads = WorkloadClusters::new(&context, false);
        let options = k0s_bootstrap::Options {
            workloads: workloads.clone(),
            concurrency: 5,
            bootstrap_script: true,
            cloud_init_vars: false,
            shell_expansion: false,
        };
        context.spawn(k0s_bootstrap::worker::run(context.clone(), options.clone()));
        context.spawn(k0s_bootstrap::controller::run(context.clone(), options));
        let link = k0s_bootstrap::node_link::Options { workloads, concurrency: 5, links_pools: true };
        context.spawn(k0s_bootstrap::node_link::run(context.clone(), link));
        Process(context)
    }

    /// Creates everything that a worker needs, and the worker.
    pub async fn complete(&self, namespace: &str) -> Result<()> {
        self.apply(&[json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": namespace}})])
            .await?;
        let configuration = json!({
            "apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "worker-config-default-1.34", "namespace": "kube-system"},
        });
        apply(&self.workload_client, &[configuration]).await?;
        self.apply(&[self.kubeconfig(namespace)?, self.ca(namespace)?, self.cluster(namespace)?]).await?;
        self.status(namespace, "Cluster", "c1", ready_cluster()).await?;
        self.worker(namespace, json!({})).await
    }

    pub fn cluster(&self, namespace: &str) -> Result<Value> {
        let port: u16 = self.workload.url().rsplit(':').next().context("no port")?.parse()?;
        Ok(json!({
            "apiVersion": "cluster.x-k8s.io/v1beta2", "kind": "Cluster", "metadata": {"name": "c1", "namespace": namespace},
            "spec": {
                "controlPlaneEndpoint": {"host": "127.0.0.1", "port": port},
                "controlPlaneRef": {"apiGroup": "controlplane.cluster.x-k8s.io", "kind": "K0sControlPlane", "name": "c1"},
            },
        }))
    }

    pub fn kubeconfig(&self, namespace: &str) -> Result<Value> {
        Ok(secret(namespace, "c1-kubeconfig", "value", &self.workload.admin()?.kubeconfig()))
    }

    pub fn ca(&self, namespace: &str) -> Result<Value> {
        Ok(secret(namespace, "c1-ca", "tls.crt", &self.workload.admin()?.ca))
    }

    /// Creates a Machine, and its config as Cluster API creates it.
    pub async fn worker(&self, namespace: &str, spec: Value) -> Result<()> {
        let labels = json!({"cluster.x-k8s.io/cluster-name": "c1"});
        self.apply(&[json!({
            "apiVersion": "cluster.x-k8s.io/v1beta2", "kind": "Machine",
            "metadata": {"name": "m1", "namespace": namespace, "labels": labels},
            "spec": {
                "clusterName": "c1", "version": "v1.34.1+k0s",
                "bootstrap": {"configRef": {"apiGroup": "bootstrap.cluster.x-k8s.io", "kind": "K0sWorkerConfig", "name": "w1"}},
                "infrastructureRef": {"apiGroup": "infrastructure.cluster.x-k8s.io", "kind": "RemoteMachine", "name": "m1"},
            },
        })])
        .await?;
        let machine = self.get(namespace, "Machine", "m1").await?.context("no machine")?;
        self.apply(&[json!({
            "apiVersion": "bootstrap.cluster.x-k8s.io/v1beta2", "kind": "K0sWorkerConfig",
            "metadata": {"name": "w1", "namespace": namespace, "labels": labels, "ownerReferences": [{
                "apiVersion": "cluster.x-k8s.io/v1beta2", "kind": "Machine", "name": "m1",
                "uid": machine.metadata.uid, "controller": true,
            }]},
            "spec": spec,
        })])
        .await
    }

    pub async fn status(&self, namespace: &str, kind: &str, name: &str, status: Value) -> Result<()> {
        let api = self.api(namespace, kind);
        let patch = Patch::Merge(json!({ "status": status }));
        api.patch_status(name, &PatchParams::default(), &patch).await?;
        Ok(())
    }

    pub async fn patch(&self, namespace: &str, kind: &str, name: &str, patch: Value) -> Result<()> {
        self.api(namespace, kind).patch(name, &PatchParams::default(), &Patch::Merge(patch)).await?;
        Ok(())
    }

    pub async fn get(&self, namespace: &str, kind: &str, name: &str) -> Result<Option<DynamicObject>> {
        Ok(self.api(namespace, kind).get_opt(name).await?)
    }

    pub fn api(&self, namespace: &str, kind: &str) -> Api<DynamicObject> {
        let (group, version) = match kind {
            "Secret" | "ConfigMap" => ("", "v1"),
            "K0sWorkerConfig" | "K0sControllerConfig" => ("bootstrap.cluster.x-k8s.io", "v1beta2"),
            _ => ("cluster.x-k8s.io", "v1beta2"),
        };
        let kind = kube::core::GroupVersionKind::gvk(group, version, kind);
        let resource = ApiResource::from_gvk_with_plural(&kind, &format!("{}s", kind.kind.to_lowercase()));
        Api::namespaced_with(self.client.clone(), namespace, &resource)
    }

    /// Waits until a condition of the config has this reason, and returns its message.
    pub async fn reason(&self, namespace: &str, type_: &str, reason: &str) -> Result<String> {
        self.reason_of(namespace, ("K0sWorkerConfig", "w1"), type_, reason).await
    }

    /// Like `reason`, for any config.
    pub async fn reason_of(
        &self,
        namespace: &str,
        (kind, name): (&str, &str),
        type_: &str,
        reason: &str,
    ) -> Result<String> {
        let mut observed = Value::Null;
        let found = until(async || {
            let config = self.get(namespace, kind, name).await?.context("no config")?;
            observed = config.data["status"]["conditions"].clone();
            let all = observed.as_array().into_iter().flatten();
            let found = all.into_iter().find(|one| one["type"] == type_ && one["reason"] == reason);
            Ok(found.map(|one| one["message"].as_str().unwrap_or_default().to_owned()))
        });
        found.await.with_context(|| format!("waiting for {type_}={reason}; seen {observed}"))
    }

    /// The join tokens in the workload cluster, sorted by id.
    pub async fn tokens(&self) -> Result<Vec<Secret>> {
        let api: Api<Secret> = Api::namespaced(self.workload_client.clone(), "kube-system");
        let list = ListParams::default().fields("type=bootstrap.kubernetes.io/token");
        Ok(api.list(&list).await?.items)
    }

    pub async fn node(&self, name: &str) -> Result<Node> {
        Ok(Api::<Node>::all(self.workload_client.clone()).get(name).await?)
    }

    /// Checks that for two seconds nothing is written to the management cluster and the workload cluster gets no
    /// requests.
    pub async fn quiet(&self) -> Result<()> {
        tokio::time::sleep(Duration::from_millis(500)).await;
        let from = reconcile::clock::now();
        tokio::time::sleep(Duration::from_secs(2)).await;
        // The API server itself writes leases and its addresses.
        let ours = |entry: &AuditEntry| entry.user == "testbed-admin" && entry.at > from;
        let written: Vec<_> =
            self.management.audit()?.into_iter().filter(|one| ours(one) && one.verb != "watch").collect();
        let asked: Vec<_> = self.workload.audit()?.into_iter().filter(ours).collect();
        if written.is_empty() && asked.is_empty() {
            Ok(())
        } else {
            bail!("not quiet: {written:?} {asked:?}")
        }
    }
}

pub struct Process(Context);

impl Process {
    pub async fn stop(self) {
        self.0.stop().cancel();
        self.0.ended().await;
    }
}

pub fn ready_cluster() -> Value {
    json!({"initialization": {"infrastructureProvisioned": true, "controlPlaneInitialized": true}})
}

pub fn secret(namespace: &str, name: &str, key: &str, text: &str) -> Value {
    json!({
        "apiVersion": "v1", "kind": "Secret",
        "metadata": {"name": name, "namespace": namespace, "labels": {"cluster.x-k8s.io/cluster-name": "c1"}},
        "stringData": {key: text},
    })
}

pub fn text(secret: &Secret, key: &str) -> String {
    let data = secret.data.as_ref().and_then(|data| data.get(key));
    data.map_or_default(|bytes| String::from_utf8_lossy(&bytes.0).into_owned())
}

pub fn expiration(secret: &Secret) -> Timestamp {
    text(secret, "expiration").parse().unwrap()
}
