//! Defaults of a tunnel.

use super::non_empty;
use crate::K0sConfigSpec;
use crate::controller_config::Tunneling;
use crate::hosted::ServiceType;

/// Default image of the server.
pub const FRPS_IMAGE: &str = "docker.io/fatedier/frps:v0.65.0";
/// Default image of the clients.
pub const FRPC_IMAGE: &str = "docker.io/fatedier/frpc:v0.65.0";

impl K0sConfigSpec {
    /// The tunnel, if it is enabled.
    pub fn tunnel(&self) -> Option<&Tunneling> {
        self.tunneling.as_ref().filter(|tunneling| tunneling.enabled == Some(true))
    }
}

impl Tunneling {
    /// The address that the user has chosen, without the brackets of an IPv6 address.
    pub fn address(&self) -> Option<&str> {
        non_empty(self.server_address.as_ref()).map(|address| address.trim_matches(['[', ']']))
    }

    /// The port to which clients of the tunnel connect; `None` if the choice is left to Kubernetes.
    pub fn server_port(&self) -> Option<u16> {
        port(self.server_node_port.unwrap_or(31700))
    }

    /// The port at which the API is reached through the tunnel; `None` if the choice is left to Kubernetes.
    pub fn api_port(&self) -> Option<u16> {
        port(self.tunneling_node_port.unwrap_or(31443))
    }

    /// The type of the Service.
    pub fn effective_service_type(&self) -> ServiceType {
        self.service_type.unwrap_or(ServiceType::NodePort)
    }

    /// The image of the server, if the user has chosen one.
    pub fn own_server_image(&self) -> Option<&str> {
        non_empty(self.server_image.as_ref())
    }

    /// The image of the client, if the user has chosen one.
    pub fn own_client_image(&self) -> Option<&str> {
        non_empty(self.client_image.as_ref())
    }
}

fn port(number: i32) -> Option<u16> {
    u16::try_from(number).ok().filter(|port| *port != 0)
}
