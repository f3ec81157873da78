//! The way around a load balancer that has dropped all controllers.

use std::net::SocketAddr;
use std::time::Duration;

use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use k8s_openapi::ByteString;
use k8s_openapi::api::core::v1::Namespace;
use kube::Api;
use reconcile::{Key, without_slot};

use super::WorkloadClusters;
use crate::{KUBE_SYSTEM, Reach, Way, connect};

/// The hosts are often in a network that the management cluster cannot reach.
const TIMEOUT: Duration = Duration::from_secs(3);

impl WorkloadClusters {
    /// If a cluster does not answer, [`WorkloadClusters::of`] leads to one of these API servers that does. That lasts
    /// until it fails, or this is called without any. Its certificate is checked against the CA of the cluster.
    pub async fn fall_back_to(&self, cluster: &Key, controllers: &[SocketAddr]) -> anyhow::Result<()> {
        if controllers.is_empty() {
            if self.is_on_detour(cluster) {
                self.open().by_cluster.remove(cluster);
            }
            return Ok(());
        }
        let Reach::Yes(present) = self.of(cluster, false).await? else { return Ok(()) };
        if present.uid().await.yes().is_some() {
            return Ok(());
        }
        let name = format!("{}-kubeconfig", cluster.name);
        let secret = reconcile::read_secret(self.0.context.client(), &cluster.namespace, &name).await?;
        let Some(ByteString(kubeconfig)) = secret.and_then(|it| it.data?.remove("value")) else {
            return Ok(());
        };
        if let Some(way) = without_slot(Box::pin(self.first_answering(&kubeconfig, controllers))).await {
            self.open_with(cluster, &kubeconfig, way).await.required()?;
        }
        Ok(())
    }

    pub(super) fn is_on_detour(&self, cluster: &Key) -> bool {
        self.open().by_cluster.get(cluster).is_some_and(|opened| matches!(opened.way, Way::Controller(_)))
    }

    async fn first_answering(&self, kubeconfig: &[u8], controllers: &[SocketAddr]) -> Option<Way> {
        let mut answers = FuturesUnordered::new();
        for address in controllers {
            answers.push(self.if_answering(kubeconfig, Way::Controller(*address)));
        }
        loop {
            if let Some(way) = answers.next().await? {
                return Some(way);
            }
        }
    }

    async fn if_answering(&self, kubeconfig: &[u8], way: Way) -> Option<Way> {
        let client = connect::client(kubeconfig, &way, self.0.context.fence()).await.ok()?;
        let namespaces = Api::<Namespace>::all(client);
        tokio::time::timeout(TIMEOUT, namespaces.get_metadata(KUBE_SYSTEM)).await.ok()?.ok()?;
        Some(way)
    }
}
