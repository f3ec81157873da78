//! Access to a cluster in which hosted control planes run instead of the management cluster (H-49).

use std::sync::Arc;
use std::time::Duration;

use http::{Request, Response};
use k8s_openapi::api::core::v1::{Pod, Secret};
use kube::api::ListParams;
use kube::client::Body;
use kube::{Api, Client};
use reconcile::Fence;
use tokio::sync::Notify;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;
use tower::BoxError;

use crate::answers::LARGEST_ANSWER;
use crate::connect::{self, SILENCE, TIMEOUT};
use crate::kubeconfig::{self, KubeconfigError};
use crate::messages;

/// Nothing arrives through a forwarded port while a member of etcd is being defragmented.
const SILENCE_OF_PORTS: Duration = Duration::from_mins(10);

/// The clients for one kubeconfig.
#[derive(Clone)]
pub struct HostingAccess {
    client: Client,
    for_ports: Client,
}

/// Why a hosting cluster cannot be used.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ProbeFailure {
    /// The hosting cluster does not answer, or does not accept the credentials.
    Unreachable(String),
    /// The user of the kubeconfig lacks a right.
    Forbidden(String),
}

impl HostingAccess {
    /// Reads a kubeconfig; nothing is connected yet. The keys of clusters are sent to its server, so that must be verified.
    pub async fn new(kubeconfig: &[u8], allow_proxy: bool, fence: &Fence) -> Result<Self, KubeconfigError> {
        let config = kubeconfig::config(kubeconfig).await?;
        let refuse = |why: &str| Err(KubeconfigError::Unusable(why.to_owned()));
        if config.accept_invalid_certs {
            return refuse(
                "it contains insecure-skip-tls-verify, which is not allowed; use certificate-authority-data",
            );
        }
        if config.proxy_url.is_some() && !allow_proxy {
            return refuse(
                "it contains proxy-url; remove that, or start the manager with --allow-hosting-proxy",
            );
        }
        let config = if allow_proxy { crate::proxy::routed(config) } else { config };
        let client = connect::bounded(config.clone(), (SILENCE, LARGEST_ANSWER), fence)?;
        Ok(Self { client, for_ports: connect::bounded(config, (SILENCE_OF_PORTS, LARGEST_ANSWER), fence)? })
    }

    /// Finds out with one small request whether this namespace can be used, or all of them.
    pub async fn probe(&self, namespace: Option<&str>) -> Result<(), ProbeFailure> {
        let secrets: Api<Secret> = match namespace {
            Some(namespace) => Api::namespaced(self.client.clone(), namespace),
            None => Api::all(self.client.clone()),
        };
        match timeout(TIMEOUT, secrets.list_metadata(&ListParams::default().limit(1))).await {
            Ok(Ok(_)) => Ok(()),
            Ok(Err(kube::Error::Api(status))) if status.code == 403 => {
                Err(ProbeFailure::Forbidden(messages::refusal(&status)))
            }
            Ok(Err(kube::Error::SerdeError(_))) => {
                Err(ProbeFailure::Unreachable("the server is not a Kubernetes API".to_owned()))
            }
            Ok(Err(error)) => Err(ProbeFailure::Unreachable(messages::chain(&error))),
            Err(_) => Err(ProbeFailure::Unreachable(format!("no answer within {TIMEOUT:?}"))),
        }
    }

    /// A client that notifies `failed` of each request that suggests an outage. Watches are started again twice a minute,
    /// so no polling is needed to notice one. All requests fail at once when `lost` is cancelled.
    pub fn client(&self, failed: Arc<Notify>, lost: CancellationToken) -> Client {
        let client = self.client.clone();
        let send = move |request| {
            let (client, failed, lost) = (client.clone(), failed.clone(), lost.clone());
            async move {
                let answer = lost.run_until_cancelled(send_in_time(&client, request)).await;
                let answer = answer.ok_or("the connection to the hosting cluster is lost")?;
                if answer
                    .as_ref()
                    .map_or(true, |answer| matches!(answer.status().as_u16(), 401 | 403 | 500..))
                {
                    failed.notify_one();
                }
                answer
            }
        };
        Client::new(tower::service_fn(send), "default")
    }

    /// The pods of a namespace, to forward their ports.
    pub fn pods(&self, namespace: &str) -> Api<Pod> {
        Api::namespaced(self.for_ports.clone(), namespace)
    }
}

async fn send_in_time(client: &Client, request: Request<Body>) -> Result<Response<Body>, BoxError> {
    if request.uri().query().is_some_and(|query| query.contains("watch=")) {
        return Ok(timeout(TIMEOUT, client.send(request)).await??);
    }
    let whole = async {
        let (head, body) = client.send(request).await?.into_parts();
        Ok(Response::from_parts(head, body.collect_bytes().await?.into()))
    };
    timeout(SILENCE, whole).await?
}
