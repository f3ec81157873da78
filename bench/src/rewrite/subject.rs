//! The cluster whose key is rotated.

use std::path::PathBuf;
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use e2e::demo::{Demo, condition};
use e2e::wait::{TIMEOUT, answer, eventually};
use futures::{StreamExt as _, TryStreamExt as _, stream};
use k8s_openapi::api::core::v1::{Pod, Secret};
use kube::api::{Patch, PatchParams, PostParams};
use kube::{Api, Client};
use pki::{Keyring, KeyringFact};
use serde_json::{Value, json};
use testbed::cluster::network::NODE_IP;
use testbed::tools::{self, Tool};

use crate::ready::bed::{Bed, NAMESPACE};
use crate::scale::glance::{self, Glance};

pub const NAME: &str = "rotated";
/// Short beside what is measured, and little load for the management cluster.
const POLL: Duration = Duration::from_millis(100);

pub struct Subject<'a> {
    bed: &'a Bed,
    kubeconfig: PathBuf,
    client: Client,
    secrets: usize,
}

impl<'a> Subject<'a> {
    pub async fn create(bed: &'a Bed) -> Result<Self> {
        let spec = json!({
            "version": bed.version, "storage": {"type": "etcd"}, "secretsEncryption": {"keyGeneration": 1},
            "externalAddress": NODE_IP, "service": {"type": "NodePort", "portAllocation": "Auto"}, "rollout": {"surge": false},
            "controlPlaneFlags": ["--disable-components=kube-controller-manager,kube-scheduler,metrics-server"],
        });
        answer("the cluster is created", || glance::create(&bed.admin, NAMESPACE, NAME, &spec)).await?;
        bed.kubectl(&["wait", "--for=condition=Available", "--timeout=5m", "clusters.k0smotron.io", NAME])?;
        let kubeconfig = Demo { name: NAME.into(), namespace: NAMESPACE.into() }.kubeconfig(&bed.cluster)?;
        let client = Client::try_from(testbed::access::config_from_file(&kubeconfig).await?)?;
        answer("the cluster answers", || async { Ok(client.apiserver_version().await?) }).await?;
        Ok(Self { bed, kubeconfig, client, secrets: 0 })
    }

    pub async fn grow_to(&mut self, size: usize) -> Result<()> {
        let api = &Api::<Secret>::namespaced(self.client.clone(), "default");
        let each = stream::iter(std::mem::replace(&mut self.secrets, size)..size).map(async |number| {
            let secret = json!({"metadata": {"name": format!("secret-{number}")}, "stringData": {"it": "x".repeat(1024)}});
            api.create(&PostParams::default(), &serde_json::from_value(secret)?).await.map(drop).context("create a Secret")
        });
        each.buffer_unordered(16).try_collect().await
    }

    /// Rotates until the API server writes with a new key, and returns the name of that key.
    pub async fn pause_before_the_rewrite(&self) -> Result<String> {
        let generation = self.until_keyring("no rotation runs", |it| it.rewritten).await?.generation + 1;
        patch(self.bed, json!({"spec": {"secretsEncryption": {"keyGeneration": generation}}})).await?;
        let ring = self
            .until_keyring("the key is switched", |it| it.generation == generation && it.incoming.is_none())
            .await?;
        let uid = || async { anyhow::Ok(pod(self.bed, "0").await?["metadata"]["uid"].take()) };
        let former = uid().await?;
        eventually("the pod is replaced", || async { uid().await.map(|it| it.is_string() && it != former) })
            .await?;
        pause(self.bed, true).await?;
        eventually("the pod is Ready", || async { Ok(condition(&pod(self.bed, "0").await?, "Ready")) })
            .await?;
        Ok(ring.writer().to_owned())
    }

    pub async fn until_keyring(
        &self,
        what: &str,
        mut holds: impl FnMut(&KeyringFact) -> bool,
    ) -> Result<KeyringFact> {
        let start = Instant::now();
        loop {
            let [config, rotation] =
                secret(self.bed, "encryption", [Keyring::CONFIG, Keyring::ROTATION]).await?;
            let ring = Keyring::parse(config.as_bytes(), Some(rotation.as_bytes()))
                .context("the keyring is damaged")?;
            if holds(ring.fact()) {
                return Ok(ring.fact().clone());
            }
            ensure!(start.elapsed() < TIMEOUT, "timed out after {TIMEOUT:?}: {what}: {:?}", ring.fact());
            tokio::time::sleep(POLL).await;
        }
    }

    pub fn replace_with_kubectl(&self) -> Result<()> {
        let mut shell = Command::new("bash");
        shell.args(["-o", "pipefail", "-c", r#""$0" get secrets -A -o json | "$0" replace -f -"#]);
        testbed::run::output(shell.arg(tools::path(Tool::Kubectl)?).env("KUBECONFIG", &self.kubeconfig))
            .map(drop)
    }

    /// Those of all clients since the API server's start, without watches.
    pub async fn requests_for_secrets(&self) -> Result<f64> {
        let text = self.client.request_text(http::Request::get("/metrics").body(Vec::new())?).await?;
        let counters = text
            .lines()
            .filter(|it| it.starts_with("apiserver_request_total{") && it.contains(r#"resource="secrets""#));
        let values = counters
            .filter(|it| !it.contains("WATCH"))
            .filter_map(|it| it.rsplit_once(' ')?.1.parse::<f64>().ok());
        values.reduce(|sum, one| sum + one).context("the API server counts no requests for Secrets")
    }
}

pub async fn pause(bed: &Bed, yes: bool) -> Result<()> {
    patch(bed, json!({"metadata": {"annotations": {reconcile::PAUSED_ANNOTATION: yes.then_some("true")}}}))
        .await
}

async fn patch(bed: &Bed, patch: Value) -> Result<()> {
    let api = Api::<Glance>::namespaced(bed.admin.clone(), NAMESPACE);
    api.patch(NAME, &PatchParams::default(), &Patch::Merge(patch))
        .await
        .map(drop)
        .context("patch the cluster")
}

/// A pod of the cluster, or null.
pub async fn pod(bed: &Bed, suffix: &str) -> Result<Value> {
    Ok(json!(
        Api::<Pod>::namespaced(bed.admin.clone(), NAMESPACE).get_opt(&format!("kmc-{NAME}-{suffix}")).await?
    ))
}

/// Entries of one of its Secrets; missing ones are empty.
pub async fn secret<const N: usize>(bed: &Bed, suffix: &str, entries: [&str; N]) -> Result<[String; N]> {
    let secret =
        Api::<Secret>::namespaced(bed.admin.clone(), NAMESPACE).get(&format!("{NAME}-{suffix}")).await?;
    let mut data = secret.data.unwrap_or_default();
    Ok(entries.map(|it| String::from_utf8_lossy(&data.remove(it).unwrap_or_default().0).into_owned()))
}
