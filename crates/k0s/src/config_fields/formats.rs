//! The formats of text values, as generously as k0s reads them.

use std::net::IpAddr;

pub fn is_address(text: &str) -> bool {
    text.parse::<IpAddr>().is_ok()
}

pub fn range(text: &str) -> Option<ipnet::IpNet> {
    text.parse().ok()
}

fn consists_of(text: &str, longest: usize, others: &str) -> bool {
    (1..=longest).contains(&text.len())
        && !text.starts_with(['-', '.'])
        && text.chars().all(|letter| letter.is_ascii_alphanumeric() || others.contains(letter))
}

/// Whether k0s accepts this as a name in the certificate of the API server.
pub fn is_host(text: &str) -> bool {
    let mut labels = text.strip_suffix('.').unwrap_or(text).split('.');
    is_address(text) || labels.all(|label| consists_of(label, 63, "-_"))
}

pub fn host_and_port(text: &str) -> Option<(&str, u16)> {
    let (host, port) = text.rsplit_once(':').filter(|_| !is_address(text))?;
    Some((host.trim_matches(['[', ']']), port.parse().ok()?)).filter(|(host, _)| is_host(host))
}

pub fn is_label(text: &str) -> bool {
    consists_of(text, 63, "-") && !text.ends_with('-') && !text.contains(char::is_uppercase)
}

pub fn is_tag(text: &str) -> bool {
    consists_of(text.split_once('@').map_or(text, |(tag, _)| tag), 128, "-_.")
}

/// Whether Go reads this as a duration.
pub fn is_duration(text: &str) -> bool {
    crate::parse_duration(text).is_some()
}
