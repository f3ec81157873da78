//! Three controllers and a worker that were installed with a shell are adopted, updated and replaced (C-80).
//!
//! Scenario `adoption`: with refusals, the report and unchanged processes. Its steps can be typed.

mod by_hand;
mod default_installation;
mod guide;

use std::cell::{Cell, RefCell};

use anyhow::{Result, bail, ensure};
use serde_json::{Value, json};

use super::deletion::{ensure_clean, remove_objects};
use super::downloads::Downloads;
use super::state::{CONTROL_NODES, MEMBERS};
use super::{NAME, OnMachines};
use crate::recovery::snapshots::steps;
use crate::support::{
    CAPI_CLUSTER, CONTROL_PLANE, CONTROLLER_CONFIG, MACHINE, REMOTE_MACHINE, SECRET, TestRun, answer,
    kubectl, name,
};

pub use default_installation::a_default_installation_grows_and_moves_behind_a_balancer;

/// The cluster is adopted twice: by our guide, and by manifests for the Go implementation.
const STEPS: &str = "install,note,refusals,give-up,unchanged,report,confirm,adopted,unchanged,let-go,\
    paused,unpause,adopted,unchanged,update,replace,delete";
/// The hosts before it are the controllers, and the one after it is spare.
const WORKER: usize = 3;

fn machine(at: usize) -> String {
    format!("{NAME}-{at}")
}

pub async fn a_hand_made_cluster_is_adopted_updated_and_repaired(run: &TestRun) -> Result<()> {
    run.apply(&[json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": run.namespace}})])
        .await?;
    let (pool, next) = (OnMachines::pool(run, WORKER + 2, e2e::pool::JOIN_PORT).await?, run.next_version()?);
    let downloads = Downloads::of(run, &pool, &[&next]).await?;
    let (demo, audit_start) = (OnMachines::demo(run), run.bed.cluster.audit_position()?);
    let this = OnMachines {
        run,
        demo,
        pool,
        audit_start,
        spare: Vec::new(),
        samples: Cell::new(0),
        destroyed: Cell::new(None),
    };
    let before = RefCell::new(String::new());
    let step = async |step: &str| match step {
        "install" => this.install_by_hand().await,
        "note" => this.fingerprint().await.map(|now| drop(before.replace(now))),
        "unchanged" => {
            let now = this.fingerprint().await?;
            ensure!(now == *before.borrow(), "before:\n{}\nnow:\n{now}", before.borrow());
            Ok(())
        }
        "refusals" => this.another_ca_and_a_forgotten_member_are_refused().await,
        "give-up" => this.deleting_the_objects_leaves_the_node_alone().await,
        "report" => this.the_report_names_the_risks().await,
        "confirm" => this.run_guide("Confirm").await.map(drop),
        "adopted" => this.until_adopted().await,
        "let-go" => this.let_go().await,
        "paused" => {
            this.import_keys().await?;
            this.apply_as_for_go().await
        }
        "unpause" => this.unpause_all().await,
        "update" => {
            this.keeps_its_data(Box::pin(async {
                this.set_version(&downloads, &next, json!({})).await?;
                this.until_all_run(&next).await?;
                this.until_adopted().await
            }))
            .await
        }
        "replace" => this.keeps_its_data(Box::pin(this.an_adopted_controller_is_replaced())).await,
        "delete" => this.deleting_the_cluster_cleans_all_hosts().await,
        _ => bail!("K0SMOTRON_ONLY: there is no step {step}; use {STEPS}"),
    };
    this.explain_failure(Box::pin(steps(run, STEPS, step))).await
}

impl OnMachines<'_> {
    pub(super) async fn reconciled_says(&self, reason: &str, parts: &[&str]) -> Result<()> {
        self.log(&self.run.until_condition(CONTROL_PLANE, NAME, "Reconciled", reason, parts).await?);
        Ok(())
    }

    async fn another_ca_and_a_forgotten_member_are_refused(&self) -> Result<()> {
        let (run, ca, worker) = (self.run, format!("{NAME}-ca"), machine(WORKER));
        self.apply_guide(guide::CLUSTER, 0)?;
        self.reconciled_says("WaitingForAdoption", &["a Machine for each"]).await?;
        ensure!(run.get(SECRET, &ca).await?.is_null(), "a CA was generated");
        self.import_keys().await?;
        let (right, other) = (run.get(SECRET, &ca).await?, run.get(SECRET, &format!("{NAME}-etcd")).await?);
        run.patch(SECRET, &ca, json!({"data": other["data"]})).await?;
        for at in [0, 1, WORKER] {
            self.apply_guide(guide::HOST, at)?;
        }
        self.reconciled_says("AdoptionRefused", &[&format!("Secret {ca} differs"), "pki/ca.crt"]).await?;
        run.until_condition(REMOTE_MACHINE, &worker, "BootstrapExecSucceeded", "AdoptionRefused", &[&ca])
            .await?;
        run.patch(SECRET, &ca, json!({"data": right["data"]})).await?;
        self.reconciled_says(
            "AdoptionRefused",
            &[&format!("at {} has no Machine", self.pool.hosts[2].address())],
        )
        .await?;
        run.until_condition(REMOTE_MACHINE, &worker, "BootstrapExecSucceeded", "WaitingForAdoption", &[])
            .await?;
        ensure!(self.controllers().await?.len() == 2, "a Machine was created");
        Ok(())
    }

    async fn deleting_the_objects_leaves_the_node_alone(&self) -> Result<()> {
        self.run.delete(CAPI_CLUSTER, NAME).await?;
        remove_objects(self.run).await?;
        let nodes: Value = serde_json::from_str(&self.ask_first("get nodes -o json").await?)?;
        let spec = &nodes["items"][0]["spec"];
        ensure!(
            spec.is_object() && spec["providerID"].is_null() && spec["unschedulable"].is_null(),
            "the Node has {spec}"
        );
        Ok(())
    }

    async fn the_report_names_the_risks(&self) -> Result<()> {
        self.import_keys().await?;
        self.apply_guide(guide::CLUSTER, 0)?;
        (0..=WORKER).try_for_each(|at| self.apply_guide(guide::HOST, at))?;
        let risks = ["flags --disable-components,", "/etc/k0s/k0s.yaml", "resets its hosts"];
        self.reconciled_says("ReadyToAdopt", &risks).await?;
        let shown = self.run_guide("Read the report").await?;
        ensure!(shown.starts_with("ReadyToAdopt: "), "{shown}");
        Ok(())
    }

    async fn until_adopted(&self) -> Result<()> {
        self.until_three_are_settled().await?;
        for at in 0..=WORKER {
            self.run.until_true(MACHINE, &machine(at), "InfrastructureReady").await?;
        }
        self.run.until_true(MACHINE, &machine(WORKER), "Ready").await?;
        let annotations = &self.run.get(MACHINE, &machine(0)).await?["metadata"]["annotations"];
        ensure!(annotations[super::certificates::EXPIRY].is_string(), "no expiry among {annotations}");
        ensure!(self.run.list(CONTROLLER_CONFIG, "").await?.is_empty(), "a controller was created");
        Ok(())
    }

    async fn until_three_are_settled(&self) -> Result<()> {
        let is_settled = |it: &Value| {
            ["replicas", "readyReplicas", "upToDateReplicas"].iter().all(|count| it["status"][count] == 3)
                && ["Reconciled", "Available", "EtcdClusterHealthy", "K0sConfigSynced"]
                    .iter()
                    .all(|type_| e2e::demo::condition(it, type_))
        };
        self.run.until(CONTROL_PLANE, NAME, "three controllers are settled", is_settled).await.map(drop)
    }

    /// Deletes the objects and keeps the cluster.
    async fn let_go(&self) -> Result<()> {
        kubectl(
            &self.run.kubeconfig(),
            &["annotate", "remotemachine", "--all", "k0smotron.io/skip-clean-up=true"],
        )
        .await?;
        self.run.delete(CAPI_CLUSTER, NAME).await?;
        remove_objects(self.run).await
    }

    async fn an_adopted_controller_is_replaced(&self) -> Result<()> {
        self.edit(json!({"k0sConfigSpec": {"args": [by_hand::FLAG], "k0s": self.hand_made_config()?}}))
            .await?;
        let file = json!({"path": "/etc/from-secret", "contentFrom": {"secretRef": {"name": format!("{NAME}-ca"), "key": "tls.crt"}}});
        self.edit(json!({"k0sConfigSpec": {"files": [file]}, "rollout": {"includeReferencedContent": true}}))
            .await?;
        self.add_spare(WORKER + 1).await?;
        self.run.delete(MACHINE, &machine(1)).await?;
        ensure_clean(&self.pool.hosts[1]).await?;
        let new = self.next_machine(&mut vec![machine(0), machine(2)]).await?;
        self.until_joined(&new).await?;
        self.until_three_are_settled().await?;
        let content = |it: Value| it["metadata"]["annotations"]["k0smotron.io/referenced-content"].clone();
        let rendered = content(self.run.get(SECRET, &new).await?);
        ensure!(
            rendered.is_string() && rendered == content(self.run.get(MACHINE, &new).await?),
            "{new} does not record what was rendered"
        );
        answer("nothing is left of the former controller", || async {
            for path in [MEMBERS, CONTROL_NODES] {
                let all = self.items(path).await?;
                let names: Vec<_> = all.iter().map(name).collect();
                ensure!(names.len() == 3 && names.contains(&&*new), "{path} lists {names:?}");
            }
            let listed: Value =
                serde_json::from_str(&self.pool.hosts[0].exec("timeout 20 k0s etcd member-list").await?)?;
            ensure!(
                listed["members"].as_object().is_some_and(|it| it.len() == 3 && it.contains_key(&new)),
                "etcd has {listed}"
            );
            Ok(())
        })
        .await?;
        self.run.until_true(MACHINE, &machine(WORKER), "Ready").await.map(drop)
    }

    async fn deleting_the_cluster_cleans_all_hosts(&self) -> Result<()> {
        self.run.delete(CAPI_CLUSTER, NAME).await?;
        for host in &self.pool.hosts {
            ensure_clean(host).await?;
        }
        remove_objects(self.run).await
    }
}
