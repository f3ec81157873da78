//! Validation of `nodeAddress` (C-88).

use std::net::IpAddr;

use cluster_api::ValidationError;

use crate::defaults::HostSpec;
use crate::worker_config::Platform;

/// All of them are in the user data of each host.
const MOST: usize = 256;

pub(crate) fn errors(spec: &str, host: HostSpec<'_>) -> Vec<ValidationError> {
    let Some(choice) = host.node_address else { return Vec::new() };
    let field = format!("{spec}.nodeAddress");
    if host.platform() == Platform::Windows {
        return vec![ValidationError::new(
            field,
            "",
            "works only on Linux; give the kubelet --node-ip in args",
        )];
    }
    let mut errors = Vec::new();
    for (family, items, example) in
        [("ipv4", &choice.ipv4, "192.0.2.0/24"), ("ipv6", &choice.ipv6, "2001:db8::/64")]
    {
        if items.len() > MOST {
            let remedy = format!("has more than {MOST} items; name subnets instead of addresses");
            errors.push(ValidationError::new(format!("{field}.{family}"), "", remedy));
        } else if let Some(index) =
            items.iter().position(|it| !is_interface(it) && !is_range(it, family == "ipv6"))
        {
            let remedy =
                format!("must be an interface such as eth1, a subnet such as {example}, or an address in it");
            errors.push(ValidationError::new(format!("{field}.{family}[{index}]"), &items[index], remedy));
        }
    }
    errors
}

/// The host tells it from a range by its first letter and the lack of a colon.
fn is_interface(text: &str) -> bool {
    text.len() < 16
        && text.starts_with(|c: char| c.is_ascii_alphabetic())
        && text.chars().all(|c| c.is_ascii_alphanumeric() || "._-".contains(c))
}

fn is_range(text: &str, ipv6: bool) -> bool {
    let address = text.parse::<ipnet::IpNet>().map(|range| range.addr()).or_else(|_| text.parse::<IpAddr>());
    address.is_ok_and(|it| it.is_ipv6() == ipv6)
}
