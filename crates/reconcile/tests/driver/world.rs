//! An API server, and processes that run controllers.

use std::time::Duration;

use anyhow::Result;
use k8s_openapi::api::core::v1::{ConfigMap, Namespace};
use kube::api::{Api, Patch, PatchParams, PostParams};
use kube::{Client, ResourceExt};
use reconcile::{Context, Metrics, Scope};
use serde_json::json;
use testbed::faults::FaultHandle;
use testbed::wait::Polling;
use testbed::{ControlPlaneOnly, Reusable};
use tokio_util::sync::CancellationToken;

use super::toy::{self, Toy, ToySpec};

/// A process. Dropping it is like killing it.
pub struct Process {
    pub context: Context,
    tasks: Vec<tokio::task::JoinHandle<()>>,
}

impl Process {
    pub fn new(client: Client, scope: Scope) -> Self {
        let stop = CancellationToken::new();
        let context = Context::new(client, scope, Metrics::new(), stop, Duration::from_secs(3));
        Self { context, tasks: Vec::new() }
    }

    /// Runs a controller in it.
    pub fn runs<F>(mut self, controller: impl FnOnce(Context) -> F) -> Self
    where
        F: Future<Output = ()> + Send + 'static,
    {
        self.tasks.push(tokio::spawn(controller(self.context.of_one_controller())));
        self
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.context.stop().cancel();
        self.tasks.iter().for_each(tokio::task::JoinHandle::abort);
    }
}

pub fn start(client: Client) -> Process {
    start_with(client, 5)
}

pub fn start_with(client: Client, concurrency: usize) -> Process {
    let process = Process::new(client, Scope::default());
    process.context.watch_clusters();
    process.runs(|context| toy::run(context, concurrency))
}

pub struct World {
    pub server: Reusable,
    pub admin: Client,
}

impl World {
    pub async fn new() -> Result<Self> {
        let _ = rustls::crypto::aws_lc_rs::default_provider().install_default();
        let start = async {
            let server = ControlPlaneOnly::start().await?;
            let toys = crd("toys", "Toy", "test.k0smotron.io", "v1");
            server.apply_crds(&[toys, crd("clusters", "Cluster", "cluster.x-k8s.io", "v1beta2")]).await?;
            Ok(server)
        };
        let server = Reusable::take("toys", Box::pin(start)).await?;
        let admin = server.client().await?;
        Ok(Self { server, admin })
    }

    pub async fn namespace(&self, name: &str) -> Result<()> {
        let namespace: Namespace = serde_json::from_value(json!({"metadata": {"name": name}}))?;
        Api::all(self.admin.clone()).create(&PostParams::default(), &namespace).await?;
        Ok(())
    }

    pub fn toys(&self, namespace: &str) -> Api<Toy> {
        Api::namespaced(self.admin.clone(), namespace)
    }

    pub fn config_maps(&self, namespace: &str) -> Api<ConfigMap> {
        Api::namespaced(self.admin.clone(), namespace)
    }

    pub async fn manager(&self, faults: &FaultHandle) -> Result<Client> {
        self.server.faulty_client("manager", &["system:masters"], faults).await
    }

    pub async fn names(&self, namespace: &str) -> Result<Vec<String>> {
        let list = self.config_maps(namespace).list(&kube::api::ListParams::default().labels("toy")).await?;
        Ok(list.iter().map(ResourceExt::name_any).collect())
    }

    pub async fn make(&self, namespace: &str, copies: usize) -> Result<()> {
        self.toys(namespace).create(&PostParams::default(), &Toy::new("t", ToySpec { copies })).await?;
        Ok(())
    }

    pub async fn scale(&self, namespace: &str, copies: usize) -> Result<()> {
        let patch = Patch::Merge(json!({"spec": {"copies": copies}}));
        self.toys(namespace).patch("t", &PatchParams::default(), &patch).await?;
        Ok(())
    }

    /// The messages of the events of a reason, and how often each was published.
    pub async fn events(&self, namespace: &str, reason: &str) -> Result<Vec<(String, i32)>> {
        let events: Api<k8s_openapi::api::events::v1::Event> = Api::namespaced(self.admin.clone(), namespace);
        let all = events.list(&kube::api::ListParams::default()).await?;
        let found = all.into_iter().filter(|event| event.reason.as_deref() == Some(reason));
        let times =
            |event: &k8s_openapi::api::events::v1::Event| event.series.as_ref().map_or(1, |s| s.count);
        Ok(found.map(|event| (event.note.clone().unwrap_or_default(), times(&event))).collect())
    }

    pub async fn until_status(&self, namespace: &str, copies: usize) -> Result<()> {
        eventually(|| async {
            let toy = self.toys(namespace).get_opt("t").await?;
            Ok(toy.and_then(|toy| toy.status).is_some_and(|status| status.copies == copies))
        })
        .await
    }
}

pub fn crd(plural: &str, kind: &str, group: &str, version: &str) -> serde_json::Value {
    json!({
        "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
        "metadata": {"name": format!("{plural}.{group}"), "annotations": {"api-approved.kubernetes.io": "unapproved, for a test"}},
        "spec": {"group": group, "scope": "Namespaced", "names": {"plural": plural, "singular": kind.to_lowercase(), "kind": kind, "listKind": format!("{kind}List")},
            "versions": [{"name": version, "served": true, "storage": true, "subresources": {"status": {}},
                "schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": true}}}]},
    })
}

/// Waits until something becomes true. The limit is far above the time that this takes.
pub async fn eventually<F: Future<Output = Result<bool>>>(what: impl Fn() -> F) -> Result<()> {
    Polling::of(Duration::from_secs(30)).until("the condition", what).await
}

/// Whether the manager sends no requests for a while, except for watches.
pub async fn quiet(faults: &FaultHandle) -> bool {
    let requests =
        || faults.requests().iter().filter(|((verb, _), _)| verb != "watch").map(|(_, n)| n).sum::<u64>();
    let before = requests();
    tokio::time::sleep(Duration::from_secs(2)).await;
    requests() == before
}
