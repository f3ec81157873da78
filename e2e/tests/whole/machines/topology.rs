//! A cluster from a ClusterClass.

use anyhow::{Context, Result, ensure};
use api::kinds::Version;
use e2e::demo::condition;
use e2e::k0s::K0s;
use serde_json::{Value, json};

use super::downloads::Downloads;
use super::state::name;
use super::updates::LONGEST_GAP;
use super::{NAME, OnMachines};
use crate::support::{CAPI_CLUSTER, CONTROL_PLANE, MACHINE, TestRun, answer};

/// `run` has the older k0s.
pub async fn a_cluster_class_creates_scales_and_upgrades_a_cluster(run: &TestRun, next: &K0s) -> Result<()> {
    let first = &run.bed.k0s;
    let pool = OnMachines::pool_with_images(run, 5, &[first, next]).await?;
    let downloads = Downloads::of(run, &pool, &[first, next]).await?;
    let class = |objects, version| with_class(objects, &downloads, &notation(first), version);
    let this = OnMachines::apply(run, pool, |objects| class(objects, Version::V1Beta1))?;
    let steps = async {
        run.apply(&this.spare).await?;
        this.until_controllers(1).await?;
        this.until_worker().await?;
        this.edit_topology(json!({"controlPlane": {"replicas": 3}})).await?;
        this.until_controllers(3).await?;
        for machine in this.controllers().await? {
            let limits = &machine["spec"]["deletion"];
            ensure!(
                limits["nodeDrainTimeoutSeconds"] == 90,
                "{} has the time limits {limits}",
                name(&machine)
            );
        }
        this.log("a ClusterClass has created a cluster, and its topology has scaled it");
        let mut in_v1beta2 = class(this.pool.cluster(&run.bed, &this.demo)?, Version::V1Beta2);
        in_v1beta2.retain(|one| name(one) == "class");
        this.moves_on_to(&in_v1beta2).await?;
        if notation(first) == notation(next) {
            this.log("set K0S_BINARY_PREVIOUS to test an upgrade");
        } else {
            this.observed_with_gaps_of(
                LONGEST_GAP,
                "the cluster was upgraded",
                Box::pin(this.is_upgraded(next)),
            )
            .await?;
        }
        this.nothing_is_left(this.start_deletion().await?).await
    };
    this.explain_failure(Box::pin(steps)).await
}

/// Cluster API compares the version of a topology with the text that kubelets report.
fn notation(k0s: &K0s) -> String {
    format!("{}+k0s", k0s.version.split('+').next().unwrap_or_default())
}

/// Turns the objects of the shipped template into a class, and a Cluster with one controller and one worker.
fn with_class(mut objects: Vec<Value>, downloads: &Downloads, version: &str, api: Version) -> Vec<Value> {
    let find = |kind: &str| objects.iter().find(|one| one["kind"] == kind).unwrap().clone();
    let (mut control_plane, mut worker) = (find("K0sControlPlane"), find("K0sWorkerConfigTemplate"));
    let mut config = control_plane["spec"]["k0sConfigSpec"].take();
    downloads.instead_of_installed(&mut config);
    control_plane["spec"] =
        json!({"k0sConfigSpec": config, "machineTemplate": {"nodeDrainTimeout": "1m30s"}});
    downloads.instead_of_installed(&mut worker["spec"]["template"]["spec"]);
    worker["spec"]["template"]["spec"].as_object_mut().unwrap().remove("version");
    let of = |mut object: Value| {
        object["kind"] = json!(format!("{}Template", object["kind"].as_str().unwrap()));
        object["spec"] = json!({"template": {"spec": object["spec"]}});
        object
    };
    let mut templates = [of(find("RemoteCluster")), of(control_plane), find("RemoteMachineTemplate"), worker];
    let [endpoint, control_plane, hosts, worker] = templates.each_mut().map(|template| {
        template["metadata"]["name"] = json!("class");
        if api == Version::V1Beta1 {
            crate::versions::in_v1beta1(template);
        }
        json!({"templateRef": {"apiVersion": template["apiVersion"], "kind": template["kind"], "name": "class"}})
    });
    let mut cluster = find("Cluster");
    let class = json!({
        "apiVersion": cluster["apiVersion"], "kind": "ClusterClass", "metadata": templates[0]["metadata"],
        "spec": {
            "infrastructure": endpoint,
            "controlPlane": {
                "templateRef": control_plane["templateRef"], "machineInfrastructure": hosts, "naming": {"template": NAME},
            },
            "workers": {"machineDeployments": [{
                "class": "workers", "bootstrap": worker, "infrastructure": hosts,
                "naming": {"template": format!("{NAME}-workers")},
            }]},
        },
    });
    cluster["spec"] = json!({
        "clusterNetwork": cluster["spec"]["clusterNetwork"],
        "topology": {
            "classRef": {"name": "class"}, "version": version, "controlPlane": {"replicas": 1},
            "workers": {"machineDeployments": [{"class": "workers", "name": "workers", "replicas": 1}]},
        },
    });
    objects.retain(|one| one["kind"] == "Secret" || one["kind"] == "PooledRemoteMachine");
    [templates.into(), vec![class, cluster], objects].concat()
}

impl OnMachines<'_> {
    async fn edit_topology(&self, topology: Value) -> Result<()> {
        self.run.patch(CAPI_CLUSTER, NAME, json!({"spec": {"topology": topology}})).await
    }

    async fn moves_on_to(&self, class: &[Value]) -> Result<()> {
        let is_moved = |it: &Value| it["spec"]["machineTemplate"]["infrastructureRef"].is_null();
        ensure!(!is_moved(&self.run.get(CONTROL_PLANE, NAME).await?), "it was not written in v1beta1");
        self.no_machine_is_replaced_by(async {
            self.demo.apply_objects(&self.run.bed, class)?;
            self.run.until(CONTROL_PLANE, NAME, "Cluster API has written it in v1beta2", is_moved).await?;
            self.run.until_true(CAPI_CLUSTER, NAME, "TopologyReconciled").await.map(drop)
        })
        .await?;
        self.log("the ClusterClass has changed from v1beta1 to v1beta2, and no Machine was replaced");
        Ok(())
    }

    async fn is_upgraded(&self, next: &K0s) -> Result<()> {
        let (version, created) = (notation(next), self.created_machines()?);
        self.edit_topology(json!({ "version": version })).await?;
        let new = answer("a worker of the new version is created", || async {
            let mut all = self.workers().await?.into_iter();
            all.find(|one| one["spec"]["version"] == version).context("there is none")
        })
        .await?;
        for machine in self.controllers().await? {
            self.ensure_runs(&machine, next).await.context("there is a new worker already")?;
        }
        self.run.until_true(MACHINE, name(&new), "Ready").await?;
        let kubelet = &self.until_worker().await?["status"]["nodeInfo"]["kubeletVersion"];
        ensure!(*kubelet == version, "the kubelet of the worker is {kubelet}");
        let is_done = |it: &Value| {
            it["status"]["observedGeneration"] == it["metadata"]["generation"]
                && [
                    "TopologyReconciled",
                    "Available",
                    "ControlPlaneMachinesUpToDate",
                    "WorkerMachinesUpToDate",
                ]
                .iter()
                .all(|type_| condition(it, type_))
                && !condition(it, "RollingOut")
        };
        self.run.until(CAPI_CLUSTER, NAME, "the upgrade is finished", is_done).await?;
        ensure!(self.created_machines()? == created, "a controller was replaced");
        Ok(())
    }
}
