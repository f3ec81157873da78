//! A member of etcd in a hosting cluster, whose pods the manager cannot reach. The client needs an address, so the
//! forwarded port gets one on loopback. TLS still ends at etcd, which asks for a client certificate.

use std::net::{Ipv4Addr, SocketAddr};

use anyhow::Context as _;
use k8s_openapi::api::core::v1::Pod;
use kube::Api;
use kube::api::Portforwarder;
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;
use tokio_util::task::AbortOnDropHandle;

use super::TIMEOUT;

/// The forwarded port is closed when this value is dropped.
pub(crate) struct Forward {
    pub address: SocketAddr,
    _task: AbortOnDropHandle<()>,
}

impl Forward {
    /// The first connection is made at once, so that the error tells of a missing right.
    pub async fn open(pods: Api<Pod>, pod: String, port: u16) -> anyhow::Result<Self> {
        let first = Forwarded::to(&pods, &pod, port).await;
        let mut first =
            Some(first.with_context(|| format!("cannot forward a port of {pod} in the hosting cluster"))?);
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
        let address = listener.local_addr()?;
        let task = tokio::spawn(async move {
            let mut connections = JoinSet::new();
            while let Ok((local, _)) = listener.accept().await {
                let forwarded = match first.take() {
                    None => Forwarded::to(&pods, &pod, port).await.ok(),
                    first => first,
                };
                connections.extend(forwarded.map(|forwarded| forwarded.serve(local, port)));
            }
        });
        Ok(Self { address, _task: AbortOnDropHandle::new(task) })
    }
}

struct Forwarded(Portforwarder);

impl Forwarded {
    async fn to(pods: &Api<Pod>, pod: &str, port: u16) -> anyhow::Result<Self> {
        Ok(Self(tokio::time::timeout(TIMEOUT, pods.portforward(pod, &[port])).await??))
    }

    async fn serve(mut self, mut local: TcpStream, port: u16) {
        if let Some(mut remote) = self.0.take_stream(port) {
            // The client reports a connection that breaks.
            let _ = tokio::io::copy_bidirectional(&mut local, &mut remote).await;
        }
    }
}

impl Drop for Forwarded {
    fn drop(&mut self) {
        self.0.abort();
    }
}
