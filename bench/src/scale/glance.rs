//! Creates and watches hosted clusters of either implementation. Decoding all of each change would take CPU from what is measured.

use std::fmt::Debug;

use anyhow::{Context as _, Result};
use api::HostedCluster;
use api::K0smotronControlPlane;
use futures::stream::BoxStream;
use futures::{StreamExt as _, future};
use kube::api::{ObjectMeta, PostParams};
use kube::runtime::WatchStreamExt as _;
use kube::runtime::watcher::{self, Event};
use kube::{Api, Client, Resource};
use serde::de::DeserializeOwned;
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

/// The same of a K0smotronControlPlane.
#[derive(Clone, Debug, Deserialize, kube::Resource)]
#[resource(inherit = "K0smotronControlPlane")]
pub struct ControlPlane {
    #[serde(deserialize_with = "metadata")]
    metadata: ObjectMeta,
    #[serde(default)]
    status: Status,
}

impl From<ControlPlane> for Glance {
    fn from(ControlPlane { metadata, status }: ControlPlane) -> Self {
        Self { metadata, status }
    }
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
    post::<Glance>(client, namespace, &json!({"name": name}), spec).await.map(drop)
}

/// Creates an object of any kind, and returns the answer undecoded.
pub async fn post<K: Resource<DynamicType = ()>>(
    client: &Client,
    namespace: &str,
    metadata: &Value,
    spec: &Value,
) -> Result<String> {
    let kind = K::kind(&());
    let object = json!({"apiVersion": K::api_version(&()), "kind": kind, "metadata": metadata, "spec": spec});
    let path = kube::core::Request::new(K::url_path(&(), Some(namespace)));
    let request = path.create(&PostParams::default(), object.to_string().into_bytes())?;
    client.request_text(request).await.with_context(|| format!("create the {kind} {}", metadata["name"]))
}

/// Their changes. A watch that fails, as it may on a saturated API server, starts again.
pub fn watch<K>(api: Api<K>) -> BoxStream<'static, Event<Glance>>
where
    K: Resource + Into<Glance> + Clone + Debug + DeserializeOwned + Send + 'static,
{
    let events = watcher::watcher(api, watcher::Config::default()).default_backoff();
    let logged = |event: Result<_, watcher::Error>| {
        event.inspect_err(|error| eprintln!("bench: watch clusters: {error}")).ok()
    };
    let glance = |event: Event<K>| match event {
        Event::Init => Event::Init,
        Event::InitApply(it) => Event::InitApply(it.into()),
        Event::InitDone => Event::InitDone,
        Event::Apply(it) => Event::Apply(it.into()),
        Event::Delete(it) => Event::Delete(it.into()),
    };
    events.filter_map(move |event| future::ready(logged(event))).map(glance).boxed()
}
