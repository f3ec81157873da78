//! Packet filter rules: machines may connect to this computer but not to others.

use super::registry::{self, NetworkRecord};
use super::shell;
use anyhow::Result;
use std::net::Ipv4Addr;

/// Accepts the traffic of machines, also if this computer drops forwarded packets by default, and keeps it from other
/// computers.
pub(super) fn open(record: &NetworkRecord) -> Result<()> {
    let (tag, bridge, subnet) = (record.tag(), record.bridge(), subnet(record));
    let table = format!(
        "add table ip {tag}\n\
         add chain ip {tag} input {{ type filter hook input priority filter; }}\n\
         add chain ip {tag} forward {{ type filter hook forward priority filter; }}\n\
         add chain ip {tag} outside {{ type nat hook postrouting priority srcnat; }}\n"
    );
    shell::feed("nft", &["-f", "-"], &table)?;
    if record.internet {
        // A VPN or a name server may be behind any device.
        add(record, "outside", &format!("ip saddr {subnet} oifname != \"k0s*\" masquerade"))?;
    } else {
        for device in default_devices()? {
            add(record, "forward", &format!("iifname {bridge:?} oifname {device:?} reject"))?;
        }
    }
    crate::firewall::admit(&bridge)
}

/// Drops new connections from these addresses to the machines and to the gateway, as a NAT does.
pub(super) fn drop_connections_from(record: &NetworkRecord, source: &str) -> Result<()> {
    let rule = format!("ip saddr {source} ip daddr {} ct state new drop", subnet(record));
    ["forward", "input"].into_iter().try_for_each(|chain| add(record, chain, &rule))
}

/// Like `drop_connections_from`, for the gateway alone.
pub(super) fn hide_gateway_from(record: &NetworkRecord, source: &str) -> Result<()> {
    add(record, "input", &format!("ip saddr {source} ip daddr {} drop", subnet(record)))
}

fn add(record: &NetworkRecord, chain: &str, rule: &str) -> Result<()> {
    shell::run("nft", &["add", "rule", "ip", &record.tag(), chain, rule]).map(drop)
}

fn subnet(record: &NetworkRecord) -> String {
    format!("{}/{}", Ipv4Addr::from(record.base()), record.prefix)
}

/// Removes all rules of the network.
pub(super) fn close(tag: &str) -> Result<()> {
    remove_table(&format!("ip {tag}"))?;
    crate::firewall::dismiss(&registry::bridge(tag))
}

/// Removes an nftables table, if it exists.
pub(super) fn remove_table(table: &str) -> Result<()> {
    shell::run("nft", &[&format!("add table {table}; delete table {table}")]).map(drop)
}

fn default_devices() -> Result<Vec<String>> {
    let routes = shell::run("ip", &["-4", "route", "show", "default"])?;
    let mut devices: Vec<String> = routes
        .lines()
        .filter_map(|line| line.split_once(" dev ")?.1.split(' ').next().map(str::to_owned))
        .collect();
    devices.sort();
    devices.dedup();
    Ok(devices)
}
