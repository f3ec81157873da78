//! The parts of a cluster, each below the one that it belongs to.

use api::reasons::worker_config::data_secret_available::LEGACY_JINJA;
use api::time_to_live::{TimeToLive, is_protected};
use cluster_api::names::{LABEL_CONTROL_PLANE, LABEL_DEPLOYMENT_NAME, LABEL_POOL_NAME};
use jiff::Timestamp;
use serde::Serialize;
use serde_json::{Value, from_value, json};

use super::gather::{Gathered, Index};
use super::rank::Rank;
use super::why::{self, Finding};
use super::{causes, nodes, pods};
use crate::object::{condition, is_deleting, label, name, text};

/// All that `describe` says.
#[derive(Debug, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Report {
    pub cluster: Part,
    /// The end of its time to live.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub deleted_at: Option<Timestamp>,
    /// Whether the cluster is made from a ClusterClass.
    #[serde(skip)]
    pub has_class: bool,
    /// Why parts may be missing.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub unreadable: Vec<String>,
}

#[derive(Debug, Default, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Part {
    pub api_version: String,
    pub kind: String,
    pub name: String,
    pub state: String,
    /// The kind and name of the part at which a finding of this one is told.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub same_as: Option<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub findings: Vec<Finding>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub parts: Vec<Part>,
}

impl Part {
    pub fn leaf(object: &Value, state: String, findings: impl IntoIterator<Item = Finding>) -> Self {
        Self {
            api_version: text(object, "/apiVersion").to_owned(),
            kind: text(object, "/kind").to_owned(),
            name: name(object).to_owned(),
            state,
            same_as: None,
            findings: findings.into_iter().collect(),
            parts: Vec::new(),
        }
    }

    /// An object that has conditions.
    fn new(object: &Value, parts: impl IntoIterator<Item = Self>) -> Self {
        let parts: Vec<_> = parts.into_iter().collect();
        let below: Vec<_> = parts.iter().flat_map(Self::all_findings).collect();
        let own = Self::leaf(object, state(object), why::of(object, &below));
        Self { parts, ..own }
    }

    /// The findings of this part and of all parts below it.
    pub fn all_findings(&self) -> Vec<&Finding> {
        self.findings.iter().chain(self.parts.iter().flat_map(Self::all_findings)).collect()
    }
}

pub fn of(gathered: &Gathered) -> Report {
    let mut deleted_at = None;
    let mut control_planes =
        ["K0sControlPlane", "K0smotronControlPlane"].into_iter().flat_map(|kind| gathered.of_kind(kind));
    let is_kept =
        control_planes.any(|it| from_value(it["metadata"].clone()).is_ok_and(|meta| is_protected(&meta)));
    let mut with_time_to_live = |mut part: Part, time_to_live: serde_json::Result<TimeToLive>| {
        match time_to_live.map(|it| if is_kept && it.is_limited() { TimeToLive::of_protected() } else { it })
        {
            Ok(TimeToLive::Until(end)) => deleted_at = Some(end),
            Ok(TimeToLive::Refused(reason, why)) => {
                part.findings.push(Finding::new(reason, &why, &Value::Null));
            }
            Ok(TimeToLive::Unlimited) | Err(_) => {}
        }
        part
    };
    let hosted = gathered.hosted.as_ref().map(|it| {
        let time_to_live = from_value(it["metadata"].clone()).map(|meta| TimeToLive::of_hosted(&meta));
        with_time_to_live(Part::new(it, pods::parts(gathered)), time_to_live)
    });
    let mut cluster = match &gathered.cluster {
        Some(it) => {
            let time_to_live = from_value(it.clone()).map(|cluster| TimeToLive::of_cluster(&cluster));
            with_time_to_live(cluster(gathered, it, hosted), time_to_live)
        }
        None => hosted.unwrap_or_else(|| {
            let hidden = json!({"apiVersion": "k0smotron.io/v1beta2", "kind": "Cluster", "metadata": {"name": gathered.hidden}});
            Part { parts: pods::parts(gathered).collect(), ..Part::leaf(&hidden, "only its pods are known".into(), []) }
        }),
    };
    causes::choose(&mut cluster);
    let cluster = super::backups::add(gathered, cluster);
    let has_class = gathered.cluster.as_ref().is_some_and(|it| it["spec"]["topology"].is_object());
    Report { cluster, deleted_at, has_class, unreadable: gathered.unreadable.clone() }
}

fn cluster(gathered: &Gathered, cluster: &Value, hosted: Option<Part>) -> Part {
    let index = gathered.index();
    let mut machines: Vec<_> = gathered.of_kind("Machine").collect();
    let mut take = |belongs: &dyn Fn(&Value) -> bool| {
        machines
            .extract_if(.., |it| belongs(it))
            .map(|it| machine(&index, it, gathered.now))
            .collect::<Vec<_>>()
    };
    let mut parts = Vec::new();
    match index.referred(&cluster["spec"]["controlPlaneRef"]) {
        Some(it) => {
            let controllers = take(&|machine| label(machine, LABEL_CONTROL_PLANE).is_some());
            let own = why::without_repeats(it, gathered.hosted.as_ref().unwrap_or(&Value::Null));
            parts.push(Part::new(&own, hosted.into_iter().chain(controllers)));
        }
        None => parts.extend(hosted),
    }
    parts.extend(index.referred(&cluster["spec"]["infrastructureRef"]).map(|it| Part::new(it, [])));
    for (kind, key) in [("MachineDeployment", LABEL_DEPLOYMENT_NAME), ("MachinePool", LABEL_POOL_NAME)] {
        for set in gathered.of_kind(kind) {
            parts.push(Part::new(set, take(&|machine| label(machine, key) == Some(name(set)))));
        }
    }
    parts.extend(take(&|_| true));
    let mut part = Part::new(cluster, parts);
    part.findings.extend(legacy_jinja(cluster, &part));
    part
}

/// Nothing waits until a host needs new data, which is often an urgent repair. So the annotation is reported before that.
fn legacy_jinja(cluster: &Value, part: &Part) -> Option<Finding> {
    let is_requested = from_value(cluster.clone()).is_ok_and(|it| api::legacy_jinja::is_requested(&it));
    let is_reported = part.all_findings().iter().any(|it| it.reason == LEGACY_JINJA.name);
    (is_requested && !is_reported)
        .then(|| Finding { rank: Rank::Remark, ..Finding::new(LEGACY_JINJA, "", &Value::Null) })
}

/// The Machine's config and its host are shown only if they have something to say.
fn machine(index: &Index, machine: &Value, now: Timestamp) -> Part {
    let references = [&machine["spec"]["bootstrap"]["configRef"], &machine["spec"]["infrastructureRef"]];
    let parts = references.into_iter().filter_map(|it| index.referred(it)).map(|it| Part::new(it, []));
    let mut part = Part::new(machine, parts.filter(|it| !it.findings.is_empty()));
    if let Some(cause) = nodes::without_network(machine, now) {
        part.findings.retain(|it| it.rank != Rank::Summary);
        part.findings.push(cause);
    }
    part
}

fn state(object: &Value) -> String {
    let (spec, status) = (&object["spec"], &object["status"]);
    let summary =
        ["Available", "Ready"].into_iter().find_map(|type_| {
            match condition(object, type_)["status"].as_str()? {
                "True" => Some(type_.to_owned()),
                _ => Some(format!("not {type_}")),
            }
        });
    let summary = match summary {
        _ if is_deleting(object) => Some("being deleted".to_owned()),
        _ if why::is_controller_without_node(object) => Some("healthy, without a Node".to_owned()),
        other => other,
    };
    let replicas = spec["replicas"]
        .as_i64()
        .map(|desired| format!("{} of {desired} Ready", status["readyReplicas"].as_i64().unwrap_or(0)));
    let version = [&status["version"], &spec["version"]]
        .into_iter()
        .filter_map(Value::as_str)
        .find(|it| !it.is_empty());
    let address = status["addresses"][0]["address"].as_str().or(spec["address"].as_str());
    let all = [summary.as_deref(), replicas.as_deref(), version, address];
    all.into_iter().flatten().collect::<Vec<_>>().join(", ")
}
