//! An endpoint that moves only when its host is cleaned, like that of kube-vip as a DaemonSet (I-33).
//!
//! Scenario `sticky-endpoint`: a full rollout behind it.

use std::cell::Cell;
use std::net::Ipv4Addr;
use std::time::Duration;

use anyhow::{Result, bail, ensure};
use serde_json::json;
use testbed::machine::Machine;

use crate::machines::{NAME, OnMachines, only_controllers};
use crate::support::{CONTROL_PLANE, TestRun, answer};

pub async fn a_rollout_ends_although_the_endpoint_stays_with_a_leaving_controller(
    run: &TestRun,
) -> Result<()> {
    let pool = OnMachines::pool_with_images(run, 4, &[&run.bed.k0s]).await?;
    // Hosts get their addresses from the tenth on.
    let address = Ipv4Addr::from(pool.balancer.address().to_bits() + 1);
    let variables = [("CONTROL_PLANE_ENDPOINT_HOST", address.to_string())];
    let objects = pool.cluster_from(&run.bed, &OnMachines::demo(run), "cluster-template.yaml", &variables)?;
    let this = OnMachines::with_objects(run, pool, only_controllers(objects, |_| {}))?;
    let moves = Cell::new(0);
    let rollout = async {
        run.until_true(CONTROL_PLANE, NAME, "Available").await?;
        this.until_controllers(3).await?;
        let old = this.controllers().await?;
        this.keeps_its_data(Box::pin(async {
            this.edit_with_argument(json!({}), "--verbose").await?;
            // It also finds the Node of a former controller.
            this.until_replaced(&old, 3).await
        }))
        .await?;
        ensure!(moves.get() > 0, "no controller has left while it held the endpoint");
        this.log("three controllers are replaced, and the Nodes of the former ones are gone");
        Ok(())
    };
    let steps = async {
        tokio::select! {
            done = Box::pin(rollout) => done?,
            failure = this.address_stays_with_the_oldest(address, &moves) => failure?,
        }
        this.nothing_is_left(this.start_deletion().await?).await
    };
    this.explain_failure(Box::pin(steps)).await
}

async fn has_k0s(host: &Machine) -> bool {
    host.exec("test -e /etc/systemd/system/k0scontroller.service").await.is_ok()
}

impl OnMachines<'_> {
    /// Returns only if it fails.
    async fn address_stays_with_the_oldest(&self, address: Ipv4Addr, moves: &Cell<usize>) -> Result<()> {
        loop {
            let host = answer("a controller can take the address", || async {
                for machine in self.controllers().await? {
                    let host = self.host_of(&machine).await?;
                    // An address that a host has before its bootstrap counts as its own (I-23).
                    if has_k0s(host).await {
                        return Ok(host);
                    }
                }
                bail!("there is none")
            })
            .await?;
            host.exec(&format!("ip address add {address}/32 dev eth0")).await?;
            // What gratuitous ARP would do.
            let forget = format!("ip neighbour flush to {address}");
            testbed::run::run("sh", &["-c", &forget])?;
            for other in &self.pool.hosts {
                other.exec(&forget).await?;
            }
            while has_k0s(host).await {
                tokio::time::sleep(Duration::from_secs(1)).await;
            }
            host.exec(&format!("ip address delete {address}/32 dev eth0")).await?;
            self.log(&format!("{} is cleaned, and gives up the endpoint", host.address()));
            moves.update(|count| count + 1);
        }
    }
}
