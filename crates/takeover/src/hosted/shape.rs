//! Whether the StatefulSets of a cluster are as Go leaves them, and at rest (T-2).

use std::collections::BTreeMap;
use std::fmt;

use api::HostedControlPlaneSpec;
use api::defaults::Backend;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::list;

/// What matters of a StatefulSet that Go may have created.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct StatefulSetShape {
    pub name: String,
    /// The StatefulSet's selector, which has all labels of the Cluster. Like the next two fields, it cannot change.
    pub selector: BTreeMap<String, String>,
    /// `spec.serviceName`.
    pub service_name: String,
    /// `spec.podManagementPolicy`.
    pub pod_management: String,
    /// The StatefulSet's pod template has a shape that we know from Go.
    pub has_go_template: bool,
    /// The StatefulSet's pods have a volume for NATS.
    pub has_nats: bool,
    /// Kubernetes deletes the PVCs of pods that it scales away.
    pub deletes_when_scaled: bool,
    /// Kubernetes replaces its pods when the template changes.
    pub rolls_itself: bool,
    /// The StatefulSet is replacing its pods, or may be about to.
    pub is_rolling: bool,
}

impl StatefulSetShape {
    /// Reads the members `spec` and `status` of `body`.
    pub fn of(name: &str, generation: Option<i64>, body: &Value) -> Self {
        let (spec, status) = (&body["spec"], &body["status"]);
        let text = |field: &str| spec[field].as_str().unwrap_or_default().to_owned();
        let count = |field: &str| status[field].as_i64().unwrap_or_default();
        let rolls_itself = spec["updateStrategy"]["type"] != "OnDelete";
        let is_behind = status["observedGeneration"].as_i64() != generation
            || status["currentRevision"] != status["updateRevision"]
            || count("updatedReplicas") < count("replicas");
        Self {
            name: name.to_owned(),
            selector: BTreeMap::deserialize(&spec["selector"]["matchLabels"]).unwrap_or_default(),
            service_name: text("serviceName"),
            pod_management: text("podManagementPolicy"),
            has_go_template: spec["selector"]["matchExpressions"].is_null()
                && (is_control_plane(spec) || is_etcd(spec)),
            deletes_when_scaled: spec["persistentVolumeClaimRetentionPolicy"]["whenScaled"] == "Delete",
            has_nats: has_claim(spec, "nats-data"),
            rolls_itself,
            is_rolling: rolls_itself && is_behind,
        }
    }
}

fn has_claim(spec: &Value, name: &str) -> bool {
    list(&spec["volumeClaimTemplates"]).any(|claim| claim["metadata"]["name"] == name)
}

/// Our pods would not find data that is mounted in any other way.
fn mounts(pod: &Value, container: &str, path: &str) -> bool {
    let containers = list(&pod["containers"]).filter(|it| it["name"] == container);
    containers.flat_map(|it| list(&it["volumeMounts"])).any(|mount| {
        mount["mountPath"].as_str().is_some_and(|it| it.trim_end_matches('/') == path)
            && mount["subPath"].is_null()
    })
}

fn is_control_plane(spec: &Value) -> bool {
    let pod = &spec["template"]["spec"];
    let mut maps = list(&pod["volumes"]).filter_map(|volume| volume["configMap"]["name"].as_str());
    mounts(pod, "controller", "/var/lib/k0s")
        && maps.any(|name| name.starts_with("kmc-entrypoint-"))
        && list(&pod["volumes"]).all(|volume| volume["name"] != "k0s-config")
}

fn is_etcd(spec: &Value) -> bool {
    let pod = &spec["template"]["spec"];
    mounts(pod, "etcd", "/var/lib/k0s/etcd")
        && has_claim(spec, "etcd-data")
        && list(&pod["volumes"]).all(|volume| volume["name"] != "members")
}

/// Why a cluster is not taken over. As text it names cause and remedy.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TakeOverBlocker {
    /// The control plane has no StatefulSet.
    Unfinished,
    /// The StatefulSet of this name is of a release that is too old, or was changed beyond recognition.
    UnknownShape(String),
    /// The pods use this storage, and the spec names another.
    OtherStorage(&'static str),
    /// The StatefulSet of this name is replacing its pods.
    Rollout(String),
}

impl fmt::Display for TakeOverBlocker {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unfinished => f.write_str(
                "the control plane has no StatefulSet; let the Go implementation finish the cluster, or delete it",
            ),
            Self::UnknownShape(set) => write!(
                f,
                "StatefulSet {set} has a shape that k0smotron 1.10 to 2.1 does not create; upgrade an older release \
                 to one of these first, and undo changes to the data volume or the entrypoint"
            ),
            Self::OtherStorage(found) => write!(
                f,
                "the StatefulSets are those of storage {found}; correct spec.storage under the Go implementation, or \
                 delete a StatefulSet of etcd that is no longer used"
            ),
            Self::Rollout(set) => write!(
                f,
                "StatefulSet {set} is replacing its pods; wait for that, or if it is stuck, repair it under the Go \
                 implementation"
            ),
        }
    }
}

/// The first blocker. `is_ours` tells the StatefulSets that we manage already, whose shape does not matter.
pub fn blocker(
    spec: &HostedControlPlaneSpec,
    control_plane: Option<&StatefulSetShape>,
    etcd: Option<&StatefulSetShape>,
    is_ours: impl Fn(&StatefulSetShape) -> bool,
) -> Option<TakeOverBlocker> {
    let sets = || control_plane.into_iter().chain(etcd).filter(|set| !is_ours(set));
    if let Some(set) = sets().find(|set| !set.has_go_template) {
        return Some(TakeOverBlocker::UnknownShape(set.name.clone()));
    }
    let Some(control_plane) = control_plane else { return Some(TakeOverBlocker::Unfinished) };
    let (found, fits) = match (etcd, control_plane.has_nats) {
        (Some(_), _) => ("etcd", spec.backend() == Backend::Members),
        (None, true) => ("nats", spec.backend() == Backend::Nats),
        (None, false) => ("kine", matches!(spec.backend(), Backend::Sqlite | Backend::DataSource)),
    };
    if !fits {
        return Some(TakeOverBlocker::OtherStorage(found));
    }
    sets().find(|set| set.is_rolling).map(|set| TakeOverBlocker::Rollout(set.name.clone()))
}
