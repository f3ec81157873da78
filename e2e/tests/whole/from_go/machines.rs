//! A K0sControlPlane with a worker and a tunnel, which the Go manager creates on a pool of SSH hosts.

use std::path::PathBuf;

use anyhow::{Context as _, Result, ensure};
use e2e::demo::{Demo, condition};
use e2e::pool::{JOIN_PORT, Pool};
use k8s_openapi::api::core::v1::{Node, Secret};
use kube::api::ListParams;
use kube::config::Kubeconfig;
use kube::{Api, Client};
use serde_json::{Value, json};
use testbed::cluster::network::POD_SUBNET;
use testbed::image::ImageBuilder;
use testbed::machine::{Machine, Network};
use testbed::tools::{self, Tool};

use crate::machines::ensure_clean;
use crate::support::{
    CAPI_CLUSTER, CONTROL_PLANE, MACHINE, POOLED, REMOTE_MACHINE, TestRun, answer, name, workload_config,
};

pub const CLUSTER: &str = "metal";
const CONTROLLERS: &str = "cluster.x-k8s.io/control-plane";
/// Only a shell makes two valid flags of it.
const FOR_A_SHELL: &str = "--labels=system=$(uname -s) --labels=second=flag";
/// Prints what a take-over must not change on a host: the number of logins, and the process ids.
const STATE: &str = "{ journalctl -u ssh -o cat | grep -c Accepted; \
    grep -xE 'k0s|etcd|kube-apiserver|kubelet|frpc' /proc/[0-9]*/comm; true; } 2>/dev/null";
const SAVED: &str = "/root/before-take-over";

/// Returns the hosts when both Nodes are Ready. Under v1beta2 the tunnel is the only way to the API.
pub async fn create(run: &TestRun, is_v1beta1: bool) -> Result<Pool> {
    run.bed.cluster.import(&frp_image(Tool::Frps)?)?;
    let pool = Pool::start(&run.bed, &run.namespace, 3, JOIN_PORT).await?;
    pool.import_images(&run.bed.k0s).await?;
    for host in &pool.hosts {
        host.import_image(&frp_image(Tool::Frpc)?).await?;
    }
    if !is_v1beta1 {
        network(run)?.hide_gateway_from(POD_SUBNET)?;
    }
    let demo = Demo { name: CLUSTER.into(), namespace: run.namespace.clone() };
    let mut objects = pool.cluster(&run.bed, &demo)?;
    for object in &mut objects {
        for_go(run, object, if is_v1beta1 { "v1beta1" } else { "v1beta2" })?;
    }
    demo.apply_objects(&run.bed, &objects)?;
    answer("the tunnel answers", || nodes(run)).await?;
    answer("both hosts are provisioned", || async {
        let all = run.list(MACHINE, "").await?;
        ensure!(all.iter().filter(|it| it["spec"]["providerID"].is_string()).count() == 2, "not yet");
        Ok(())
    })
    .await?;
    until_nodes_match_machines(run).await?;
    for host in &pool.hosts {
        host.exec(&format!("{STATE} > {SAVED}")).await?;
    }
    run.log("Go has created a controller, a worker and a tunnel");
    Ok(pool)
}

/// Removes from an object of our template what Go lacks.
fn for_go(run: &TestRun, object: &mut Value, version: &str) -> Result<()> {
    let group = object["apiVersion"].as_str().and_then(|it| it.strip_suffix(".cluster.x-k8s.io/v1beta2"));
    let Some(group) = group else { return Ok(()) };
    object["apiVersion"] = format!("{group}.cluster.x-k8s.io/{version}").into();
    match object["kind"].as_str() {
        Some("K0sControlPlane") => {
            let mut config = object["spec"]["k0sConfigSpec"].take();
            config["tunneling"] = json!({"enabled": true});
            add_argument(&mut config, FOR_A_SHELL)?;
            let template = json!({
                "apiVersion": format!("infrastructure.cluster.x-k8s.io/{version}"), "kind": "RemoteMachineTemplate",
                "name": CLUSTER, "namespace": run.namespace,
            });
            object["spec"] = json!({
                "replicas": 1, "version": run.version(), "k0sConfigSpec": config,
                "machineTemplate": {"infrastructureRef": template},
            });
        }
        Some("K0sWorkerConfigTemplate") => {
            add_argument(&mut object["spec"]["template"]["spec"], FOR_A_SHELL)?;
        }
        Some("RemoteMachineTemplate") => object["spec"]["template"]["spec"] = json!({"pool": "default"}),
        _ => {}
    }
    Ok(())
}

fn add_argument(spec: &mut Value, argument: &str) -> Result<()> {
    spec["args"].as_array_mut().context("no arguments")?.push(argument.into());
    Ok(())
}

/// The test bed's frp, under the name that Go's pods ask for. It still reads their INI files.
fn frp_image(tool: Tool) -> Result<PathBuf> {
    let (program, config) = (format!("/usr/bin/{}", tool.name()), format!("/etc/frp/{}.ini", tool.name()));
    ImageBuilder::new(&format!("docker.io/snowdreamtech/{}:0.51.3", tool.name()))
        .file(&tools::path(tool)?, &program, 0o755)
        .entrypoint([program.as_str(), "-c", config.as_str()])
        .build_cached()
}

fn network(run: &TestRun) -> Result<Network> {
    Network::attach(&format!("pool-{}", run.namespace))
}

fn hosts(run: &TestRun) -> Result<Vec<Machine>> {
    let network = network(run)?;
    network.machines()?.iter().map(|host| Machine::attach(network.name(), host)).collect()
}

/// A client that goes through the tunnel, with Go's kubeconfig.
pub async fn client(run: &TestRun) -> Result<Client> {
    let secrets = Api::<Secret>::namespaced(run.client.clone(), &run.namespace);
    let secret = secrets.get(&format!("{CLUSTER}-tunneled-kubeconfig")).await?;
    let text = secret.data.and_then(|mut data| data.remove("value")).context("no kubeconfig")?;
    Ok(Client::try_from(workload_config(run, Kubeconfig::from_yaml(std::str::from_utf8(&text.0)?)?).await?)?)
}

async fn nodes(run: &TestRun) -> Result<Vec<Value>> {
    let (api, all) = (Api::<Node>::all(client(run).await?), ListParams::default());
    let found = tokio::time::timeout(std::time::Duration::from_secs(10), api.list(&all)).await??;
    Ok(found.iter().map(|node| json!(node)).collect())
}

/// Each Node also shows that a shell has read its arguments (T-23).
async fn until_nodes_match_machines(run: &TestRun) -> Result<()> {
    answer("each Machine has a Ready Node", || async {
        let (nodes, machines) = (nodes(run).await?, run.list(MACHINE, "").await?);
        let names: Vec<_> = nodes.iter().map(name).collect();
        ensure!(names.len() == 2 && machines.iter().map(name).eq(names.clone()), "the Nodes are {names:?}");
        for node in &nodes {
            let labels = &node["metadata"]["labels"];
            ensure!(condition(node, "Ready"), "{} is not Ready", name(node));
            ensure!(labels["system"] == "Linux" && labels["second"] == "flag", "the labels are {labels}");
        }
        Ok(())
    })
    .await
}

async fn until_settled(run: &TestRun) -> Result<()> {
    run.until_condition(CONTROL_PLANE, CLUSTER, "TunnelReady", "Kept", &[]).await?;
    for type_ in ["Reconciled", "Available", "MachinesUpToDate", "EtcdClusterHealthy", "K0sConfigSynced"] {
        run.until_true(CONTROL_PLANE, CLUSTER, type_).await?;
    }
    Ok(())
}

/// Our managers have settled without a login, and the same processes run on each host.
pub async fn assert_kept(run: &TestRun) -> Result<()> {
    until_settled(run).await?;
    for remote in run.list(REMOTE_MACHINE, "").await? {
        run.until_true(REMOTE_MACHINE, name(&remote), "HostReserved").await?;
    }
    let mut used = 0;
    for host in hosts(run)? {
        let (before, now) = (host.exec(&format!("cat {SAVED}")).await?, host.exec(STATE).await?);
        ensure!(
            before == now,
            "logins and processes on {} have changed from\n{before}\nto\n{now}",
            host.name()
        );
        used += usize::from(!now.starts_with('0') && now.contains("kubelet"));
    }
    ensure!(used == 2, "{used} hosts show Go's login and a kubelet");
    run.log("the control plane on machines is taken over, without a login or a new process");
    Ok(())
}

/// Replaces the controller, so that no host has the manifest of the tunnel client, and then the worker.
pub async fn roll(run: &TestRun) -> Result<()> {
    let former = run.list(MACHINE, CONTROLLERS).await?.pop().context("no controller")?;
    let address = run.get(REMOTE_MACHINE, name(&former)).await?["spec"]["address"].take();
    let mut config = run.get(CONTROL_PLANE, CLUSTER).await?["spec"]["k0sConfigSpec"].take();
    add_argument(&mut config, &format!("--labels=replaces={}", name(&former)))?;
    run.patch(CONTROL_PLANE, CLUSTER, json!({"spec": {"k0sConfigSpec": {"args": config["args"]}}})).await?;
    run.until(CONTROL_PLANE, CLUSTER, "the new controller is Ready", |it| it["status"]["readyReplicas"] == 2)
        .await?;
    run.until_deleted(MACHINE, name(&former)).await?;
    until_settled(run).await?;
    until_nodes_match_machines(run).await?;
    let host = hosts(run)?.into_iter().find(|host| address == host.address().to_string());
    ensure_clean(&host.context("the former controller had no host")?).await?;
    run.log("the controller is replaced behind Go's tunnel, and its host is clean");

    let worker = run.list(MACHINE, &format!("!{CONTROLLERS}")).await?.pop().context("no worker")?;
    run.delete(MACHINE, name(&worker)).await?;
    until_nodes_match_machines(run).await?;
    run.log("the worker is replaced, and a shell has read the arguments of both new Machines");
    Ok(())
}

pub async fn delete(run: &TestRun) -> Result<()> {
    // A host that was never used still has the programs that the test bed puts into the data directory.
    let (remotes, mut used) = (run.list(REMOTE_MACHINE, "").await?, hosts(run)?);
    used.retain(|host| remotes.iter().any(|it| it["spec"]["address"] == host.address().to_string()));
    ensure!(used.len() == 2, "{} hosts are in use", used.len());
    run.delete(CAPI_CLUSTER, CLUSTER).await?;
    for host in used {
        ensure_clean(&host).await?;
    }
    for pooled in run.list(POOLED, "").await? {
        run.until_true(POOLED, name(&pooled), "Clean").await?;
        run.delete(POOLED, name(&pooled)).await?;
    }
    run.log("the cluster on machines is deleted, and its hosts are clean");
    Ok(())
}
