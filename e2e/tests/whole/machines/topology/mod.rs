//! Clusters from ClusterClasses (K-27, K-36). Users change only the Cluster.

mod dead_worker;
mod deleted;
mod hosted;
mod manual;
mod on_machines;
mod v1beta1;

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use e2e::demo::condition;
use e2e::pool::Pool;
use e2e::topology;
use serde_json::{Value, json};

use super::state::is_deleting;
use super::{NAME, OnMachines};
use crate::support::{
    CAPI_CLUSTER, POOLED, TestRun, Traffic, answer, differences, eventually, name, objects_of,
};

pub use dead_worker::a_dead_worker_holds_up_no_upgrade;
pub use deleted::a_cluster_of_a_deleted_class_is_upgraded_and_moved;
pub use hosted::a_hosted_cluster_of_the_shipped_class_is_changed_through_its_topology;
pub use manual::the_manual_works_with_the_shipped_class;
pub use on_machines::a_cluster_of_the_shipped_class_is_changed_through_its_topology;
pub use v1beta1::classes_in_v1beta1_work_and_move_on_to_v1beta2;

/// All kinds that Cluster API or our managers write for a cluster. `k0smotron` is the category of our kinds.
const KINDS: &str = "clusters.cluster.x-k8s.io,clusterclass,machinedeployment,machineset,machine,k0smotron,\
    statefulset,service,configmap,secret";

impl<'a> OnMachines<'a> {
    /// Applies a flavor with one controller, after `edit` has changed its Cluster.
    pub(super) fn of_class(
        run: &'a TestRun,
        pool: Pool,
        flavor: &str,
        workers: usize,
        edit: impl FnOnce(&mut Value),
    ) -> Result<Self> {
        let mut objects = pool.cluster_of_class(&run.bed, &Self::demo(run), flavor, 1, workers)?;
        edit(topology::cluster(&mut objects)?);
        Self::with_objects(run, pool, objects)
    }

    pub(super) async fn edit_cluster(&self, edit: impl FnOnce(&mut Value)) -> Result<()> {
        let mut cluster = self.run.get(CAPI_CLUSTER, NAME).await?;
        edit(&mut cluster);
        self.run.patch(CAPI_CLUSTER, NAME, json!({"spec": {"topology": cluster["spec"]["topology"]}})).await
    }

    async fn edit_topology(&self, topology: Value) -> Result<()> {
        self.run.patch(CAPI_CLUSTER, NAME, json!({"spec": {"topology": topology}})).await
    }

    /// Scales the first MachineDeployment.
    async fn set_workers(&self, replicas: usize) -> Result<()> {
        self.edit_cluster(|cluster| {
            cluster["spec"]["topology"]["workers"]["machineDeployments"][0]["replicas"] = json!(replicas);
        })
        .await
    }

    /// Waits until the cluster is as its topology says, with so many workers, and returns their Machines.
    pub(super) async fn until_available(&self, count: usize) -> Result<Vec<Value>> {
        const TRUE: [&str; 4] =
            ["TopologyReconciled", "Available", "ControlPlaneMachinesUpToDate", "WorkerMachinesUpToDate"];
        answer(&format!("the Cluster is Available with {count} workers"), || async {
            let (cluster, workers) = (self.run.get(CAPI_CLUSTER, NAME).await?, self.workers().await?);
            ensure!(
                cluster["status"]["observedGeneration"] == cluster["metadata"]["generation"]
                    && TRUE.iter().all(|type_| condition(&cluster, type_))
                    && !condition(&cluster, "RollingOut"),
                "its conditions are {:#}",
                cluster["status"]["conditions"]
            );
            ensure!(workers.len() == count, "there are {} workers", workers.len());
            for worker in &workers {
                let kubelet = &worker["status"]["nodeInfo"]["kubeletVersion"];
                ensure!(condition(worker, "Ready") && !is_deleting(worker), "{} is not Ready", name(worker));
                ensure!(
                    *kubelet == cluster["spec"]["topology"]["version"],
                    "{} runs {kubelet}",
                    name(worker)
                );
            }
            Ok(workers)
        })
        .await
    }

    async fn free_hosts(&self) -> Result<usize> {
        Ok(self.run.list(POOLED, "").await?.iter().filter(|one| one["status"]["reserved"] != true).count())
    }

    pub(super) async fn a_variable_of_the_wrong_type_is_refused(&self) -> Result<()> {
        let wrong = |cluster: &mut Value| topology::set_variable(cluster, "workerArgs", json!("--debug"));
        let refusal = format!("{:#}", self.edit_cluster(wrong).await.err().context("it was accepted")?);
        for part in ["spec.topology.variables[workerArgs].value", "--debug", "must be of type array"] {
            ensure!(refusal.contains(part), "the refusal lacks {part:?}: {refusal}");
        }
        Ok(())
    }

    async fn a_changed_variable_reaches_the_workers(&self, count: usize) -> Result<()> {
        const LABEL: &str = "example.com/changed=yes";
        let mut args = e2e::demo::WORKER_ARGS.map(String::from).to_vec();
        args.push(format!("--labels={LABEL}"));
        self.edit_cluster(|cluster| topology::set_variable(cluster, "workerArgs", json!(args))).await?;
        eventually("the Nodes of the workers have the new label", || async {
            Ok(self.items(&format!("/api/v1/nodes?labelSelector={LABEL}")).await?.len() == count)
        })
        .await?;
        self.until_available(count).await?;
        self.log("a changed variable has reached the workers");
        Ok(())
    }

    /// `control_plane_runs_it` is asked as soon as the first worker is to get the new version.
    async fn is_upgraded(
        &self,
        version: &str,
        control_plane_runs_it: impl AsyncFn() -> Result<()>,
    ) -> Result<()> {
        ensure!(self.free_hosts().await? == 0, "the pool has a free host");
        let count = self.workers().await?.len();
        self.edit_topology(json!({ "version": version })).await?;
        eventually("a worker is to get the new version", || async {
            Ok(self.workers().await?.iter().any(|one| one["spec"]["version"] == version))
        })
        .await?;
        control_plane_runs_it().await.context("a worker is being upgraded already")?;
        self.until_available(count).await?;
        self.log(&format!("upgraded to {version} without a free host"));
        Ok(())
    }

    async fn no_object_changes_for_a_minute(&self) -> Result<()> {
        let changes = async |seconds| {
            let before = objects_of(self.run, KINDS).await?;
            let mut traffic = Traffic::during(self.run, Duration::from_secs(seconds)).await?;
            traffic.requests.retain(|entry| entry.namespace == self.run.namespace);
            let all = [differences(&before, &objects_of(self.run, KINDS).await?), traffic.writes()].concat();
            ensure!(all.is_empty(), "changes within {seconds} s: {all:#?}");
            Ok(())
        };
        // k0s may create the Lease of a new Node before the kubelet does, without a time. Kubernetes then overlooks its
        // renewals, and takes the Node for unreachable once, a minute after it has joined.
        let quiet = if self.run.bed.k0s.genuine() { 70 } else { 15 };
        answer("the cluster has settled", || changes(quiet)).await?;
        changes(60).await?;
        self.log("no object has changed for 60 s");
        Ok(())
    }

    /// Checks that meanwhile Cluster API changes no spec and creates no template. The audit log lacks its requests.
    pub async fn keeps_its_objects_during(&self, steps: impl Future<Output = Result<()>>) -> Result<()> {
        let generations = async || -> Result<BTreeMap<_, _>> {
            let all = objects_of(self.run, KINDS).await?.into_iter();
            Ok(all
                .map(|(name, object)| (name, json!({"generation": object["metadata"]["generation"]})))
                .collect())
        };
        let before = generations().await?;
        steps.await?;
        let changed = differences(&before, &generations().await?);
        ensure!(changed.is_empty(), "objects of a settled topology have changed: {changed:#?}");
        Ok(())
    }
}
