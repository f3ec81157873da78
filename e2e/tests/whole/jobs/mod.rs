//! `provisionJob` in a tenant's namespace with a mesh and a required label, with OpenSSH behind a wrapper (R-40 to R-44), and controller tokens.
//!
//! Scenario `jobs`: with mistakes, a killed pod and deletions.

mod tokens;

use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, ensure};
use e2e::demo::Demo;
use e2e::pool::{JOIN_PORT, Pool};
use serde_json::{Value, json};
use testbed::machine::Machine;

use crate::hosts::{BOOTSTRAP, CONTINUE};
use crate::support::company::{Company, INJECT, TEAM};
use crate::support::{MACHINE, POD, REMOTE_MACHINE, SECRET, TestRun, eventually, kubectl, name};

pub const NAME: &str = "jobs";
const WORKER: &str = "jobs-worker-0";
const OF_BOOTSTRAP_JOB: &str = "job-name=jobs-jobs-worker-0";
const IMAGE: &str = "testbed.local/ssh-wrapper:1";
const POLICY: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../install/tenant-policy.yaml");
/// Like Teleport's tsh, it has options of its own before `ssh` or `scp`.
const WRAPPER: &str = r#"#!/bin/sh
[ "$1" = -i ] && [ "$3" = '--proxy=a b' ] || { echo "wrong options: $*"; exit 2; }
identity=$2 program=$4
shift 4
exec "$program" -i "$identity" -o UserKnownHostsFile=/identity/known_hosts -o BatchMode=yes "$@"
"#;
/// The first command of the bootstrap adds a line to it.
const RUNS: &str = "/run/first-command";

pub async fn bootstrap_and_clean_a_host(shared: &TestRun) -> Result<()> {
    let run = &shared.within(NAME, shared.bed.k0s.clone())?;
    let demo = Demo { name: NAME.into(), namespace: NAME.into() };
    let pool = Pool::start(&run.bed, NAME, 1, JOIN_PORT).await?;
    pool.import_images(&run.bed.k0s).await?;
    run.bed.cluster.import(&image()?)?;
    let host = &pool.hosts[0];
    kubectl(&run.kubeconfig(), &["apply", "-f", POLICY]).await?;
    let labels = json!({"k0smotron.io/tenant": "true"});
    let identity = json!({"key": std::fs::read_to_string(&pool.key)?, "known_hosts": format!("* {}", host.host_keys()?.join("\n* "))});
    run.apply(&[
        json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": NAME, "labels": labels}}),
        json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "identity", "namespace": NAME}, "stringData": identity}),
    ])
    .await?;
    // Only the control plane's pods have the label, and only they stay out of the mesh.
    Company(run).inject_proxy().await?;
    Company(run).require_label(&["pods"]).await?;

    demo.apply_objects(&run.bed, &cluster(run, &demo, &pool, &json!({"serviceAccountName": "default"}))?)?;
    mistakes_are_named(run, host).await?;
    run.patch(REMOTE_MACHINE, WORKER, json!({"spec": {"provisionJob": job(&json!({}))}})).await?;
    the_second_pod_continues(run, host).await?;
    demo.ready(&run.bed.cluster, &run.progress).await?;
    ensure!(host.read_file(RUNS).await?.lines().count() == 1, "the first command was repeated");
    let secrets = run.list(SECRET, "app.kubernetes.io/component=provision-job").await?;
    ensure!(secrets.is_empty(), "the Secret of a Job is left");
    run.delete(MACHINE, WORKER).await?;
    ensure_clean(host).await?;
    run.log("a Job has cleaned the host");

    tokens::only_a_valid_controller_token_opens_the_join_api(run, NAME).await?;

    let begin_again = async || {
        host.exec(&format!("rm -f {CONTINUE} {RUNS}")).await?;
        demo.apply_objects(&run.bed, &cluster(run, &demo, &pool, &json!({}))?)?;
        until_the_first_command(host).await
    };
    begin_again().await?;
    run.delete(MACHINE, WORKER).await?;
    ensure_clean(host).await?;
    run.log("a Machine was deleted while its Job ran, and the host is clean");
    begin_again().await?;
    kubectl(&run.kubeconfig(), &["delete", "namespace", NAME, "--timeout=5m"]).await?;
    host.exec("sh /var/lib/k0smotron/clean-up.sh").await?;
    run.log("the namespace was deleted without a clean-up Job, and the script on the host has cleaned it");
    ensure_clean(host).await
}

async fn mistakes_are_named(run: &TestRun, host: &Machine) -> Result<()> {
    let no_image = json!([{"name": "c", "image": "testbed.local/none:1", "imagePullPolicy": "Never"}]);
    let mut wrong_key = job(&json!({}));
    wrong_key["sshCommand"] = json!("tsh -i /identity/none '--proxy=a b' ssh");
    for (job, cause) in [
        (json!({}), "may not have a service account"),
        (job(&json!({"containers": no_image, "serviceAccountName": null})), "ErrImageNeverPull"),
        (
            job(&json!({"volumes": [{"name": "identity", "secret": {"secretName": "lost"}}]})),
            "\"lost\" not found",
        ),
        (wrong_key, "Permission denied"),
    ] {
        run.patch(REMOTE_MACHINE, WORKER, json!({"spec": {"provisionJob": job}})).await?;
        run.log(
            &run.until_condition(REMOTE_MACHINE, WORKER, BOOTSTRAP, "JobFailed", &[cause, "jobSpecTemplate"])
                .await?,
        );
        ensure_clean(host).await?;
    }
    Ok(())
}

async fn the_second_pod_continues(run: &TestRun, host: &Machine) -> Result<()> {
    until_the_first_command(host).await?;
    let first = run.list(POD, OF_BOOTSTRAP_JOB).await?.pop().context("the Job has no pod")?;
    run.delete(POD, name(&first)).await?;
    eventually("a second pod follows the run", || async {
        Ok(kubectl(&run.kubeconfig(), &["logs", "-l", OF_BOOTSTRAP_JOB]).await?.contains("running command 1"))
    })
    .await?;
    ensure!(
        run.get(REMOTE_MACHINE, WORKER).await?["spec"]["providerID"].is_null(),
        "success was reported too early"
    );
    run.log("the pod of the Job was killed, and a second one follows the run");
    host.exec(&format!("touch {CONTINUE}")).await.map(drop)
}

async fn until_the_first_command(host: &Machine) -> Result<()> {
    eventually("the first command runs", || async { Ok(host.read_file(RUNS).await.is_ok()) }).await
}

async fn ensure_clean(host: &Machine) -> Result<()> {
    // Hosts of the test bed start with links to programs in bin.
    let traces = "ls -A -I bin /var/lib/k0s; find /var/lib/k0s/bin -type f; pgrep -ax k0s; pgrep -af 'runne[r].sh'; \
                  ls -d /etc/k0s.token /etc/k0smotron /var/lib/k0smotron /tmp/k0smotron* /etc/systemd/system/k0sworker.service";
    let left = host.try_exec(traces).await?.stdout;
    ensure!(left.trim().is_empty(), "left on the host: {left}");
    Ok(())
}

fn cluster(run: &TestRun, demo: &Demo, pool: &Pool, pod: &Value) -> Result<Vec<Value>> {
    let address = pool.hosts[0].address().to_string();
    let variables = [("REMOTE_MACHINE_ADDRESS", address.clone())];
    let mut objects = demo.generate(&run.bed, "cluster-template-hcp.yaml", &pool.key, &variables)?;
    objects.retain(|object| object["kind"] != "Secret");
    for object in &mut objects {
        match object["kind"].as_str().unwrap_or_default() {
            "RemoteMachine" => object["spec"] = json!({"address": address, "provisionJob": job(pod)}),
            "K0smotronControlPlane" => {
                let template =
                    json!({"podTemplate": {"metadata": {"labels": {TEAM: "shop", INJECT: "false"}}}});
                k0s::merge(&mut object["spec"]["storage"]["etcd"], template.clone());
                k0s::merge(&mut object["spec"], template);
            }
            "K0sWorkerConfig" => {
                object["spec"]["preK0sCommands"] =
                    json!([format!("echo >> {RUNS}; until [ -e {CONTINUE} ]; do sleep 1; done")]);
            }
            "Machine" => {
                object["metadata"]["annotations"] =
                    json!({"machine.cluster.x-k8s.io/exclude-node-draining": ""});
            }
            _ => {}
        }
    }
    Ok(objects)
}

/// `spec.provisionJob`, with these changes to its pod.
fn job(changes: &Value) -> Value {
    let mut pod = json!({
        "containers": [{"name": "c", "image": IMAGE, "imagePullPolicy": "Never",
            "securityContext": {"readOnlyRootFilesystem": true},
            "volumeMounts": [{"name": "identity", "mountPath": "/identity"}]}],
        "volumes": [{"name": "identity", "secret": {"secretName": "identity", "defaultMode": 0o400}}],
    });
    pod.as_object_mut().unwrap().extend(changes.as_object().unwrap().clone());
    let [ssh, scp] = ["ssh", "scp"].map(|program| format!("tsh -i /identity/key '--proxy=a b' {program}"));
    json!({"sshCommand": ssh, "scpCommand": scp,
        "jobSpecTemplate": {"spec": {"ttlSecondsAfterFinished": 0, "template": {"metadata": {"labels": {INJECT: "true"}}, "spec": pod}}}})
}

fn image() -> Result<PathBuf> {
    let mut image = e2e::images::with_busybox(IMAGE)?.text("/bin/tsh", WRAPPER, 0o755);
    for program in ["/usr/bin/ssh", "/usr/bin/scp"] {
        image = image.program(Path::new(program), program);
    }
    image.build_cached()
}
