//! What can be found out about a cluster that answers no reads.

use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use kube::client::Body;
use reconcile::without_slot;
use tokio::net::TcpStream;
use tokio::time::timeout;

use crate::WorkloadCluster;
use crate::peers::PEER_PORT;

/// The API server gives its own check of etcd two seconds.
const TIMEOUT: Duration = Duration::from_secs(5);

impl WorkloadCluster {
    /// Whether an API server answers, and says that it cannot use its etcd. This is asked even during the pause after a
    /// failure, because reads are known to fail.
    pub async fn reports_etcd_failure(&self) -> bool {
        let checks = async {
            let request = http::Request::get("/readyz").body(Body::empty()).ok()?;
            self.client().send(request).await.ok()?.into_body().collect_bytes().await.ok()
        };
        let checks =
            without_slot(Box::pin(timeout(TIMEOUT, checks))).await.ok().flatten().unwrap_or_default();
        String::from_utf8_lossy(&checks).lines().any(|check| check.starts_with("[-]etcd"))
    }
}

/// For each host, whether its etcd accepts a connection. Nothing is sent.
pub async fn etcd_listens(hosts: &[IpAddr]) -> Vec<bool> {
    let each = hosts.iter().map(async |host| {
        matches!(timeout(TIMEOUT, TcpStream::connect(SocketAddr::new(*host, PEER_PORT))).await, Ok(Ok(_)))
    });
    without_slot(futures::future::join_all(each)).await
}
