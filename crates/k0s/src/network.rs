//! The network of a Cluster as k0s configuration (H-44).

use std::net::IpAddr;

use cluster_api::cluster::{ClusterNetwork, NetworkRanges};
use serde_json::{Map, Value, json};

use crate::config_fields::{range, respell};
use crate::features::is_reached;
use crate::{ClusterConfig, Feature, Version};

/// The user's configuration, completed by the network of the Cluster: the user's values win. For two address families
/// k0s has the section `dualStack`. `None` if the Cluster has nothing to add.
pub fn with_network(config: &Map<String, Value>, network: &ClusterNetwork) -> Option<Map<String, Value>> {
    let generated = generated(network);
    if generated.is_empty() {
        return None;
    }
    let mut config = config.clone();
    respell(&mut config);
    let mut merged = json!({ "spec": { "network": generated } });
    merge(&mut merged, &Value::Object(config));
    merged.as_object().cloned()
}

impl ClusterConfig {
    /// Whether controllers share a virtual address.
    pub fn control_plane_load_balancing(&self) -> bool {
        self.get("network.controlPlaneLoadBalancing.enabled") == Some(&Value::Bool(true))
    }

    fn keepalived(&self, list: &str) -> impl Iterator<Item = &Value> + use<'_> {
        let list = self.get(&format!("network.controlPlaneLoadBalancing.keepalived.{list}"));
        list.filter(|_| self.control_plane_load_balancing()).and_then(Value::as_array).into_iter().flatten()
    }

    /// The addresses that controllers share.
    pub fn virtual_addresses(&self) -> impl Iterator<Item = IpAddr> {
        let fields = self.keepalived("vrrpInstances").filter_map(Value::as_object).flatten();
        let lists = fields.filter(|(name, _)| name.eq_ignore_ascii_case("virtualIPs"));
        lists
            .filter_map(|(_, list)| list.as_array())
            .flatten()
            .filter_map(|it| Some(range(it.as_str()?)?.addr()))
    }

    /// Whether this version of k0s starts with `api.externalAddress` beside the rest.
    pub fn allows_external_address(&self, version: &Version) -> bool {
        !self.node_local_load_balancing()
            && (is_reached(&[(32, 0, 0)], version) || self.keepalived("virtualServers").next().is_none())
    }

    /// Adds the network of the Cluster like [`with_network`]. With two address families, that of the first range of
    /// Services becomes the primary one, if this version of k0s has a field for that.
    pub fn fill_network(&mut self, network: &ClusterNetwork, version: &Version) {
        if let Some(merged) = with_network(&self.0, network) {
            self.0 = merged;
        }
        if generated(network).contains_key("dualStack")
            && self.get("network.dualStack.enabled") == Some(&Value::Bool(true))
            && self.get("network.primaryAddressFamily").is_none()
            && Feature::RawArgs.in_version(version)
            && let Some(first) = network.services.as_ref().and_then(|ranges| ranges.cidr_blocks.first())
        {
            self.set(
                "network.primaryAddressFamily",
                if first.contains(':') { "IPv6" } else { "IPv4" }.into(),
            );
        }
    }
}

fn generated(network: &ClusterNetwork) -> Map<String, Value> {
    let ClusterNetwork { api_server_port: _, services, pods, service_domain } = network;
    let (pods4, pods6) = families(pods.as_ref());
    let (services4, services6) = families(services.as_ref());
    let mut generated = Map::new();
    let mut set = |key: &str, value: Option<&String>| {
        if let Some(value) = value {
            generated.insert(key.to_owned(), value.clone().into());
        }
    };
    // A cluster with IPv6 alone has its ranges in the same fields.
    set("podCIDR", pods4.or(pods6));
    set("serviceCIDR", services4.or(services6));
    set("clusterDomain", service_domain.as_ref());
    if let (Some(_), Some(pods6), Some(_), Some(services6)) = (pods4, pods6, services4, services6) {
        let dual = json!({ "enabled": true, "IPv6podCIDR": pods6, "IPv6serviceCIDR": services6 });
        generated.insert("dualStack".into(), dual);
    }
    generated
}

/// The first block of each family.
fn families(ranges: Option<&NetworkRanges>) -> (Option<&String>, Option<&String>) {
    let blocks = || ranges.into_iter().flat_map(|ranges| &ranges.cidr_blocks);
    (blocks().find(|block| !block.contains(':')), blocks().find(|block| block.contains(':')))
}

/// Values of `winner` replace those of `value`, except that objects are merged.
fn merge(value: &mut Value, winner: &Value) {
    match (value, winner) {
        (Value::Object(value), Value::Object(winner)) => {
            for (key, inner) in winner {
                merge(value.entry(key.clone()).or_insert(Value::Null), inner);
            }
        }
        (value, winner) => *value = winner.clone(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn dual_stack() -> ClusterNetwork {
        let network = json!({"pods": {"cidrBlocks": ["fd00::/56", "10.1.0.0/16"]},
            "services": {"cidrBlocks": ["fd01::/108", "10.2.0.0/16"]}});
        serde_json::from_value(network).unwrap()
    }

    #[test]
    fn the_first_range_gives_the_primary_address_family_where_k0s_knows_the_field() {
        for (version, family) in [("v1.36.3+k0s.0", Some("IPv6")), ("v1.33.1+k0s.0", None)] {
            let mut config = ClusterConfig::from_user(None).unwrap();
            config.fill_network(&dual_stack(), &version.parse().unwrap());
            assert_eq!(
                (config.text("network.primaryAddressFamily"), config.pod_cidr()),
                (family, "10.1.0.0/16")
            );
        }
    }

    #[test]
    fn the_users_value_wins_in_any_letter_case_and_hosted_clusters_get_no_primary_family() {
        let user = json!({"spec": {"network": {"podCidr": "10.9.0.0/16"}}});
        assert_eq!(
            with_network(user.as_object().unwrap(), &dual_stack()).unwrap()["spec"]["network"],
            json!({"podCIDR": "10.9.0.0/16", "serviceCIDR": "10.2.0.0/16",
                "dualStack": {"enabled": true, "IPv6podCIDR": "fd00::/56", "IPv6serviceCIDR": "fd01::/108"}})
        );
    }
}
