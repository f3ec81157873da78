//! Flux's source and kustomize controllers, and the repositories that they read.

use std::fs;

use anyhow::{Context, Result};
use serde_json::{Value, json};
use testbed::Port;
use testbed::process::Guard;
use tools::Tool;

use crate::platform::git::Git;
use crate::platform::{install_crds, program};
use crate::support::{Kind, TestRun};

pub const KUSTOMIZATION: Kind = ("kustomize.toolkit.fluxcd.io", "v1", "Kustomization", "kustomizations");
const REPOSITORY: Kind = ("source.toolkit.fluxcd.io", "v1", "GitRepository", "gitrepositories");
/// The repository of the clusters, and the Kustomization of its folder `flux`, which has all others.
pub const FLEET: &str = "fleet";

pub struct Flux<'a> {
    pub run: &'a TestRun,
    pub git: Git,
    _controllers: Vec<Guard>,
    _port: Port,
}

impl<'a> Flux<'a> {
    pub async fn start(run: &'a TestRun) -> Result<Self> {
        let (port, storage) = (Port::reserve()?, run.folder("artifacts")?);
        let addresses =
            ["addr", "adv-addr"].map(|flag| format!("--storage-{flag}=127.0.0.1:{}", port.number()));
        let mut controllers = Vec::new();
        for (tool, flags) in [(Tool::SourceController, &addresses[..]), (Tool::KustomizeController, &[])] {
            install_crds(run, tool, "bases").await?;
            let common = ["--metrics-addr=0", "--health-addr=0", "--requeue-dependency=2s"];
            let program = program(run, tool)?.args(common).args(flags).env("STORAGE_PATH", &storage);
            controllers.push(Guard(program.start(&run.folder(&run.namespace)?)?));
        }
        Ok(Self { run, git: Git::serve(run.folder("git")?).await?, _controllers: controllers, _port: port })
    }

    pub fn object(&self, (group, version, kind, _): Kind, name: &str, spec: &Value) -> Value {
        let metadata = json!({"name": name, "namespace": self.run.namespace});
        json!({"apiVersion": format!("{group}/{version}"), "kind": kind, "metadata": metadata, "spec": spec})
    }

    /// Writes a file of the fleet's repository.
    pub fn write(&self, path: &str, objects: &[Value]) -> Result<()> {
        let path = self.git.folder.join(FLEET).join(path);
        fs::create_dir_all(path.parent().context("no folder")?)?;
        let documents = objects.iter().map(|it| Ok(format!("---\n{}", serde_saphyr::to_string(it)?)));
        Ok(fs::write(path, documents.collect::<Result<String>>()?)?)
    }

    /// Commits a repository, has Flux fetch it, and returns the revision.
    pub async fn push(&self, name: &str) -> Result<String> {
        let revision = format!("main@sha1:{}", self.git.commit(name)?);
        let spec = json!({"interval": "1h", "url": self.git.url(name), "ref": {"branch": "main"}});
        self.run.apply(&[self.object(REPOSITORY, name, &spec)]).await?;
        self.reconcile(REPOSITORY, name).await?;
        Ok(revision)
    }

    /// Creates the Kustomization that has all others.
    pub async fn follow_the_fleet(&self) -> Result<()> {
        let source = json!({"kind": "GitRepository", "name": FLEET});
        let spec = json!({"interval": "1h", "sourceRef": source, "path": "./flux", "prune": true});
        self.run.apply(&[self.object(KUSTOMIZATION, FLEET, &spec)]).await
    }

    /// Does what `flux reconcile` does.
    pub async fn reconcile(&self, kind: Kind, name: &str) -> Result<()> {
        let now = reconcile::clock::now().to_string();
        self.run.annotate(kind, name, "reconcile.fluxcd.io/requestedAt", &now).await?;
        self.until_ready(kind, name, "lastHandledReconcileAt", &now).await
    }

    pub async fn until_applied(&self, name: &str, revision: &str) -> Result<()> {
        self.until_ready(KUSTOMIZATION, name, "lastAppliedRevision", revision).await
    }

    async fn until_ready(&self, kind: Kind, name: &str, field: &str, value: &str) -> Result<()> {
        let holds = |it: &Value| it["status"][field] == value && e2e::demo::condition(it, "Ready");
        self.run.until(kind, name, &format!("it is Ready, and {field} is {value}"), holds).await.map(drop)
    }
}
