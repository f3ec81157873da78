//! Addresses, bridge and packet filter rules of the cluster.
//!
//! Pods have 10.210.0.0/24, the node has 10.210.0.1 (the address of the bridge), Services have 10.211.0.0/16 and load
//! balancers 10.212.0.0/24. Machines have 10.213.0.0/16. These differ from the defaults of k0s (10.244.0.0/16 and
//! 10.96.0.0/12), which workload clusters use. With `K0SMOTRON_DUAL_STACK=1` all but machines have IPv6 addresses too.

use std::path::Path;
use std::process::{Command, Stdio};

use anyhow::{Context, Result, bail};

use crate::firewall;
use crate::run::run;

/// The address of the node, at which API server, kubelet, DNS and node ports are reached.
pub const NODE_IP: &str = "10.210.0.1";
/// The addresses of pods.
pub const POD_SUBNET: &str = "10.210.0.0/24";
/// The addresses of Services.
pub const SERVICE_SUBNET: &str = "10.211.0.0/16";
/// The address of the Service `kubernetes`.
pub const KUBERNETES_SERVICE_IP: &str = "10.211.0.1";
/// The addresses of load balancers.
pub const LOAD_BALANCER_SUBNET: &str = "10.212.0.0/24";
/// The addresses of load balancers and machines together.
const LOAD_BALANCERS_AND_MACHINES: &str = "10.212.0.0/15";
/// The IPv6 address of the node.
pub const NODE_IPV6: &str = "fd6b:3073:210::1";
/// The IPv6 addresses of pods.
pub const POD_SUBNET_V6: &str = "fd6b:3073:210::/64";
/// The IPv6 addresses of Services.
pub const SERVICE_SUBNET_V6: &str = "fd6b:3073:211::/112";
/// The beginning of the IPv6 addresses of load balancers.
pub const LOAD_BALANCER_PREFIX_V6: &str = "fd6b:3073:212::";
/// The bridge to which pods are connected.
pub const BRIDGE: &str = "k0stestbed0";
/// The nftables table of the test bed.
pub const TABLE: &str = "k0smotron-testbed";
/// The port of the API server.
pub const API_PORT: u16 = 6443;

/// Whether the cluster has both IP families.
pub fn is_dual_stack() -> bool {
    std::env::var_os("K0SMOTRON_DUAL_STACK").is_some_and(|value| value == "1")
}

/// The first, or both if the cluster has both IP families.
pub(super) fn per_family<T>(ipv4: T, ipv6: T) -> Vec<T> {
    [ipv4].into_iter().chain(is_dual_stack().then_some(ipv6)).collect()
}

/// The URL of the API server.
pub fn api_server() -> String {
    format!("https://{NODE_IP}:{API_PORT}")
}

/// Creates bridge, addresses, routes and rules.
pub fn up() -> Result<()> {
    // If a pod calls a Service whose pod is on the same bridge, the answer must pass the same rules.
    let filtered = ["nf_call_iptables", "1", "nf_call_ip6tables", "1"];
    let bridge = ["link", "add", BRIDGE, "address", "02:6b:30:73:00:01", "type", "bridge"];
    run("ip", &[&bridge[..], &filtered].concat())?;
    // The address must exist before the first pod, because the API server listens on it.
    run("ip", &["address", "add", &format!("{NODE_IP}/24"), "dev", BRIDGE])?;
    run("ip", &["link", "set", BRIDGE, "up"])?;
    // Without a default route, the API server could not call a webhook's Service.
    run("ip", &["route", "add", SERVICE_SUBNET, "dev", BRIDGE])?;
    if is_dual_stack() {
        // The whole range leads to the bridge, and goes with it. kube-proxy forwards what is meant for Services.
        run("ip", &["address", "add", &format!("{NODE_IPV6}/64"), "dev", BRIDGE, "nodad"])?;
        run("ip", &["route", "add", "fd6b:3073::/32", "dev", BRIDGE])?;
    }
    // This computer accepts packets for load balancers, and kube-proxy forwards them to the pods.
    run("ip", &["route", "add", "local", LOAD_BALANCER_SUBNET, "dev", "lo"])?;
    // Managers go on calling machines that have been removed. That must not leave this computer by its default route.
    run("ip", &["route", "replace", "unreachable", LOAD_BALANCERS_AND_MACHINES])?;
    firewall::admit(BRIDGE)?;
    // Pods reach other networks with the address of this computer. That includes those of machines.
    // A neighbour in the LAN could route to the cluster, so only this computer and its containers get in.
    // kube-proxy rejects calls to a node port without endpoints only on input, when conntrack has already recorded those from
    // this computer. For two minutes, a call from the same source port would then skip NAT and be refused, even with endpoints.
    nft(&format!(
        r#"table ip {TABLE} {{
            chain outside {{
                type nat hook postrouting priority srcnat
                ip saddr {POD_SUBNET} ip daddr != 10.210.0.0/14 masquerade
            }}
            chain unserved_node_ports {{
                type filter hook output priority filter
                ip daddr {NODE_IP} tcp dport 30000-32767 ct state new ct status & dnat == 0 reject with tcp reset
            }}
            chain neighbours {{
                type filter hook prerouting priority raw
                iifname "lo" accept
                iifname "k0s*" accept
                iifname "docker0" accept
                iifname "br-*" accept
                ip daddr {{ {POD_SUBNET}, {SERVICE_SUBNET}, {LOAD_BALANCER_SUBNET} }} drop
            }}
        }}
        "#
    ))
}

/// Removes them, as far as they exist.
pub fn down() {
    // The bridge comes first and goes last. Without it, the rules of kube-proxy and kube-router are another cluster's.
    let is_ours = has_bridge();
    if is_ours {
        crate::network_policies::remove_rules();
    }
    let _ = run("ip", &["route", "delete", "local", LOAD_BALANCER_SUBNET, "dev", "lo"]);
    let _ = run("ip", &["route", "delete", "unreachable", LOAD_BALANCERS_AND_MACHINES]);
    let _ = firewall::dismiss(BRIDGE);
    for table in [TABLE].into_iter().chain(is_ours.then_some("kube-proxy")) {
        for family in ["ip", "ip6"] {
            let _ = run("nft", &["delete", "table", family, table]);
        }
    }
    // Open connections keep the namespace of a killed pod, and so its interface, alive for minutes.
    for port in std::fs::read_dir(format!("/sys/class/net/{BRIDGE}/brif")).into_iter().flatten().flatten() {
        let _ = run("ip", &["link", "delete", &port.file_name().to_string_lossy()]);
    }
    let _ = run("ip", &["link", "delete", BRIDGE]);
}

fn has_bridge() -> bool {
    Path::new("/sys/class/net").join(BRIDGE).exists()
}

/// Which of them exist.
pub fn left() -> Vec<String> {
    let mut left = Vec::new();
    if has_bridge() {
        left.push(format!("bridge {BRIDGE}"));
    }
    let serves_our_pods = |table: &str| {
        run("nft", &["list", table])
            .is_ok_and(|rules| rules.contains(POD_SUBNET) || rules.contains(POD_SUBNET_V6))
    };
    let tables = run("nft", &["list", "tables"]).unwrap_or_default();
    left.extend(
        tables
            .lines()
            .filter(|line| line.ends_with(TABLE) || (line.ends_with(" kube-proxy") && serves_our_pods(line)))
            .map(str::to_owned),
    );
    let routes = run("ip", &["route", "show", "table", "local", LOAD_BALANCER_SUBNET]).unwrap_or_default();
    left.extend(routes.lines().map(|line| format!("route {line}")));
    left.extend(firewall::rules_of(BRIDGE).iter().map(|rule| format!("rule {rule}")));
    left
}

fn nft(rules: &str) -> Result<()> {
    use std::io::Write as _;
    let mut child = Command::new("nft").args(["-f", "-"]).stdin(Stdio::piped()).spawn().context("run nft")?;
    child.stdin.take().context("nft has no standard input")?.write_all(rules.as_bytes())?;
    if !child.wait()?.success() {
        bail!("nft rejected these rules:\n{rules}");
    }
    Ok(())
}
