//! Effective values of `ingress` and `gateway`.

use super::hosted::port;
use crate::hosted::{HostedControlPlaneSpec, NodeProxy};

/// Default port of an ingress controller or a Gateway.
pub const ROUTING_PORT: u16 = 443;
/// Default image of the proxy on workers.
pub const PROXY_IMAGE: &str = "docker.io/library/haproxy:2.8";

/// What `ingress` and `gateway` have in common: the cluster shares an address with others, and is told apart by the
/// server name in the TLS handshake.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Routing<'a> {
    /// The path of the field that it comes from.
    pub path: &'static str,
    /// Host name of the API.
    pub api_host: &'a str,
    /// Host name of konnectivity.
    pub konnectivity_host: &'a str,
    /// The port of both.
    pub port: u16,
    /// Settings of the proxy on workers.
    pub proxy: Option<&'a NodeProxy>,
}

impl<'a> Routing<'a> {
    /// The paths of both host names, and their values.
    pub fn hosts(&self) -> [(String, &'a str); 2] {
        [("apiHost", self.api_host), ("konnectivityHost", self.konnectivity_host)]
            .map(|(field, host)| (format!("{}.{field}", self.path), host))
    }
}

impl HostedControlPlaneSpec {
    /// How the cluster is reached through an Ingress or a Gateway, if it is.
    pub fn routing(&self) -> Option<Routing<'_>> {
        let ingress = self.ingress.as_ref().map(|ingress| Routing {
            path: "spec.ingress",
            api_host: &ingress.api_host,
            konnectivity_host: &ingress.konnectivity_host,
            port: port(ingress.port, ROUTING_PORT),
            proxy: ingress.proxy.as_ref(),
        });
        ingress.or_else(|| {
            self.gateway.as_ref().map(|gateway| Routing {
                path: "spec.gateway",
                api_host: &gateway.api_host,
                konnectivity_host: &gateway.konnectivity_host,
                port: port(gateway.port, ROUTING_PORT),
                proxy: gateway.proxy.as_ref(),
            })
        })
    }

    /// Whether the API can be reached from within the management cluster only.
    pub fn is_internal(&self) -> bool {
        self.service_type() == crate::hosted::ServiceType::ClusterIp
            && self.pinned_address().is_none()
            && self.routing().is_none()
    }
}
