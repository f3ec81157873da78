//! Where the fields are in objects of other providers. Controllers read and write them only through this module.
//!
//! The contract version of the CRD decides, not the API version: the AWS provider serves v1beta2 under contract v1beta1.
//! What takes no [`Contract`] is the same in both. `body` is an object without its metadata.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::{ApiEndpoint, MachineAddress};

/// A version of the contract between Cluster API and its providers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Contract {
    /// The contract of Cluster API up to 1.10, which later releases still accept.
    V1Beta1,
    /// The contract of Cluster API since 1.11.
    #[default]
    V1Beta2,
}

impl Contract {
    const NEWEST_FIRST: [Self; 2] = [Self::V1Beta2, Self::V1Beta1];

    /// The contract and the API version that Cluster API uses for a CRD with these labels: the newest of each.
    pub fn of_crd(labels: &BTreeMap<String, String>) -> Option<(Self, &str)> {
        Self::NEWEST_FIRST.into_iter().find_map(|contract| {
            let versions = labels.get(contract.label())?.split('_').filter(|version| !version.is_empty());
            Some((contract, versions.max_by_key(|version| kube::core::Version::parse(version).priority())?))
        })
    }

    fn label(self) -> &'static str {
        match self {
            Self::V1Beta1 => "cluster.x-k8s.io/v1beta1",
            Self::V1Beta2 => "cluster.x-k8s.io/v1beta2",
        }
    }

    /// The field that says that infrastructure is provisioned.
    pub fn provisioned_field(self) -> &'static str {
        match self {
            Self::V1Beta1 => "status.ready",
            Self::V1Beta2 => "status.initialization.provisioned",
        }
    }

    /// The body that marks infrastructure as provisioned.
    pub fn provisioned(self) -> Value {
        self.provisioned_field().rsplit('.').fold(json!(true), |inner, field| json!({ field: inner }))
    }
}

/// What matters of an infrastructure cluster.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct InfrastructureCluster {
    /// The infrastructure cluster's endpoint, if it has one.
    pub endpoint: Option<ApiEndpoint>,
    /// An upgrade of the provider can change the contract without changing a cached object, so all are evaluated.
    provisioned_under: Vec<Contract>,
}

impl InfrastructureCluster {
    pub fn of(body: &Value) -> Self {
        let is_provisioned = |contract: &Contract| {
            contract.provisioned_field().split('.').fold(body, |outer, field| &outer[field]) == true
        };
        let endpoint = ApiEndpoint::deserialize(&body["spec"]["controlPlaneEndpoint"]).ok();
        Self {
            endpoint: endpoint.filter(ApiEndpoint::is_set),
            provisioned_under: Contract::NEWEST_FIRST.into_iter().filter(is_provisioned).collect(),
        }
    }

    /// Whether Cluster API sees it as provisioned.
    pub fn is_provisioned(&self, contract: Contract) -> bool {
        self.provisioned_under.contains(&contract)
    }
}

/// The body that gives an infrastructure cluster its endpoint.
pub fn with_endpoint(endpoint: &ApiEndpoint) -> Value {
    json!({ "spec": { "controlPlaneEndpoint": endpoint } })
}

/// The addresses of an infrastructure machine.
pub fn addresses(body: &Value) -> Vec<MachineAddress> {
    Vec::deserialize(&body["status"]["addresses"]).unwrap_or_default()
}

/// The `metadata` and `spec` of the objects that are made from a template.
pub fn template(body: &Value) -> &Value {
    &body["spec"]["template"]
}

/// A condition. Providers that are moving to contract v1beta2 have a second list, which Cluster API prefers.
pub fn condition<'a>(body: &'a Value, type_: &str) -> Option<&'a Value> {
    let lists = [&body["status"]["v1beta2"]["conditions"], &body["status"]["conditions"]];
    lists.into_iter().find_map(Value::as_array)?.iter().find(|condition| condition["type"] == type_)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_label_tells_the_contract_and_the_api_version_does_not() {
        for (older, newer, expected) in [
            ("v1beta2_v1beta1", "", Some((Contract::V1Beta1, "v1beta2"))),
            ("v1beta1", "v1alpha1", Some((Contract::V1Beta2, "v1alpha1"))),
            ("", "", None),
        ] {
            let labels = [("cluster.x-k8s.io/v1beta1", older), ("cluster.x-k8s.io/v1beta2", newer)];
            let labels = BTreeMap::from(labels.map(|(key, value)| (key.to_owned(), value.to_owned())));
            assert_eq!(Contract::of_crd(&labels), expected);
        }
    }

    #[test]
    fn only_the_field_of_its_own_contract_makes_infrastructure_provisioned() {
        for (written, status) in [
            (Contract::V1Beta1, json!({"ready": true})),
            (Contract::V1Beta2, json!({"initialization": {"provisioned": true}})),
        ] {
            assert_eq!(written.provisioned(), json!({ "status": status }));
            for read in Contract::NEWEST_FIRST {
                assert_eq!(
                    InfrastructureCluster::of(&written.provisioned()).is_provisioned(read),
                    read == written
                );
            }
        }
    }

    #[test]
    fn the_newer_list_of_conditions_is_preferred() {
        let list = |message: &str| json!({"conditions": [{"type": "Ready", "message": message}]});
        let mut body = json!({"status": list("old")});
        assert_eq!(condition(&body, "Ready").unwrap()["message"], "old");
        body["status"]["v1beta2"] = list("new");
        assert_eq!(condition(&body, "Ready").unwrap()["message"], "new");
    }
}
