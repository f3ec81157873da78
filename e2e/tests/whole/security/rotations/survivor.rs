//! The last member of an etcd has only the Secrets of two rotations ago.

use std::collections::BTreeSet;

use anyhow::{Result, ensure};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use serde_json::{Value, json};

use super::servers::{all_list, create, secrets};
use super::{CONDITION, is_encrypted, raise};
use crate::recovery::{PVC, apply_standalone, ask};
use crate::support::{CLUSTER, POD, PlugIn, TestRun, answer, condition, hosted_ready, workload_client};
use crate::warnings::ANY;

const NAME: &str = "behind";
const SERVER: &str = "kmc-behind-0";
const OTHERS: [&str; 2] = ["kmc-behind-etcd-0", "kmc-behind-etcd-1"];
const SURVIVOR: &str = "kmc-behind-etcd-2";
const KEYS: &str = "k0smotron.io/encryption-keys";

pub async fn has_missed_two_rotations(run: &TestRun) -> Result<()> {
    let storage = json!({"etcd": {"replicas": 3, "autoDeletePVCs": true}});
    apply_standalone(run, NAME, json!({"storage": storage, "secretsEncryption": {"keyGeneration": 1}}))
        .await?;
    hosted_ready(run, NAME, 1, 3).await?;
    let api = secrets(workload_client(run, NAME).await?);
    let written: BTreeSet<_> = (0..20).map(|number| format!("early-{number}")).collect();
    for name in &written {
        create(&api, name).await?;
    }
    let first = keys_in(run, SURVIVOR).await?;
    ensure!(first.len() == 1, "the Secrets have the keys {first:?}");

    let _outage = run.provokes(NAME, ANY);
    ask(run, &["set", "image", "pod", SURVIVOR, &format!("etcd={}", testbed::image::BUSYBOX)]).await?;
    let is_down = |pod: &Value| condition(pod, "Ready").is_some_and(|(status, ..)| status == "False");
    run.until(POD, SURVIVOR, "it has stopped", is_down).await?;
    for generation in [2, 3] {
        raise(run, NAME, generation).await?;
        tokio::select! {
            ended = is_encrypted(run, NAME, generation) => ended?,
            failed = delete_outdated_pods(run) => failed?,
        }
    }
    let newest = keys_in(run, OTHERS[0]).await?;
    ensure!(newest.len() == 1 && newest.is_disjoint(&first), "the keys were {first:?} and are {newest:?}");

    for pod in OTHERS {
        run.start_deletion(PVC, &format!("etcd-data-{pod}")).await?;
    }
    ask(run, &[&["delete", "pods", "--grace-period=1"], &OTHERS[..]].concat()).await?;
    ask(run, &["delete", "pod", "--grace-period=1", SURVIVOR]).await?;
    let is_offered = |it: &Value| it["status"]["etcd"]["recovery"]["survivor"] == SURVIVOR;
    run.until(CLUSTER, NAME, "a recovery is offered", is_offered).await?;
    let user = PlugIn::of_administrator(run);
    let ended = user.command(&["recover", NAME, "--yes", "--timeout=15m"])?.output().await?;
    run.log(String::from_utf8_lossy(&ended.stderr).trim_end());
    ensure!(ended.status.success(), "recover has ended with {}", ended.status);
    all_list(run, NAME, &written).await?;

    hosted_ready(run, NAME, 1, 3).await?;
    run.until_true(CLUSTER, NAME, CONDITION).await?;
    let last = keys_in(run, SURVIVOR).await?;
    ensure!(last == newest, "the recovered Secrets have the keys {last:?} instead of {newest:?}");
    run.delete(CLUSTER, NAME).await
}

/// No rollout begins while a member is down, so an impatient user does this. It ends only with an error.
async fn delete_outdated_pods(run: &TestRun) -> Result<()> {
    loop {
        tokio::time::sleep(std::time::Duration::from_secs(3)).await;
        let path = "-o=jsonpath={.spec.template.metadata.annotations}";
        let desired: Value =
            serde_json::from_str(&ask(run, &["get", "statefulset", "kmc-behind", path]).await?)?;
        let pod = run.get(POD, SERVER).await?;
        if !pod.is_null() && pod["metadata"]["annotations"][KEYS] != desired[KEYS] {
            ask(run, &["delete", "pod", SERVER, "--ignore-not-found"]).await?;
        }
    }
}

/// The names of the keys with which the Secrets in a member are encrypted.
async fn keys_in(run: &TestRun, member: &str) -> Result<BTreeSet<String>> {
    let script = "cd /var/lib/k0s/pki/etcd; ETCDCTL_ENDPOINTS=https://127.0.0.1:2379 ETCDCTL_CACERT=ca.crt \
                  ETCDCTL_CERT=server.crt ETCDCTL_KEY=server.key etcdctl get --prefix /behind/secrets/ -w json";
    let read = async || ask(run, &["exec", member, "--", "sh", "-ec", script]).await;
    let found: Value = serde_json::from_str(&answer("the member answers", read).await?)?;
    let key = |entry: &Value| {
        let value = BASE64_STANDARD.decode(entry["value"].as_str().unwrap_or_default())?;
        Ok(String::from_utf8_lossy(&value).split(':').nth(4).unwrap_or("none").to_owned())
    };
    found["kvs"].as_array().into_iter().flatten().map(key).collect()
}
