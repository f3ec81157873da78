//! Installs the providers of either implementation, and runs the commands of the migration guide.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use e2e::bed::NAMESPACE;
use e2e::{images, repo};
use serde_json::{Value, json};
use testbed::cluster_api::{self, Provider, ProviderKind};
use testbed::image::ImageBuilder;
use tools::Tool;

use super::ask;
use crate::support::{TestRun, manual};

const GUIDE: &str = "docs/install/from-go.md";
/// The default configuration of clusterctl. It replaces the built-in address of Go's releases.
const GO_CONFIG: &str = ".cluster-api/clusterctl.yaml";
const PROVIDER: &str = "k0sproject-k0smotron";

/// A release of the Go implementation.
pub struct Go {
    manager: PathBuf,
    release: PathBuf,
    image: String,
    version: String,
}

impl Go {
    pub fn given() -> Result<Self> {
        let path = |name: &str| {
            let path = std::env::var_os(name).map(PathBuf::from).filter(|it| it.is_absolute() && it.exists());
            path.with_context(|| format!("set {name} to an absolute path that exists; see e2e/README.md"))
        };
        let (manager, release) = (path("K0SMOTRON_GO_MANAGER")?, path("K0SMOTRON_GO_RELEASE")?);
        let objects = testbed::yaml::read(&release.join("bootstrap-components.yaml"))?;
        let image =
            objects.iter().find_map(|it| it.pointer("/spec/template/spec/containers/0/image")?.as_str());
        let image = image.context("bootstrap-components.yaml has no Deployment")?.to_owned();
        let (_, version) =
            image.rsplit_once(":v").with_context(|| format!("the tag of {image} is no version"))?;
        Ok(Self { manager, release, version: format!("v{version}"), image })
    }

    /// Whether it serves only v1beta1.
    pub fn is_v1(&self) -> bool {
        self.version.starts_with("v1.")
    }

    pub async fn is_installed(&self, run: &TestRun) -> Result<bool> {
        let images = ask(run, &["get", "deployments", "-n", NAMESPACE, "-o=jsonpath={..image}"]).await?;
        Ok(images.split(' ').any(|it| it == self.image))
    }

    pub async fn install(&self, run: &TestRun) -> Result<()> {
        let cluster = &run.bed.cluster;
        // Go's pods use getent and bash, which the official images have. Ours must do without.
        for image in [
            ImageBuilder::new(&self.image).program(&self.manager, "/manager").user("65532:65532"),
            images::with_k0s(&run.bed.k0s)?.program(Path::new("/usr/bin/getent"), "/usr/bin/getent"),
            images::with_etcd()?.program(Path::new("/bin/bash"), "/bin/bash"),
        ] {
            let file = tempfile::NamedTempFile::new()?;
            image.build(file.path())?;
            cluster.import(file.path())?;
        }
        images::import_k0s(cluster, &run.next_version()?)?;
        let providers = [ProviderKind::Bootstrap, ProviderKind::ControlPlane, ProviderKind::Infrastructure]
            .map(|kind| Provider {
                name: PROVIDER.into(),
                kind,
                version: self.version.clone(),
                dir: self.release.clone(),
            });
        cluster_api::install(cluster, &providers).await?;
        fs::create_dir_all(home(run)?.join(".cluster-api"))?;
        fs::copy(cluster.dir().join("clusterctl/clusterctl.yaml"), home(run)?.join(GO_CONFIG))?;
        cluster_api::available(cluster, NAMESPACE).await
    }
}

fn home(run: &TestRun) -> Result<PathBuf> {
    run.folder(super::NAME)
}

/// Provides our image and `clusterctl.yaml`. Like a release, its repository has no version of the Go implementation.
pub fn publish_ours(run: &TestRun) -> Result<()> {
    let (program, home) = (repo::manager()?, home(run)?);
    run.bed.cluster.import(&images::manager(&program)?)?;
    let mut config: Value = serde_json::from_slice(&fs::read(home.join(GO_CONFIG))?)?;
    for entry in config["providers"].as_array_mut().into_iter().flatten().filter(|it| it["name"] == PROVIDER)
    {
        let file = entry["url"].as_str().and_then(|url| url.rsplit('/').next()).context("no URL")?;
        let bundle = file.trim_end_matches("-components.yaml");
        let folder = home.join(format!("{bundle}-{PROVIDER}")).join(release::TAG);
        let manager = release::install::Manager { program: &program, image: images::MANAGER };
        release::clusterctl::of_provider(manager, bundle)?.write(&folder)?;
        entry["url"] = json!(format!("file://{}", folder.join(file).display()));
    }
    Ok(fs::write(home.join("clusterctl.yaml"), config.to_string())?)
}

/// Restarts our managers with the present binary, so that a failed step can be repeated.
pub async fn swap_our_managers(run: &TestRun) -> Result<()> {
    run.bed.cluster.import(&images::manager(&repo::manager()?)?)?;
    ask(run, &["delete", "pods", "--all", "-n", NAMESPACE]).await?;
    cluster_api::available(&run.bed.cluster, NAMESPACE).await
}

/// Runs the commands under a heading of the guide, and logs their output.
pub async fn follow_the_guide(run: &TestRun, heading: &str) -> Result<()> {
    cluster_api::test_namespace_is_gone(&run.bed.cluster).await?;
    manual::shell(run, &home(run)?, &[Tool::Clusterctl], &manual::blocks(GUIDE, heading, "sh run")?).await
}
