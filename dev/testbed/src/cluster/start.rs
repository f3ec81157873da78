//! Starts a cluster and waits until its node is Ready.

use std::fs;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail};
use k8s_openapi::api::core::v1::{Node, ServiceAccount};
use kube::{Api, Client};
use serde_json::json;

use super::{Cluster, ClusterOptions, NODE, cgroups, clean, control_plane, dir, host, network, node};
use crate::agent::{self, InProcessAgent, StorageClass};
use crate::control_plane::{apply, wait_until_ready};
use crate::debian;
use crate::image;
use crate::tools::{self, Tool};

pub async fn start(options: ClusterOptions) -> Result<Cluster> {
    debian::require_root()?;
    debian::ensure(&debian::PACKAGES)?;
    let tools = tools::ensure(&Tool::CLUSTER)?;
    let images = [image::pause()?, image::busybox()?];

    let began = Instant::now();
    let log = |what: &str| eprintln!("cluster: {what} ({:.1} s)", began.elapsed().as_secs_f64());
    let state = std::path::absolute(&options.state)?;
    let owner = host::lock(&state)?;
    if super::is_kept(&state) && Cluster::attach(&state)?.is_running() {
        bail!(
            "a cluster is already running in {}; use it, or remove it with `testbed down`",
            state.display()
        );
    }
    if dir(&state).exists() {
        log("removing a cluster that was left by an earlier run");
        clean::clean(&state)?;
    }
    let dir = dir(&state);
    fs::create_dir_all(&dir).with_context(|| dir.display().to_string())?;
    fs::write(dir.join(clean::MARK), "")?;
    // From here on the cluster is removed if anything fails, because this value is dropped.
    let mut cluster = Cluster { state: state.clone(), agent: None, owner: Some(owner) };

    host::prepare(&dir)?;
    network::up()?;
    cgroups::create()?;
    let access = control_plane::credentials(&dir)?;
    let etcd = control_plane::etcd(&dir, &tools)?;
    let apiserver = control_plane::apiserver(&dir, &tools)?;
    let containerd = node::containerd(&dir)?;
    node::containerd_answers(&dir, &containerd).await?;
    for image in images {
        node::import(&dir, &image)?;
    }
    wait_until_ready(&access, &[&etcd, &apiserver]).await?;
    log("etcd and kube-apiserver answer");

    let mut programs = vec![
        control_plane::controller_manager(&dir, &tools)?,
        control_plane::scheduler(&dir, &tools)?,
        node::kubelet(&dir, &tools)?,
        node::kube_proxy(&dir, &tools)?,
        node::coredns(&dir, &tools)?,
    ];
    let client = access.client().await?;
    apply(&client, &objects()).await?;
    if let factor @ 2.. = crate::timeout::factor() {
        let policy = include_str!("slow-probes.yaml").replace("FACTOR", &factor.to_string());
        apply(&client, &crate::yaml::objects(&policy)?).await?;
    }
    match &options.keep {
        Some(program) => programs.push(control_plane::agent(&dir, program, &state)?),
        None => cluster.agent = Some(InProcessAgent::start(agent::Options::of(&dir))?),
    }
    node_ready(&client, NODE, || programs.iter().try_for_each(crate::process::Process::check)).await?;
    let for_services =
        programs.iter().filter(|it| ["kube-controller-manager", "kube-proxy"].contains(&it.name()));
    cgroups::prefer(for_services.chain([&etcd, &apiserver]))?;
    log("the node is Ready");
    if options.keep.is_some() {
        fs::write(dir.join("kept"), "")?;
        cluster.owner = None;
    }
    Ok(cluster)
}

/// The RBAC objects for DNS, and the storage class.
fn objects() -> Vec<serde_json::Value> {
    let name = "testbed-coredns";
    let group = "rbac.authorization.k8s.io";
    let mut default_class = StorageClass::GrowsInUse.object();
    default_class["metadata"]["annotations"] = json!({"storageclass.kubernetes.io/is-default-class": "true"});
    vec![
        json!({
            "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole", "metadata": {"name": name},
            "rules": [
                {"apiGroups": [""], "resources": ["services", "namespaces"], "verbs": ["list", "watch"]},
                {"apiGroups": ["discovery.k8s.io"], "resources": ["endpointslices"], "verbs": ["list", "watch"]},
            ],
        }),
        json!({
            "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRoleBinding", "metadata": {"name": name},
            "roleRef": {"apiGroup": group, "kind": "ClusterRole", "name": name},
            "subjects": [{"apiGroup": group, "kind": "User", "name": name}],
        }),
        default_class,
        StorageClass::GrowsWhenMounted.object(),
    ]
}

pub async fn node_ready(client: &Client, name: &str, check: impl Fn() -> Result<()>) -> Result<()> {
    let nodes: Api<Node> = Api::all(client.clone());
    let accounts: Api<ServiceAccount> = Api::default_namespaced(client.clone());
    let start = Instant::now();
    loop {
        check()?;
        let node = nodes.get_opt(name).await?;
        let conditions = node.and_then(|node| node.status?.conditions).unwrap_or_default();
        let ready =
            conditions.iter().any(|condition| condition.type_ == "Ready" && condition.status == "True");
        // Pods cannot be created before the service account exists.
        if ready && accounts.get_opt("default").await?.is_some() {
            return Ok(());
        }
        if start.elapsed() > crate::timeout::minutes(2) {
            bail!("the node is not Ready: {conditions:?}");
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}
