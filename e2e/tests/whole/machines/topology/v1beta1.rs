//! Classes that users have written for earlier releases: in v1beta1 of Cluster API and of our kinds, in a namespace of
//! their own, and with versions in their templates.
//!
//! Scenario `topology-v1beta1`.

use anyhow::{Result, ensure};
use api::kinds::Version;
use e2e::topology;
use serde_json::{Value, json};

use crate::machines::{NAME, OnMachines};
use crate::support::{CAPI_CLUSTER, CONTROL_PLANE, HOSTED_CONTROL_PLANE, TestRun, WITHOUT_NODES, name};
use crate::versions::in_v1beta1;

/// The namespace of the classes.
const CLASSES: &str = "classes";
/// The name of the class for hosted control planes, and of its Cluster.
const HOSTED: &str = "pods";

pub async fn classes_in_v1beta1_work_and_move_on_to_v1beta2(run: &TestRun) -> Result<()> {
    let (k0s, demo) = (&run.bed.k0s, OnMachines::demo(run));
    let pool = OnMachines::pool_with_images(run, 2, &[k0s]).await?;
    let mut plain = pool.cluster(&run.bed, &demo)?;
    let [old, new] = [Version::V1Beta1, Version::V1Beta2].map(|api| classes(&plain, &k0s.version, api));
    run.apply(&[json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": CLASSES}})]).await?;
    demo.apply_objects(&run.bed, &old)?;
    let version = topology::version(k0s);
    let [mut on_machines, hosted] = [NAME, HOSTED].map(|name| {
        json!({
            "apiVersion": "cluster.x-k8s.io/v1beta1", "kind": "Cluster",
            "metadata": {"name": name, "namespace": run.namespace},
            "spec": {"topology": {"class": name, "classNamespace": CLASSES, "version": version.trim_end_matches("+k0s")}},
        })
    });
    on_machines["spec"]["topology"]["controlPlane"] = json!({"replicas": 1});
    on_machines["spec"]["topology"]["workers"] =
        json!({"machineDeployments": [{"class": "worker", "name": "workers", "replicas": 0}]});
    plain.retain(|one| one["kind"] == "Secret" || one["kind"] == "PooledRemoteMachine");
    let this = OnMachines::with_objects(run, pool, [vec![on_machines, hosted], plain].concat())?;
    let steps = async {
        this.until_controllers(1).await?;
        let limits = this.controllers().await?[0]["spec"]["deletion"].take();
        ensure!(limits["nodeDrainTimeoutSeconds"] == 90, "the controller has the time limits {limits}");
        run.until_true(CAPI_CLUSTER, HOSTED, "Available").await?;
        this.follows_the_notation(&version).await?;
        this.set_workers(1).await?;
        let worker = this.until_available(1).await?.remove(0);
        this.log("classes in v1beta1 have created a cluster on machines and a hosted one");
        this.no_object_changes_for_a_minute().await?;
        this.moves_on_to(&new).await?;
        ensure!(name(&this.until_available(1).await?[0]) == name(&worker), "the worker was replaced");
        // With a build number, Cluster API would never count a worker as up to date.
        this.set_workers(0).await?;
        this.until_available(0).await?;
        this.follows_the_notation(&k0s.version).await?;
        ensure!(this.created_machines()? == 1, "the controller was replaced");
        this.log(
            "the classes have changed to v1beta2 and the version its notation, and no Machine was replaced",
        );
        run.delete(CAPI_CLUSTER, HOSTED).await?;
        this.nothing_is_left(this.start_deletion().await?).await
    };
    this.explain_failure(Box::pin(steps)).await
}

/// Both classes with their templates. That for machines is made from the objects of the plain cluster template.
fn classes(plain: &[Value], version: &str, api: Version) -> Vec<Value> {
    let spec = |kind: &str| plain.iter().find(|one| one["kind"] == kind).unwrap()["spec"].clone();
    let template = |group: &str, kind: &str, name: &str, spec: Value| {
        let mut template = json!({
            "apiVersion": format!("{group}.cluster.x-k8s.io/v1beta2"), "kind": format!("{kind}Template"),
            "metadata": {"name": name, "namespace": CLASSES}, "spec": {"template": {"spec": spec}},
        });
        if api == Version::V1Beta1 {
            in_v1beta1(&mut template);
        }
        template
    };
    let controllers = json!({
        "version": version, "k0sConfigSpec": spec("K0sControlPlane")["k0sConfigSpec"],
        "machineTemplate": {"nodeDrainTimeout": "1m30s"},
    });
    let pods = json!({
        "version": version, "storage": {"type": "kine"}, "persistence": {"autoDeletePVCs": true}, "controlPlaneFlags": [WITHOUT_NODES],
        "service": {"type": "NodePort", "portAllocation": "Auto"},
    });
    let templates = [
        template("infrastructure", "RemoteCluster", NAME, spec("RemoteCluster")),
        template("controlplane", "K0sControlPlane", NAME, controllers),
        template(
            "infrastructure",
            "RemoteMachine",
            NAME,
            spec("RemoteMachineTemplate")["template"]["spec"].take(),
        ),
        template(
            "bootstrap",
            "K0sWorkerConfig",
            NAME,
            spec("K0sWorkerConfigTemplate")["template"]["spec"].take(),
        ),
        template("infrastructure", "RemoteCluster", HOSTED, json!({})),
        template("controlplane", "K0smotronControlPlane", HOSTED, pods),
    ];
    let (reference, naming) = match api {
        Version::V1Beta1 => ("ref", "namingStrategy"),
        Version::V1Beta2 => ("templateRef", "naming"),
    };
    let [endpoint, controllers, hosts, worker, no_endpoint, pods] = templates
        .each_ref()
        .map(|it| json!({reference: {"apiVersion": it["apiVersion"], "kind": it["kind"], "name": name(it)}}));
    let class = |name: &str, infrastructure: Value, mut control_plane: Value| {
        control_plane[naming] = json!({"template": name});
        json!({
            "apiVersion": format!("cluster.x-k8s.io/{}", api.name()), "kind": "ClusterClass",
            "metadata": {"name": name, "namespace": CLASSES},
            "spec": {"infrastructure": infrastructure, "controlPlane": control_plane},
        })
    };
    let mut on_machines = class(NAME, endpoint, controllers);
    on_machines["spec"]["controlPlane"]["machineInfrastructure"] = hosts.clone();
    let workers = match api {
        Version::V1Beta1 => {
            json!({"class": "worker", "template": {"bootstrap": worker, "infrastructure": hosts}})
        }
        Version::V1Beta2 => json!({"class": "worker", "bootstrap": worker, "infrastructure": hosts}),
    };
    on_machines["spec"]["workers"] = json!({"machineDeployments": [workers]});
    [templates.into(), vec![on_machines, class(HOSTED, no_endpoint, pods)]].concat()
}

impl OnMachines<'_> {
    /// Both clusters get the version that they run in another notation (K-18).
    async fn follows_the_notation(&self, version: &str) -> Result<()> {
        for (kind, name) in [(CONTROL_PLANE, NAME), (HOSTED_CONTROL_PLANE, HOSTED)] {
            self.run.patch(CAPI_CLUSTER, name, json!({"spec": {"topology": {"version": version}}})).await?;
            self.run
                .until(kind, name, "it reports the version", |it| it["status"]["version"] == version)
                .await?;
            self.run.until_true(CAPI_CLUSTER, name, "TopologyReconciled").await?;
        }
        Ok(())
    }

    async fn moves_on_to(&self, classes: &[Value]) -> Result<()> {
        let is_moved = |it: &Value| it["spec"]["machineTemplate"]["infrastructureRef"].is_null();
        ensure!(!is_moved(&self.run.get(CONTROL_PLANE, NAME).await?), "it was not written in v1beta1");
        self.demo.apply_objects(&self.run.bed, classes)?;
        self.run.until(CONTROL_PLANE, NAME, "Cluster API has written it in v1beta2", is_moved).await?;
        self.until_controllers(1).await
    }
}
