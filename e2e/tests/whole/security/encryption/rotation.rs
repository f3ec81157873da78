//! The three steps to a new key, while a client uses every API server.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use k8s_openapi::api::core::v1::Secret;
use kube::api::{Patch, PatchParams};
use kube::config::Kubeconfig;
use kube::{Api, Client, Config};
use serde_json::{Value, json};
use testbed::control_plane::apply;

use super::keys::{KnownKeys, count_in_etcd, entry};
use super::{API_PORT, KEY_SECRET, change, until_reason};
use crate::recovery::{SHOP, demo};
use crate::support::{
    INTERVAL, POD, SECRET, TestRun, answer, kubectl, name, with_the_manager_killed, workload_client,
    workload_config,
};

/// A policy stops each rewrite at this Secret, so that the manager can be killed in the middle of it.
const FROZEN: &str = "secret-100";

pub async fn to_the_next_key(run: &TestRun, keys: &KnownKeys, with_kills: bool) -> Result<()> {
    let kubeconfig = demo(run, SHOP).kubeconfig(&run.bed.cluster)?;
    let config = workload_config(run, Kubeconfig::read_from(&kubeconfig)?).await?;
    let state = |secret: &Value| entry(secret, "rotation.json");
    let generation = state(&run.get(SECRET, KEY_SECRET).await?)["generation"].as_i64().unwrap_or(0) + 1;
    let reaches = async |reason: &str, parts: &[&str]| {
        until_reason(run, reason, parts).await?;
        keys.are_in_no_log(run).await?;
        if with_kills { with_the_manager_killed(run, async { Ok(()) }).await } else { Ok(()) }
    };
    let rotation = Box::pin(async {
        change(run, json!({"secretsEncryption": {"keyGeneration": generation}})).await?;
        run.until(SECRET, KEY_SECRET, "it has a new key", |it| state(it)["generation"] == generation).await?;
        reaches("AddingKey", &[]).await?;
        answer("the policy is applied", || freeze(run)).await?;
        reaches("SwitchingKey", &[]).await?;
        reaches("RewriteFailed", &[FROZEN, "freezer"]).await?;
        let (newest, all) = count_in_etcd(run).await?;
        ensure!(1 < newest && newest < all, "the rewrite has stopped at {newest} of {all} Secrets");
        kubectl(
            &kubeconfig,
            &["delete", "validatingadmissionpolicybinding,validatingadmissionpolicy", "freezer"],
        )
        .await?;
        until_reason(run, "Encrypted", &[&format!("generation {generation}")]).await
    });
    let (mut served, ended) = (Vec::new(), tokio_util::sync::CancellationToken::new());
    let client = async {
        while !ended.is_cancelled() {
            served.extend(use_each_pod(run, &config).await?);
            tokio::time::sleep(INTERVAL).await;
        }
        anyhow::Ok(())
    };
    tokio::try_join!(async { rotation.await.map(|()| ended.cancel()) }, client)?;
    let pods = served.iter().collect::<BTreeSet<_>>().len();
    // One of the first two may end before it is asked.
    ensure!((5..=6).contains(&pods), "{pods} pods have served during two rollouts");
    run.log(&format!("{} reads and writes through {pods} pods met no decryption error", served.len()));
    kubectl(&kubeconfig, &["delete", "secret", "probe"]).await.map(drop)
}

async fn freeze(run: &TestRun) -> Result<()> {
    let object = |kind: &str, spec: Value| json!({"apiVersion": "admissionregistration.k8s.io/v1", "kind": kind, "metadata": {"name": "freezer"}, "spec": spec});
    let rule = json!({"apiGroups": [""], "apiVersions": ["v1"], "operations": ["UPDATE"], "resources": ["secrets"], "resourceNames": [FROZEN]});
    let policy =
        json!({"matchConstraints": {"resourceRules": [rule]}, "validations": [{"expression": "false"}]});
    let binding = json!({"policyName": "freezer", "validationActions": ["Deny"]});
    let objects =
        [object("ValidatingAdmissionPolicy", policy), object("ValidatingAdmissionPolicyBinding", binding)];
    apply(&workload_client(run, SHOP).await?, &objects).await
}

/// Each pod reads an old Secret and the one that another pod has just written, and writes that anew. Pods that start or
/// end are asked too. Returns the uids of those that have answered.
async fn use_each_pod(run: &TestRun, config: &Config) -> Result<Vec<String>> {
    let mut served = Vec::new();
    for pod in run.list(POD, "cluster=shop,component=cluster").await? {
        let Some(address) = pod["status"]["podIP"].as_str() else { continue };
        let uid = pod["metadata"]["uid"].as_str().context("no uid")?;
        let mut config = config.clone();
        config.cluster_url = format!("https://{address}:{API_PORT}").parse()?;
        config.tls_server_name = Some("kubernetes".to_owned());
        let api = Api::<Secret>::namespaced(Client::try_from(config)?, "default");
        let probe = json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "probe"}, "stringData": {"writer": uid}});
        let requests = Box::pin(async {
            api.get(FROZEN).await?;
            api.get_opt("probe").await?;
            api.patch("probe", &PatchParams::apply("probe").force(), &Patch::Apply(probe)).await
        });
        match tokio::time::timeout(Duration::from_secs(3), requests).await {
            Ok(Ok(_)) => served.push(uid.to_owned()),
            // A missing key has several messages, so only those of a lost connection to etcd are let pass.
            Ok(Err(kube::Error::Api(status)))
                if status.code == 500
                    && !["etcdserver:", "rpc error", "context canceled"]
                        .iter()
                        .any(|it| status.message.contains(it)) =>
            {
                bail!("{} cannot serve Secrets: {}", name(&pod), status.message)
            }
            _ => {}
        }
    }
    Ok(served)
}
