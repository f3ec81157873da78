//! Starts the programs beside the API server, with settings that leave as much CPU as possible to the manager.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use serde_json::json;
use testbed::ControlPlaneOnly;
use testbed::certificates::Ca;
use testbed::process::{Lifetime, Process, Program};
use testbed::tools::{self, Files, Tool};

use super::Exec;
use crate::isolate;

pub fn kubeconfig(server: &ControlPlaneOnly, user: &str) -> Result<PathBuf> {
    let path = server.dir().join(format!("{user}.kubeconfig"));
    server.access(user, &["system:masters"])?.write(&path)?;
    Ok(path)
}

/// Requests a second. With their defaults (20 and 50), the controller manager and the scheduler would be the bottleneck.
const RATE_LIMIT: u32 = 500;

/// What hosted clusters need. The others would only take CPU, or evict the pods of a node that seems lost under load.
const CONTROLLERS: [&str; 5] = [
    "statefulset-controller",
    "garbage-collector-controller",
    "persistentvolume-binder-controller",
    "persistentvolumeclaim-protection-controller",
    "persistentvolume-protection-controller",
];

pub fn controller_manager(server: &ControlPlaneOnly, endpoints: bool) -> Result<Process> {
    let slices = if endpoints { ",endpointslice-controller" } else { "" };
    let file = |name: &str| server.dir().join(name).display().to_string();
    Program::new("kube-controller-manager", &tools::path(Tool::KubeControllerManager)?, Lifetime::ThisProcess)
        .args([
            format!("--kubeconfig={}", kubeconfig(server, "controller-manager")?.display()),
            "--leader-elect=false".to_owned(),
            "--secure-port=0".to_owned(),
            format!("--controllers={}{slices}", CONTROLLERS.join(",")),
            format!("--flex-volume-plugin-dir={}", file("volume-plugins")),
        ])
        .args([format!("--kube-api-qps={RATE_LIMIT}"), format!("--kube-api-burst={RATE_LIMIT}")])
        .start(server.dir())
}

pub fn scheduler(server: &ControlPlaneOnly) -> Result<Process> {
    // Scoring compares each new pod with all others, and any node will do.
    let none = json!({"disabled": [{"name": "*"}]});
    let settings = json!({
        "apiVersion": "kubescheduler.config.k8s.io/v1", "kind": "KubeSchedulerConfiguration",
        "clientConnection": {"kubeconfig": kubeconfig(server, "scheduler")?, "qps": RATE_LIMIT, "burst": RATE_LIMIT},
        "leaderElection": {"leaderElect": false},
        "profiles": [{"plugins": {"preScore": none, "score": none}}],
    });
    let config = server.dir().join("scheduler.json");
    std::fs::write(&config, settings.to_string()).with_context(|| config.display().to_string())?;
    Program::new("kube-scheduler", &tools::path(Tool::KubeScheduler)?, Lifetime::ThisProcess)
        .args([format!("--config={}", config.display()), "--secure-port=0".to_owned()])
        .start(server.dir())
}

pub fn kwok(server: &ControlPlaneOnly, exec: Option<Exec>) -> Result<Process> {
    // These files tell kwok how nodes and pods change their state. Volumes are bound by the controller manager.
    let stages = tools::files(Files::Kwok)?.join("kustomize/stage");
    let kustomize = |stage: &str| server.kubectl(&["kustomize", &stages.join(stage).display().to_string()]);
    let mut documents = vec![kustomize("node/fast")?, kustomize("pod/fast")?];
    let mut kwok = Program::new("kwok", &tools::path(Tool::Kwok)?, Lifetime::ThisProcess);
    if let Some(Exec { programs, rules }) = exec {
        documents.extend(rules.iter().map(|rule| format!("{rule}\n")));
        let dir = server.dir();
        Ca::new("kubelets")?.server("kubelet", &["127.0.0.1"])?.write(dir, "kubelet")?;
        kwok = kwok
            .args(["--node-ip=127.0.0.1", "--node-port=10250", "--server-address=127.0.0.1:10250"])
            .args([format!("--tls-cert-file={}", dir.join("kubelet.crt").display())])
            .args([format!("--tls-private-key-file={}", dir.join("kubelet.key").display())])
            .env("PATH", std::env::join_paths([&programs, Path::new("/usr/bin"), Path::new("/bin")])?);
    }
    let config = server.dir().join("kwok.yaml");
    std::fs::write(&config, documents.join("---\n")).with_context(|| config.display().to_string())?;
    kwok.args([
        format!("--kubeconfig={}", kubeconfig(server, "kwok")?.display()),
        format!("--config={}", config.display()),
        "--manage-all-nodes".to_owned(),
        "--node-lease-duration-seconds=0".to_owned(),
        // The default network of kwok is too small for this number of pods.
        format!("--cidr={}", isolate::PODS.replace(".0/", ".1/")),
    ])
    .start(server.dir())
}
