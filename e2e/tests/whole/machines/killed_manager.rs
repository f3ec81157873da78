//! A control plane without kubelets is created, scaled and deleted, while its manager is killed after every few writes.

use anyhow::{Context, Result, ensure};
use serde_json::Value;

use super::state::JOINED_AT;
use super::{NAME, OnMachines};
use crate::support::{
    CONTROL_PLANE, FaultyManager, MACHINE, REMOTE_MACHINE, TestRun, answer, eventually, name,
};

pub async fn a_manager_that_is_killed_again_and_again_loses_no_member(run: &TestRun) -> Result<()> {
    // Each new manager has to see the leases being renewed, which takes seconds.
    let writes = if testbed::is_long_run() { 1 } else { 3 };
    let this = OnMachines::without_kubelets(run, 3).await?;
    let manager = FaultyManager::start(run, move |faults| {
        faults.events_do_not_count();
        faults.cut_after_write(writes);
    })
    .await?;
    let steps = async {
        this.settles(1).await?;
        this.scale_without_pause(2).await?;
        let replaced = this.shrinks_to_one_unless_that_destroys_the_quorum().await?;
        this.an_interrupted_join_is_named_with_its_remedy().await?;
        this.a_controller_that_is_stopped_is_not_ready().await?;
        this.scale_without_pause(2).await?;
        this.nothing_is_left(this.start_deletion().await?).await?;
        // Three controllers, and the one whose join was interrupted.
        let (created, needed) = (this.created_machines()?, 4 + replaced);
        ensure!(created == needed, "{created} Machines were created instead of {needed}");
        Ok(())
    };
    this.explain_failure(Box::pin(steps)).await?;
    let kills = manager.stop().await?;
    ensure!(kills > 40 / writes, "the manager was killed only {kills} times");
    this.log(&format!("the manager was killed {kills} times, each time after write {writes}"));
    Ok(())
}

/// Whether this version of k0s stops an etcd member before it removes it.
fn stops_first(version: &str) -> bool {
    let numbers: Vec<u32> = version.split(['.', '+']).filter_map(|part| part.parse().ok()).collect();
    matches!((numbers[0], numbers[1]), (34, 4..) | (35, 1..=4))
}

impl OnMachines<'_> {
    pub(super) async fn until_ready(&self, ready: usize, of: usize) -> Result<()> {
        let holds = |observed: &Value| {
            observed["status"]["readyReplicas"] == ready && observed["status"]["replicas"] == of
        };
        self.run
            .until(CONTROL_PLANE, NAME, &format!("{ready} of {of} replicas are ready"), holds)
            .await
            .map(drop)
    }

    /// Skips the minute after a join in which a controller is not available and none is deleted.
    pub(super) async fn settles(&self, replicas: usize) -> Result<()> {
        self.until_ready(replicas, replicas).await?;
        for machine in self.controllers().await? {
            self.backdate(name(&machine), JOINED_AT).await?;
        }
        self.until_controllers(replicas).await?;
        self.log(&format!("Machines, hosts and etcd members agree: {replicas}"));
        Ok(())
    }

    async fn scale_without_pause(&self, replicas: usize) -> Result<()> {
        self.set_replicas("k0scontrolplane", NAME, replicas).await?;
        self.settles(replicas).await
    }

    /// Begins and ends with two controllers. Returns how many of them were replaced.
    async fn shrinks_to_one_unless_that_destroys_the_quorum(&self) -> Result<usize> {
        let version = self.run.version();
        if !stops_first(version) {
            ensure!(!testbed::is_long_run(), "set K0S_BINARY_OLD to a k0s from v1.35.1 to v1.35.4");
            self.log(&format!("{version} can go to one controller; set K0S_BINARY_OLD to test the refusal"));
            self.scale_without_pause(1).await?;
            return self.scale_without_pause(2).await.map(|()| 1);
        }
        self.set_replicas("k0scontrolplane", NAME, 1).await?;
        let reason = "LeaveNeedsSurvivingQuorum";
        let message = self.run.until_condition(CONTROL_PLANE, NAME, "Reconciled", reason, &[version]).await?;
        self.run.until_event(CONTROL_PLANE, NAME, reason, &[version]).await?;
        self.until_controllers(2).await?;
        self.log(&format!("going to one controller is refused: {message}"));
        Ok(0)
    }

    async fn a_controller_that_is_stopped_is_not_ready(&self) -> Result<()> {
        let host = self.host_of(&self.controllers().await?[2]).await?;
        host.exec("systemctl stop --no-block k0scontroller").await?;
        self.until_ready(2, 3).await?;
        self.log("a stopped controller without a kubelet lowered readyReplicas");
        host.exec("systemctl start k0scontroller").await?;
        self.until_controllers(3).await
    }

    /// Begins with two controllers, and ends with three.
    async fn an_interrupted_join_is_named_with_its_remedy(&self) -> Result<()> {
        let healthy = self.host_of(&self.controllers().await?[0]).await?;
        // While its peer port is in use, etcd ends before it has written anything.
        let mut free = Vec::new();
        for host in &self.pool.hosts {
            if self.pooled(host).await?["status"]["reserved"] == false {
                host.exec("systemd-run --unit occupant python3 -m http.server --directory /mnt 2380").await?;
                free.push(host);
            }
        }
        self.set_replicas("k0scontrolplane", NAME, 3).await?;
        let machine = answer("a third Machine is created", || async {
            self.controllers().await?.get(2).cloned().context("there is none")
        })
        .await?;
        let joiner = name(&machine);
        self.run.until_true(REMOTE_MACHINE, joiner, "BootstrapExecSucceeded").await?;
        let host = self.host_of(&machine).await?;
        let is_member = || async {
            let members = healthy.exec("timeout 20 k0s etcd member-list").await?;
            Ok(members.contains(&format!("{}:2380", host.address())))
        };
        eventually("etcd has accepted the request to join", is_member).await?;
        host.exec("systemctl kill --signal KILL k0scontroller; systemctl stop k0scontroller").await?;
        for host in free {
            host.exec("systemctl stop occupant").await?;
        }

        self.make_overdue(joiner).await?;
        let message =
            self.run.until_condition(CONTROL_PLANE, NAME, "Reconciled", "NeverJoined", &[joiner]).await?;
        self.log(&format!("a controller that died while it joined is named: {message}"));
        let command =
            message.split('`').find(|part| part.starts_with("k0s etcd leave")).context("no command")?;
        healthy.exec(&format!("timeout 60 {command}")).await?;
        ensure!(!is_member().await?, "`{command}` has not removed the member");
        self.run.delete(MACHINE, joiner).await?;
        self.settles(3).await?;
        self.log("the command has removed its member, and its replacement has joined");
        Ok(())
    }
}
