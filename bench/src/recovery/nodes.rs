//! Nodes that die and return, or are replaced.

use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use e2e::bed::NAMESPACE;
use e2e::demo::condition;
use e2e::objects::name;
use e2e::wait::{answer, eventually};
use serde_json::json;
use testbed::cluster::nodes::Node;

use super::bed::{Bed, each, get};
use super::subject::Subject;

/// A drain waits until the etcd member of the previous node is replaced. After this time it counts as blocked.
const DRAIN: Duration = Duration::from_mins(15);
/// A node stays NotReady at least this long, so that the manager has acted when it returns.
const AWAY: Duration = Duration::from_mins(1);
/// Kubernetes evicts the pods of a dead node after five minutes, and does nothing more.
const PAST_EVICTION: Duration = Duration::from_mins(7);

#[derive(Clone, Copy)]
enum Fault {
    PowerCut,
    Partition,
}

pub async fn under_one_controller(bed: &Bed, event: &str) -> Result<()> {
    let subject = Subject::start(bed, event, Some(["a", "b"]), json!({})).await?;
    for (fault, zone, next) in [(Fault::PowerCut, "b", "zone=c"), (Fault::Partition, "c", "zone=b")] {
        subject.kubectl(&["label", "--overwrite", "namespace", &subject.namespace, next])?;
        die_and_return(&subject, &bed.node_in(zone)?, fault, "90 s").await?;
    }
    subject.finish(true).await
}

pub async fn under_three_replicas(bed: &Bed, event: &str) -> Result<()> {
    let subject = Subject::start(bed, event, None, json!({"replicas": 3})).await?;
    let (mut nodes, leader) = (bed.cluster.nodes()?, node_of_the_leader(bed).await?);
    nodes.sort_by_key(|node| node.name() != leader);
    for (node, fault) in nodes.iter().zip([Fault::PowerCut, Fault::Partition, Fault::PowerCut]) {
        die_and_return(&subject, node, fault, "15 s").await?;
    }
    subject.finish(true).await
}

pub async fn replace_all(bed: &Bed, event: &str) -> Result<()> {
    let subject = Subject::start(bed, event, None, json!({"replicas": 3})).await?;
    let since = subject.worker_ready_since().await?;
    for node in bed.cluster.nodes()? {
        let (began, name) = (Instant::now(), node.name().to_owned());
        bed.cluster.replace_node(node, Some(DRAIN)).await?;
        bed.report_time(&format!("{name} drained and replaced"), began.elapsed(), "");
    }
    let began = Instant::now();
    subject.until_whole().await?;
    bed.report_time("three members after the last", began.elapsed(), "");
    bed.report_time("longest time without writes", subject.until_writes_go_on().await?.longest, "");
    let stayed = subject.worker_ready_since().await? == since;
    subject.finish(true).await?;
    ensure!(stayed, "the worker has not stayed Ready");
    Ok(())
}

async fn die_and_return(subject: &Subject<'_>, node: &Node, fault: Fault, target: &str) -> Result<()> {
    let (bed, path) = (subject.bed, format!("/api/v1/nodes/{}", node.name()));
    let is_ready = async |desired| Ok(condition(&get(&bed.admin, &path).await?, "Ready") == desired);
    let leading =
        if node_of_the_leader(bed).await? == node.name() { ", with the leading manager" } else { "" };
    let what = match fault {
        Fault::PowerCut => node.cut_power().await.map(|()| "power cut")?,
        Fault::Partition => node.machine.unplug().await.map(|()| "partition")?,
    };
    let began = Instant::now();
    let recovered = async {
        eventually("the node is NotReady", || is_ready(false)).await?;
        let noticed = Instant::now();
        bed.report_time(&format!("{what} of {}{leading}: NotReady", node.name()), noticed - began, "");
        bed.report_time(
            "writes go on after NotReady",
            subject.writes_go_on_within(PAST_EVICTION).await?.end - noticed,
            target,
        );
        tokio::time::sleep_until((noticed + AWAY).into()).await;
        anyhow::Ok(())
    }
    .await;
    // Later events need the node too.
    node.bring_back().await?;
    let back = Instant::now();
    eventually("the node is Ready", || is_ready(true)).await?;
    recovered?;
    subject.until_whole().await?;
    bed.report_time("whole after its return, with one database", back.elapsed(), "");
    bed.report_time("longest time without writes meanwhile", subject.until_writes_go_on().await?.longest, "");
    Ok(())
}

async fn node_of_the_leader(bed: &Bed) -> Result<String> {
    answer("a manager leads", || async {
        let leases =
            get(&bed.admin, &format!("/apis/coordination.k8s.io/v1/namespaces/{NAMESPACE}/leases")).await?;
        let holders: String =
            each(&leases["items"]).filter_map(|it| it["spec"]["holderIdentity"].as_str()).collect();
        let pods = get(&bed.admin, &format!("/api/v1/namespaces/{NAMESPACE}/pods")).await?;
        let leader = each(&pods["items"]).find(|pod| holders.contains(name(pod)));
        Ok(leader
            .and_then(|pod| pod["spec"]["nodeName"].as_str())
            .context("no pod holds the Lease")?
            .to_owned())
    })
    .await
}
