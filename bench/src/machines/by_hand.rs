//! The same cluster with the commands from the manual of k0s, each at the earliest moment.

use std::time::Instant;

use anyhow::{Context, Result, bail};
use e2e::demo::WORKER_ARGS;
use e2e::pool::Pool;
use serde_json::{Value, json};

use super::{MEMBERS, client, retry, until_complete, until_true};

/// Takes configuration and arguments from the K0sControlPlane among the objects. Returns the seconds that it took.
pub async fn run(pool: &Pool, objects: &[Value]) -> Result<f64> {
    let [first, joiners @ .., worker] = &pool.hosts[..] else { bail!("too few hosts") };
    let control_plane = objects.iter().find(|object| object["kind"] == "K0sControlPlane");
    let spec = &control_plane.context("no K0sControlPlane")?["spec"]["k0sConfigSpec"];
    let mut config = spec["k0s"].clone();
    config["spec"]["api"] = json!({"externalAddress": pool.balancer.address()});
    let args: Vec<String> = serde_json::from_value(spec["args"].clone())?;
    let controller = format!("controller --enable-dynamic-config --config /etc/k0s.yaml {}", args.join(" "));
    let join = async |host: &testbed::machine::Machine, role: &str, install: &str| {
        let token = retry(async || first.exec(&format!("k0s token create --role {role}")).await).await?;
        host.write_file("/etc/k0s.token", &token).await?;
        host.exec(&format!("k0s install {install} --token-file /etc/k0s.token && k0s start")).await
    };

    let began = Instant::now();
    first.write_file("/etc/k0s.yaml", &config.to_string()).await?;
    first.exec(&format!("k0s install {controller} && k0s start")).await?;
    let kubeconfig =
        retry(async || first.exec("test -e /run/k0s/status.sock && k0s kubeconfig admin").await).await?;
    let workload = client(&kubeconfig).await?;
    join(worker, "worker", &format!("worker {}", WORKER_ARGS.join(" "))).await?;
    for (index, host) in joiners.iter().enumerate() {
        until_true(&workload, MEMBERS, "Joined", index + 1).await?;
        host.write_file("/etc/k0s.yaml", &config.to_string()).await?;
        join(host, "controller", &controller).await?;
    }
    until_complete(&workload).await?;
    Ok(began.elapsed().as_secs_f64())
}
