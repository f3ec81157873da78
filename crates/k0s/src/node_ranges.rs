//! The part of a pod range that each Node gets (K0S-40). k0s passes a fixed size, whatever the range is, and
//! kube-controller-manager exits if the two do not fit.

use crate::config_fields::range;
use crate::features::is_reached;
use crate::{ClusterConfig, ConfigError, Version, flags, is_disabled};

const SECTION: &str = "controllerManager";
/// For a cluster with one IP family. With two, each has its own flag, and kube-controller-manager refuses a mixture.
const ONLY: &str = "node-cidr-mask-size";
const OF_IPV4: &str = "node-cidr-mask-size-ipv4";
const OF_IPV6: &str = "node-cidr-mask-size-ipv6";
/// kube-controller-manager divides an IPv6 range into at most 2^16 parts.
const MOST_BITS: u8 = 16;
/// What k0s passes for IPv6 before 1.34. A range that fitted it keeps it, because its Nodes have parts of that size.
const FORMER_IPV6: u8 = 110;

/// A pod range that cannot be divided.
struct Misfit {
    flag: &'static str,
    prefix: u8,
    is_ipv6: bool,
    mask: u8,
}

impl ClusterConfig {
    /// Sets a size that fits if an IPv6 range is too wide for that of k0s, and the user has chosen none. `arguments`
    /// are those of the controller.
    pub fn fit_node_ranges(&mut self, version: &Version, arguments: &[String]) {
        if !self.allocates(arguments) {
            return;
        }
        let too_wide = self.misfits(version, true).into_iter().find(|it| it.prefix < it.mask);
        if let Some(Misfit { flag, prefix, .. }) = too_wide
            && [flag, ONLY, OF_IPV6].iter().all(|it| self.flags_of(SECTION).all(|own| own.name != *it))
        {
            // A /64 is the usual size, where that leaves room for 256 Nodes.
            let mask = if (48..=56).contains(&prefix) { 64 } else { FORMER_IPV6.min(prefix + MOST_BITS) };
            self.set(&format!("{SECTION}.extraArgs.{flag}"), mask.to_string().into());
        }
    }

    /// Why kube-controller-manager exits with exactly this configuration. Unless that `is_complete`, a Cluster may still
    /// add ranges, and with them a second family.
    pub fn node_range_problem(
        &self,
        version: &Version,
        arguments: &[String],
        is_complete: bool,
    ) -> Option<ConfigError> {
        let is_open = !is_complete && self.get("network.dualStack.enabled").is_none();
        if !self.allocates(arguments)
            || (is_open && self.flags_of(SECTION).any(|it| it.name.starts_with(ONLY)))
        {
            return None;
        }
        let error = |flag: &str, why| ConfigError { path: format!("spec.{SECTION}.extraArgs.{flag}"), why };
        let is_set = |flag: &&str| self.flag(SECTION, flag).is_some_and(|it| it != "0");
        if self.is_dual_stack() && is_set(&ONLY) {
            let why = format!(
                "kube-controller-manager exits on this flag with dual stack; use {OF_IPV4} or {OF_IPV6}"
            );
            return Some(error(ONLY, why));
        }
        let has_only = !self.is_dual_stack() && self.flag(SECTION, ONLY) != Some("0");
        if let Some(flag) = [OF_IPV4, OF_IPV6].into_iter().find(is_set).filter(|_| has_only) {
            return Some(error(
                flag,
                format!("kube-controller-manager exits on this flag without dual stack; use {ONLY}"),
            ));
        }
        let Misfit { flag, prefix, is_ipv6, mask } = self.misfits(version, is_complete).pop()?;
        let (family, largest) = if is_ipv6 { ("IPv6", 128.min(prefix + MOST_BITS)) } else { ("IPv4", 32) };
        let why = format!(
            "kube-controller-manager exits, because it cannot divide the {family} pod range, a /{prefix}, into a /{mask} \
             for each Node; set this flag to a size from \"{prefix}\" to \"{largest}\""
        );
        Some(error(flag, why))
    }

    fn is_dual_stack(&self) -> bool {
        self.get("network.dualStack.enabled").is_some_and(|it| *it == true)
    }

    /// Whether kube-controller-manager is sure to divide the pod ranges of this configuration.
    fn allocates(&self, arguments: &[String]) -> bool {
        let extra =
            flags(arguments).into_iter().rfind(|it| it.name == "--kube-controller-manager-extra-args");
        let extra = extra.and_then(|it| it.value).unwrap_or_default().split_whitespace();
        let extra = extra.filter_map(|word| word.trim_start_matches('-').split_once('='));
        let given =
            |name: &str| self.flag(SECTION, name).or(extra.clone().rfind(|it| it.0 == name).map(|it| it.1));
        let runs_ipam = |list: &str| {
            list.contains('*') && !list.split(',').any(|it| it.starts_with('-') && it.contains("ipam"))
        };
        !is_disabled(arguments, "kube-controller-manager")
            && given("allocate-node-cidrs")
                .is_none_or(|it| crate::Flag { name: "", value: Some(it) }.is_true())
            && given("controllers").is_none_or(runs_ipam)
            && given("cidr-allocator-type").is_none_or(|it| it == "RangeAllocator")
            && given("cluster-cidr").is_none()
    }

    fn misfits(&self, version: &Version, with_default: bool) -> Vec<Misfit> {
        let first = if with_default { Some(self.pod_cidr()) } else { self.text("network.podCIDR") };
        let ranges = if self.is_dual_stack() {
            vec![(OF_IPV4, first), (OF_IPV6, self.text("network.dualStack.IPv6podCIDR"))]
        } else {
            vec![(ONLY, first)]
        };
        let misfit = |(flag, text): (&'static str, Option<&str>)| {
            let range = range(text?)?;
            let (is_ipv6, prefix) = (range.addr().is_ipv6(), range.prefix_len());
            let mask = match self.flag(SECTION, flag) {
                // With 0, kube-controller-manager looks at other flags and its own defaults.
                Some(own) => own.parse().ok().filter(|it| *it != 0)?,
                None if is_ipv6 && is_reached(&[(34, 0, 0)], version) => 117,
                None if flag == OF_IPV6 => FORMER_IPV6,
                None => 24,
            };
            (mask < prefix || (is_ipv6 && mask - prefix > MOST_BITS)).then_some(Misfit {
                flag,
                prefix,
                is_ipv6,
                mask,
            })
        };
        ranges.into_iter().filter_map(misfit).collect()
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn dual(prefix: u8, manager: &Value) -> ClusterConfig {
        let dual = json!({"enabled": true, "IPv6podCIDR": format!("fd00::/{prefix}")});
        let config = json!({"spec": {"network": {"dualStack": dual}, "controllerManager": manager}});
        ClusterConfig::from_user(Some(&config)).unwrap()
    }

    fn fitted(mut config: ClusterConfig, version: &str, arguments: &[String]) -> (ClusterConfig, String) {
        let version = version.parse().unwrap();
        config.fit_node_ranges(&version, arguments);
        let problem = config.node_range_problem(&version, arguments, true);
        (config, problem.map_or_default(|it| it.to_string()))
    }

    #[test]
    fn k0s40_only_a_range_that_is_too_wide_gets_a_size_and_one_that_is_too_narrow_a_warning() {
        for (version, of_k0s) in [("v1.33.1", 110), ("v1.34.1", 117)] {
            for prefix in 0..=128 {
                let given = dual(prefix, &Value::Null);
                let (config, problem) = fitted(given.clone(), version, &[]);
                assert_eq!(config != given, prefix < of_k0s - 16, "{version} /{prefix}");
                assert_eq!(problem.contains(OF_IPV6), prefix > of_k0s, "{version} /{prefix}: {problem}");
            }
        }
        for (prefix, mask) in [(32, "48"), (48, "64"), (56, "64"), (58, "74"), (64, "80"), (96, "110")] {
            let (config, _) = fitted(dual(prefix, &Value::Null), "v1.36.3", &[]);
            assert_eq!(config.flag(SECTION, OF_IPV6), Some(mask));
        }
    }

    #[test]
    fn k0s40_one_family_has_one_flag() {
        let single = |range: &str| {
            let config = ClusterConfig::from_user(Some(&json!({"spec": {"network": {"podCIDR": range}}})));
            fitted(config.unwrap(), "v1.36.3", &[])
        };
        assert_eq!(single("fd00::/56").0.get("controllerManager.extraArgs"), Some(&json!({ONLY: "64"})));
        assert_eq!((single("10.0.0.0/4").0.get(SECTION), &*single("10.0.0.0/24").1), (None, ""));
        assert!(single("10.0.0.0/25").1.contains("node-cidr-mask-size: kube-controller-manager exits"));
    }

    #[test]
    fn k0s40_the_users_settings_stay_and_are_named_if_they_cannot_work() {
        for (manager, argument, expected) in [
            (json!({"extraArgs": {OF_IPV6: "72"}}), "", ""),
            (json!({"rawArgs": ["--node-cidr-mask-size-ipv6", "64"]}), "", ""),
            (json!({"extraArgs": {OF_IPV6: "73"}}), "", r#"from "56" to "72""#),
            (json!({"extraArgs": {ONLY: "64"}}), "", "with dual stack"),
            (json!({"extraArgs": {"allocate-node-cidrs": "false"}}), "", ""),
            (json!({"extraArgs": {"controllers": "*,-node-ipam-controller"}}), "", ""),
            (json!({"rawArgs": ["--cidr-allocator-type=CloudAllocator"]}), "", ""),
            (Value::Null, "--kube-controller-manager-extra-args=--v=2 --allocate-node-cidrs=false", ""),
            (Value::Null, "--disable-components=helm,kube-controller-manager", ""),
        ] {
            let (config, problem) = fitted(dual(56, &manager), "v1.36.3", &[argument.to_owned()]);
            assert_eq!(config, dual(56, &manager));
            assert!(
                problem.contains(expected) && problem.is_empty() == expected.is_empty(),
                "{manager}: {problem}"
            );
        }
        let (config, problem) = fitted(dual(56, &json!({"extraArgs": {OF_IPV4: "25"}})), "v1.36.3", &[]);
        assert_eq!((config.flag(SECTION, OF_IPV6), &*problem), (Some("64"), ""));
    }
}
