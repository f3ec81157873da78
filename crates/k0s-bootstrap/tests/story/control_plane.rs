//! Does for the controllers of one Cluster what a K0sControlPlane and Cluster API would do.

use anyhow::{Context as _, Result};
use bootstrap_data::{NodeSetup, from_json};
use k0s::JoinToken;
use k8s_openapi::api::core::v1::Secret;
use serde_json::{Value, json};
use testbed::faults::{FaultHandle, client_with};

use crate::world::{Process, World, secret, text};

pub const CONFIG: &str = "K0sControllerConfig";

pub struct ControlPlane<'a> {
    pub world: &'a World,
    pub namespace: &'a str,
}

impl<'a> ControlPlane<'a> {
    /// A Cluster that is not initialized and has no keys.
    pub async fn new(world: &'a World, namespace: &'a str) -> Result<Self> {
        world
            .apply(&[json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": namespace}})])
            .await?;
        world.apply(&[world.cluster(namespace)?, world.kubeconfig(namespace)?]).await?;
        let status = json!({"initialization": {"infrastructureProvisioned": true}});
        world.status(namespace, "Cluster", "c1", status).await?;
        Ok(Self { world, namespace })
    }

    pub async fn start(&self, faults: &FaultHandle) -> Result<Process> {
        Ok(World::start(client_with(self.world.management.admin()?.config().await?, faults)?, self.namespace))
    }

    /// All certificates are the CA of the workload cluster, and each key is the name of its Secret.
    pub async fn keys(&self) -> Result<()> {
        for name in ["c1-ca", "c1-etcd", "c1-proxy", "c1-sa"] {
            self.key(name, &self.world.workload.admin()?.ca, name).await?;
        }
        Ok(())
    }

    pub async fn key(&self, name: &str, certificate: &str, key: &str) -> Result<()> {
        let mut secret = secret(self.namespace, name, "tls.crt", certificate);
        secret["stringData"]["tls.key"] = key.into();
        self.world.apply(&[secret]).await
    }

    /// Creates a Machine and its config.
    pub async fn add(&self, name: &str, spec: Value) -> Result<()> {
        let labels = json!({"cluster.x-k8s.io/cluster-name": "c1", "cluster.x-k8s.io/control-plane": "true"});
        let machine = json!({
            "apiVersion": "cluster.x-k8s.io/v1beta2", "kind": "Machine",
            "metadata": {
                "name": name, "namespace": self.namespace, "labels": labels, "finalizers": ["example.org/a"],
                "annotations": {cluster_api::names::ANNOTATION_CONTROL_PLANE_HOOK: ""},
            },
            "spec": {
                "clusterName": "c1", "version": "v1.34.1+k0s",
                "bootstrap": {"configRef": {"apiGroup": "bootstrap.cluster.x-k8s.io", "kind": CONFIG, "name": name}},
                "infrastructureRef": {"apiGroup": "infrastructure.cluster.x-k8s.io", "kind": "RemoteMachine", "name": name},
            },
        });
        self.world.apply(&[machine]).await?;
        let machine = self.world.get(self.namespace, "Machine", name).await?.context("no Machine")?;
        let config = json!({
            "apiVersion": "bootstrap.cluster.x-k8s.io/v1beta2", "kind": CONFIG,
            "metadata": {"name": name, "namespace": self.namespace, "labels": labels, "ownerReferences": [{
                "apiVersion": "cluster.x-k8s.io/v1beta2", "kind": "Machine", "name": name,
                "uid": machine.metadata.uid, "controller": true,
            }]},
            "spec": spec,
        });
        self.world.apply(&[config]).await
    }

    /// Records that a controller has joined. Nothing listens at its address.
    pub async fn joined(&self, name: &str) -> Result<()> {
        let status = json!({"addresses": [{"type": "InternalIP", "address": "127.0.0.2"}]});
        self.world.status(self.namespace, "Machine", name, status).await?;
        self.annotate("Machine", name, api::records::JOINED_AT, "2026-01-01T00:00:00Z").await
    }

    pub async fn annotate(&self, kind: &str, name: &str, key: &str, value: &str) -> Result<()> {
        self.world.patch(self.namespace, kind, name, json!({"metadata": {"annotations": {key: value}}})).await
    }

    pub async fn delete(&self, kind: &str, name: &str) -> Result<()> {
        self.world.api(self.namespace, kind).delete(name, &kube::api::DeleteParams::default()).await?;
        Ok(())
    }

    /// Waits for a reason of `DataSecretAvailable`, and returns its message.
    pub async fn reason(&self, name: &str, reason: &str) -> Result<String> {
        self.world.reason_of(self.namespace, (CONFIG, name), "DataSecretAvailable", reason).await
    }

    /// The Machine in the init lock.
    pub async fn lock(&self) -> Result<Option<String>> {
        let lock = self.world.get(self.namespace, "ConfigMap", "c1-k0s-init").await?;
        Ok(lock.and_then(|lock| lock.data["data"]["machine"].as_str().map(str::to_owned)))
    }

    /// Waits for the data of a controller.
    pub async fn data(&self, name: &str) -> Result<NodeSetup> {
        self.reason(name, "Available").await?;
        let secret = reconcile::read_secret(&self.world.client, self.namespace, name).await?;
        Ok(from_json(text(&secret.context("no data")?, "setup").as_bytes())?)
    }

    /// Waits for the data of a controller, and returns the token in it.
    pub async fn join_token(&self, name: &str) -> Result<Option<JoinToken>> {
        Ok(self.data(name).await?.files.iter().find_map(|file| JoinToken::decode(file.content.expose()).ok()))
    }

    /// The tokens of this Cluster in the workload cluster.
    pub async fn tokens(&self) -> Result<Vec<Secret>> {
        let mut tokens = self.world.tokens().await?;
        tokens.retain(|token| text(token, "description").contains(&format!("{CONFIG} {}/", self.namespace)));
        Ok(tokens)
    }
}

/// The port of a URL.
pub fn port(url: &str) -> u16 {
    url.rsplit(':').next().unwrap().parse().unwrap()
}
