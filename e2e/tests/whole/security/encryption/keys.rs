//! Where keys must show, and where they must not.

use std::collections::BTreeSet;
use std::process::Command;
use std::sync::Mutex;

use anyhow::{Context, Result, ensure};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use serde_json::Value;
use testbed::run::output;

use super::{CONDITION, FIRST_SNAPSHOT, KEY_SECRET, PLANTED, SECRETS};
use crate::recovery::snapshots::secrecy::{ensure_free, open_with_age};
use crate::recovery::store::{BUCKET, Store};
use crate::recovery::{SHOP, ask};
use crate::support::{PlugIn, SECRET, TestRun};

/// An entry of the key Secret; null if there is none.
pub fn entry(secret: &Value, name: &str) -> Value {
    serde_json::from_slice(&decoded(&secret["data"][name])).unwrap_or_default()
}

fn decoded(text: &Value) -> Vec<u8> {
    BASE64_STANDARD.decode(text.as_str().unwrap_or_default()).unwrap()
}

async fn present(run: &TestRun) -> Result<Vec<Value>> {
    let config = entry(&run.get(SECRET, KEY_SECRET).await?, "keyring.json");
    let providers = config["resources"][0]["providers"].as_array().context("there is no keyring")?;
    providers.iter().find_map(|it| it["secretbox"]["keys"].as_array().cloned()).context("there are no keys")
}

/// How many Secrets have the prefix of the key that writes, and how many there are.
pub async fn count_in_etcd(run: &TestRun) -> Result<(usize, usize)> {
    let prefix = format!("k8s:enc:secretbox:v1:{}:", present(run).await?[0]["name"].as_str().unwrap());
    let script = "cd /var/lib/k0s/pki/etcd; ETCDCTL_ENDPOINTS=https://127.0.0.1:2379 ETCDCTL_CACERT=ca.crt \
                  ETCDCTL_CERT=server.crt ETCDCTL_KEY=server.key etcdctl get --prefix /shop/secrets/ -w json";
    let answer: Value =
        serde_json::from_str(&ask(run, &["exec", "kmc-shop-etcd-0", "--", "sh", "-ec", script]).await?)?;
    let all = answer["kvs"].as_array().filter(|it| it.len() >= SECRETS).context("etcd lacks Secrets")?;
    Ok((all.iter().filter(|it| decoded(&it["value"]).starts_with(prefix.as_bytes())).count(), all.len()))
}

/// The cluster must have got its keys from the first Snapshot.
pub async fn are_opened_by_hand(run: &TestRun, store: &Store) -> Result<()> {
    let (_, sealed) = open_with_age(store, FIRST_SNAPSHOT)?;
    ensure!(sealed.contains(present(run).await?[0]["secret"].as_str().unwrap()), "age does not give the key");
    Ok(())
}

/// Every key that the cluster has had, in the forms in which it could be printed.
#[derive(Default)]
pub struct KnownKeys(Mutex<BTreeSet<String>>);

impl KnownKeys {
    pub async fn are_in_no_log(&self, run: &TestRun) -> Result<()> {
        for key in present(run).await? {
            let (text, bytes) = (key["secret"].as_str().unwrap(), decoded(&key["secret"]));
            // Within a longer text, base64 has three alignments.
            let nested = (0..3).map(|skip| BASE64_STANDARD.encode(&text[skip..skip + 39]));
            self.0.lock().unwrap().extend(nested.chain([
                text.to_owned(),
                format!("{bytes:?}"),
                hex::encode(bytes),
            ]));
        }
        let logs = ask(run, &["logs", "-n", e2e::bed::NAMESPACE, "-l", "control-plane", "--tail=-1"]).await?;
        self.are_not_in("the managers' logs", &logs)
    }

    pub async fn are_nowhere(&self, run: &TestRun, store: &Store) -> Result<()> {
        self.are_in_no_log(run).await?;
        for command in [
            "logs -l cluster=shop --all-containers --tail=-1",
            "get events,cluster-api,kmc,snapshots.k0smotron.io,configmaps,statefulsets,controllerrevisions,pods -o=json",
            "get secrets -o=jsonpath={.items[*].metadata}",
        ] {
            self.are_not_in(command, &ask(run, &command.split(' ').collect::<Vec<_>>()).await?)?;
        }
        for path in store.server.list(BUCKET)? {
            self.are_not_in(&path, &String::from_utf8_lossy(&store.server.get(BUCKET, &path)?))?;
        }
        let user = PlugIn::of_administrator(run);
        let archive = user.home()?.join(user.output(&["support-bundle", SHOP]).await?.trim());
        let bundle = output(Command::new("tar").arg("-xzOf").arg(archive))?;
        ensure!(bundle.contains(CONDITION), "the support bundle has no control plane");
        self.are_not_in("the support bundle", &bundle)
    }

    fn are_not_in(&self, place: &str, content: &str) -> Result<()> {
        let keys = self.0.lock().unwrap();
        ensure_free(place, content, &keys.iter().map(String::as_str).chain([PLANTED]).collect::<Vec<_>>())
    }
}
