//! Validation of `ingress` and `gateway`.

use cluster_api::ValidationError;
use cluster_api::names::is_dns_label;
use k0s::{ClusterConfig, Feature, Version};
use serde_json::Value;

use crate::defaults::Routing;
use crate::hosted::HostedControlPlaneSpec;

const LONGEST_HOST_NAME: usize = 253;

pub(super) fn errors(spec: &HostedControlPlaneSpec) -> Vec<ValidationError> {
    let Some(routing) = spec.routing() else { return Vec::new() };
    let mut errors = Vec::new();
    if spec.ingress.is_some() && spec.gateway.is_some() {
        let remedy = "ingress and gateway cannot both be set; remove one of them";
        errors.push(ValidationError::new("spec.gateway", "", remedy));
    }
    for (path, host) in routing.hosts().into_iter().filter(|(_, host)| !is_host_name(host)) {
        let remedy = "must be a DNS name in lower case, such as api.team.example.com, without scheme, port or wildcard; \
                      an IP address cannot tell clusters apart";
        errors.push(ValidationError::new(path, host, remedy));
    }
    if routing.api_host == routing.konnectivity_host {
        let [_, (path, host)] = routing.hosts();
        errors.push(ValidationError::new(path, host, "must differ from apiHost"));
    }
    let port = spec.ingress.as_ref().and_then(|ingress| ingress.port);
    if let Some(port) = port.filter(|port| !(0..=65535).contains(port)) {
        errors.push(ValidationError::new("spec.ingress.port", port, "must be between 1 and 65535"));
    }
    let config = spec.k0s_config.as_ref().map(|config| Value::Object(config.0.clone()));
    if ClusterConfig::from_user(config.as_ref()).is_ok_and(|config| config.node_local_load_balancing()) {
        errors.push(ValidationError::new(
            "spec.k0sConfig.spec.network.nodeLocalLoadBalancing.enabled",
            true,
            format!("cannot be combined with {}; set it to false", routing.path),
        ));
    }
    let version = spec.desired_version().and_then(|version| version.parse().ok());
    errors.extend(version.and_then(|version| routing.version_error(&version)));
    errors
}

impl Routing<'_> {
    /// The error if workers of this version of k0s do not work behind an ingress.
    pub fn version_error(&self, version: &Version) -> Option<ValidationError> {
        (!Feature::IngressWorkers.in_version(version)).then(|| {
            let remedy = format!(
                "needs k0s v1.34.1 or newer, not {version}; upgrade first, or use service.type LoadBalancer or NodePort"
            );
            ValidationError::new(self.path, "", remedy)
        })
    }
}

/// Whether clients can send this as a server name. A last label of digits alone would make it an address.
pub fn is_host_name(text: &str) -> bool {
    let is_number = |label: &str| label.bytes().all(|byte| byte.is_ascii_digit());
    text.len() <= LONGEST_HOST_NAME
        && text.split('.').all(is_dns_label)
        && !text.rsplit('.').next().is_some_and(is_number)
}
