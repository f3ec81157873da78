//! Snapshots of controllers without kubelets (S-8), in the store of a company.
//!
//! Scenario `no-kubelets`: scheduled Snapshots in a self-signed MinIO behind Squid, the loss of all three controllers,
//! a restore from the bucket and a census. It needs real k0s.

use anyhow::{Context, Result, ensure};
use api::snapshot::{FAILED, SCHEDULED, TRIGGER};
use jiff::Timestamp;
use serde_json::{Value, json};
use testbed::machine::Machine;

use super::deletion::remove_objects;
use super::restores::SAVED;
use super::{NAME, OnMachines};
use crate::recovery::snapshots::shown;
use crate::recovery::store::{SNAPSHOT, Store};
use crate::support::lived_in::{Census, furnish_machines};
use crate::support::{CONTROL_PLANE, PlugIn, TestRun, answer, eventually, kubectl, name, workload_client};

pub async fn three_controllers_without_kubelets_return_from_their_bucket(run: &TestRun) -> Result<()> {
    let pool = OnMachines::pool(run, 7, e2e::pool::JOIN_PORT).await?;
    // The worker gets one of the hosts that are in the pool from the start.
    for host in &pool.hosts[..4] {
        e2e::machines::import_images(host, &run.bed.k0s).await?;
    }
    let this = OnMachines::apply(run, pool, |mut objects| {
        for one in objects.iter_mut().filter(|one| one["kind"] == "K0sControlPlane") {
            one["spec"]["replicas"] = json!(1);
            one["spec"]["k0sConfigSpec"]["args"] = json!(["--disable-components=metrics-server"]);
            furnish_machines(&mut one["spec"]);
        }
        objects
    })?;
    let steps = async {
        this.forget_snapshots().await?;
        let store = Store::of_a_company(run).await?;
        let worker = this.host_of(&this.until_worker().await?).await?;
        let pods = this.start_pods(worker).await?;
        run.apply(&this.spare).await?;
        this.open_etcd(&store).await?;
        this.etcd_answers_only_its_clients(worker).await?;
        this.note("before").await?;
        let census = Census::after_moving_in(run, NAME).await?;
        let manifest = this.scheduled_snapshot(&store).await?;
        this.note("after").await?;

        for machine in this.controllers().await? {
            this.host_of(&machine).await?.kill().await?;
        }
        this.forget_snapshots().await?;
        run.apply(&[manifest]).await?;
        this.restore().await?;
        this.is_restored(&store, 3).await?;
        this.the_worker_reports_again().await?;
        census.is_the_same_except(&["ConfigMap/default/since"], "the loss of all controllers").await?;
        ensure!(this.pods(worker).await? == pods, "the worker's pods have restarted");
        this.log("the worker's pods have never stopped");

        let next = Store::behind_a_gateway(run).await?;
        this.edit(json!({"backup": next.backup()})).await?;
        next.file(&shown(run, &PlugIn::of_administrator(run), &["backup", NAME]).await?)?;
        remove_objects(run).await
    };
    this.explain_failure(Box::pin(steps)).await
}

impl OnMachines<'_> {
    pub(super) async fn forget_snapshots(&self) -> Result<()> {
        kubectl(&self.run.kubeconfig(), &["delete", "snapshots.k0smotron.io", "--all"]).await.map(drop)
    }

    async fn start_pods(&self, worker: &Machine) -> Result<(String, Vec<Value>)> {
        let labels = json!({"app": "till"});
        let container = json!({"name": "till", "image": testbed::image::BUSYBOX, "imagePullPolicy": "Never", "command": ["busybox", "sleep", "86400"]});
        let pods = json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "till", "namespace": "default"},
            "spec": {"replicas": 2, "selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels},
                "spec": {"terminationGracePeriodSeconds": 1, "containers": [container]}}}});
        testbed::control_plane::apply(&workload_client(self.run, NAME).await?, &[pods]).await?;
        answer("two pods run", || self.pods(worker)).await
    }

    /// The pid and start time of each pod's process, and the IDs of their containers.
    async fn pods(&self, worker: &Machine) -> Result<(String, Vec<Value>)> {
        const PROCESSES: &str = "for it in /proc/[0-9]*; do if grep -qsxz 86400 $it/cmdline; then cut -d' ' -f1,22 $it/stat; fi; done";
        let (processes, pods) =
            (worker.exec(PROCESSES).await?, self.items("/api/v1/namespaces/default/pods").await?);
        let ids: Vec<_> = pods
            .iter()
            .filter_map(|it| it.pointer("/status/containerStatuses/0/containerID").cloned())
            .collect();
        ensure!(processes.lines().count() == 2 && ids.len() == 2, "{processes} {}", json!(pods));
        Ok((processes, ids))
    }

    /// Does what the condition says.
    async fn open_etcd(&self, store: &Store) -> Result<()> {
        const URL: &str = "https://0.0.0.0:2379";
        self.until_controllers(1).await?;
        let (closed, mut backup) = (self.controllers().await?, store.backup());
        (backup["schedule"], backup["keep"]) = (json!("* * * * *"), json!(1));
        self.edit(json!({"backup": backup})).await?;
        self.log(&self.run.until_condition(CONTROL_PLANE, NAME, "BackupReady", "NoKubelet", &[URL]).await?);
        let rollout = json!({"after": format!("{:.0}", reconcile::clock::now())});
        let storage = json!({"etcd": {"extraArgs": {"listen-client-urls": URL}}});
        self.edit(json!({"replicas": 3, "rollout": rollout, "k0sConfigSpec": {"k0s": {"spec": {"storage": storage}}}})).await?;
        self.until_replaced(&closed, 3).await
    }

    async fn etcd_answers_only_its_clients(&self, worker: &Machine) -> Result<()> {
        const PKI: &str = "/var/lib/k0s/pki";
        let with = |name: &str| format!("--cert {PKI}/{name}.crt --key {PKI}/{name}.key");
        for machine in self.controllers().await? {
            let host = self.host_of(&machine).await?;
            for path in ["version", "health", "metrics", r#"v3/kv/range -d '{"key":"AA=="}'"#] {
                let ask = |scheme: &str, options: &str| {
                    let format = "%{num_connects} %{http_code}";
                    format!(
                        "curl -sk -m 30 -o /dev/null -w '{format}' {options} {scheme}://{}:2379/{path} || true",
                        host.address()
                    )
                };
                // The certificate of Kubernetes' administrator is from another CA.
                for (from, command) in [
                    (worker, ask("https", "")),
                    (worker, ask("http", "")),
                    (host, ask("https", &with("admin"))),
                ] {
                    let found = from.exec(&command).await?;
                    ensure!(found.trim() == "1 000", "{command}: {found}");
                }
                let found = host.exec(&ask("https", &with("apiserver-etcd-client"))).await?;
                ensure!(!found.contains("000"), "{path} does not answer a client of etcd");
            }
        }
        self.log("without a client certificate, etcd answers nothing");
        Ok(())
    }

    /// Returns the manifest in the bucket of one that is taken from now on, after retention has deleted an earlier one.
    async fn scheduled_snapshot(&self, store: &Store) -> Result<Value> {
        let taken = |it: &Value| it["spec"]["stored"]["takenAt"].as_str()?.parse::<Timestamp>().ok();
        let after = async |time| {
            let all = self.run.list(SNAPSHOT, &format!("{TRIGGER}={SCHEDULED}")).await?;
            let states = || all.iter().map(|it| it["status"].clone()).collect::<Value>();
            all.iter().find(|it| taken(it) > time).map(|it| name(it).to_owned()).with_context(states)
        };
        let earlier = answer("a scheduled Snapshot is Ready", || after(None)).await?;
        let now = reconcile::clock::now();
        answer("the next one is Ready", || after(Some(now))).await?;
        self.edit(json!({"backup": {"schedule": ""}})).await?;
        eventually("retention has left one Snapshot", || async {
            let all = self.run.list(SNAPSHOT, "").await?;
            Ok(all.iter().filter(|it| it["metadata"]["annotations"][FAILED].is_null()).count() == 1)
        })
        .await?;
        ensure!(store.file(&earlier).is_err(), "the file of {earlier} is left");
        let latest = after(Some(now)).await?;
        self.log(&self.run.until_condition(CONTROL_PLANE, NAME, "BackupReady", "BackedUp", &[]).await?);
        let mut manifest: Value = serde_saphyr::from_slice(&store.manifest(&latest)?)?;
        manifest["metadata"] = json!({"name": SAVED, "namespace": self.run.namespace});
        Ok(manifest)
    }
}
