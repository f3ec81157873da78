//! The Machine of Cluster API.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, Time};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{GROUP, VERSION, conditions, names, reference::ContractVersionedObjectReference};

crate::kind! {
    /// A Machine of Cluster API.
    Machine { group: GROUP, version: VERSION, kind: "Machine", plural: "machines", spec: MachineSpec, status: MachineStatus }
}

/// Desired state of a Machine. It is also the spec in the template of MachineSets, MachineDeployments and
/// MachinePools.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", default)]
pub struct MachineSpec {
    /// The Cluster that the Machine belongs to.
    pub cluster_name: String,
    /// How the host becomes a node.
    pub bootstrap: Bootstrap,
    /// The infrastructure machine object.
    pub infrastructure_ref: ContractVersionedObjectReference,
    /// The Kubernetes version, with a leading `v`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub version: Option<String>,
    /// The provider ID of the host, which its Node has too.
    #[serde(rename = "providerID", skip_serializing_if = "Option::is_none")]
    pub provider_id: Option<String>,
    /// The failure domain in which the host should be.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub failure_domain: Option<String>,
    /// Time limits for the deletion.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub deletion: Option<MachineDeletionSpec>,
    /// Further conditions that count for the condition `Ready`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub readiness_gates: Vec<ReadinessGate>,
    /// Taints that Cluster API puts on the Node.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub taints: Vec<MachineTaint>,
}

/// How a host becomes a node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Bootstrap {
    /// The bootstrap config object; absent if the user supplies the data.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub config_ref: Option<ContractVersionedObjectReference>,
    /// The Secret with the bootstrap data, once it exists.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub data_secret_name: Option<String>,
}

/// Time limits for the deletion of a Machine, in seconds; 0 or absent means no limit.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct MachineDeletionSpec {
    /// For draining the Node.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0))]
    pub node_drain_timeout_seconds: Option<i32>,
    /// For detaching its volumes.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0))]
    pub node_volume_detach_timeout_seconds: Option<i32>,
    /// For deleting the Node object.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0))]
    pub node_deletion_timeout_seconds: Option<i32>,
}

/// A condition of a Machine that counts for its condition `Ready`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ReadinessGate {
    /// The type of the condition.
    #[schemars(length(min = 1, max = 316))]
    pub condition_type: String,
    /// Whether the condition must be true (`Positive`, the default) or false (`Negative`).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("enum" = ["Positive", "Negative"]))]
    pub polarity: Option<String>,
}

/// A taint that Cluster API puts on the Node of a Machine.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
pub struct MachineTaint {
    /// The key of the taint.
    #[schemars(length(min = 1, max = 317))]
    pub key: String,
    /// Its value.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 63))]
    pub value: Option<String>,
    /// Its effect on pods that do not tolerate it.
    #[schemars(extend("enum" = ["NoSchedule", "PreferNoSchedule", "NoExecute"]))]
    pub effect: String,
    /// Whether the taint is kept on the Node (`Always`) or added only once (`OnInitialization`).
    #[schemars(extend("enum" = ["Always", "OnInitialization"]))]
    pub propagation: String,
}

/// Observed state of a Machine.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", default)]
pub struct MachineStatus {
    /// Conditions of the Machine. Some are written by Cluster API, others by the control plane provider.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub conditions: Vec<Condition>,
    /// Steps of the initial provisioning that are complete.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub initialization: Option<MachineInitialization>,
    /// The Node of the host.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub node_ref: Option<NodeReference>,
    /// Information about the host, copied from the Node.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub node_info: Option<NodeInfo>,
    /// Addresses of the host, copied from the infrastructure machine.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub addresses: Vec<MachineAddress>,
    /// The state in one word, for users.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub phase: Option<String>,
    /// The failure domain in which the host is.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub failure_domain: Option<String>,
    /// The `metadata.generation` that Cluster API has processed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub observed_generation: Option<i64>,
    /// What clients of v1beta1 read.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub deprecated: Option<MachineDeprecated>,
}

/// Parts of the status that belong to former versions of the API.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(default)]
pub struct MachineDeprecated {
    /// The status fields of v1beta1.
    pub v1beta1: MachineDeprecatedV1Beta1,
}

/// The status of a Machine in v1beta1.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(default)]
pub struct MachineDeprecatedV1Beta1 {
    /// The v1beta1 conditions, which have other fields than those of v1beta2.
    pub conditions: Vec<serde_json::Value>,
}

/// Steps of the initial provisioning of a Machine. Once true, they stay true.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", default)]
pub struct MachineInitialization {
    /// The infrastructure machine reported that it is provisioned.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub infrastructure_provisioned: Option<bool>,
    /// The bootstrap config reported that its data exists.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub bootstrap_data_secret_created: Option<bool>,
}

/// A reference to the Node of a Machine.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(default)]
pub struct NodeReference {
    pub name: String,
}

/// Information about a host from its Node; only the fields that the providers use.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", default)]
pub struct NodeInfo {
    /// The version of its kubelet.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kubelet_version: Option<String>,
}

/// An address of a host.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord, Deserialize, Serialize)]
#[serde(default)]
pub struct MachineAddress {
    /// `Hostname`, `ExternalIP`, `InternalIP`, `ExternalDNS` or `InternalDNS`.
    #[serde(rename = "type")]
    pub type_: String,
    pub address: String,
}

impl Machine {
    /// The Secret with the bootstrap data, if it is set.
    pub fn data_secret_name(&self) -> Option<&str> {
        self.spec.bootstrap.data_secret_name.as_deref().filter(|name| !name.is_empty())
    }

    /// The name of the Node, if the host has joined.
    pub fn node_name(&self) -> Option<&str> {
        let name = self.status.as_ref()?.node_ref.as_ref()?.name.as_str();
        (!name.is_empty()).then_some(name)
    }

    /// The version that the kubelet of its Node reports.
    pub fn kubelet_version(&self) -> Option<&str> {
        self.status.as_ref()?.node_info.as_ref()?.kubelet_version.as_deref().filter(|text| !text.is_empty())
    }

    /// Since when Cluster API has been updating it in place.
    pub fn updating_since(&self) -> Option<&Time> {
        let updating = conditions::find(self.conditions(), "Updating")?;
        (updating.status == "True").then_some(&updating.last_transition_time)
    }

    /// Whether the Machine belongs to a control plane: it has the label, with any value.
    pub fn is_control_plane(&self) -> bool {
        self.metadata.labels.as_ref().is_some_and(|labels| labels.contains_key(names::LABEL_CONTROL_PLANE))
    }

    pub fn conditions(&self) -> &[Condition] {
        self.status.as_ref().map_or(&[], |status| &status.conditions)
    }

    /// The addresses of its host.
    pub fn addresses(&self) -> &[MachineAddress] {
        self.status.as_ref().map_or(&[], |status| &status.addresses)
    }

    /// What its deletion is at, such as [`conditions::DRAINING_NODE`]; `None` before Cluster API has begun it.
    pub fn deletion_reason(&self) -> Option<&str> {
        let deleting = conditions::find(self.conditions(), conditions::DELETING)?;
        (deleting.status == "True").then_some(&deleting.reason)
    }

    pub fn is_deleting(&self) -> bool {
        self.metadata.deletion_timestamp.is_some()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_empty_data_secret_name_is_none() {
        let machine: Machine =
            serde_json::from_str(r#"{"spec": {"bootstrap": {"dataSecretName": ""}}}"#).unwrap();
        assert_eq!(machine.data_secret_name(), None);
    }

    #[test]
    fn the_control_plane_label_counts_with_any_value() {
        let machine: Machine =
            serde_json::from_str(r#"{"metadata": {"labels": {"cluster.x-k8s.io/control-plane": ""}}}"#)
                .unwrap();
        assert!(machine.is_control_plane());
    }

    #[test]
    fn the_provider_id_is_decoded_from_its_own_spelling() {
        let machine: Machine =
            serde_json::from_str(r#"{"spec": {"providerID": "remote-machine://h:22"}}"#).unwrap();
        assert_eq!(machine.spec.provider_id.as_deref(), Some("remote-machine://h:22"));
    }
}
