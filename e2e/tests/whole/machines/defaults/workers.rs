//! Pooled workers of the shipped class under a PodDisruptionBudget, on hosts that have their k0s already (C-98, C-99, R-61).

use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use e2e::topology::{self, set_variable};
use e2e::wait::answer_within;
use serde_json::{Value, json};
use testbed::control_plane::apply;
use testbed::image::BUSYBOX;
use testbed::machine::Machine;

use crate::machines::downloads::{Downloads, INSTALL_DIR};
use crate::machines::state::is_deleting;
use crate::machines::{NAME, OnMachines};
use crate::support::{CAPI_CLUSTER, Kind, MACHINE, PlugIn, TestRun, answer, kubectl, name, workload_client};

const CLASS: Kind = ("cluster.x-k8s.io", "v1beta2", "ClusterClass", "clusterclasses");
const OWN_RULE: &str = "INPUT -p tcp --dport 9 -j DROP";

pub async fn are_neither_forced_nor_wiped_for_nothing(run: &TestRun) -> Result<()> {
    let (new, old) = (&run.bed.k0s, e2e::machines::previous_minor_version()?);
    ensure!(new.version != old.version, "this part needs K0S_BINARY_PREVIOUS");
    let pool = OnMachines::pool_with_images(run, 2, &[new]).await?;
    let server = Downloads::of(run, &pool, &[new, &old]).await?.server;
    let install = async |host: &Machine, version: &str| {
        let url = format!("{server}/k0s-{version}-{}", testbed::tools::architecture());
        host.exec(&format!("cd {INSTALL_DIR} && curl -fsS -o new {url} && chmod +x new && mv new k0s")).await
    };
    for host in &pool.hosts {
        install(host, &new.version).await?;
        host.exec(&format!("iptables -A {OWN_RULE}")).await?;
    }
    let this = OnMachines::of_class(run, pool, "hcp-topology", 2, |cluster| {
        set_variable(cluster, "k0s", json!({"preInstalled": true, "installDir": INSTALL_DIR}));
    })?;
    let steps = async {
        let _fault = run.provokes(NAME, crate::warnings::ANY);
        let before = this.until_available(2).await?;
        this.the_class_loses_its_time_limit_in_place(&before).await?;
        this.a_new_version_gets_a_warning().await?;
        this.set_budget(0).await?;
        for host in &this.pool.hosts {
            install(host, &old.version).await?;
        }
        this.edit_cluster(|cluster| {
            topology::variable(cluster, "workerArgs").as_array_mut().unwrap().push(json!("--labels=a=b"));
        })
        .await?;
        this.until_described("disruption budget keeper").await?;
        this.set_budget(2).await?;

        this.until_described(&format!("this host has k0s {}; install k0s {}", old.version, new.version))
            .await?;
        tokio::time::sleep(Duration::from_mins(1)).await;
        let now = this.workers().await?;
        let kept = now
            .iter()
            .filter(|it| !is_deleting(it) && before.iter().any(|old| name(old) == name(it)))
            .count();
        ensure!(kept == 1, "{kept} workers are left");
        for host in &this.pool.hosts {
            install(host, &new.version).await?;
        }
        answer_within(Duration::from_mins(10), "the rollout ends", || this.until_available(2)).await?;
        this.log("the rollout has stopped after one host, and has gone on with the new k0s");

        this.a_dead_worker_goes_under_a_budget().await?;
        this.nothing_is_left(this.start_deletion().await?).await?;
        let survivor = this.pool.hosts.iter().find(|it| Some(it.address()) != this.destroyed.get());
        survivor.context("no host is left")?.exec(&format!("iptables -C {OWN_RULE}")).await.map(drop)
    };
    this.explain_failure(Box::pin(steps)).await
}

impl OnMachines<'_> {
    async fn until_described(&self, text: &str) -> Result<()> {
        let shown = answer("describe names the cause", || async {
            tokio::time::sleep(Duration::from_secs(3)).await;
            let shown = PlugIn::of_administrator(self.run).output(&["describe", NAME]).await?;
            ensure!(shown.contains(text), "it shows:\n{shown}");
            Ok(shown)
        })
        .await?;
        self.log(&format!("describe shows:\n{}", shown.trim_end()));
        Ok(())
    }

    /// The released class had the limit. Cluster API changes such a field on the Machines that exist.
    async fn the_class_loses_its_time_limit_in_place(&self, before: &[Value]) -> Result<()> {
        let uids = async || {
            kubectl(&self.run.kubeconfig(), &["get", "machines,pods", "-o=jsonpath={.items[*].metadata.uid}"])
                .await
        };
        let (first, mut class) = (uids().await?, self.run.get(CLASS, "k0smotron-remote-2").await?);
        for limit in [json!(1800), Value::Null] {
            class["spec"]["workers"]["machineDeployments"][0]["deletion"]["nodeDrainTimeoutSeconds"] =
                limit.clone();
            self.run
                .patch(CLASS, name(&class), json!({"spec": {"workers": class["spec"]["workers"]}}))
                .await?;
            for machine in before {
                let has_it = |it: &Value| it["spec"]["deletion"]["nodeDrainTimeoutSeconds"] == limit;
                self.run.until(MACHINE, name(machine), "it has the limit of its class", has_it).await?;
            }
        }
        self.until_available(2).await?;
        ensure!(uids().await? == first, "the class has replaced a Machine or a pod");
        self.log("the class has changed in place");
        Ok(())
    }

    async fn a_new_version_gets_a_warning(&self) -> Result<()> {
        let version = format!("{}9+k0s", topology::kubernetes(&self.run.bed.k0s));
        let patch = json!({"spec": {"topology": {"version": version}}}).to_string();
        let mut command = tokio::process::Command::new(tools::path(tools::Tool::Kubectl)?);
        command.env("KUBECONFIG", self.run.kubeconfig());
        let kind = format!("{}.{}", CAPI_CLUSTER.3, CAPI_CLUSTER.0);
        let said = command
            .args(["patch", &kind, NAME, "--dry-run=server", "--type=merge", "-p", &patch])
            .output()
            .await?;
        let said = String::from_utf8(said.stderr)?;
        ensure!(said.contains("k0s is pre-installed"), "kubectl says {said:?}");
        Ok(())
    }

    /// Runs a pod on each worker, of which so many may be evicted.
    async fn set_budget(&self, evictable: u32) -> Result<()> {
        let (metadata, labels) =
            (json!({"name": "keeper", "namespace": "default"}), json!({"app": "keeper"}));
        let selector = json!({"matchLabels": labels});
        let apart = json!([{"labelSelector": selector, "topologyKey": "kubernetes.io/hostname"}]);
        let pod = json!({
            "containers": [{"name": "c", "image": BUSYBOX, "args": ["-c", "echo a secret; sleep 9999"]}],
            "affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": apart}},
            "terminationGracePeriodSeconds": 1,
            // Kubernetes itself deletes other pods after five minutes on a dead Node, whatever their budget says.
            "tolerations": [{"key": "node.kubernetes.io/unreachable", "operator": "Exists", "effect": "NoExecute"}],
        });
        let objects = [
            json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": metadata,
                "spec": {"replicas": 2, "selector": selector, "template": {"metadata": {"labels": labels}, "spec": pod}}}),
            json!({"apiVersion": "policy/v1", "kind": "PodDisruptionBudget", "metadata": metadata,
                "spec": {"selector": selector, "maxUnavailable": evictable}}),
        ];
        apply(&workload_client(self.run, NAME).await?, &objects).await?;
        answer("both pods run", || async {
            let budget =
                self.items("/apis/policy/v1/namespaces/default/poddisruptionbudgets").await?.remove(0);
            ensure!(
                evictable > 0 || budget["status"]["currentHealthy"] == 2,
                "the budget has {}",
                budget["status"]
            );
            Ok(())
        })
        .await
    }

    async fn a_dead_worker_goes_under_a_budget(&self) -> Result<()> {
        self.set_budget(0).await?;
        let dead = self.workers().await?.remove(0);
        let host = self.host_of(&dead).await?;
        host.kill().await?;
        self.destroyed.set(Some(host.address()));
        let began = Instant::now();
        self.run.until_condition(MACHINE, name(&dead), "NodeReady", "NodeReadyUnknown", &[]).await?;
        self.run.start_deletion(MACHINE, name(&dead)).await?;
        answer_within(Duration::from_mins(15), "the Machine of the dead worker is gone", || async {
            ensure!(self.workers().await?.iter().all(|it| name(it) != name(&dead)), "it is still there");
            Ok(())
        })
        .await?;
        ensure!(began.elapsed() > Duration::from_mins(10), "the budget has not held it");
        self.log(&format!("the Machine of a dead worker has gone after {:.0?}", began.elapsed()));
        Ok(())
    }
}
