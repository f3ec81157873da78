//! Keeps providers and their hosts from reaching a cloud or a metadata address. The rules last as long as the test bed.

use anyhow::{Context, Result, ensure};
use serde_json::{Value, json};
use testbed::cluster::network::{KUBERNETES_SERVICE_IP, LOAD_BALANCER_SUBNET, NODE_IP, TABLE};
use testbed::image::BUSYBOX;
use testbed::run::run as command;

use super::Cloud;
use crate::support::{TestRun, answer, kubectl};

const HOSTS: &str = "10.213.0.0/16";

/// Nothing that enters through a bridge of the test bed leaves this computer. This must precede the provider's pod.
pub fn around_the_test_bed() -> Result<()> {
    chain("fence", "forward priority filter", &[r#"iifname "k0s*" oifname != "k0s*" reject"#.into()])
}

/// The provider's pod reaches only API servers and its simulator, and has no name server.
pub async fn around_the_provider(run: &TestRun, cloud: Cloud) -> Result<()> {
    let pod = cloud.pod(run).await?;
    let from = format!("ip saddr {} ct state new", pod["status"]["podIP"].as_str().context("no address")?);
    let mut allowed = vec![
        format!("ip daddr {KUBERNETES_SERVICE_IP} tcp dport 443"),
        format!("ip daddr {{ {LOAD_BALANCER_SUBNET}, {HOSTS} }} tcp dport 6443"),
    ];
    allowed.push(match cloud.simulator_port() {
        Some(port) => format!("ip daddr {NODE_IP} tcp dport {port}"),
        // The provider's bootstrap check.
        None => format!("ip daddr {HOSTS} tcp dport 22"),
    });
    let mut rules: Vec<_> = allowed.iter().map(|to| format!("{from} {to} accept")).collect();
    rules.push(format!("{from} counter reject"));
    // After connection tracking, and before a Service's address is translated.
    let install = || chain(&chain_of(cloud), "prerouting priority mangle", &rules);
    install()?;
    a_connection_is_rejected(run, cloud, &pod).await?;
    install()
}

/// Fails if the provider has tried to reach anything else.
pub fn nothing_was_rejected(cloud: Cloud) -> Result<()> {
    let rules = command("nft", &["list", "chain", "ip", TABLE, &chain_of(cloud)])?;
    ensure!(rules.contains("counter packets 0 "), "the provider has tried to leave its fence:\n{rules}");
    Ok(())
}

/// As with private subnets, the management cluster reaches these hosts only through their load balancer.
pub fn hide_from_pods(subnet: &str) -> Result<()> {
    let rule =
        format!("ip saddr {} ip daddr {subnet} ct state new drop", testbed::cluster::network::POD_SUBNET);
    chain("private_subnets", "forward priority filter", &[rule])
}

/// Tries a server of this test from the pod's network namespace.
async fn a_connection_is_rejected(run: &TestRun, cloud: Cloud, pod: &Value) -> Result<()> {
    let server = std::net::TcpListener::bind((NODE_IP, 0))?;
    server.set_nonblocking(true)?;
    let port = server.local_addr()?.port();
    let probe = json!({"spec": {"ephemeralContainers": [{
        "name": format!("probe-{port}"), "image": BUSYBOX, "securityContext": {"runAsUser": 65532},
        "args": ["-c", format!("timeout 5 wget -O- http://{NODE_IP}:{port}")],
    }]}});
    let (name, patch) = (e2e::objects::name(pod), format!("--patch={probe}"));
    let add = ["patch", "pod", name, "-n", cloud.namespace(), "--subresource=ephemeralcontainers", &patch];
    kubectl(&run.kubeconfig(), &add).await?;
    answer("the probe has ended", || async {
        let pod = cloud.pod(run).await?;
        let mut probes = pod["status"]["ephemeralContainerStatuses"].as_array().into_iter().flatten();
        let own = probes.find(|it| it["name"] == format!("probe-{port}")).context("it has no status")?;
        ensure!(own["state"]["terminated"].is_object(), "its state is {}", own["state"]);
        Ok(())
    })
    .await?;
    ensure!(server.accept().is_err(), "a connection has passed the fence");
    ensure!(nothing_was_rejected(cloud).is_err(), "the fence has not counted the probe");
    Ok(())
}

fn chain_of(cloud: Cloud) -> String {
    format!("fence_{}", cloud.name())
}

/// Creates or replaces a chain, in one transaction.
fn chain(name: &str, hook: &str, rules: &[String]) -> Result<()> {
    let chain = format!("ip {TABLE} {name}");
    let mut script =
        vec![format!("add chain {chain} {{ type filter hook {hook}; }}"), format!("flush chain {chain}")];
    script.extend(rules.iter().map(|rule| format!("add rule {chain} {rule}")));
    command("nft", &[script.join("\n")]).map(drop)
}
