//! Creates and watches hosted clusters of either implementation. Decoding all of each change would take CPU from what is measured.

use anyhow::{Context as _, Result};
use api::HostedCluster;
use futures::stream::BoxStream;
use futures::{StreamExt as _, future};
use kube::api::{ObjectMeta, PostParams};
use kube::runtime::WatchStreamExt as _;
use kube::runtime::watcher::{self, Event};
use kube::{Api, Client, Resource as _};
use serde::{Deserialize, Deserializer};
use serde_json::{Value, json};

/// The name, finalizers and conditions of a hosted cluster.
#[derive(Clone, Debug, Deserialize, kube::Resource)]
#[resource(inherit = "HostedCluster")]
pub struct Glance {
    #[serde(deserialize_with = "metadata")]
    metadata: ObjectMeta,
    #[serde(default)]
    status: Status,
}

#[derive(Clone, Debug, Default, Deserialize)]
struct Status {
    #[serde(default)]
    conditions: Vec<Condition>,
}

#[derive(Clone, Debug, Deserialize)]
struct Condition {
    r#type: String,
    status: String,
}

impl Glance {
    /// Whether the condition `Available` is True.
    pub fn is_available(&self) -> bool {
        self.status.conditions.iter().any(|it| it.r#type == "Available" && it.status == "True")
    }
}

fn metadata<'de, D: Deserializer<'de>>(from: D) -> Result<ObjectMeta, D::Error> {
    #[derive(Deserialize)]
    #[serde(rename_all = "camelCase")]
    struct Few {
        name: Option<String>,
        resource_version: Option<String>,
        finalizers: Option<Vec<String>>,
    }
    let Few { name, resource_version, finalizers } = Few::deserialize(from)?;
    Ok(ObjectMeta { name, resource_version, finalizers, ..ObjectMeta::default() })
}

/// Creates one with only these fields, so that each implementation fills in its own defaults.
pub async fn create(client: &Client, namespace: &str, name: &str, spec: &Value) -> Result<()> {
    let cluster = json!({"apiVersion": Glance::api_version(&()), "kind": "Cluster", "metadata": {"name": name}, "spec": spec});
    let path = kube::core::Request::new(Glance::url_path(&(), Some(namespace)));
    let request = path.create(&PostParams::default(), cluster.to_string().into_bytes())?;
    client.request_text(request).await.map(drop).with_context(|| format!("create the cluster {name}"))
}

/// Their changes. A watch that fails, as it may on a saturated API server, starts again.
pub fn watch(api: Api<Glance>) -> BoxStream<'static, Event<Glance>> {
    let events = watcher::watcher(api, watcher::Config::default()).default_backoff();
    let logged = |event: Result<_, watcher::Error>| {
        event.inspect_err(|error| eprintln!("bench: watch clusters: {error}")).ok()
    };
    events.filter_map(move |event| future::ready(logged(event))).boxed()
}
