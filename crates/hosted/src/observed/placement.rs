//! The nodes on which the pods of a cluster run.

use std::collections::BTreeMap;

use api::hosted::PodUser;
use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use super::facts::{Object, PodFact};

/// The nodes of a cluster's pods; empty if the nodes cannot be read.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Placement {
    /// The nodes with pods of this cluster, by name.
    pub hosts: BTreeMap<String, Host>,
    /// How many nodes there are in all.
    pub nodes: usize,
    /// How many of them are not Ready.
    pub down: usize,
    /// Since when at least half of them have been Ready.
    pub most_ready_since: Option<Timestamp>,
    /// The nodes are in more than one zone.
    pub has_zones: bool,
    /// The PVCs of etcd that no pod can mount any more, each with the node to which it is tied.
    pub stranded_claims: BTreeMap<String, String>,
    /// The pods whose volumes are tied to one of several nodes, in a cluster that is meant to have one copy of its data.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub local_data: BTreeMap<String, LocalData>,
    /// The user of restricted pods in their namespace, if that has been read. It does not depend on the nodes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub user: Option<PodUser>,
    /// The namespace of the pods is known to enforce the Pod Security level `restricted`.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub refuses_root: bool,
    /// What is known of a new image on one of the nodes. It does not depend on reading them either.
    #[serde(skip)]
    pub image_check: ImageCheckFacts,
}

/// The node that a volume cannot leave.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct LocalData {
    /// The name of the node.
    pub node: String,
    /// The node is cordoned, which is all that a drain shows.
    pub is_draining: bool,
    /// Another node takes new pods.
    pub has_alternative: bool,
}

/// The label or field by which a volume names its node, and the value.
pub type Tie = (String, String);

/// The trials of new images (H-141).
#[derive(Clone, Debug, Default)]
pub struct ImageCheckFacts {
    /// The pods that try the images.
    pub pods: Vec<Object<PodFact>>,
    /// Why a quota or a policy refuses the pod that is due.
    pub refusal: Option<String>,
    /// The index of its variant that the namespace admits.
    pub variant: usize,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Host {
    /// Since when it has not been Ready.
    pub down_since: Option<Timestamp>,
    /// Since when it has been Ready.
    pub ready_since: Option<Timestamp>,
    /// A cordoned node takes no new pods.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_cordoned: bool,
    pub zone: Option<String>,
}

impl Placement {
    /// The node of a pod.
    pub fn host(&self, pod: &Object<PodFact>) -> Option<&Host> {
        self.hosts.get(pod.fact.node.as_ref()?)
    }

    /// Since when a pod has been out of service together with its node.
    pub fn stranded_since(&self, pod: &Object<PodFact>) -> Option<Timestamp> {
        self.host(pod)?.down_since.filter(|_| pod.deleting || pod.fact.ready_since.is_none())
    }

    /// The others among these pods. Only their state says anything about a pod template.
    pub fn reachable<'a>(&self, pods: &'a [Object<PodFact>]) -> Vec<&'a Object<PodFact>> {
        pods.iter().filter(|pod| self.stranded_since(pod).is_none()).collect()
    }
}
