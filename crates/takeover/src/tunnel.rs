//! Go's tunnel. It is kept as it is, because its client can be replaced only through the tunnel itself (T-24).

use api::K0sConfigSpec;
use api::controller_config::{Tunneling, TunnelingMode};
use api::hosted::ServiceType;
use api::records::TUNNEL_MANIFEST;
use cluster_api::ApiEndpoint;
use serde::{Deserialize, Serialize};

/// Annotation on the Secret with the token: [`Kept`] as JSON.
pub const KEPT: &str = "k0smotron.io/kept-tunnel";

/// Whether the token Secret of a running tunnel, which has these keys, is Go's.
pub(crate) fn is_of_go(keys: impl IntoIterator<Item = impl AsRef<str>>) -> bool {
    keys.into_iter().all(|key| key.as_ref() != TUNNEL_MANIFEST)
}

/// The settings with which server and client run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Kept {
    /// The address of the server, also if Go has detected it.
    pub server_address: String,
    /// The port for the client.
    pub server_node_port: u16,
    /// The port that leads to the API.
    pub tunneling_node_port: u16,
    /// How that port is used.
    pub mode: TunnelingMode,
    /// The managers reach the cluster this way, as Go does if the controllers have kubelets.
    pub for_managers: bool,
}

impl Kept {
    /// From the spec of a controller. `None` without a tunnel, or if the spec lacks the address.
    pub fn of(spec: &K0sConfigSpec) -> Option<Self> {
        let tunnel = spec.tunnel()?;
        Some(Self {
            server_address: tunnel.address()?.to_owned(),
            server_node_port: tunnel.server_port()?,
            tunneling_node_port: tunnel.api_port()?,
            mode: tunnel.mode.unwrap_or_default(),
            for_managers: k0s::is_workerish(&spec.args),
        })
    }

    /// Reads the annotation [`KEPT`].
    pub fn read(annotation: Option<&str>) -> Option<Self> {
        serde_json::from_str(annotation?).ok()
    }

    /// The name of the Secret whose kubeconfig leads through the tunnel.
    pub fn kubeconfig_secret(&self, cluster: &str) -> String {
        match self.mode {
            TunnelingMode::Tunnel => format!("{cluster}-tunneled-kubeconfig"),
            TunnelingMode::Proxy => format!("{cluster}-proxied-kubeconfig"),
        }
    }

    /// Server and proxy of that kubeconfig.
    pub fn route(&self, endpoint: &ApiEndpoint) -> (String, Option<String>) {
        let socket = ApiEndpoint { host: self.server_address.clone(), port: self.tunneling_node_port.into() };
        match self.mode {
            TunnelingMode::Tunnel => (format!("https://{socket}"), None),
            TunnelingMode::Proxy => (format!("https://{endpoint}"), Some(format!("http://{socket}"))),
        }
    }

    /// The first field that asks for another tunnel, and the value that it had.
    pub fn change(&self, desired: &Tunneling) -> Option<(&'static str, String)> {
        let other_port =
            |desired: Option<u16>, is: u16| desired.is_some_and(|it| it != is).then(|| is.to_string());
        let address = &self.server_address;
        [
            ("serverAddress", desired.address().is_some_and(|it| it != address).then(|| address.clone())),
            ("serverNodePort", other_port(desired.server_port(), self.server_node_port)),
            ("tunnelingNodePort", other_port(desired.api_port(), self.tunneling_node_port)),
            (
                "mode",
                (desired.mode.unwrap_or_default() != self.mode)
                    .then(|| serde_json::json!(self.mode).to_string()),
            ),
            (
                "serviceType",
                (desired.effective_service_type() != ServiceType::NodePort).then(|| "NodePort".to_owned()),
            ),
            ("serverImage", desired.own_server_image().map(|_| "null".to_owned())),
            ("clientImage", desired.own_client_image().map(|_| "null".to_owned())),
        ]
        .into_iter()
        .find_map(|(field, former)| Some((field, former?)))
    }
}
