//! Makes a client from a kubeconfig.

use std::time::Duration;

use kube::{Client, Config};
use reconcile::Fence;

use crate::answers::{Bounded, LARGEST_ANSWER};
use crate::kubeconfig::{self, KubeconfigError};
use crate::way::Way;

/// Time limit for a request, including the connection (H-62).
pub(crate) const TIMEOUT: Duration = Duration::from_secs(10);

/// A name in the certificate of every Kubernetes API server. The name of the Service may be missing there, because it
/// changes with the type of the Service, while a pod keeps the certificate with which it has started. This is safe,
/// because each cluster has a CA of its own.
const SERVER_NAME: &str = "kubernetes.default.svc";

/// After so long without any data a connection counts as lost. A watch without events is restarted earlier than that.
pub(crate) const SILENCE: Duration = Duration::from_secs(30);

/// A client for one workload cluster. It only writes while this process is the leader (P-7).
pub(crate) async fn client(kubeconfig: &[u8], way: &Way, fence: &Fence) -> Result<Client, KubeconfigError> {
    by_way(kubeconfig::config(kubeconfig).await?, way, LARGEST_ANSWER, fence)
}

/// Like `client`, from a kubeconfig that has been read, with a limit for the size of answers.
pub(crate) fn by_way(
    mut config: Config,
    way: &Way,
    largest: usize,
    fence: &Fence,
) -> Result<Client, KubeconfigError> {
    let url = match way {
        Way::AsWritten => None,
        Way::Service { host, port } => Some(format!("https://{host}:{port}")),
        Way::Controller(address) | Way::Pod(address) => Some(format!("https://{address}")),
    };
    if let Some(url) = url {
        config.cluster_url =
            url.parse().map_err(|_| KubeconfigError::Unusable(format!("{url} is not a valid URL")))?;
        config.tls_server_name = Some(SERVER_NAME.to_owned());
        config.proxy_url = None;
    }
    bounded(
        if matches!(way, Way::Pod(_)) { config } else { crate::proxy::routed(config) },
        (SILENCE, largest),
        fence,
    )
}

/// A client with limits for the time to connect, the time without data and the size of answers.
pub(crate) fn bounded(
    mut config: Config,
    (silence, largest): (Duration, usize),
    fence: &Fence,
) -> Result<Client, KubeconfigError> {
    config.connect_timeout = Some(TIMEOUT);
    config.read_timeout = Some(silence);
    config.reset_reader_on_write = true;
    let builder = reconcile::connection::builder(config);
    let builder = builder.map_err(|_| {
        KubeconfigError::Unusable("its certificates, keys or token cannot be used".to_owned())
    })?;
    Ok(builder.with_layer(fence).with_layer(&Bounded(largest)).build())
}

#[cfg(test)]
mod tests {
    use k8s_openapi::api::core::v1::Node;
    use kube::api::{Api, DeleteParams};
    use serde_json::json;

    use super::*;

    #[tokio::test]
    async fn p_7_a_manager_that_is_no_longer_the_leader_writes_to_no_workload_cluster() {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let server = format!("https://{}", listener.local_addr().unwrap());
        let kubeconfig = json!({
            "clusters": [{"name": "c", "cluster": {"server": server}}], "users": [{"name": "u", "user": {}}],
            "contexts": [{"name": "c", "context": {"cluster": "c", "user": "u"}}], "current-context": "c",
        });
        let fence = Fence::default();
        let client = client(kubeconfig.to_string().as_bytes(), &Way::AsWritten, &fence).await.unwrap();
        fence.close();
        let nodes: Api<Node> = Api::all(client);
        let deleted = tokio::select! {
            deleted = async { nodes.delete("a", &DeleteParams::default()).await } => deleted,
            _ = listener.accept() => panic!("a request was sent"),
        };
        assert!(reconcile::error_chain(&deleted.unwrap_err()).contains("no longer leads"));
    }
}
