//! The flavor `hcp-topology`, with the class `k0smotron-remote-2`.
//!
//! Scenario `hcp-topology`: it goes up three minor versions, with an application, a writer and a census.

use std::collections::BTreeSet;

use anyhow::{Context, Result, ensure};
use e2e::k0s::K0s;
use e2e::topology::{self, set_variable};
use serde_json::{Value, json};

use crate::machines::downloads::Downloads;
use crate::machines::upgrades::Tenant;
use crate::machines::{NAME, OnMachines};
use crate::shown::clusterctl_shows_all_objects_available;
use crate::support::{
    HOSTED_CONTROL_PLANE, MACHINE, POD, POOLED, TestRun, WORKER_CONFIG, eventually, name, workload_client,
};

const SECOND_POOL: &str = "edge";

/// `run` has the first of the versions. They are written as Kubernetes does, unless the build is not the first.
pub async fn a_hosted_cluster_of_the_shipped_class_is_changed_through_its_topology(
    run: &TestRun,
    versions: &[K0s],
) -> Result<()> {
    let next = versions.get(1).context("this scenario needs K0S_BINARY_PREVIOUS")?;
    let programs: Vec<_> = versions.iter().collect();
    for k0s in versions {
        e2e::images::import_k0s(&run.bed.cluster, k0s)?;
    }
    let pool = OnMachines::pool_with_images(run, 2, &programs).await?;
    let downloads = Downloads::of(run, &pool, &programs).await?;
    let this = OnMachines::of_class(run, pool, "hcp-topology", 1, |cluster| {
        set_variable(cluster, "k0s", downloads.variable());
        cluster["spec"]["topology"]["version"] = json!(written(&run.bed.k0s));
        // Several pods would otherwise get three members.
        set_variable(cluster, "storage", json!({"etcd": {"replicas": 1, "autoDeletePVCs": true}}));
    })?;
    let steps = async {
        this.until_available(1).await?;
        clusterctl_shows_all_objects_available(run, &this.demo).await?;
        this.log("the class has created a cluster");
        for pod in [format!("kmc-{NAME}-0"), format!("kmc-{NAME}-etcd-0")] {
            let class = run.get(POD, &pod).await?["status"]["qosClass"].take();
            ensure!(class == "Burstable", "{pod} is {class}, although the template has requests");
        }
        this.variables_that_the_control_plane_would_refuse_are_refused_at_once().await?;
        this.a_changed_variable_reaches_the_workers(1).await?;
        this.a_second_machine_deployment_has_its_own_pool().await?;
        for (replicas, workers) in [(0, 1), (1, 2)] {
            this.set_workers(replicas).await?;
            this.until_available(workers).await?;
        }
        this.a_worker_of_an_earlier_manager_is_reported_and_replaced(next).await?;
        this.set_replicas("k0smotroncontrolplane", NAME, 3).await?;
        run.until(HOSTED_CONTROL_PLANE, NAME, "three pods are ready", |it| {
            it["status"]["readyReplicas"] == 3
        })
        .await?;
        let tenant = Tenant::moves_into(&this).await?;
        for next in &versions[1..] {
            let api_runs_it = async || {
                let served = workload_client(run, NAME).await?.apiserver_version().await?.git_version;
                ensure!(served == topology::version(next), "the API server is {served}");
                Ok(())
            };
            tenant.lives_through((next, 3), Box::pin(this.is_upgraded(written(next), api_runs_it))).await?;
        }
        this.set_replicas("k0smotroncontrolplane", NAME, 2).await?;
        this.rollout_after_restarts_the_pods().await?;
        this.no_object_changes_for_a_minute().await?;
        let replicas = run.get(HOSTED_CONTROL_PLANE, NAME).await?["spec"]["replicas"].take();
        ensure!(replicas == 2, "the topology has scaled the control plane back to {replicas}");
        this.log("kubectl scale has lasted");
        this.nothing_is_left(this.start_deletion().await?).await
    };
    this.explain_failure(Box::pin(steps)).await
}

fn written(k0s: &K0s) -> &str {
    k0s.version.trim_end_matches("+k0s.0")
}

impl OnMachines<'_> {
    async fn variables_that_the_control_plane_would_refuse_are_refused_at_once(&self) -> Result<()> {
        for (variable, value, remedy) in [
            ("service", json!({"type": "LoadBalancer", "portAllocation": "Auto"}), "remove portAllocation"),
            ("storage", json!({"type": "kine"}), "set kine.dataSourceSecretName"),
            ("storage", json!({"type": "kine", "kine": {"dataSourceSecretName": ""}}), "at least 1 chars"),
            ("storage", json!({"type": "kine", "kine": {"dataSourceSecretName": "db"}}), "set it back"),
        ] {
            let answer = self.edit_cluster(|cluster| set_variable(cluster, variable, value)).await;
            let refusal = format!("{:#}", answer.err().with_context(|| format!("{variable} was accepted"))?);
            ensure!(
                refusal.contains(&format!("variables[{variable}]")) && refusal.contains(remedy),
                "{refusal}"
            );
        }
        Ok(())
    }

    /// Its kubelet reports `+k0s`, whatever its Machine says (C-90).
    async fn a_worker_of_an_earlier_manager_is_reported_and_replaced(&self, next: &K0s) -> Result<()> {
        let worker = self.workers().await?.swap_remove(0);
        let as_before = "sed -i /^ExecStartPre/d /etc/systemd/system/k0sworker.service && \
            rm /run/k0smotron-kubelet-version && systemctl daemon-reload && systemctl restart k0sworker";
        self.host_of(&worker).await?.exec(as_before).await?;
        let config = worker["spec"]["bootstrap"]["configRef"]["name"].as_str().context("no config")?;
        let step = format!("delete Machine {}", name(&worker));
        self.log(
            &self
                .run
                .until_condition(WORKER_CONFIG, config, "VersionMatches", "NotationDiffers", &[&step])
                .await?,
        );
        let answer = self.edit_topology(json!({"version": written(next)})).await;
        let refusal = format!("{:#}", answer.err().context("the cluster is not stuck")?);
        ensure!(refusal.contains("completing a previous upgrade"), "{refusal}");
        self.run.delete(MACHINE, name(&worker)).await?;
        self.until_available(2).await.map(drop)
    }

    async fn a_second_machine_deployment_has_its_own_pool(&self) -> Result<()> {
        let hosts = self.run.list(POOLED, "").await?;
        let free = hosts.iter().find(|one| one["status"]["reserved"] != true).context("no host is free")?;
        self.run.patch(POOLED, name(free), json!({"spec": {"pool": SECOND_POOL}})).await?;
        let second = json!({
            "class": "worker", "name": "second", "replicas": 1,
            "variables": {"overrides": [{"name": "pool", "value": SECOND_POOL}]},
        });
        self.edit_cluster(|cluster| {
            cluster["spec"]["topology"]["workers"]["machineDeployments"].as_array_mut().unwrap().push(second);
        })
        .await?;
        // No other host is free.
        self.until_available(2).await?;
        self.log("a second MachineDeployment has taken the host of its own pool");
        Ok(())
    }

    /// Cluster API applies the control plane for this, which must leave its replicas alone.
    async fn rollout_after_restarts_the_pods(&self) -> Result<()> {
        let ready_pods = async || -> Result<BTreeSet<String>> {
            let mut all = self.run.list(POD, &format!("cluster={NAME}")).await?;
            all.retain(|pod| !name(pod).contains("-etcd-") && e2e::demo::condition(pod, "Ready"));
            Ok(all.iter().map(|pod: &Value| pod["metadata"]["uid"].to_string()).collect())
        };
        eventually("two pods are Ready", || async { Ok(ready_pods().await?.len() == 2) }).await?;
        let before = ready_pods().await?;
        let now = reconcile::clock::now().strftime("%FT%TZ").to_string();
        self.edit_topology(json!({"controlPlane": {"rollout": {"after": now}}})).await?;
        eventually("two new pods are Ready", || async {
            let pods = ready_pods().await?;
            Ok(pods.len() == 2 && pods.is_disjoint(&before))
        })
        .await?;
        self.log("rollout.after of the topology has restarted the pods");
        Ok(())
    }
}
