//! The URL of a proxy, in a form that Jobs and curl read alike.

use std::net::Ipv6Addr;

use percent_encoding::{NON_ALPHANUMERIC, percent_decode_str, percent_encode};

use crate::{Cause, Failure, Hidden};

/// The value of a key in the S3 Secret. An error does not quote it.
pub fn parse(key: &str, text: &Hidden) -> Result<Option<Hidden>, Failure> {
    if text.expose() == "none" {
        return Ok(None);
    }
    let detail = format!(
        "the key {key} must be none, or an http or https URL such as http://user:password@proxy.example:3128"
    );
    url(text.expose()).map(Some).ok_or_else(|| Failure::new(Cause::InvalidSetting, detail))
}

fn url(text: &str) -> Option<Hidden> {
    let (scheme, rest) = text.split_once("://").unwrap_or(("http", text));
    // Without a port, curl would take 1080.
    let (scheme, usual_port) =
        [("http", 80_u16), ("https", 443)].into_iter().find(|(it, _)| it.eq_ignore_ascii_case(scheme))?;
    let (user, address) =
        rest.trim_end_matches('/').rsplit_once('@').unwrap_or(("", rest.trim_end_matches('/')));
    let (host, port) = match address.rsplit_once(':').filter(|_| !address.ends_with(']')) {
        Some((host, port)) => (host, port.parse().ok()?),
        None => (address, usual_port),
    };
    let is_host = match host.strip_prefix('[') {
        Some(rest) => rest.strip_suffix(']')?.parse::<Ipv6Addr>().is_ok(),
        None => !host.is_empty() && host.chars().all(|it| it.is_ascii_alphanumeric() || "._-".contains(it)),
    };
    let encode =
        |part| percent_encode(&percent_decode_str(part).collect::<Vec<_>>(), NON_ALPHANUMERIC).to_string();
    let user = user.splitn(2, ':').map(encode).collect::<Vec<_>>().join(":");
    let at = if user.is_empty() { "" } else { "@" };
    is_host.then(|| Hidden::new(format!("{scheme}://{user}{at}{host}:{port}")))
}
