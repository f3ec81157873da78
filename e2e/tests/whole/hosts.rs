//! Errors of a host: a condition and an event name the cause, the RemoteMachine recovers when the cause is gone, and
//! its deletion either finishes or says how to finish it.

use std::path::Path;
use std::process::Command;

use anyhow::{Context, Result, ensure};
use e2e::demo::{Demo, adapt_to_test_bed};
use k8s_openapi::api::core::v1::Node;
use kube::api::Api;
use serde_json::{Value, json};

use crate::support::{Fleet, MACHINE, PlugIn, REMOTE_MACHINE, TestRun, eventually, workload_client};

/// The name of the Machine, its K0sWorkerConfig and its RemoteMachine.
const NAME: &str = "faulty";
pub const BOOTSTRAP: &str = "BootstrapExecSucceeded";
/// The bootstrap waits until this file exists on the host, so that it can be interrupted.
pub const CONTINUE: &str = "/run/continue";

/// A worker on the second host, whose SSH key is wrong at first.
pub async fn the_errors_of_a_host_are_reported_and_it_recovers(
    run: &TestRun,
    fleet: &Fleet,
    demo: &Demo,
) -> Result<()> {
    let _faults = run.provokes(NAME, crate::warnings::ANY);
    let machine = fleet.machine(1)?;
    let right = std::fs::read_to_string(&fleet.key)?;
    let wrong = another_key(&run.folder("keys")?)?;
    run.apply(&worker(run, fleet, demo, NAME, &wrong)?).await?;
    let message = run.until_condition(REMOTE_MACHINE, NAME, BOOTSTRAP, "AuthFailed", &[]).await?;
    run.until_event(REMOTE_MACHINE, NAME, "AuthFailed", &[]).await?;
    run.log(&format!("a wrong SSH key was reported: {message}"));

    // nothing was sent to the host, so it need not be cleaned.
    let unneeded = format!("{NAME}-unwanted");
    run.apply(&worker(run, fleet, demo, &unneeded, &wrong)?).await?;
    run.until_condition(REMOTE_MACHINE, &unneeded, BOOTSTRAP, "AuthFailed", &[]).await?;
    run.start_deletion(MACHINE, &unneeded).await?;
    run.until_deleted(REMOTE_MACHINE, &unneeded).await?;
    run.until_deleted(MACHINE, &unneeded).await?;
    run.log("a machine whose key is wrong can be deleted");

    machine.rotate_host_keys().await?;
    let message =
        run.until_condition(REMOTE_MACHINE, NAME, BOOTSTRAP, "HostKeyMismatch", &["SHA256:"]).await?;
    run.until_event(REMOTE_MACHINE, NAME, "HostKeyMismatch", &["SHA256:"]).await?;
    run.log(&format!("a changed host key was reported: {message}"));
    PlugIn::of_administrator(run).explains(&demo.name, "SHA256:", "k0smotron.io/accept-new-host-key").await?;
    run.apply(&[key(NAME, &right)]).await?;
    run.annotate(REMOTE_MACHINE, NAME, "k0smotron.io/accept-new-host-key", "true").await?;
    run.until_event(REMOTE_MACHINE, NAME, "HostKeyForgotten", &[]).await?;
    run.until_event(REMOTE_MACHINE, NAME, "RunStarted", &[]).await?;
    run.until_condition(REMOTE_MACHINE, NAME, BOOTSTRAP, "Provisioning", &["running command 1"]).await?;
    run.log("the SSH key was corrected and the new host key accepted; the host is being provisioned");

    machine.unplug().await?;
    run.log("the host was disconnected during the bootstrap");
    let address = machine.address().to_string();
    let message = run.until_condition(REMOTE_MACHINE, NAME, BOOTSTRAP, "ConnectFailed", &[]).await?;
    run.until_event(REMOTE_MACHINE, NAME, "ConnectFailed", &[]).await?;
    run.log(&format!("the lost connection was reported: {message}"));
    machine.plug().await?;
    machine.exec(&format!("touch {CONTINUE}")).await?;
    run.until_true(REMOTE_MACHINE, NAME, BOOTSTRAP).await?;
    let nodes: Api<Node> = Api::all(workload_client(run, &demo.name).await?);
    eventually("the host is a Ready node", || async {
        let node = nodes.get_opt(NAME).await?;
        let conditions = node.and_then(|node| node.status?.conditions).unwrap_or_default();
        Ok(conditions.iter().any(|one| one.type_ == "Ready" && one.status == "True"))
    })
    .await?;
    // the bootstrap has continued with the unfinished command, and repeated no other.
    let runs = machine.exec("cat /var/lib/first-command").await?;
    ensure!(runs.lines().count() == 1, "the first command ran {} times", runs.lines().count());
    run.log("the host was connected again, and the bootstrap continued where it was interrupted");

    a_second_machine_is_refused(run, fleet, demo, &right).await?;
    let node = nodes.get(NAME).await?.status.and_then(|status| status.conditions).unwrap_or_default();
    ensure!(node.iter().any(|one| one.type_ == "Ready" && one.status == "True"), "the node is not Ready");

    machine.unplug().await?;
    run.start_deletion(MACHINE, NAME).await?;
    let message =
        run.until_condition(REMOTE_MACHINE, NAME, "Deleting", "CleanUpFailed", &["skip-clean-up"]).await?;
    run.until_event(REMOTE_MACHINE, NAME, "CleanUpFailed", &[&address]).await?;
    run.log(&format!("deletion while the host is disconnected: {message}"));
    machine.plug().await?;
    run.until_deleted(MACHINE, NAME).await?;
    // The folder itself is a mount point of the test bed.
    let left = machine.try_exec("ls -A /var/lib/k0s; ls -d /etc/k0s.token /etc/k0smotron/run").await?;
    ensure!(left.stdout.trim().is_empty(), "files are left on the host: {}", left.stdout);
    run.log("the host was connected again and cleaned, and the Machine is deleted");
    a_deletion_without_clean_up(run, fleet, demo, &right).await
}

/// A RemoteMachine with a host that another one uses is refused, and its deletion changes nothing on the host.
async fn a_second_machine_is_refused(run: &TestRun, fleet: &Fleet, demo: &Demo, key: &str) -> Result<()> {
    let machine = fleet.machine(1)?;
    let name = format!("{NAME}-second");
    let running = "systemctl show -p MainPID -p NRestarts k0sworker; find /etc /var/lib/k0smotron | sort";
    let before = machine.exec(running).await?;
    run.apply(&worker(run, fleet, demo, &name, key)?).await?;
    let message = run.until_condition(REMOTE_MACHINE, &name, BOOTSTRAP, "HostNotClean", &[NAME]).await?;
    run.start_deletion(MACHINE, &name).await?;
    run.until_deleted(REMOTE_MACHINE, &name).await?;
    run.until_deleted(MACHINE, &name).await?;
    let after = machine.exec(running).await?;
    ensure!(after == before, "the host was changed from\n{before}\nto\n{after}");
    run.log(&format!(
        "a second machine on the same host was refused, and its deletion changed nothing: {message}"
    ));
    Ok(())
}

/// an annotation ends the deletion without waiting for the host.
async fn a_deletion_without_clean_up(run: &TestRun, fleet: &Fleet, demo: &Demo, right: &str) -> Result<()> {
    let machine = fleet.machine(1)?;
    let name = format!("{NAME}-abandoned");
    machine.exec(&format!("rm -f {CONTINUE}")).await?;
    run.apply(&worker(run, fleet, demo, &name, right)?).await?;
    run.until_condition(REMOTE_MACHINE, &name, BOOTSTRAP, "Provisioning", &["running command 1"]).await?;
    machine.unplug().await?;
    run.start_deletion(MACHINE, &name).await?;
    skip_clean_up(run, &name).await?;
    machine.plug().await?;
    run.log("a machine whose host was disconnected during the bootstrap can be deleted without it");
    Ok(())
}

/// Follows the advice in the condition of a machine that cannot be cleaned, and waits until it is deleted.
async fn skip_clean_up(run: &TestRun, name: &str) -> Result<()> {
    let annotation = "k0smotron.io/skip-clean-up";
    run.until_condition(REMOTE_MACHINE, name, "Deleting", "CleanUpFailed", &[annotation]).await?;
    run.annotate(REMOTE_MACHINE, name, annotation, "true").await?;
    run.until_deleted(REMOTE_MACHINE, name).await?;
    run.until_deleted(MACHINE, name).await
}

/// The objects of a worker whose first command waits.
pub fn worker(run: &TestRun, fleet: &Fleet, demo: &Demo, name: &str, ssh_key: &str) -> Result<Vec<Value>> {
    let Demo { name: cluster, namespace } = demo;
    let metadata = |annotations: Value| {
        let labels = json!({"cluster.x-k8s.io/cluster-name": cluster});
        json!({"name": name, "namespace": namespace, "labels": labels, "annotations": annotations})
    };
    let wait = format!("echo >> /var/lib/first-command; until [ -e {CONTINUE} ]; do sleep 0.2; done");
    let mut config = json!({"apiVersion": "bootstrap.cluster.x-k8s.io/v1beta2", "kind": "K0sWorkerConfig",
        "metadata": metadata(json!({})), "spec": {"preK0sCommands": [wait]}});
    adapt_to_test_bed(&mut config, &run.bed.k0s)?;
    let reference = |group: &str, kind: &str| json!({"apiGroup": group, "kind": kind, "name": name});
    let kubernetes = run.version().split('+').next().unwrap_or_default();
    Ok(vec![
        key(name, ssh_key),
        config,
        json!({"apiVersion": "infrastructure.cluster.x-k8s.io/v1beta2", "kind": "RemoteMachine", "metadata": metadata(json!({})),
            "spec": {"address": fleet.machines[1].address, "user": "root", "sshKeyRef": {"name": key_name(name)}}}),
        // The Node of a disconnected host cannot be drained, and this test is not about how long Cluster API tries.
        json!({"apiVersion": "cluster.x-k8s.io/v1beta2", "kind": "Machine",
            "metadata": metadata(json!({"machine.cluster.x-k8s.io/exclude-node-draining": ""})),
            "spec": {"clusterName": cluster, "version": format!("{kubernetes}+k0s"),
                "bootstrap": {"configRef": reference("bootstrap.cluster.x-k8s.io", "K0sWorkerConfig")},
                "infrastructureRef": reference("infrastructure.cluster.x-k8s.io", "RemoteMachine")}}),
    ])
}

fn key_name(name: &str) -> String {
    format!("{name}-key")
}

fn key(name: &str, text: &str) -> Value {
    json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": key_name(name), "namespace": "default"},
        "stringData": {"value": text}})
}

/// A private key that no host accepts.
fn another_key(folder: &Path) -> Result<String> {
    let file = folder.join("another");
    let _ = std::fs::remove_file(&file);
    let status = Command::new("ssh-keygen")
        .args(["-q", "-t", "ed25519", "-N", "", "-f"])
        .arg(&file)
        .stdin(std::process::Stdio::null())
        .status()
        .context("cannot run ssh-keygen")?;
    ensure!(status.success(), "ssh-keygen failed");
    Ok(std::fs::read_to_string(file)?)
}
