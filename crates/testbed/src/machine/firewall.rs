//! Packet filter rules: machines may connect to this computer but not to others.

use super::registry::NetworkRecord;
use super::shell;
use anyhow::Result;
use std::net::Ipv4Addr;

/// Accepts the traffic of machines, also if this computer drops forwarded packets by default, and keeps it from other
/// computers.
pub(super) fn open(record: &NetworkRecord) -> Result<()> {
    let (bridge, subnet) = (record.bridge(), subnet(record));
    let rule = |words: &[&str]| add(record, words);
    rule(&["-I", "FORWARD", "-i", &bridge, "-j", "ACCEPT"])?;
    rule(&["-I", "FORWARD", "-o", &bridge, "-j", "ACCEPT"])?;
    for device in default_devices()? {
        if record.internet {
            rule(&["-t", "nat", "-A", "POSTROUTING", "-s", &subnet, "-o", &device, "-j", "MASQUERADE"])?;
        } else {
            rule(&["-I", "FORWARD", "-i", &bridge, "-o", &device, "-j", "REJECT"])?;
        }
    }
    Ok(())
}

/// Drops new connections from these addresses to the machines and to the gateway, as a NAT does.
pub(super) fn drop_connections_from(record: &NetworkRecord, source: &str) -> Result<()> {
    let new = ["-s", source, "-d", &subnet(record), "-m", "conntrack", "--ctstate", "NEW", "-j", "DROP"];
    ["FORWARD", "INPUT"].into_iter().try_for_each(|chain| add(record, &[&["-I", chain], &new[..]].concat()))
}

/// The same for the gateway alone.
pub(super) fn hide_gateway_from(record: &NetworkRecord, source: &str) -> Result<()> {
    add(record, &["-I", "INPUT", "-s", source, "-d", &subnet(record), "-j", "DROP"])
}

/// Adds a rule that has the tag of the network.
fn add(record: &NetworkRecord, words: &[&str]) -> Result<()> {
    shell::run("iptables", &[&["-w"], words, &["-m", "comment", "--comment", &record.tag()]].concat())
        .map(drop)
}

fn subnet(record: &NetworkRecord) -> String {
    format!("{}/{}", Ipv4Addr::from(record.base()), record.prefix)
}

/// Removes all rules that have the tag of the network.
pub(super) fn close(tag: &str) -> Result<()> {
    for (table, chain) in [("filter", "FORWARD"), ("filter", "INPUT"), ("nat", "POSTROUTING")] {
        let rules = shell::run("iptables", &["-w", "-t", table, "-S", chain])?;
        for rule in rules.lines().filter(|rule| rule.contains(tag)) {
            let words: Vec<&str> = rule.split_whitespace().map(|word| word.trim_matches('"')).collect();
            if let ["-A", rest @ ..] = words.as_slice() {
                let arguments: Vec<&str> =
                    ["-w", "-t", table, "-D"].into_iter().chain(rest.iter().copied()).collect();
                shell::run("iptables", &arguments)?;
            }
        }
    }
    Ok(())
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
