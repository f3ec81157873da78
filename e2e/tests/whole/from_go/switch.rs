//! The change of managers in both directions, which no cluster may notice.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Result, ensure};
use e2e::bed::NAMESPACE;
use e2e::writer::Writer;
use serde_json::{Value, json};
use sha2::{Digest, Sha256};

use super::machines;
use super::providers::{follow_the_guide, publish_ours};
use super::{STATEFUL_SET, ask};
use crate::support::{
    CAPI_CLUSTER, CLUSTER, MACHINE, POD, SECRET, SERVICE, TestRun, answer, differences, eventually, name,
    settle, workload_client,
};

/// The pause between the writes of each client.
pub const PAUSE: Duration = Duration::from_millis(500);
/// Our manager puts it on each Service, and Go removes it, so it shows who has reconciled last.
const OUR_LABEL: &str = "k0smotron.io/cluster-uid";

pub async fn forward(run: &TestRun, metal: &TestRun) -> Result<()> {
    publish_ours(run)?;
    let switch = async {
        follow_the_guide(run, "Check").await?;
        follow_the_guide(run, "Switch").await?;
        for cluster in hosted_clusters(run).await? {
            eventually(&format!("{cluster} is taken over"), || is_ours(run, &cluster)).await?;
            for condition in ["Reconciled", "Available"] {
                run.until_true(CLUSTER, &cluster, condition).await?;
            }
        }
        follow_the_guide(run, "Verify").await?;
        v1beta1_is_served(run).await?;
        settle(run, &[]).await
    };
    unnoticed(run, metal, Box::pin(switch)).await
}

pub async fn back(run: &TestRun, metal: &TestRun) -> Result<()> {
    let switch = async {
        // The script turns off conversion for the kinds that Go cannot convert, or their v1beta1 would
        // fail. It cannot use `clusterctl upgrade`, because Go's metadata does not list 3.0.
        follow_the_guide(run, "Go back").await?;
        testbed::cluster_api::available(&run.bed.cluster, NAMESPACE).await?;
        for cluster in hosted_clusters(run).await? {
            eventually(&format!("Go has reconciled {cluster}"), || async {
                Ok(!is_ours(run, &cluster).await?)
            })
            .await?;
        }
        // Go never stops writing, so there is no silence to wait for.
        tokio::time::sleep(Duration::from_mins(1)).await;
        v1beta1_is_served(run).await
    };
    unnoticed(run, metal, Box::pin(switch)).await
}

/// clusterctl merges CRDs, so they can keep the conversion settings of the other implementation.
async fn v1beta1_is_served(run: &TestRun) -> Result<()> {
    let crds = ["get", "crds", "-o=jsonpath={.items[*].metadata.name}"];
    for (plural, group) in ask(run, &crds).await?.split(' ').filter_map(|it| it.split_once('.')) {
        if group == "k0smotron.io" || plural.contains("k0s") || plural.contains("remote") {
            let list = ["get", "--raw", &format!("/apis/{group}/v1beta1/{plural}")];
            answer("v1beta1 is served", || ask(run, &list)).await?;
        }
    }
    Ok(())
}

async fn hosted_clusters(run: &TestRun) -> Result<Vec<String>> {
    let names = ask(run, &["get", "clusters.k0smotron.io", "-o=jsonpath={.items[*].metadata.name}"]).await?;
    Ok(names.split_whitespace().map(str::to_owned).collect())
}

async fn is_ours(run: &TestRun, cluster: &str) -> Result<bool> {
    let services = run.list(SERVICE, &format!("cluster={cluster},{OUR_LABEL}")).await?;
    Ok(services.iter().any(|it| it["spec"]["ports"][0]["name"] == "api"))
}

async fn unnoticed(run: &TestRun, metal: &TestRun, switch: impl Future<Output = Result<()>>) -> Result<()> {
    let mut clients = Vec::new();
    for cluster in hosted_clusters(run).await? {
        clients.push((workload_client(run, &cluster).await?, cluster));
    }
    for cluster in metal.list(CAPI_CLUSTER, "").await? {
        clients.push((machines::client(metal).await?, name(&cluster).to_owned()));
    }
    ensure!(!clients.is_empty(), "there is no cluster");
    let before = identities(&[run, metal]).await?;
    let writers: Vec<_> =
        clients.iter().map(|(client, _)| Writer::with_pause(client.clone(), PAUSE)).collect();
    let mut faults: Vec<_> = switch.await.err().iter().map(|error| format!("{error:#}")).collect();
    faults.extend(differences(&before, &identities(&[run, metal]).await?));
    for (writer, (client, cluster)) in writers.into_iter().zip(clients) {
        faults.extend(writer.first_error().map(|error| format!("a write to {cluster} has failed: {error}")));
        match writer.stop(client).await {
            Ok((count, gap)) => {
                run.log(&format!("{cluster} has all {count} writes; the longest gap was {gap:.1} s"));
            }
            Err(error) => faults.push(format!("{cluster}: {error:#}")),
        }
    }
    ensure!(faults.is_empty(), "{}", faults.join("\n"));
    run.log(&format!("no write has failed, and these are unchanged: {:?}", before.keys()));
    Ok(())
}

/// UIDs, restart counts, pod templates, CAs, kubeconfigs, tokens and bootstrap data.
async fn identities(runs: &[&TestRun]) -> Result<BTreeMap<String, Value>> {
    let mut all = BTreeMap::new();
    for run in runs {
        for kind in [POD, STATEFUL_SET, SERVICE, MACHINE, SECRET] {
            for it in run.list(kind, "").await? {
                let content = match kind {
                    POD => it["status"]["containerStatuses"]
                        .as_array()
                        .into_iter()
                        .flatten()
                        .map(|it| it["restartCount"].clone())
                        .collect(),
                    STATEFUL_SET => json!([it["spec"]["replicas"], it["spec"]["template"]]),
                    SERVICE if it["spec"]["ports"][0]["name"] == "api" => {
                        json!([it["spec"]["clusterIP"], it["spec"]["ports"]])
                    }
                    MACHINE => it["metadata"]["deletionTimestamp"].clone(),
                    SECRET => {
                        let is_ca =
                            ["-ca", "-sa", "-proxy", "-etcd"].iter().any(|end| name(&it).ends_with(end));
                        let keys = if is_ca { ["tls.crt", "tls.key"] } else { ["value", "token"] };
                        let values: String = keys.iter().filter_map(|key| it["data"][key].as_str()).collect();
                        if values.is_empty() {
                            continue;
                        }
                        json!(hex::encode(Sha256::digest(values)))
                    }
                    _ => continue,
                };
                all.insert(
                    format!("{} {}", kind.2, name(&it)),
                    json!({"uid": it["metadata"]["uid"], "content": content}),
                );
            }
        }
    }
    Ok(all)
}
