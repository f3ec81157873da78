//! A controller and a worker in the most common LAN, with the template's IPv4 ranges and IPv6 beside them (C-88, C-51).

use std::process::Command;

use anyhow::{Context, Result, ensure};
use e2e::demo::condition;
use serde_json::{Value, json};
use testbed::control_plane::apply;
use testbed::run::output;

use super::application::pods_reach_each_other;
use super::cluster::{Cluster, merge};
use super::site::Site;
use crate::support::{CONTROL_PLANE, MACHINE, TestRun, answer, kubectl, name, workload_client};

const LAN: &str = "192.168.1.0/24";
const IPV6_PREFIX: &str = "fd55:1::";

pub async fn two_hosts_with_both_families_keep_their_router(run: &TestRun) -> Result<()> {
    for overlap in ["match", "root"] {
        let routes = output(Command::new("ip").args(["-4", "route", "show", overlap, LAN]))?;
        ensure!(
            routes.lines().all(|route| route.starts_with("default")),
            "this computer uses {LAN} itself; run this scenario in a VM, or leave `lan` out with K0SMOTRON_ONLY"
        );
    }
    let site = &Site::in_subnet(run, Some(LAN.into()), 2, &[&run.bed.k0s]).await?;
    for (host, number) in site.hosts.iter().zip(1..) {
        host.exec(&format!("ip address add {IPV6_PREFIX}{number}/64 dev eth0 nodad")).await?;
    }
    // The load balancer and the registry have the router's address, so a host that lost it would not become whole.
    let cluster = Cluster { run, site, name: "lan" };
    let mut objects = cluster.on_machines(1, 0)?;
    objects.iter_mut().for_each(add_ipv6);
    cluster.create(objects)?;
    a_worker_replaces_the_node_that_its_host_has_left(&cluster).await?;
    cluster.until_whole(2).await?;
    let addresses = cluster.kubectl(&["get", "nodes", "-o=jsonpath={..addresses[*].address}"]).await?;
    ensure!(addresses.matches(IPV6_PREFIX).count() == 2, "the Nodes have {addresses}");
    pods_reach_each_other(&cluster).await?;
    let addresses = cluster.kubectl(&["get", "pods", "-o=jsonpath={..podIPs[*].ip}"]).await?;
    ensure!(addresses.matches("::").count() == 4, "the pods have {addresses}");
    cluster.delete().await
}

fn add_ipv6(object: &mut Value) {
    let host = json!({"nodeAddress": {"ipv4": ["eth0"], "ipv6": ["eth0"]}});
    let added = match object["kind"].as_str() {
        Some("Cluster") => json!({"clusterNetwork": {
            "pods": {"cidrBlocks": ["fd55:2::/108"]}, "services": {"cidrBlocks": ["fd55:3::/108"]},
        }}),
        Some("K0sControlPlane") => json!({"k0sConfigSpec": host}),
        Some("K0sWorkerConfigTemplate") => json!({"template": {"spec": host}}),
        _ => return,
    };
    merge(&mut object["spec"], added);
}

/// Cluster API leaves such a Node if it has no connection when it deletes a Machine.
async fn a_worker_replaces_the_node_that_its_host_has_left(cluster: &Cluster<'_>) -> Result<()> {
    let run = cluster.run;
    run.until_true(CONTROL_PLANE, cluster.name, "Available").await?;
    let controller = cluster.machines().await?.remove(0);
    let has_host = |it: &Value| it["spec"]["providerID"].is_string();
    let controller = run.until(MACHINE, name(&controller), "it has a host", has_host).await?;
    let mut ids = cluster.site.hosts.iter().map(|host| format!("remote-machine://{}:22", host.address()));
    let free = ids.find(|id| controller["spec"]["providerID"] != *id).context("no host is free")?;
    let node = json!({"apiVersion": "v1", "kind": "Node", "metadata": {"name": "former"}, "spec": {"providerID": free}});
    apply(&workload_client(run, cluster.name).await?, &[node]).await?;
    kubectl(&run.kubeconfig(), &["scale", "machinedeployment", "lan-workers", "--replicas=1"]).await?;
    answer("each Machine has its own Node", || async {
        let machines = cluster.machines().await?;
        let is_linked = |it: &&Value| condition(it, "Ready") && it["status"]["nodeRef"]["name"] == name(it);
        ensure!(
            machines.iter().filter(is_linked).count() == 2,
            "{}",
            cluster.kubectl(&["get", "nodes"]).await?
        );
        Ok(())
    })
    .await
}
