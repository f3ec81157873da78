//! The fields that are read of each kind. Whoever administers a workload cluster can write anything there, so all texts
//! are shortened (H-62).

use jiff::Timestamp;
use k0s::{ControlNodeFact, MemberFact, Signal, WorkerFact};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Deserializer};

use super::autopilot::{self, Plan};
use crate::messages::one_line;

/// k0s reports two addresses of a controller.
const MOST_ADDRESSES: usize = 8;

/// The label `app.kubernetes.io/managed-by` of the EtcdMembers that we create.
pub(super) const US: &str = "k0smotron";

/// A kind of the workload cluster.
pub(super) trait Kind: Clone + DeserializeOwned + Send + 'static {
    /// The path of its list.
    const PATH: &str;

    fn metadata(&self) -> &Metadata;

    /// An object that only finalizers keep counts as gone. Otherwise it would be deleted again and again.
    fn exists(&self) -> bool {
        self.metadata().deletion_timestamp.is_none()
    }
}

macro_rules! kind {
    ($kind:ty, $path:literal) => {
        impl Kind for $kind {
            const PATH: &str = $path;

            fn metadata(&self) -> &Metadata {
                &self.metadata
            }
        }
    };
}

kind!(ControlNode, "/apis/autopilot.k0sproject.io/v1beta2/controlnodes");
kind!(Plan, "/apis/autopilot.k0sproject.io/v1beta2/plans");
kind!(Node, "/api/v1/nodes");
kind!(Lease, "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases");
kind!(Crd, "/apis/apiextensions.k8s.io/v1/customresourcedefinitions");

impl Kind for EtcdMember {
    const PATH: &str = "/apis/etcd.k0sproject.io/v1beta1/etcdmembers";

    fn metadata(&self) -> &Metadata {
        &self.metadata
    }

    /// One that we have created only carries a request. If a controller takes it over, that resets `leave`.
    fn exists(&self) -> bool {
        let is_request =
            self.spec.leave && self.metadata.labels.managed_by.as_ref().is_some_and(|it| it.0 == US);
        self.metadata.deletion_timestamp.is_none() && !is_request
    }
}

/// A text of limited length.
#[derive(Clone, Default)]
pub(super) struct Text(pub(super) String);

impl<'de> Deserialize<'de> for Text {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        Ok(Self(one_line(&String::deserialize(from)?)))
    }
}

#[derive(Clone, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Metadata {
    pub(super) name: Text,
    pub(super) uid: Text,
    pub(super) resource_version: Text,
    pub(super) creation_timestamp: Option<Timestamp>,
    deletion_timestamp: Option<Timestamp>,
    #[serde(default)]
    labels: Labels,
    #[serde(default)]
    pub(super) annotations: Annotations,
}

#[derive(Clone, Default, Deserialize)]
struct Labels {
    #[serde(rename = "k0s.k0sproject.io/shutdown")]
    shutdown: Option<Text>,
    #[serde(rename = "k0s.k0sproject.io/controller-lease")]
    lease: Option<Text>,
    #[serde(rename = "k0s.k0sproject.io/shutdown-on-leave")]
    holder: Option<Text>,
    #[serde(rename = "app.kubernetes.io/managed-by")]
    managed_by: Option<Text>,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default)]
pub(super) struct Annotations {
    #[serde(rename = "k0smotron.io/leave")]
    leave: Option<Text>,
    #[serde(rename = "k0sproject.io/autopilot-signal-data", deserialize_with = "autopilot::signal")]
    signal: Option<Signal>,
    #[serde(rename = "k0smotron.io/update-digest")]
    pub(super) update_digest: Text,
    #[serde(rename = "k0smotron.io/update-attempt")]
    pub(super) update_attempt: Text,
}

#[derive(Clone, Deserialize)]
pub(super) struct EtcdMember {
    pub(super) metadata: Metadata,
    #[serde(default)]
    spec: MemberSpec,
    #[serde(default)]
    status: MemberStatus,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default)]
struct MemberSpec {
    leave: bool,
}

#[derive(Clone, Default, Deserialize)]
#[serde(rename_all = "camelCase", default)]
struct MemberStatus {
    peer_address: Text,
    message: Text,
    conditions: Vec<Condition>,
}

#[derive(Clone, Deserialize)]
struct Condition {
    r#type: Text,
    status: Text,
}

impl From<EtcdMember> for MemberFact {
    fn from(EtcdMember { metadata, spec, status }: EtcdMember) -> Self {
        let joined = status.conditions.iter().find(|condition| condition.r#type.0 == "Joined");
        let value = |label: Option<Text>| label.map(|text| text.0).filter(|text| !text.is_empty());
        Self {
            name: metadata.name.0,
            uid: metadata.uid.0,
            peer_address: status.peer_address.0,
            joined: match joined.map(|condition| condition.status.0.as_str()) {
                Some("True") => Some(true),
                Some("False") => Some(false),
                _ => None,
            },
            leave: spec.leave,
            stopping: metadata.labels.shutdown.is_some(),
            lease: value(metadata.labels.lease),
            holder: value(metadata.labels.holder),
            message: status.message.0,
        }
    }
}

#[derive(Clone, Deserialize)]
pub(super) struct ControlNode {
    metadata: Metadata,
    #[serde(default)]
    status: ControlNodeStatus,
}

#[derive(Clone, Default, Deserialize)]
#[serde(rename_all = "camelCase", default)]
struct ControlNodeStatus {
    addresses: Vec<Address>,
    k0s_version: Text,
}

#[derive(Clone, Deserialize)]
struct Address {
    address: Text,
}

impl From<ControlNode> for ControlNodeFact {
    fn from(ControlNode { metadata, status }: ControlNode) -> Self {
        Self {
            name: metadata.name.0,
            uid: metadata.uid.0,
            addresses: status
                .addresses
                .iter()
                .take(MOST_ADDRESSES)
                .map(|one| one.address.0.clone())
                .collect(),
            version: status.k0s_version.0,
            leave: metadata.annotations.leave.is_some_and(|value| value.0 == "true"),
            signal: metadata.annotations.signal,
        }
    }
}

#[derive(Clone, Deserialize)]
pub(super) struct Node {
    metadata: Metadata,
    #[serde(default)]
    spec: NodeSpec,
    #[serde(default)]
    status: NodeStatus,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default)]
struct NodeSpec {
    unschedulable: bool,
}

#[derive(Clone, Default, Deserialize)]
#[serde(rename_all = "camelCase", default)]
struct NodeStatus {
    conditions: Vec<Condition>,
    node_info: NodeInfo,
}

#[derive(Clone, Default, Deserialize)]
#[serde(rename_all = "camelCase", default)]
struct NodeInfo {
    architecture: Text,
    kubelet_version: Text,
}

impl From<Node> for WorkerFact {
    fn from(Node { metadata, spec, status }: Node) -> Self {
        Self {
            kubelet: status.node_info.kubelet_version.0,
            architecture: status.node_info.architecture.0,
            ready: status.conditions.iter().any(|it| it.r#type.0 == "Ready" && it.status.0 == "True"),
            cordoned: spec.unschedulable,
            signal: metadata.annotations.signal,
        }
    }
}

#[derive(Clone, Deserialize)]
pub(super) struct Lease {
    pub(super) metadata: Metadata,
    #[serde(default)]
    pub(super) spec: LeaseSpec,
}

#[derive(Clone, Default, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub(super) struct LeaseSpec {
    pub(super) holder_identity: Text,
    pub(super) renew_time: Option<Text>,
}

impl Lease {
    /// Most leases in the namespace are those of kubelets.
    pub(super) fn is_of_controller(&self) -> bool {
        let name = &self.metadata.name.0;
        name.starts_with(k0s::CONTROLLER_LEASE_PREFIX) || name == k0s::LEADER_LEASE
    }
}

#[derive(Clone, Deserialize)]
pub(super) struct Crd {
    metadata: Metadata,
}
