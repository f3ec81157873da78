//! A management cluster on this computer, with the real etcd, kube-apiserver, controller manager,
//! scheduler, containerd, kubelet, kube-proxy and CoreDNS. It needs neither a virtual machine nor Docker.
//! The computer is its only node, unless [`nodes`] are added.
//!
//! Only one can run on a computer. Everything that it creates is in its own folder or has its own name: a bridge, an
//! nftables table, a cgroup, and the addresses in [`network`]. [`Cluster::down`] removes all of it, also after an
//! interrupted run.

pub(crate) mod cgroups;
mod clean;
mod control_plane;
mod host;
pub mod network;
mod node;
pub mod nodes;
mod start;

use std::fs::File;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail};
use kube::Client;

use crate::access::Access;
use crate::agent::InProcessAgent;
use crate::certificates::{Ca, Pair};
use crate::control_plane::{AuditEntry, read_audit_log, run_kubectl};
use crate::process::Process;

/// The name of this computer as a node.
pub const NODE: &str = "testbed";

/// The default state folder: `$K0SMOTRON_TESTBED` or `/var/lib/k0smotron-testbed`.
pub fn default_state() -> PathBuf {
    match std::env::var_os("K0SMOTRON_TESTBED").filter(|path| !path.is_empty()) {
        Some(path) => path.into(),
        None => "/var/lib/k0smotron-testbed".into(),
    }
}

/// Options for starting a cluster.
#[derive(Clone, Debug)]
pub struct ClusterOptions {
    /// The state folder. The files of the cluster are in its subfolder `cluster/`.
    pub state: PathBuf,
    /// If set, the cluster continues to run after this process. Its agent is then a separate process: this program,
    /// run as `<program> agent --state <state>`.
    pub keep: Option<PathBuf>,
}

impl Default for ClusterOptions {
    fn default() -> Self {
        Self { state: default_state(), keep: None }
    }
}

/// A running cluster. It is removed when this value is dropped, unless it was kept.
#[derive(Debug)]
pub struct Cluster {
    state: PathBuf,
    agent: Option<InProcessAgent>,
    /// The lock, which is held while this value owns the cluster.
    owner: Option<File>,
}

impl Cluster {
    /// Starts a cluster, after removing what an interrupted run left. Waits while another process has a cluster.
    pub async fn start(options: ClusterOptions) -> Result<Self> {
        start::start(options).await
    }

    /// The cluster in this state folder that `testbed up` has started.
    pub fn attach(state: &Path) -> Result<Self> {
        let cluster = Self { state: std::path::absolute(state)?, agent: None, owner: None };
        if !cluster.kubeconfig().exists() {
            bail!("there is no cluster in {}; start one with `testbed up`", state.display());
        }
        Ok(cluster)
    }

    /// The kept cluster if there is one, else a new one that is removed with this value.
    pub async fn attach_or_start(options: ClusterOptions) -> Result<Self> {
        if is_kept(&options.state) && Self::attach(&options.state)?.is_running() {
            return Self::attach(&options.state);
        }
        Self::start(options).await
    }

    /// Removes the cluster; an error names what could not be removed.
    pub fn down(mut self) -> Result<()> {
        drop(self.agent.take());
        let owner = self.owner.take();
        let result = clean::clean(&self.state);
        drop(owner);
        result
    }

    /// The state folder.
    pub fn state(&self) -> &Path {
        &self.state
    }

    /// The folder with the files of the cluster: logs, the data of etcd, the audit log.
    pub fn dir(&self) -> PathBuf {
        dir(&self.state)
    }

    /// The administrator's kubeconfig file.
    pub fn kubeconfig(&self) -> PathBuf {
        self.dir().join("kubeconfig")
    }

    /// Credentials for a user with this name and these groups (at most two).
    pub fn access(&self, user: &str, groups: &[&str]) -> Result<Access> {
        let pki = self.dir().join("pki");
        let user = Ca::read(&pki, control_plane::CA)?.client(user, groups)?;
        Ok(Access { server: network::api_server(), ca: Pair::read(&pki, "ca")?.certificate, user })
    }

    /// A client with the rights of an administrator.
    pub async fn client(&self) -> Result<Client> {
        self.access("testbed-admin", control_plane::ADMINISTRATORS)?.client().await
    }

    /// A client with this user name, for RBAC and the audit log.
    pub async fn client_as(&self, user: &str, groups: &[&str]) -> Result<Client> {
        self.access(user, groups)?.client().await
    }

    /// Keeps pods and hosts from starving this process. That is for a test that runs controllers itself.
    pub fn share_cpu_with_this_process(&self) -> Result<()> {
        cgroups::join()
    }

    /// Runs kubectl as the administrator and returns its standard output; an error contains its standard error.
    pub fn kubectl(&self, args: &[&str]) -> Result<String> {
        run_kubectl(&self.kubeconfig(), args)
    }

    /// All requests that the API server has answered so far, except the reads of the administrator.
    pub fn audit(&self) -> Result<Vec<AuditEntry>> {
        self.audit_since(0)
    }

    /// The present end of the audit log.
    pub fn audit_position(&self) -> Result<u64> {
        Ok(std::fs::metadata(self.audit_log())?.len())
    }

    /// The requests since a position of the audit log.
    pub fn audit_since(&self, position: u64) -> Result<Vec<AuditEntry>> {
        read_audit_log(&self.audit_log(), position)
    }

    /// The audit log's file.
    pub fn audit_log(&self) -> PathBuf {
        self.dir().join("audit.log")
    }

    /// Imports an image file into the containerd of each node.
    pub fn import(&self, image: &Path) -> Result<()> {
        node::import(&self.dir(), image)?;
        let name = image.file_name().unwrap_or_default().to_string_lossy();
        self.share_image(&name, |copy| Ok(std::fs::copy(image, copy).map(drop)?))
    }

    /// From now on all nodes pull the images of a registry from this URL.
    pub fn redirect(&self, registry: &str, url: &str) -> Result<()> {
        let folder = node::registries(&self.dir()).join(registry);
        std::fs::create_dir_all(&folder)?;
        Ok(std::fs::write(folder.join("hosts.toml"), format!("server = \"{url}\"\n[host.\"{url}\"]\n"))?)
    }

    /// Pushes an image of the node to a registry without TLS, as `user:password`. Returns its digest.
    pub fn push(&self, image: &str, name: &str, login: &str) -> Result<String> {
        node::ctr(&self.dir(), &["images", "push", "--plain-http", "--user", login, name, image])?;
        self.digest(image)
    }

    /// Lets this computer's node find one of its images by digest, and returns that reference.
    pub fn pin(&self, image: &str) -> Result<String> {
        let pinned = format!("{}@{}", image.rsplit_once(':').map_or(image, |it| it.0), self.digest(image)?);
        node::ctr(&self.dir(), &["images", "tag", "--force", image, &pinned]).map(|_| pinned)
    }

    fn digest(&self, image: &str) -> Result<String> {
        let listed = node::ctr(&self.dir(), &["images", "ls", &format!("name=={image}")])?;
        let digest = listed.split_whitespace().find(|word| word.starts_with("sha256:"));
        Ok(digest.with_context(|| format!("the node has no image {image}"))?.to_owned())
    }

    /// The names of the node's images.
    pub fn images(&self) -> Result<Vec<String>> {
        let listed = node::ctr(&self.dir(), &["images", "ls", "-q"])?;
        Ok(listed.lines().map(str::to_owned).collect())
    }

    /// Removes from this computer's node the images whose names contain this text, with their other names.
    pub fn remove_images(&self, part: &str) -> Result<()> {
        let listed = node::ctr(&self.dir(), &["images", "ls"])?;
        let images = listed.lines().filter_map(|line| {
            let mut words = line.split_whitespace();
            Some((words.next()?, words.nth(1)?))
        });
        let images: Vec<_> = images.collect();
        let is_meant = |digest: &str| images.iter().any(|it| it.1 == digest && it.0.contains(part));
        for (name, _) in images.iter().filter(|(_, digest)| is_meant(digest)) {
            node::ctr(&self.dir(), &["images", "rm", name])?;
        }
        Ok(())
    }

    /// Adds another name to an image of the node.
    pub fn tag(&self, image: &str, name: &str) -> Result<()> {
        node::ctr(&self.dir(), &["images", "tag", "--force", image, name])?;
        self.share_image(name, |file| {
            node::ctr(&self.dir(), &["images", "export", &file_name(file)?, name]).map(drop)
        })
    }

    /// Names and process IDs of the running programs.
    pub fn processes(&self) -> Vec<(String, i32)> {
        Process::found_in(&self.dir())
            .iter()
            .map(|process| (process.name().to_owned(), process.pid()))
            .collect()
    }

    pub fn is_running(&self) -> bool {
        self.processes().iter().any(|(name, _)| name == "kube-apiserver")
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        drop(self.agent.take());
        if self.owner.is_some()
            && let Err(error) = clean::clean(&self.state)
        {
            eprintln!("cluster: {error:#}");
        }
    }
}

/// Removes the cluster in this state folder, whether it is running, kept or left by an interrupted run.
pub fn down(state: &Path) -> Result<()> {
    let state = std::path::absolute(state)?;
    let _owner = host::lock(&state)?;
    clean::clean(&state)
}

/// What still exists on this computer of the cluster in this state folder; nothing after [`down`].
pub fn left(state: &Path) -> Vec<String> {
    clean::left(&dir(state))
}

/// Whether this state folder has a cluster that `testbed up` has started.
pub fn is_kept(state: &Path) -> bool {
    dir(state).join("kept").exists()
}

fn dir(state: &Path) -> PathBuf {
    state.join("cluster")
}

fn file_name(path: &Path) -> Result<String> {
    Ok(path.to_str().with_context(|| format!("{} is not UTF-8", path.display()))?.to_owned())
}
