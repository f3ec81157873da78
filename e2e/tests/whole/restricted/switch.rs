//! A cluster of the released manager becomes restricted, and returns to root.
//!
//! Scenario `restricted-switch`: with a census. It has the steps of `restricted`, and `released-etcd`,
//! `released-sqlite`, `switch`, `back`.

use std::path::Path;

use anyhow::{Context, Result, ensure};
use e2e::repo;
use serde_json::{Value, json};
use testbed::cluster::network::NODE_IP;
use testbed::process::{Guard, Lifetime, Program};

use super::lived_in::LivedIn;
use super::restricted;
use super::tenancy::Tenancy;
use crate::recovery::ask;
use crate::support::{TestRun, answer, pods};

/// Only the newest manager in `e2e/upgrade-from` acts in the namespace during `work`. It runs as a process.
pub async fn by_the_released_manager(
    tenancy: &Tenancy<'_>,
    work: impl Future<Output = Result<()>>,
) -> Result<()> {
    let run = tenancy.run;
    let released = testbed::run::run(repo::root().join("hack/base-manager"), &[""; 0])?;
    // Like a pod, it must resolve the names of Services.
    let resolver = run.folder(&run.namespace)?.join("resolv.conf");
    std::fs::write(&resolver, format!("nameserver {NODE_IP}\nsearch cluster.local\noptions ndots:5\n"))?;
    let meanwhile = async {
        let manager = Program::new("released-manager", Path::new("unshare"), Lifetime::ThisProcess)
            .args(["--mount", "sh", "-c", r#"mount --bind "$0" /etc/resolv.conf && exec "$@""#])
            .args([&resolver, Path::new(released.trim())])
            .args(["--enable-controller=control-plane", "--webhook-port=0", "--diagnostics-address=0"])
            .args(["--health-probe-bind-address=127.0.0.1:0", "--snapshot-image", e2e::images::MANAGER])
            .args(["--namespace", &run.namespace])
            .env("KUBECONFIG", run.kubeconfig());
        let _manager = Guard(manager.start(&run.folder(&run.namespace)?)?);
        work.await
    };
    tenancy.without_the_managers(Box::pin(meanwhile)).await
}

pub async fn to_restricted(cluster: &LivedIn<'_>) -> Result<()> {
    let run = cluster.tenancy.run;
    cluster.change(restricted(run)).await?;
    until_all_pods_name(run, cluster.name, &json!(cluster.tenancy.uid())).await?;
    cluster.is_whole("the switch").await?;
    cluster.restarts().await
}

pub async fn back(cluster: &LivedIn<'_>) -> Result<()> {
    let run = cluster.tenancy.run;
    cluster.tenancy.enforce("baseline").await?;
    cluster.change(json!({"podSecurity": null, "image": e2e::images::k0s_name(run.version())})).await?;
    until_all_pods_name(run, cluster.name, &Value::Null).await?;
    cluster.is_whole("the switch back").await?;
    let users = "for it in 1 $(pidof kube-apiserver); do grep ^Uid: /proc/$it/status | cut -f2; done";
    let pod = format!("kmc-{}-0", cluster.name);
    let users = ask(run, &["exec", &pod, "-c", "controller", "--", "sh", "-ec", users]).await?;
    ensure!(users.lines().eq(["0", "101"]), "the container and the API server run as {users:?}");
    Ok(())
}

async fn until_all_pods_name(run: &TestRun, cluster: &str, user: &Value) -> Result<()> {
    answer(&format!("all pods of {cluster} name the user {user}"), || async {
        let pods = pods(run, cluster).await?;
        pods.first().context("there is no pod")?;
        for pod in pods.iter().map(|it| json!(it)) {
            ensure!(
                pod["spec"]["securityContext"]["runAsUser"] == *user,
                "{} does not",
                pod["metadata"]["name"]
            );
        }
        Ok(())
    })
    .await
}
