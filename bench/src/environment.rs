//! A cluster without kubelets: etcd, kube-apiserver, controller manager and scheduler are real, and kwok sets pods to
//! Ready.

use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail};
use k8s_openapi::api::core::v1::Node;
use kube::api::ListParams;
use kube::{Api, Client};
use serde_json::{Value, json};
use testbed::ControlPlaneOnly;
use testbed::control_plane::{AuditEntry, ControlPlaneOptions, apply};
use testbed::process::{Lifetime, Process, Program};
use testbed::tools::{self, Files, Tool};

use crate::isolate;

/// The programs that it needs.
pub const TOOLS: [Tool; 6] = [
    Tool::Etcd,
    Tool::KubeApiserver,
    Tool::Kubectl,
    Tool::KubeControllerManager,
    Tool::KubeScheduler,
    Tool::Kwok,
];
/// The namespace of the measured clusters.
pub const NAMESPACE: &str = "bench";
/// The namespace of the probe, a cluster that is created to measure how soon the manager reacts. Its requests are not
/// counted.
pub const PROBE_NAMESPACE: &str = "bench-probe";
/// The user name of the manager.
pub const USER: &str = "bench-manager";
/// The default storage class.
const STORAGE_CLASS: &str = "bench";
/// Number of simulated pods on each node.
const PODS_PER_NODE: usize = 250;
/// How long nodes may take to get Ready. Usually it takes a second or two.
const TIMEOUT: Duration = Duration::from_mins(1);

/// The running cluster.
pub struct Environment {
    // These are dropped first, because the control plane deletes the directory with their files.
    _programs: Vec<Process>,
    server: ControlPlaneOnly,
    /// A client with the rights of an administrator.
    pub admin: Client,
}

impl Environment {
    /// Starts the cluster with room for this number of pods and PVCs.
    pub async fn start(pods: usize, pvcs: usize) -> Result<Self> {
        // The controller manager is started separately below, because with its default settings it would be too slow
        // for hundreds of StatefulSets.
        let server = ControlPlaneOnly::start_with(ControlPlaneOptions::default()).await?;
        server.apply_crds_dir(&e2e::repo::root().join("crds")).await?;
        let admin = server.client().await?;
        let programs = vec![kwok(&server)?, controller_manager(&server)?, scheduler(&server)?];
        apply(&admin, &objects(pods, pvcs)).await?;
        let environment = Self { _programs: programs, server, admin };
        environment.nodes_ready().await?;
        Ok(environment)
    }

    /// Serves the kinds of Cluster API, whose controllers do not run.
    pub async fn serve_cluster_api(&self) -> Result<()> {
        self.server.apply_crds(&testbed::cluster_api::crds()?).await
    }

    /// Its directory.
    pub fn dir(&self) -> &Path {
        self.server.dir()
    }

    /// Writes a kubeconfig file for the manager. It has all rights, because they are not measured here.
    pub fn manager_kubeconfig(&self) -> Result<std::path::PathBuf> {
        self.kubeconfig_of(USER)
    }

    /// Writes a kubeconfig file with all rights for this user.
    pub fn kubeconfig_of(&self, user: &str) -> Result<std::path::PathBuf> {
        let path = self.dir().join(format!("{user}.kubeconfig"));
        self.server.access(user, &["system:masters"])?.write(&path)?;
        Ok(path)
    }

    /// The requests of the manager so far.
    pub fn requests(&self) -> Result<Vec<AuditEntry>> {
        let mut all = self.server.audit()?;
        all.retain(|entry| entry.user == USER);
        Ok(all)
    }

    /// Copies the audit log, because it is deleted with the cluster.
    pub fn keep_audit(&self, path: &Path) -> Result<()> {
        if let Some(folder) = path.parent() {
            std::fs::create_dir_all(folder).with_context(|| folder.display().to_string())?;
        }
        std::fs::copy(self.dir().join("audit.log"), path).with_context(|| path.display().to_string())?;
        Ok(())
    }

    async fn nodes_ready(&self) -> Result<()> {
        let nodes: Api<Node> = Api::all(self.admin.clone());
        let start = Instant::now();
        loop {
            let all = nodes.list(&ListParams::default()).await?.items;
            let ready = |node: &Node| {
                let status = serde_json::to_value(&node.status).unwrap_or_default();
                e2e::demo::condition(&json!({"status": status}), "Ready")
            };
            if all.iter().all(ready) {
                return Ok(());
            }
            if start.elapsed() > TIMEOUT {
                bail!("simulated nodes are not Ready after {TIMEOUT:?}");
            }
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    }
}

/// Nodes, volumes and namespaces.
fn objects(pods: usize, pvcs: usize) -> Vec<Value> {
    let mut all: Vec<Value> = [NAMESPACE, PROBE_NAMESPACE]
        .map(|name| json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}}))
        .into();
    // kwok sets these nodes to Ready, so that pods are scheduled.
    all.extend((0..=pods / PODS_PER_NODE).map(|number| {
        let room = json!({"cpu": "1000", "memory": "4Ti", "pods": (PODS_PER_NODE + 50).to_string()});
        json!({
            "apiVersion": "v1", "kind": "Node",
            "metadata": {"name": format!("simulated-{number}"), "labels": {"type": "kwok"}},
            "status": {"capacity": room, "allocatable": room},
        })
    }));
    if pvcs > 0 {
        all.push(json!({
            "apiVersion": "storage.k8s.io/v1", "kind": "StorageClass",
            "metadata": {"name": STORAGE_CLASS, "annotations": {"storageclass.kubernetes.io/is-default-class": "true"}},
            "provisioner": "kubernetes.io/no-provisioner",
        }));
    }
    all.extend((0..pvcs).map(|number| {
        json!({
            "apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": format!("simulated-{number}")},
            "spec": {
                "accessModes": ["ReadWriteOnce"], "capacity": {"storage": "1Gi"}, "storageClassName": STORAGE_CLASS,
                "hostPath": {"path": "/nowhere"},
            },
        })
    }));
    all
}

fn kubeconfig(server: &ControlPlaneOnly, name: &str, user: &str) -> Result<String> {
    let path = server.dir().join(format!("{name}.kubeconfig"));
    server.access(user, &["system:masters"])?.write(&path)?;
    Ok(format!("--kubeconfig={}", path.display()))
}

/// Higher rate limits, because these two programs would be the bottleneck with their defaults (20 and 50 requests a
/// second).
const RATE_LIMITS: [&str; 2] = ["--kube-api-qps=500", "--kube-api-burst=500"];

fn controller_manager(server: &ControlPlaneOnly) -> Result<Process> {
    let file = |name: &str| server.dir().join(name).display().to_string();
    Program::new("kube-controller-manager", &tools::path(Tool::KubeControllerManager)?, Lifetime::ThisProcess)
        .args([
            kubeconfig(server, "controller-manager", "system:kube-controller-manager")?,
            "--leader-elect=false".to_owned(),
            "--secure-port=0".to_owned(),
            // The controllers that are turned off need features that simulated nodes do not have.
            "--controllers=*,-node-ipam-controller,-service-lb-controller,-node-route-controller".to_owned(),
            format!("--flex-volume-plugin-dir={}", file("volume-plugins")),
        ])
        .args(RATE_LIMITS)
        .start(server.dir())
}

fn scheduler(server: &ControlPlaneOnly) -> Result<Process> {
    Program::new("kube-scheduler", &tools::path(Tool::KubeScheduler)?, Lifetime::ThisProcess)
        .args([kubeconfig(server, "scheduler", "system:kube-scheduler")?])
        .args(["--leader-elect=false", "--secure-port=0"])
        .args(RATE_LIMITS)
        .start(server.dir())
}

fn kwok(server: &ControlPlaneOnly) -> Result<Process> {
    // These files tell kwok how nodes and pods change their state. Volumes are bound by the controller manager.
    let stages = tools::files(Files::Kwok)?.join("kustomize/stage");
    let kustomize = |stage: &str| server.kubectl(&["kustomize", &stages.join(stage).display().to_string()]);
    let text = [kustomize("node/fast")?, kustomize("pod/fast")?].join("---\n");
    let config = server.dir().join("kwok.yaml");
    std::fs::write(&config, text).with_context(|| config.display().to_string())?;
    Program::new("kwok", &tools::path(Tool::Kwok)?, Lifetime::ThisProcess)
        .args([
            kubeconfig(server, "kwok", "kwok")?,
            format!("--config={}", config.display()),
            "--manage-all-nodes".to_owned(),
            "--node-lease-duration-seconds=40".to_owned(),
            // The default network of kwok is too small for this number of pods.
            format!("--cidr={}", isolate::PODS.replace(".0/", ".1/")),
        ])
        .start(server.dir())
}
