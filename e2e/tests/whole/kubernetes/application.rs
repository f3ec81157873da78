//! An application answers by its DNS name during an update and a rollout, and its hosts then serve another cluster.

use std::collections::BTreeMap;
use std::net::SocketAddr;

use anyhow::{Result, bail, ensure};
use e2e::demo::condition;
use serde_json::{Value, json};

use super::cluster::Cluster;
use super::site::Site;
use crate::support::{CONTROL_PLANE, Kind, TestRun, answer, eventually, name};

const DEPLOYMENT: Kind = ("cluster.x-k8s.io", "v1beta2", "MachineDeployment", "machinedeployments");
const TEMPLATE: Kind =
    ("bootstrap.cluster.x-k8s.io", "v1beta2", "K0sWorkerConfigTemplate", "k0sworkerconfigtemplates");
const CONTROLLERS: usize = 3;
const NODES: usize = CONTROLLERS + 1;
/// Seconds without an answer. k0s's CoreDNS stops before kube-proxy has dropped it, which can cost a client one request.
const LONGEST_GAP: i64 = 10;

pub async fn answers_while_its_cluster_changes(run: &TestRun) -> Result<()> {
    let next = run.next_version()?;
    // With one spare host, all replacements but the first get a host that has served before.
    let site = &Site::start(run, NODES + 1, &[&run.bed.k0s, &next]).await?;
    let first = Cluster { run, site, name: "shop" };
    first.create(first.on_machines(CONTROLLERS, 1)?)?;
    first.until_whole(NODES).await?;
    pods_reach_each_other(&first).await?;

    let began = reconcile::clock::now().as_second();
    run.patch(CONTROL_PLANE, first.name, json!({"spec": {"version": next.version}})).await?;
    until_hosts_run(site, CONTROLLERS, &next.version).await?;
    let is_updated = |observed: &Value| observed["status"]["upToDateReplicas"] == CONTROLLERS;
    run.until(CONTROL_PLANE, first.name, "it is updated", is_updated).await?;
    first.until_whole(NODES).await?;
    clients_were_answered(&first, began, "the update").await?;

    let old = first.machines().await?;
    run.patch(CONTROL_PLANE, first.name, json!({"spec": {"k0sConfigSpec": {"preK0sCommands": ["true"]}}}))
        .await?;
    until_replaced(&first, &old, CONTROLLERS).await?;
    run.patch(TEMPLATE, "shop-workers", json!({"spec": {"template": {"spec": {"version": next.version}}}}))
        .await?;
    run.patch(DEPLOYMENT, "shop-workers", json!({"spec": {"rollout": {"after": reconcile::clock::now()}}}))
        .await?;
    until_replaced(&first, &old, NODES).await?;
    until_hosts_run(site, NODES, &next.version).await?;
    first.until_whole(NODES).await?;
    clients_were_answered(&first, began, "the update and the rollout").await?;
    first.delete().await?;

    let second = Cluster { run, site, name: "successor" };
    let mut objects = second.on_machines(1, 1)?;
    objects.retain(|object| object["kind"] != "PooledRemoteMachine");
    second.create(objects)?;
    second.until_whole(2).await?;
    pods_reach_each_other(&second).await?;
    second.delete().await
}

/// Deploys the application, and calls each address of each server from each client. Servers are on different Nodes.
pub async fn pods_reach_each_other(cluster: &Cluster<'_>) -> Result<()> {
    let manifest = e2e::repo::root().join("e2e/tests/whole/kubernetes/application.yaml");
    cluster.kubectl(&["apply", "-f", &manifest.to_string_lossy()]).await?;
    cluster.kubectl(&["rollout", "status", "deployments", "--timeout=5m"]).await?;
    let columns = "-ocustom-columns=:metadata.name,:status.podIPs[*].ip";
    let pods = cluster.kubectl(&["get", "pods", "--no-headers", columns]).await?;
    let (servers, clients): (Vec<_>, Vec<_>) =
        pods.lines().filter_map(|line| line.split_once(' ')).partition(|(pod, _)| pod.starts_with("web"));
    ensure!(servers.len() == 2 && clients.len() == 2, "{pods}");
    for (client, _) in clients {
        for (server, addresses) in &servers {
            for address in addresses.trim().split(',') {
                let url = format!("http://{}", SocketAddr::new(address.parse()?, 80));
                let call = ["exec", client, "--", "curl", "-sSf", "-m5", &url];
                let answered = answer("a pod reaches another", || cluster.kubectl(&call)).await?;
                ensure!(answered.trim() == *server, "{answered} has answered for {server}");
            }
        }
    }
    cluster.run.log(&format!("the pods of {} reach each other", cluster.name));
    Ok(())
}

async fn until_hosts_run(site: &Site, hosts: usize, version: &str) -> Result<()> {
    for desired in 1..=hosts {
        eventually(&format!("{desired} hosts run {version}"), || async {
            let mut count = 0;
            for host in &site.hosts {
                count += usize::from(host.try_exec("k0s status").await?.stdout.contains(version));
            }
            Ok(count >= desired)
        })
        .await?;
    }
    Ok(())
}

async fn until_replaced(cluster: &Cluster<'_>, old: &[Value], machines: usize) -> Result<()> {
    for desired in 1..=machines {
        eventually(&format!("{desired} Machines are replaced"), || async {
            let now = cluster.machines().await?;
            let (kept, new): (Vec<_>, Vec<_>) =
                now.iter().partition(|it| old.iter().any(|old| name(old) == name(it)));
            let ready = new.iter().filter(|machine| condition(machine, "Ready")).count();
            Ok(ready >= desired && kept.len() + desired <= old.len())
        })
        .await?;
    }
    Ok(())
}

/// No client went without an answer for long, and there always was a client.
async fn clients_were_answered(cluster: &Cluster<'_>, began: i64, during: &str) -> Result<()> {
    let mut answers = vec![began, reconcile::clock::now().as_second()];
    let mut log = String::new();
    for host in &cluster.site.hosts {
        log += &host.exec("[ ! -e /srv/requests/log ] || cat /srv/requests/log").await?;
    }
    let (mut last_answer, mut failures, mut gap, mut requests) = (BTreeMap::new(), Vec::new(), 0, 0);
    for line in log.lines() {
        let [client, time, status, ..] = line.split(' ').collect::<Vec<_>>()[..] else {
            bail!("cannot read {line:?}")
        };
        let time: i64 = time.parse()?;
        if time < began {
            continue;
        }
        requests += 1;
        let last = last_answer.entry(client).or_insert(time);
        gap = gap.max(time - *last);
        if status == "200" {
            *last = time;
            answers.push(time);
        } else {
            failures.push(line);
        }
    }
    answers.sort_unstable();
    let gap = answers.windows(2).map(|pair| pair[1] - pair[0]).fold(gap, i64::max);
    let summary = format!(
        "during {during}, {} of {requests} requests failed; the longest gap was {gap} s",
        failures.len()
    );
    ensure!(gap <= LONGEST_GAP, "{summary}\n{}", failures.join("\n"));
    cluster.run.log(&summary);
    Ok(())
}
