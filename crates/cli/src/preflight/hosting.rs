//! Reads the objects of control planes that run in other clusters.

use std::collections::BTreeMap;
use std::sync::Arc;

use anyhow::Result;
use futures::{StreamExt as _, TryStreamExt as _, stream};
use k8s_openapi::ByteString;
use kube::Client;
use serde::Deserialize as _;
use serde_json::Value;
use takeover::preflight::{HostingProblem, Inventory, Key, hosting_secret, needed_in_hosting_cluster};
use tokio_util::sync::CancellationToken;
use workload::HostingAccess;

use super::read::{CONCURRENT, add, get};
use crate::management::refusal;
use crate::output;

/// Returns the client of each Cluster's hosting cluster.
pub async fn read(
    management: &Client,
    observed: &mut Inventory,
    allow_proxy: bool,
) -> Result<BTreeMap<Key, Client>> {
    let (mut guests, mut clients) = (BTreeMap::<_, Vec<_>>::new(), BTreeMap::new());
    for cluster in observed.all("Cluster") {
        if let Some((secret, key)) = hosting_secret(observed, &cluster) {
            guests.entry((secret, key.to_owned())).or_default().push(Key::of(&cluster));
        }
    }
    for ((secret, key), clusters) in guests {
        let mut access =
            connect(&get(management, &secret).await?.unwrap_or_default(), &key, allow_proxy).await;
        for cluster in clusters {
            let outcome = match access.clone() {
                Ok(client) => {
                    objects(&client, observed, &cluster).await.map(|()| client).map_err(|it| problem(&it))
                }
                failed => failed,
            };
            match outcome {
                Ok(client) => _ = clients.insert(cluster, client),
                Err(problem) => {
                    // One timeout is enough for all clusters there.
                    if matches!(problem, HostingProblem::Unreachable(_)) {
                        access = Err(problem.clone());
                    }
                    observed.hosting_problems.insert(cluster, problem);
                }
            }
        }
    }
    Ok(clients)
}

/// As in the manager, a kubeconfig that names a command or a file is refused.
async fn connect(secret: &Value, key: &str, allow_proxy: bool) -> Result<Client, HostingProblem> {
    let kubeconfig = ByteString::deserialize(&secret["data"][key])
        .map_err(|_| HostingProblem::Refused(format!("it has no key {key}")))?;
    match HostingAccess::new(&kubeconfig.0, allow_proxy, &reconcile::Fence::default()).await {
        Ok(access) => Ok(access.client(Arc::default(), CancellationToken::new())),
        Err(why) => Err(HostingProblem::Refused(why.to_string())),
    }
}

async fn objects(client: &Client, observed: &mut Inventory, cluster: &Key) -> Result<()> {
    let keys = needed_in_hosting_cluster(&observed.get(cluster));
    let found: Vec<_> =
        stream::iter(&keys).map(|key| get(client, key)).buffered(CONCURRENT).try_collect().await?;
    for key in &keys {
        observed.remove(key);
    }
    found.into_iter().flatten().try_for_each(|it| add(observed, it))
}

fn problem(error: &anyhow::Error) -> HostingProblem {
    match refusal(error) {
        Some(401 | 403) => HostingProblem::Refused(output::cause(error)),
        _ => HostingProblem::Unreachable(output::cause(error)),
    }
}
