//! A second control plane, whose controllers have no kubelet. With two members, etcd has no vote to spare.

use anyhow::{Context, Result, ensure};
use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};
use testbed::machine::fleet::FleetMachine;

use super::state::name;
use super::{NAME, OnMachines};
use crate::support::{CONTROL_PLANE, KillLoop, MACHINE, REMOTE_MACHINE, TestRun, answer, eventually};

const JOINING_SINCE: &str = "k0smotron.io/joining-since";

/// Needs three hosts, and k0s v1.34.4 or later: an interrupted join costs an older single controller its quorum.
pub async fn two_controllers_without_kubelets(run: &TestRun, hosts: &[FleetMachine]) -> Result<()> {
    let this = OnMachines::apply(run, hosts, e2e::pool::JOIN_PORT, without_kubelets).await?;
    let steps = async {
        this.grows_while_the_manager_is_killed().await?;
        let controllers = this.shrinks_unless_that_destroys_the_quorum().await?;
        this.an_interrupted_join_is_named_with_its_remedy(controllers).await?;
        this.nothing_is_left(this.start_deletion().await?).await
    };
    this.explain_failure(Box::pin(steps)).await
}

fn without_kubelets(mut objects: Vec<Value>) -> Vec<Value> {
    objects.retain(|object| {
        object["kind"] != "MachineDeployment" && object["kind"] != "K0sWorkerConfigTemplate"
    });
    for object in objects.iter_mut().filter(|object| object["kind"] == "K0sControlPlane") {
        object["spec"]["replicas"] = json!(1);
        object["spec"]["k0sConfigSpec"]["args"] = json!(["--disable-components=metrics-server"]);
    }
    objects
}

/// Whether this version of k0s stops an etcd member before it removes it.
fn stops_first(version: &str) -> bool {
    let numbers: Vec<u32> = version.split(['.', '+']).filter_map(|part| part.parse().ok()).collect();
    matches!((numbers[0], numbers[1]), (34, 4..) | (35, 1..=4))
}

impl OnMachines<'_> {
    async fn until_ready(&self, count: usize) -> Result<()> {
        let ready =
            |seen: &Value| seen["status"]["readyReplicas"] == count && seen["status"]["replicas"] == count;
        self.run.until(CONTROL_PLANE, NAME, &format!("{count} replicas are ready"), ready).await.map(drop)
    }

    async fn grows_while_the_manager_is_killed(&self) -> Result<()> {
        self.until_ready(1).await?;
        let kill_loop = KillLoop::start(self.run).await?;
        let grown = self.scale(2).await;
        let kills = kill_loop.stop(self.run).await?;
        grown?;
        ensure!(kills > 3, "the manager was killed only {kills} times");
        self.log(&format!(
            "two controllers without kubelets are ready; the manager was killed {kills} times"
        ));
        Ok(())
    }

    /// Returns the number of controllers that remain.
    async fn shrinks_unless_that_destroys_the_quorum(&self) -> Result<usize> {
        let version = self.run.version();
        if !stops_first(version) {
            self.observed("shrank from two controllers to one", self.scale(1)).await?;
            return Ok(1);
        }
        self.set_replicas("k0scontrolplane", NAME, 1).await?;
        let reason = "LeaveNeedsSurvivingQuorum";
        let message = self.run.until_condition(CONTROL_PLANE, NAME, "Reconciled", reason, &[version]).await?;
        self.run.until_event(CONTROL_PLANE, NAME, reason, &[version]).await?;
        self.until_controllers(2).await?;
        self.log(&format!("going to one controller is refused: {message}"));
        Ok(2)
    }

    async fn an_interrupted_join_is_named_with_its_remedy(&self, controllers: usize) -> Result<()> {
        let healthy = self.host_of(&self.controllers().await?[0]).await?;
        // While its peer port is in use, etcd ends before it has written anything.
        let mut free = Vec::new();
        for host in &self.pool.hosts {
            if self.pooled(host).await?["status"]["reserved"] == false {
                host.exec("systemd-run --unit occupant python3 -m http.server --directory /mnt 2380").await?;
                free.push(host);
            }
        }
        self.set_replicas("k0scontrolplane", NAME, controllers + 1).await?;
        let machine = answer("another controller begins to join", || async {
            let machine = self.controllers().await?.get(controllers).cloned().context("it has no Machine")?;
            ensure!(
                machine["metadata"]["annotations"][JOINING_SINCE].is_string(),
                "it has no {JOINING_SINCE}"
            );
            Ok(machine)
        })
        .await?;
        let (joiner, host) = (name(&machine), self.host_of(&machine).await?);
        self.run.until_true(REMOTE_MACHINE, joiner, "BootstrapExecSucceeded").await?;
        let is_member = || async {
            let members = healthy.exec("timeout 20 k0s etcd member-list").await?;
            Ok(members.contains(&format!("{}:2380", host.address())))
        };
        eventually("etcd has accepted the request to join", is_member).await?;
        host.exec("systemctl kill --signal KILL k0scontroller; systemctl stop k0scontroller").await?;
        for host in free {
            host.exec("systemctl stop occupant").await?;
        }

        // A join may take twenty minutes, which this test does not wait for.
        let since: Timestamp =
            machine["metadata"]["annotations"][JOINING_SINCE].as_str().unwrap_or_default().parse()?;
        self.run
            .annotate(MACHINE, joiner, JOINING_SINCE, &(since - SignedDuration::from_hours(1)).to_string())
            .await?;
        let message =
            self.run.until_condition(CONTROL_PLANE, NAME, "Reconciled", "NeverJoined", &[joiner]).await?;
        self.log(&format!("a controller that died while it joined is named: {message}"));
        let command =
            message.split('`').find(|part| part.starts_with("k0s etcd leave")).context("no command")?;
        healthy.exec(&format!("timeout 60 {command}")).await?;
        ensure!(!is_member().await?, "`{command}` has not removed the member");
        self.run.delete(MACHINE, joiner).await?;
        self.until_ready(controllers + 1).await?;
        self.log("the command has removed its member, and its replacement has joined");
        Ok(())
    }
}
