//! The same cluster with the commands from the manual of k0s, each at the earliest moment.

use std::collections::VecDeque;
use std::time::Instant;

use anyhow::{Context, Result, bail};
use e2e::demo::WORKER_ARGS;
use e2e::pool::Pool;
use kube::Client;
use serde_json::{Value, json};
use testbed::machine::Machine;

use super::moments::{Moments, until_complete};
use super::{CONTROLLERS, MEMBERS, client, retry, until_true};

/// A running cluster.
pub struct ByHand<'a> {
    pub workload: Client,
    /// Oldest first.
    controllers: VecDeque<&'a Machine>,
    spare: &'a Machine,
    config: String,
    arguments: String,
}

impl<'a> ByHand<'a> {
    /// Takes configuration and arguments from the K0sControlPlane among the objects. Also returns how long it took.
    pub async fn create(pool: &'a Pool, objects: &[Value]) -> Result<(Self, Moments)> {
        let [first, joiners @ .., worker, spare] = &pool.hosts[..] else { bail!("too few hosts") };
        let control_plane = objects.iter().find(|object| object["kind"] == "K0sControlPlane");
        let spec = &control_plane.context("no K0sControlPlane")?["spec"]["k0sConfigSpec"];
        let mut config = spec["k0s"].clone();
        config["spec"]["api"] = json!({"externalAddress": pool.balancer.address()});
        let args: Vec<String> = serde_json::from_value(spec["args"].clone())?;
        let arguments = format!("--enable-dynamic-config --config /etc/k0s.yaml {}", args.join(" "));

        let began = Instant::now();
        first.write_file("/etc/k0s.yaml", &config.to_string()).await?;
        first.exec(&format!("k0s install controller {arguments} && k0s start")).await?;
        let kubeconfig =
            retry(async || first.exec("test -e /run/k0s/status.sock && k0s kubeconfig admin").await).await?;
        let workload = client(&kubeconfig).await?;
        let mut this =
            Self { workload, controllers: [first].into(), spare, config: config.to_string(), arguments };
        let workload = this.workload.clone();
        let joins = async {
            this.join(worker, "worker", &WORKER_ARGS.join(" ")).await?;
            for host in joiners {
                until_true(&this.workload, MEMBERS, "Joined", this.controllers.len()).await?;
                this.add_controller(host).await?;
            }
            anyhow::Ok(())
        };
        let ((), moments) = tokio::try_join!(joins, until_complete(&workload, began))?;
        Ok((this, moments))
    }

    /// Replaces each controller. The host of one that has left serves for the next one.
    pub async fn roll_out(&mut self) -> Result<()> {
        for _ in 0..CONTROLLERS {
            let new = self.spare;
            self.add_controller(new).await?;
            until_true(&self.workload, MEMBERS, "Joined", CONTROLLERS + 1).await?;
            until_true(&self.workload, "/api/v1/nodes", "Ready", CONTROLLERS + 2).await?;
            self.spare = self.controllers.pop_front().context("no controller")?;
            let old = self.spare.exec("hostname").await?;
            let old = old.trim();
            for command in [
                format!("drain {old} --ignore-daemonsets --delete-emptydir-data"),
                format!(r#"patch etcdmember {old} --type=merge -p '{{"spec":{{"leave":true}}}}'"#),
                format!("wait etcdmember {old} --for=condition=Joined=False"),
            ] {
                retry(async || new.exec(&format!("k0s kubectl {command}")).await).await?;
            }
            // The reset fails to remove the data directory itself, which is a mount point.
            self.spare.exec("k0s stop; k0s reset; rm -rf /var/lib/k0s/*").await?;
            let delete = format!("k0s kubectl delete --ignore-not-found etcdmember,controlnode,node {old}");
            retry(async || new.exec(&delete).await).await?;
        }
        until_complete(&self.workload, Instant::now()).await.map(drop)
    }

    async fn add_controller(&mut self, host: &'a Machine) -> Result<()> {
        host.write_file("/etc/k0s.yaml", &self.config).await?;
        self.join(host, "controller", &self.arguments).await?;
        self.controllers.push_back(host);
        Ok(())
    }

    async fn join(&self, host: &Machine, role: &str, arguments: &str) -> Result<()> {
        let token =
            retry(async || self.controllers[0].exec(&format!("k0s token create --role {role}")).await)
                .await?;
        host.write_file("/etc/k0s.token", &token).await?;
        host.exec(&format!("k0s install {role} {arguments} --token-file /etc/k0s.token && k0s start"))
            .await
            .map(drop)
    }
}
