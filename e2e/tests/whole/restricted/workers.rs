//! The flavor `hcp` with a restricted control plane and two whole workers.
//!
//! Scenario `restricted-workers`. Steps: `up`, `pods`, `conformance`, `down`.

use anyhow::{Result, bail, ensure};
use serde_json::json;
use testbed::image::BUSYBOX;

use super::processes::CONTROL_PLANE;
use super::tenancy::Tenancy;
use super::{restricted, sidecars_work, with_all_sidecars_and_encryption};
use crate::kubernetes::cluster::Cluster;
use crate::kubernetes::{CONNECTIONS, site_for_tests, suite};
use crate::recovery::snapshots::steps;
use crate::support::HOSTED_CONTROL_PLANE;

const STEPS: &str = "up,pods,conformance,pods,down";

pub async fn pass_the_conformance_tests(tenancy: &Tenancy<'_>) -> Result<()> {
    let run = tenancy.run;
    tenancy.enforce("restricted").await?;
    let cluster = &Cluster { run, site: &site_for_tests(run, 2).await?, name: "whole" };
    cluster.site.registry.mirror(&testbed::image::busybox()?)?;
    let programs = &[&CONTROL_PLANE[..], &["etcd"]].concat();
    let step = async |name: &str| match name {
        "up" => comes_up(cluster).await,
        "pods" => tenancy.has_no_privileges_during(programs, pods_have_logs_and_exec(cluster)).await,
        "conformance" => suite::passes(run, &cluster.kubeconfig().await?, CONNECTIONS, "").await,
        "down" => cluster.delete().await,
        _ => bail!("there is no such step; use {STEPS}"),
    };
    steps(run, STEPS, step).await
}

async fn comes_up(cluster: &Cluster<'_>) -> Result<()> {
    let mut objects = cluster.hosted(&[])?;
    for object in objects.iter_mut().filter(|it| it["kind"] == HOSTED_CONTROL_PLANE.2) {
        let ports = json!({"service": {"apiPort": 30078, "konnectivityPort": 30079}});
        for fields in [restricted(cluster.run), with_all_sidecars_and_encryption(), ports] {
            k0s::merge(&mut object["spec"], fields);
        }
    }
    cluster.create(objects)?;
    cluster.until_whole(2).await
}

async fn pods_have_logs_and_exec(cluster: &Cluster<'_>) -> Result<()> {
    for node in cluster.kubectl(&["get", "nodes", "-o=jsonpath={.items[*].metadata.name}"]).await?.split(' ')
    {
        let spec = json!({"spec": {"nodeName": node, "terminationGracePeriodSeconds": 1}});
        let (image, overrides) = (format!("--image={BUSYBOX}"), format!("--overrides={spec}"));
        let script = "echo started; exec sleep 3600";
        cluster.kubectl(&["run", node, &image, &overrides, "--command", "--", "sh", "-c", script]).await?;
        cluster.kubectl(&["wait", "--for=condition=Ready", "pod", node, "--timeout=3m"]).await?;
        let host = cluster.kubectl(&["exec", node, "--", "hostname"]).await?;
        let log = cluster.kubectl(&["logs", node]).await?;
        ensure!(host.trim() == node && log.trim() == "started", "{node} answers {host:?}, and logs {log:?}");
        cluster.kubectl(&["delete", "pod", node]).await?;
    }
    sidecars_work(cluster.run, cluster.name, true).await
}
