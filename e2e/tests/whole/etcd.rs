//! The etcd of a hosted control plane (H-31): it grows to three members and shrinks to one, a member loses its
//! volume, the volumes grow (H-35), and the version changes, while a client writes every 100 ms and the manager is killed repeatedly.

use std::collections::BTreeMap;

use anyhow::{Result, ensure};
use e2e::k0s::K0s;
use e2e::writer::Writer;
use e2e::{images, machines};
use serde_json::json;
use testbed::Cluster;
use testbed::agent::StorageClass;

use crate::support::{CLUSTER, KillLoop, TestRun, eventually, hosted, hosted_ready, member, workload_client};
use crate::support::{answer, kubectl, pods};

/// The longest acceptable time without an acknowledged write, in seconds. Replacing a member or an API server may
/// take that long, but not the whole change.
const LONGEST_GAP: f64 = 5.0;

pub async fn a_hosted_etcd_grows_shrinks_and_recovers_while_a_client_writes(run: &TestRun) -> Result<()> {
    scenario(run, "undisturbed", 30040).await
}

/// The same while the manager is killed at random moments.
pub async fn a_hosted_etcd_survives_while_its_manager_is_killed_repeatedly(run: &TestRun) -> Result<()> {
    let kill_loop = KillLoop::start(run).await?;
    let result = scenario(run, "etcd", 30050).await;
    let kills = kill_loop.stop(run).await?;
    result?;
    run.log(&format!("the manager was killed {kills} times during this scenario"));
    ensure!(kills > 10, "the manager was killed only {kills} times");
    Ok(())
}

async fn scenario(run: &TestRun, name: &str, port: u16) -> Result<()> {
    let spec = |replicas: i64, (version, size): &(String, &str)| {
        let of_etcd = json!({"storageClass": StorageClass::GrowsWhenMounted.name(), "size": size});
        let data =
            json!({"spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": size}}}});
        // Gaps must come from the changes, not from other scenarios on this machine. Pods without requests share a
        // twentieth of the CPU while the providers are busy, and fsync waits for the hosts' disk writes.
        let cpu = |amount: &str| json!({"requests": {"cpu": amount}});
        let etcd = json!({"scaleDownDelaySeconds": 0, "autoDeletePVCs": true, "persistence": of_etcd,
            "resources": cpu("50m"), "args": ["--unsafe-no-fsync"]});
        let spec = json!({"version": version, "replicas": replicas, "k0sConfig": {"spec": {"api": {}}},
            "service": {"type": "NodePort", "apiPort": port, "konnectivityPort": port + 1},
            "persistence": {"type": "pvc", "autoDeletePVCs": true, "persistentVolumeClaim": data},
            "resources": cpu("10m"), "storage": {"etcd": etcd}});
        [hosted(name, &spec)]
    };
    let mut runs = (run.version().to_owned(), "1Gi");
    run.apply(&spec(1, &runs)).await?;
    hosted_ready(run, name, 1, 1).await?;
    run.log(&format!("{name}: one control plane with one etcd member"));
    let writer = Writer::start(workload_client(run, name).await?);
    let acknowledged = |what: &str| {
        let gap = writer.longest_gap();
        run.log(&format!("{name}: {what}; longest gap {gap:.1} s"));
        ensure!(
            gap < LONGEST_GAP,
            "{name}: {what}: {gap:.1} s without an acknowledged write (H-31); first error: {:?}",
            writer.first_error()
        );
        Ok(())
    };

    run.apply(&spec(3, &runs)).await?;
    hosted_ready(run, name, 3, 3).await?;
    acknowledged("three control planes and three etcd members")?;

    let pod = format!("kmc-{name}-etcd-1");
    let lost = member(run, name, &pod).await?;
    ensure!(!lost.is_empty(), "{pod} has no member ID");
    let fault = run.provokes(name, &["VolumesDeleted", "MemberNotReady", "MemberLost"]);
    run.bed.cluster.kubectl(&["delete", "pvc", &format!("etcd-data-{pod}"), "--wait=false"])?;
    run.bed.cluster.kubectl(&["delete", "pod", &pod, "--grace-period=1", "--wait=false"])?;
    eventually("the member with the lost volume is replaced", || async {
        let now = member(run, name, &pod).await?;
        Ok(!now.is_empty() && now != lost)
    })
    .await?;
    hosted_ready(run, name, 3, 3).await?;
    acknowledged("a lost member was replaced")?;
    drop(fault);

    let before = control_plane(run, name).await?;
    runs.1 = "2Gi";
    run.apply(&spec(3, &runs)).await?;
    until_grown(run, name, runs.1).await?;
    ensure!(control_plane(run, name).await? == before, "pods whose volumes grow in use have restarted");
    acknowledged("all volumes have grown")?;

    let change = next_version(run).await?.version;
    runs.0.clone_from(&change);
    run.apply(&spec(3, &runs)).await?;
    let tag = runs.0.replace("+k0s", "-k0s");
    eventually("all replicas are replaced", || async {
        let observed = run.get(CLUSTER, name).await?;
        let now = control_plane(run, name).await?;
        Ok(observed["status"]["updatedReplicas"] == 3
            && now.len() == 3
            && now.iter().all(|(uid, image)| !before.contains_key(uid) && image.ends_with(&tag)))
    })
    .await?;
    hosted_ready(run, name, 3, 3).await?;
    acknowledged(&format!("three replicas run {change}"))?;

    run.apply(&spec(1, &runs)).await?;
    hosted_ready(run, name, 1, 1).await?;
    let (written, gap) = writer.stop(workload_client(run, name).await?).await?;
    run.log(&format!(
        "{name}: one control plane with one etcd member again; {written} acknowledged writes, none lost; longest gap {gap:.1} s"
    ));
    ensure!(gap < LONGEST_GAP, "{name}: shrinking: {gap:.1} s without an acknowledged write (H-31)");
    run.delete(CLUSTER, name).await
}

/// Waits until the six volumes and both claim templates have this size, and all pods are Ready.
async fn until_grown(run: &TestRun, name: &str, size: &str) -> Result<()> {
    let (kubeconfig, label) = (run.kubeconfig(), format!("cluster={name}"));
    let output = "jsonpath={.items[*].status.capacity.storage} \
                  {.items[*].spec.volumeClaimTemplates[*].spec.resources.requests.storage}";
    answer("the volumes have grown", || async {
        let sizes = kubectl(&kubeconfig, &["get", "pvc,statefulset", "-l", &label, "-o", output]).await?;
        ensure!(sizes.split_whitespace().eq([size; 8]), "the sizes are {sizes}");
        Ok(())
    })
    .await?;
    hosted_ready(run, name, 3, 3).await
}

/// UID and image of each control plane pod.
async fn control_plane(run: &TestRun, name: &str) -> Result<BTreeMap<String, String>> {
    let pods = pods(run, name).await?;
    let found = pods.into_iter().filter_map(|pod| {
        let is_one = pod.metadata.labels?.get("component")? == "cluster";
        is_one.then_some((pod.metadata.uid?, pod.spec?.containers.first()?.image.clone()?))
    });
    Ok(found.collect())
}

/// The version for the change; its image is imported into the test bed. It may have to be built, so this runs in a
/// separate thread.
async fn next_version(run: &TestRun) -> Result<K0s> {
    let (k0s, state) = (run.bed.k0s.clone(), run.bed.cluster.state().to_owned());
    tokio::task::spawn_blocking(move || {
        let next = machines::next_version(&k0s)?;
        images::import_k0s(&Cluster::attach(&state)?, &next)?;
        Ok(next)
    })
    .await?
}
