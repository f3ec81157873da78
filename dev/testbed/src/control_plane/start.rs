//! Starts the programs and waits until they answer.

use std::fs;
use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail};
use k8s_openapi::api::core::v1::Namespace;
use kube::Api;

use super::{ControlPlaneOnly, ControlPlaneOptions};
use crate::access::Access;
use crate::certificates::{Ca, service_account, write_private};
use crate::process::{Lifetime, Process, Program};
use crate::run_dir::{Port, RunDir};
use crate::tools::{self, Tool};

/// How long the API server may take to get ready. That is 4 s on an idle computer with two cores, and much longer if
/// many start at the same time.
const TIMEOUT_MINUTES: u64 = 2;

/// Logs the metadata of each request, once it is answered or, for a watch, when it begins. Kubernetes and Cluster API
/// themselves make most requests, and no test counts those, nor the reads with which it waits for a management cluster.
const AUDIT_POLICY: &str = r#"{
  "apiVersion": "audit.k8s.io/v1", "kind": "Policy",
  "omitStages": ["RequestReceived"],
  "rules": [
    {"level": "None", "users": ["system:apiserver", "system:kube-controller-manager", "system:kube-scheduler"]},
    {"level": "None", "userGroups": ["system:nodes", "system:serviceaccounts:kube-system", "system:serviceaccounts:capi-system"]},
    {"level": "None", "userGroups": ["testbed-pollers"], "verbs": ["get", "list", "watch"]},
    {"level": "Metadata"}
  ]
}
"#;

/// Writes the audit policy file. Tests and benchmarks count requests in the audit log.
pub fn write_audit_policy(path: &Path) -> Result<()> {
    fs::write(path, AUDIT_POLICY).with_context(|| path.display().to_string())
}

pub async fn start(options: ControlPlaneOptions) -> Result<ControlPlaneOnly> {
    let dir = RunDir::new("control-plane")?;
    let path = dir.path();
    let ca = Ca::new("testbed-ca")?;
    let pki = path.join("pki");
    ca.pair().write(&pki, "ca")?;
    let hosts = ["127.0.0.1", "localhost", "kubernetes.default.svc"];
    ca.server("kube-apiserver", &hosts)?.write(&pki, "apiserver")?;
    let service_account = service_account()?;
    service_account.write(&pki, "service-account")?;
    write_audit_policy(&path.join("audit-policy.yaml"))?;

    let (etcd_port, etcd_peer_port, port) = (Port::reserve()?, Port::reserve()?, Port::reserve()?);
    let etcd = etcd(path, &etcd_port, &etcd_peer_port)?;
    let apiserver = apiserver(path, &port, &etcd_port, &options)?;
    let mut started = ControlPlaneOnly {
        controller_manager: None,
        apiserver,
        etcd,
        options,
        ca,
        service_account,
        etcd_port,
        port,
        _etcd_peer_port: etcd_peer_port,
        audit_start: 0,
        dir,
    };
    ready(&started.admin()?, &[&started.etcd, &started.apiserver]).await?;
    if started.options.controller_manager {
        started.controller_manager = Some(controller_manager(&started)?);
    }
    Ok(started)
}

fn etcd(dir: &Path, port: &Port, peer_port: &Port) -> Result<Process> {
    let client = format!("http://127.0.0.1:{}", port.number());
    let peer = format!("http://127.0.0.1:{}", peer_port.number());
    Program::new("etcd", &tools::path(Tool::Etcd)?, Lifetime::ThisProcess)
        .args([
            format!("--data-dir={}", dir.join("etcd").display()),
            format!("--listen-client-urls={client}"),
            format!("--advertise-client-urls={client}"),
            format!("--listen-peer-urls={peer}"),
            format!("--initial-advertise-peer-urls={peer}"),
            format!("--initial-cluster=default={peer}"),
            "--unsafe-no-fsync".to_owned(),
            "--log-level=warn".to_owned(),
        ])
        // Its requests are so small that waking a second thread costs more than they do.
        .env("GOMAXPROCS", "1")
        .start(dir)
}

pub fn apiserver(
    dir: &Path,
    port: &Port,
    etcd_port: &Port,
    options: &ControlPlaneOptions,
) -> Result<Process> {
    let file = |name: &str| dir.join(name).display().to_string();
    let mut args = vec![
        format!("--etcd-servers=http://127.0.0.1:{}", etcd_port.number()),
        "--bind-address=127.0.0.1".to_owned(),
        format!("--secure-port={}", port.number()),
        // Nobody uses the Service `kubernetes`, because there are no pods.
        "--advertise-address=127.0.0.1".to_owned(),
        "--endpoint-reconciler-type=none".to_owned(),
        "--service-cluster-ip-range=10.0.0.0/16".to_owned(),
        format!("--client-ca-file={}", file("pki/ca.crt")),
        format!("--tls-cert-file={}", file("pki/apiserver.crt")),
        format!("--tls-private-key-file={}", file("pki/apiserver.key")),
        format!("--service-account-key-file={}", file("pki/service-account.crt")),
        format!("--service-account-signing-key-file={}", file("pki/service-account.key")),
        "--service-account-issuer=https://kubernetes.default.svc".to_owned(),
        "--authorization-mode=RBAC".to_owned(),
        "--allow-privileged=true".to_owned(),
        format!("--audit-policy-file={}", file("audit-policy.yaml")),
        format!("--audit-log-path={}", file("audit.log")),
        // In megabytes: so large that the log is not rotated and contains all requests of a test.
        "--audit-log-maxsize=10000".to_owned(),
        // No test needs it, and it costs CPU at each start and each request.
        "--enable-priority-and-fairness=false".to_owned(),
        // The API server need not wait for open watches when it ends.
        "--shutdown-delay-duration=0s".to_owned(),
    ];
    if !options.controller_manager {
        // Without the controller manager there are no service accounts, and this plugin would reject all pods.
        args.push("--disable-admission-plugins=ServiceAccount".to_owned());
    }
    args.extend(options.apiserver_args.iter().cloned());
    let binary = if options.oldest_apiserver {
        tools::oldest_apiserver()?
    } else {
        binary(Tool::KubeApiserver, options)?
    };
    Program::new("kube-apiserver", &binary, Lifetime::ThisProcess).args(args).start(dir)
}

fn binary(tool: Tool, options: &ControlPlaneOptions) -> Result<std::path::PathBuf> {
    if !options.next_kubernetes && std::env::var_os("K0SMOTRON_ON_NEXT_KUBERNETES").is_none() {
        return tools::path(tool);
    }
    let folder = std::env::var_os("KUBERNETES_NEXT").context(
        "set KUBERNETES_NEXT to a folder with kube-apiserver and kube-controller-manager of the next minor version",
    )?;
    Ok(Path::new(&folder).join(tool.name()))
}

pub fn controller_manager(started: &ControlPlaneOnly) -> Result<Process> {
    let dir = started.dir();
    let file = |name: &str| dir.join(name).display().to_string();
    let kubeconfig = dir.join("controller-manager.kubeconfig");
    let access = started.access("system:kube-controller-manager", &[])?;
    write_private(&kubeconfig, &access.kubeconfig())?;
    Program::new(
        "kube-controller-manager",
        &binary(Tool::KubeControllerManager, &started.options)?,
        Lifetime::ThisProcess,
    )
    .args([
        format!("--kubeconfig={}", kubeconfig.display()),
        format!("--root-ca-file={}", file("pki/ca.crt")),
        format!("--service-account-private-key-file={}", file("pki/service-account.key")),
        "--use-service-account-credentials".to_owned(),
        "--leader-elect=false".to_owned(),
        "--secure-port=0".to_owned(),
        "--controllers=*,-node-ipam-controller".to_owned(),
        // The default folder is outside of the directory of this control plane.
        format!("--flex-volume-plugin-dir={}", file("volume-plugins")),
    ])
    .start(dir)
}

/// Waits until the API server is ready and has created the default namespaces.
pub async fn ready(access: &Access, programs: &[&Process]) -> Result<()> {
    let client = access.client().await?;
    let namespaces: Api<Namespace> = Api::all(client.clone());
    let start = Instant::now();
    loop {
        for program in programs {
            program.check()?;
        }
        let request = http::Request::get("/readyz").body(Vec::new())?;
        let answer = match client.request_text(request).await {
            Ok(_) => namespaces.get("default").await.map(drop),
            Err(error) => Err(error),
        };
        match answer {
            Ok(()) => return Ok(()),
            Err(error) if start.elapsed() > crate::timeout::minutes(TIMEOUT_MINUTES) => {
                bail!("the API server is not ready after {:.0?}: {error}", start.elapsed())
            }
            Err(_) => tokio::time::sleep(Duration::from_millis(200)).await,
        }
    }
}
