//! Validation of a tunnel.

use std::net::IpAddr;

use cluster_api::ValidationError;

use super::text;
use crate::controller_config::Tunneling;

/// The errors of an enabled tunnel in the spec at the path `spec`.
pub(super) fn errors(spec: &str, tunnel: &Tunneling) -> Vec<ValidationError> {
    let error = |field: &str, value: &str, remedy: &str| {
        ValidationError::new(format!("{spec}.tunneling.{field}"), value, remedy)
    };
    let is_host = |host: &str| {
        host.parse::<IpAddr>().is_ok() || (host.len() <= 253 && text::is_name(&host.to_ascii_lowercase()))
    };
    let address = tunnel.address().filter(|address| !is_host(address)).map(|address| {
        error("serverAddress", address, "must be a DNS name or an IP address, without scheme, port or path")
    });
    let same_port = tunnel.api_port().filter(|port| Some(*port) == tunnel.server_port()).map(|port| {
        error("tunnelingNodePort", &port.to_string(), "is also the serverNodePort; choose another port, or 0")
    });
    let images = [("serverImage", tunnel.own_server_image()), ("clientImage", tunnel.own_client_image())];
    let images = images.into_iter().filter_map(|(field, image)| {
        let image = image.filter(|image| image.contains(char::is_whitespace))?;
        Some(error(field, image, "must be the name of an image, without white space"))
    });
    address.into_iter().chain(same_port).chain(images).collect()
}
