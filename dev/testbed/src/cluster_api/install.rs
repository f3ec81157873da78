//! Installs Cluster API in a [`Cluster`] with `clusterctl init`, from a local repository.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Result, bail};
use k8s_openapi::api::apps::v1::Deployment;
use kube::api::ListParams;
use kube::{Api, ResourceExt};
use release::install::Manager;
use serde_json::json;

use crate::Cluster;
use crate::image::ImageBuilder;
use crate::run::output;
use crate::tools::{self, Files, Tool};

/// The image of the core provider, which contains only its binary.
const CORE_IMAGE: &str = "testbed.local/cluster-api-controller:1";

/// A provider to install in addition to the core provider.
#[derive(Clone, Debug)]
pub struct Provider {
    /// The provider's name in clusterctl, e.g. `k0smotron`.
    pub name: String,
    pub kind: ProviderKind,
    /// The provider's version, e.g. `v3.0.0`.
    pub version: String,
    /// The folder with its components file, `metadata.yaml` and templates.
    pub dir: PathBuf,
}

/// Type of a provider.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProviderKind {
    /// Cluster API itself.
    Core,
    /// Provides bootstrap data for Machines.
    Bootstrap,
    ControlPlane,
    /// Provides the hosts of Machines.
    Infrastructure,
}

impl ProviderKind {
    fn prefix(self) -> &'static str {
        match self {
            Self::Core => "",
            Self::Bootstrap => "bootstrap-",
            Self::ControlPlane => "control-plane-",
            Self::Infrastructure => "infrastructure-",
        }
    }

    fn type_name(self) -> &'static str {
        match self {
            Self::Core => "CoreProvider",
            Self::Bootstrap => "BootstrapProvider",
            Self::ControlPlane => "ControlPlaneProvider",
            Self::Infrastructure => "InfrastructureProvider",
        }
    }

    fn components(self) -> &'static str {
        match self {
            Self::Core => "core-components.yaml",
            Self::Bootstrap => "bootstrap-components.yaml",
            Self::ControlPlane => "control-plane-components.yaml",
            Self::Infrastructure => "infrastructure-components.yaml",
        }
    }
}

/// The image of a manager that is not released.
pub const MANAGER_IMAGE: &str = "testbed.local/k0smotron:1";

/// Builds that image from the manager and the `snapshot` binary beside it, which older releases lack.
pub fn manager_image(program: &Path) -> Result<PathBuf> {
    let mut image = ImageBuilder::new(MANAGER_IMAGE).program(program, "/manager");
    let snapshot = program.with_file_name("snapshot");
    if snapshot.exists() {
        image = image.program(&snapshot, "/snapshot");
    }
    image
        .symlink("manager", "/extension-webhook-server")
        .directory("/tmp", 0o1777)
        .entrypoint(["/manager"])
        .user("65532:65532")
        .build_cached()
}

/// The three providers of this project, with the files that a release of this program would have.
pub fn our_providers(cluster: &Cluster, program: &Path, version: &str) -> Result<Vec<Provider>> {
    let provider = |kind: ProviderKind| {
        let bundle = kind.prefix().trim_end_matches('-');
        let dir = cluster.dir().join("components").join(bundle);
        release::clusterctl::of_provider(Manager { program, image: MANAGER_IMAGE }, bundle)?.write(&dir)?;
        Ok(Provider { name: "k0smotron".to_owned(), kind, version: version.to_owned(), dir })
    };
    [ProviderKind::Bootstrap, ProviderKind::ControlPlane, ProviderKind::Infrastructure]
        .into_iter()
        .map(provider)
        .collect()
}

/// Installs the three providers of this project with this `manager` program, and the core provider if it is missing.
/// Returns when the providers are Available.
pub async fn install_ours(cluster: &Cluster, manager: &Path) -> Result<()> {
    cluster.import(&manager_image(manager)?)?;
    install(cluster, &our_providers(cluster, manager, release::TAG)?).await?;
    available(cluster, "k0smotron").await
}

/// Installs the core provider if it is missing, and these providers, and waits until the core provider is Available.
/// The images of the providers must have been imported before.
pub async fn install(cluster: &Cluster, providers: &[Provider]) -> Result<()> {
    let began = Instant::now();
    let repository = Repository::write(cluster, providers)?;
    let has_core =
        cluster.kubectl(&["get", "deployments", "-n", "capi-system", "-o", "name"])?.contains("capi-");
    if !has_core {
        cluster.import(&core_image()?)?;
        install_cert_manager_crds(cluster).await?;
    }
    let mut args = vec!["init".to_owned()];
    if !has_core {
        args.extend(["--core".to_owned(), format!("cluster-api:{}", core_version()?)]);
    }
    for kind in [ProviderKind::Bootstrap, ProviderKind::ControlPlane, ProviderKind::Infrastructure] {
        let names: Vec<String> = providers
            .iter()
            .filter(|provider| provider.kind == kind)
            .map(|provider| format!("{}:{}", provider.name, provider.version))
            .collect();
        // clusterctl would install the kubeadm providers by default; `-` prevents that.
        let none = kind != ProviderKind::Infrastructure && !has_core;
        if names.is_empty() && none {
            args.extend([format!("--{}", kind.prefix().trim_end_matches('-')), "-".to_owned()]);
        } else if !names.is_empty() {
            args.extend([format!("--{}", kind.prefix().trim_end_matches('-')), names.join(",")]);
        }
    }
    let args: Vec<&str> = args.iter().map(String::as_str).collect();
    test_namespace_is_gone(cluster).await?;
    repository.clusterctl(&args)?;
    eprintln!("cluster-api: clusterctl {} ({:.1} s)", args.join(" "), began.elapsed().as_secs_f64());
    available(cluster, "capi-system").await?;
    eprintln!("cluster-api: core is Available ({:.1} s)", began.elapsed().as_secs_f64());
    Ok(())
}

/// Offers the core provider and these in the local repository, whose configuration is `clusterctl/clusterctl.yaml` in the
/// cluster's folder.
pub fn publish(cluster: &Cluster, providers: &[Provider]) -> Result<()> {
    Repository::write(cluster, providers).map(drop)
}

/// From then on, the agent of the test bed issues Certificates.
pub async fn install_cert_manager_crds(cluster: &Cluster) -> Result<()> {
    let crds = tools::files(Files::CertManager)?.join("deploy/crds");
    crate::control_plane::apply_crds(&cluster.client().await?, &crate::yaml::read_dir(&crds)?).await
}

/// Runs `clusterctl upgrade apply` to these versions of providers that are installed.
pub fn upgrade(cluster: &Cluster, providers: &[Provider]) -> Result<()> {
    let flag = |one: &Provider| {
        format!("--{}={}:{}", one.kind.prefix().trim_end_matches('-'), one.name, one.version)
    };
    let flags: Vec<_> = providers.iter().map(flag).collect();
    let args: Vec<_> = ["upgrade", "apply"].into_iter().chain(flags.iter().map(String::as_str)).collect();
    Repository::write(cluster, providers)?.clusterctl(&args).map(drop)
}

/// Waits until the namespace is gone in which clusterctl has tested cert-manager. clusterctl does not wait for its
/// deletion. If it runs again while the namespace is being deleted, it tries to use it, and fails.
pub async fn test_namespace_is_gone(cluster: &Cluster) -> Result<()> {
    const NAMESPACE: &str = "cert-manager-test";
    let start = Instant::now();
    while !cluster.kubectl(&["get", "namespace", NAMESPACE, "--ignore-not-found", "-o", "name"])?.is_empty() {
        if start.elapsed() > crate::timeout::minutes(1) {
            bail!("namespace {NAMESPACE} of an earlier clusterctl run is not deleted");
        }
        tokio::time::sleep(Duration::from_millis(250)).await;
    }
    Ok(())
}

/// Runs clusterctl for this cluster, with the repository that [`install`] has written, and returns its standard
/// output.
pub fn clusterctl(cluster: &Cluster, args: &[&str]) -> Result<String> {
    clusterctl_with_variables(cluster, args, &[])
}

/// Like `clusterctl`, with values for the variables of templates.
pub fn clusterctl_with_variables(
    cluster: &Cluster,
    args: &[&str],
    variables: &[(&str, String)],
) -> Result<String> {
    let repository = Repository { dir: cluster.dir().join("clusterctl"), kubeconfig: cluster.kubeconfig() };
    output(repository.command(args)?.envs(variables.iter().cloned()))
}

/// Waits until the Deployments of a namespace are Available.
pub async fn available(cluster: &Cluster, namespace: &str) -> Result<()> {
    let deployments: Api<Deployment> = Api::namespaced(cluster.client().await?, namespace);
    let is_available = |one: &Deployment| {
        let mut conditions = one.status.iter().flat_map(|status| status.conditions.iter().flatten());
        conditions.any(|it| it.type_ == "Available" && it.status == "True")
    };
    let start = Instant::now();
    loop {
        let all = deployments.list(&ListParams::default()).await?.items;
        let others: Vec<_> = all.iter().filter(|one| !is_available(one)).map(ResourceExt::name_any).collect();
        if !all.is_empty() && others.is_empty() {
            return Ok(());
        }
        if start.elapsed() > crate::timeout::minutes(3) {
            bail!("Deployments in namespace {namespace} are not Available: {others:?}");
        }
        tokio::time::sleep(Duration::from_millis(250)).await;
    }
}

fn core_version() -> Result<String> {
    tools::version(Tool::ClusterApiManager)
}

/// Builds the image of the core provider.
pub fn core_image() -> Result<PathBuf> {
    let manager = tools::path(Tool::ClusterApiManager)?;
    ImageBuilder::new(CORE_IMAGE)
        .file(&manager, "/manager", 0o755)
        .env("GOGC", crate::process::GOGC)
        .directory("/tmp", 0o1777)
        .entrypoint(["/manager"])
        .user("65532:65532")
        .build_cached()
}

struct Repository {
    dir: PathBuf,
    kubeconfig: PathBuf,
}

impl Repository {
    /// Writes the repository with the only layout that clusterctl accepts: `<dir>/<label>/<version>/<components>`.
    fn write(cluster: &Cluster, providers: &[Provider]) -> Result<Self> {
        let dir = cluster.dir().join("clusterctl");
        let core = core_provider(&dir)?;
        let mut entries = Vec::new();
        for provider in [&core].into_iter().chain(providers) {
            let Provider { name, kind, version, dir: source } = provider;
            let target = dir.join(format!("{}{name}", kind.prefix())).join(version);
            release::Files::read(source)?.write(&target)?;
            let components = target.join(kind.components());
            if crate::timeout::factor() > 1 {
                // On a slow computer, lost leases would restart the managers again and again.
                let text = fs::read_to_string(&components)?;
                fs::write(&components, text.replace("- --leader-elect\n", "- --leader-elect=false\n"))?;
            }
            let url = format!("file://{}", components.display());
            entries.push(json!({"name": name, "type": kind.type_name(), "url": url}));
        }
        // The agent of the test bed does the work of cert-manager. With this setting clusterctl only waits until it
        // works; otherwise it would download and install cert-manager.
        let signer = json!({"externallyProvisioned": "true", "timeout": format!("{}s", crate::timeout::minutes(1).as_secs())});
        let config = json!({"providers": entries, "cert-manager": signer});
        fs::write(dir.join("clusterctl.yaml"), format!("{config:#}\n"))?;
        Ok(Self { dir, kubeconfig: cluster.kubeconfig() })
    }

    fn clusterctl(&self, args: &[&str]) -> Result<String> {
        output(&mut self.command(args)?)
    }

    fn command(&self, args: &[&str]) -> Result<Command> {
        let mut command = Command::new(tools::path(Tool::Clusterctl)?);
        command
            .args(args)
            .arg("--config")
            .arg(self.dir.join("clusterctl.yaml"))
            .env("KUBECONFIG", &self.kubeconfig)
            // These keep clusterctl from using the network and from writing to the home folder.
            .env("CLUSTERCTL_DISABLE_VERSIONCHECK", "true")
            .env("XDG_CONFIG_HOME", self.dir.join("config"))
            .env("KUBECACHEDIR", self.dir.join("cache"))
            .env("CLUSTER_TOPOLOGY", "true")
            .env("EXP_RUNTIME_SDK", "true")
            .env("EXP_IN_PLACE_UPDATES", "true");
        Ok(command)
    }
}

/// The core provider, with the components file of its release but with our image and a request for CPU.
pub fn core_provider(repository: &Path) -> Result<Provider> {
    let version = core_version()?;
    let dir = repository.join("cluster-api").join(&version);
    fs::create_dir_all(&dir)?;
    let module = tools::files(Files::ClusterApi)?;
    let mut kustomize = Command::new(tools::path(Tool::Kubectl)?);
    let components = output(kustomize.arg("kustomize").arg(module.join("core/config/default")))?;
    let components: Vec<String> = components.lines().map(adapted).collect();
    fs::write(dir.join("core-components.yaml"), components.join("\n") + "\n")?;
    fs::copy(module.join("metadata.yaml"), dir.join("metadata.yaml"))?;
    Ok(Provider { name: "cluster-api".to_owned(), kind: ProviderKind::Core, version, dir })
}

fn adapted(line: &str) -> String {
    let indent = &line[..line.len() - line.trim_start().len()];
    match line.trim_start() {
        image if image.starts_with("image: ") && image.contains("cluster-api") => {
            format!("{indent}image: {CORE_IMAGE}")
        }
        // Without a request it gets hardly any CPU while control planes start, and each write waits for its webhooks.
        policy if policy.starts_with("imagePullPolicy: ") => {
            format!("{indent}imagePullPolicy: IfNotPresent\n{indent}resources: {{requests: {{cpu: 10m}}}}")
        }
        _ => line.to_owned(),
    }
}
