//! A control plane whose pods run in a workload cluster (H-48 to H-50). It belongs to the long run, because that cluster is
//! away for five minutes.
//!
//! Scenario `hosting`.

use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use e2e::demo::Demo;
use e2e::images;
use e2e::writer::Writer;
use serde_json::{Value, json};
use testbed::control_plane::apply;

use crate::support::{
    CLUSTER, Fleet, HOSTED_CONTROL_PLANE, PlugIn, TestRun, WITHOUT_NODES, answer, hosted, hosted_ready,
    kubectl, workload_client,
};
use crate::template;

pub const NAME: &str = "hosting";

const GUEST: &str = "guest";
const OUTAGE: Duration = Duration::from_mins(5);

pub async fn a_control_plane_runs_in_another_cluster(run: &TestRun) -> Result<()> {
    let fleet = Fleet::start(run).await?;
    let [hosting, guest] = [NAME, GUEST].map(|name| Demo { name: name.into(), namespace: "default".into() });
    hosting.apply(&run.bed, &fleet.machines[0], &fleet.key, |_| ())?;
    for image in [images::k0s(&run.bed.k0s)?, images::etcd()?] {
        fleet.machine(0)?.import_image(&image).await?;
    }
    let there = hosting.ready(&run.bed.cluster, &run.progress).await?;
    fleet.ssh(0, "mkdir -p -m 777 /var/lib/volume-0 /var/lib/volume-1 /var/lib/volume-2", "").await?;
    apply(&workload_client(run, NAME).await?, &[0, 1, 2].map(volume)).await?;

    guest.apply(&run.bed, &fleet.machines[1], &fleet.key, |object| {
        if object["kind"] == "K0smotronControlPlane" {
            let secret = json!({"name": format!("{NAME}-kubeconfig"), "namespace": "default"});
            object["spec"]["remoteHostCluster"] = json!({"kubeconfigRef": secret});
            object["spec"]["storage"] = json!({"etcd": {"autoDeletePVCs": true}});
        }
    })?;
    guest.ready(&run.bed.cluster, &run.progress).await?;
    template::pods_logs_exec_and_services_work_through_the_hosted_control_plane(run, &guest).await?;
    PlugIn::of_administrator(run).output(&["token", GUEST, "--timeout=2m"]).await?;
    let writer = Writer::start(workload_client(run, GUEST).await?);
    run.patch(HOSTED_CONTROL_PLANE, GUEST, json!({"spec": {"storage": {"etcd": {"replicas": 3}}}})).await?;
    run.until_condition(CLUSTER, GUEST, "EtcdHealthy", "AllMembersHealthy", &["3 of 3"]).await?;
    run.log("its etcd has grown to three members, through forwarded ports");
    survives_an_outage(run, &there).await?;
    let (written, gap) = writer.stop(workload_client(run, GUEST).await?).await?;
    run.log(&format!("it has kept all {written} writes; the longest gap was {gap:.1} s"));
    ensure!(gap < OUTAGE.as_secs_f64() / 5.0, "the control plane has not served during the outage");

    guest.delete(&run.bed.cluster)?;
    answer("nothing is left in the hosting cluster", || async {
        let all = kubectl(&there, &["get", "all,secrets,configmaps,pvc,pdb", "-o", "name"]).await?;
        ensure!(!all.contains(GUEST), "{all}");
        Ok(())
    })
    .await?;
    run.log("its deletion has left nothing in the hosting cluster");
    hosting.delete(&run.bed.cluster)?;
    fleet.stop().await
}

fn volume(number: u8) -> Value {
    json!({"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": format!("volume-{number}")}, "spec": {
        "capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"], "hostPath": {"path": format!("/var/lib/volume-{number}")},
    }})
}

/// The hibernation of the hosting cluster takes its API away, while the pods on its worker keep running.
async fn survives_an_outage(run: &TestRun, there: &Path) -> Result<()> {
    let containers = || {
        kubectl(there, &["get", "pods", "-o", "jsonpath={.items[*].status.containerStatuses[*].containerID}"])
    };
    let hibernate = |yes: bool| run.patch(HOSTED_CONTROL_PLANE, NAME, json!({"spec": {"hibernate": yes}}));
    let before = containers().await?;
    let alone = creation(run, "before-outage").await?;
    hibernate(true).await?;
    run.until_condition(HOSTED_CONTROL_PLANE, GUEST, "Available", "Unreachable", &["hosting cluster"])
        .await?;
    let (beside, ()) = tokio::join!(creation(run, "during-outage"), tokio::time::sleep(OUTAGE));
    let beside = beside?;
    run.log(&format!("another cluster takes {beside:.1?} during the outage, and {alone:.1?} before it"));
    ensure!(beside < alone * 4, "the outage delays other clusters");
    hibernate(false).await?;
    run.until_true(HOSTED_CONTROL_PLANE, GUEST, "Available").await?;
    run.until_true(CLUSTER, GUEST, "ControlPlaneUpToDate").await?;
    tokio::time::sleep(Duration::from_secs(30)).await;
    ensure!(before.split(' ').count() == 4 && containers().await? == before, "a container has restarted");
    Ok(())
}

/// How long a cluster in the management cluster takes until it is Available.
async fn creation(run: &TestRun, name: &str) -> Result<Duration> {
    let began = Instant::now();
    let spec = json!({"version": run.version(), "storage": {"type": "kine"}, "persistence": {"autoDeletePVCs": true}, "controlPlaneFlags": [WITHOUT_NODES]});
    run.apply(&[hosted(name, &spec)]).await?;
    hosted_ready(run, name, 1, 0).await?;
    let taken = began.elapsed();
    run.delete(CLUSTER, name).await.map(|()| taken)
}
