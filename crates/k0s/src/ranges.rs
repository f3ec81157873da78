//! The ranges of pods and Services, which k0s cannot change in a cluster that exists (K0S-31, K0S-32).

use std::net::IpAddr;

use cluster_api::cluster::ClusterNetwork;
use serde_json::{Map, Value, json};

use crate::config_fields::range;
use crate::{ClusterConfig, ConfigError};

/// The fields of `spec.network` that follow from the ranges of a Cluster.
const FIELDS: [&str; 4] = ["podCIDR", "serviceCIDR", "dualStack", "primaryAddressFamily"];

/// The ranges as a configuration spells them. Writing a default out would restart pods.
#[derive(Clone, Debug, PartialEq, serde::Serialize, serde::Deserialize)]
pub struct Ranges(Map<String, Value>);

impl Ranges {
    /// The ranges of a whole configuration.
    pub fn of(config: &Map<String, Value>) -> Self {
        ClusterConfig(config.clone()).ranges()
    }

    fn as_config(&self) -> ClusterConfig {
        ClusterConfig(Map::from_iter([("spec".to_owned(), json!({"network": self.0}))]))
    }

    /// Puts these ranges back into a configuration to which `network` has given others, and says whether it has. The
    /// user's `own` stay, so that a change of those is still refused.
    pub fn keep_in(&self, config: &mut Map<String, Value>, own: &Self, network: &ClusterNetwork) -> bool {
        let (running, desired) = (self.as_config().network(), Self::of(config).as_config().network());
        let differs = |field: &&str| running[field] != desired[field] && !own.0.contains_key(*field);
        let families = |ranges: &Self| ranges.effective()[0].len();
        let loses_family = families(&Self::of(config)) < families(self) && !own.0.contains_key("dualStack");
        if (network.pods.is_none() && network.services.is_none())
            || !(loses_family || FIELDS.iter().any(differs))
        {
            return false;
        }
        let section = config.get_mut("spec").and_then(|spec| spec.get_mut("network")?.as_object_mut());
        let Some(section) = section else { return false };
        let mut kept = json!(self);
        crate::merge(&mut kept, json!(own));
        for field in FIELDS {
            match kept.get(field) {
                Some(value) => section.insert(field.to_owned(), value.clone()),
                None => section.shift_remove(field),
            };
        }
        true
    }

    /// The ranges of pods, and the ranges of Services.
    fn effective(&self) -> [Vec<String>; 2] {
        let config = self.as_config();
        let is_dual = config.get("network.dualStack.enabled") == Some(&Value::Bool(true));
        [(config.pod_cidr(), "IPv6podCIDR"), (config.service_cidr(), "IPv6serviceCIDR")].map(
            |(first, second)| {
                let second = config.text(&format!("network.dualStack.{second}")).filter(|_| is_dual);
                [first].into_iter().chain(second).map(str::to_owned).collect()
            },
        )
    }

    /// What users read while these ranges are kept.
    pub fn notice(&self) -> String {
        let [pods, services] = self.effective().map(|all| all.join(", "));
        format!(
            "spec.clusterNetwork of the Cluster has other ranges than the running cluster, which keeps {pods} for \
             pods and {services} for Services; put these into the manifest (in templates, POD_CIDR and SERVICE_CIDR)"
        )
    }

    /// A warning about the ranges of a Cluster that have no place among these. Replacing one in the k0s configuration is
    /// the user's choice.
    pub fn unused(&self, network: &ClusterNetwork) -> Option<String> {
        let mut unused = Vec::new();
        for (given, used) in [&network.pods, &network.services].into_iter().zip(self.effective()) {
            let blocks = given.as_ref().map_or(&[][..], |it| &it.cidr_blocks);
            unused.extend(blocks.iter().map(String::as_str).filter(|block| {
                let is_alike = |other: &&String| other.contains(':') == block.contains(':');
                let is_first = blocks.iter().find(is_alike).is_some_and(|it| it == block);
                !used.iter().filter(is_alike).any(|it| is_first || it == block)
            }));
        }
        (!unused.is_empty()).then(|| {
            format!(
                "the cluster does not use {} from spec.clusterNetwork of the Cluster, because k0s takes one range of each \
                 IP family, and two families only if both pods and Services have them; remove that, or create the Cluster \
                 with one IPv4 and one IPv6 range in each list",
                unused.join(", ")
            )
        })
    }

    /// A warning if `address`, which belongs to `owner`, is inside a range. Names are not resolved.
    pub fn overlap(&self, owner: &str, address: &str) -> Option<String> {
        let address: IpAddr = address.trim_matches(['[', ']']).parse().ok()?;
        ["pod", "Service"].into_iter().zip(self.effective()).find_map(|(kind, all)| {
            let range = all.iter().find(|text| range(text).is_some_and(|it| it.contains(&address)))?;
            Some(format!(
                "the address {address} of {owner} is inside the {kind} range {range}, so nodes may lose their route \
                 to it; use another address, or create the Cluster with other ranges in spec.clusterNetwork"
            ))
        })
    }
}

impl ClusterConfig {
    pub fn ranges(&self) -> Ranges {
        let found = |field: &str| Some((field.to_owned(), self.get(&format!("network.{field}"))?.clone()));
        Ranges(FIELDS.into_iter().filter_map(found).collect())
    }

    /// A warning if it has ranges for dual stack, and does not say whether that is enabled.
    pub fn unused_second_family(&self) -> Option<ConfigError> {
        let has = |field: &str| self.get(&format!("network.dualStack.{field}")).is_some_and(|it| *it != "");
        ((has("IPv6podCIDR") || has("IPv6serviceCIDR")) && !has("enabled")).then(|| ConfigError {
            path: "spec.network.dualStack.enabled".to_owned(),
            why: "is not set, so the IPv6 ranges beside it are not used; remove them, or create the cluster with true".to_owned(),
        })
    }

    /// See [`Ranges::keep_in`].
    pub fn keep_ranges(&mut self, running: &Ranges, own: &Ranges, network: &ClusterNetwork) -> bool {
        running.keep_in(&mut self.0, own, network)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn k0s31_a_manifest_without_the_second_family_does_not_take_it_away() {
        let ranges = |it| serde_json::from_value::<Ranges>(it).unwrap();
        let running = ranges(json!({"dualStack": {"enabled": true, "IPv6podCIDR": "fd00::/56"}}));
        let network = serde_json::from_value(json!({"pods": {"cidrBlocks": ["10.244.0.0/16"]}})).unwrap();
        let mut config = ranges(json!({"podCIDR": "10.244.0.0/16"})).as_config();
        assert!(config.keep_ranges(&running, &ranges(json!({})), &network));
        assert_eq!(config.ranges(), running);
    }

    #[test]
    fn k0s41_a_range_without_a_place_is_named_but_not_one_that_the_user_replaces() {
        let unused = |pods: Value, services: Value, own: Value| {
            let network = json!({"pods": {"cidrBlocks": pods}, "services": {"cidrBlocks": services}});
            let network = serde_json::from_value(network).unwrap();
            let config =
                crate::with_network(json!({"spec": {"network": own}}).as_object().unwrap(), &network);
            Some(Ranges::of(&config.unwrap()).unused(&network)?.split(' ').nth(5)?.to_owned())
        };
        let (dual, single) = (|| json!(["10.1.0.0/16", "fd00::/108"]), || json!(["10.2.0.0/16"]));
        assert_eq!(unused(dual(), single(), json!({})).unwrap(), "fd00::/108");
        assert_eq!(unused(json!([]), dual(), json!({})).unwrap(), "fd00::/108");
        assert_eq!(
            unused(json!(["10.1.0.0/16", "10.3.0.0/16"]), single(), json!({})).unwrap(),
            "10.3.0.0/16"
        );
        assert_eq!(unused(dual(), dual(), json!({"podCIDR": "10.9.0.0/16"})), None);
    }

    #[test]
    fn k0s32_a_range_ends_at_its_prefix_in_both_families() {
        let dual =
            json!({"dualStack": {"enabled": true, "IPv6podCIDR": "fd00::/56", "IPv6serviceCIDR": "bad"}});
        let ranges: Ranges = serde_json::from_value(dual).unwrap();
        for inside in ["10.96.0.0", "10.111.255.255", "10.244.3.4", "[fd00:0:0:ff::1]"] {
            assert!(ranges.overlap("a", inside).is_some(), "{inside}");
        }
        for outside in ["10.95.255.255", "10.112.0.0", "fd00:0:0:100::1", "example.com", ""] {
            assert_eq!(ranges.overlap("a", outside), None);
        }
    }
}
