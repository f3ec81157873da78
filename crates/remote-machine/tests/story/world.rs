//! An API server with a Cluster, and a manager that works on it.

use std::sync::Arc;
use std::time::{Duration, Instant};

use api::{PooledRemoteMachine, RemoteMachine};
use k8s_openapi::api::core::v1::Namespace;
use kube::api::{Api, DeleteParams, ListParams, Patch, PatchParams, PostParams};
use kube::{Client, ResourceExt as _};
use reconcile::{Context, Metrics, Scope};
use serde_json::{Value, json};
use testbed::faults::FaultHandle;
use testbed::{ControlPlaneOnly, Reusable};
use tokio_util::sync::CancellationToken;

use crate::support::Host;
use crate::support::runs::SENTINEL;

pub const MANAGER: &str = "k0smotron-manager";
pub const NS: &str = "story";

/// A manager with the controllers of this crate.
pub struct Process {
    stop: CancellationToken,
    context: Context,
}

impl Process {
    pub fn start(client: Client) -> Self {
        let stop = CancellationToken::new();
        let context =
            Context::new(client, Scope::default(), Metrics::new(), stop.clone(), Duration::from_secs(3));
        context.watch_clusters();
        context.spawn(remote_machine::machine::run(
            context.clone(),
            remote_machine::machine::Options::default(),
        ));
        context.spawn(remote_machine::cluster::run(
            context.clone(),
            remote_machine::cluster::Options::default(),
        ));
        context.spawn(remote_machine::pool::run(context.clone(), 5));
        context.spawn(remote_machine::key::run(context.clone(), 5));
        context.spawn(remote_machine::template::run(context.clone(), 5));
        Self { stop, context }
    }

    pub async fn end(self) {
        self.stop.cancel();
        self.context.ended().await;
    }
}

pub struct World {
    pub bed: Arc<Reusable>,
    pub client: Client,
    pub ns: &'static str,
}

impl World {
    pub async fn new() -> Self {
        let start = async {
            let server = ControlPlaneOnly::start().await?;
            server.apply_crds(&testbed::cluster_api::crds()?).await?;
            server
                .apply_our_crds(&[
                    "remotemachines",
                    "pooledremotemachines",
                    "poolgrants",
                    "remoteclusters",
                    "remotemachinetemplates",
                    "k0scontrolplanes",
                ])
                .await?;
            Ok(server)
        };
        let bed = Reusable::take("management", Box::pin(start)).await.unwrap();
        let client = bed.client().await.unwrap();
        Self::in_namespace(Arc::new(bed), client, NS).await
    }

    /// Another namespace of the same API server.
    pub async fn team(&self, namespace: &'static str) -> Self {
        Self::in_namespace(self.bed.clone(), self.client.clone(), namespace).await
    }

    async fn in_namespace(bed: Arc<Reusable>, client: Client, ns: &'static str) -> Self {
        let world = Self { bed, client, ns };
        let namespace = Namespace {
            metadata: kube::core::ObjectMeta { name: Some(ns.into()), ..Default::default() },
            ..Default::default()
        };
        Api::<Namespace>::all(world.client.clone()).create(&PostParams::default(), &namespace).await.unwrap();
        world.apply(json!({
            "apiVersion": "cluster.x-k8s.io/v1beta2", "kind": "Cluster", "metadata": {"name": "c", "namespace": ns},
            "spec": {
                "infrastructureRef": {"apiGroup": "infrastructure.cluster.x-k8s.io", "kind": "RemoteCluster", "name": "c"},
                "controlPlaneRef": {"apiGroup": "controlplane.cluster.x-k8s.io", "kind": "K0smotronControlPlane", "name": "c"},
            },
        })).await;
        world.infrastructure(true).await;
        world
    }

    pub async fn infrastructure(&self, provisioned: bool) {
        let api: Api<cluster_api::Cluster> = Api::namespaced(self.client.clone(), self.ns);
        let status = json!({"status": {"initialization": {"infrastructureProvisioned": provisioned}}});
        api.patch_status("c", &PatchParams::default(), &Patch::Merge(&status)).await.unwrap();
    }

    pub async fn manager(&self) -> Client {
        self.bed.client_as(MANAGER, &["system:masters"]).await.unwrap()
    }

    pub async fn apply(&self, object: Value) {
        testbed::control_plane::apply(&self.client, &[object]).await.unwrap();
    }

    pub async fn secret(&self, name: &str, key: &str, value: &str) {
        self.apply(json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name, "namespace": self.ns}, "stringData": {key: value}})).await;
    }

    /// Creates a Machine, its bootstrap data, an SSH key and a RemoteMachine, as Cluster API and a bootstrap provider
    /// would.
    pub async fn machine(&self, name: &str, host: &Host, port: u16, steps: &[&str], spec: Value) {
        self.secret(&format!("{name}-key"), "value", &host.key()).await;
        let mut whole =
            json!({"address": "127.0.0.1", "port": port, "sshKeyRef": {"name": format!("{name}-key")}});
        for (field, value) in spec.as_object().unwrap() {
            whole[field] = value.clone();
        }
        self.machine_with(name, steps, whole).await;
    }

    /// Like `machine`, without an SSH key, and with nothing but this spec.
    pub async fn machine_with(&self, name: &str, steps: &[&str], spec: Value) {
        let steps: Vec<String> =
            steps.iter().map(|step| format!("- {}\n", serde_json::to_string(step).unwrap())).collect();
        let token = "write_files:\n- path: /etc/k0s.token\n  content: super-secret-join-token\n  permissions: '0600'\n";
        self.secret(
            &format!("{name}-data"),
            "value",
            &format!("#cloud-config\n{token}runcmd:\n{}", steps.concat()),
        )
        .await;
        self.apply(json!({
            "apiVersion": "cluster.x-k8s.io/v1beta2", "kind": "Machine",
            "metadata": {"name": name, "namespace": self.ns, "labels": {"cluster.x-k8s.io/cluster-name": "c"}},
            "spec": {
                "clusterName": "c",
                "bootstrap": {
                    "configRef": {"apiGroup": "bootstrap.cluster.x-k8s.io", "kind": "K0sWorkerConfig", "name": name},
                    "dataSecretName": format!("{name}-data"),
                },
                "infrastructureRef": {"apiGroup": "infrastructure.cluster.x-k8s.io", "kind": "RemoteMachine", "name": name},
            },
        })).await;
        let machine: Api<cluster_api::Machine> = Api::namespaced(self.client.clone(), self.ns);
        let uid = machine.get(name).await.unwrap().uid();
        self.apply(json!({
            "apiVersion": "infrastructure.cluster.x-k8s.io/v1beta2", "kind": "RemoteMachine",
            "metadata": {"name": name, "namespace": self.ns, "labels": {"cluster.x-k8s.io/cluster-name": "c", "rack": "r1"}, "ownerReferences": [
                {"apiVersion": "cluster.x-k8s.io/v1beta2", "kind": "Machine", "name": name, "uid": uid, "controller": true}]},
            "spec": spec,
        })).await;
    }

    /// Adds the host at this port to the pool `p`. Its SSH key is expected in the Secret of the same name.
    pub async fn pooled_host(&self, name: &str, port: u16) {
        self.apply(json!({
            "apiVersion": "infrastructure.cluster.x-k8s.io/v1beta2", "kind": "PooledRemoteMachine",
            "metadata": {"name": name, "namespace": self.ns, "labels": {"host": name}},
            "spec": {"pool": "p", "machine": {"address": "127.0.0.1", "port": port, "sshKeyRef": {"name": name}}},
        })).await;
    }

    pub fn hosts(&self) -> Api<PooledRemoteMachine> {
        Api::namespaced(self.client.clone(), self.ns)
    }

    /// Waits until the condition `Ready` of a pooled host has this reason.
    pub async fn host_is(&self, name: &str, reason: &str) -> PooledRemoteMachine {
        let end = Instant::now() + Duration::from_mins(1);
        loop {
            let host = self.hosts().get(name).await.unwrap();
            let conditions = host.status.clone().unwrap_or_default().conditions;
            if conditions.iter().any(|condition| condition.type_ == "Ready" && condition.reason == reason) {
                return host;
            }
            assert!(Instant::now() < end, "waited for {reason} of {name}: {:?}", host.status);
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    }

    pub async fn annotate_host(&self, name: &str, key: &str, value: &str) {
        let patch = json!({"metadata": {"annotations": {key: value}}});
        self.hosts().patch(name, &PatchParams::default(), &Patch::Merge(&patch)).await.unwrap();
    }

    pub async fn faulty_manager(&self, faults: &FaultHandle) -> Client {
        self.bed.faulty_client(MANAGER, &["system:masters"], faults).await.unwrap()
    }

    pub fn remotes(&self) -> Api<RemoteMachine> {
        Api::namespaced(self.client.clone(), self.ns)
    }

    /// Status, reason and message of a condition.
    pub async fn condition(&self, name: &str, type_: &str) -> Option<(String, String, String)> {
        let remote = self.remotes().get_opt(name).await.unwrap()?;
        let condition = remote.status?.conditions.into_iter().find(|condition| condition.type_ == type_)?;
        Some((condition.status, condition.reason, condition.message))
    }

    pub async fn wait_for(&self, name: &str, type_: &str, status: &str, reason: &str) -> String {
        let end = Instant::now() + Duration::from_mins(1);
        loop {
            let observed = self.condition(name, type_).await;
            if let Some((is, why, message)) = &observed
                && (is.as_str(), why.as_str()) == (status, reason)
            {
                return message.clone();
            }
            assert!(
                Instant::now() < end,
                "waited for {type_}={status}/{reason} of {name}, it is {observed:?}"
            );
            tokio::time::sleep(Duration::from_millis(200)).await;
        }
    }

    pub async fn ready(&self, name: &str) {
        self.wait_for(name, "Ready", "True", "InfoReported").await;
    }

    pub async fn annotate(&self, name: &str, key: &str, value: &str) {
        let patch = json!({"metadata": {"annotations": {key: value}}});
        self.remotes().patch(name, &PatchParams::default(), &Patch::Merge(&patch)).await.unwrap();
    }

    pub async fn delete(&self, name: &str) {
        self.remotes().delete(name, &DeleteParams::default()).await.unwrap();
    }

    pub async fn gone(&self, name: &str) {
        let end = Instant::now() + Duration::from_mins(1);
        while self.remotes().get_opt(name).await.unwrap().is_some() {
            assert!(
                Instant::now() < end,
                "{name} is still there: {:?}",
                self.condition(name, "Deleting").await
            );
            tokio::time::sleep(Duration::from_millis(200)).await;
        }
    }

    /// The requests of the manager from now on, without watches and lists.
    pub async fn requests(&self, during: Duration) -> Vec<String> {
        let before = self.bed.audit().unwrap().len();
        tokio::time::sleep(during).await;
        let all = self.bed.audit().unwrap();
        all[before..]
            .iter()
            .filter(|entry| entry.user == MANAGER && entry.verb != "watch" && entry.verb != "list")
            .map(|entry| format!("{} {} {}", entry.verb, entry.resource, entry.name))
            .collect()
    }

    pub async fn events(&self) -> String {
        let api: Api<k8s_openapi::api::events::v1::Event> = Api::namespaced(self.client.clone(), self.ns);
        let events = api.list(&ListParams::default()).await.unwrap();
        let lines = events.items.into_iter().map(|event| {
            format!("{} {}\n", event.reason.unwrap_or_default(), event.note.unwrap_or_default())
        });
        lines.collect()
    }
}

pub fn join() -> Vec<&'static str> {
    vec![
        "/usr/local/bin/k0s install worker --token-file /etc/k0s.token",
        "/usr/local/bin/k0s start",
        SENTINEL,
    ]
}
