//! A cluster without kubelets: etcd, kube-apiserver, controller manager and scheduler are real, and kwok sets pods to
//! Ready.

mod programs;

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail};
use futures::{StreamExt as _, TryStreamExt as _, stream};
use k8s_openapi::api::core::v1::{Node, PersistentVolume};
use kube::api::{ListParams, PostParams};
use kube::{Api, Client};
use serde_json::{Value, json};
use testbed::ControlPlaneOnly;
use testbed::control_plane::{AuditEntry, ControlPlaneOptions, apply};
use testbed::process::Process;
use testbed::tools::Tool;

use self::programs::{controller_manager, kubeconfig, kwok, scheduler};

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
/// The namespace of the clusters that the manager has to repair.
pub const REPAIR_NAMESPACE: &str = "bench-repair";
/// The user name of the manager.
pub const USER: &str = "bench-manager";
/// The default storage class.
const STORAGE_CLASS: &str = "bench";
/// Number of simulated pods on each node.
const PODS_PER_NODE: usize = 250;
/// How long nodes may take to get Ready. Usually it takes a second or two.
const TIMEOUT: Duration = Duration::from_mins(1);

/// With this many concurrent requests, the API server is the limit.
pub const CONCURRENT: usize = 20;

/// What the cluster is prepared for.
pub struct Needs {
    /// Room for this number of pods.
    pub pods: usize,
    /// Volumes for this number of PVCs.
    pub pvcs: usize,
    /// Services get EndpointSlices. Their controller compares each pod with every Service of its namespace.
    pub endpoints: bool,
    /// Commands can be run in pods.
    pub exec: Option<Exec>,
}

/// How kwok runs commands for simulated pods.
pub struct Exec {
    /// A folder that comes first in `PATH`.
    pub programs: PathBuf,
    /// kwok's `Exec` objects.
    pub rules: Vec<Value>,
}

/// The running cluster.
pub struct Environment {
    // These are dropped first, because the control plane deletes the directory with their files.
    _programs: Vec<Process>,
    server: ControlPlaneOnly,
    /// A client with the rights of an administrator.
    pub admin: Client,
}

impl Environment {
    /// Starts the cluster with our CRDs, and room for this number of pods and PVCs.
    pub async fn start(pods: usize, pvcs: usize) -> Result<Self> {
        let environment = Self::without_crds(Needs { pods, pvcs, endpoints: false, exec: None }).await?;
        environment.serve_our_kinds().await?;
        Ok(environment)
    }

    /// Starts the cluster.
    pub async fn without_crds(Needs { pods, pvcs, endpoints, exec }: Needs) -> Result<Self> {
        let policy = tempfile::NamedTempFile::new()?;
        std::fs::write(&policy, audit_policy().to_string())?;
        let apiserver_args = vec![
            format!("--audit-policy-file={}", policy.path().display()),
            // No controller would remove the taint of a new node.
            "--disable-admission-plugins=TaintNodesByCondition".to_owned(),
        ];
        // The controller manager is started separately below, because with its default settings it would be too slow
        // for hundreds of StatefulSets.
        let options = ControlPlaneOptions { apiserver_args, ..Default::default() };
        let server = ControlPlaneOnly::start_with(options).await?;
        let admin = server.client().await?;
        let programs =
            vec![kwok(&server, exec)?, controller_manager(&server, endpoints)?, scheduler(&server)?];
        apply(&admin, &objects(pods, pvcs)).await?;
        create_volumes(&admin, pvcs).await?;
        let environment = Self { _programs: programs, server, admin };
        environment.nodes_ready().await?;
        Ok(environment)
    }

    /// Applies our CRDs, without webhooks.
    pub async fn serve_our_kinds(&self) -> Result<()> {
        self.server.apply_crds_dir(&e2e::repo::root().join("crds")).await
    }

    /// Serves the kinds of Cluster API, whose controllers do not run.
    pub async fn serve_cluster_api(&self) -> Result<()> {
        self.server.apply_cluster_api_crds().await
    }

    /// Its directory.
    pub fn dir(&self) -> &Path {
        self.server.dir()
    }

    /// Writes a kubeconfig file for the manager. It has all rights, because they are not measured here.
    pub fn manager_kubeconfig(&self) -> Result<PathBuf> {
        self.kubeconfig_of(USER)
    }

    /// Writes a kubeconfig file with all rights for this user.
    pub fn kubeconfig_of(&self, user: &str) -> Result<PathBuf> {
        kubeconfig(&self.server, user)
    }

    /// The requests of the manager so far.
    pub fn requests(&self) -> Result<Vec<AuditEntry>> {
        self.server.audit()
    }

    /// The present end of the audit log.
    pub fn audit_position(&self) -> Result<u64> {
        self.server.audit_position()
    }

    /// The requests of the manager since a position of the audit log.
    pub fn requests_since(&self, position: u64) -> Result<Vec<AuditEntry>> {
        self.server.audit_since(position)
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

/// Nodes, namespaces and the storage class.
fn objects(pods: usize, pvcs: usize) -> Vec<Value> {
    let mut all: Vec<Value> = [NAMESPACE, PROBE_NAMESPACE, REPAIR_NAMESPACE]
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
    all
}

async fn create_volumes(admin: &Client, count: usize) -> Result<()> {
    let volumes: &Api<PersistentVolume> = &Api::all(admin.clone());
    let created = stream::iter(0..count).map(|number| async move {
        let volume = serde_json::from_value(json!({
            "metadata": {"name": format!("simulated-{number}")},
            "spec": {
                "accessModes": ["ReadWriteOnce"], "capacity": {"storage": "1Gi"}, "storageClassName": STORAGE_CLASS,
                "hostPath": {"path": "/nowhere"},
            },
        }))?;
        volumes.create(&PostParams::default(), &volume).await?;
        anyhow::Ok(())
    });
    created.buffer_unordered(CONCURRENT).try_collect().await
}

/// Logs one line for each request of the manager, and nothing else.
fn audit_policy() -> Value {
    json!({
        "apiVersion": "audit.k8s.io/v1", "kind": "Policy", "omitStages": ["RequestReceived"],
        "rules": [
            {"level": "Metadata", "users": [USER], "verbs": ["watch"], "omitStages": ["ResponseComplete"]},
            {"level": "Metadata", "users": [USER]},
        ],
    })
}
