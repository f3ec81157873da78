//! The test bed: a cluster with one node and all images, and the manager, installed as users install it.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use e2e::images;
use e2e::k0s::K0s;
use kube::Client;
use serde_json::json;
use testbed::control_plane::{AuditEntry, apply};
use testbed::{Cluster, cluster_api};

use crate::bed_args::BedArgs;
use crate::peer::Implementation;

/// The namespace of the control planes.
pub const NAMESPACE: &str = "bench";

/// The running cluster.
pub struct Bed {
    /// The management cluster.
    pub cluster: Cluster,
    /// The program of the manager.
    pub manager: PathBuf,
    /// A client with the rights of an administrator.
    pub admin: Client,
    /// The version of k0s.
    pub version: String,
    /// A description of k0s.
    pub k0s: String,
}

impl Bed {
    /// Starts the cluster and waits until the manager is Available.
    pub async fn up(args: &BedArgs) -> Result<Self> {
        let (program, k0s) = args.programs()?;
        let files =
            [images::manager(&program)?, images::k0s(&k0s)?, images::etcd()?, testbed::image::busybox()?];
        Self::with(args, &Implementation::ours(&program)?, &files, &k0s).await
    }

    /// The same with either implementation and these images.
    pub async fn with(
        args: &BedArgs,
        manager: &Implementation,
        images: &[PathBuf],
        k0s: &K0s,
    ) -> Result<Self> {
        let cluster = args.cluster().await?;
        for file in images {
            cluster.import(file)?;
        }
        let admin = cluster.client().await?;
        install(&cluster, manager)?;
        let namespace = json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": NAMESPACE}});
        apply(&admin, &[namespace]).await?;
        cluster_api::available(&cluster, e2e::bed::NAMESPACE).await?;
        eprintln!("ready: the manager is Available; using {}", k0s.describe());
        let manager = manager.program.clone();
        Ok(Self { cluster, manager, admin, version: k0s.version.clone(), k0s: k0s.describe() })
    }

    /// Uses a kept cluster with the manager that is installed there, or else starts one that ends with this value.
    pub async fn attach_or_up(args: &BedArgs) -> Result<Self> {
        let Some(cluster) = args.kept()? else { return Self::up(args).await };
        let ((manager, k0s), admin) = (args.programs()?, cluster.client().await?);
        images::import_k0s(&cluster, &k0s)?;
        cluster.import(&images::etcd()?)?;
        cluster.kubectl(&["create", "namespace", NAMESPACE])?;
        Ok(Self { cluster, manager, admin, version: k0s.version.clone(), k0s: k0s.describe() })
    }

    /// Replaces the manager with another release.
    pub fn upgrade(&mut self, program: &Path) -> Result<()> {
        let kubectl =
            |args: &[&str]| self.cluster.kubectl(&[args, &["--namespace", e2e::bed::NAMESPACE]].concat());
        // Both images have the same name, so the pods might not restart otherwise.
        kubectl(&["delete", "deployments", "--all", "--cascade=foreground", "--timeout=2m"])?;
        self.cluster.import(&images::manager(program)?)?;
        install(&self.cluster, &Implementation::ours(program)?)?;
        kubectl(&["wait", "deployments", "--all", "--for=condition=Available", "--timeout=3m"])?;
        program.clone_into(&mut self.manager);
        Ok(())
    }

    /// The requests of the manager so far.
    pub fn requests(&self) -> Result<Vec<AuditEntry>> {
        let mut all = self.cluster.audit()?;
        let ours = format!("system:serviceaccount:{}:", e2e::bed::NAMESPACE);
        all.retain(|entry| entry.user.starts_with(&ours));
        Ok(all)
    }

    /// Runs kubectl in [`NAMESPACE`].
    pub fn kubectl(&self, args: &[&str]) -> Result<String> {
        self.cluster.kubectl(&[&["--namespace", NAMESPACE], args].concat())
    }

    /// Removes the cluster.
    pub fn down(self) -> Result<()> {
        self.cluster.down()
    }
}

fn install(cluster: &Cluster, manager: &Implementation) -> Result<()> {
    let bundle = json!({"apiVersion": "v1", "kind": "List", "items": manager.objects});
    let path = cluster.dir().join("standalone.json");
    fs::write(&path, bundle.to_string()).with_context(|| path.display().to_string())?;
    let path = path.display().to_string();
    cluster.kubectl(&["apply", "--server-side", "--force-conflicts", "-f", &path]).map(drop)
}
