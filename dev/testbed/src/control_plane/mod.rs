//! A control plane without nodes: etcd, kube-apiserver and optionally kube-controller-manager, on free ports of the
//! loopback interface. It is ready in about five seconds, many can run at the same time, and it is removed when it is
//! dropped.

mod audit;
mod objects;
mod reuse;
mod start;

use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::Result;
use serde_json::Value;

pub use audit::AuditEntry;
pub(crate) use audit::read_audit_log;
pub use objects::{apply, apply_crds, install_with_local_webhooks, with_local_webhooks, with_one_version};
pub use reuse::Reusable;
pub(crate) use start::{ready as wait_until_ready, write_audit_policy};

use crate::access::Access;
use crate::certificates::{Ca, Pair};
use crate::faults::{self, FaultHandle};
use crate::process::Process;
use crate::run_dir::{Port, RunDir};
use crate::tools::{self, Tool};
use crate::yaml;

/// What is started in addition to etcd and kube-apiserver, and with which settings.
#[derive(Clone, Debug, Default)]
pub struct ControlPlaneOptions {
    /// Whether to run kube-controller-manager, for garbage collection, deletion of namespaces, service accounts and
    /// Deployments.
    pub controller_manager: bool,
    /// Additional arguments of kube-apiserver, e.g. `--feature-gates=...`.
    pub apiserver_args: Vec<String>,
    /// Whether kube-apiserver is that of the oldest supported Kubernetes.
    pub oldest_apiserver: bool,
    /// Whether Kubernetes comes from the folder in `KUBERNETES_NEXT`. `K0SMOTRON_ON_NEXT_KUBERNETES` does that for all.
    pub next_kubernetes: bool,
}

/// A running control plane without nodes.
#[derive(Debug)]
pub struct ControlPlaneOnly {
    // Fields are dropped in this order, so the programs end before their files are deleted.
    controller_manager: Option<Process>,
    apiserver: Process,
    etcd: Process,
    options: ControlPlaneOptions,
    ca: Ca,
    service_account: Pair,
    etcd_port: Port,
    port: Port,
    _etcd_peer_port: Port,
    /// The length of the audit log when the current test began.
    audit_start: u64,
    dir: RunDir,
}

impl ControlPlaneOnly {
    /// Starts etcd and kube-apiserver.
    pub async fn start() -> Result<Self> {
        Self::start_with(ControlPlaneOptions::default()).await
    }

    /// Starts a control plane with options.
    pub async fn start_with(options: ControlPlaneOptions) -> Result<Self> {
        start::start(options).await
    }

    /// The directory with its files: logs, the data of etcd, the audit log.
    pub fn dir(&self) -> &Path {
        self.dir.path()
    }

    /// The URL of the API server.
    pub fn url(&self) -> String {
        format!("https://127.0.0.1:{}", self.port.number())
    }

    /// Credentials for a user with this name and these groups (at most two).
    pub fn access(&self, user: &str, groups: &[&str]) -> Result<Access> {
        let user = self.ca.client(user, groups)?;
        Ok(Access { server: self.url(), ca: self.ca.certificate(), user })
    }

    /// Credentials of the administrator.
    pub fn admin(&self) -> Result<Access> {
        self.access("testbed-admin", &["system:masters"])
    }

    /// A client with the rights of an administrator.
    pub async fn client(&self) -> Result<kube::Client> {
        self.admin()?.client().await
    }

    /// A client with this user name, for RBAC and the audit log. It has the rights of the roles that are bound to it.
    pub async fn client_as(&self, user: &str, groups: &[&str]) -> Result<kube::Client> {
        self.access(user, groups)?.client().await
    }

    /// A client of this user. Its requests fail as the handle determines.
    pub async fn faulty_client(
        &self,
        user: &str,
        groups: &[&str],
        faults: &FaultHandle,
    ) -> Result<kube::Client> {
        faults::client_with(self.access(user, groups)?.config().await?, faults)
    }

    /// Writes a kubeconfig file for this user; `testbed-admin` has the rights of an administrator.
    pub fn kubeconfig_file(&self, user: &str) -> Result<PathBuf> {
        let path = self.dir().join(format!("{}.kubeconfig", user.replace([':', '/'], "-")));
        let access = if user == "testbed-admin" { self.admin()? } else { self.access(user, &[])? };
        access.write(&path)?;
        Ok(path)
    }

    /// Applies the CRDs in the YAML files of a directory and waits until they are served.
    pub async fn apply_crds_dir(&self, dir: &Path) -> Result<()> {
        apply_crds(&self.client().await?, &yaml::read_dir(dir)?).await
    }

    /// Applies Cluster API's CRDs with their descriptions, as a real management cluster has them.
    pub async fn apply_cluster_api_crds(&self) -> Result<()> {
        apply_crds(&self.client().await?, &crate::cluster_api::crds()?).await
    }

    /// Applies those CRDs of this project that have one of these plurals. A large CRD costs the API server about as much
    /// as its own start, so tests name what they need.
    pub async fn apply_our_crds(&self, plurals: &[&str]) -> Result<()> {
        let mut crds = Vec::new();
        for entry in std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../../crds"))? {
            let file = entry?.path();
            if plurals.iter().any(|plural| file.file_prefix().is_some_and(|prefix| prefix == *plural)) {
                crds.extend(yaml::read(&file)?);
            }
        }
        anyhow::ensure!(crds.len() == plurals.len(), "crds/ lacks one of {plurals:?}");
        self.apply_crds(&crds).await
    }

    /// Applies CRDs without their descriptions, and waits until they are served.
    pub async fn apply_crds(&self, crds: &[Value]) -> Result<()> {
        let mut crds = crds.to_vec();
        crds.iter_mut().for_each(objects::remove_descriptions);
        apply_crds(&self.client().await?, &crds).await
    }

    /// All requests so far, in order: those that the API server has answered, and watches that have begun.
    pub fn audit(&self) -> Result<Vec<AuditEntry>> {
        self.audit_since(self.audit_start)
    }

    /// The present end of the audit log.
    pub fn audit_position(&self) -> Result<u64> {
        Ok(std::fs::metadata(self.audit_log())?.len())
    }

    /// The requests since a position of the audit log.
    pub fn audit_since(&self, position: u64) -> Result<Vec<AuditEntry>> {
        read_audit_log(&self.audit_log(), position)
    }

    fn audit_log(&self) -> PathBuf {
        self.dir().join("audit.log")
    }

    /// Runs kubectl as the administrator and returns its standard output; an error contains its standard error.
    pub fn kubectl(&self, args: &[&str]) -> Result<String> {
        let kubeconfig = self.kubeconfig_file("testbed-admin")?;
        run_kubectl(&kubeconfig, args)
    }

    /// Stops kube-apiserver and starts it again with the same data and port.
    pub async fn restart_apiserver(&mut self) -> Result<()> {
        self.stop_apiserver();
        self.start_apiserver().await
    }

    /// Restarts kube-apiserver and the controller manager as those of the next minor version.
    pub async fn upgrade(&mut self) -> Result<()> {
        self.options.next_kubernetes = true;
        self.restart_apiserver().await?;
        if let Some(mut former) = self.controller_manager.take() {
            former.stop(Duration::from_secs(5));
            self.controller_manager = Some(start::controller_manager(self)?);
        }
        Ok(())
    }

    /// Stops kube-apiserver. Connections are refused from then on.
    pub fn stop_apiserver(&mut self) {
        self.apiserver.stop(Duration::from_secs(5));
    }

    /// Starts kube-apiserver after [`Self::stop_apiserver`].
    pub async fn start_apiserver(&mut self) -> Result<()> {
        self.apiserver = start::apiserver(self.dir.path(), &self.port, &self.etcd_port, &self.options)?;
        start::ready(&self.admin()?, &[&self.etcd, &self.apiserver]).await
    }

    /// The process IDs of the running programs; etcd is the first, kube-apiserver the second.
    pub fn pids(&self) -> Vec<i32> {
        let all = [Some(&self.etcd), Some(&self.apiserver), self.controller_manager.as_ref()];
        all.into_iter().flatten().map(Process::pid).collect()
    }

    /// The key pair that signs service account tokens.
    pub fn service_account(&self) -> &Pair {
        &self.service_account
    }
}

impl Drop for ControlPlaneOnly {
    fn drop(&mut self) {
        // The data is not needed any more, so the programs are killed and need not end properly.
        if let Some(controller_manager) = &mut self.controller_manager {
            controller_manager.stop(Duration::ZERO);
        }
        self.apiserver.stop(Duration::ZERO);
        self.etcd.stop(Duration::ZERO);
    }
}

/// Runs kubectl with a kubeconfig file and returns its standard output; an error contains its standard error.
pub fn run_kubectl(kubeconfig: &Path, args: &[&str]) -> Result<String> {
    let mut command = std::process::Command::new(tools::path(Tool::Kubectl)?);
    command.env("GOGC", crate::process::GOGC);
    let out = command.arg("--kubeconfig").arg(kubeconfig).args(args).env_remove("KUBECONFIG").output()?;
    if !out.status.success() {
        anyhow::bail!("kubectl {}: {}", args.join(" "), String::from_utf8_lossy(&out.stderr));
    }
    Ok(String::from_utf8_lossy(&out.stdout).into_owned())
}
