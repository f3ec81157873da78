//! The Plan of autopilot and its signals: what is read of them, and the writes that begin and end an update.

use jiff::Timestamp;
use k0s::{PLAN_NAME, PlanFact, Signal, WorkerFact};
use kube::api::{GetParams, PostParams};
use kube::core::Request;
use serde::de::IgnoredAny;
use serde::{Deserialize, Deserializer};
use serde_json::Value;

use super::leave::delete;
use super::objects::{Kind, Metadata, Node, Text};
use crate::cluster::WorkloadCluster;
use crate::reach::Reach;

/// So many controllers and so many workers of a Plan are read (H-62). No cluster has more controllers.
pub const MOST_TARGETS: usize = 32;
/// More than any Plan or Node needs.
const LARGEST_OBJECT: usize = 512 << 10;

#[derive(Clone, Deserialize)]
pub(super) struct Plan {
    pub(super) metadata: Metadata,
    #[serde(default)]
    spec: Spec,
    #[serde(default)]
    status: Status,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default)]
struct Spec {
    id: Text,
    timestamp: Text,
    commands: Vec<Command<Targets>>,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default)]
struct Status {
    state: Text,
    commands: Vec<Command<Progress>>,
}

#[derive(Clone, Deserialize)]
struct Command<T> {
    #[serde(default)]
    description: Text,
    k0supdate: Option<T>,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default)]
struct Targets {
    targets: Roles,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default)]
struct Roles {
    controllers: Role,
    workers: Role,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default)]
struct Role {
    discovery: Discovery,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default)]
struct Discovery {
    r#static: Option<Listed>,
    selector: Option<IgnoredAny>,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default)]
struct Listed {
    nodes: Vec<Text>,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default)]
struct Progress {
    controllers: Vec<Target>,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default)]
struct Target {
    name: Text,
    state: Text,
}

impl From<Plan> for PlanFact {
    fn from(Plan { metadata, spec, status }: Plan) -> Self {
        let roles = || spec.commands.iter().filter_map(|it| Some(&it.k0supdate.as_ref()?.targets));
        let mut discoveries = roles().map(|it| &it.controllers.discovery);
        let workers =
            roles().filter_map(|it| it.workers.discovery.r#static.as_ref()).flat_map(|it| &it.nodes);
        let targets =
            status.commands.iter().filter_map(|it| it.k0supdate.as_ref()).flat_map(|it| &it.controllers);
        let description = status.commands.iter().map(|it| &it.description.0).find(|text| !text.is_empty());
        Self {
            uid: metadata.uid.0,
            id: spec.id.0,
            started: spec
                .timestamp
                .0
                .parse()
                .ok()
                .and_then(|it| Timestamp::from_second(it).ok())
                .unwrap_or_default(),
            digest: metadata.annotations.update_digest.0,
            attempt: metadata.annotations.update_attempt.0.parse().unwrap_or_default(),
            state: status.state.0,
            description: description.cloned().unwrap_or_default(),
            targets_controllers: discoveries.any(|it| it.r#static.is_some() || it.selector.is_some()),
            controllers: targets
                .take(MOST_TARGETS)
                .map(|it| (it.name.0.clone(), it.state.0.clone()))
                .collect(),
            workers: workers.take(MOST_TARGETS).map(|name| name.0.clone()).collect(),
        }
    }
}

/// Reads the annotation of a ControlNode or a Node. Autopilot ignores one that it cannot read.
pub(super) fn signal<'de, D: Deserializer<'de>>(from: D) -> Result<Option<Signal>, D::Error> {
    let data: Value = serde_json::from_str(&String::deserialize(from)?).unwrap_or_default();
    let text = |path| Text::deserialize(data.pointer(path)?).ok().map(|text| text.0);
    let at = text("/status/timestamp").or_else(|| text("/created")).and_then(|time| time.parse().ok());
    Ok(text("/command/k0supdate/version").map(|version| Signal {
        plan: text("/planId").unwrap_or_default(),
        version,
        status: text("/status/status").unwrap_or_default(),
        at: at.unwrap_or_default(),
    }))
}

impl WorkloadCluster {
    /// The Plan, if there is one.
    pub async fn plan(&self) -> Reach<Option<PlanFact>> {
        let found = self.ask("read the Plan of autopilot", |client| get::<Plan>(client, PLAN_NAME));
        found.await.map(|plan| plan.map(PlanFact::from))
    }

    /// The worker with this Node, if that exists.
    pub async fn worker(&self, node: &str) -> Reach<Option<WorkerFact>> {
        let found = self.ask("read a node", |client| get::<Node>(client, node));
        found.await.map(|node| node.map(WorkerFact::from))
    }

    /// Creates the Plan. That fails if there is one.
    pub async fn create_plan(&self, plan: &Value) -> Reach<()> {
        self.ask("create the Plan of autopilot", |client| async move {
            let request =
                Request::new(Plan::PATH).create(&PostParams::default(), plan.to_string().into_bytes());
            client.request_text(request.map_err(kube::Error::BuildRequest)?).await.map(drop)
        })
        .await
    }

    /// Deletes the Plan that was observed, if there was one and it is not gone.
    pub async fn delete_plan(&self, plan: Option<&PlanFact>) -> Reach<()> {
        let Some(plan) = plan else { return Reach::Yes(()) };
        self.ask("delete the Plan of autopilot", |client| delete::<Plan>(client, PLAN_NAME, &plan.uid)).await
    }
}

async fn get<K: Kind>(client: kube::Client, name: &str) -> kube::Result<Option<K>> {
    let request = Request::new(K::PATH).get(name, &GetParams::default());
    match client.request_text(request.map_err(kube::Error::BuildRequest)?).await {
        Err(kube::Error::Api(status)) if status.code == 404 => Ok(None),
        // Lists of empty items need a hundred times their size when they are decoded.
        Ok(text) if text.len() > LARGEST_OBJECT => {
            Err(kube::Error::Service("the object is larger than 512 KiB".into()))
        }
        text => serde_json::from_str(&text?).map_err(kube::Error::SerdeError),
    }
}
