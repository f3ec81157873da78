//! Whether a cluster answers at an endpoint that its kubeconfig does not have yet.

use cluster_api::Cluster;
use cluster_api::names::{SECRET_KEY_VALUE, kubeconfig_secret};
use reconcile::Key;
use workload::{Reach, Way};

use crate::observed::Observed;
use crate::{ControlPlanes, endpoint};

/// The server must have a certificate of the cluster's CA, which need not name the endpoint.
pub async fn problem(
    controller: &ControlPlanes,
    observed: &Observed,
    cluster: &Cluster,
) -> anyhow::Result<Option<String>> {
    let Some(new) = endpoint::former(observed).and(cluster.endpoint()) else { return Ok(None) };
    let (socket, Key { namespace, name }) = (new.to_string(), Key::of(cluster));
    let way = socket
        .rsplit_once(':')
        .and_then(|(host, port)| Some(Way::Service { host: host.to_owned(), port: port.parse().ok()? }));
    let secret = reconcile::read_secret(&controller.client, &namespace, &kubeconfig_secret(&name)).await?;
    let Some((kubeconfig, way)) = secret.and_then(|it| it.data?.remove(SECRET_KEY_VALUE)).zip(way) else {
        return Ok(None);
    };
    // Under the name of the Cluster, this client would replace the one that works.
    let key = Key::new(namespace, format!("{name} at {socket}"));
    Ok(match controller.workloads.open_with(&key, &kubeconfig.0, way).await {
        Reach::Yes(workload) => workload.uid().await.why_not().map(str::to_owned),
        Reach::No(why) => Some(why),
    })
}
