//! The Cluster of Cluster API.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use serde::{Deserialize, Serialize};

use crate::{GROUP, VERSION, conditions, reference::ContractVersionedObjectReference};

crate::kind! {
    /// A Cluster of Cluster API.
    Cluster { group: GROUP, version: VERSION, kind: "Cluster", plural: "clusters", spec: ClusterSpec, status: ClusterStatus }
}

/// Desired state of a Cluster.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", default)]
pub struct ClusterSpec {
    /// While this is true, controllers leave the Cluster and its objects alone.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub paused: Option<bool>,
    /// Address ranges and service domain.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cluster_network: Option<ClusterNetwork>,
    /// Host and port of the API of the cluster. May be present and empty.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub control_plane_endpoint: Option<ApiEndpoint>,
    /// The control plane object.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub control_plane_ref: Option<ContractVersionedObjectReference>,
    /// The infrastructure cluster object.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub infrastructure_ref: Option<ContractVersionedObjectReference>,
    /// Present when the Cluster is made from a ClusterClass.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub topology: Option<Topology>,
}

/// A managed topology; only the fields that the providers use.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Topology {
    /// The desired Kubernetes version of the whole cluster.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub version: Option<String>,
}

/// Address ranges and service domain of a Cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", default)]
pub struct ClusterNetwork {
    /// The port on which the API servers should listen.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub api_server_port: Option<i32>,
    /// Ranges of service addresses.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub services: Option<NetworkRanges>,
    /// Ranges of pod addresses.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pods: Option<NetworkRanges>,
    /// The DNS domain of services.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub service_domain: Option<String>,
}

/// A list of CIDR blocks.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", default)]
pub struct NetworkRanges {
    /// The blocks. Two of different address families mean dual stack.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub cidr_blocks: Vec<String>,
}

/// Host and port of an API.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", default)]
pub struct ApiEndpoint {
    /// DNS name or IP address.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub host: String,
    /// Port; 0 means unset.
    #[serde(skip_serializing_if = "is_zero")]
    pub port: i32,
}

#[allow(clippy::trivially_copy_pass_by_ref, reason = "the signature is serde's")]
fn is_zero(port: &i32) -> bool {
    *port == 0
}

impl ApiEndpoint {
    /// Whether both host and port are set. Otherwise Cluster API treats the endpoint as absent.
    pub fn is_set(&self) -> bool {
        !self.host.is_empty() && self.port > 0
    }
}

/// `host:port`, with IPv6 addresses in brackets.
impl std::fmt::Display for ApiEndpoint {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        if self.host.contains(':') && !self.host.starts_with('[') {
            write!(f, "[{}]:{}", self.host, self.port)
        } else {
            write!(f, "{}:{}", self.host, self.port)
        }
    }
}

/// Observed state of a Cluster.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", default)]
pub struct ClusterStatus {
    /// Conditions of the Cluster.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub conditions: Vec<Condition>,
    /// Steps of the initial provisioning that are complete.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub initialization: Option<ClusterInitialization>,
    /// The state in one word, for users.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub phase: Option<String>,
    /// The `metadata.generation` that Cluster API has processed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub observed_generation: Option<i64>,
    /// The failure domains, copied from the infrastructure cluster.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub failure_domains: Vec<FailureDomain>,
    /// The replicas of the control plane.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub control_plane: Option<crate::sets::ReplicaCounts>,
}

/// A part of the infrastructure that fails independently of the others.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", default)]
pub struct FailureDomain {
    pub name: String,
    /// Whether Machines of the control plane may be placed there.
    pub control_plane: bool,
}

/// Steps of the initial provisioning of a Cluster. Once true, they stay true.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", default)]
pub struct ClusterInitialization {
    /// The infrastructure cluster reported that it is provisioned.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub infrastructure_provisioned: Option<bool>,
    /// The control plane reported that its API accepts requests.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub control_plane_initialized: Option<bool>,
}

impl Cluster {
    /// The endpoint, if it is complete.
    pub fn endpoint(&self) -> Option<&ApiEndpoint> {
        self.spec.control_plane_endpoint.as_ref().filter(|endpoint| endpoint.is_set())
    }

    /// Whether Machines can be created: the infrastructure is provisioned, according to the field or the condition.
    pub fn infrastructure_provisioned(&self) -> bool {
        self.initialization().and_then(|done| done.infrastructure_provisioned) == Some(true)
            || self.condition_is_true(conditions::INFRASTRUCTURE_READY)
    }

    /// Whether nodes can join: the control plane accepts requests, according to the field or the condition.
    pub fn control_plane_initialized(&self) -> bool {
        self.initialization().and_then(|done| done.control_plane_initialized) == Some(true)
            || self.condition_is_true(conditions::CONTROL_PLANE_INITIALIZED)
    }

    /// The name of its control plane, if that has this kind.
    pub fn control_plane_of_kind(&self, kind: &str) -> Option<&str> {
        let named = self.spec.control_plane_ref.as_ref()?;
        named.is_a("controlplane.cluster.x-k8s.io", kind).then_some(&named.name)
    }

    /// Whether `spec.paused` is set.
    pub fn paused(&self) -> bool {
        self.spec.paused == Some(true)
    }

    /// Whether the Cluster is created from a ClusterClass.
    pub fn has_topology(&self) -> bool {
        self.spec.topology.is_some()
    }

    /// The version that its topology asks for.
    pub fn topology_version(&self) -> Option<&str> {
        self.spec.topology.as_ref()?.version.as_deref()
    }

    /// The names of the failure domains in which Machines of the control plane may be placed.
    pub fn control_plane_failure_domains(&self) -> Vec<String> {
        let all = self.status.iter().flat_map(|status| &status.failure_domains);
        all.filter(|domain| domain.control_plane).map(|domain| domain.name.clone()).collect()
    }

    fn initialization(&self) -> Option<&ClusterInitialization> {
        self.status.as_ref()?.initialization.as_ref()
    }

    fn condition_is_true(&self, type_: &str) -> bool {
        self.status.as_ref().is_some_and(|status| conditions::is_true(&status.conditions, type_))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cluster(text: &str) -> Cluster {
        serde_json::from_str(text).unwrap()
    }

    #[test]
    fn an_empty_endpoint_is_no_endpoint() {
        let cluster = cluster(r#"{"spec": {"controlPlaneEndpoint": {}}}"#);
        assert_eq!(cluster.endpoint(), None);
    }

    #[test]
    fn an_ipv6_endpoint_is_printed_with_brackets() {
        let endpoint = ApiEndpoint { host: "fd00::1".to_owned(), port: 6443 };
        assert_eq!(endpoint.to_string(), "[fd00::1]:6443");
    }

    #[test]
    fn infrastructure_counts_as_provisioned_by_field_or_by_condition() {
        let field = cluster(r#"{"status": {"initialization": {"infrastructureProvisioned": true}}}"#);
        let condition = cluster(
            r#"{"status": {"conditions": [{"type": "InfrastructureReady", "status": "True", "reason": "Ready",
                "message": "", "lastTransitionTime": "2026-01-01T00:00:00Z"}]}}"#,
        );
        assert!(field.infrastructure_provisioned());
        assert!(condition.infrastructure_provisioned());
        assert!(!Cluster::default().infrastructure_provisioned());
    }

    #[test]
    fn an_object_without_spec_can_be_decoded() {
        let cluster = cluster(
            r#"{"apiVersion": "cluster.x-k8s.io/v1beta2", "kind": "Cluster", "metadata": {"name": "c"}}"#,
        );
        assert_eq!(cluster.metadata.name.as_deref(), Some("c"));
    }

    #[test]
    fn an_object_is_encoded_with_its_kind() {
        let value = serde_json::to_value(Cluster::new("c", ClusterSpec::default())).unwrap();
        assert_eq!(value["apiVersion"], "cluster.x-k8s.io/v1beta2");
        assert_eq!(value["kind"], "Cluster");
    }
}
