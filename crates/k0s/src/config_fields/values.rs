//! Values of the right type with which k0s does not start. Each rule applies from the version that enforces it.

use serde_json::Value;

use super::formats::{host_and_port, is_address, is_host, is_label, is_tag, range};
use super::{Check, Flaw};
use crate::{ClusterConfig, Feature};

const ADDRESS: &str = "an IP address";
const RANGE: &str = "an address with a prefix length, such as 10.96.0.0/12";
const PULL_POLICIES: [&str; 4] = ["", "Always", "IfNotPresent", "Never"];

pub fn check(config: &ClusterConfig, check: &mut Check<'_>) {
    let mut rules = Rules { config, check };
    rules.api();
    rules.storage();
    rules.ranges();
    rules.components();
    rules.node_local_balancing();
    rules.control_plane_balancing();
    rules.images();
    rules.charts_and_profiles();
}

struct Rules<'a, 'b> {
    config: &'a ClusterConfig,
    check: &'a mut Check<'b>,
}

fn field<'a>(object: &'a Value, name: &str) -> &'a Value {
    let mut fields = object.as_object().into_iter().flatten();
    fields.find(|(key, _)| key.eq_ignore_ascii_case(name)).map_or(&Value::Null, |(_, value)| value)
}

fn is_empty(value: &Value) -> bool {
    value.is_null() || value == "" || value.as_array().is_some_and(Vec::is_empty)
}

impl<'a> Rules<'a, '_> {
    /// The values at a path under `spec`, in which `*` stands for all items of a list and `|` separates names. A
    /// missing field is null.
    fn select(&self, pattern: &str) -> Vec<(String, &'a Value)> {
        let mut found = Vec::from_iter(self.config.0.get("spec").map(|spec| ("spec".to_owned(), spec)));
        for names in pattern.split('.') {
            for (path, value) in std::mem::take(&mut found) {
                if names == "*" {
                    let items = value.as_array().into_iter().flatten().enumerate();
                    found.extend(items.map(|(index, item)| (format!("{path}[{index}]"), item)));
                } else if value.is_object() || (value.is_null() && path.ends_with(']')) {
                    found.extend(names.split('|').map(|name| (format!("{path}.{name}"), field(value, name))));
                }
            }
        }
        found
    }

    fn report(&mut self, flaw: Flaw, pattern: &str, why: &str, is_wrong: impl Fn(&Value) -> bool) {
        for (path, _) in self.select(pattern).into_iter().filter(|(_, value)| is_wrong(value)) {
            self.check.report(flaw, &path, why);
        }
    }

    fn text(&mut self, pattern: &str, desired: &str, is_valid: impl Fn(&str) -> bool) {
        let is_wrong = |value: &Value| value.as_str().is_some_and(|text| !is_valid(text));
        self.report(Flaw::Value, pattern, &format!("must be {desired}"), is_wrong);
    }

    fn one_of(&mut self, pattern: &str, choices: &[&str]) {
        let flaw = if self.check.is_too_new() { Flaw::Doubt } else { Flaw::Value };
        let why = format!("must be one of {}", choices.join(", ").trim_start_matches(", "));
        self.report(flaw, pattern, &why, |value| value.as_str().is_some_and(|text| !choices.contains(&text)));
    }

    fn required(&mut self, pattern: &str) {
        self.report(Flaw::Value, pattern, "is required", is_empty);
    }

    fn is_on(&self, path: &str) -> bool {
        self.config.get(path) == Some(&Value::Bool(true))
    }

    fn api(&mut self) {
        let host = "an IP address or a DNS name, without scheme, port or wildcard";
        self.text("api.address", ADDRESS, |text| text.is_empty() || is_address(text));
        self.text("api.sans.*", host, is_host);
        let with_port = Feature::ExternalAddressWithPort.in_version(self.check.version);
        let desired = if with_port { "a host or host:port, without a scheme" } else { host };
        self.text("api.externalAddress", desired, |text| {
            text.is_empty() || is_host(text) || (with_port && host_and_port(text).is_some())
        });
        if self.check.since(31) {
            self.text("api.address|externalAddress", "the address of a host", |text| {
                !matches!(text, "0.0.0.0" | "::")
            });
        }
        // k0s accepts these, but the API server does not start.
        self.report(Flaw::Value, "api.extraArgs", "write the names without leading dashes", |args| {
            args.as_object().is_some_and(|args| args.keys().any(|name| name.starts_with('-')))
        });
    }

    fn storage(&mut self) {
        const FILES: &str = "storage.etcd.externalCluster.caFile|clientCertFile|clientKeyFile";
        if self.check.since(31) {
            self.one_of("storage.type", &["etcd", "kine"]);
        }
        self.required("storage.etcd.externalCluster.endpoints|etcdPrefix");
        self.required("storage.etcd.externalCluster.endpoints.*");
        if self.select(FILES).iter().any(|(_, file)| !is_empty(file)) {
            self.report(Flaw::Value, FILES, "is required; set all three TLS files, or none", is_empty);
        }
    }

    fn ranges(&mut self) {
        const FIRST: &str = "network.podCIDR|serviceCIDR";
        const SECOND: &str = "network.dualStack.IPv6podCIDR|IPv6serviceCIDR";
        let is_v6 = |text: &str| range(text).is_some_and(|it| it.addr().is_ipv6());
        self.text(FIRST, RANGE, |text| range(text).is_some());
        self.text("network.clusterDomain", "a DNS name", |text| is_host(text) && !is_address(text));
        if self.check.since(35) {
            self.one_of("network.primaryAddressFamily", &["", "IPv4", "IPv6"]);
            self.text("network.serviceCIDR", "a range no smaller than /108", |text| {
                range(text).is_some_and(|it| it.prefix_len() <= 108)
            });
        }
        if self.is_on("network.dualStack.enabled") {
            self.report(Flaw::MissingRange, SECOND, "is required for dual stack", Value::is_null);
            self.text(SECOND, "an IPv6 range such as fd00::/108", is_v6);
            if self.config.network_provider() == "calico"
                && self.config.text("network.calico.mode") != Some("bird")
            {
                self.check.report(Flaw::Value, "spec.network.calico.mode", "must be bird for dual stack");
            }
            if self.check.since(34) {
                self.text(FIRST, "an IPv4 range for dual stack", |text| !is_v6(text));
                self.one_of("network.primaryAddressFamily", &["", "IPv4", "IPv6"]);
            }
            if self.check.since(35) {
                self.text("network.dualStack.IPv6serviceCIDR", "a range no larger than /108", |text| {
                    range(text).is_some_and(|it| it.prefix_len() >= 108)
                });
            }
        } else if self.check.since(34) && is_v6(self.config.pod_cidr()) != is_v6(self.config.service_cidr()) {
            let is_complete = self.select(FIRST).iter().all(|(_, range)| !range.is_null());
            let flaw = if is_complete { Flaw::Value } else { Flaw::MissingRange };
            self.check.report(flaw, "spec.network.podCIDR", "must have the same IP family as serviceCIDR");
        }
    }

    /// k0s does not check the section of the provider that another one replaces.
    fn components(&mut self) {
        let provider = self.config.network_provider();
        self.one_of("network.provider", &["kuberouter", "calico", "custom"]);
        if provider != "kuberouter" && self.check.since(31) {
            self.one_of("network.calico.mode", &["vxlan", "bird", "ipip"]);
        }
        if !self.is_on("network.kubeProxy.disabled") {
            let modes = ["iptables", "ipvs", "userspace", "nftables"];
            self.one_of("network.kubeProxy.mode", &modes[..3 + usize::from(self.check.since(31))]);
            if self.check.since(36) {
                let pattern = "network.kubeProxy.metricsBindAddress|healthzBindAddress";
                self.text(pattern, "an address with a port, such as 0.0.0.0:10249", |text| {
                    host_and_port(text).is_some_and(|(_, port)| port != 0)
                });
            }
        }
        if self.check.since(36) {
            let providers =
                if matches!(provider, "calico" | "kuberouter") { provider } else { "calico|kuberouter" };
            for owner in ["metricsServer", &format!("network.kubeProxy|coreDNS|{providers}")] {
                for fields in ["target|patch", "target.kind|name", "patch.type"] {
                    self.required(&format!("{owner}.patches.*.{fields}"));
                }
                self.one_of(
                    &format!("{owner}.patches.*.patch.type"),
                    &["JSON", "StrategicMergePatch", "MergePatch"],
                );
            }
        }
    }

    fn node_local_balancing(&mut self) {
        let at = |path: &str| format!("network.nodeLocalLoadBalancing.{path}");
        let types = ["", "EnvoyProxy", "Traefik"];
        self.one_of(&at("type"), &types[..2 + usize::from(self.check.since(36))]);
        self.one_of(&at("envoyProxy|traefik.imagePullPolicy"), &PULL_POLICIES);
        self.text(&at("envoyProxy|traefik.image.version"), "an image tag", |text| {
            text.is_empty() || is_tag(text)
        });
        if self.config.node_local_load_balancing() {
            self.text(
                "api.externalAddress",
                "empty with nodeLocalLoadBalancing; move it to sans",
                str::is_empty,
            );
        }
    }

    fn control_plane_balancing(&mut self) {
        let at = |path: &str| format!("network.controlPlaneLoadBalancing.keepalived.{path}");
        self.one_of("network.controlPlaneLoadBalancing.type", &["", "Keepalived"]);
        self.required(&at("vrrpInstances.*.authPass|virtualIPs"));
        self.text(&at("vrrpInstances.*.authPass"), "at most 8 characters long", |text| text.len() <= 8);
        self.text(&at("vrrpInstances.*.virtualIPs.*"), RANGE, |text| range(text).is_some());
        if self.check.since(32) {
            self.text(&at("vrrpInstances.*.unicastPeers.*"), ADDRESS, is_address);
            let why = "unicastPeers need a unicastSourceIP that is not among them";
            self.report(Flaw::Value, &at("vrrpInstances.*"), why, |instance| {
                let source = field(instance, "unicastSourceIP");
                let mut peers = field(instance, "unicastPeers").as_array().into_iter().flatten();
                peers.any(|peer| peer == source || !source.as_str().is_some_and(is_address))
            });
        }
        self.required(&at("virtualServers.*.ipAddress"));
        self.text(&at("virtualServers.*.ipAddress"), ADDRESS, is_address);
        self.one_of(&at("virtualServers.*.lbKind"), &["", "DR", "NAT", "TUN"]);
        self.one_of(
            &at("virtualServers.*.lbAlgo"),
            &["", "rr", "wrr", "lc", "wlc", "lblc", "dh", "sh", "sed", "nq"],
        );
    }

    fn images(&mut self) {
        self.one_of("images.default_pull_policy", &PULL_POLICIES);
        for (minor, images) in [
            (27, "konnectivity|pushgateway|metricsserver|kubeproxy|coredns"),
            (27, "calico.cni|node|kubecontrollers"),
            (27, "kuberouter.cni|cniInstaller"),
            (28, "pause"),
            (34, "calico.windows.cni|node"),
            (34, "windows.kubeproxy|pause"),
        ] {
            if self.check.since(minor) {
                self.text(&format!("images.{images}.version"), "an image tag", is_tag);
                self.text(&format!("images.{images}.image"), "the name of an image", |text| {
                    !text.is_empty() && text.trim() == text
                });
            }
        }
    }

    fn charts_and_profiles(&mut self) {
        self.required("extensions.helm.repositories.*.name|url");
        self.required("extensions.helm.charts.*.name|chartname|namespace");
        self.text(
            "extensions.helm.charts.*.name",
            "a lower-case DNS name of at most 53 characters",
            |text| text.len() <= 53 && text.split('.').all(is_label),
        );
        let reserved = "workerProfiles.*.values.clusterDNS|clusterDomain|staticPodURL";
        self.report(Flaw::Value, reserved, "is set by k0s; remove it", |value| !is_empty(value));
        if self.check.since(34) {
            self.required("workerProfiles.*.name");
            self.text("workerProfiles.*.name", "made of lower-case letters, digits and '-'", is_label);
        }
    }
}
