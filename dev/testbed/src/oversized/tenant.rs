//! A tenant whose objects exceed the manager's limits.

use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use futures::{StreamExt as _, TryStreamExt as _, stream};
use kube::Client;
use kube::api::{Api, ApiResource, DeleteParams, DynamicObject, ListParams, Patch, PatchParams, PostParams};
use kube::core::GroupVersionKind;
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};

use super::{Answer, SilentHost};
use crate::control_plane::apply;

/// Much longer than any answer takes on a busy machine.
const TIMEOUT: Duration = Duration::from_mins(2);
const HOSTS: usize = 150;
const IDENTITY: &str = include_str!("../../../../crates/snapshot/agent/tests/buckets/format-1/identity.txt");

/// The tenant has a namespace with the hosted clusters [`Self::CLUSTERS`], which the caller creates.
pub struct Tenant {
    client: Client,
    namespace: &'static str,
    /// All its pooled hosts, and its store.
    pub host: SilentHost,
}

impl Tenant {
    /// The cluster that gets the keyring, and the one that gets the token.
    pub const CLUSTERS: [&str; 2] = ["keyring", "token"];

    /// Opens its host. The clusters should have their keys by now, or the time of an answer would include them.
    pub async fn new(client: &Client, namespace: &'static str) -> Result<Self> {
        Ok(Self { client: client.clone(), namespace, host: SilentHost::open().await? })
    }

    /// Turns encryption on, with a keyring that fills a Secret.
    pub async fn keyring(&self) -> Result<Answer> {
        let (secret, began) = (self.keyring_secret(0), Instant::now());
        apply(&self.client, &[secret]).await?;
        self.change("keyring", json!({"secretsEncryption": {"keyGeneration": 1}})).await?;
        let text = says(&self.ours("Cluster"), "keyring", "no usable keyring").await?;
        Ok(Answer { input: "a keyring with 17,000 keys", time: began.elapsed(), text })
    }

    /// Turns backups on, with a session token that fills a Secret.
    pub async fn token(&self) -> Result<Answer> {
        let secrets = [self.secret("identity", &json!({"identity": IDENTITY})), self.token_secret(0)];
        let store =
            json!({"bucket": "b", "secretName": "s3", "endpoint": format!("http://{}", self.host.address)});
        let began = Instant::now();
        apply(&self.client, &secrets).await?;
        let backup = json!({"schedule": "", "encryptionSecretName": "identity", "s3": store});
        self.change("token", json!({"backup": backup})).await?;
        let text = says(&self.ours("Cluster"), "token", "at most 32 KiB").await?;
        Ok(Answer { input: "an S3 token of 990 KB", time: began.elapsed(), text })
    }

    /// Requests a Snapshot after [`Self::token`]. The pods of that cluster must be Ready.
    pub async fn snapshot(&self) -> Result<Answer> {
        let began = Instant::now();
        apply(&self.client, &[self.snapshot_object(0)]).await?;
        let text = says(&self.ours("Snapshot"), "round-0", "at most 32 KiB").await?;
        Ok(Answer { input: "a Snapshot with that token", time: began.elapsed(), text })
    }

    /// Creates pooled hosts that wait for their cleanup. The time is that of the last one, which finds all turns taken.
    pub async fn pooled_hosts(&self) -> Result<Answer> {
        apply(
            &self.client,
            &[self.secret("ssh", &json!({"value": rcgen::KeyPair::generate()?.serialize_pem()}))],
        )
        .await?;
        let hosts = self.hosts();
        let create = async |number: usize| {
            let annotations = json!({
                "k0smotron.io/not-clean": "CleanUpFailed: x",
                "k0smotron.io/pending-clean-up": r#"{"owner":"a/b/c","workingDir":"/x","facts":{}}"#,
            });
            let machine = json!({
                "address": self.host.address.ip(), "port": self.host.address.port(), "hostKeyPolicy": "Insecure",
                "sshKeyRef": {"name": "ssh"},
            });
            let host = serde_json::from_value(json!({
                "apiVersion": "infrastructure.cluster.x-k8s.io/v1beta2", "kind": "PooledRemoteMachine",
                "metadata": {"name": format!("host-{number}"), "annotations": annotations},
                "spec": {"pool": "p", "machine": machine},
            }))?;
            hosts.create(&PostParams::default(), &host).await?;
            anyhow::Ok(())
        };
        stream::iter(1..HOSTS).map(&create).buffer_unordered(5).try_collect::<()>().await?;
        let began = Instant::now();
        create(HOSTS).await?;
        let text = says(&hosts, &format!("host-{HOSTS}"), "; otherwise the manager").await?;
        let time = began.elapsed();
        for number in 1..HOSTS {
            says(&hosts, &format!("host-{number}"), "; otherwise the manager").await?;
        }
        Ok(Answer { input: "the last of 150 silent pooled hosts", time, text })
    }

    /// Gives both Secrets another content and requests another Snapshot, without waiting for an answer.
    pub async fn again(&self, round: usize) -> Result<()> {
        apply(
            &self.client,
            &[self.token_secret(round), self.keyring_secret(round), self.snapshot_object(round)],
        )
        .await
    }

    /// Takes all inputs back.
    pub async fn leave(&self) -> Result<()> {
        for api in [self.hosts(), self.ours("Snapshot")] {
            api.delete_collection(&DeleteParams::default(), &ListParams::default()).await?;
        }
        for name in Self::CLUSTERS {
            self.change(name, json!({"secretsEncryption": null, "backup": null})).await?;
        }
        for name in ["keyring-encryption", "s3"] {
            self.api("", "v1", "Secret").delete(name, &DeleteParams::default()).await?;
        }
        Ok(())
    }

    fn keyring_secret(&self, round: usize) -> Value {
        let keys: Vec<_> = keys(round, 17_000).map(|key| json!({"secret": key})).collect();
        let ring = json!({"resources": [{"providers": [{"secretbox": {"keys": keys}}]}]});
        self.secret("keyring-encryption", &json!({"keyring.json": ring.to_string()}))
    }

    fn token_secret(&self, round: usize) -> Value {
        let token: String = keys(round, 22_500).collect();
        self.secret(
            "s3",
            &json!({"AWS_ACCESS_KEY_ID": "a", "AWS_SECRET_ACCESS_KEY": "b", "AWS_SESSION_TOKEN": token}),
        )
    }

    /// The label brings it into the manager's cache.
    fn secret(&self, name: &str, data: &Value) -> Value {
        let labels = json!({"cluster.x-k8s.io/cluster-name": "keyring"});
        let metadata = json!({"name": name, "namespace": self.namespace, "labels": labels});
        json!({"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "stringData": data})
    }

    fn snapshot_object(&self, round: usize) -> Value {
        json!({
            "apiVersion": "k0smotron.io/v1beta2", "kind": "Snapshot",
            "metadata": {"name": format!("round-{round}"), "namespace": self.namespace}, "spec": {"clusterName": "token"},
        })
    }

    async fn change(&self, cluster: &str, spec: Value) -> Result<()> {
        self.ours("Cluster")
            .patch(cluster, &PatchParams::default(), &Patch::Merge(json!({"spec": spec})))
            .await?;
        Ok(())
    }

    fn hosts(&self) -> Api<DynamicObject> {
        self.api("infrastructure.cluster.x-k8s.io", "v1beta2", "PooledRemoteMachine")
    }

    fn ours(&self, kind: &str) -> Api<DynamicObject> {
        self.api("k0smotron.io", "v1beta2", kind)
    }

    fn api(&self, group: &str, version: &str, kind: &str) -> Api<DynamicObject> {
        let resource = ApiResource::from_gvk(&GroupVersionKind::gvk(group, version, kind));
        Api::namespaced_with(self.client.clone(), self.namespace, &resource)
    }
}

/// Different keys of 32 bytes, in base64.
fn keys(round: usize, count: usize) -> impl Iterator<Item = String> {
    (0..count).map(move |number| BASE64_STANDARD.encode(Sha256::digest(format!("{round} {number}"))))
}

/// Waits for a condition whose message has this phrase, and returns its reason and message.
async fn says(api: &Api<DynamicObject>, name: &str, phrase: &str) -> Result<String> {
    let began = Instant::now();
    loop {
        let conditions = api.get(name).await?.data["status"]["conditions"].take();
        for condition in conditions.as_array().into_iter().flatten() {
            let [reason, message] =
                ["reason", "message"].map(|key| condition[key].as_str().unwrap_or_default());
            if message.contains(phrase) {
                return Ok(format!("{reason}: {message}"));
            }
        }
        ensure!(began.elapsed() < TIMEOUT, "no condition of {name} says {phrase:?}: {conditions:#}");
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}
