//! The client of a tunnel, as it runs in a workload cluster.

use k8s_openapi::api::apps::v1::Deployment;
use k8s_openapi::api::core::v1::{Pod, Secret};
use kube::Api;
use kube::api::{DeleteParams, ListParams};

use crate::cluster::WorkloadCluster;
use crate::reach::Reach;
use crate::tokens::KUBE_SYSTEM;

/// The name of its Deployment in `kube-system`.
pub const TUNNEL_CLIENT: &str = "frpc";
/// The name of the Secret with its credentials.
pub const TUNNEL_CLIENT_SECRET: &str = "frpc-config";
/// The label of both. Objects of those names without it belong to somebody else.
pub const TUNNEL_CLIENT_LABEL: &str = "k0smotron.io/tunnel-client";

impl WorkloadCluster {
    /// Whether a pod of the client runs, and all its pods have this label.
    pub async fn tunnel_clients_have(&self, label: &str, value: &str) -> Reach<bool> {
        let found = self.ask("read the tunnel client", |client| async move {
            Api::<Deployment>::namespaced(client, KUBE_SYSTEM).get_opt(TUNNEL_CLIENT).await
        });
        found.await.map(|found| {
            let Some(Deployment { metadata, spec: Some(spec), status: Some(status) }) = found else {
                return false;
            };
            let labels = spec.template.metadata.and_then(|template| template.labels).unwrap_or_default();
            labels.get(label).is_some_and(|found| found == value)
                && status.observed_generation == metadata.generation
                && status.updated_replicas == status.replicas
                && status.available_replicas > Some(0)
        })
    }

    /// The nodes with a Ready pod of the client that has a label of this name.
    pub async fn tunnel_client_nodes(&self, label: &str) -> Reach<Vec<String>> {
        let found = self.ask("list the pods of the tunnel client", |client| async move {
            let selection = ListParams::default().labels(&format!("app={TUNNEL_CLIENT},{label}")).limit(100);
            Api::<Pod>::namespaced(client, KUBE_SYSTEM).list(&selection).await
        });
        let node = |pod: Pod| {
            pod.status?.conditions?.iter().find(|it| it.type_ == "Ready" && it.status == "True")?;
            pod.spec?.node_name.filter(|_| pod.metadata.deletion_timestamp.is_none())
        };
        found.await.map(|pods| pods.into_iter().filter_map(node).collect())
    }

    /// Deletes the client. k0s does not, if the controller that leads has never had the manifest.
    pub async fn delete_tunnel_client(&self) -> Reach<()> {
        self.ask("delete the tunnel client", |client| async move {
            let how = DeleteParams::background();
            let ours = |name| {
                ListParams::default().labels(TUNNEL_CLIENT_LABEL).fields(&format!("metadata.name={name}"))
            };
            let deployments = Api::<Deployment>::namespaced(client.clone(), KUBE_SYSTEM);
            deployments.delete_collection(&how, &ours(TUNNEL_CLIENT)).await?;
            let secrets = Api::<Secret>::namespaced(client, KUBE_SYSTEM);
            secrets.delete_collection(&how, &ours(TUNNEL_CLIENT_SECRET)).await.map(drop)
        })
        .await
    }
}
