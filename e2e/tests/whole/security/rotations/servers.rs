//! What each API server of a cluster lists.

use std::collections::BTreeSet;

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::core::v1::Secret;
use kube::api::{ListParams, PostParams};
use kube::config::Kubeconfig;
use kube::{Api, Client, ResourceExt as _};
use serde_json::json;

use crate::recovery::demo;
use crate::support::{POD, TestRun, workload_config};

pub fn secrets(client: Client) -> Api<Secret> {
    Api::namespaced(client, "default")
}

/// Its value is its name.
pub async fn create(api: &Api<Secret>, name: &str) -> Result<()> {
    let secret = serde_json::from_value(json!({"metadata": {"name": name}, "stringData": {"it": name}}))?;
    api.create(&PostParams::default(), &secret).await?;
    Ok(())
}

/// A client for each pod.
pub async fn each_server(run: &TestRun, name: &str) -> Result<Vec<Api<Secret>>> {
    let kubeconfig = Kubeconfig::read_from(demo(run, name).kubeconfig(&run.bed.cluster)?)?;
    let (config, mut all) = (workload_config(run, kubeconfig).await?, Vec::new());
    for pod in run.list(POD, &format!("cluster={name},component=cluster")).await? {
        let address = pod["status"]["podIP"].as_str().context("a pod has no address")?;
        let mut config = config.clone();
        config.cluster_url = format!("https://{address}:{}", api::defaults::API_PORT).parse()?;
        config.tls_server_name = Some("kubernetes".to_owned());
        all.push(secrets(Client::try_from(config)?));
    }
    Ok(all)
}

/// The first list of each API server must have all of these, with their values.
pub async fn all_list(run: &TestRun, name: &str, written: &BTreeSet<String>) -> Result<()> {
    let servers = each_server(run, name).await?;
    ensure!(!servers.is_empty() && !written.is_empty(), "there is nothing to compare");
    for (ordinal, server) in servers.iter().enumerate() {
        let has_value =
            |it: &Secret| it.data.iter().flatten().any(|(_, value)| value.0 == it.name_any().as_bytes());
        let listed = server.list(&ListParams::default()).await?.into_iter().filter(has_value);
        let listed = listed.map(|it| it.name_any()).collect();
        let missing: Vec<_> = written.difference(&listed).collect();
        ensure!(missing.is_empty(), "API server {ordinal} of {name} does not list {missing:?}");
    }
    run.log(&format!("{} API servers of {name} list all {} Secrets", servers.len(), written.len()));
    Ok(())
}

/// How many lists lack a Secret that another API server has acknowledged just before.
pub async fn missed_by_the_next_server(run: &TestRun, name: &str) -> Result<usize> {
    const WRITES: usize = 200;
    let (servers, mut missed) = (each_server(run, name).await?, 0);
    ensure!(servers.len() > 1, "{name} has only one API server");
    for number in 0..WRITES {
        let secret = format!("probe-{number}");
        create(&servers[number % servers.len()], &secret).await?;
        let listed = servers[(number + 1) % servers.len()].list_metadata(&ListParams::default()).await?;
        missed += usize::from(listed.iter().all(|it| it.name_any() != secret));
    }
    run.log(&format!("in {name}, {missed} of {WRITES} lists lack what another API server has just written"));
    Ok(missed)
}
