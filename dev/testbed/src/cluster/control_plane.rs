//! Starts etcd, kube-apiserver, kube-controller-manager and kube-scheduler.

use std::fs::DirBuilder;
use std::os::unix::fs::DirBuilderExt as _;
use std::path::{Path, PathBuf};

use anyhow::Result;

use super::network::{
    API_PORT, KUBERNETES_SERVICE_IP, NODE_IP, POD_SUBNET, SERVICE_SUBNET, SERVICE_SUBNET_V6, api_server,
    per_family,
};
use super::{NODE, file_name};
use crate::access::Access;
use crate::certificates::{Ca, service_account};
use crate::control_plane::write_audit_policy;
use crate::process::{Lifetime, Process, Program};
use crate::tools::{Tool, ToolPaths};

/// The groups of the administrator. The second keeps its reads out of the audit log.
pub const ADMINISTRATORS: &[&str] = &["system:masters", "testbed-pollers"];

/// The name of the CA.
pub const CA: &str = "testbed-ca";

/// Whoever writes to etcd can run a privileged pod, so its sockets are in its data folder, which only root can enter.
/// etcd wants names like `host:port`, and creates them in its working directory.
const ETCD_SOCKET: &str = "client:0";
const ETCD_PEER: &str = "unix://peer:0";

/// Creates certificates and kubeconfig files. These user names have their rights by default, so no RBAC objects are
/// needed for them.
pub fn credentials(dir: &Path) -> Result<Access> {
    let pki = dir.join("pki");
    let ca = Ca::new(CA)?;
    ca.pair().write(&pki, "ca")?;
    let hosts = [
        NODE_IP,
        "127.0.0.1",
        KUBERNETES_SERVICE_IP,
        "localhost",
        "kubernetes",
        "kubernetes.default",
        "kubernetes.default.svc",
        "kubernetes.default.svc.cluster.local",
    ];
    ca.server("kube-apiserver", &hosts)?.write(&pki, "apiserver")?;
    ca.client("kube-apiserver-kubelet-client", &["system:masters"])?.write(&pki, "kubelet-client")?;
    service_account()?.write(&pki, "service-account")?;
    write_audit_policy(&dir.join("audit-policy.yaml"))?;
    let node = format!("system:node:{NODE}");
    let users: [(&str, &str, &[&str]); 7] = [
        ("kubeconfig", "testbed-admin", ADMINISTRATORS),
        ("agent.kubeconfig", "testbed-agent", ADMINISTRATORS),
        ("controller-manager.kubeconfig", "system:kube-controller-manager", &[]),
        ("scheduler.kubeconfig", "system:kube-scheduler", &[]),
        ("kube-proxy.kubeconfig", "system:kube-proxy", &[]),
        ("kubelet.kubeconfig", &node, &["system:nodes"]),
        ("coredns.kubeconfig", "testbed-coredns", &[]),
    ];
    let certificate = ca.certificate();
    let access = |user: &str, groups: &[&str]| -> Result<Access> {
        Ok(Access { server: api_server(), ca: certificate.clone(), user: ca.client(user, groups)? })
    };
    for (file, user, groups) in users {
        access(user, groups)?.write(&dir.join(file))?;
    }
    access("testbed-admin", ADMINISTRATORS)
}

pub fn etcd(dir: &Path, tools: &ToolPaths) -> Result<Process> {
    DirBuilder::new().mode(0o700).create(dir.join("etcd"))?;
    Program::new("etcd", &std::path::absolute(tools.get(Tool::Etcd)?)?, Lifetime::Independent)
        .current_dir(&dir.join("etcd"))
        .args([
            format!("--data-dir={}", dir.join("etcd").display()),
            format!("--listen-client-urls=unix://{ETCD_SOCKET}"),
            format!("--advertise-client-urls=unix://{ETCD_SOCKET}"),
            format!("--listen-peer-urls={ETCD_PEER}"),
            format!("--initial-advertise-peer-urls={ETCD_PEER}"),
            format!("--initial-cluster=default={ETCD_PEER}"),
            "--unsafe-no-fsync".to_owned(),
            "--log-level=warn".to_owned(),
        ])
        .start(dir)
}

pub fn apiserver(dir: &Path, tools: &ToolPaths) -> Result<Process> {
    let file = |name: &str| dir.join(name).display().to_string();
    Program::new("kube-apiserver", tools.get(Tool::KubeApiserver)?, Lifetime::Independent)
        .args([
            format!("--etcd-servers=unix://{}/{ETCD_SOCKET}", file("etcd")),
            // The API server cannot be reached from other computers. Pods reach it at this address through the
            // Service `kubernetes`.
            format!("--bind-address={NODE_IP}"),
            format!("--advertise-address={NODE_IP}"),
            format!("--secure-port={API_PORT}"),
            format!("--service-cluster-ip-range={}", per_family(SERVICE_SUBNET, SERVICE_SUBNET_V6).join(",")),
            format!("--client-ca-file={}", file("pki/ca.crt")),
            format!("--tls-cert-file={}", file("pki/apiserver.crt")),
            format!("--tls-private-key-file={}", file("pki/apiserver.key")),
            // These are needed for `kubectl logs` and `kubectl exec`.
            format!("--kubelet-client-certificate={}", file("pki/kubelet-client.crt")),
            format!("--kubelet-client-key={}", file("pki/kubelet-client.key")),
            "--kubelet-preferred-address-types=InternalIP".to_owned(),
            format!("--service-account-key-file={}", file("pki/service-account.crt")),
            format!("--service-account-signing-key-file={}", file("pki/service-account.key")),
            "--service-account-issuer=https://kubernetes.default.svc.cluster.local".to_owned(),
            "--authorization-mode=Node,RBAC".to_owned(),
            "--allow-privileged=true".to_owned(),
            format!("--audit-policy-file={}", file("audit-policy.yaml")),
            format!("--audit-log-path={}", file("audit.log")),
            // In megabytes: so large that the log is not rotated and contains all requests of a test.
            "--audit-log-maxsize=10000".to_owned(),
        ])
        .start(dir)
}

pub fn controller_manager(dir: &Path, tools: &ToolPaths) -> Result<Process> {
    let file = |name: &str| dir.join(name).display().to_string();
    Program::new("kube-controller-manager", tools.get(Tool::KubeControllerManager)?, Lifetime::Independent)
        .args([
            format!("--kubeconfig={}", file("controller-manager.kubeconfig")),
            // Pods need this to trust the API server.
            format!("--root-ca-file={}", file("pki/ca.crt")),
            format!("--service-account-private-key-file={}", file("pki/service-account.key")),
            format!("--cluster-signing-cert-file={}", file("pki/ca.crt")),
            format!("--cluster-signing-key-file={}", file("pki/ca.key")),
            "--use-service-account-credentials".to_owned(),
            "--leader-elect=false".to_owned(),
            "--secure-port=0".to_owned(),
            format!("--cluster-cidr={POD_SUBNET}"),
            "--controllers=*,-node-ipam-controller".to_owned(),
            format!("--flex-volume-plugin-dir={}", file("volume-plugins")),
            "--kube-api-qps=100".to_owned(),
            "--kube-api-burst=200".to_owned(),
        ])
        .start(dir)
}

pub fn scheduler(dir: &Path, tools: &ToolPaths) -> Result<Process> {
    Program::new("kube-scheduler", tools.get(Tool::KubeScheduler)?, Lifetime::Independent)
        .args([
            format!("--kubeconfig={}", dir.join("scheduler.kubeconfig").display()),
            "--leader-elect=false".to_owned(),
            "--secure-port=0".to_owned(),
            "--kube-api-qps=100".to_owned(),
            "--kube-api-burst=200".to_owned(),
        ])
        .start(dir)
}

/// The agent of a cluster that outlives this process.
pub fn agent(dir: &Path, program: &Path, state: &Path) -> Result<Process> {
    let args = ["agent".to_owned(), "--state".to_owned(), file_name(state)?];
    Program::new("agent", &PathBuf::from(program), Lifetime::Independent).args(args).start(dir)
}
