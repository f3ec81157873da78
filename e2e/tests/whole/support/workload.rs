//! Clients for workload clusters, from this computer.

use std::time::Duration;

use anyhow::{Context, Result};
use k8s_openapi::api::core::v1::{Secret, Service};
use kube::api::Api;
use kube::config::{KubeConfigOptions, Kubeconfig};
use kube::{Client, Config};
use serde_json::json;

use super::{TestRun, answer};

/// A client for a workload cluster, with the kubeconfig that its users get.
pub async fn workload_client(run: &TestRun, name: &str) -> Result<Client> {
    let secrets: Api<Secret> = Api::namespaced(run.client.clone(), &run.namespace);
    let secret = secrets.get(&format!("{name}-kubeconfig")).await?;
    let text = secret
        .data
        .as_ref()
        .and_then(|data| data.get("value"))
        .context("no value in the kubeconfig Secret")?;
    let kubeconfig = Kubeconfig::from_yaml(std::str::from_utf8(&e2e::demo::reachable(text.0.clone())?)?)?;
    Ok(Client::try_from(workload_config(run, kubeconfig).await?)?)
}

/// Waits until a workload cluster accepts a Secret of this name.
pub async fn store_secret(run: &TestRun, cluster: &str, name: &str) -> Result<()> {
    let secret =
        [json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name, "namespace": "default"}})];
    answer("the API accepts a write", || async {
        let client = workload_client(run, cluster).await?;
        tokio::time::timeout(Duration::from_secs(10), testbed::control_plane::apply(&client, &secret)).await?
    })
    .await
}

/// The configuration for a kubeconfig. The name of a Service can be resolved in pods only, so its address is used
/// instead.
pub async fn workload_config(run: &TestRun, mut kubeconfig: Kubeconfig) -> Result<Config> {
    for cluster in kubeconfig.clusters.iter_mut().filter_map(|named| named.cluster.as_mut()) {
        let server = cluster.server.clone().context("the kubeconfig has no server")?;
        let (host, port) =
            server.trim_start_matches("https://").rsplit_once(':').context("the server has no port")?;
        let Some((service, namespace)) = host.strip_suffix(".svc").and_then(|name| name.split_once('.'))
        else {
            continue;
        };
        let services: Api<Service> = Api::namespaced(run.client.clone(), namespace);
        let address = services.get(service).await?.spec.and_then(|spec| spec.cluster_ip);
        cluster.server = Some(format!("https://{}:{port}", address.context("the Service has no address")?));
        cluster.tls_server_name = Some(host.to_owned());
    }
    Ok(Config::from_custom_kubeconfig(kubeconfig, &KubeConfigOptions::default()).await?)
}
