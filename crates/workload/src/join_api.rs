//! Finds an address at which a controller can join its cluster (C-35).

use std::time::Duration;

use futures::StreamExt as _;
use futures::stream::FuturesOrdered;
use k8s_openapi::ByteString;
use kube::client::Body;
use serde_json::json;

use crate::kubeconfig;

/// Many load balancers drop packets for the join port, and each join waits this long to find that out.
const TIMEOUT: Duration = Duration::from_secs(1);

/// The first of these URLs that answers with a certificate of this CA (PEM) that is valid for its host. A joining
/// controller checks the same. They are asked at the same time, and get no credentials.
pub async fn first_join_api(servers: &[String], ca: &[u8]) -> Option<String> {
    let mut answers = FuturesOrdered::new();
    for server in servers {
        answers.push_back(ask(server, ca));
    }
    reconcile::without_slot(async {
        while let Some(answer) = answers.next().await {
            if answer.is_some() {
                return answer;
            }
        }
        None
    })
    .await
}

/// The server, if it answers. The status of the answer does not matter: without a token it is 401.
async fn ask(server: &str, ca: &[u8]) -> Option<String> {
    let cluster = json!({"server": server, "certificate-authority-data": ByteString(ca.to_vec())});
    let anonymous = json!({
        "clusters": [{"name": "c", "cluster": cluster}], "users": [{"name": "u", "user": {}}],
        "contexts": [{"name": "c", "context": {"cluster": "c", "user": "u"}}], "current-context": "c",
    });
    let config = kubeconfig::config(anonymous.to_string().as_bytes()).await.ok()?;
    let client = reconcile::connection::builder(crate::proxy::routed(config)).ok()?.build();
    let request = http::Request::get("/v1beta1/ca").body(Body::empty()).ok()?;
    tokio::time::timeout(TIMEOUT, client.send(request)).await.ok()?.ok()?;
    Some(server.to_owned())
}
