//! The Secrets as they are stored, through etcd's JSON gateway.

use anyhow::{Context, Result};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use k8s_openapi::ByteString;
use kube::Client;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use testbed::access::Access;
use testbed::certificates::Pair;

use super::subject::{NAME, pod, secret};
use crate::ready::bed::Bed;

/// The default of `--max-txn-ops`.
const PER_TRANSACTION: usize = 128;

pub struct Etcd(Client);

#[derive(Serialize, Deserialize)]
pub struct Stored {
    key: String,
    value: ByteString,
}

impl Etcd {
    pub async fn connect(bed: &Bed) -> Result<Self> {
        let address = pod(bed, "etcd-0").await?["status"]["podIP"].take();
        let [ca] = secret(bed, "etcd", ["tls.crt"]).await?;
        let [certificate, key] = secret(bed, "apiserver-etcd-client", ["tls.crt", "tls.key"]).await?;
        let server = format!("https://{}:2379", address.as_str().context("etcd has no address")?);
        let mut config = Access { server, ca, user: Pair { certificate, key } }.config().await?;
        config.tls_server_name = Some("127.0.0.1".to_owned());
        Ok(Self(Client::try_from(config)?))
    }

    /// Those of the benchmark.
    pub async fn secrets(&self) -> Result<Vec<Stored>> {
        let [from, to] =
            ['/', '0'].map(|end| BASE64_STANDARD.encode(format!("/{NAME}/secrets/default{end}")));
        let mut answer = self.call("range", json!({"key": from, "range_end": to})).await?;
        serde_json::from_value(answer["kvs"].take()).context("etcd has no Secrets")
    }

    pub async fn count_with(&self, key: &str) -> Result<usize> {
        let prefix = format!("k8s:enc:secretbox:v1:{key}:");
        Ok(self.secrets().await?.iter().filter(|it| it.value.0.starts_with(prefix.as_bytes())).count())
    }

    pub async fn put_back(&self, all: &[Stored]) -> Result<()> {
        for some in all.chunks(PER_TRANSACTION) {
            let puts: Value = some.iter().map(|it| json!({"request_put": it})).collect();
            self.call("txn", json!({"success": puts})).await?;
        }
        Ok(())
    }

    async fn call(&self, method: &str, body: Value) -> Result<Value> {
        let request = http::Request::post(format!("/v3/kv/{method}")).body(body.to_string().into_bytes())?;
        self.0.request(request).await.with_context(|| format!("{method} in etcd"))
    }
}
