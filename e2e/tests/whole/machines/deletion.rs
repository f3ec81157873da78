//! The deletion of the Cluster needs no answer from it, and returns all hosts clean.

use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use testbed::machine::Machine;

use super::state::JOINED_AT;
use super::{NAME, OnMachines};
use crate::support::{
    CAPI_CLUSTER, CONTROL_PLANE, REMOTE_MACHINE, TestRun, answer, condition, kubectl, name,
};

const LONGEST_DELETION: Duration = Duration::from_mins(3);
const KINDS: &str = "clusters.cluster.x-k8s.io,k0scontrolplane,machinedeployment,machinehealthcheck,machineset,machine,k0scontrollerconfig,\
    k0smotroncontrolplane,clusters.k0smotron.io,\
    k0sworkerconfig,k0sworkerconfigtemplate,remotemachine,remotemachinetemplate,remotecluster,pooledremotemachine,secret,configmap";

impl OnMachines<'_> {
    pub(super) async fn a_cluster_that_is_cut_off_during_a_join_is_deleted(&self) -> Result<()> {
        let worker = self.until_worker().await?;
        let unreachable = self.host_of(&worker).await?;
        self.set_replicas("k0scontrolplane", NAME, 3).await?;
        // k0s is held, because this test may be slower than the rest of the join.
        let signal = |name| format!("systemctl kill --kill-who=main --signal {name} k0scontroller");
        let hold = format!(
            "timeout 20 sh -c 'until [ -e /run/k0s/etcd.pid ]; do sleep 0.2; done' && {}",
            signal("STOP")
        );
        let joining = answer("a second controller has started etcd", || async {
            let machines = self.controllers().await?;
            let host = self.host_of(machines.get(1).context("it has no Machine")?).await?;
            host.exec(&hold).await.map(|_| host)
        })
        .await?;
        let _faults = self.run.provokes(NAME, crate::warnings::ANY);
        self.pool.balancer.cut_off()?;
        joining.exec(&signal("CONT")).await?;
        let joiner = self.controllers().await?.swap_remove(1);
        ensure!(
            joiner["metadata"]["annotations"][JOINED_AT].is_null(),
            "the join was over before the cut-off"
        );
        unreachable.unplug().await?;
        self.run.end_time_to_live(CAPI_CLUSTER, NAME).await?;
        let began = Instant::now();
        self.log("the time to live of the Cluster ends while a controller joins and the API is cut off");

        let parts = [&unreachable.address().to_string(), "k0smotron.io/skip-clean-up"];
        let message = self
            .run
            .until_condition(REMOTE_MACHINE, name(&worker), "Deleting", "CleanUpFailed", &parts)
            .await?;
        self.log(&format!("a host that cannot be reached is named: {message}"));
        unreachable.plug().await?;
        self.nothing_is_left(began).await
    }

    pub async fn ends(self) -> Result<()> {
        self.explain_failure(Box::pin(async { self.nothing_is_left(self.start_deletion().await?).await }))
            .await
    }

    pub(super) async fn start_deletion(&self) -> Result<Instant> {
        let began = Instant::now();
        kubectl(&self.run.kubeconfig(), &["delete", "clusters.cluster.x-k8s.io", NAME, "--wait=false"])
            .await?;
        Ok(began)
    }

    pub(super) async fn nothing_is_left(&self, began: Instant) -> Result<()> {
        self.run.until_deleted(CONTROL_PLANE, NAME).await?;
        answer("only the pool and the user's Secrets and ConfigMap are left", || async {
            let mut left = objects(self.run).await?;
            left.retain(|one| !["-host-", "-ssh-key", "-files"].iter().any(|stays| one.contains(stays)));
            ensure!(left.is_empty(), "there are also {left:?}");
            Ok(())
        })
        .await?;
        let took = began.elapsed();
        ensure!(took < LONGEST_DELETION, "the deletion took {took:.0?}");
        for host in &self.pool.hosts {
            let pooled = self.pooled(host).await?;
            if self.destroyed.get() == Some(host.address()) {
                continue;
            }
            let dirty = condition(&pooled, "Clean").is_some_and(|(status, _, _)| status != "True");
            ensure!(
                pooled["status"]["reserved"] == false && !dirty,
                "{} is not free: {}",
                name(&pooled),
                pooled["status"]
            );
            ensure_clean(host).await?;
        }
        self.log(&format!("nothing is left after {took:.0?}, and all hosts are clean and free"));
        remove_objects(self.run).await
    }
}

/// Fails if a file, a process or a container of the cluster is left on a host.
pub async fn ensure_clean(host: &Machine) -> Result<()> {
    // The data folder itself is a mount point of the test bed.
    let look = "ls -A /var/lib/k0s; ls -d /etc/k0s.* /etc/from-secret /etc/systemd/system/k0s*; \
        grep -hE '^(k0s|etcd|kube|konnectivity)' /proc/[0-9]*/comm; ctr -n k8s.io tasks ls -q; \
        ls -A /var/log/pods; { iptables-save; ip6tables-save; nft list ruleset; } | grep -E 'KUBE-|cali-|kube-proxy'";
    let left = host.try_exec(look).await?.stdout;
    ensure!(left.trim().is_empty(), "left on {}:\n{left}", host.address());
    Ok(())
}

/// Removes all objects of this scenario. A test bed that was kept may have those of a killed run, whose hosts no longer
/// exist, so their finalizers are removed.
pub async fn remove_objects(run: &TestRun) -> Result<()> {
    answer("the objects of the scenario are removed", || async {
        let left = objects(run).await?;
        let left: Vec<_> = left.iter().map(String::as_str).collect();
        if !left.is_empty() {
            kubectl(
                &run.kubeconfig(),
                &[&["delete", "--wait=false", "--ignore-not-found"], &left[..]].concat(),
            )
            .await?;
            let patch = ["patch", "--type=merge", "-p", r#"{"metadata":{"finalizers":null}}"#];
            kubectl(&run.kubeconfig(), &[&patch, &left[..]].concat()).await?;
        }
        ensure!(left.is_empty(), "there are {left:?}");
        Ok(())
    })
    .await
}

pub(super) async fn objects(run: &TestRun) -> Result<Vec<String>> {
    let all = kubectl(&run.kubeconfig(), &["get", KINDS, "-o", "name"]).await?;
    Ok(all.lines().filter(|line| line.contains(&format!("/{NAME}"))).map(ToOwned::to_owned).collect())
}
