//! The client of a tunnel, as it runs in a workload cluster.

use k8s_openapi::api::apps::v1::Deployment;
use k8s_openapi::api::core::v1::{Pod, PodTemplateSpec, Secret};
use kube::api::{DeleteParams, ListParams, PostParams};
use kube::{Api, ResourceExt as _};

use crate::cluster::WorkloadCluster;
use crate::reach::Reach;
use crate::tokens::KUBE_SYSTEM;

/// The name of its Deployment in `kube-system`.
pub const TUNNEL_CLIENT: &str = "frpc";
/// The name of the Secret with its credentials.
pub const TUNNEL_CLIENT_SECRET: &str = "frpc-config";
/// Label of the tunnel client's Deployment and Secret: `true`. Objects of those names without it belong to somebody else.
pub const TUNNEL_CLIENT_LABEL: &str = "k0smotron.io/tunnel-client";
/// The annotations in which k0s notes what it has applied.
const APPLIED: [&str; 2] =
    ["k0s.k0sproject.io/stack-checksum", "k0s.k0sproject.io/last-applied-configuration"];

/// The Deployment of the client, and its pods.
#[derive(Clone, Debug, Default)]
pub struct TunnelClients {
    /// Identifies the settings of new pods.
    pub settings: Option<String>,
    /// A pod has been Ready for so long that the Deployment counts it as available.
    pub has_available: bool,
    /// The pods that are Ready.
    pub ready: Vec<TunnelClient>,
}

/// A pod of the client.
#[derive(Clone, Debug)]
pub struct TunnelClient {
    /// The Node on which the client runs.
    pub node: String,
    /// Identifies the client's settings.
    pub settings: String,
}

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

    /// `label` is the one whose value identifies the settings of a pod.
    pub async fn tunnel_clients(&self, label: &str) -> Reach<TunnelClients> {
        let found = self.ask("read the tunnel client and its pods", |client| async move {
            let selection = ListParams::default().labels(&format!("app={TUNNEL_CLIENT},{label}")).limit(100);
            let pods = Api::<Pod>::namespaced(client.clone(), KUBE_SYSTEM).list(&selection).await?;
            Ok((Api::<Deployment>::namespaced(client, KUBE_SYSTEM).get_opt(TUNNEL_CLIENT).await?, pods))
        });
        let ready = |pod: Pod| {
            pod.status?.conditions?.iter().find(|it| it.type_ == "Ready" && it.status == "True")?;
            let node = pod.spec?.node_name.filter(|_| pod.metadata.deletion_timestamp.is_none())?;
            Some(TunnelClient { node, settings: pod.metadata.labels?.remove(label)? })
        };
        found.await.map(|(deployment, pods)| TunnelClients {
            has_available: deployment.as_ref().and_then(|it| it.status.as_ref()?.available_replicas)
                > Some(0),
            settings: deployment.and_then(|it| it.spec?.template.metadata?.labels?.remove(label)),
            ready: pods.into_iter().filter_map(ready).collect(),
        })
    }

    /// Replaces the template of the pods. k0s compares a manifest only with its own notes, so those are removed.
    pub async fn set_tunnel_clients(&self, pods: PodTemplateSpec) -> Reach<()> {
        self.ask("correct the tunnel client", |client| async move {
            let deployments = Api::<Deployment>::namespaced(client, KUBE_SYSTEM);
            let mut deployment = deployments.get(TUNNEL_CLIENT).await?;
            deployment.annotations_mut().retain(|key, _| !APPLIED.contains(&key.as_str()));
            deployment.spec.get_or_insert_default().template = pods;
            deployments.replace(TUNNEL_CLIENT, &PostParams::default(), &deployment).await.map(drop)
        })
        .await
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
