//! A management cluster and a workload cluster, and what the controller of hosted control planes would write.

use anyhow::{Context as _, Result};
use hosted::join_token_request::{self, Options};
use k0s::JoinToken;
use k8s_openapi::api::core::v1::Secret;
use kube::api::{ListParams, Patch, PatchParams};
use kube::{Api, Client};
use reconcile::{Context, Metrics, SHUTDOWN_GRACE, Scope};
use serde_json::{Value, json};
use testbed::control_plane::{ControlPlaneOptions, apply};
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

/// An API server that accepts bootstrap tokens.
pub async fn a_workload_cluster() -> Result<ControlPlaneOnly> {
    let options = ControlPlaneOptions {
        apiserver_args: vec!["--enable-bootstrap-token-auth=true".to_owned()],
        ..ControlPlaneOptions::default()
    };
    ControlPlaneOnly::start_with(options).await
}

impl World {
    pub async fn new() -> Result<Self> {
        let management = async {
            let server = ControlPlaneOnly::start().await?;
            server.apply_our_crds(&["clusters", "jointokenrequests"]).await?;
            Ok(server)
        };
        let (management, workload) = tokio::try_join!(
            Box::pin(Reusable::take("management", management)),
            Box::pin(Reusable::take("workload", a_workload_cluster()))
        )?;
        let (client, workload_client) = (management.client().await?, workload.client().await?);
        Ok(Self { management, workload, client, workload_client })
    }

    /// Creates a `k0smotron.io` Cluster for the workload cluster, with everything that its controller would have
    /// written.
    pub async fn cluster(&self, namespace: &str) -> Result<()> {
        self.cluster_of(&self.workload, namespace).await
    }

    pub async fn cluster_of(&self, workload: &ControlPlaneOnly, namespace: &str) -> Result<()> {
        let labels = json!({"cluster.x-k8s.io/cluster-name": "c1"});
        let secret = |name: &str, key: &str, text: &str| {
            json!({
                "apiVersion": "v1", "kind": "Secret",
                "metadata": {"name": name, "namespace": namespace, "labels": labels}, "stringData": {key: text},
            })
        };
        let admin = workload.admin()?;
        let objects = [
            json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": namespace}}),
            secret("c1-kubeconfig", "value", &admin.kubeconfig()),
            secret("c1-ca", "tls.crt", &admin.ca),
            json!({
                "apiVersion": "k0smotron.io/v1beta2", "kind": "Cluster",
                "metadata": {"name": "c1", "namespace": namespace}, "spec": {"version": "v1.34.1+k0s.0"},
            }),
        ];
        apply(&self.client, &objects).await?;
        let port: u16 = workload.url().rsplit(':').next().context("no port")?.parse()?;
        self.endpoint(namespace, "127.0.0.1", port).await
    }

    pub async fn endpoint(&self, namespace: &str, host: &str, port: u16) -> Result<()> {
        let api: Api<api::HostedCluster> = Api::namespaced(self.client.clone(), namespace);
        let status = json!({"status": {"endpoint": {"host": host, "port": port}}});
        api.patch_status("c1", &PatchParams::default(), &Patch::Merge(status)).await?;
        Ok(())
    }

    pub async fn request(&self, namespace: &str, name: &str, spec: Value) -> Result<()> {
        let object = json!({
            "apiVersion": "k0smotron.io/v1beta2", "kind": "JoinTokenRequest",
            "metadata": {"name": name, "namespace": namespace}, "spec": spec,
        });
        apply(&self.client, &[object]).await
    }

    /// Starts the controller for one namespace, or for all of them (`""`).
    #[allow(clippy::unused_self, reason = "called like the other functions of a world")]
    pub fn start(&self, client: Client, namespace: &str) -> Context {
        let namespaces = Some(namespace.to_owned()).filter(|namespace| !namespace.is_empty());
        let scope = Scope { namespaces: namespaces.into_iter().collect(), watch_filter: None };
        let context =
            Context::new(client, scope, Metrics::default(), CancellationToken::new(), SHUTDOWN_GRACE);
        let workloads = WorkloadClusters::new(&context, false);
        let options = Options { workloads, concurrency: 5, cross_namespace_grants: true };
        context.spawn(join_token_request::run(context.clone(), options));
        context
    }

    pub fn requests(&self, namespace: &str) -> Api<api::JoinTokenRequest> {
        Api::namespaced(self.client.clone(), namespace)
    }

    pub async fn reason(&self, namespace: &str, name: &str, reason: &str) -> Result<()> {
        let mut observed = Value::Null;
        let found = until(async || {
            let request = self.requests(namespace).get(name).await?;
            observed = serde_json::to_value(&request.status)?;
            let mut all = observed["conditions"].as_array().into_iter().flatten();
            Ok(all
                .any(|one| one["type"] == "JoinTokenSecretCreated" && one["reason"] == reason)
                .then_some(()))
        });
        found.await.with_context(|| format!("waiting for {reason}; seen {observed}"))
    }

    pub async fn secret(&self, namespace: &str, name: &str) -> Result<Option<Secret>> {
        Ok(Api::<Secret>::namespaced(self.client.clone(), namespace).get_opt(name).await?)
    }

    /// The ids of the tokens in the workload cluster that belong to requests in this namespace.
    pub async fn tokens(&self, namespace: &str) -> Result<Vec<String>> {
        let api: Api<Secret> = Api::namespaced(self.workload_client.clone(), "kube-system");
        let list = api.list(&ListParams::default().fields("type=bootstrap.kubernetes.io/token")).await?;
        let of = format!("JoinTokenRequest {namespace}/");
        let mine = list.items.iter().filter(|token| text(token, "description").contains(&of));
        Ok(mine.map(|token| text(token, "token-id")).collect())
    }
}

pub async fn stop(context: Context) {
    context.stop().cancel();
    context.ended().await;
}

pub fn text(secret: &Secret, key: &str) -> String {
    let data = secret.data.as_ref().and_then(|data| data.get(key));
    data.map_or_default(|bytes| String::from_utf8_lossy(&bytes.0).into_owned())
}

pub fn token(secret: &Secret) -> JoinToken {
    JoinToken::decode(text(secret, "token").as_bytes()).unwrap()
}
