//! Rotations cost no Secret: neither with several API servers on kine, nor when an old copy of the data returns (H-102,
//! H-150, H-151).
//!
//! Scenario `security-rotations`. Steps: `refusal`, of several new NATS replicas; `recover`, from a member that has
//! missed two rotations; `postgresql 10` and `nats 10`, so many rotations on three replicas under a writer; `cost`, of
//! complete lists.

mod cost;
mod servers;
mod survivor;

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use k8s_openapi::api::core::v1::Secret;
use kube::Api;
use kube::api::ListParams;
use serde_json::{Value, json};
use testbed::cluster::network::{NODE_IP, POD_SUBNET};
use testbed::postgres::Postgres;
use tokio_util::sync::CancellationToken;

use self::servers::{all_list, create, each_server, missed_by_the_next_server};
use crate::databases::{REUSE_VOLUMES, leave_volumes_of_nats};
use crate::recovery::snapshots::steps;
use crate::recovery::store::apply_secret;
use crate::recovery::{apply_standalone, ask, delete_namespace};
use crate::support::{CLUSTER, SECRET, TestRun, answer, hosted_ready, manual, pods, workload_client};

const STEPS: &str = "refusal,recover,postgresql 10,nats 10,cost";
const NAMESPACE: &str = "security-rotations";
const CONDITION: &str = "SecretsEncrypted";
const REFUSAL: &str = "must be 1 for a new cluster on NATS";
/// The name in the manual.
const VAULT: &str = "vault";

pub async fn run(shared: &TestRun) -> Result<()> {
    shared
        .apply(&[json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": NAMESPACE}})])
        .await?;
    let run = &shared.within(NAMESPACE, shared.bed.k0s.clone())?;
    let postgres = Postgres::start(&run.folder(NAMESPACE)?, NODE_IP, 15_434, &[POD_SUBNET]).await?;
    let step = async |name: &str| match name.split_once(' ').unwrap_or((name, "")) {
        ("refusal", _) => new_clusters_get_one_replica_of_nats(run).await,
        ("recover", _) => Box::pin(survivor::has_missed_two_rotations(run)).await,
        ("postgresql", rotations) => Box::pin(on_postgresql(run, &postgres, rotations.parse()?)).await,
        ("nats", rotations) => Box::pin(on_nats(run, rotations.parse()?)).await,
        ("cost", _) => Box::pin(cost::of_lists_from_the_database(run, &postgres)).await,
        _ => bail!("there is no such step; use {STEPS}"),
    };
    steps(run, STEPS, step).await?;
    delete_namespace(run).await
}

async fn new_clusters_get_one_replica_of_nats(run: &TestRun) -> Result<()> {
    let _refusal = run.provokes("refused", &["InvalidSpec"]);
    apply_standalone(run, "refused", json!({"replicas": 3, "storage": {"type": "nats"}})).await?;
    run.log(&run.until_condition(CLUSTER, "refused", "Reconciled", "InvalidSpec", &[REFUSAL]).await?);
    let made = ask(run, &["get", "statefulsets,pvc,secrets,services", "-l", "cluster=refused", "-o", "name"])
        .await?;
    ensure!(made.is_empty(), "the refused cluster has {made}");
    run.delete(CLUSTER, "refused").await
}

/// The storage of a cluster with a database of its own.
async fn database(run: &TestRun, postgres: &Postgres, name: &str) -> Result<Value> {
    apply_secret(run, name, json!({"K0SMOTRON_KINE_DATASOURCE_URL": postgres.data_source(name)})).await?;
    Ok(json!({"type": "kine", "kine": {"dataSourceSecretName": name}}))
}

async fn on_postgresql(run: &TestRun, postgres: &Postgres, rotations: i64) -> Result<()> {
    // It asks for a backup of each new key.
    let _advice = run.provokes(VAULT, &["AddingKey"]);
    let storage = database(run, postgres, VAULT).await?;
    let spec = json!({"replicas": 3, "storage": storage, "secretsEncryption": {"keyGeneration": 1}});
    apply_standalone(run, VAULT, spec).await?;
    is_encrypted(run, VAULT, 1).await?;
    let missed = missed_by_the_next_server(run, VAULT).await?;
    ensure!(missed == 0, "{missed} lists lack an acknowledged Secret");
    let written = rotate_under_a_writer(run, VAULT, rotations).await?;
    // With one key left, no Secret can have been overlooked.
    let recipe = manual::blocks("docs/operate/keys.md", "Removing old keys", "sh run")?;
    let before = uids(run, VAULT).await?;
    manual::shell(run, &run.folder(NAMESPACE)?, &[], &recipe.replace("keep=5", "keep=1")).await?;
    have_restarted(run, VAULT, &before).await?;
    let keys = pods(run, VAULT).await?.remove(0).metadata.annotations.context("no annotations")?;
    ensure!(
        keys["k0smotron.io/encryption-keys"].split(',').filter(|it| *it != "identity").count() == 1,
        "{keys:?}"
    );
    all_list(run, VAULT, &written).await?;
    Api::<Secret>::all(workload_client(run, VAULT).await?).list(&ListParams::default()).await?;
    run.delete(CLUSTER, VAULT).await?;
    run.delete(SECRET, "vault-encryption").await
}

async fn on_nats(run: &TestRun, rotations: i64) -> Result<()> {
    const NAME: &str = "nats";
    let _refusal = run.provokes(NAME, &["InvalidSpec"]);
    let spec = json!({
        "replicas": 3, "storage": {"type": "nats"}, "persistence": {"autoDeletePVCs": true},
        "secretsEncryption": {"keyGeneration": 1},
    });
    apply_standalone(run, NAME, spec).await?;
    run.annotate(CLUSTER, NAME, REUSE_VOLUMES, "true").await?;
    leave_volumes_of_nats(run, NAME).await?;
    is_encrypted(run, NAME, 1).await?;
    // This is what the refusal is for. It depends on timing, so it is only logged.
    missed_by_the_next_server(run, NAME).await?;
    rotate_under_a_writer(run, NAME, rotations).await?;
    run.delete(CLUSTER, NAME).await
}

/// Returns the acknowledged Secrets, which each API server has listed after a restart of all pods.
async fn rotate_under_a_writer(run: &TestRun, name: &str, rotations: i64) -> Result<BTreeSet<String>> {
    let (mut written, api) = (BTreeSet::new(), servers::secrets(workload_client(run, name).await?));
    for generation in 2..=rotations + 1 {
        let ended = CancellationToken::new();
        let rotation = async {
            raise(run, name, generation).await?;
            is_encrypted(run, name, generation).await.map(|()| ended.cancel())
        };
        let writer = async {
            for secret in
                (0..).take_while(|_| !ended.is_cancelled()).map(|it| format!("of-{generation}-{it}"))
            {
                if let Ok(Ok(())) = tokio::time::timeout(Duration::from_secs(3), create(&api, &secret)).await
                {
                    written.insert(secret);
                }
                tokio::time::sleep(Duration::from_millis(500)).await;
            }
            Ok(())
        };
        tokio::try_join!(rotation, writer)?;
        all_list(run, name, &written).await?;
    }
    let before = uids(run, name).await?;
    ask(run, &["delete", "pods", "--wait=false", "-l", &format!("cluster={name}")]).await?;
    have_restarted(run, name, &before).await?;
    all_list(run, name, &written).await.map(|()| written)
}

async fn raise(run: &TestRun, name: &str, generation: i64) -> Result<()> {
    run.patch(CLUSTER, name, json!({"spec": {"secretsEncryption": {"keyGeneration": generation}}})).await
}

/// Two rollouts may take longer than one wait.
async fn is_encrypted(run: &TestRun, name: &str, generation: i64) -> Result<()> {
    let message = format!(
        "--for=jsonpath={{.status.conditions[?(@.type==\"{CONDITION}\")].message}}=all Secrets have the key of generation {generation}"
    );
    ask(run, &["wait", "clusters.k0smotron.io", name, &message, "--timeout=15m"]).await?;
    run.log(&format!("{name} has the key of generation {generation}"));
    Ok(())
}

async fn uids(run: &TestRun, name: &str) -> Result<BTreeSet<String>> {
    Ok(pods(run, name).await?.into_iter().filter_map(|pod| pod.metadata.uid).collect())
}

async fn have_restarted(run: &TestRun, name: &str, before: &BTreeSet<String>) -> Result<()> {
    answer("all pods have restarted", || async {
        ensure!(uids(run, name).await?.is_disjoint(before), "a former pod is left");
        Ok(())
    })
    .await?;
    hosted_ready(run, name, 3, 0).await?;
    ensure!(each_server(run, name).await?.len() == 3, "an API server is missing");
    Ok(())
}
